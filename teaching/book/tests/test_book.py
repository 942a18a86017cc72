"""Tests that the tables of holes and tasks in the book match the manifest."""

import re
import unittest
from collections.abc import Iterator, Sequence
from pathlib import Path

from tinykv.grade import points
from tinykv.grade.points import Task
from tinykv.workspace import here

CODE = re.compile(r"`([^`\n]+)`")
TASK_WITH_POINTS = re.compile(r"`([^`]+)` (\d+)")


def rows(chapter: Path) -> Iterator[tuple[list[str], dict[str, int]]]:
    """Yields the holes and the tasks with their points of each row of the table."""
    for line in chapter.read_text(encoding="utf-8").splitlines():
        cells = [cell.strip() for cell in line.split("|")[1:-1]]
        if len(cells) == 4 and (CODE.search(cells[2]) or TASK_WITH_POINTS.search(cells[3])):
            tasks = TASK_WITH_POINTS.findall(cells[3])
            yield CODE.findall(cells[2]), {task: int(earned) for task, earned in tasks}


def expected(table: Sequence[list[str]], tasks: Sequence[Task]) -> list[dict[str, int]]:
    """Returns the tasks of each row: those that need a hole of this row and none of a later row.

    Holes of earlier stages are not in the table. Tasks for the whole system are in the row without
    holes.
    """
    row_of = {hole: row for row, holes in enumerate(table) for hole in holes}
    found: list[dict[str, int]] = [{} for _ in table]
    for task in tasks:
        last = max(row_of[hole] for hole in task.holes if hole in row_of)
        found[table.index([]) if task.after else last][task.id] = task.points
    return found


@unittest.skipIf(here().is_handout, "in a hand-out with open classes, tasks name the classes")
class BookTest(unittest.TestCase):
    def test_each_task_is_in_the_row_of_its_last_hole(self) -> None:
        tasks = points.load(here()).tasks
        for stage in sorted({task.part[0] for task in tasks if task.part[0].isdigit()}):
            with self.subTest(stage=stage):
                of_stage = [task for task in tasks if task.part[0] == stage]
                table = list(rows(here().root / f"docs/book/stage{stage}/index.md"))
                holes = [hole for row, _ in table for hole in row]
                needed = {hole for task in of_stage for hole in task.holes if hole[0] == stage}
                self.assertCountEqual(holes, needed)
                table_holes = [row for row, _ in table]
                self.assertEqual([found for _, found in table], expected(table_holes, of_stage))

    def test_the_chapters_of_the_track_name_its_tasks_and_exercises(self) -> None:
        chapters = (here().root / "docs/book/engine").glob("*.md")
        named = {code for file in chapters for code in CODE.findall(file.read_text("utf-8"))}
        track = [task for task in points.load(here()).tasks if task.part.startswith("e")]
        self.assertGreater(len(track), 0)
        for task in track:
            self.assertEqual({task.id, *task.holes} - named, set())

    def test_the_graders_run_every_script_of_their_folders(self) -> None:
        folder = here().root / "graders/raft"
        built = re.findall(r"scripts/\S+\.txt", (folder / "CMakeLists.txt").read_text("utf-8"))
        scripts = [str(file.relative_to(folder)) for file in folder.glob("scripts/*/*")]
        self.assertCountEqual(built, scripts)
