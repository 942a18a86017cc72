"""Tests how ./tinykv bench chooses a benchmark, and the flags that they share."""

from unittest import mock

from benchmarks.command import BENCHMARKS
from tests.tools.helpers import ScratchTest
from tinykv import cli
from tinykv.console import UsageError

LSM_BENCH = """#!/bin/sh
echo "$@" >> {log}
[ "$1" != --broken ] || exit 106
"""


class BenchCommandTest(ScratchTest):
    def bench(self, *words: str) -> int:
        with mock.patch("tinykv.build.build"):
            return cli.dispatch(self.workspace, ["bench", *words])

    def test_all_words_of_lsm_go_to_its_program(self) -> None:
        log = self.root / "log"
        self.file("build/release/bin/lsm-bench", LSM_BENCH.format(log=log)).chmod(0o755)
        self.assertEqual(self.bench("lsm", "--seconds", "2"), 0)
        self.assertRegex(log.read_text(), "^--seconds 2 --check\n--seconds 2 --folder ")
        self.assertEqual(self.bench("lsm", "--broken"), UsageError.exit_code)

    def test_a_known_benchmark_is_required(self) -> None:
        for words in ([], ["--json", "x"], ["cluster"]):
            with self.assertRaisesRegex(UsageError, "which benchmark. There are apps, "):
                self.bench(*words)

    def test_missing_folders_are_refused_before_anything_starts(self) -> None:
        for name in BENCHMARKS.keys() - {"lsm"}:
            with self.subTest(name):
                with self.assertRaisesRegex(UsageError, "its folder does not exist"):
                    self.bench(name, f"--json={self.root}/missing/rows.json")
                words = ["--only=row", "--against=none", "--delays=0"] if name == "apps" else []
                with self.assertRaisesRegex(UsageError, "the folder lacks .*stage4-server"):
                    self.bench(name, f"--programs={self.root}", *words)
