"""Tests that the page for readers of the Go course names only our real files, holes and tasks."""

import re
import unittest

from tinykv import holes
from tinykv.grade import points
from tinykv.workspace import here

ROOT = here().root
PAGE = (ROOT / "docs/book/from-go.md").read_text(encoding="utf-8")
CODE = re.compile(r"`([^`\n]+)`")


def named(pattern):
    """Returns the words in backticks that match."""
    return {code for code in CODE.findall(PAGE) if re.fullmatch(pattern, code)}


def files_with_holes():
    """Returns our files and our holes for each row of the table of functions."""
    rows = [line.split("|")[1:-1] for line in PAGE.splitlines() if ".cc`" in line]
    return [(CODE.findall(row[2]), CODE.findall(row[3])) for row in rows if row]


class FromGoTest(unittest.TestCase):
    def test_each_file_has_the_holes_of_its_row(self):
        rows = files_with_holes()
        self.assertTrue(rows)
        for files, ids in rows:
            with self.subTest(files=files):
                [folder] = ROOT.glob(f"stage{ids[0][0]}-*")
                texts = [(folder / file).read_text(encoding="utf-8") for file in files]
                found = {hole.id for text in texts for hole in holes.find(text)[0]}
                self.assertEqual(set(ids) - found, set())

    def test_each_part_task_and_hole_exists(self):
        tasks = points.load(here()).tasks
        known = {name for task in tasks for name in (task.part, task.id, *task.holes)}
        ours = named(r"\d\w?(-[\w-]+)?")
        self.assertLessEqual({"2b", "2b-calm", "4B-run"}, ours)
        self.assertEqual(ours - known, set())
