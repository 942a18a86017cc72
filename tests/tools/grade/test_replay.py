"""Tests that a failure names the student's functions, and shows only the prints of its example."""

import json
import shutil
from dataclasses import replace
from pathlib import Path
from unittest import mock

from tinykv import restore
from tinykv.grade import export, points, replay, report, student_code
from tinykv.grade.grader import Options, Runner, grade
from tinykv.grade.result import Function
from tinykv.workspace import EDITABLE, HANDOUT, STUBS, here

from ..helpers import ScratchTest
from .test_grader import manifest

SOURCE = "graders/task/self_main.cc"
HOLES = {"1-double": "Doubled", "1-halve": "Halved", "1-unwrap": "Unwrapped"}


class ReplayTest(ScratchTest):
    """A hand-out whose grader is grade-self, with three of its functions as the holes."""

    def setUp(self):
        super().setUp()
        built = here().program("release", "grade-self")
        if not built.exists():
            self.skipTest("grade-self is not built")
        shutil.copy(built, self.file("build/release/bin/grade-1"))
        self.workspace.program("release", "grade-1").chmod(0o755)
        self.text = (here().root / SOURCE).read_text()
        self.file(SOURCE, self.text)
        self.file(HANDOUT)
        self.file(EDITABLE, SOURCE)
        stubs = {hole: {"file": SOURCE, "head": f"{name}(int)"} for hole, name in HOLES.items()}
        self.file(STUBS, json.dumps(stubs))
        for hole, name in HOLES.items():
            self.file(f"docs/book/stage1/{name}.md", f"## Hole {hole}")
        self.enterContext(mock.patch("tinykv.build.build"))

    def grade(self, task, **options):
        self.file(points.MANIFEST, manifest([task]))
        return grade(self.workspace, Options(**options))

    def place_of(self, code):
        return f"{SOURCE}:{self.text[: self.text.index(code)].count(chr(10)) + 1}"

    def test_inlined_functions_are_named_until_the_failure_newest_first(self):
        graded = self.grade("wrong-from-17")
        wanted = [f"{self.place_of(f'int {name}(')}  {name}" for name in ("Halved", "Doubled")]
        self.assertEqual(report.functions(graded.tasks[0]), wanted)
        self.assertEqual(graded.next_step.chapter, "docs/book/stage1/Halved.md")
        exported = json.loads(export.as_json(graded))["tasks"][0]["functions"]
        self.assertEqual([one["hole"] for one in exported], ["1-halve", "1-double"])

    def test_only_the_prints_of_the_example_are_shown(self):
        failure = self.grade("wrong-from-17").tasks[0]
        self.assertEqual((failure.program, failure.printed), ("17", "doubling 17\nhalving 0\n"))
        self.assertIn("what this example has printed:", report.details(failure))

    def test_all_prints_of_a_seed_have_no_marks_and_no_second_run(self):
        failure = self.grade("wrong-from-17", seed=1, prints=True).tasks[0]
        self.assertEqual(failure.prints, f"doubling {failure.program}\nhalving 0\nunwrapping\n")
        self.assertEqual([one.name for one in failure.functions], ["Halved", "Doubled"])

    def test_an_exception_from_a_library_shows_the_line_that_called_it(self):
        failure = self.grade("throws-in-library").tasks[0]
        self.assertEqual(failure.stack[0].split()[0], self.place_of("return number.value()"))
        self.assertEqual(failure.functions[0].name, "Unwrapped")

    def test_a_failure_that_is_found_late_names_no_function(self):
        failure = self.grade("wrong-late").tasks[0]
        self.assertEqual((failure.functions, failure.printed), ([], "doubling 17\n"))

    def test_without_readelf_the_prints_are_still_those_of_the_example(self):
        with mock.patch("subprocess.run", side_effect=FileNotFoundError):
            self.assertEqual(student_code.addresses_of([Function("F", "a", 1, 2)], Path("a")), [[]])
        with mock.patch.object(student_code, "addresses_of", return_value=[[], [], []]):
            failure = self.grade("wrong-from-17").tasks[0]
        self.assertEqual((failure.functions, failure.printed), ([], "doubling 17\nhalving 0\n"))

    def test_a_replay_that_fails_in_another_way_adds_nothing(self):
        run = Runner.run

        def run_differently(runner, *arguments, **more):
            judgement, ended = run(runner, *arguments, **more)
            return replace(judgement, sentence=str(runner.options.prints)), ended

        with mock.patch.object(Runner, "run", run_differently):
            failure = self.grade("wrong-from-17").tasks[0]
        self.assertEqual((failure.functions, failure.is_printed_by_example), ((), False))


class StudentCodeTest(ScratchTest):
    def names(self, part):
        return [(one.name, one.hole) for one in student_code.functions_of(self.workspace, part)]

    def test_a_filled_hole_is_found_without_a_mark_and_stands_for_its_helpers(self):
        given = 'void Log::Add(int a) {\n  // HOLE 2A-add: add\n  YourCodeHere("2A-add");\n}\n'
        self.file(HANDOUT)
        self.file(EDITABLE, "raft/log.cc\n")
        self.file(STUBS, restore.stubs_text({"raft/log.cc": given}))
        self.file("raft/log.cc", "void Help() { f(); }\nvoid Log::Add(int b) {\n  Help();\n}\n")
        self.assertEqual(self.names("2a"), [("Log::Add", "2A-add")])
        self.assertEqual(self.names("2b"), [])

    def test_the_open_level_has_own_files_but_no_accessors(self):
        self.file(HANDOUT)
        self.file(EDITABLE, "raft/log.cc\nstore/peer.cc\n")
        log = "void Log::Add() { n_++; }\nint Log::size() const { return entries_.size(); }\n"
        self.file("raft/log.cc", f"// YOURS, part 2a\n{log}")
        self.file("raft/own/ring.h", "class Ring {\n  void Turn() { at_++; }\n};\n")
        self.file("store/peer.cc", "// YOURS, part 2b\nvoid Save() { f(); }\n")
        self.assertEqual(self.names("2a"), [("Log::Add", None), ("Turn", None)])

    def test_the_open_handlers_of_part_4b_also_count_for_part_4c(self):
        name = "stage4-txn/txn/commands.cc"
        self.assertIn(name, (here().root / "teaching/handout/files/open.toml").read_text())
        self.file(HANDOUT)
        self.file(EDITABLE, name)
        self.file(name, "// YOURS, part 4b\nvoid HandleRollback() { f(); }\n")
        self.assertEqual(self.names("4c"), [("HandleRollback", None)])

    def test_rows_of_other_files_and_of_discarded_code_give_no_address(self):
        table = """CU: ../../txn/commit.cc:
commit.cc   3   0x100   x
commit.cc   9   0x108   x
commit.cc   -   0x110
commit.cc   3       0   x
commit.cc   4    0x20   x
commit.cc   -    0x28
../../client/commit.cc:
commit.cc   3   0x200   x
./txn/commit.cc:[++]
commit.cc   4   0x300   1   x
"""
        functions = [Function("Commit", "txn/commit.cc", 2, 5)]
        self.assertEqual(student_code.addresses_in(table, functions), [[0x100, 0x300]])


class ChoiceTest(ScratchTest):
    def named(self, trail, verdict="wrong", routine="", hole=None):
        functions = [Function(name, "a.cc", 1, 2, hole, name in routine) for name in "abcdef"]
        numbers = ["abcdef".find(name) for name in trail]  # "!" becomes -1, a throw.
        return "".join(one.name for one in replay.last_of(numbers, verdict, functions))

    def test_four_are_named_and_each_only_once(self):
        self.assertEqual(self.named("abcdefe"), "efdc")

    def test_routine_functions_get_only_the_places_that_are_left(self):
        self.assertEqual(self.named("abcdef", routine="def"), "fcba")

    def test_the_function_that_threw_comes_first_even_if_it_is_routine(self):
        self.assertEqual(self.named("abcde!f", "crashed", routine="e"), "edcb")

    def test_a_long_wait_names_nothing(self):
        self.assertEqual(self.named("ab" * replay.STUCK_TRAIL_MAX, "stuck"), "")
        self.assertEqual(self.named("ab", "stuck"), "ba")

    def test_holes_of_every_turn_do_not_displace_those_that_ran_for_the_failure(self):
        self.assertEqual(self.named("ab" + "cdef" * 5, hole="2B-any"), "feba")

    def test_the_two_newest_holes_are_named_however_often_they_have_run(self):
        self.assertEqual(self.named("abcd" + "ef" * 5, hole="2B-any"), "fedc")

    def test_holes_that_ran_equally_often_are_named_newest_first(self):
        self.assertEqual(self.named("abcdef" * 2, hole="2B-any"), "fedc")

    def test_a_function_of_the_open_level_may_return_from_its_helpers_often(self):
        self.assertEqual(self.named("ab" + "cdef" * 5), "fedc")

    def test_const_functions_are_routine(self):
        found = student_code.without_accessors("a.cc", "int A::B() const { f(); }\nint C() {}")
        self.assertEqual([one.is_routine for one in found], [True, False])

    def test_the_stack_of_a_dead_process_leads_to_the_students_function(self):
        frames = ["given.cc:3  Check()", "a.cc:7  B()", "graders/x.cc:1  F", "graders/y.cc:1  G"]
        functions = [Function("A", "a.cc", 1, 4), Function("B", "a.cc", 5, 9)]
        self.assertEqual(replay.in_stack(frames, functions), functions[1:])
        self.assertEqual(replay.without_graders(frames), frames[:3])
