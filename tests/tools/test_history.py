"""Tests ./tinykv check-history with the real checkers, on histories that the graders export."""

from __future__ import annotations

import json
import os
import subprocess
from collections.abc import Callable, Sequence
from pathlib import Path
from unittest import mock

from tinykv import cli, history
from tinykv.console import UsageError
from tinykv.workspace import Workspace, here

from .helpers import ScratchTest, with_output

SERIALIZABLE = ("--isolation", "serializable")


def one_by_one(function: str, *operations: tuple[str, list]) -> list[dict]:
    """Returns the events of operations that do not overlap. Each has an outcome and a value."""
    return [
        {"process": process, "type": kind, "f": function, "value": value}
        for process, (outcome, value) in enumerate(operations)
        for kind in ("invoke", outcome)
    ]


class CheckerTest(ScratchTest):
    def require(self, checker: Callable[[Workspace], Path]) -> None:
        try:
            checker(here())
        except history.Unavailable as why:
            self.skipTest(str(why))

    def exported(self, task: str, seed: int) -> list[dict]:
        """Runs a task of the solution, and returns its history."""
        grader = here().program("release", f"grade-{task.split('-')[0]}")
        if here().is_handout or not grader.exists():
            self.skipTest(f"this test needs the solution's {grader.name}")
        file = self.root / "exported.jsonl"
        words = [grader, "--task", task, "--seed-base", str(seed), "--history", file]
        subprocess.run(words, capture_output=True, check=True, timeout=300)
        return [json.loads(line) for line in file.read_text().splitlines()]

    def assert_verdict(
        self, events: Sequence[dict], word: str, reason: str = "", flags: Sequence[str] = ()
    ) -> None:
        file = self.file("test.jsonl", "".join(f"{json.dumps(event)}\n" for event in events))
        status, out = with_output(cli.dispatch, here(), ["check-history", str(file), *flags])
        self.assertEqual(out.split()[0], word, out)
        self.assertIn(reason, out)
        self.assertEqual(status, 0 if word == "yes" else 1)


class PorcupineTest(CheckerTest):
    def setUp(self) -> None:
        super().setUp()
        self.require(history.porcupine)

    def test_accepts_real_histories_until_a_read_is_changed(self) -> None:
        for task in ("1-raw-clients", "2b-crash", "3b-crash"):
            with self.subTest(task):
                events = self.exported(task, seed=7)
                self.assert_verdict(events, "yes")
                reads = [e for e in events if (e["f"], e["type"]) == ("read", "ok")]
                key = reads[-1]["value"][0]
                reads[-1]["value"][1] = "never written"
                self.assert_verdict(events, "NO", f"of key {json.dumps(key)}")

    def test_a_write_takes_effect_as_its_outcome_allows(self) -> None:
        for outcome, found, word in [
            ("ok", [1], "yes"),
            ("ok", [None], "NO"),
            ("fail", [None], "yes"),
            ("fail", [1], "NO"),
            ("info", [None, None], "yes"),
            ("info", [None, 1], "yes"),
            ("info", [1, None], "NO"),
        ]:
            with self.subTest(outcome=outcome, found=found):
                events = one_by_one("write", (outcome, ["k", 1]))
                for value in found:
                    read = one_by_one("read", ("ok", ["k", value]))
                    events += [{**event, "process": 9} for event in read]
                self.assert_verdict(events, word)

    def test_a_history_without_a_success_proves_nothing(self) -> None:
        self.assert_verdict(one_by_one("write", ("fail", ["k", 1])), "???")


class AdyaTest(CheckerTest):
    def setUp(self) -> None:
        super().setUp()
        self.require(history.adya)

    def test_accepts_real_histories_until_a_read_is_stale(self) -> None:
        for seed in range(1, 11):
            with self.subTest(seed=seed):
                events = self.exported("4d-clients", seed)
                self.assert_verdict(events, "yes")
                steps = (step for e in events if e["type"] == "ok" for step in e["value"])
                key = next(step[1] for step in steps if step[0] == "w")
                stale = one_by_one("txn", ("ok", [["r", key, None]]))
                self.assert_verdict(events + [{**e, "process": len(events)} for e in stale], "NO")

    def test_only_snapshots_allow_write_skew_and_they_lose_no_update(self) -> None:
        def concurrent(first_key: str, second_key: str) -> list[dict]:
            reads = [["r", "x", []], ["r", "y", []]]
            first = ("ok", [*reads, ["append", first_key, 1]])
            second = ("ok", [*reads, ["append", second_key, 2]])
            events = one_by_one("txn", first, second, ("ok", [["r", "x", [1]]]))
            events[1], events[2] = events[2], events[1]
            return events

        self.assert_verdict(concurrent("x", "y"), "yes")
        self.assert_verdict(concurrent("x", "x"), "NO", "lost-update")
        self.assert_verdict(concurrent("x", "y"), "NO", "G2-item", SERIALIZABLE)

    def test_serializable_transactions_see_all_that_has_ended(self) -> None:
        for found, word in (([1], "yes"), ([], "NO")):
            steps = (["append", "x", 1], ["r", "x", found], ["r", "x", [1]])
            events = one_by_one("txn", *(("ok", [step]) for step in steps))
            self.assert_verdict(events, word, "strict serializability", SERIALIZABLE)


class MistakesTest(ScratchTest):
    def test_an_invalid_file_is_named(self) -> None:
        good = '{"process":0,"type":"invoke","f":"read","value":["k",null]}\n'
        for line in ("text", "[]", "{}", good.replace("read", "cas"), good.replace("invoke", "x")):
            with self.assertRaisesRegex(UsageError, "h.jsonl:2: this is not an event"):
                history.check(self.workspace, self.file("h.jsonl", good + line))
        with self.assertRaisesRegex(UsageError, "h.jsonl is empty"):
            history.check(self.workspace, self.file("h.jsonl"))

    def test_a_missing_toolchain_or_registry_is_explained(self) -> None:
        with mock.patch.dict(os.environ, PATH=str(self.root / "bin")):
            for version, message in [
                (None, "adya needs cargo 1.100 or newer, but this machine has none"),
                ("1.65.0", "has version 1.65; install it"),
                ("1.100.0", "cargo cannot install adya"),
            ]:
                if version:
                    script = f'#!/bin/sh\necho cargo {version}\n[ "$1" = --version ]\n'
                    self.program("cargo", script)
                with self.assertRaisesRegex(history.Unavailable, message):
                    history.adya(self.workspace)
