"""Tests what helps a student who learns alone: the next task, and grading after each save."""

from __future__ import annotations

import contextlib
import io
import os

from tinykv.console import Failure
from tinykv.grade import grader, points, progress
from tinykv.grade.result import TaskResult
from tinykv.grade.watch import watch
from tinykv.workspace import HANDOUT, here

from ..helpers import ScratchTest
from .test_grader import GradeTest


class NextTaskTest(ScratchTest):
    def next_after(self, **verdicts):
        results = [
            TaskResult(task.replace("_", "-")[1:], "", "", verdict, 0, 0)
            for task, verdict in verdicts.items()
        ]
        return grader.next_task(here(), points.load(here()), results, {})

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
                chapter = points.chapter_of(here(), task, hole)
                self.assertNotIn(chapter, (None, "docs/book/stage2/playground.md"), task.id)


class EarlierRunsTest(GradeTest):
    def setUp(self):
        super().setUp()
        self.file(HANDOUT)
        self.tasks("passes", "not-started", "wrong")

    def next_after(self, task, **options):
        return self.grade(only=[task], **options).next_task

    def test_a_task_that_has_passed_is_skipped_until_it_fails(self):
        self.assertEqual(self.next_after("passes"), "not-started")
        progress.remember(self.workspace, {"not-started": True})
        self.assertEqual(self.next_after("passes"), "wrong")
        self.next_after("not-started")
        self.assertEqual(self.next_after("passes"), "not-started")

    def test_a_single_seed_does_not_finish_a_task(self):
        progress.remember(self.workspace, {"passes": False})
        self.assertEqual(self.next_after("passes", seed=2), "passes")
        self.assertEqual(self.next_after("passes"), "not-started")

    def test_a_damaged_file_is_replaced(self):
        for text in ("{", "[1]"):
            self.file(progress.FILE, text)
            self.assertEqual(self.next_after("passes"), "not-started")
            self.assertEqual(progress.remember(self.workspace, {}), {"passes": True})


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
