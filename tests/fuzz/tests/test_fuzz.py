"""Tests ./tinykv fuzz with fake fuzzers."""

from __future__ import annotations

import re
from unittest import mock

from tests.fuzz import command as fuzz
from tests.tools.helpers import ScratchTest, with_output
from tinykv import packages
from tinykv.console import MachineFault, UsageError
from tinykv.flags import Parser
from tinykv.workspace import here

# Both fakes print the same lines as libFuzzer. The first one also prints its arguments.
PASSES = """#!/bin/sh
echo "$*"
echo "#12 INITED cov: 70 ft: 80 corp: 3/9b"
echo "#5000 DONE   cov: 1234 ft: 2000 corp: 9/90b"
echo "stat::number_of_executed_units: 5000"
"""
FAILS = """#!/bin/sh
echo "table.cc:7: check failed: size > 0"
echo "==1== ERROR: libFuzzer: deadly signal"
echo "artifact_prefix='x'; Test unit written to /somewhere/table-crash-12ab"
exit 77
"""


class FuzzTest(ScratchTest):
    def setUp(self) -> None:
        super().setUp()
        for name, text in (("log", PASSES), ("table", FAILS)):
            self.file(f"tests/fuzz/corpus/{name}/input")
            self.file(f"build/fuzz/bin/{name}-fuzzer", text).chmod(0o755)
        self.ensure = self.enterContext(mock.patch("tinykv.setup.ensure"))
        self.has_clang = self.enterContext(mock.patch("tinykv.setup.is_available"))
        self.build = self.enterContext(mock.patch("tinykv.build.build"))

    def fuzz(self, *words: str) -> tuple[int, str]:
        """Runs the command. Returns its exit status and its output."""
        return with_output(fuzz.command, self.workspace, Parser(prog="fuzz"), words)

    def arguments(self) -> list[str]:
        """Returns the arguments of the last run of the fuzzer `log`."""
        return (self.root / ".tinykv/fuzz/log.log").read_text().splitlines()[0].split()

    def test_builds_and_runs_only_the_named_fuzzer(self) -> None:
        status, text = self.fuzz("log", "--runs", "5000")
        self.assertEqual(status, 0)
        self.assertRegex(text, r"log +ok +5,000 inputs in .*, 1,234 branches.*\n1 passed, 0 failed")
        self.assertLessEqual(packages.FUZZ.keys(), self.ensure.call_args.args[0].keys())
        self.build.assert_called_once_with(self.workspace, "fuzz", ["log-fuzzer"])
        self.assertIn("-runs=5000", self.arguments())

    def test_without_clang_22_nothing_is_built(self) -> None:
        self.has_clang.return_value = False
        self.assertRaisesRegex(MachineFault, "need clang 22", self.fuzz, "log")
        self.build.assert_not_called()

    def test_new_inputs_do_not_go_to_the_committed_corpus(self) -> None:
        self.fuzz("log")
        folders = [word for word in self.arguments() if not word.startswith("-")]
        expected = [self.root / ".tinykv/fuzz/log", self.root / "tests/fuzz/corpus/log"]
        self.assertEqual(folders, [str(folder) for folder in expected])
        self.assertIn("-max_total_time=60", self.arguments())

    def test_a_failure_says_how_to_repeat_it_and_the_other_fuzzers_run(self) -> None:
        status, text = self.fuzz("table", "log")
        self.assertEqual(status, 1)
        self.assertIn("table.cc:7: check failed: size > 0", text)
        self.assertRegex(text, r"to repeat: .*bin/table-fuzzer \S*/table-crash-12ab\n")
        self.assertIn("1 passed, 1 failed", text)

    def test_a_fast_search_ends_with_a_replay_under_the_sanitizers(self) -> None:
        for name in ("log", "table"):
            self.file(f"build/fuzz-fast/bin/{name}-fuzzer", PASSES).chmod(0o755)
        status, text = self.fuzz("--fast", "--runs", "5000")
        self.assertEqual(status, 1)
        self.assertRegex(text, r"table +ok .*without sanitizers\ntable +FAILED")
        self.assertIn("-runs=5000", (self.root / ".tinykv/fuzz/log.fast.log").read_text())
        self.assertIn("-runs=0", self.arguments())

    def test_wrong_arguments_are_refused_before_the_build(self) -> None:
        with self.assertRaisesRegex(UsageError, "did you mean 'table'"):
            self.fuzz("tabel")
        with self.assertRaisesRegex(UsageError, "not allowed with"):
            self.fuzz("--runs", "1", "--seconds", "1")
        self.build.assert_not_called()

    def test_each_fuzzer_of_the_project_has_a_corpus(self) -> None:
        folder = fuzz.corpus(here())
        cmake = (folder.parent / "CMakeLists.txt").read_text()
        programs = re.findall(r"^tinykv_fuzzer\((\w+) ", cmake, re.MULTILINE)
        self.assertCountEqual(map(str.lower, programs), [path.name for path in folder.iterdir()])
