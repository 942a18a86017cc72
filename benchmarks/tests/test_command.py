"""Tests which arguments ./tinykv bench passes to tinykv-bench."""

from __future__ import annotations

import contextlib
import io
from unittest import mock

from tests.tools.helpers import ScratchTest
from tinykv import cli
from tinykv.console import UsageError

BENCH = """#!/bin/sh
echo "$@" >> {log}
[ "$1" != broken ] || exit 106
"""


class BenchCommandTest(ScratchTest):
    def bench(self, *words: str) -> int:
        with mock.patch("tinykv.build.build"), contextlib.redirect_stdout(io.StringIO()):
            return cli.dispatch(self.workspace, ["bench", *words])

    def test_all_words_go_to_the_program(self) -> None:
        log = self.root / "log"
        self.file("build/release/bin/tinykv-bench", BENCH.format(log=log)).chmod(0o755)
        self.assertEqual(self.bench("server", "--seconds", "2", "--json", "x"), 0)
        self.assertEqual(log.read_text(), "server --seconds 2 --json x\n")
        self.assertEqual(self.bench("broken"), UsageError.exit_code)

    def test_a_benchmark_is_required(self) -> None:
        for words in ([], ["--json", "x"]):
            with self.assertRaisesRegex(UsageError, "which benchmark"):
                self.bench(*words)
        with self.assertRaisesRegex(UsageError, "no server of stage 2 yet"):
            self.bench("cluster")
        with self.assertRaisesRegex(UsageError, "no server of stage 3 yet"):
            self.bench("regions")
        self.file("stage2-raftkv/server/main.cc", "")
        with self.assertRaisesRegex(UsageError, "no server of stage 3 yet"):
            self.bench("cluster", "--against", "stage3")
