"""Tests the command line: help, typos, exit statuses, and calls from other folders."""

from __future__ import annotations

import subprocess
from pathlib import Path
from unittest import mock

from tinykv import cli
from tinykv.cluster import plans
from tinykv.console import UsageError
from tinykv.workspace import Workspace, here

from .helpers import ScratchTest


class CliTest(ScratchTest):
    def tinykv(self, *words: str, script: Path = here().root / "tinykv") -> tuple[int, str, str]:
        """Runs the real script from another folder."""
        result = subprocess.run([script, *words], cwd=self.root, capture_output=True, text=True)
        return result.returncode, result.stdout, result.stderr

    def test_alone_it_prints_help_that_names_every_command(self) -> None:
        for words in ([], ["-h"], ["--help"], ["help"]):
            code, out, _ = self.tinykv(*words)
            self.assertEqual(code, 0)
            for command in cli.commands(here()):
                self.assertRegex(out, rf"(?m)^  {command} ")
            self.assertIn("./tinykv up", out)

    def test_the_help_has_a_group_for_each_kind_of_reader(self) -> None:
        groups = cli.help_text(here()).split("\n\n")[2:-1]
        readers = dict(students="grade", users="dev", instructors="exam", contributors="fuzz")
        for group, (reader, command) in zip(groups, readers.items(), strict=True):
            self.assertIn(f"For {reader}: ", group)
            self.assertIn(f"\n  {command} ", group)

    def test_every_command_has_help(self) -> None:
        for command in cli.commands(here()):
            code, out, _ = self.tinykv(command, "-h")
            self.assertEqual(code, 0)
            self.assertIn(f"usage: ./tinykv {command}", out)

    def test_a_typo_gets_one_line_with_a_suggestion(self) -> None:
        self.assert_usage_error(["stauts"], "unknown command 'stauts'; did you mean 'status'?")
        self.assert_usage_error(["up", "--satge", "1"], "did you mean '--stage'?")
        self.assert_usage_error(["build", "relase"], "did you mean 'release'?")
        self.assert_usage_error(["test", "--preset", "all"], "presets: release, debug, asan, tsan")

    def test_an_invalid_argument_is_named(self) -> None:
        self.assert_usage_error(["grade", "2", "--preset", "nogrpc"], "part 2b needs gRPC")
        self.assert_usage_error(["frobnicate"], "unknown command 'frobnicate' (")
        self.assert_usage_error(["up", "--stage", "one"], "--stage")
        self.assert_usage_error(["up", "--stage", "1", "--stores", "3"], "--stores 3")
        self.assert_usage_error(["up", "--add-store", "--stores", "4"], "--add-store takes no other")
        self.assert_usage_error(["down", "now"], "'now'")
        self.assert_usage_error(["bench"], "which benchmark?")

    def assert_usage_error(self, words: list[str], text: str) -> None:
        code, out, err = self.tinykv(*words)
        self.assertEqual((code, out), (2, ""))
        self.assertTrue(err.startswith("tinykv: "), err)
        self.assertIn(text, err)
        self.assertEqual(err.count("\n"), 1)

    def test_it_may_be_called_by_a_symbolic_link(self) -> None:
        link = self.root / "a" / "link"
        link.parent.mkdir()
        link.symlink_to(here().root / "tinykv")
        self.assertEqual(self.tinykv("-h", script=link)[0], 0)

    def test_a_reader_that_leaves_is_no_error(self) -> None:
        command = f"set -o pipefail; {here().root / 'tinykv'} -h | true"
        result = subprocess.run(["bash", "-c", command], capture_output=True, text=True)
        self.assertEqual(result.stderr, "")

    def test_paths_of_up_are_made_absolute(self) -> None:
        options: list[plans.Options] = []

        def up(_workspace: Workspace, wanted: plans.Options) -> int:
            options.append(wanted)
            return 0

        with mock.patch("tinykv.cluster.up.up", up):
            cli.dispatch(self.workspace, ["up", "--data", "d", "--listen", "[::1]:5"])
        self.assertEqual(options[0].data, Path.cwd() / "d")
        self.assertEqual(str(options[0].listen), "[::1]:5")
        self.assertIsNone(options[0].config)

    def test_a_port_out_of_range_is_refused_before_anything_is_done(self) -> None:
        with self.assertRaisesRegex(UsageError, "--listen 'x:70000'"):
            cli.dispatch(self.workspace, ["up", "--listen", "x:70000"])
