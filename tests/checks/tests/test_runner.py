"""Tests the runner of checks with small commands."""

import contextlib
import io
import os
import time
from unittest import mock

from tests.checks import runner
from tests.checks.runner import Check, Lane, Record, Runner
from tests.tools.helpers import ScratchTest


class RunnerTest(ScratchTest):
    def run_checks(self, *checks: Check) -> tuple[int, list[str]]:
        """Continues with the saved record, and returns the exit status and the output."""
        record = Record.load(self.root / "out" / Runner.RECORD) or Record("tree", 1)
        with contextlib.redirect_stdout(io.StringIO()) as text:
            status = Runner(self.root, self.root / "out", record, {}).run(checks)
        return status, text.getvalue().splitlines()

    def test_the_last_line_adds_up_the_cases_of_all_checks(self) -> None:
        status, lines = self.run_checks(
            Check("counts", "echo 7 passed, 0 failed"), Check("plain", "true")
        )
        self.assertEqual((status, lines[-1]), (0, "8 passed, 0 failed"))
        self.assertRegex(lines[-4], r"^counts +passed +7 +0 +\d+ +\d+$")

    def test_a_status_or_a_count_makes_a_check_fail(self) -> None:
        for command, last in (
            ("echo 2 passed, 0 failed; exit 1", "2 passed, 1 failed"),
            ("echo 2 passed, 3 failed, 1 skipped", "2 passed, 3 failed"),
            ("false; true", "0 passed, 1 failed"),
            ("kill -SEGV $$", "0 passed, 1 failed"),
        ):
            status, lines = self.run_checks(Check("a", command))
            self.assertEqual((status, lines[-1]), (1, last), command)
            self.assertIn(f"== a has failed: {command}", lines)

    def test_a_missing_tool_fails_a_check_and_those_that_wait_for_it(self) -> None:
        _, lines = self.run_checks(
            Check("a", "touch ran", tools=["sh", "no-such-tool"]),
            Check("b", "touch ran", Lane.WAITING, after=["a"]),
            Check("c", "true"),
        )
        self.assertIn("it needs no-such-tool in PATH", lines)
        self.assertIn("it needs the check a, which has failed", lines)
        self.assertEqual(lines[-1], "1 passed, 2 failed")
        self.assertFalse((self.root / "ran").exists())

    def test_lanes_run_side_by_side_and_the_background_has_the_lowest_priority(self) -> None:
        _, lines = self.run_checks(
            Check("reads", "cat pipe; touch read", after=["pipe"], minutes_max=5),
            Check("pipe", "mkfifo pipe", Lane.WAITING),
            Check("writes", 'echo >pipe; test "$(nice)" = 19', Lane.BACKGROUND, after=["pipe"]),
            Check("later", "test -e read", Lane.WAITING, after=["reads"]),
        )
        self.assertEqual(lines[-1], "4 passed, 0 failed")

    def test_a_check_that_does_not_end_fails(self) -> None:
        _, lines = self.run_checks(Check("endless", "sleep 1000", minutes_max=0))
        self.assertIn("it did not end within 0 minutes", lines)
        self.assertEqual(lines[-1], "0 passed, 1 failed")

    def test_an_interrupted_run_ends_its_check_and_continues_with_it(self) -> None:
        once = "[ -e pid ] && exit; echo $$ >draft; mv draft pid; exec sleep 1000"
        checks = [Check("first", "echo first >>ran"), Check("second", once)]

        def interrupt(_seconds: float) -> None:
            if (self.root / "pid").exists():
                raise KeyboardInterrupt

        with mock.patch.object(runner, "time", wraps=time, sleep=interrupt):
            self.assertRaises(KeyboardInterrupt, self.run_checks, *checks)
        self.assertRaises(ProcessLookupError, os.kill, int((self.root / "pid").read_text()), 0)
        self.assertEqual(self.run_checks(*checks)[1][-1], "2 passed, 0 failed")
        self.assertEqual((self.root / "ran").read_text(), "first\n")

    def test_a_damaged_record_is_none(self) -> None:
        for text in ("", "[]", "{}", '{"tree": "", "seed": 1, "results": {"a": {}}}'):
            self.assertIsNone(Record.load(self.file("results.json", text)), text)
