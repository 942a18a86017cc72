"""Tests what helps to find a mistake: --prints, paths of errors, and ./tinykv debug."""

import json
import re
import shutil
import subprocess
import unittest
from unittest import mock

from tinykv import cli
from tinykv.build import build
from tinykv.build_failure import CompileError
from tinykv.console import Failure, UsageError
from tinykv.grade import debug, task_process
from tinykv.play.command import PORT
from tinykv.workspace import HANDOUT, here

from ..helpers import printed
from .test_grader import GradeTest, manifest


def settings(name):
    """Reads a JSON file that may have comments."""
    return json.loads(re.sub(r"(?m)^ *//.*$", "", (here().root / name).read_text()))


class CommandLineTest(GradeTest):
    def run_command(self, *words):
        return printed(cli.dispatch, self.workspace, list(words))


class PrintsTest(CommandLineTest):
    def prints(self, task):
        self.tasks(task)
        return self.run_command("grade", "--only", task, "--seed", "1", "--prints")

    def test_a_pass_shows_both_streams_of_one_run_in_their_order(self):
        lines = "".join(f"  line {number}\n" for number in range(500))
        out = self.prints("talks")
        self.assertIn(f"what talks has printed with seed 1:\n{lines}  one run \\x1b\n", out)
        self.assertEqual(out.splitlines()[-1], "5 of 5 points, 1 of 1 tasks passed")

    def test_a_failure_shows_each_line_once(self):
        out = self.prints("chatters")
        self.assertEqual((out.count("  line 0\n"), out.count("  line 19999\n")), (1, 1))
        self.assertNotIn("--prints", out)

    def test_too_much_is_cut_with_a_note(self):
        with mock.patch.object(task_process, "ALL_PRINTS_BYTES_MAX", 100):
            self.assertRegex(self.prints("chatters"), r"beginning is missing.*\n  line 199\d\d\n")

    def test_the_report_of_a_crash_is_no_print(self):
        self.assertIn(":\n  to stdout\n  to stderr\n\npart 1", self.prints("segfaults"))
        self.assertIn(":\n  before\n\npart 1", self.prints("sanitized"))

    def test_silence_is_named(self):
        self.assertIn("passes has printed nothing with seed 1", self.prints("passes"))

    def test_it_needs_one_task_and_one_seed(self):
        self.tasks("passes", "talks")
        for words, complaint in (
            ([], "select one task"),
            (["--only", "talks"], "add --seed N"),
            (["--only", "1-get", "--seed", "1"], "such as --only passes"),
        ):
            with self.assertRaisesRegex(UsageError, complaint):
                self.run_command("grade", "--prints", *words)


class MessagesTest(CommandLineTest):
    def test_a_hole_names_its_tasks(self):
        self.tasks("passes", "talks")
        out = self.run_command("grade", "--only", "1-get")
        self.assertIn("the hole 1-get is needed by:\n  passes, talks\n", out)

    def test_the_progress_of_a_task_reaches_the_report(self):
        self.assertEqual(self.result("half-done").progress, "1 of 3 seeds pass")

    def test_paths_of_the_compiler_begin_at_the_root(self):
        output = "In file included from ../../s/a.cc:1:\n../../s/a.h:2:3: error: what?"
        self.build.side_effect = CompileError("the build failed", output)
        self.tasks("passes")
        out = self.run_command("grade")
        self.assertIn("  In file included from s/a.cc:1:\n  s/a.h:2:3: error: what?\n", out)
        self.assertIn("Next step: repair the compiler error at s/a.h:2:3\n", out)

    def test_the_first_command_of_a_hand_out_grades_one_part(self):
        self.tasks("passes")
        self.file(HANDOUT)
        self.assertRegex(self.run_command(), r"To start: +\./tinykv grade 1\n")
        self.file("graders/track/points.toml", manifest(["x"]).replace('"1"', '"e1"'))
        self.assertRegex(self.run_command(), r"To start: +\./tinykv grade 1\n")
        self.file("course.toml", 'tracks = ["engine"]\nown_engine = true')
        self.assertRegex(self.run_command(), r"To start: +\./tinykv grade e1\n")


class DebuggerTest(CommandLineTest):
    def setUp(self):
        super().setUp()
        self.enterContext(mock.patch("tinykv.setup.ensure"))
        self.tasks("passes", "wrong")

    def test_without_a_failure_there_is_nothing_to_debug(self):
        self.run_command("grade", "--only", "passes")
        with self.assertRaisesRegex(Failure, "no failure to debug"):
            self.run_command("debug", "--prepare")

    def test_the_files_of_vs_code_run_the_task_and_the_seed_of_the_last_failure(self):
        self.run_command("grade")
        self.run_command("grade", "--only", "passes")
        self.file("build/debug/bin/grade-1", '#!/bin/sh\necho "$@"\n').chmod(0o755)
        (launch,) = settings(".vscode/launch.json")["configurations"]
        (task,) = settings(".vscode/tasks.json")["tasks"]
        self.assertEqual(launch["preLaunchTask"], task["label"])
        self.run_command(*task["args"])
        self.build.assert_called_with(self.workspace, "debug", ["grade-1"])
        wrapper = launch["setupCommands"][-1]["text"].removeprefix("-gdb-")
        self.assertIn(wrapper, debug.GDB_COMMANDS)
        program = launch["program"].replace("${workspaceFolder}", str(self.root))
        flags = subprocess.check_output([*wrapper.split()[2:], program], cwd=self.root, text=True)
        self.assertEqual(flags, "--task wrong --seed-base 2 --seeds 1 --no-shrink\n")

    @unittest.skipUnless(shutil.which("gdb"), "gdb is not installed")
    def test_gdb_shows_the_elements_of_a_vector(self) -> None:
        self.run_command("grade")
        self.file("a.cc", "#include <vector>\nstd::vector<int> v = {7};\nint main() {}\n")
        program = self.file("build/debug/bin/grade-1", "")
        subprocess.run(["c++", "-g", "a.cc", "-o", program], cwd=self.root, check=True)
        self.build.side_effect = build
        with mock.patch("tinykv.build.configure"), mock.patch("tinykv.build.compile_targets"):
            self.run_command("debug", "--prepare")
        (launch,) = settings(".vscode/launch.json")["configurations"]
        self.assertIn(f"/{debug.PRINTERS}", str(launch["setupCommands"]))
        commands = [*debug.GDB_COMMANDS, "break main", "run", "print v"]
        gdb = ["gdb", "-batch", *(word for one in commands for word in ("-ex", one)), debug.PROGRAM]
        self.assertIn("= {7}", subprocess.check_output(gdb, cwd=self.root, text=True))

    def test_the_container_forwards_the_playground(self):
        self.assertIn(PORT, settings(".devcontainer/devcontainer.json")["forwardPorts"])
