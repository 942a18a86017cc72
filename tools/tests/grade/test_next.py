"""Tests what helps a student who learns alone: the next task, and grading after each save."""

from __future__ import annotations

import contextlib
import io
import os

from tinykv.console import Failure
from tinykv.grade import grader, points
from tinykv.grade.result import TaskResult
from tinykv.grade.watch import watch
from tinykv.workspace import here

from ..helpers import ScratchTest


class NextTaskTest(ScratchTest):
    def next_after(self, **verdicts):
        results = [
            TaskResult(task.replace("_", "-")[1:], "", "", verdict, 0, 0)
            for task, verdict in verdicts.items()
        ]
        return grader.next_task(here(), points.load(here()), results)

    def test_a_failure_comes_first_then_an_open_task_then_the_next_one(self):
        found = self.next_after(_2a_log="not started", _2a_vote="wrong")
        self.assertEqual(found, "2a-vote, in docs/book/stage2/elections.md")
        found = self.next_after(_2a_log="not started", _2a_vote="passed")
        self.assertEqual(found, "2a-log, in docs/book/stage2/log.md")
        self.assertEqual(
            self.next_after(_2a_log="passed"), "2a-ready, in docs/book/stage2/ready.md"
        )

    def test_each_task_and_each_hole_has_a_chapter(self):
        for task in points.load(here()).tasks:
            for hole in (None, task.holes[-1]):
                self.assertIsNotNone(points.chapter_of(here(), task, hole), task.id)


class WatchTest(ScratchTest):
    def test_each_save_is_graded_even_during_a_grading_or_after_an_error(self):
        source = self.file("stage1/a.cc")
        events = []

        def grade():
            events.append("grade")
            if len(events) == 1:
                os.utime(source, (1, 1))
                raise Failure("cmake has failed")

        def sleep(_seconds):
            events.append("sleep")
            if len(events) == 4:
                self.file("stage1/.a.cc")
            if len(events) == 5:
                self.file("stage1/own/b.h")
            if len(events) == 8:
                raise KeyboardInterrupt

        with contextlib.redirect_stdout(io.StringIO()), contextlib.redirect_stderr(io.StringIO()):
            with self.assertRaises(KeyboardInterrupt):
                watch(self.workspace, grade, sleep)
        self.assertEqual([n for n, event in enumerate(events) if event == "grade"], [0, 2, 6])
