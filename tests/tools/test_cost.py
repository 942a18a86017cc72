"""Tests ./tinykv cost with a grader that reports given figures, and with the real ladders."""

import contextlib
import io
import json
import sys
import unittest
from unittest import mock

from tinykv import cli
from tinykv.console import Failure, UsageError
from tinykv.cost import ladders
from tinykv.cost.measure import measure
from tinykv.grade import points
from tinykv.workspace import here

from .grade.test_grader import manifest
from .helpers import ScratchTest

LADDER = """
[[ladder]]
id = "toy"
title = "a toy"
part = "1"
after = ["1"]
seeds = 2
limit_seconds = 60

[[ladder.figure]]
id = "messages"
unit = "messages per put"
reference = 8
rungs = [16, 9, 4]

[[ladder.figure]]
id = "latency"
unit = "latency in ms"
scale = 1000
reference = 5
rungs = [10, 6, 6]
"""

# The file finished.json has the last event of each task.
GRADER = """
import json, sys
ends = json.load(open("finished.json"))
if sys.argv[1] == "--list":
    sys.exit(print(*ends))
flags = dict(zip(sys.argv[1::2], sys.argv[2::2]))
print(flags["--task"], file=open("ran.txt", "a"))
end, seeds = ends[flags["--task"]], int(flags["--seeds"])
with open(int(flags["--result-fd"]), "w") as pipe:
    for seed in range(1, seeds + 1):
        print(json.dumps({"event": "seed", "seed": seed}), file=pipe)
    print(json.dumps({"event": "finished", "seeds": seeds, **end}), file=pipe)
sys.exit(end["verdict"] != "passed")
"""
WRONG = {"verdict": "wrong", "seed": 2, "sentence": "a write is lost"}


def sheet(messages, latency):
    return {
        "messages": {"amount": messages * 10, "units": 10},
        "latency": {"amount": latency * 10_000, "units": 10, "bound": 30_000},
    }


class CostTest(ScratchTest):
    def setUp(self):
        super().setUp()
        self.file("graders/stage1/points.toml", manifest(["1-put"], seeds=2))
        self.file("graders/stage1/costs.toml", LADDER)
        self.file("build/release/bin/grade-1", f"#!{sys.executable}{GRADER}").chmod(0o755)
        self.enterContext(mock.patch("tinykv.build.build"))
        self.report(sheet(8, 5))

    def report(self, figures, task=None, cost=None):
        passed = {"verdict": "passed", "note": json.dumps(figures)}
        ends = {"1-put": task or passed, "cost-toy": cost or passed}
        self.file("finished.json", json.dumps(ends))

    def run_command(self, *words):
        out, self.said = io.StringIO(), io.StringIO()
        with contextlib.redirect_stdout(out), contextlib.redirect_stderr(self.said):
            self.status = cli.dispatch(self.workspace, [*words, "--json", "-"])
        return json.loads(out.getvalue())

    def cost(self, *words):
        return self.run_command("cost", *words)["toy"]

    def test_the_worst_figure_decides_the_rung(self):
        cases = {(17, 3): "correct", (4, 7): "fair", (9, 6): "good", (5, 3): "good", (4, 6): "top"}
        for figures, rung in cases.items():
            self.report(sheet(*figures))
            self.assertEqual((self.cost()["rung"], self.status), (rung, 0), figures)

    def test_each_figure_stands_beside_the_reference_and_the_bound(self):
        self.report(sheet(6, 5))
        result = self.cost("1")
        self.assertEqual(result["figures"]["latency"], {"value": 5, "reference": 5, "bound": 3})
        self.assertEqual(result["score"], 0.875)
        self.assertRegex(self.said.getvalue(), r"messages per put +6.000 +8.000 +- +16 +9 +4\n")
        self.assertIn("For top, lower: messages.", self.said.getvalue())

    def test_a_lower_rung_than_the_required_one_fails(self):
        self.cost("--at-least", "good")
        self.assertEqual(self.status, 0)
        self.cost("--at-least", "top")
        self.assertEqual(self.status, 1)

    def test_a_wrong_solution_is_not_measured(self):
        self.report(sheet(1, 3), task=WRONG)
        result = self.cost()
        self.assertEqual((result["rung"], result["failed"], self.status), (None, "1-put", 1))
        self.assertEqual((self.root / "ran.txt").read_text(), "1-put\n")
        self.assertIn("again: ./tinykv grade --only 1-put --seed 2", self.said.getvalue())

    def test_unchecked_figures_have_no_rung(self):
        self.report(sheet(1, 3), task=WRONG)
        result = self.cost("--unchecked")
        self.assertEqual((result["rung"], result["figures"]["messages"]["value"]), (None, 1))

    def test_a_failure_of_the_workload_says_how_to_repeat_it(self):
        self.report({}, cost=WRONG)
        self.assertEqual((self.cost()["failed"], self.status), ("cost-toy", 1))
        self.assertIn("again: ./tinykv cost toy --unchecked", self.said.getvalue())

    def test_impossible_figures_are_refused(self):
        no_work = {**sheet(1, 3), "messages": {"amount": 0, "units": 0}}
        for figures in (sheet(1, 2), sheet(-1, 3), sheet(float("nan"), 3), no_work, {}, [], "x"):
            self.report(figures)
            self.assertEqual((self.cost()["failed"], self.status), ("cost-toy", 1), figures)

    def test_grade_neither_runs_nor_counts_a_ladder(self):
        graded = self.run_command("grade")
        self.assertEqual((graded["max_points"], graded["errors"], self.status), (5, [], 0))
        self.assertEqual((self.root / "ran.txt").read_text(), "1-put\n")

    def test_an_open_hole_is_named_before_anything_runs(self):
        self.file("a.cc", '  YourCodeHere("1-get");\n')
        for words in ((), ("TOY",)):
            with self.assertRaisesRegex(Failure, "only a finished part"):
                self.cost(*words)
            self.assertIn("the hole 1-get is open, at a.cc:1", self.said.getvalue())

    def test_mistakes_are_named(self):
        with self.assertRaisesRegex(UsageError, "did you mean 'toy'"):
            self.cost("toys")
        for text, message in {
            LADDER.replace("[16, 9, 4]", "[4, 9, 16]"): "messages needs three limits",
            LADDER.replace("seeds = 2", ""): "seeds",
            LADDER.replace("reference = 8", 'reference = "8"'): "costs.toml",
        }.items():
            self.file("graders/stage1/costs.toml", text)
            with self.assertRaisesRegex(Failure, message):
                self.cost()


class ReferenceTest(unittest.TestCase):
    def test_the_recorded_figures_are_those_of_our_solution_and_it_is_good_but_not_top(self):
        known = ladders.load(here(), points.load(here()))
        self.assertEqual([one.id for one in known], ["raft", "store", "scheduler", "txn", "engine"])
        results = measure(here(), known, None)
        for result in results:
            with self.subTest(result.ladder.id):
                recorded = {one.id: one.reference for one in result.ladder.figures}
                self.assertEqual(result.values, recorded, result.failure or "renew costs.toml")
                self.assertEqual(ladders.RUNGS[result.ladder.rung(result.values)], "good")
