"""Writes the page that lists a student's files in the order of the course."""

import posixpath
import re
import tempfile
from collections.abc import Iterable, Iterator, Mapping, Sequence
from pathlib import Path

from tinykv import cpp_text
from tinykv.grade import points
from tinykv.grade.book import Order
from tinykv.workspace import HANDOUT, Workspace

PAGE = "EXERCISES.md"
TRACK = "engine-track/"

INTRODUCTION = """\
# Your files

These are the files that you edit, in the order of the course. If your course has not released a
part yet, its files are not listed. All others are given. For each file, read the chapter, and then
the comments in the header and above each hole. They say what your code must do. The last column has
the tasks that can pass once you have finished this file and those above it. Run one with
`./tinykv grade --only TASK`.
"""
COLUMNS = ("file", "holes", "header", "chapter", "tasks")


def page(texts: Mapping[str, str], holes_in: Mapping[str, Sequence[str]]) -> str:
    """Returns the page for the `texts` of a hand-out. `holes_in` has each student's file."""
    with tempfile.TemporaryDirectory(prefix="tinykv-exercises-") as folder:
        for name, text in texts.items():  # The tools that know the book's order read files.
            if name.startswith("docs/book/") or name.endswith(".toml") or name == HANDOUT:
                Path(folder, name).parent.mkdir(parents=True, exist_ok=True)
                Path(folder, name).write_text(text, encoding="utf-8")
        sections = Sections(Workspace(Path(folder)), texts, holes_in)
        return "\n".join([INTRODUCTION, *sections.lines()])


class Sections:
    """Makes a table for each part that is graded."""

    def __init__(
        self, book: Workspace, texts: Mapping[str, str], holes_in: Mapping[str, Sequence[str]]
    ) -> None:
        self._book, self._texts = book, texts
        self._manifest = points.load(book)
        order = Order(book, self._manifest)
        self._tasks = order.tasks(self._manifest.tasks)
        ranks = {hole: rank for rank, hole in enumerate(order.holes(self._tasks))}

        def rank(hole: str) -> int:
            return ranks.get(hole, len(ranks))

        ordered = {name: sorted(holes, key=rank) for name, holes in holes_in.items()}
        names = sorted(ordered, key=lambda n: (rank(ordered[n][0]), not n.endswith(".h"), n))
        self._holes_in = {name: ordered[name] for name in names}

    def lines(self) -> Iterator[str]:
        """Yields the lines of all sections."""
        for part in self._manifest.parts:
            yield from (f"## Part {part.id}: {part.title}", "")
            tasks = [task for task in self._tasks if task.part == part.id]
            prefix = f"{part.id.upper()}-"
            files = [name for name, holes in self._holes_in.items() if holes[0].startswith(prefix)]
            if not files:
                yield f"This part has no files of its own. It has only tasks: {listed(tasks)}."
            else:
                yield from (row(COLUMNS), row(["---"] * len(COLUMNS)))
                yield from self._rows(files, tasks)
            yield ""

    def _rows(self, files: Sequence[str], tasks: Sequence[points.Task]) -> Iterator[str]:
        def last_file(task: points.Task) -> str:
            needed = [name for name in files if set(self._holes_in[name]) & set(task.holes)]
            return (needed or files)[-1]

        for name in files:
            holes = self._holes_in[name]
            chapters = (points.chapter_of(self._book, tasks[0], hole) for hole in holes)
            yield row(
                [
                    f"[{name}]({name})",
                    ", ".join(f"`{hole}`" for hole in holes),
                    links({h: posixpath.basename(h) for h in headers_of(name, self._texts)}),
                    links({one: title_of(self._texts[one]) for one in chapters if one}),
                    listed(task for task in tasks if last_file(task) == name),
                ]
            )


def headers_of(name: str, texts: Mapping[str, str]) -> Iterator[str]:
    """Yields the included headers that declare the functions that are open in a source."""
    text = texts[name]
    lines = text.splitlines()
    patterns = []
    for function in cpp_text.functions(text) if name.endswith(".cc") else ():
        if "YourCodeHere" in "".join(lines[function.first_line - 1 : function.last_line]):
            scope, _, short = function.name.rpartition("::")
            patterns.append(rf"^(?:class|struct) {scope}\b[^;]*\{{" if scope else rf"\b{short}\(")
    for _, path in cpp_text.includes(text):
        header = TRACK + path if TRACK + path in texts else path
        code = cpp_text.code_of(texts.get(header, ""))
        if any(re.search(pattern, code, re.MULTILINE) for pattern in patterns):
            yield header


def title_of(chapter: str) -> str:
    """Returns the first heading of a page."""
    return next((line[2:] for line in chapter.splitlines() if line.startswith("# ")), "chapter")


def links(labels: Mapping[str, str]) -> str:
    """Returns a link to each file, with its label."""
    return ", ".join(f"[{label}]({name})" for name, label in labels.items())


def listed(tasks: Iterable[points.Task]) -> str:
    """Returns the names of tasks."""
    return ", ".join(f"`{task.id}`" for task in tasks)


def row(cells: Sequence[str]) -> str:
    """Returns a line of a table."""
    return f"| {' | '.join(cells)} |"
