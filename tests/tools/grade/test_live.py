"""Tests that ./tinykv grade prints what it knows early, and still ends with the same report."""

import contextlib
import io
import json
import os
import sys
import time
from dataclasses import replace
from unittest import mock

from tinykv.build_failure import CompileError
from tinykv.grade import command, debug, live, points, watch
from tinykv.grade.grader import Options, grade

from .test_grader import GradeTest, manifest

# The task "a-7" fails at seed 7, and "a-0" never. A task that has 100 seeds waits in seed 6, the
# first one after the quick pass, until the file "go" exists. So does a search in its only seed.
PROGRAM = """
import json, os, sys, time
if sys.argv[1] == "--list":
    sys.exit(print(open("tasks").read()))
flags = dict(zip(sys.argv[1::2], sys.argv[2::2]))
task, seeds = flags["--task"], int(flags["--seeds"])
def log(text):
    print(text, task, file=open("log", "a"), flush=True)
def emit(**event):
    os.write(int(flags["--result-fd"]), json.dumps(event).encode() + b"\\n")
log("start")
for seed in range(1, seeds + 1):
    emit(event="seed", seed=seed)
    while (seed == 6 and seeds == 100 or "search" in task) and not os.path.exists("go"):
        time.sleep(0.01)
    if task.endswith(f"-{seed}"):
        log("shrink")
        emit(event="finished", verdict="wrong", seeds=seed, seed=seed, sentence=f"{task} is bad")
        sys.exit(1)
emit(event="finished", verdict="passed", seeds=seeds, work={"writes": seeds})
"""
KINDS = {"short": (3, 0), "long": (100, 10), "search": (None, 20)}


class Terminal(io.StringIO):
    def isatty(self):
        return True


class LiveTest(GradeTest):
    def setUp(self):
        super().setUp()
        self.enterContext(mock.patch.dict(os.environ, {"TINYKV_JOBS": "1", "NO_COLOR": "1"}))
        self.enterContext(mock.patch.object(live, "REPORT_WAIT_SECONDS", 0))
        self.out = io.StringIO()

    def tasks(self, *names):
        text = manifest([])
        for name in names:
            seeds, seconds = KINDS[name.partition("-")[0]]
            text += manifest([name], seeds).removeprefix(manifest([]))
            text += f"usual_seconds = {seconds}\n" if seconds else ""
            text += f"least = {{ writes = {seeds or 1} }}\n"
        self.file(points.MANIFEST, text)
        self.file("tasks", "\n".join(names))
        self.grader.write_text(f"#!{sys.executable}{PROGRAM}")

    def run_until(self, text, then=None):
        """Grades. Long tasks can end only after `text` was printed, which also calls `then`."""
        deadline = time.monotonic() + 120

        def poll():
            self.assertLess(time.monotonic(), deadline, self.out.getvalue())
            if text in self.out.getvalue():
                (then or (lambda: self.file("go")))()

        with contextlib.redirect_stdout(self.out):
            return command.run(self.workspace, Options(), poll=poll)

    def log(self):
        return (self.root / "log").read_text().splitlines()

    def test_a_failure_is_explained_before_the_long_tasks_end_and_is_shrunk_once(self):
        self.tasks("search-0", "long-0", "long-2", "short-1", "short-0")
        self.assertEqual(self.run_until(live.AFTER_FAILURE), 1)
        early, _, report = self.out.getvalue().partition("grading 5 tasks: 3 passed")
        self.assertIn("\n| long-2  wrong  0/5\n", early)
        self.assertIn("\n  short-0: passed\nquick result: 2 failed so far, and 2 long tasks", early)
        self.assertEqual(early.count("is bad"), 1)
        self.assertNotIn("\r", early)
        self.assertIn("\nlong-2  wrong  0/5\n", report)
        self.assertTrue(report.endswith("15 of 25 points, 3 of 5 tasks passed\n"))
        self.assertEqual(self.log().count("shrink long-2"), 1)
        self.assertEqual(self.log()[-2:], ["start long-0", "start search-0"])

    def test_the_results_are_those_of_a_grading_without_a_quick_pass(self):
        self.tasks("long-0", "long-5", "long-50", "search-1", "short-0")

        def poll():
            if "quick result" in self.out.getvalue():
                self.file("go")

        with contextlib.redirect_stdout(self.out):
            quick = grade(self.workspace, Options(), quiet=False, hooks=live.Hooks(poll))
        self.assertEqual(self.log().count("start long-50"), 2)
        (self.root / "log").unlink()
        plain = self.grade()
        self.assertEqual(self.log().count("start long-50"), 1)

        def timeless(report):
            blank = {"seconds": 0, "failed_after": 0, "peak_memory_mb": 0}
            return replace(report, tasks=[replace(task, **blank) for task in report.tasks])

        self.assertEqual(timeless(quick), timeless(plain))
        self.assertEqual([task.seeds for task in quick.tasks], [100, 5, 50, 1, 3])
        self.assertEqual(quick.points, 10)

    def test_a_grading_that_ends_soon_explains_its_failure_only_in_the_report(self):
        self.tasks("short-1", "short-0")
        with mock.patch.object(live, "REPORT_WAIT_SECONDS", 600):
            self.run_until("")
        self.assertEqual(self.out.getvalue().count("is bad"), 1)
        self.assertNotIn("quick result", self.out.getvalue())

    def test_a_single_task_starts_once_and_prints_only_the_report(self):
        self.tasks("long-50")
        self.run_until("")
        self.assertEqual(self.log(), ["start long-50", "shrink long-50"])
        self.assertRegex(self.out.getvalue(), r"\Agrading 1 task …\ngrading 1 task: 0 passed")

    def test_a_verdict_replaces_the_progress_on_a_terminal(self):
        self.tasks("short-0", "long-0")
        self.out = Terminal()
        self.assertEqual(
            self.run_until("quick result: no failure so far, and 1 long task to go"), 0
        )
        self.assertIn("0/2 short-0\r\033[K  short-0: passed\n", self.out.getvalue())

    def test_a_long_task_shows_how_many_seeds_it_has_begun(self):
        self.tasks("long-0")
        self.out = Terminal()
        self.assertEqual(self.run_until("0/1 long-0 (6 of 100 seeds)"), 0)

    def test_the_debugger_knows_the_failure_after_ctrl_c(self):
        self.tasks("short-2", "long-0")
        with self.assertRaises(KeyboardInterrupt):
            self.run_until(live.AFTER_FAILURE, mock.Mock(side_effect=KeyboardInterrupt))
        noted = json.loads((self.root / debug.LAST_FAILURE).read_text())
        self.assertEqual(noted, {"task": "short-2", "seed": 2})

    def test_a_compiler_error_does_not_wait_for_the_tasks_of_another_program(self):
        self.tasks("long-0")
        other = manifest(["b"]).replace('"1"', '"2"').replace("grade-1", "grade-2")
        self.file(points.MANIFEST, (self.root / points.MANIFEST).read_text() + other)
        self.build.side_effect = [None, CompileError("failed", "a.cc:1:2: error: what?")]
        self.run_until("| grade-2 does not compile:\n|   a.cc:1:2: error: what?\n")
        self.assertNotIn("b: not built", self.out.getvalue())

    def test_watch_ends_the_tasks_and_starts_again_when_a_source_is_saved(self):
        self.tasks("short-0", "long-0")
        gradings = []

        def one_grading():
            gradings.append(watch.save_check(self.workspace))
            if len(gradings) == 2:
                raise KeyboardInterrupt
            self.file("prints.txt")
            gradings[0]()
            self.run_until(
                "quick result", lambda: (os.utime(self.root / "a.cc", (1, 1)), gradings[0]())
            )

        with contextlib.redirect_stdout(self.out), self.assertRaises(KeyboardInterrupt):
            watch.watch(self.workspace, one_grading, sleep=lambda _: None)
        self.assertIn("you have saved a.cc, so the grading starts again", self.out.getvalue())
        self.assertNotIn("waiting for you", self.out.getvalue())

    def test_the_quick_pass_has_few_seeds_and_no_long_run(self):
        def job(name, seeds, seconds, asked=None):
            task = points.Task(name, "1", "", 1, (), 60, seeds, usual_seconds=seconds)
            found = live.first_job(task, asked or seeds or 1)
            return found.is_quick, found.seeds_max

        self.assertEqual(job("a", 2000, 0), (True, None))
        self.assertEqual(job("a", 1000, 6), (True, 50))
        self.assertEqual(job("a", 1000, 40), (True, 12))
        self.assertEqual(job("a", 1000, 40, asked=20), (True, None))
        self.assertEqual(job("a", 10, 3), (True, 1))
        self.assertEqual(job("a-search", None, 18), (False, None))
        self.assertEqual(job("1-server-api", None, 0), (False, None))
