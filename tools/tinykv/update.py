"""./tinykv update: merges a newer hand-out into a tree, and keeps all work in it.

The tree need not share a history with the hand-out, or be a repository at all. All work is
committed first, so the commit before the merge has every file as it was.

A course may forbid pushes with a commit that changes .github/. If the hand-out's history would
bring one, the update becomes a single commit without that history, and without that change.
"""

import tempfile
from collections.abc import Sequence
from pathlib import Path

from . import course
from .console import Failure, say
from .files import SOURCES
from .flags import Parser
from .git import git
from .grade import points
from .text import for_compiler
from .workspace import EDITABLE, HANDOUT, Workspace, shown

REMOTE = "handout"
PROTECTED = ".github/"
MESSAGE = "Update of the hand-out"
SQUASHED = "Commit of the hand-out: "  # This line of a message stands for the missing parent.
HELP = """\
SOURCE is the hand-out repository of your course: a URL or a folder. It is remembered, so later
updates need only ./tinykv update.

Your work is committed first. Where you and the update have changed the same lines, your lines stay
in your own files, and the update wins in all others. The command names each such file.
The folder .github/ stays as it is."""


def command(workspace: Workspace, parser: Parser, words: Sequence[str]) -> int:
    """Runs ./tinykv update with the flags in `words`."""
    parser.epilog = HELP
    parser.add_argument("source", nargs="?", metavar="SOURCE", help="see below")
    parser.add_argument(
        "--into",
        type=Path,
        metavar="DIR",
        help="update this tree, which is too old to have the command (default SOURCE: this tree)",
    )
    read = parser.parse(words)
    root = read.into or workspace.root
    source = read.source or (str(workspace.root) if read.into else None)
    if source and Path(source).is_dir():
        source = str(Path(source).resolve())
    repository = Repository(root)
    if source is None and not repository.ask("config", f"remote.{REMOTE}.url"):
        parser.error("SOURCE is required the first time")
    repository.commit_work()
    repository.run("fetch", "--quiet", "--no-tags", "--", source or REMOTE, "HEAD")
    new = repository.run("rev-parse", "FETCH_HEAD")
    base = repository.version_in(new)
    tree = Workspace(root)
    if (root / course.FILE).exists():
        graded = [part.id for part in points.load(tree).parts]
        course.of(tree).check_update(course.parse(repository.text(new, course.FILE)), graded)
    if source:
        repository.run("config", f"remote.{REMOTE}.url", source)
    if repository.brings_protected(new):
        repository.squash(base, new)
    else:
        repository.merge(base, new)
    return 0


class Repository:
    """The git repository of a hand-out, or of a student's tree. Errors of all methods: Failure."""

    def __init__(self, root: Path) -> None:
        if not (root / HANDOUT).is_file():
            raise Failure(f"{shown(root)} is no hand-out: it lacks the file {HANDOUT}")
        self.root = root
        self._settings: list[str] = []
        if not (root / ".git").exists():
            if self.ask("ls-files", HANDOUT):
                outer = self.ask("rev-parse", "--show-toplevel")
                raise Failure(
                    f"the tree must be the top folder of its repository, which is {outer}"
                )
            self.run("init", "--quiet", "--initial-branch", "main")
        if not self.ask("config", "user.email"):
            self._settings = ["-c", "user.name=tinykv", "-c", "user.email=tinykv@localhost"]

    def run(self, *words: str, **variables: str) -> str:
        """Runs git, and returns its output."""
        answer = git(self.root, *self._settings, *words, **variables)
        if answer.returncode != 0:
            details = answer.stdout + answer.stderr
            raise Failure(f"git {words[0]} has failed in {shown(self.root)}; see above", details)
        return answer.stdout.rstrip("\n")

    def ask(self, *words: str) -> str:
        """Runs git, and returns its output, or the empty text if it fails."""
        answer = git(self.root, *self._settings, *words)
        return answer.stdout.rstrip("\n") if answer.returncode == 0 else ""

    def commit_work(self, message: str = "Work before the update") -> None:
        """Commits all changes, with the line ends that .gitattributes prescribes."""
        if self.ask("ls-files", "--unmerged"):
            raise Failure(f"{shown(self.root)} has unresolved conflicts; see git status")
        for name in (self.root / EDITABLE).read_text(encoding="utf-8").split():
            if (file := self.root / name).is_file():
                content = file.read_bytes()
                if (converted := for_compiler(content, name)) != content:
                    file.write_bytes(converted)
        self.run("add", "--all")
        self.run("add", "--renormalize", ".")
        if self.ask("status", "--porcelain"):
            self.run("commit", "--quiet", "--no-verify", "--message", message)

    def version_in(self, history: str) -> str:
        """Returns the commit of the hand-out's history from which this tree was made."""
        shared = self.ask("merge-base", "HEAD", history)
        if shared and not self.brings_protected(history):
            return shared
        # After squash(), the tree is newer than the shared commit.
        since = f"{shared}..{history}" if shared else history
        newer = self.run("rev-list", "--first-parent", since)
        mine = self._stamp("HEAD")
        same = [commit for commit in f"{newer} {shared}".split() if self._stamp(commit) == mine]
        message = self.run("log", "-1", "--format=%B", f"--grep=^{SQUASHED}")
        if recorded := [commit for commit in same if SQUASHED + commit in message]:
            return recorded[0]
        if not same and shared:
            return shared
        if not same:
            raise Failure(f"the source never had the hand-out that your file {HANDOUT} names")
        # An instructor may have changed files by hand. The tree differs least from its own version.
        # In doubt, take the older one: merging a change twice does no harm.
        return min(same[::-1], key=lambda one: len(self._unprotected(one, "HEAD")))

    def brings_protected(self, history: str) -> bool:
        """Returns whether a merge would bring a commit that changes the folder PROTECTED."""
        return bool(self.run("rev-list", "--full-history", f"HEAD..{history}", "--", PROTECTED))

    def squash(self, base: str, new: str) -> None:
        """Works like merge(), but adds only one commit, which leaves PROTECTED as it is."""
        before = self.run("rev-parse", "HEAD")
        if not self._unprotected(base, new):
            say("the tree is up to date")
        else:
            try:
                self._combine(base, new, before, kept=PROTECTED)
                self.run("rm", "-r", "--quiet", "--force", "--ignore-unmatch", "--", PROTECTED)
                if self.run("ls-tree", before, PROTECTED):
                    self.run("checkout", before, "--", PROTECTED)
                self.run("merge", "--quit")
                self.run("reset", "--soft", before)
            except BaseException:
                self.ask("reset", "--hard", before)  # All work is in this commit.
                raise
            self._commit_update(before, f"{MESSAGE}\n\n{SQUASHED}{new}")
        theirs = self.changed(base, new) & self.changed("HEAD", new)
        if any(name.startswith(PROTECTED) for name in theirs):
            command = f"git restore --source {new[:10]} -- {PROTECTED}"
            say(f"{PROTECTED} stays as it is; only if your instructor says so, run: {command}")

    def merge(self, base: str, new: str) -> None:
        """Merges the changes from the commit `base` to the commit `new` into the tree."""
        if base == new:
            say("the tree is up to date")
            return
        before = self.run("rev-parse", "HEAD")
        try:
            self._combine(base, new, before)
        except BaseException:
            self.ask("reset", "--hard", before)  # All work is in this commit.
            raise
        self._commit_update(before, MESSAGE)

    def _combine(self, base: str, new: str, before: str, kept: str = "") -> None:
        """Begins the merge, and resolves all conflicts outside of the folder `kept`."""
        before = self.run("rev-parse", "--short", before)
        if self.ask("merge-base", "HEAD", new) != base:
            link = ["--allow-unrelated-histories", "--message", "Connect to the hand-out", base]
            self.run("merge", "--quiet", "--no-verify", "--strategy", "ours", *link)
        editable, was_editable = (set(self.text(one, EDITABLE).split()) for one in (new, base))
        merging = [
            "merge",
            "--quiet",
            "--no-commit",
            "--no-ff",
            "-Xrenormalize",
            "-Xno-renames",
            new,
        ]
        self.ask(*merging)
        if not self.ask("rev-parse", "--quiet", "--verify", "MERGE_HEAD"):
            self.run(*merging)  # This reports why the merge has not begun.
        conflicts = set(self.run("diff", "--name-only", "-z", "--diff-filter=U").split("\0")) - {""}
        # A file that is now given solved must not be a mixture of two solutions.
        given = (was_editable - editable) & self.changed(base, before)
        for name in sorted(conflicts | given):
            if not kept or not name.startswith(kept):
                self._resolve(name, name in editable, base, new, before)
        # The build takes the folder own/ as long as one file next to it is still the student's.
        folders = {Path(name).with_name("own") for name in given}
        for folder in sorted(folders & {Path(name).with_name("own") for name in editable}):
            if any(file.suffix in SOURCES for file in (self.root / folder).glob("*")):
                say(f"{folder}: delete those of your files that only the solved part has needed")

    def _commit_update(self, before: str, message: str) -> None:
        is_merge = self.ask("rev-parse", "--quiet", "--verify", "MERGE_HEAD")
        if not is_merge and not self.run("diff", "--cached", "--name-only"):
            say("the tree is up to date")
            return
        self.run("commit", "--quiet", "--no-verify", "--message", message)
        short = self.run("rev-parse", "--short", before)
        say(f"updated {len(self.changed(before, 'HEAD'))} files; before that, it was {short}")

    def _unprotected(self, old: str, new: str) -> set[str]:
        return {name for name in self.changed(old, new) if not name.startswith(PROTECTED)}

    def changed(self, old: str, new: str) -> set[str]:
        """Returns the files in which two commits differ by more than line ends and modes."""
        flags = ["--numstat", "-z", "--no-renames", "--ignore-cr-at-eol"]
        lines = self.run("diff", *flags, old, new).split("\0")
        changes = [line.split("\t", 2) for line in lines if line]
        return {name for added, removed, name in changes if (added, removed) != ("0", "0")}

    def _resolve(self, name: str, is_editable: bool, base: str, new: str, before: str) -> None:
        """Chooses the content of a file that both sides have changed."""
        if is_editable and self.text(before, name):
            with tempfile.TemporaryDirectory(prefix="tinykv-update-") as folder:
                sides = [Path(folder, str(number)) for number in range(3)]
                for side, commit in zip(sides, (before, base, new), strict=True):
                    side.write_text(self.text(commit, name), "utf-8", "surrogateescape")
                self.run("merge-file", "--ours", *map(str, sides))
                (self.root / name).write_bytes(sides[0].read_bytes())
            self.run("add", "--", name)
            seen = f"git diff {base[:10]} {new[:10]} -- {name}"
            say(f"{name}: your lines stay where the update has changed them too; see: {seen}")
            return
        # A course may have replaced or removed a workflow.
        is_foreign = "RELEASE_COMMIT" in self.text(base, name) and name.endswith(".yml")
        if is_foreign and "RELEASE_COMMIT" not in self.text(before, name):
            self.run("rm", "--quiet", "--force", "--ignore-unmatch", "--", name)
            self.ask("checkout", before, "--", name)
            return
        had_work = name in self.changed(base, before)
        self.run("rm", "--quiet", "--force", "--ignore-unmatch", "--", name)
        self.ask("checkout", new, "--", name)
        if had_work:
            say(f"{name}: now as in the hand-out; for your version: git show {before}:{name}")

    def text(self, commit: str, name: str) -> str:
        """Returns a file of a commit with plain line ends, or the empty text."""
        return git(self.root, "show", f"{commit}:{name}").stdout

    def _stamp(self, commit: str) -> list[list[str]]:
        return [self.text(commit, name).split() for name in (HANDOUT, course.FILE)]
