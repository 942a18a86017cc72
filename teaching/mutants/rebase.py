"""./tinykv mutants --rebase REV: renews the patches after the tree has changed.

Each patch is applied to the tree of REV, where it fitted, and merged with the current tree as git
merges a branch. So a patch follows its code into files that were renamed.
"""

from __future__ import annotations

import subprocess
import tempfile
from collections.abc import Sequence
from functools import partial
from pathlib import Path

from tinykv import bug_file
from tinykv.console import Failure, UsageError, say
from tinykv.git import git
from tinykv.text import read_text
from tinykv.workspace import Workspace

from .patches import Patches, diff_begin

# Git compares at most this many renamed files; its default is too low for a large move.
RENAMES_MAX = 32767

IDENTITY = {
    f"GIT_{role}_{key}": "tinykv" for role in ("AUTHOR", "COMMITTER") for key in ("NAME", "EMAIL")
}


class Trouble(Exception):
    """A bug must be renewed by hand. The message says why."""


def run(workspace: Workspace, patches: Patches, rev: str, ids: Sequence[str]) -> int:
    """Renews these bugs, or all of them. Returns the exit status of the command."""
    patches.check(ids)
    wanted = list(dict.fromkeys("+".join(ids).split("+") if ids else patches.files))
    wanted = [id_ for id_ in wanted if id_ not in patches.solutions]  # These have no context.
    changed, troubles = 0, 0
    with tempfile.TemporaryDirectory(prefix="tinykv-rebase-") as folder:
        rebase = Rebase(workspace.root, rev, Path(folder))
        for id_ in wanted:
            file = patches.files[id_]
            name = patches.name(file) + (f": {id_}" if id_ in patches.bugs else "")
            old = read_text(file)
            try:
                new = rebase.renew_bug(old, id_) if id_ in patches.bugs else rebase.renew_patch(old)
            except Trouble as trouble:
                troubles += 1
                say(f"{name}: {trouble}")
                continue
            if new != old:
                changed += 1
                file.write_text(new, encoding="utf-8")
                say(f"{name}: renewed")
    left = len(wanted) - changed - troubles
    say(f"{changed} renewed, {left} unchanged, {troubles} to be renewed by hand")
    return 1 if troubles else 0


class Rebase:
    """Adapts patches for the commit `rev` to the working tree with its uncommitted changes.

    All git objects that this creates are in `scratch`, so the repository stays as it is.
    """

    def __init__(self, root: Path, rev: str, scratch: Path) -> None:
        self._root = root
        self._environment: dict[str, str] = {}
        objects = self._git("rev-parse", "--path-format=absolute", "--git-path", "objects")
        (scratch / "objects").mkdir()
        self._environment = IDENTITY | {
            "GIT_INDEX_FILE": str(scratch / "index"),
            "GIT_OBJECT_DIRECTORY": str(scratch / "objects"),
            "GIT_ALTERNATE_OBJECT_DIRECTORIES": objects,
        }
        found = self._run("rev-parse", "--verify", "--quiet", f"{rev}^{{commit}}")
        if found.returncode != 0:
            raise UsageError(f"--rebase '{rev}' is not a commit of this repository")
        self._base = found.stdout.strip()
        self._git("read-tree", "HEAD")
        self._git("add", "--all")
        self._current = self._commit(self._git("write-tree"))

    def renew_patch(self, old: str) -> str:
        """Returns a patch with its old head and a diff that fits the current tree.

        If the old diff still makes the same change, it is kept. Errors: Trouble.
        """
        tree = self._merged(self._patched(self._current, old), self._patched(self._base, old))
        if tree is None:
            return old
        return f"{old[: diff_begin(old)]}{self._git('diff-tree', '-p', self._current, tree)}\n"

    def renew_bug(self, text: str, id_: str) -> str:
        """Returns the text of a file of bugs in which the bug `id_` fits the current tree.

        If its replacements still make the same change, they are kept. Errors: Trouble.
        """
        bug = next(one for one in bug_file.parse("", text) if one.id == id_)
        tree = self._merged(self._with_bug(self._current, bug), self._with_bug(self._base, bug))
        if tree is None:
            return text
        lines = []
        names = self._git("diff-tree", "-r", "-z", "--name-only", self._current, tree)
        for name in filter(None, names.split("\0")):
            before, after = (self._read(one, name) or "" for one in (self._current, tree))
            lines += bug_file.written(name, before, after)
        return bug_file.with_replacements(text, bug, lines)

    def _merged(self, here: str | None, there: str | None) -> str | None:
        """Returns the current tree with a bug, or None if the bug needs no change.

        `here` and `there` are the current tree and that of REV with the bug, if it applies to them.
        """
        if there is None:
            if here is None:
                raise Trouble("applies neither to REV nor here")
            return None
        merged = self._run("merge-tree", "--write-tree", self._current, self._commit(there))
        tree = merged.stdout.partition("\n")[0]
        if here and (merged.returncode != 0 or tree == here):
            return None
        if merged.returncode != 0:
            conflicts = [line for line in merged.stdout.splitlines() if "CONFLICT" in line]
            raise Trouble("; ".join(conflicts) or merged.stderr.strip())
        if not self._git("diff-tree", self._current, tree):
            raise Trouble("the tree already contains this change")
        return tree

    def _with_bug(self, commit: str, bug: bug_file.Bug) -> str | None:
        """Returns the tree of a commit with a bug, or None if it does not apply."""
        try:
            diff = bug.diff(partial(self._read, commit))
        except Failure:
            return None
        return self._patched(commit, diff)

    def _read(self, tree: str, name: str) -> str | None:
        """Returns the text of a file in a tree or a commit, or None if there is no such file."""
        answer = self._run("cat-file", "blob", f"{tree}:{name}")
        return answer.stdout if answer.returncode == 0 else None

    def _patched(self, commit: str, patch: str) -> str | None:
        """Returns the tree of a commit with a patch applied, or None if it does not apply."""
        self._git("read-tree", commit)
        applied = self._run("apply", "--cached", "--whitespace=nowarn", "-", text=patch)
        return self._git("write-tree") if applied.returncode == 0 else None

    def _commit(self, tree: str) -> str:
        """Creates a commit on top of REV, so that REV is the base of each merge."""
        return self._git("commit-tree", "-p", self._base, "-m", "rebase", tree)

    def _git(self, *words: str) -> str:
        """Runs git and returns its output. Errors: Failure if git fails."""
        answer = self._run(*words)
        if answer.returncode != 0:
            raise Failure(f"git {words[0]} failed: {answer.stderr.strip()}")
        return answer.stdout.rstrip("\n")

    def _run(self, *words: str, text: str = "") -> subprocess.CompletedProcess[str]:
        """Runs git in the checkout, with `text` as its input."""
        limit = ("-c", f"merge.renameLimit={RENAMES_MAX}")
        return git(self._root, *limit, *words, text=text, **self._environment)
