"""Reads planted bugs and correct solutions in other styles, each as a patch with a head.

They come from files of many bugs, from loose patches, and from the folders of second solutions.
teaching/planted-bugs/README.md explains these.
"""

from __future__ import annotations

import fnmatch
import re
import tempfile
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from pathlib import Path

from tinykv import bug_file
from tinykv.console import Failure, UsageError, did_you_mean
from tinykv.git import git
from tinykv.grade import points
from tinykv.solution import ABOUT, SECOND_SOLUTIONS
from tinykv.text import read_text
from tinykv.workspace import Workspace

from . import second_solutions

# The folders of the planted bugs and of the correct solutions.
MUTANTS, SOLUTIONS = FOLDERS = ("teaching/planted-bugs", SECOND_SOLUTIONS)
PAIRS = "pairs.txt"

HEAD_LINE = re.compile(r"^(Bug|Right|Tasks|Tests):(.*)$", re.MULTILINE)
DIFF = re.compile(r"^diff --git a/(\S+) b/(\S+)$", re.MULTILINE)


@dataclass(frozen=True)
class Mutant:
    """A planted bug, several at once ("A+B"), or a correct solution in another style."""

    id: str
    bug: str  # For a correct solution, the style.
    # A bug should make one of these tasks or tests fail. A correct solution must pass all of them.
    tasks: tuple[str, ...]
    tests: tuple[str, ...]
    patch: str
    files: tuple[str, ...]  # The files that it changes.
    is_right: bool = False
    # If no diff can be made for the current tree, this says why, and `patch` is only the head.
    misfit: str = ""
    # A variant is a correct solution in a file of bugs. It takes a freedom of a contract.
    is_variant: bool = False

    @property
    def is_whole_solution(self) -> bool:
        """Whether this is correct, but no variant. It may be large, and may earn remarks."""
        return self.is_right and not self.is_variant

    def apply(self, root: Path, *, check: bool = False) -> str | None:
        """Applies the patch like the function apply(). Returns the error, or None."""
        return self.misfit or apply(root, self.patch, check=check)

    def changed_texts(self, read: bug_file.Reader) -> dict[str, str]:
        """Returns the new texts of the files that the patch changes or adds. Errors: Failure."""
        with tempfile.TemporaryDirectory(prefix="tinykv-bug-") as folder:
            paths = {name: Path(folder, name) for name in self.files}
            for name, path in paths.items():
                if (text := read(name)) is not None:
                    path.parent.mkdir(parents=True, exist_ok=True)
                    path.write_text(text, "utf-8", "surrogateescape")
            if error := self.apply(Path(folder)):
                raise Failure(
                    f"the bug {self.id} does not apply; run ./tinykv mutants --rebase", error
                )
            texts = {name: text_in(Path(folder), name) for name in paths}
        return {name: text for name, text in texts.items() if text is not None}


def text_in(root: Path, name: str) -> str | None:
    """Returns the text of a file below `root`, or None if there is no such file."""
    path = root / name
    return path.read_bytes().decode(errors="surrogateescape") if path.is_file() else None


class Patches:
    """The planted bugs and correct solutions of a checkout, or those of another folder.

    Errors: the constructor raises a Failure for an invalid file of bugs.
    """

    def __init__(self, workspace: Workspace, folder: Path | None = None) -> None:
        self._workspace, self._root = workspace, workspace.root
        own = [workspace.root / name for name in FOLDERS]
        self.folders = [folder.resolve()] if folder else own
        self.files = {file.stem: file for file in self._files_with(".patch")}  # By id.
        self.solutions = {file.parent.name: file for file in self._files_with(f"/{ABOUT}")}
        self.files |= self.solutions
        self.bugs: dict[str, bug_file.Bug] = {}  # Those in files of bugs.
        for file in self._files_with(bug_file.SUFFIX):
            for bug in bug_file.parse(self.name(file), read_text(file)):
                if bug.id in self.files:
                    raise Failure(f"{bug.place}: {self.place(bug.id)} has the ID {bug.id}, too")
                self.files[bug.id], self.bugs[bug.id] = file, bug
        self.files = dict(sorted(self.files.items()))

    def _files_with(self, suffix: str) -> list[Path]:
        return [file for folder in self.folders for file in sorted(folder.glob(f"*{suffix}"))]

    def read(self, name: str) -> str | None:
        """Returns the text of a file of the checkout, or None if there is no such file."""
        return text_in(self._root, name)

    def place(self, id_: str) -> str:
        """Returns where a bug is written, to begin a message about it."""
        return self.bugs[id_].place if id_ in self.bugs else self.name(self.files[id_])

    def name(self, file: Path) -> str:
        """Returns the path of a file to print: relative to the root if the file is below it."""
        return str(file.relative_to(self._root) if self._root in file.parents else file)

    @property
    def pairs(self) -> list[str]:
        """The lines of pairs.txt without comments."""
        file = self.folders[0] / PAIRS
        lines = file.read_text(encoding="utf-8").splitlines() if file.is_file() else []
        words = (line.partition("#")[0].strip() for line in lines)
        return [word for word in words if word]

    def select(self, wanted: Sequence[str]) -> list[Mutant]:
        """Returns the `wanted` mutants in this order, by default all patches and pairs.

        Errors: UsageError for an unknown id, Failure for an invalid patch.
        """
        self.check(wanted)
        return [self.load(id_) for id_ in dict.fromkeys(wanted or [*self.files, *self.pairs])]

    def check(self, wanted: Sequence[str]) -> None:
        """Raises a UsageError for an unknown id."""
        for id_ in wanted:
            for single in id_.split("+"):
                if single not in self.files:
                    guess = did_you_mean(single, self.files)
                    raise UsageError(f"no mutant '{single}'{guess} (./tinykv mutants --list)")

    def load(self, id_: str) -> Mutant:
        """Returns the mutant with this id. "A+B" combines the patches A and B.

        Errors: Failure if a patch is missing or invalid.
        """
        several = []
        for single in id_.split("+"):
            if single not in self.files:
                raise Failure(f"{self.name(self.folders[0] / PAIRS)}: {id_}: no mutant {single}")
            try:
                several.append(self._load_single(single))
            except ValueError as error:
                raise Failure(f"{self.place(single)}: {error}") from error
        return several[0] if len(several) == 1 else combined(several)

    def _load_single(self, id_: str) -> Mutant:
        if id_ in self.solutions:
            head = read_text(self.files[id_]) + "\n"
            try:
                return parse(id_, head + second_solutions.diff(self._root, self.files[id_].parent))
            except Failure as failure:
                return replace(from_head(id_, head, ()), misfit=str(failure))
        if id_ not in self.bugs:
            return parse(id_, read_text(self.files[id_]))
        bug = self.bugs[id_]
        mutant = from_head(id_, bug.head, {one.file for one in bug.replacements})
        if mutant.is_right:
            mutant = replace(mutant, tasks=self._matching(mutant.tasks), is_variant=True)
        try:
            return replace(mutant, patch=bug.head + bug.diff(self.read))
        except Failure as failure:
            return replace(mutant, misfit=str(failure))

    def _matching(self, patterns: Sequence[str]) -> tuple[str, ...]:
        """Returns the tasks for patterns such as 2a-*. A pattern without a task stays as it is."""
        matches = (fnmatch.filter(self._tasks, pattern) or [pattern] for pattern in patterns)
        return tuple(dict.fromkeys(task for tasks in matches for task in tasks))

    @cached_property
    def _tasks(self) -> list[str]:
        return [task.id for task in points.load(self._workspace).tasks]


def combined(several: Sequence[Mutant]) -> Mutant:
    """Combines several patches. The result is a correct solution only if all of them are."""
    return Mutant(
        "+".join(mutant.id for mutant in several),
        "; ".join(mutant.bug for mutant in several),
        tuple(dict.fromkeys(task for mutant in several for task in mutant.tasks)),
        tuple(dict.fromkeys(test for mutant in several for test in mutant.tests)),
        "".join(mutant.patch for mutant in several),
        tuple(sorted({name for mutant in several for name in mutant.files})),
        is_right=all(mutant.is_right for mutant in several),
        misfit="; ".join(mutant.misfit for mutant in several if mutant.misfit),
        is_variant=all(mutant.is_variant for mutant in several),
    )


def parse(id_: str, text: str) -> Mutant:
    """Parses a patch. Errors: ValueError."""
    files = {name for pair in DIFF.findall(text) for name in pair}
    mutant = from_head(id_, text[: diff_begin(text)], files)
    return replace(mutant, patch=text.rstrip("\n") + "\n")


def from_head(id_: str, text: str, files: Iterable[str]) -> Mutant:
    """Returns a mutant whose patch is only this head. Errors: ValueError."""
    head: dict[str, str] = {}
    for match in HEAD_LINE.finditer(text):
        if match[1] in head:
            raise ValueError(f"has two lines '{match[1]}:'")
        head[match[1]] = match[2].strip()
    kind = text.partition(":")[0]
    if kind not in ("Bug", "Right") or not head[kind]:
        raise ValueError("its first line is neither 'Bug: …' nor 'Right: …'")
    tasks, tests = head.get("Tasks", "").split(), head.get("Tests", "").split()
    if not tasks and not tests:
        raise ValueError("has neither a line 'Tasks: …' nor a line 'Tests: …'")
    names = tuple(sorted(files))
    return Mutant(id_, head[kind], tuple(tasks), tuple(tests), text, names, kind == "Right")


def diff_begin(text: str) -> int:
    """Returns where the head of a patch ends. Errors: ValueError if no diff follows."""
    diff = DIFF.search(text)
    if diff is None:
        raise ValueError("has no 'diff --git a/… b/…', as git diff makes it")
    return diff.start()


def apply(root: Path, patch: str, *, check: bool = False) -> str | None:
    """Applies a patch completely or not at all. Returns the error of git, or None.

    With `check`, nothing is changed.
    """
    answer = git(
        root,
        *("-c", "apply.ignoreWhitespace=no", "apply", "--whitespace=nowarn"),
        *(["--check"] if check else []),
        text=patch,
        # If git found a repository above `root`, it would silently ignore the whole patch.
        GIT_CEILING_DIRECTORIES=str(root.resolve().parent),
    )
    if answer.returncode == 0:
        return None
    return answer.stderr.strip() or f"git ended with {answer.returncode}"
