"""Tests that neither a fault of the machine nor a change during the term spoils a mark."""

import errno
import json
import os
import subprocess
import time
from pathlib import Path
from unittest import mock

from tests.tools.helpers import git
from tinykv.classroom import autograde
from tinykv.console import Failure

from . import tiny_course
from .stand_in import (
    DAY_1,
    DUE,
    EARLY,
    HALF,
    IN_TIME,
    LATER,
    RAW,
    RIGHT,
    TASK,
    CourseTest,
    commit,
    source,
    write,
)

LATE = (*DUE, "--late-days", "2", "--late-penalty", "10")
BEFORE_THE_DEADLINE, ON_DAY_1 = 1_740_100_000, 1_740_900_000


class MachineTest(CourseTest):
    def setUp(self):
        super().setUp()
        self.repository("ann", (RIGHT, IN_TIME))
        self.roster("ann")

    def full_disk(self):
        write_bytes = Path.write_bytes

        def refuse(path, content):
            if "student" in path.parts:
                raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))
            return write_bytes(path, content)

        return mock.patch.object(Path, "write_bytes", refuse)

    def replaced(self, word, script):
        """Runs a script in place of each program that has this word among its arguments."""
        start = subprocess.Popen

        def other(words, **more):
            is_it = any(str(one).endswith(word) for one in words)
            return start(["sh", "-c", script] if is_it else words, **more)

        return mock.patch.object(subprocess, "Popen", other)

    def test_a_fault_during_the_collection_is_not_kept_and_replaces_nothing(self):
        for name, fault in {
            "disk": self.full_disk,
            "assemble": lambda: self.replaced("assemble.py", "kill -9 $$"),
            "list": lambda: self.replaced("ls-tree", "kill -9 $$"),
            "read": lambda: self.replaced("cat-file", "exec >&-; while read -r line; do :; done"),
        }.items():
            self.out = self.root / f"out-{name}"
            with self.subTest(name):
                with fault():
                    self.assertEqual(self.points(*DUE), {"ann": ""})
                self.assertEqual(self.points(*DUE), {"ann": "100"})
                with fault():
                    self.assertEqual(self.points(*DUE, "--collect", "all"), {"ann": "100"})

    def test_a_grading_without_a_report_is_not_exported_and_is_repeated(self):
        self.runs.side_effect = [autograde.Graded("", "", 1, "the graders have left no report")]
        row = self.run_class(*DUE)["ann"]
        self.assertEqual((row["status"], row["points"], row["part 1"]), ("no report", "", ""))
        self.assertEqual((self.table("canvas.csv")[1:], self.table("moodle.csv")), ([], []))
        self.runs.side_effect = self.grade_here
        for _ in range(2):
            self.assertEqual(self.points(*DUE), {"ann": "100"})
        self.assertEqual(self.runs.call_count, 2)

    def test_a_grading_with_a_killed_process_is_repeated(self):
        for verdict, sentence in {
            "not built": "c++: fatal error: Killed signal terminated program cc1plus",
            "crashed": "It died of SIGKILL: another process killed it",
        }.items():
            self.out = self.root / verdict
            tasks = [{"task": "1-raw", "verdict": verdict, "sentence": sentence}]
            self.runs.side_effect = [autograde.Graded(json.dumps({"tasks": tasks}), "", 1, "")]
            row = self.run_class(*DUE)["ann"]
            self.assertEqual((row["points"], "the next run repeats it" in row["notes"]), ("", True))
            self.runs.side_effect = self.grade_here
            self.assertEqual(self.points(*DUE), {"ann": "100"})


class LateVersionTest(CourseTest):
    def test_a_worse_version_does_not_stand_in_for_one_that_the_machine_has_spoiled(self):
        self.repository("ann", (RIGHT, IN_TIME), ({RAW: source("1-raw")}, DAY_1))
        self.roster("ann")
        spoiled = [autograde.Graded("", "", 1, autograde.NO_REPORT)]
        self.runs.side_effect = lambda *a, **k: spoiled.pop() if spoiled else self.grade_here(*a)
        self.assertEqual(self.points(*LATE), {"ann": ""})
        self.assertEqual(self.points(*LATE), {"ann": "100"})


class SandboxTest(CourseTest):
    has_sandbox = True

    def make_release(self, root):
        return tiny_course.write_release(root)

    def test_a_killed_process_costs_no_points_and_stops_no_other_student(self):
        head = f"{tiny_course.HEAD}#include <csignal>\n"
        for name, code in {
            "ann": f"{head}int Count(int, int) {{ return raise(SIGKILL); }}\n",
            "bob": f"{head}#error Killed signal terminated program; No space left on device\n",
            "eve": tiny_course.RIGHT,
        }.items():
            write(self.root / "class" / name, {tiny_course.SOURCE: code})
        self.assertEqual(self.points(source="class"), {"ann": "", "bob": "0", "eve": "100"})
        feedback = (self.out / "feedback/ann.txt").read_text()
        self.assertRegex(feedback, "^Not graded: .* has killed the task 1-count")
        self.assertEqual(len(self.table("moodle.csv")), 2)


class TermChangesTest(CourseTest):
    def test_a_task_that_a_later_release_adds_costs_no_points(self):
        self.repository("ann", (RIGHT, IN_TIME))
        self.roster("ann")
        self.run_class(*DUE)
        before = (self.out / "grades.csv").read_bytes()
        manifest, grader = self.release / "graders/stage1/points.toml", "tools/main.py"
        tasks = manifest.read_text().replace("= 40", "= 30")
        manifest.write_text(tasks + TASK.format("1-x", 1, 10))
        with self.assertRaisesRegex(Failure, "ann lacks the task 1-x.*--regrade all"):
            self.run_class(*DUE)
        self.assertEqual((self.out / "grades.csv").read_bytes(), before)
        text = (self.release / grader).read_text()
        write(self.release, {grader: text.replace("HOLES = {", "HOLES = {'HANDOUT': '1-x', ")})
        self.assertEqual(self.points(*DUE, "--regrade", "all"), {"ann": "100"})

    def test_a_release_during_the_late_days_grades_no_commit_again(self):
        self.repository("ann", (HALF, IN_TIME))
        self.roster("ann")
        with mock.patch("time.time", return_value=ON_DAY_1):
            self.run_class(*LATE)
        write(self.release, {LATER: source("2a-log") + "// A better hint.\n"})
        self.assertEqual((self.run_class(*LATE)["ann"]["notes"], self.runs.call_count), ("", 1))

    def test_a_trial_does_not_keep_a_student_from_going_back_to_an_earlier_commit(self):
        ann = self.repository("ann", (RIGHT, EARLY), ({RAW: source("1-raw", "#error")}, IN_TIME))
        self.roster("ann")
        with mock.patch("time.time", return_value=BEFORE_THE_DEADLINE):
            self.assertEqual(self.points(*DUE), {"ann": "0"})
        git(ann, "reset", "-q", "--hard", "HEAD^")
        self.assertEqual(self.points(*DUE), {"ann": "100"})

    def test_a_student_who_joins_a_team_gets_its_kept_work(self):
        ann = self.repository("ann", (HALF, EARLY))
        self.roster("ann", "bo,")
        self.assertEqual(self.points(*DUE), {"ann": "60", "bo": ""})
        commit(ann, RIGHT, IN_TIME)
        self.roster("ann", "bo,./ann")
        self.assertEqual(self.points(*DUE), {"ann": "60", "bo": "60"})
        self.assertIn("changed: bo: from no mark to 60 of 100", self.said)

    def test_a_commit_for_only_one_member_of_a_team_is_noticed(self):
        chosen = commit(self.repository("ann"), RIGHT, DAY_1)
        self.roster(f"ann,./ann,{chosen}", "bo,./ann", titles="name,url,commit")
        self.run_class(*DUE)
        self.assertIn("bo has the repository of ann, but has another deadline or commit", self.said)

    def test_a_late_day_ends_at_the_same_local_time_after_the_clocks_change(self):
        self.repository("ann", (RIGHT, "2025-10-26T23:30:00+01:00"))
        self.roster("ann")
        self.addCleanup(time.tzset)
        with mock.patch.dict(os.environ, TZ="CET-1CEST,M3.5.0,M10.5.0/3"):
            time.tzset()
            self.assertEqual(self.points(*LATE, "--deadline", "2025-10-25"), {"ann": "90"})
