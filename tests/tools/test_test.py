"""Tests how ./tinykv test counts test cases in the reports of GoogleTest."""

from __future__ import annotations

import os
import subprocess
from pathlib import Path
from unittest import mock

from tinykv import gtest_report, test
from tinykv.console import Failure
from tinykv.flags import Parser
from tinykv.grade.result import Report, TaskResult
from tinykv.gtest_report import Program, Tally

from .helpers import ScratchTest, with_output

GTEST = """<?xml version="1.0" encoding="UTF-8"?>
<testsuites tests="5" failures="1" disabled="1" errors="0" time="0.1" name="AllTests">
  <testsuite name="Log" tests="5" failures="1" disabled="1" skipped="1" errors="0" time="0.1">
    <testcase name="Passes" status="run" result="completed" time="0" classname="Log" />
    <testcase name="PassesToo" status="run" result="completed" time="0" classname="Log" />
    <testcase name="Fails" status="run" result="completed" time="0" classname="Log">
      <failure message="a.cc:7&#x0A;Expected: 1" type=""><![CDATA[a.cc:7]]></failure>
    </testcase>
    <testcase name="Skips" status="run" result="skipped" time="0" classname="Log">
      <skipped message="a.cc:9&#x0A;no such disk"><![CDATA[]]></skipped>
    </testcase>
    <testcase name="DISABLED_Sleeps" status="notrun" result="suppressed" classname="Log" />
  </testsuite>
</testsuites>
"""
PASSING = """<testsuites><testsuite>
<testcase name="Passes" status="run" result="completed" classname="Log" />
</testsuite></testsuites>"""


def ran(name: str = "log_test", passed: bool = True, reason: str = "", output: str = "") -> Program:
    return Program(name, passed, reason, output)


class TallyTest(ScratchTest):
    def tally(self, *programs: Program) -> Tally:
        (self.root / "results").mkdir(exist_ok=True)
        return gtest_report.tally(programs, self.root / "results")

    def test_the_cases_of_a_report_are_counted(self) -> None:
        self.file("results/log_test.xml", GTEST)
        counted = self.tally(ran(passed=False))
        self.assertEqual(str(counted), "2 passed, 1 failed")
        self.assertEqual(counted.failed[0].name, "log_test: Log.Fails")
        self.assertIn("Expected: 1", counted.failed[0].message)
        self.assertEqual(counted.skipped, ["log_test: Log.Skips"])

    def test_a_program_that_crashes_is_a_failed_case_with_its_last_words(self) -> None:
        output = "\n".join(f"line {number}" for number in range(1000))
        counted = self.tally(ran(passed=False, reason="SEGFAULT", output=output))
        self.assertEqual(str(counted), "0 passed, 1 failed")
        self.assertTrue(counted.failed[0].message.startswith("SEGFAULT\n"))
        self.assertIn("line 999", counted.failed[0].message)
        self.assertNotIn("line 9\n", counted.failed[0].message)

    def test_a_report_that_is_cut_off_is_a_failed_case(self) -> None:
        self.file("results/log_test.xml", GTEST[:300])
        self.assertEqual(str(self.tally(ran(passed=False))), "0 passed, 1 failed")

    def test_a_program_that_fails_after_its_last_case_is_a_failed_case(self) -> None:
        self.file("results/log_test.xml", PASSING)
        leak = "x\n" * 500 + "==7==ERROR: LeakSanitizer: detected memory leaks\n" + "y\n" * 500
        counted = self.tally(ran(passed=False, reason="Failed", output=leak))
        self.assertEqual(str(counted), "1 passed, 1 failed")
        self.assertIn("LeakSanitizer", counted.failed[0].message)

    def test_a_program_without_a_report_is_one_case(self) -> None:
        self.assertEqual(str(self.tally(ran("script"))), "1 passed, 0 failed")

    def test_a_program_that_runs_twice_has_two_reports(self) -> None:
        self.file("results/log_test.xml", PASSING)
        self.file("results/log_test_1.xml", PASSING)
        self.file("results/log_test_more.xml", GTEST)  # The report of another program.
        self.assertEqual(str(self.tally(ran())), "2 passed, 0 failed")


# CMAKE is a project without tests. GOOD is a test program that writes a report like GoogleTest.
CMAKE = """
cmake_minimum_required(VERSION 4.4)
project(scratch NONE)
enable_testing()
"""
GOOD = f"""#!/bin/sh
printf '%s' '{PASSING}' > "${{GTEST_OUTPUT#xml:}}good.xml"
"""


class CtestTest(ScratchTest):
    def run_programs(self, *tests: str, labels: tuple[str, ...] = ()) -> Tally:
        """Configures a project with these tests and runs them.

        The label of each test is its first letter.
        """
        lines = [
            f"add_test(NAME {test} COMMAND {self.root}/bin/{test})\n"
            f"set_tests_properties({test} PROPERTIES LABELS {test[0]})\n"
            for test in tests
        ]
        self.file("CMakeLists.txt", CMAKE + "".join(lines))
        folder = self.workspace.build("release")
        command = ["cmake", "-G", "Ninja", "-S", self.root, "-B", folder]
        subprocess.run(command, check=True, capture_output=True)
        return test.run_programs(self.workspace, "release", labels)

    def test_cases_and_programs_are_counted_together(self) -> None:
        self.program("good", GOOD)
        self.program("plain", "#!/bin/sh\n")
        self.program("crash", "#!/bin/sh\necho going down\nkill -SEGV $$\n")
        counted = self.run_programs("good", "plain", "crash", "absent")
        self.assertEqual(str(counted), "2 passed, 2 failed")
        messages = {case.name: case.message for case in counted.failed}
        self.assertEqual(set(messages), {"crash", "absent"})
        self.assertIn("going down", messages["crash"])

    def test_a_program_that_does_not_end_is_a_failed_case(self) -> None:
        self.program("endless", "#!/bin/sh\nexec sleep 1000\n")
        with mock.patch.object(test, "PROGRAM_SECONDS_MAX", 1):
            self.assertIn("Timeout", self.run_programs("endless").failed[0].message)

    def test_reports_of_an_earlier_run_do_not_count(self) -> None:
        self.program("good", GOOD)
        self.run_programs("good")
        self.program("good", "#!/bin/sh\nexit 3\n")
        self.assertEqual(str(self.run_programs("good")), "0 passed, 1 failed")

    def test_labels_select_programs(self) -> None:
        self.program("good", GOOD)
        self.program("great", "#!/bin/sh\n")
        self.program("plain", "#!/bin/sh\n")
        self.program("crash", "#!/bin/sh\nexit 3\n")
        counted = self.run_programs("good", "great", "plain", "crash", labels=("g", "p"))
        self.assertEqual(str(counted), "3 passed, 0 failed")
        with mock.patch("tinykv.build.configure"):
            programs = test.programs_with(self.workspace, "release", ["p", "g"])
            self.assertEqual(programs, ["plain", "good", "great"])
            self.assertEqual(test.programs_with(self.workspace, "release", "pg", "g"), ["plain"])
            counted = test.run_programs(self.workspace, "release", "cp", skipped="c")
            self.assertEqual(str(counted), "1 passed, 0 failed")
            with self.assertRaisesRegex(Failure, r"no test has the label x \(labels: c, g, p\)"):
                test.programs_with(self.workspace, "release", ["x"])

    def test_a_new_test_is_known_before_the_next_build(self) -> None:
        self.run_programs("good")
        added = "add_test(NAME new COMMAND new)\nset_tests_properties(new PROPERTIES LABELS n)\n"
        self.file("CMakeLists.txt", CMAKE + added)
        os.utime(self.workspace.build("release") / "build.ninja", (1, 1))
        with mock.patch("tinykv.build.configure"):
            self.assertEqual(test.programs_with(self.workspace, "release", ["n"]), ["new"])


class RunTest(ScratchTest):
    def setUp(self) -> None:
        super().setUp()
        self.enterContext(mock.patch("tinykv.setup.ensure"))

    def run_with(self, tally: Tally) -> tuple[int, str]:
        """Runs the whole command, but replaces everything except the counting."""
        with mock.patch("tinykv.build.build"), mock.patch.object(test, "run_programs") as run:
            run.return_value = tally
            return with_output(test.command, self.workspace, Parser(), ["--preset", "debug"])

    def test_the_last_line_is_the_count(self) -> None:
        code, text = self.run_with(Tally(passed=3))
        self.assertEqual((code, text.splitlines()[-1]), (0, "3 passed, 0 failed"))

    def test_a_failed_case_makes_it_fail(self) -> None:
        case = gtest_report.FailedCase("log_test: Log.Fails", "a.cc:7")
        code, text = self.run_with(Tally(3, [case]))
        self.assertEqual((code, text.splitlines()[-1]), (1, "3 passed, 1 failed"))
        self.assertIn("FAILED log_test: Log.Fails\n    a.cc:7\n", text)

    def test_a_run_without_a_test_fails(self) -> None:
        code, text = self.run_with(Tally())
        self.assertEqual((code, text.splitlines()[-1]), (1, "0 passed, 1 failed"))

    def checks_of(self, *flags: str) -> list[str]:
        """Runs the command of the course, and returns what it builds and checks."""
        done = []

        def check(name):
            def run(_workspace, *arguments, **options):
                done.append(" ".join([name, *map(str, [*arguments, *options.values()])]))
                return Tally(1)

            return run

        labels = {"quick": ["unit_test"], "slow": ["server_test"]}
        with (
            mock.patch.multiple(test, run_programs=check("run"), run_graders=check("grade")),
            mock.patch("tinykv.build.build", check("build")),
            mock.patch("tinykv.test.programs_by_label", return_value=labels),
            mock.patch("tinykv.grade.points.load"),
        ):
            self.assertEqual(test.command(self.workspace, Parser(), flags), 0)
        return done

    def test_the_quick_and_the_slow_checks_are_all_checks_and_share_none(self) -> None:
        quick, slow = self.checks_of(), self.checks_of("--slow")
        self.assertEqual(quick + slow, self.checks_of("--all"))
        self.assertEqual(set(quick) & set(slow), set())
        self.assertIn("unit_test", quick[0])
        self.assertNotIn("server_test", " ".join(quick))

    def test_graded_tasks_are_cases_too(self) -> None:
        tasks = [
            TaskResult("1-get", "1", "gets", "passed", 8, 8),
            TaskResult("1-put", "1", "puts", "wrong", 0, 5, "It is wrong.", replay="replay it"),
        ]
        graded = Report("release", 1, [], tasks, ["grade-1 has a task too many"])
        with mock.patch("tinykv.test.points"), mock.patch("tinykv.test.grade", return_value=graded):
            counted = test.run_graders(self.workspace)
        self.assertEqual(str(counted), "1 passed, 2 failed")
        self.assertEqual(counted.failed[0].name, "grade: 1-put")
        self.assertIn("It is wrong.", counted.failed[0].message)
        self.assertIn("again: replay it", counted.failed[0].message)
        self.assertEqual(counted.failed[1].message, "grade-1 has a task too many")

    def test_a_broken_manifest_is_a_failed_case(self) -> None:
        counted = test.run_graders(self.workspace)
        self.assertEqual(counted.failed[0].name, "grade: graders/*/points.toml")

    def test_the_environments_sanitizer_options_come_last_and_win(self) -> None:
        with mock.patch.dict(os.environ, {"ASAN_OPTIONS": "detect_leaks=0"}):
            environment = test.test_environment(Path("/r"))
        self.assertTrue(environment["ASAN_OPTIONS"].endswith(":detect_leaks=0"))
        self.assertEqual(environment["GTEST_OUTPUT"], "xml:/r/")
