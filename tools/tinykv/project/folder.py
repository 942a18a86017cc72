"""Reads and creates the folder of a final project, with its tasks and its planted bugs."""

import re
import tomllib
from dataclasses import dataclass, replace
from pathlib import Path

from .. import bug_file
from ..console import Failure, UsageError
from ..files import SOURCES, listed
from ..grade import points
from ..text import read_text
from ..workspace import OWNER_LINES, Workspace

PROJECTS = "project"
EXAMPLE = "example"
TASKS = "tasks.toml"
NAME = re.compile(r"[a-z][a-z0-9_-]{0,39}")  # project/CMakeLists.txt ignores other folders.

TASK_KEYS = {
    key: points.TASK_KEYS[key]
    for key in ("id", "title", "seeds", "limit_seconds", "least", "run_seconds")
}
TASK_ID = re.compile(r"\w[\w.-]*", re.ASCII)  # It is part of commands and of a file's name.

# A bug in these files would only break the test, and show nothing about what the test finds.
OF_TESTS = re.compile(rf"(?:graders|tools)/|{PROJECTS}/[^/]+$|.*_test(?:_util)?\.\w+$")


@dataclass(frozen=True)
class Bug:
    """A planted bug. `files` has the new content of each file that it changes."""

    id: str
    title: str
    files: dict[str, bytes]


@dataclass(frozen=True)
class Project:
    """The project in the folder project/`name` of a tree."""

    workspace: Workspace
    name: str

    @property
    def path(self) -> str:
        """The path of the folder from the root."""
        return f"{PROJECTS}/{self.name}"

    @property
    def folder(self) -> Path:
        """The folder."""
        return self.workspace.root / self.path

    @property
    def program(self) -> str:
        """The CMake target that has the tasks."""
        return f"project-{self.name}"

    def check_exists(self) -> None:
        """Raises a UsageError if there is no such project."""
        known = sorted(file.parent.name for file in self.folder.parent.glob("*/CMakeLists.txt"))
        if self.name not in known:
            there = ", ".join(known) or "none"
            raise UsageError(f"no project '{self.name}' (projects: {there}); --new begins one")

    def create(self) -> None:
        """Begins the project as a copy of the example. Errors: Failure."""
        example = Project(self.workspace, EXAMPLE)
        if self.folder.exists():
            raise Failure(f"{self.path} exists already")
        if not example.folder.is_dir():
            raise Failure(f"{example.path} is missing; get it back with git")
        texts = {one.name: text_of(one) for one in example.folder.glob("[!.]*") if one.is_file()}
        self.folder.mkdir()
        for name, text in texts.items():
            own = OWNER_LINES.sub("", text).replace(f"{example.path}/", f"{self.path}/")
            (self.folder / name).write_text(own, encoding="utf-8")

    def manifest(self) -> points.Manifest:
        """Returns the tasks, as one part without points. Errors: Failure that names the mistake."""
        try:
            content = tomllib.loads(text_of(self.folder / TASKS))
            read = map(task_of, points.tables(content, "task"))
            tasks = tuple(replace(task, least_file=f"{self.path}/{TASKS}") for task in read)
            if unknown := sorted(content.keys() - {"task"}):
                raise ValueError(f"unknown key '{unknown[0]}'; each task begins with [[task]]")
            manifest = points.Manifest((points.Part(PROJECTS, self.name, self.program),), tasks)
            points.check_unique(manifest)
        except ValueError as error:
            raise Failure(f"{self.path}/{TASKS}: {error}") from error
        return manifest

    def bugs(self, only: str | None = None) -> list[Bug]:
        """Returns the bugs of all files *.bugs, or `only` one. Errors: Failure with the line."""
        found: dict[str, bug_file.Bug] = {}
        for file in sorted(self.folder.glob(f"[!.]*{bug_file.SUFFIX}")):
            for bug in bug_file.parse(f"{self.path}/{file.name}", text_of(file)):
                if bug.id in found:
                    raise Failure(f"{bug.place}: {bug.id} is also at {found[bug.id].place}")
                found[bug.id] = bug
        if not found:
            raise Failure(f"there is no bug in {self.path}/planted{bug_file.SUFFIX}")
        if only is not None and only not in found:
            raise UsageError(f"no bug '{only}' (bugs: {', '.join(found)})")
        names = set(listed(self.workspace))
        return [self._applied(bug, names) for bug in found.values() if only in (None, bug.id)]

    def _applied(self, bug: bug_file.Bug, names: set[str]) -> Bug:
        """Applies a bug to the texts of the tree, which has the files `names`."""
        kind, _, title = bug.head.partition("\n")[0].partition(": ")
        if kind != "Bug":
            raise Failure(f"{bug.place}: expected 'Bug ID: title'")
        for one in bug.replacements:
            if OF_TESTS.match(one.file) or not one.file.endswith(SOURCES):
                raise Failure(
                    f"{bug.origin}:{one.number}: a bug must change the C++ code that is tested, "
                    f"and not {one.file}"
                )
        root = self.workspace.root
        changes = bug.changes(lambda name: text_of(root / name) if name in names else None)
        return Bug(bug.id, title, {name: new.encode() for name, (_, new) in changes.items()})


def task_of(table: dict[str, object]) -> points.Task:
    """Converts a table [[task]]. Errors: ValueError."""
    own = points.checked(table, TASK_KEYS, "task")
    if not TASK_ID.fullmatch(own["id"]):
        raise ValueError(f"the id '{own['id']}' may have only letters, digits and _.-")
    if "seeds" not in own:
        raise ValueError(f"task {own['id']} has no 'seeds'")
    return points.task_of({**own, "part": PROJECTS, "points": 0, "holes": []})


def text_of(file: Path) -> str:
    """Reads a file as any editor may have saved it. Drops the spaces at the ends of lines."""
    text = read_text(file, "replace" if file.suffix in SOURCES else "strict")
    return "\n".join(line.rstrip(" \t") for line in text.split("\n"))
