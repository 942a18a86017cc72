"""Checks the table of promises without building. See teaching/planted-bugs/README.md."""

import re
import tomllib
from collections.abc import Iterator
from pathlib import PurePosixPath

from tinykv import cpp_text
from tinykv.console import Failure, did_you_mean
from tinykv.grade import points
from tinykv.workspace import Workspace

from ..handout.tree import read_reference, texts_of
from . import exercises
from .patches import MUTANTS, Patches

PROMISES = f"{MUTANTS}/promises"
SCRIPTS = "graders/raft/scripts/"
CLASS = re.compile(r"^(?:class|struct) (\w+)[^;{]*\{", re.MULTILINE)


def findings(workspace: Workspace) -> list[str]:
    """Returns everything that is wrong with the table, or missing in it."""
    checker = Checker(workspace)
    found = []
    listed: set[str] = set()
    for file in sorted((workspace.root / PROMISES).glob("*.toml")):
        name = f"{PROMISES}/{file.name}"
        try:
            sections = tomllib.loads(file.read_text(encoding="utf-8"))
        except ValueError as error:
            found.append(f"{name}: {error}")
            continue
        for exercise, rows in sections.items():
            mistakes = checker.section(file.stem, exercise, rows)
            found += [f"{name}: [{exercise}] {wrong}" for wrong in mistakes]
            listed |= {exercise} if rows else set()
    without_rows = sorted(checker.files.keys() - listed)
    found += [f"{PROMISES}: the exercise {one} has no rows" for one in without_rows]
    unused = checker.unused_variants()
    return found + [f"{PROMISES}: the variant {one} has no row" for one in unused]


def checks_in(texts: dict[str, str]) -> set[str]:
    """Returns the names of the graders' functions, classes and Raft scripts."""
    found = {PurePosixPath(name).stem for name in texts if name.startswith(SCRIPTS)}
    for name, text in texts.items():
        if re.fullmatch(r"graders/.*(?<!_test)\.(cc|h)", name):
            for function in cpp_text.functions(text):
                found |= {function.name, function.name.rpartition("::")[2]}
            found.update(CLASS.findall(text))
    return found


class Checker:
    """Compares rows with the exercises, tasks, checks and bugs that exist."""

    def __init__(self, workspace: Workspace) -> None:
        reference = read_reference(workspace)
        self.files = exercises.files_of(reference)
        self._checks = checks_in(texts_of(reference))
        self._tasks = {task.id: task.part for task in points.load(workspace).tasks}
        self._patches = Patches(workspace)
        self._used: set[str] = set()

    def unused_variants(self) -> list[str]:
        """Returns the variants that no row has named so far."""
        unused = (bug for bug in self._patches.bugs.values() if bug.id not in self._used)
        return [bug.id for bug in unused if bug.head.startswith("Right:")]

    def section(self, part: str, exercise: str, rows: object) -> Iterator[str]:
        """Reports the mistakes in the rows of an exercise, which are in the file of `part`."""
        if exercise not in self.files or not isinstance(rows, dict):
            yield f"is no exercise{did_you_mean(exercise, self.files)}"
            return
        for promise, row in rows.items():
            match row:
                case [str(task), str(check), str(bug)]:
                    mistakes = self._row(exercise, task, check, bug)
                    yield from (f"'{promise}': {wrong}" for wrong in mistakes)
                case {"right": str(right), **others} if not others:
                    mistakes = self._freedom(part, exercise, right)
                    yield from (f"'{promise}': {wrong}" for wrong in mistakes)
                case str(reason) if reason.strip():
                    pass
                case _:
                    forms = '[task, check, bug], { right = "ID" }, or why it cannot be observed'
                    yield f"'{promise}' needs {forms}"

    def _freedom(self, part: str, exercise: str, right: str) -> Iterator[str]:
        self._used.add(right)
        try:
            mutant = self._patches.load(right)
        except Failure:
            yield f"no variant or correct solution '{right}'"
            return
        own = {task for task in self._tasks if self._tasks[task] == part}
        if not mutant.is_right or not own <= set(mutant.tasks):
            yield f"{right} is no correct solution whose head names all tasks of part {part}"
        if not self.files[exercise] & set(mutant.files):
            yield f"{right} changes no file of this exercise"

    def _row(self, exercise: str, task: str, check: str, bug: str) -> Iterator[str]:
        if task not in self._tasks:
            yield f"no task '{task}'{did_you_mean(task, self._tasks)}"
        if check not in self._checks:
            yield f"the graders have no function, class or script '{check}'"
        if bug in self._used:
            yield f"{bug} stands in another row too, but must break only one promise"
        self._used.add(bug)
        try:
            mutant = self._patches.load(bug)
        except Failure:
            yield f"no planted bug '{bug}'"
            return
        if mutant.is_right or task not in mutant.tasks:
            yield f"{bug} is no bug whose head names {task}"
        if not self.files[exercise] & set(mutant.files):
            yield f"{bug} changes no file of this exercise"
