"""Reads the parts and tasks of the course from graders/*/points.toml."""

from __future__ import annotations

import difflib
import re
import tomllib
from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path

from .. import course
from ..console import Failure, UsageError, did_you_mean
from ..cpp_text import line_of
from ..files import listed
from ..text import read_text
from ..workspace import Workspace, shown


@dataclass(frozen=True)
class Part:
    """A part of the course. `program` is the CMake target with the graders of its tasks.

    `first_program` has only the `first_tasks`, with which students begin, so it compiles sooner.
    """

    id: str
    title: str
    program: str
    first_tasks: Sequence[str] = field(default=(), compare=False)

    @property
    def first_program(self) -> str:
        """The target with the first tasks, or `program` if the part names none."""
        return f"{self.program}-first" if self.first_tasks else self.program


@dataclass(frozen=True)
class Task:
    """A task of the course. `seeds` is None if the task does not depend on a seed and runs once.

    A task that runs a whole system names the parts that it needs in `after`. It has all their holes.
    """

    id: str
    part: str
    title: str
    points: int
    holes: tuple[str, ...]
    limit_seconds: float
    seeds: int | None = None
    after: tuple[str, ...] = ()
    # A pass needs at least these counts of work, such as ("acknowledged writes", 500).
    least: tuple[tuple[str, int], ...] = ()
    least_file: str = ""  # A team has chosen `least` in this file. Ours are measured.
    usual_seconds: float = 0  # The reference takes about this long. Quick tasks have 0.
    run_seconds: float = 10  # The limit on the processor time of one run; see limits.py.

    def least_in(self, seeds: range) -> list[tuple[str, int]]:
        """Returns the least work for a run of these seeds. A few seeds may happen to see none."""
        share = min(1, len(seeds) / (self.seeds or 1))
        return [(what, int(count * share)) for what, count in self.least if share >= 0.5]


@dataclass(frozen=True)
class Manifest:
    """All parts and tasks, in order."""

    parts: tuple[Part, ...]
    tasks: tuple[Task, ...]
    solved: tuple[str, ...] = ()  # These parts are left out, because students have our solution.

    def tasks_of(self, program: str) -> list[str]:
        """Returns the tasks that a program must contain."""
        parts = {part.id for part in self.parts if part.program == program}
        first = [id_ for one in self.parts if one.first_program == program for id_ in one.first_tasks]
        return [task.id for task in self.tasks if task.part in parts or task.id in first]

    def chosen(self, parts: Sequence[str], only: Sequence[str]) -> list[Task]:
        """Returns the tasks in `only`, in order, and all of `parts` if `only` has none of theirs.

        A stage stands for all its parts, and no part for the whole course. Errors: UsageError.
        """
        for part in parts:
            if part not in self._parts_and_stages():
                self._refuse_solved(part)
                known = ", ".join(known.id for known in self.parts)
                raise UsageError(f"no part '{part}'{self._guess_part(part)} (parts: {known})")
        there = self._tasks_in(parts)
        named = [task for word in only for task in self.named(word, parts)]
        whole = [] if any(task in named for task in there) else there
        return [task for task in self.tasks if task in named or task in whole]

    def named(self, word: str, parts: Sequence[str] = ()) -> list[Task]:
        """Returns the task of this name, or else the tasks that need the hole of this name.

        Later parts need a hole too, but their graders take long to build. So these are only the
        tasks of the first part that needs it, if possible among `parts`. Errors: UsageError.
        """
        if same := [task for task in self.tasks if task.id == word]:
            return same
        there = self._tasks_in(parts)
        if needing := [task for task in (*there, *self.tasks) if word in task.holes]:
            return [one for one in self.tasks if one.part == needing[0].part and one in needing]
        self._refuse_solved(word)
        where = f" in part {' or '.join(parts)}" if parts else ""
        if word.lower() in self._parts_and_stages():
            raise UsageError(f"{word} is no task; did you mean './tinykv grade {word.lower()}'?")
        near = closest(word, names_of(there))
        kind = "" if near in [task.id for task in there] else "the hole "
        guess = f"; did you mean {kind}'{near}'?" if near else ""
        raise UsageError(f"no task '{word}'{where}{guess} (see {MANIFEST})")

    def _refuse_solved(self, word: str) -> None:
        """Raises a UsageError if a word names a solved part or stage, or begins like its tasks."""
        part = word.lower().partition("-")[0]
        is_solved = any(part in (id_, id_[0]) for id_ in self.solved)
        if is_solved and part not in self._parts_and_stages():
            raise UsageError(f"{part} is not graded, because {course.FILE} lists it in 'solved'")

    def _parts_and_stages(self) -> list[str]:
        return list(dict.fromkeys(id_ for part in self.parts for id_ in (part.id, part.id[0])))

    def _tasks_in(self, parts: Sequence[str]) -> list[Task]:
        return [task for task in self.tasks if not parts or {task.part, task.part[0]} & {*parts}]

    def _guess_part(self, word: str) -> str:
        """Returns a suggestion for a word in the place of a part. It may be a task or a hole."""
        if "-" in word and (near := closest(word, names_of(self.tasks))):
            return f"; did you mean '--only {near}'?"
        return did_you_mean(word.lower(), self._parts_and_stages())


def names_of(tasks: Sequence[Task]) -> list[str]:
    """Returns the names of these tasks and of their holes."""
    holes = [hole for task in tasks for hole in task.holes]
    return list(dict.fromkeys([*(task.id for task in tasks), *holes]))


def closest(word: str, known: Sequence[str]) -> str | None:
    """Returns the most similar name, if any is similar. Case decides only between equal ones."""

    def likeness(name: str) -> tuple[float, float]:
        pairs = ((word.lower(), name.lower()), (word, name))
        in_any_case, exact = (difflib.SequenceMatcher(None, *pair).ratio() for pair in pairs)
        return in_any_case, exact

    best = max(known, key=likeness, default=None)
    return best if best and likeness(best)[0] >= 0.5 else None


# Each stage and each track has one of these files. Together, they are the manifest.
MANIFEST = "graders/*/points.toml"
# The manifest lacks the tasks with this prefix. They belong to ./tinykv cost, and give no points.
COST_PREFIX = "cost-"
TRACK_EXERCISES = "teaching/handout/files/engine.toml"

# These pages of the book have a heading for each exercise of the open level.
OPEN_PAGES = ("stage*/open.md", "stage4/latches.md")

# The keys of each table, with the types that a value may have.
PART_KEYS = {"id": (str,), "title": (str,), "program": (str,), "first_tasks": (list,)}
TASK_KEYS = {
    "id": (str,),
    "part": (str,),
    "title": (str,),
    "points": (int,),
    "holes": (list,),
    "after": (list,),
    "seeds": (int,),
    "limit_seconds": (int, float),
    "least": (dict,),
    "usual_seconds": (int, float),
    "run_seconds": (int, float),
}
OPTIONAL = {"seeds", "after", "least", "usual_seconds", "run_seconds", "first_tasks"}
KINDS = {
    str: "a text",
    int: "a whole number",
    float: "a number",
    list: "a list of texts",
    dict: "a table of positive whole numbers",
}


def load(workspace: Workspace) -> Manifest:
    """Reads the parts that count in a checkout. Errors: Failure that names the mistake."""
    files = sorted(workspace.root.glob(MANIFEST))
    if not files:
        raise Failure(f"{shown(workspace.root / MANIFEST)} is missing; it lists the tasks")
    stages = [load_stage(file) for file in files]
    tasks = [task for stage in stages for task in stage.tasks]
    try:
        manifest = Manifest(
            tuple(part for stage in stages for part in stage.parts),
            tuple(with_holes_of_parts(task, tasks) for task in tasks),
        )
        check_unique(manifest)
    except ValueError as error:
        raise Failure(f"{MANIFEST}: {error}") from error
    settings = course.of(workspace)
    return Manifest(
        tuple(part for part in manifest.parts if settings.is_graded(part.id)),
        tuple(task for task in manifest.tasks if settings.is_graded(task.part)),
        tuple(part.id for part in manifest.parts if part.id.startswith(settings.solved)),
    )


def with_holes_of_parts(task: Task, tasks: Sequence[Task]) -> Task:
    """Returns a task that also names the holes of the parts in `after`. Errors: ValueError."""
    for part in task.after:
        if all(other.part != part for other in tasks):
            raise ValueError(f"task {task.id} comes after the unknown part '{part}'")
    more = [hole for other in tasks if other.part in task.after for hole in other.holes]
    return replace(task, holes=tuple(dict.fromkeys([*more, *task.holes])))


def load_stage(file: Path) -> Manifest:
    """Reads the parts and tasks of one stage. Errors: Failure."""
    try:
        return manifest_of(read_text(file))
    except (ValueError, tomllib.TOMLDecodeError) as error:
        raise Failure(f"{shown(file)}: {error}") from error


def manifest_of(text: str) -> Manifest:
    """Parses a manifest. Errors: ValueError."""
    content = tomllib.loads(text)
    for key in content:
        if key not in ("part", "task"):
            raise ValueError(f"unknown key '{key}'{did_you_mean(key, ['part', 'task'])}")
    parts = tuple(Part(**checked(table, PART_KEYS, "part")) for table in tables(content, "part"))
    tasks = tuple(task_of(table) for table in tables(content, "task"))
    for task in tasks:
        if task.part not in [part.id for part in parts]:
            raise ValueError(f"task {task.id} belongs to the unknown part '{task.part}'")
    for part in parts:
        if part.id not in [task.part for task in tasks]:
            raise ValueError(f"part {part.id} has no task")
    manifest = Manifest(parts, tasks)
    check_unique(manifest)
    return manifest


def tables(content: dict, key: str) -> list[dict]:
    """Returns the tables [[key]]. Errors: ValueError if there is none."""
    found = content.get(key)
    if not isinstance(found, list) or not all(isinstance(table, dict) for table in found):
        raise ValueError(f"has no [[{key}]]")
    return found


def checked(table: dict, keys: dict[str, tuple[type, ...]], kind: str) -> dict:
    """Returns the table if all keys are known and all values have the right type."""
    name = f"{kind} {table['id']}" if isinstance(table.get("id"), str) else f"a {kind}"
    for key in table:
        if key not in keys:
            raise ValueError(f"{name} has an unknown key '{key}'{did_you_mean(key, keys)}")
    for key, types in keys.items():
        if key not in table and key not in OPTIONAL:
            raise ValueError(f"{name} has no '{key}'")
        if key in table and type(table[key]) not in types:
            raise ValueError(f"{name}: '{key}' must be {KINDS[types[-1]]}")
        if table.get(key) == "":
            raise ValueError(f"{name}: '{key}' is empty")
    return table


def task_of(table: dict) -> Task:
    """Converts a table [[task]]."""
    table = checked({"holes": [], **table} if "after" in table else table, TASK_KEYS, "task")
    name = f"task {table['id']}"
    if not all(isinstance(hole, str) for hole in table["holes"]):
        raise ValueError(f"{name}: 'holes' must be {KINDS[list]}")
    if table["points"] < 0:
        raise ValueError(f"{name}: 'points' is negative")
    for key in ("seeds", "limit_seconds", "run_seconds"):
        if table.get(key, 1) <= 0:
            raise ValueError(f"{name}: '{key}' must be positive")
    least = tuple(table.get("least", {}).items())
    if not all(type(count) is int and count > 0 for _, count in least):
        raise ValueError(f"{name}: 'least' must be {KINDS[dict]}")
    lists = {"holes": tuple(table["holes"]), "after": tuple(table.get("after", ())), "least": least}
    return Task(**{**table, **lists})


def check_unique(manifest: Manifest) -> None:
    """Raises a ValueError if two parts or two tasks have the same id."""
    for kind, things in (("part", manifest.parts), ("task", manifest.tasks)):
        ids = [thing.id for thing in things]
        for id_ in ids:
            if ids.count(id_) > 1:
                raise ValueError(f"two {kind}s have the id {id_}")


# Matches the mark of a solution, and the call that replaces the solution in a hand-out.
MARK = re.compile(r'^ *// >>> SOLUTION ([^\s:]+):.*$|^[^/\n]*\bYourCodeHere\("([^"]+)"\);', re.MULTILINE)


def check_holes(workspace: Workspace, manifest: Manifest) -> None:
    """Raises a Failure if a task names a hole that the sources do not have.

    This works only in the reference, because in a student's tree a filled hole leaves no trace.
    """
    if workspace.is_handout:
        return
    texts = sources(workspace).values()
    there = {match[1] or match[2] for text in texts for match in MARK.finditer(text)}
    if (track := workspace.root / TRACK_EXERCISES).exists():
        there |= {one["id"] for one in tomllib.loads(track.read_text(encoding="utf-8"))["class"]}
    for task in manifest.tasks:
        for hole in task.holes:
            if hole not in there:
                guess = did_you_mean(hole, there)
                raise Failure(
                    f"{MANIFEST}: task {task.id} names the hole {hole}, which no source has{guess}"
                )


@dataclass(frozen=True)
class OpenHole:
    """A line YourCodeHere("ID") that the student must replace."""

    id: str
    file: str
    line: int


def open_holes(workspace: Workspace) -> dict[str, OpenHole]:
    """Returns the open holes by their names."""
    opened: dict[str, OpenHole] = {}
    for name, text in sources(workspace).items():
        for match in MARK.finditer(text) if "YourCodeHere" in text else ():
            if match[2]:
                line = line_of(text, match.start())
                opened.setdefault(match[2], OpenHole(match[2], name, line))
    return opened


def first_open_hole(workspace: Workspace, tasks: Sequence[Task]) -> OpenHole | None:
    """Returns the first open hole that the tasks need, in the order of the manifest, or None."""
    opened = open_holes(workspace)
    needed = (hole for task in tasks for hole in task.holes)
    return next((opened[hole] for hole in needed if hole in opened), None)


def chapter_of(workspace: Workspace, task: Task, hole: str | None) -> str | None:
    """Returns the chapter of the book that explains a hole, or else a task."""
    folder = "engine" if task.part.startswith("e") else f"stage{task.part[0]}"
    book = workspace.root / "docs/book"
    of_open_level = [file for name in OPEN_PAGES for file in sorted(book.glob(name))]
    if hole and course.of(workspace).is_open(hole[:2].lower()):
        for file in of_open_level:
            if re.search(f"^#.* {hole}(?![\\w-])", file.read_text("utf-8"), re.MULTILINE):
                return str(file.relative_to(workspace.root))
    # These pages and that of the open level name everything, so they come last.
    late = ("index", "playground", "tour")
    files = sorted((book / folder).glob("*.md"), key=lambda file: (file.stem in late, file.stem))
    files = [file for file in files if file not in of_open_level]
    texts = {file: file.read_text("utf-8") for file in [*files, *book.glob("open.md")]}
    for pattern in (f"^#.* {hole}(?![\\w-])", f"`{hole}`", f"`{task.id}`"):
        for file, text in texts.items():
            if re.search(pattern, text, re.MULTILINE):
                return str(file.relative_to(workspace.root))
    return None


def sources(workspace: Workspace) -> dict[str, str]:
    """Returns the texts of the C++ files that may contain holes. Replaces invalid UTF-8."""
    files = {name: workspace.root / name for name in listed(workspace, [".h", ".cc"])}
    return {
        name: read_text(file, "replace")
        for name, file in files.items()
        if file.is_file()
        and not name.startswith(("graders/", "."))
        and not name.endswith("_test.cc")
    }


def runs_real_servers(task: str) -> bool:
    """Returns whether a task uses real processes and time, so that a seed may not repeat a run."""
    return not {"server", "servers"}.isdisjoint(task.split("-"))
