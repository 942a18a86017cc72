"""Tests that the commands in the README and the book work for the settings of a hand-out."""

import re
import shlex
import tomllib
from unittest import mock

from teaching.handout import examples, tree
from tests.tools.helpers import ScratchTest
from tinykv import cli
from tinykv.course import Course
from tinykv.grade import command, points
from tinykv.workspace import Workspace, here

COURSES = (
    Course(),
    Course(through="1"),
    Course(through="2a", solved=("1",)),
    Course(through="3b", solved=("1", "2a"), tracks=("engine",)),
    Course(solved=("1", "2", "3")),
)
# A command is on a line of its own, or in a sentence. There, a reason in brackets may follow it.
COMMAND = re.compile(
    r"^ *\./tinykv (grade\b[^#\n]*)|`\./tinykv (grade\b[^`]*)`(?! \((?:part|your))", re.MULTILINE
)


def check_names(workspace, options, *_):
    points.load(workspace).chosen(options.parts, options.only)
    return 0


class ExamplesTest(ScratchTest):
    def pages(self, course):
        """Returns the pages of a hand-out with all chapters, and writes its manifests."""
        root = here().root
        files = [*root.glob("docs/book/**/*.md"), *root.glob("graders/stage*/points.toml")]
        files += root.glob("graders/track-engine/points.toml") if course.tracks else []
        texts = {str(file.relative_to(root)): file.read_text() for file in files}
        texts = {n: text for n, text in texts.items() if tree.is_handed_out(n)}
        texts["README.md"] = (root / tree.README).read_text()
        folder = f"tree-{COURSES.index(course)}"
        for name, text in {**texts, "HANDOUT": "", "course.toml": course.text()}.items():
            if not name.endswith(".md"):
                self.file(f"{folder}/{name}", text)
        return Workspace(self.root / folder), examples.fitted(texts, course)

    def test_grade_takes_each_command_that_is_not_marked(self):
        self.enterContext(mock.patch.object(command, "run", check_names))
        self.enterContext(mock.patch.object(command, "watch"))
        load = points.load  # It is slow, so each course calls it once.
        for course in COURSES:
            workspace, pages = self.pages(course)
            self.enterContext(mock.patch.object(points, "load", return_value=load(workspace)))
            found = {a or b for text in pages.values() for a, b in COMMAND.findall(text)}
            self.assertGreater(len(found), 10)
            for words in (one for one in found if "TASK" not in one):
                with self.subTest(course=course, words=words):
                    self.assertEqual(cli.dispatch(workspace, shlex.split(words)), 0)

    def test_no_page_promises_points_for_a_command_that_is_not_graded(self):
        for name, text in self.pages(COURSES[-1])[1].items():
            self.assertNotRegex(text, r"not graded\) [^.]*\b100 points", name)

    def test_the_general_pages_show_the_first_graded_part(self):
        pages = self.pages(COURSES[2])[1]
        first = tomllib.loads(pages["graders/stage2/points.toml"])["task"][0]["id"]
        self.assertIn("\n./tinykv grade 2a ", pages["README.md"])
        self.assertNotIn("not graded", pages["README.md"] + pages["docs/book/setup.md"])
        self.assertIn(f"bin/grade-2a --task {first} ", pages["docs/book/setup.md"])
        snapshots = pages["docs/book/stage2/snapshots.md"]
        self.assertIn("\n./tinykv grade 2a --preset asan\n", snapshots)
        self.assertIn("`./tinykv grade 2c` (part 2c is not released yet)", snapshots)
