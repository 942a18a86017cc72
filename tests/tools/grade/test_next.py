"""Tests what helps a student who learns alone: the next step, and grading after each save."""

import itertools
import os
from dataclasses import replace

from tinykv.console import Failure
from tinykv.course import FILE, OPEN, Course
from tinykv.grade import advice, points, progress, traps
from tinykv.grade.book import Order
from tinykv.grade.result import Report, TaskResult
from tinykv.grade.watch import watch
from tinykv.workspace import EDITABLE, HANDOUT, here

from ..helpers import ScratchTest
from .test_grader import GradeTest, manifest

# The manifest names tasks and holes in another order than the book.
TASKS = {
    "2a-ready": ["2A-append", "2A-log", "2A-vote", "2A-tick"],
    "2a-log": ["2A-log"],
    "2a-vote": ["2A-vote", "2A-tick", "2A-log"],
    "2b-save": ["2B-save"],
}
INDEX = """
| [Log](log.md) | `2A-log` |
| [Votes](votes.md) | `2A-vote`, `2A-tick` |
| [Appends](appends.md) | `2A-append` |
| [Store](store.md) | `2B-save` |
"""
CHAPTERS = {
    "log": "## Hole 2A-log",
    "votes": "## Hole 2A-tick\n## Hole 2A-vote",
    "appends": "## Hole 2A-append",
    "store": "## Hole 2B-save",
}


class NextStepTest(ScratchTest):
    def setUp(self):
        super().setUp()
        text = ""
        for part in ("2a", "2b"):
            text += f'[[part]]\nid = "{part}"\ntitle = "t"\nprogram = "grade-{part}"\n'
        for task, holes in TASKS.items():
            text += f'[[task]]\nid = "{task}"\npart = "{task[:2]}"\ntitle = "t"\npoints = 1\n'
            text += f"holes = {holes}\nlimit_seconds = 1\n"
        self.manifest = points.manifest_of(text)
        self.file(HANDOUT)
        self.file(EDITABLE, "a.cc\nb.cc\n")
        self.file("graders/raft/play/main.cc")
        self.file("docs/book/stage2/index.md", INDEX)
        for name, headings in CHAPTERS.items():
            self.file(f"docs/book/stage2/{name}.md", headings)

    def step(self, verdicts, opened=(), earlier=(), preset="release", hints=(), **more):
        self.file("a.cc", "".join(f'YourCodeHere("{hole}");\n' for hole in opened))
        results = [
            TaskResult(task, task[:2], "", verdict, 0, 1, task, seed=7, replay=f"again {task}")
            for task, verdict in verdicts.items()
        ]
        results = [replace(result, advice=hints) for result in results]
        parts = [part for part in self.manifest.parts if part.id in {id_[:2] for id_ in verdicts}]
        report = Report(preset, 1, parts, results, **more)
        passed = dict.fromkeys(earlier, True) | {t: v == "passed" for t, v in verdicts.items()}
        report = advice.advised(self.workspace, self.manifest, report, passed)
        return report.next_step.lines

    def test_a_compiler_error_comes_first(self):
        output = {"grade-2b": "a.cc: In function 'f':\na.cc:1:2: error: what?"}
        step = self.step({"2a-log": "wrong", "2b-save": "not built"}, compiler_output=output)
        self.assertEqual(step, ["Next step: repair the compiler error at a.cc:1:2"])

    def test_the_first_failure_of_the_book_comes_before_an_open_hole(self):
        verdicts = {"2a-ready": "wrong", "2a-log": "not started", "2a-vote": "stuck"}
        step = self.step(verdicts, ["2A-append"], preset="asan")
        self.assertEqual(step[0], "Next task: 2a-vote, in docs/book/stage2/votes.md")
        self.assertEqual(step[2].split(": ")[1], "./tinykv play 2a-vote --seed 7 --preset asan")

    def test_the_chapter_is_that_of_the_last_hole_that_is_filled(self):
        step = self.step({"2a-ready": "wrong"}, ["2A-append"])
        self.assertEqual(step[0], "Next task: 2a-ready, in docs/book/stage2/votes.md")
        step = self.step({"2a-ready": "wrong"})
        self.assertEqual(step[0], "Next task: 2a-ready, in docs/book/stage2/appends.md")

    def test_a_task_that_has_passed_names_the_files_that_have_changed_since(self):
        (self.root / "build").mkdir()
        os.utime(self.file("b.cc"), (1, 1))
        progress.remember(self.workspace, {"2a-vote": True})
        os.utime(self.root / progress.TIMES / "2a-vote", (2, 2))
        step = self.step({"2a-vote": "wrong"})
        self.assertIn("since then you have changed:", step[1])
        self.assertEqual(step[2:-1], ["  a.cc"])

    def test_what_the_playground_cannot_open_gets_another_command(self):
        self.assertEqual(self.step({"2a-log": "too slow"})[-1], "Repeat it: again 2a-log")
        self.assertEqual(self.step({"2b-save": "wrong"})[-1], "Repeat it: again 2b-save")
        self.assertIn(": again 2b-save --preset asan", self.step({"2b-save": "crashed"})[-1])
        self.assertIn("Repeat it", self.step({"2b-save": "crashed"}, preset="asan")[-1])

    def test_the_call_of_an_empty_callback_needs_no_sanitizer(self):
        hints = traps.about_assertion("a.h:834: Assertion `this->invoker_ != nullptr' failed.")
        self.assertIn("Repeat it", self.step({"2b-save": "crashed"}, hints=hints)[-1])

    def test_the_next_hole_is_that_of_the_book(self):
        verdicts = {"2a-ready": "not started", "2a-log": "passed", "2a-vote": "not started"}
        self.assertEqual(
            self.step(verdicts, ["2A-append", "2A-vote", "2A-tick"]),
            [
                "Next task: 2a-vote, in docs/book/stage2/votes.md",
                "Continue with the hole 2A-tick: a.cc:3",
            ],
        )
        step = self.step({"2a-ready": "not started"}, [*TASKS["2a-ready"], "2B-save"])
        self.assertEqual(step[1], "Begin with the hole 2A-log: a.cc:2")

    def test_the_next_task_needs_the_next_hole(self):
        # The book now lets 2a-log pass first, but has a hole of 2a-vote before that of 2a-log.
        self.file("docs/book/stage2/log.md", "## Hole 2A-tick\n## Hole 2A-log")
        verdicts = {"2a-log": "not started", "2a-vote": "not started"}
        step = self.step(verdicts, ["2A-tick", "2A-log"])
        self.assertRegex("\n".join(step), "Next task: 2a-vote, .*\nContinue with the hole 2A-tick")

    def test_one_task_and_the_whole_part_lead_to_the_same_step(self):
        self.file("docs/book/stage2/votes.md", "## Holes 2A-append, 2A-vote, 2A-tick")
        opened = ["2A-append", "2A-vote", "2A-tick"]
        whole = {"2a-ready": "not started", "2a-log": "passed", "2a-vote": "not started"}
        self.assertEqual(self.step({"2a-log": "passed"}, opened), self.step(whole, opened))

    def test_the_open_level_has_the_order_of_its_own_page(self):
        self.file(FILE, Course(OPEN).text())
        self.file("docs/book/stage2/open.md", "## Exercise 2A-append\n## Exercise 2A-log")
        holes = Order(self.workspace, self.manifest).holes(self.manifest.tasks)
        self.assertEqual(holes, ["2A-append", "2A-log", "2A-tick", "2A-vote", "2B-save"])

    def test_after_a_pass_come_the_rest_of_the_part_and_then_the_next_part(self):
        passes = {"2a-log": "passed"}
        self.assertIn("Continue with the hole 2A-vote: a.cc:1", self.step(passes, ["2A-vote"]))
        self.assertEqual(
            self.step(passes)[1],
            "It needs no more code, so grade its part: ./tinykv grade 2a",
        )
        self.assertEqual(
            self.step(passes, ["2B-save"], earlier=["2a-ready", "2a-vote"]),
            [
                "The rest of part 2a has passed earlier. To check it again: ./tinykv grade 2a",
                "Next task: 2b-save, in docs/book/stage2/store.md",
                "Continue with the hole 2B-save: a.cc:1",
            ],
        )
        self.assertIn("Every task of your tree has passed", self.step(passes, earlier=TASKS)[0])


class RealBookTest(ScratchTest):
    def test_each_task_and_each_hole_has_a_chapter(self):
        for task in points.load(here()).tasks:
            for hole in (None, task.holes[-1]):
                chapter = points.chapter_of(here(), task, hole)
                self.assertNotIn(chapter, (None, "docs/book/stage2/playground.md"), task.id)

    def test_the_holes_of_raft_follow_the_chapters(self):
        course = points.load(here())
        tasks = course.chosen(["2a"], [])
        holes = Order(here(), course).holes(tasks)
        chapters = (points.chapter_of(here(), tasks[0], hole) for hole in holes)
        self.assertEqual(
            [chapter for chapter, _ in itertools.groupby(chapters)],
            [f"docs/book/stage2/{one}.md" for one in ("log", "ready", "elections", "replication")],
        )


class EarlierRunsTest(GradeTest):
    def setUp(self):
        super().setUp()
        self.file(HANDOUT)
        self.tasks("passes", "not-started", "wrong")

    def next_after(self, task, **options):
        return self.grade(only=[task], **options).next_step.task

    def test_a_task_that_has_passed_is_skipped_until_it_fails(self):
        self.assertEqual(self.next_after("passes"), "not-started")
        progress.remember(self.workspace, {"not-started": True})
        self.assertEqual(self.next_after("passes"), "wrong")
        self.next_after("not-started")
        self.assertEqual(self.next_after("passes"), "not-started")

    def test_a_single_seed_does_not_finish_a_task(self):
        progress.remember(self.workspace, {"passes": False})
        step = self.grade(only=["passes"], seed=2).next_step
        self.assertEqual(step.lines[-1], "Run all its seeds: ./tinykv grade --only passes")
        self.assertEqual(self.next_after("passes"), "not-started")

    def test_a_part_is_complete_only_if_one_grading_has_run_all_its_tasks_and_seeds(self):
        later = manifest(["wrong"]).replace('"1"', '"2"')
        self.file(points.MANIFEST, manifest(["passes"]) + later)
        self.assertEqual(self.grade(parts=["1"]).next_step.lines[0], "Part 1 is complete.")
        step = self.grade(only=["passes"], seed=2).next_step
        self.assertIn("The rest of part 1 has passed earlier", step.lines[0])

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

        with self.assertRaises(KeyboardInterrupt):
            watch(self.workspace, grade, sleep)
        self.assertEqual([n for n, event in enumerate(events) if event == "grade"], [0, 2, 6])
