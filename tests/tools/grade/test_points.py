"""Tests the manifest of tasks, and the error message for each mistake in it."""

from __future__ import annotations

import subprocess

from tinykv.console import Failure, UsageError
from tinykv.grade import points
from tinykv.workspace import HANDOUT, here

from ..helpers import ScratchTest

PART = """
[[part]]
id = "1"
title = "Storage"
program = "grade-1"
"""
TASK = """
[[task]]
id = "1-get"
part = "1"
title = "gets"
points = 8
holes = ["1-get", "1-put"]
seeds = 20
limit_seconds = 1.5
"""
OTHER = TASK.replace('"1-get"', '"1-put"', 1).replace("seeds = 20\n", "")
SOLUTION = "  // >>> SOLUTION {}: hint\n  Work();\n  // <<< SOLUTION\n"


class ManifestTest(ScratchTest):
    def test_parts_and_tasks_are_read_in_order(self) -> None:
        manifest = points.manifest_of(PART + TASK + OTHER)
        self.assertEqual(manifest.parts, (points.Part("1", "Storage", "grade-1"),))
        first, second = manifest.tasks
        self.assertEqual((first.id, first.points, first.seeds), ("1-get", 8, 20))
        self.assertEqual((first.holes, first.limit_seconds), (("1-get", "1-put"), 1.5))
        self.assertEqual((second.id, second.seeds), ("1-put", None))
        self.assertEqual(manifest.tasks_of("grade-1"), ["1-get", "1-put"])

    def test_each_mistake_is_named(self) -> None:
        for wrong, complaint in {
            PART + TASK + "[[tasks]]": "unknown key 'tasks'; did you mean 'task'?",
            PART: "has no [[task]]",
            TASK: "has no [[part]]",
            PART + PART + TASK: "two parts have the id 1",
            PART + TASK + TASK: "two tasks have the id 1-get",
            PART
            + TASK.replace(
                'part = "1"', 'part = "2"'
            ): "task 1-get belongs to the unknown part '2'",
            PART + PART.replace('"1"', '"2"') + TASK: "part 2 has no task",
            PART + TASK + "sedes = 3": "1-get has an unknown key 'sedes'; did you mean 'seeds'?",
            PART + TASK.replace("points = 8\n", ""): "task 1-get has no 'points'",
            PART + TASK.replace("8", '"8"'): "task 1-get: 'points' must be a whole number",
            PART + TASK.replace("8", "true"): "'points' must be a whole number",
            PART + TASK.replace("8", "-8"): "'points' is negative",
            PART + TASK.replace("20", "0"): "'seeds' must be positive",
            PART + TASK.replace("1.5", "0"): "'limit_seconds' must be positive",
            PART + TASK.replace("1.5", "[]"): "'limit_seconds' must be a number",
            PART + TASK.replace('["1-get", "1-put"]', "[1]"): "'holes' must be a list of texts",
            PART.replace("grade-1", "") + TASK: "part 1: 'program' is empty",
            PART + TASK.replace('id = "1-get"', ""): "a task has no 'id'",
        }.items():
            with self.subTest(complaint), self.assertRaises(ValueError) as caught:
                points.manifest_of(wrong)
            self.assertIn(complaint, str(caught.exception))

    def test_a_manifest_that_is_missing_or_no_toml_is_a_failure_of_one_line(self) -> None:
        with self.assertRaisesRegex(Failure, "points.toml is missing"):
            points.load(self.workspace)
        self.file("graders/stage1/points.toml", "[[part\n")
        with self.assertRaisesRegex(Failure, r"graders/stage1/points.toml: .*line 1"):
            points.load(self.workspace)

    def test_each_stage_has_a_file_and_they_are_read_in_order(self) -> None:
        def stage(number: int) -> str:
            return (
                (PART + TASK).replace('"1"', f'"{number}"').replace('id = "1-', f'id = "{number}-')
            )

        for number in (2, 1, 4):
            self.file(f"graders/stage{number}/points.toml", stage(number))
        manifest = points.load(self.workspace)
        self.assertEqual([part.id for part in manifest.parts], ["1", "2", "4"])
        self.assertEqual([task.id for task in manifest.tasks], ["1-get", "2-get", "4-get"])
        self.file("graders/stage3/points.toml", stage(1))
        with self.assertRaisesRegex(Failure, r"graders/\*/points.toml: two parts have the id 1"):
            points.load(self.workspace)

    def test_tasks_are_chosen_by_part_and_name(self) -> None:
        second = PART.replace('"1"', '"2"') + OTHER.replace('part = "1"', 'part = "2"')
        manifest = points.manifest_of(PART + second.replace("1-put", "2-vote", 1) + TASK)

        def chosen(parts: list[str], only: list[str]) -> list[str]:
            return [task.id for task in manifest.chosen(parts, only)]

        self.assertEqual(chosen([], []), ["2-vote", "1-get"])
        self.assertEqual(chosen(["1"], []), ["1-get"])
        self.assertEqual(chosen([], ["1-get", "2-vote"]), ["2-vote", "1-get"])
        self.assertEqual(chosen(["1"], ["2-vote"]), ["2-vote", "1-get"])
        self.assertEqual(chosen(["1", "2"], ["2-vote"]), ["2-vote"])
        for parts, only, complaint in (
            (["3"], [], "no part '3' .parts: 1, 2"),
            ([], ["1-gte"], "no task '1-gte'; did you mean '1-get'?"),
            (["1"], ["2-veto"], "no task '2-veto' in part 1"),
        ):
            with self.assertRaisesRegex(UsageError, complaint):
                chosen(parts, only)

    def test_a_solved_part_is_refused_with_the_reason(self) -> None:
        for part in ("1", "2a", "2b"):
            text = (PART + TASK).replace('"1"', f'"{part}"').replace("1-", f"{part}-")
            self.file(f"graders/stage{part}/points.toml", text)
        self.file(HANDOUT)
        self.file("course.toml", 'solved = ["1", "2b"]')
        manifest = points.load(self.workspace)
        self.assertEqual([task.id for task in manifest.chosen(["2"], [])], ["2a-get"])
        for parts, only, complaint in (
            (["1"], [], "^1 is not graded, because course.toml lists it in 'solved'"),
            (["2b"], [], "^2b is not graded"),
            ([], ["2b-get"], "^2b is not graded"),
            ([], ["2-get"], "^no task"),
            (["2z"], [], "^no part"),
        ):
            with self.subTest(complaint), self.assertRaisesRegex(UsageError, complaint):
                manifest.chosen(parts, only)

    def test_a_hole_stands_for_the_tasks_of_one_part_that_need_it(self) -> None:
        manifest = points.load(here())
        for parts, part in (([], "2a"), (["2"], "2a"), (["2b"], "2b")):
            needing = [task for task in manifest.chosen([part], []) if "2A-tick" in task.holes]
            self.assertGreater(len(needing), 1)
            self.assertEqual(manifest.chosen(parts, ["2A-tick"]), needing)
        self.assertEqual([task.id for task in manifest.chosen([], ["1-raw-get"])], ["1-raw-get"])

    def test_a_wrong_name_gets_the_right_suggestion(self) -> None:
        manifest = points.load(here())
        for parts, only, guess in (
            ([], ["2a-tick"], "the hole '2A-tick'"),
            ([], ["2A-tikc"], "the hole '2A-tick'"),
            ([], ["2A-LOG"], "'2a-log'"),
            ([], ["2a-veto"], "'2a-vote'"),
            ([], ["2A-veto"], "the hole '2A-vote'"),
            ([], ["2A"], "'./tinykv grade 2a'"),
            (["2A"], [], "'2a'"),
            (["2A-tick"], [], "'--only 2A-tick'"),
            (["2a-log"], [], "'--only 2a-log'"),
        ):
            with self.subTest(guess), self.assertRaises(UsageError) as caught:
                manifest.chosen(parts, only)
            self.assertIn(f"did you mean {guess}?", str(caught.exception))

    def test_the_manifest_of_this_checkout_is_right(self) -> None:
        manifest = points.load(here())
        points.check_holes(here(), manifest)
        for part in manifest.parts:
            tasks = [task for task in manifest.tasks if task.part == part.id]
            self.assertEqual(sum(task.points for task in tasks), 100, f"points of part {part.id}")

    def test_a_solution_that_is_twice_as_slow_needs_a_fifth_of_each_limit(self) -> None:
        for task in points.load(here()).tasks:
            self.assertGreaterEqual(task.limit_seconds, 10 * task.usual_seconds, task.id)


class HolesTest(ScratchTest):
    def setUp(self) -> None:
        super().setUp()
        self.manifest = points.manifest_of(PART + TASK)

    def check(self) -> None:
        points.check_holes(self.workspace, self.manifest)

    def test_a_hole_that_no_source_has_is_a_failure(self) -> None:
        self.file("a.cc", SOLUTION.format("1-get") + '// YourCodeHere("1-put"); is no hole\n')
        with self.assertRaisesRegex(Failure, "task 1-get names the hole 1-put"):
            self.check()
        self.file("b.cc", '  YourCodeHere("1-put");\n')
        self.check()

    def test_a_students_tree_may_have_filled_them(self) -> None:
        self.file("HANDOUT", "made from a test")
        self.check()

    def test_the_first_open_hole_is_that_of_the_first_task(self) -> None:
        self.assertIsNone(points.first_open_hole(self.workspace, self.manifest.tasks))
        self.file("a.cc", 'int a;\n  YourCodeHere("1-put");\n')
        self.file("graders/b.cc", '  YourCodeHere("1-get");\n')
        self.file("a_test.cc", '  YourCodeHere("1-get");\n')
        found = points.first_open_hole(self.workspace, self.manifest.tasks)
        self.assertEqual(found, points.OpenHole("1-put", "a.cc", 2))
        self.file("z.cc", '  YourCodeHere("1-get");\n')
        found = points.first_open_hole(self.workspace, self.manifest.tasks)
        self.assertEqual(found, points.OpenHole("1-get", "z.cc", 1))

    def test_what_git_ignores_is_no_source(self) -> None:
        subprocess.run(["git", "init", "-q"], cwd=self.root, check=True)
        self.file(".gitignore", "old/\n")
        self.file("old/a.cc", '  YourCodeHere("1-get");\n')
        self.assertIsNone(points.first_open_hole(self.workspace, self.manifest.tasks))
