"""Tests the flags of ./tinykv soak."""

from __future__ import annotations

import json
from pathlib import Path
from unittest import mock

from tinykv import cli
from tinykv.cluster import plans
from tinykv.console import UsageError
from tinykv.soak.run import Options, Outcome, load_command
from tinykv.workspace import HANDOUT

from ..helpers import ScratchTest


class SoakCommandTest(ScratchTest):
    def soak(self, *words: str) -> Options:
        """Runs the command without a soak. Returns the options that the soak would get."""
        self.file(plans.SOURCES[2])
        self.file(plans.SOURCES[3])
        self.file(plans.SOURCES[4])
        self.enterContext(mock.patch("tinykv.build.build"))
        with mock.patch("tinykv.soak.command.run", return_value=Outcome(2, 1, "proxy")) as run:
            self.assertEqual(cli.dispatch(self.workspace, ["soak", *words]), 0)
        return run.call_args.args[1]

    def test_flags_become_options(self) -> None:
        with mock.patch("tinykv.soak.command.best_network", return_value="namespaces"):
            self.assertEqual(self.soak(), Options(stage=4, network="namespaces"))
            self.assertEqual(self.soak("--stage", "2").stage, 2)
        with mock.patch("tinykv.soak.command.best_network", return_value="proxy"):
            self.assertEqual(self.soak(), Options(stage=2, network="proxy"))
        report = self.root / "report.json"
        words = ["--minutes", "1.5", "--seed", "7", "--rate", "9", "--only", "kill-all"]
        found = self.soak(*words, "--network", "proxy", "--json", str(report))
        self.assertEqual(found, Options(2, 1.5, 7, 9, "proxy", ["kill-all"], Path(report)))
        self.assertTrue(json.loads(report.read_text())["passed"])

    def test_invalid_values_are_refused(self) -> None:
        for words in (["--minutes", "0"], ["--minutes", "x"], ["--rate", "0"], ["--seed", "-1"]):
            with self.assertRaisesRegex(UsageError, f"{words[0]} '{words[1]}' must be"):
                self.soak(*words)

    def test_a_history_must_be_short_enough_and_writable(self) -> None:
        file = self.root / "history.jsonl"
        self.assertEqual(self.soak("--history", str(file)).history, file)
        with self.assertRaisesRegex(UsageError, "--history allows at most --minutes 120"):
            self.soak("--history", str(file), "--minutes", "121")
        with self.assertRaisesRegex(UsageError, "--history: cannot write"):
            self.soak("--history", str(file / "below"))

    def test_the_level_reaches_the_load_or_is_refused(self) -> None:
        words = ["--network=namespaces", "--isolation=serializable"]
        for given, is_serializable in ((words, True), (words[:1], False)):
            line = load_command(self.root, mock.MagicMock(), self.soak(*given))
            self.assertEqual("--serializable true" in " ".join(map(str, line)), is_serializable)
        with self.assertRaisesRegex(UsageError, "stage 3 has no transactions"):
            self.soak(*words, "--stage=3")
        self.file(HANDOUT)
        with self.assertRaisesRegex(UsageError, "a hand-out has only snapshot isolation"):
            self.soak(*words)

    def test_stage_2_has_no_scheduler_to_break(self) -> None:
        with self.assertRaisesRegex(UsageError, "--only kill-scheduler: stage 2 has no scheduler"):
            self.soak("--stage", "2", "--only", "kill-scheduler")

    def test_stage_3_needs_namespaces(self) -> None:
        with self.assertRaisesRegex(UsageError, "--stage 3 needs --network namespaces"):
            self.soak("--stage", "3", "--network", "proxy")
