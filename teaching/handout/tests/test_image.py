"""Tests what the dev container's image compiles, and that it refuses solutions."""

import runpy
import sys
from unittest import mock

from tests.tools.helpers import ScratchTest
from tinykv import restore
from tinykv.console import Failure
from tinykv.workspace import here

from .test_classroom import POINTS, SOLVED

OPEN = 'int Answer() {\n  // HOLE 1-answer: think\n  YourCodeHere("1-answer");\n}\n'


class ImageTest(ScratchTest):
    def setUp(self) -> None:
        super().setUp()
        self.enterContext(mock.patch("sys.path", list(sys.path)))
        script = here().root / ".devcontainer/fill_cache.py"
        self.fill_cache = runpy.run_path(str(script))["fill_cache"]
        self.build = self.enterContext(mock.patch("tinykv.build.build"))
        self.file("HANDOUT")
        self.file("graders/stage1/points.toml", POINTS)
        self.file("stage1/answer.cc", OPEN)
        self.file(restore.STUBS, restore.stubs_text({"stage1/answer.cc": OPEN}))

    def assert_refused(self, reason: str, *parts: str) -> None:
        with self.assertRaisesRegex(Failure, reason):
            self.fill_cache(self.workspace, parts)
        self.build.assert_not_called()

    def test_it_compiles_the_graders_of_the_named_parts_or_of_all(self) -> None:
        for parts, programs in ((["1"], ["grade-1"]), ([], ["grade-1", "grade-2a"])):
            self.fill_cache(self.workspace, parts)
            self.build.assert_called_with(self.workspace, "release", programs)

    def test_an_unknown_part_is_refused(self) -> None:
        self.assert_refused("9z", "9z")

    def test_the_course_itself_is_refused(self) -> None:
        (self.root / "HANDOUT").unlink()
        self.assert_refused("has solutions")

    def test_solved_parts_are_refused(self) -> None:
        self.file("course.toml", 'solved = ["1"]\n')
        self.assert_refused("has solutions")

    def test_a_filled_hole_is_refused(self) -> None:
        self.file("stage1/answer.cc", SOLVED)
        self.assert_refused("the hole 1-answer is not open")
