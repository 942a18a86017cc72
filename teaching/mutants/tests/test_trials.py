"""Tests ./tinykv mutants on a small course (course.py)."""

from __future__ import annotations

import json
import os
import signal
import threading
from pathlib import Path
from unittest import mock

from teaching.mutants import command, trial_tree
from teaching.mutants.patches import apply
from tests.tools.helpers import git, run_tinykv
from tinykv.console import Failure, UsageError
from tinykv.grade import verdicts
from tinykv.grade.task_process import Ended, Interrupted

from .course import SOURCE, TEST, THRICE, TWICE, MutantsTest, patch

HARMLESS = patch("int Thrice(int x) {", "int Thrice(int x) {  // fine")


class VerdictTest(MutantsTest):
    def test_the_named_task_kills_a_mutant(self) -> None:
        code, text, found = self.run_one("Tasks: 1-twice", TWICE)
        self.assertEqual(code, 0, text)
        expected = {
            "id": "S01",
            "verdict": "killed",
            "task": "1-twice",
            "how": "wrong",
            "seed": 7,
            "seconds": 0.2,
            "sentence": "1-twice: 1 and 1 is 3.",
            "bug": "sums are off",
            "expected": True,
            "also": [],
            "only_unit_tests": False,
            "ran": ["1-twice"],
        }
        self.assertEqual(found, expected)
        self.assertIn("S01: killed by 1-twice (wrong) at seed 7 after 0.20 s\n", text)
        self.assertIn("S01  killed   1-twice     7     0.20  sums are off\n", text)
        self.assertTrue(text.endswith("\n1 of 1 mutants killed\n"), text)

    def test_another_task_may_kill_it(self) -> None:
        code, text, found = self.run_one("Tasks: 1-thrice", TWICE)
        self.assertEqual((code, found["task"], found["expected"]), (0, "1-twice", False))
        self.assertIn("which the patch does not name", text)
        self.assertIn("1-twice ?", text)

    def test_a_mutant_that_no_task_detects_survives(self) -> None:
        code, text, found = self.run_one("Tasks: 1-thrice", HARMLESS)
        self.assertEqual((code, found["verdict"], found["task"]), (1, "survived", None))
        self.assertGreater(found["seconds"], 1.0)
        self.assertEqual(found["ran"], ["1-thrice", "1-twice", "sum_test"])
        self.assertIn("\n    ran 1-thrice, 1-twice, sum_test\n", text)
        self.assertIn("\n0 of 1 mutants killed\n", text)

    def test_without_a_repeatable_failure_nothing_is_killed(self) -> None:
        for line, verdict, why in (
            ("  rand();", "survived", "1-twice has failed at seed 7, but this seed alone passes"),
            ("  exit(0);", "survived", "1-twice is not run. It was to run seed 1"),
            ("#error", "does_not_apply", "lsm/sums.cc:2: error: no"),
        ):
            code, _, found = self.run_one("Tasks: 1-twice", patch("  return x + x;", line))
            self.assertEqual((code, found["verdict"], found["task"]), (1, verdict, None), line)
            self.assertIn(why, found["sentence"])

    def test_a_patch_must_fit_exactly(self) -> None:
        other = TWICE.replace(" int Twice", " int Double")
        code, _, found = self.run_one("Tasks: 1-twice", other)
        self.assertEqual((code, found["verdict"], found["task"]), (1, "does_not_apply", None))
        self.assertIn("patch failed: lsm/sums.cc:1", found["sentence"])

    def test_the_seeds_are_passed_to_the_graders(self) -> None:
        _, _, found = self.run_one("Tasks: 1-twice", TWICE, "--seeds=9")
        self.assertEqual(found["seed"], 9)

    def test_a_reference_that_does_not_pass_proves_nothing(self) -> None:
        self.file("lsm/sums.cc", SOURCE.replace("x + x", "x - x"))
        self.mutant("S01", "Tasks: 1-thrice", THRICE)
        with self.assertRaisesRegex(Failure, "without bugs does not pass; see .*") as caught:
            self.run_all()
        self.assertEqual(caught.exception.details, "1-twice: wrong: 1-twice: 1 and 1 is 3.")

    def test_parallel_runs_are_listed_in_order(self) -> None:
        self.mutant("S03", "Tasks: 1-twice 1-thrice", TWICE)
        self.mutant("S01", "Tasks: 1-thrice", THRICE)
        self.file("teaching/planted-bugs/pairs.txt", "# both\nS01+S03  # at once\n")
        code, text, found = self.run_all("--jobs=2")
        self.assertEqual(code, 0, text)
        names = [(one["id"], one["task"], one["also"]) for one in found]
        expected = [
            ("S01", "1-thrice", []),
            ("S03", "1-twice", []),
            ("S01+S03", "1-thrice", ["1-twice"]),
        ]
        self.assertEqual(names, expected)
        self.assertTrue((self.root / "build/mutants/2/lsm").exists())

    def test_ids_select_mutants(self) -> None:
        self.mutant("S01", "Tasks: 1-thrice", THRICE)
        self.mutant("S03", "Tasks: 1-twice", TWICE)
        self.assertEqual([one["id"] for one in self.run_all("S03")[2]], ["S03"])
        self.assertEqual([one["id"] for one in self.run_all("S03+S01")[2]], ["S03+S01"])
        with self.assertRaisesRegex(UsageError, "no mutant 'S30'; did you mean 'S03'?"):
            self.run_all("S30")
        with self.assertRaisesRegex(UsageError, "no mutant 'S02'"):
            self.run_all("S03+S02")

    def test_they_run_in_the_given_order(self) -> None:
        self.mutant("S01", "Tasks: 1-thrice", THRICE)
        self.mutant("S03", "Tasks: 1-twice", TWICE)
        _, text, found = self.run_all("S03", "S01", "S03")
        self.assertEqual([one["id"] for one in found], ["S03", "S01"])
        self.assertLess(text.index("S03: killed"), text.index("S01: killed"))

    def test_patches_may_be_in_another_folder(self) -> None:
        self.mutant("S01", "Tasks: 1-thrice", THRICE)
        other = self.file("build/other/student.patch", f"Bug: x\nTasks: 1-twice\n\n{TWICE}").parent
        self.file("build/other/second.patch", f"Bug: y\nTasks: 1-thrice\n\n{THRICE}")
        self.file("build/other/style.patch", f"Right: z\nTasks: 1-twice\n\n{HARMLESS}")
        self.file("build/other/pairs.txt", "student+second\n")
        code, text, found = self.run_all(f"--from={other}")
        ids = ["second", "student", "student+second"]
        self.assertEqual((code, [one["id"] for one in found]), (0, ids), text)
        self.assertIn("3 of 3 mutants killed, 1 of 1 correct solutions accepted", text)
        listed = run_tinykv(self.workspace, "mutants", "--from", other, "--list")
        self.assertIn("student+second  x; y\n", listed)
        self.assertIn("must pass: 1-twice\n", listed)

    def test_an_interrupted_run_leaves_its_results(self) -> None:
        self.mutant("S01", "Tasks: 1-thrice", THRICE)
        self.mutant("S03", "Tasks: 1-twice", TWICE)
        grade = trial_tree.TrialTree.run

        def interrupted(tree: trial_tree.TrialTree, name: str, *words: object) -> object:
            if name == "S03":
                raise KeyboardInterrupt
            return grade(tree, name, *words)

        with mock.patch.object(trial_tree.TrialTree, "run", interrupted):
            with self.assertRaises(KeyboardInterrupt):
                self.run_all()
        text = self.printed.getvalue()
        self.assertIn("S01  killed   1-thrice", text)
        self.assertIn("\n1 of 2 have no result\n1 of 1 mutants killed\n", text)
        found = json.loads((self.root / "build/report.json").read_text())["mutants"]
        self.assertEqual([one["id"] for one in found], ["S01"])

    def test_a_killed_run_leaves_its_results(self) -> None:
        self.mutant("S01", "Tasks: 1-thrice", THRICE)
        self.mutant("S03", "Tasks: 1-twice", TWICE)
        table = self.root / "build/mutants/table.txt"
        write = command.write_atomically

        def write_and_die(path: Path, text: str) -> None:
            write(path, text)
            if path.name == "report.json":
                os.kill(os.getpid(), signal.SIGKILL)

        child = os.fork()
        if child == 0:
            try:
                with mock.patch.object(command, "write_atomically", write_and_die):
                    self.run_all()
            finally:
                os._exit(0)
        self.assertEqual(os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]), -signal.SIGKILL)
        self.assertIn("S01  killed   1-thrice", table.read_text())
        self.assertIn("\n1 of 2 have no result\n", table.read_text())
        found = json.loads((self.root / "build/report.json").read_text())["mutants"]
        self.assertEqual([one["id"] for one in found], ["S01"])

    def test_an_unchanged_reference_is_graded_once(self) -> None:
        self.mutant("S01", "Tasks: 1-thrice", THRICE)
        self.assertTrue(self.grades_the_reference())
        self.mutant("S03", "Tasks: 1-twice", TWICE)
        self.assertFalse(self.grades_the_reference())
        self.assertFalse(self.grades_the_reference("S03+S01", "S01", "--jobs=2"))
        other = self.file("other/new.patch", f"Bug: x\nTasks: 1-twice\n\n{TWICE}").parent
        self.assertFalse(self.grades_the_reference(f"--from={other}"))
        self.assertTrue(self.grades_the_reference("--seeds=9"))
        self.assertFalse(self.grades_the_reference())
        self.file("lsm/sums.cc", f"{SOURCE}// Changed.\n")
        self.assertTrue(self.grades_the_reference())

    def grades_the_reference(self, *words: str) -> bool:
        text = self.run_all(*words)[1]
        graded = "grading the tree without bugs" in text
        self.assertNotEqual(graded, "has not changed since it passed" in text)
        return graded

    def test_a_folder_without_patches_is_an_error(self) -> None:
        with self.assertRaisesRegex(Failure, "there are no mutants in teaching/planted-bugs"):
            self.run_all()

    def test_a_program_of_a_killed_run_keeps_the_lock_against_another_run(self) -> None:
        self.mutant("S01", "Tasks: 1-thrice", THRICE)
        tree = trial_tree.TrialTree(self.workspace, self.root, {}, self.root, threading.Event())
        with command.locked(self.workspace):
            tree._call("x", ["sh", "-c", "sleep 60 & echo $! > pid"])
        try:
            with self.assertRaisesRegex(Failure, "another ./tinykv mutants is using"):
                self.run_all()
        finally:
            os.kill(int((self.root / "pid").read_text()), signal.SIGKILL)


class TestProgramTest(MutantsTest):
    def sum_is(self, number: int | str) -> str:
        return patch("SUM = 2", f"SUM = {number}", "lsm/sum_test.py", TEST)

    def test_a_case_that_fails_kills(self) -> None:
        code, text, found = self.run_one("Tests: sum_test", self.sum_is(3))
        self.assertEqual((code, found["task"]), (0, "sum_test: Sum.IsRight"), text)
        self.assertEqual((found["how"], found["seed"]), ("wrong", None))
        sentence = "expected 2, found 3 with seed=1 max_success=300 noshrink=1"
        self.assertEqual(found["sentence"], sentence)
        _, _, found = self.run_one("Tests: sum_test", self.sum_is(3), "--seeds=9")
        self.assertIn("max_success=9 ", found["sentence"])

    def test_the_simulation_runs_its_load_tests_last_and_with_their_usual_seeds(self) -> None:
        spy = mock.patch.object(trial_tree.task_process, "run", wraps=trial_tree.task_process.run)
        with mock.patch.object(trial_tree, "SIMULATION", "sum_test"), spy as run:
            self.assertEqual(self.run_one("Tests: sum_test", self.sum_is(3))[0], 0)
        names = ("GTEST_FILTER=", "TINYKV_TEST_SEEDS=")
        runs = [[w for w in c.args[0] if str(w).startswith(names)] for c in run.call_args_list]
        faults = ["GTEST_FILTER=-Overload.*:Growth.*", "TINYKV_TEST_SEEDS=200"]
        load = ["GTEST_FILTER=Overload.*:Growth.*"]
        # The tree without the bug has both runs. The bug already fails the first one.
        self.assertEqual(list(filter(None, runs)), [faults, load, faults])

    def test_a_bug_that_only_a_unit_test_finds_is_marked(self) -> None:
        code, text, found = self.run_one("Tasks: 1-twice", self.sum_is(3))
        self.assertEqual((code, found["verdict"]), (1, "killed"))
        self.assertEqual(found["task"], "sum_test: Sum.IsRight")
        self.assertEqual((found["only_unit_tests"], found["expected"]), (True, False))
        self.assertIn("S01  killed (unit test)  sum_test: Sum.IsRight ?", text)
        self.assertIn("\n1 of 1 mutants killed (1 only by unit tests)\n", text)
        # If the patch names the unit test, the command succeeds.
        code, _, found = self.run_one("Tests: sum_test", self.sum_is(3))
        self.assertEqual((code, found["only_unit_tests"], found["expected"]), (0, True, True))

    def test_a_unit_test_that_fails_without_the_bug_too_kills_nothing(self) -> None:
        self.file("lsm/sum_test.py", TEST.replace("SUM = 2", "SUM = 3"))
        code, _, found = self.run_one("Tasks: 1-twice", HARMLESS)
        self.assertEqual((code, found["verdict"]), (1, "survived"))
        self.assertIn("is not run. It fails without the bug too.", found["sentence"])

    def test_a_unit_test_that_does_not_compile_kills_nothing(self) -> None:
        code, _, found = self.run_one("Tasks: 1-twice", self.sum_is("#error"))
        self.assertEqual((code, found["verdict"]), (1, "survived"))
        self.assertIn("sum_test is not built. sum_test could not be built", found["sentence"])

    def test_a_crash_kills(self) -> None:
        code, _, found = self.run_one("Tests: sum_test", self.sum_is(0))
        self.assertEqual((code, found["task"]), (0, "sum_test: Sum.IsRight"))
        self.assertEqual(found["how"], "crashed")
        self.assertIn("SIGSEGV", found["sentence"])

    def test_the_sentence_of_a_property_is_its_reason(self) -> None:
        property_ = "gtest.h:29\nFailed\nFalsifiable after 5 tests\n\nProgram:\n  0. flush\n\n\n"
        why = "../a.cc:34:\nRC_FAIL(failure)\n\nexpected 1, found 2\nthe last operations:\n"
        sentence = trial_tree.sentence_of(property_ + why)
        self.assertEqual(sentence, "expected 1, found 2 (Falsifiable after 5 tests)")
        cut_off = trial_tree.sentence_of(property_ + "… and 30 lines more")
        self.assertTrue(cut_off.startswith("Falsifiable after 5 tests Program: 0. flush"))

    def test_a_program_that_passes_does_not_kill(self) -> None:
        code, _, found = self.run_one("Tests: sum_test", self.sum_is("1 + 1"))
        self.assertEqual((code, found["verdict"]), (1, "survived"))

    def test_a_program_that_does_not_compile_does_not_kill(self) -> None:
        code, _, found = self.run_one("Tests: sum_test", self.sum_is("#error"))
        self.assertEqual((code, found["verdict"]), (1, "does_not_apply"))
        self.assertEqual(
            found["sentence"],
            "sum_test could not be built: lsm/sum_test.py:3:1: error: that is wrong",
        )

    def test_a_program_without_a_report_kills_only_if_it_has_started(self) -> None:
        begun = "[ RUN      ] Sum.IsFast\n[       OK ] Sum.IsFast\n[ RUN      ] Sum.Ends\n"
        for status, is_late, stdout, expected in (
            (-6, True, begun, ("sum_test: Sum.Ends", verdicts.TOO_SLOW, True)),
            (0, False, begun, ("sum_test: Sum.Ends", verdicts.CRASHED, True)),
            (127, False, "", ("sum_test", verdicts.NOT_RUN, False)),
        ):
            ended = Ended(status, is_late, 0.0, 1.0, b"", stdout, "")
            found = trial_tree.found_of_test("sum_test", ended, self.root)
            self.assertEqual((found.task, found.verdict, found.is_kill), expected)


class TreeTest(MutantsTest):
    def test_the_tree_is_restored_and_keeps_its_times(self) -> None:
        new = "diff --git a/lsm/new.h b/lsm/new.h\nnew file mode 100644\n--- /dev/null\n"
        new += "+++ b/lsm/new.h\n@@ -0,0 +1 @@\n+int x;\n"
        self.run_one("Tasks: 1-twice", TWICE + new)
        self.assertEqual((self.tree / "lsm/sums.cc").read_text(), SOURCE)
        self.assertFalse((self.tree / "lsm/new.h").exists())
        self.assertFalse((self.tree / "teaching/planted-bugs").exists())
        untouched = (self.tree / "lsm/CMakeLists.txt").stat().st_mtime_ns
        self.run_one("Tasks: 1-twice", TWICE)
        self.assertEqual((self.tree / "lsm/CMakeLists.txt").stat().st_mtime_ns, untouched)

    def test_the_tree_is_restored_after_an_interrupted_run(self) -> None:
        self.run_one("Tasks: 1-twice", TWICE)
        (self.tree / "lsm/sums.cc").write_text("half a mut")
        (self.tree / "lsm/rest.cc").write_text("")
        self.assertEqual(self.run_one("Tasks: 1-twice", TWICE)[0], 0)
        self.assertFalse((self.tree / "lsm/rest.cc").exists())

    def test_a_cancelled_run_ends_its_programs(self) -> None:
        stop = threading.Event()
        threading.Timer(0.3, stop.set).start()
        bench = trial_tree.TrialTree(self.workspace, self.root, {}, self.root, stop)
        reading, writing = os.pipe()  # The pipe ends when no process can write to it.
        pipe = f"/proc/{os.getpid()}/fd/{writing}"
        with self.assertRaises(Interrupted):
            bench._call("x", ["sh", "-c", f"sleep 60 > {pipe} & wait"])
        os.close(writing)
        with open(reading, "rb") as end:
            self.assertEqual(end.read(), b"")

    def test_a_patch_applies_below_another_repository(self) -> None:
        git(self.root, "init", "--quiet")
        tree = self.file("build/tree/lsm/sums.cc", SOURCE).parents[1]
        with mock.patch.dict(os.environ, {"GIT_DIR": str(self.root / ".git")}):
            self.assertIsNone(apply(tree, TWICE))
        self.assertIn("x * x", (tree / "lsm/sums.cc").read_text())
        self.assertEqual((self.root / "lsm/sums.cc").read_text(), SOURCE)
