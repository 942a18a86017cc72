"""Clones a student's repository, and finds the commits that count for a deadline."""

import os
import signal
import subprocess
from functools import cached_property, partial
from pathlib import Path

from tinykv.classroom.archives import Files, relative
from tinykv.console import Failure, MachineFault
from tinykv.git import VARIABLES, git
from tinykv.grade.report import printable

from .deadlines import shown_time

CLONE_BYTES_MAX = 1 << 30
CLONE_SECONDS_MAX = 300
BRANCHES_MAX = 100
TIPS_MAX = 5

# GitHub and GitLab keep the commits of a request here, even after its branch is deleted.
REQUESTS = ("refs/pull", "refs/merge-requests")
SYMBOLIC_LINK = "120000"


class History:
    """A bare clone of a repository. Errors of all methods: Failure."""

    def __init__(self, source: str, clone: Path) -> None:
        download(source, clone)
        self._clone = clone
        self._times: dict[str, int] = {}
        self._parents: dict[str, list[str]] = {}
        for line in self._run("rev-list", "--all", "--timestamp", "--parents").splitlines():
            time, commit, *parents = line.split()
            self._times[commit], self._parents[commit] = int(time), parents
        self.head = git(clone, "rev-parse", "--quiet", "--verify", "HEAD").stdout.strip()
        if not self.head:
            raise Failure("its default branch has no commit")

    def time_of(self, commit: str) -> int:
        """Returns the time of a commit, in seconds since 1970."""
        return self._times[commit]

    def has(self, commit: str) -> bool:
        """Returns whether a branch or a request has a commit."""
        return commit in self._times

    def find(self, beginning: str) -> str:
        """Returns the commit whose id begins like this."""
        found = [commit for commit in self._times if commit.startswith(beginning)]
        if len(found) != 1:
            raise Failure(f"it has {'several commits' if found else 'no commit'} {beginning}")
        return found[0]

    def follows(self, commit: str, earlier: str) -> bool:
        """Returns whether a commit builds on another one."""
        return git(self._clone, "merge-base", "--is-ancestor", earlier, commit).returncode == 0

    def tips(self, deadline: float) -> list[str]:
        """Returns the last commits before a deadline that the default branch has, newest first.

        There are several if lines of work were merged after the deadline. Git does not record
        which of them had been pushed.
        """
        if self._times[self.head] <= deadline:
            return [self.head]
        waiting, seen, found = [self.head, *self._rewritten], set(), []
        while waiting:
            if (commit := waiting.pop()) not in seen:
                seen.add(commit)
                if self._times[commit] <= deadline:
                    found.append(commit)
                else:
                    waiting += self._parents[commit]
        # A branch that was rewritten in time is a part of these commits already.
        old = {tip for tip in self._rewritten for one in found if self._has(one, tip)}
        found = [commit for commit in found if commit not in old]
        tips = self._run("merge-base", "--independent", *found).split() if found else []
        return sorted(tips, key=lambda commit: (-self._times[commit], commit))[:TIPS_MAX]

    def false_date(self, commit: str, deadline: float) -> list[tuple[float, str]]:
        """Returns the signs that a commit was made after a deadline, each with its time."""
        signs: list[tuple[float, str]] = []
        for line in self._run("log", "--format=%H %ct %at", commit).splitlines():
            other, *times = line.split()
            if (latest := max(map(int, times or ["0"]))) > deadline:
                which = "it was written" if other == commit else f"it builds on {other[:10]}, made"
                signs.append((latest, f"{which} at {shown_time(latest)}"))
        return signs

    def notes(self, counting: str, deadline: float | None) -> list[str]:
        """Names the commits and branches that do not count if the commit `counting` does."""
        had = set(self._run("rev-list", counting).split()) if self.has(counting) else set()
        commits = set(self._run("rev-list", self.head).split()) - had
        late = [one for one in commits if deadline and self._times[one] > deadline]
        notes = [f"commits after the deadline, which do not count: {len(late)}"] if late else []
        for name, tip in self._unmerged.items():
            if name.startswith("refs/heads/") and tip not in had | self._rewritten:
                branch = printable(name.removeprefix("refs/heads/"))
                notes.append(f"the end of the branch {branch} is not merged, and does not count")
        return notes

    def files(self, commit: str) -> Files:
        """Reads a commit. A checkout would obey its attributes, and write files of any size."""
        files = Files()
        reading = ["git", "-C", str(self._clone), "cat-file", "--batch"]
        pipe = subprocess.PIPE
        with subprocess.Popen(reading, stdin=pipe, stdout=pipe, env=environment()) as reader:

            def read(blob: str, size: int) -> bytes:
                assert reader.stdin and reader.stdout
                reader.stdin.write(f"{blob}\n".encode())
                reader.stdin.flush()
                reader.stdout.readline()
                if len(content := reader.stdout.read(size + 1)) <= size:
                    raise MachineFault("git cat-file has ended too early")
                return content[:-1]

            for line in filter(None, self._run("ls-tree", "-r", "-l", "-z", commit).split("\0")):
                about, name = line.split("\t", 1)
                mode, kind, blob, size = about.split()
                if mode == SYMBOLIC_LINK:
                    files.add_link(name)
                elif kind == "commit":
                    note = "ignored, since it is a git submodule; commit its files directly"
                    files.notes.append(f"{printable(name)}: {note}")
                elif kind == "blob":
                    files.add(relative(name), int(size), partial(read, blob))
        return files

    @cached_property
    def _unmerged(self) -> dict[str, str]:
        """The newest branches and requests whose commits the default branch lacks."""
        flags = ["--no-merged=HEAD", "--sort=-committerdate", f"--count={BRANCHES_MAX}"]
        lines = self._run("for-each-ref", *flags, "--format=%(refname) %(objectname)").splitlines()
        return {line.rpartition(" ")[0]: line.rpartition(" ")[2] for line in lines}

    @cached_property
    def _rewritten(self) -> set[str]:
        """The last commits of the branches that were squashed or rebased into the default one."""
        return {tip for tip in set(self._unmerged.values()) if self._has(self.head, tip)}

    def _has(self, commit: str, tip: str) -> bool:
        """Returns whether a commit has all changes of a branch, but in other commits."""
        base = git(self._clone, "merge-base", commit, tip).stdout.strip()
        if base in ("", commit, tip):
            return False
        if "+" not in self._run("cherry", commit, tip):
            return True

        def blobs(*words: str) -> set[tuple[str, ...]]:
            lines = self._run(*words, "--raw", "--no-abbrev", "--no-renames").splitlines()
            return {tuple(line.split(maxsplit=5)[3::2]) for line in lines if line.startswith(":")}

        wanted = blobs("diff-tree", "-r", base, tip)
        return bool(wanted) and wanted <= blobs("log", "--format=", f"{base}..{commit}")

    def _run(self, *words: str) -> str:
        answer = git(self._clone, *words)
        if answer.returncode != 0:
            said = " ".join(answer.stderr.split())[:300]
            raise MachineFault(f"git {words[0]} has failed: {said}")
        return answer.stdout


def environment() -> dict[str, str]:
    """Returns the variables with which git asks nothing, and runs no program that a URL names."""
    kept = {key: value for key, value in os.environ.items() if key not in VARIABLES}
    return kept | {"GIT_TERMINAL_PROMPT": "0", "GIT_ALLOW_PROTOCOL": "file:git:http:https:ssh"}


def download(source: str, clone: Path) -> None:
    """Clones a repository without asking questions. Errors: Failure."""
    words = ["prlimit", f"--fsize={CLONE_BYTES_MAX}", "git", "clone", "--quiet", "--bare"]
    words += [f"--config=remote.origin.fetch=+{refs}/*/head:{refs}/*/head" for refs in REQUESTS]
    words += ["--no-local", "--no-tags", "--", source, str(clone)]
    with subprocess.Popen(
        words,
        env=environment(),
        stdin=subprocess.DEVNULL,
        stderr=subprocess.PIPE,
        start_new_session=True,  # Without a terminal, ssh cannot ask for a password.
    ) as child:
        try:
            said = child.communicate(timeout=CLONE_SECONDS_MAX)[1].decode(errors="replace")
        except subprocess.TimeoutExpired:
            os.killpg(child.pid, signal.SIGKILL)
            raise Failure(f"git clone took more than {CLONE_SECONDS_MAX} s") from None
    if child.returncode != 0:
        raise Failure(f"git clone has failed: {' '.join(said.split())[:300]}")
