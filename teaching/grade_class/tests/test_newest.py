"""Tests the word newest in the three commands that the workflows give their PARTS."""

import contextlib
import io
import os
from unittest import mock

from tinykv import cli
from tinykv.classroom import kit, newest, services
from tinykv.workspace import Workspace

from . import stand_in
from .stand_in import PART, TASK


class NewestTest(stand_in.CourseTest):
    def setUp(self):
        super().setUp()
        for folder, part in (("stage2b", "2b"), ("stage3", "3a")):
            self.add_part(folder, part)

    def add_part(self, folder, part):
        text = PART.format(part) + TASK.format(f"{part}-task", part, 7)
        stand_in.write(self.release, {f"graders/{folder}/points.toml": text})

    def released(self, settings):
        stand_in.write(self.release, {"course.toml": settings})
        return Workspace(self.release)

    def test_it_means_the_part_or_the_stage_that_was_released_last(self):
        for settings, parts in (
            ('through = "1"', ["1"]),
            ('through = "2b"', ["2b"]),
            ('through = "2"', ["2a", "2b"]),
            ('through = "2"\nsolved = ["2a"]', ["2b"]),
            ('through = "2b"\nsolved = ["2b"]', ["1", "2a"]),
            ("", ["1", "2a", "2b", "3a"]),
        ):
            self.assertEqual(newest.expanded(self.released(settings), ["newest"]), parts, settings)

    def test_a_track_and_named_parts_count_too(self):
        self.add_part("track-engine", "e1")
        release = self.released('through = "2b"')
        self.assertEqual(newest.expanded(release, ["1", "newest"]), ["1", "2b", "e1"])
        self.assertEqual(newest.expanded(release, []), [])

    def test_the_kit_the_grading_and_the_report_agree(self):
        release, report = self.released('through = "2b"'), str(self.root / "points.json")
        prepare = self.enterContext(mock.patch.object(kit, "prepare"))
        prepare.return_value.root = self.release
        self.enterContext(mock.patch.dict(os.environ, GITHUB_OUTPUT="", GITHUB_STEP_SUMMARY=""))
        student = str(self.tree("ann", stand_in.RIGHT))
        for words, parts, points in ((["newest"], ["2b"], "0/7"), ([], [], "100/207")):
            with contextlib.redirect_stdout(io.StringIO()) as said:
                cli.dispatch(release, ["kit", *words])
                cli.dispatch(release, ["autograde", student, *words, "--json", report])
                services.main(release, [report, *words])
            self.assertEqual((prepare.call_args.args[1], self.runs.call_args.args[2]), (parts,) * 2)
            self.assertIn(f"Points {points}", said.getvalue())
