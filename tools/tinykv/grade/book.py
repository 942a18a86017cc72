"""Sorts holes and tasks into the order in which the book teaches them."""

import re
from collections.abc import Iterable, Iterator
from pathlib import Path

from .. import course
from ..workspace import Workspace
from .points import OPEN_PAGES, Manifest, Task

CHAPTER_LINK = re.compile(r"\]\(([\w-]+\.md)[)#]")


class Order:
    """The order of the book. Holes that the book does not name keep the order of the manifest."""

    def __init__(self, workspace: Workspace, manifest: Manifest) -> None:
        book = workspace.root / "docs/book"
        guided = "\n".join(line for index in book.glob("*/index.md") for line in outline(index))
        pages = [page for name in OPEN_PAGES for page in sorted(book.glob(name))]
        exercises = "\n".join(line for page in pages for line in headings(page))
        is_open = course.of(workspace).is_open

        def place(hole: str) -> tuple[str, int]:
            part = hole.partition("-")[0].lower()
            text = f"{exercises}\n{guided}" if is_open(part) else guided
            match = re.search(rf"(?<![\w-]){re.escape(hole)}(?![\w-])", text)
            return part, match.start() if match else len(text)

        holes = dict.fromkeys(hole for task in manifest.tasks for hole in task.holes)
        self._ranks = {hole: rank for rank, hole in enumerate(sorted(holes, key=place))}

    def holes(self, tasks: Iterable[Task]) -> list[str]:
        """Returns the holes that these tasks need."""
        return sorted({hole for task in tasks for hole in task.holes}, key=self._ranks.__getitem__)

    def tasks(self, tasks: Iterable[Task]) -> list[Task]:
        """Returns the tasks in the order in which a reader can make them pass."""

        def place(task: Task) -> tuple[str, int]:
            return task.part, max((self._ranks[hole] for hole in task.holes), default=0)

        return sorted(tasks, key=place)


def outline(index: Path) -> Iterator[str]:
    """Yields the rows of the tables in a stage's overview, after the headings of their chapters."""
    for row in lines_of(index):
        if row.startswith("|"):
            for chapter in CHAPTER_LINK.findall(row.split("|")[1]):
                yield from headings(index.parent / chapter)
            yield row


def headings(page: Path) -> list[str]:
    """Returns the headings of a page's sections."""
    return [line for line in lines_of(page) if line.startswith("##")]


def lines_of(page: Path) -> list[str]:
    """Returns the lines of a page. A missing page has none."""
    return page.read_text("utf-8", "replace").splitlines() if page.is_file() else []
