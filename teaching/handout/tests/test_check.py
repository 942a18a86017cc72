"""Tests ./tinykv handout --check on a course with two holes and a simple grader."""

from __future__ import annotations

import json
import sys
from unittest import mock

from teaching.grade_class.tests.stand_in import PART, TASK
from teaching.handout import check
from tests.tools.helpers import ScratchTest, with_output
from tinykv.console import Failure

SOURCE = """\
#include "common/base/your_code_here.h"

int Twice(int x) {
  // >>> SOLUTION 1-twice: add it to itself
  return x + x;
  // <<< SOLUTION
}

int Thrice(int x) {
  // >>> SOLUTION 1-thrice: and once more
  return Twice(x) + x;
  // <<< SOLUTION
}
"""

# The ./tinykv of the test course. `beyond` contains holes that a task needs but does not name.
SCRIPT = f"""#!{sys.executable}
import json, os, re, sys, tomllib
os.makedirs("build", exist_ok=True)
if sys.argv[1] != "grade":
    sys.exit(0 if sys.argv[1] == "build" else 2)
beyond = {{}}
source = open("stage1-standalone/sums.cc").read()
opened = set(re.findall(r'YourCodeHere."([^"]+)"', source))
switched = set(os.environ.get("TINYKV_OPEN_HOLES", "").split(","))
opened |= switched & set(re.findall(r'SwitchedHole."([^"]+)"', source))
tasks = []
for task in tomllib.load(open("graders/stage1/points.toml", "rb"))["task"]:
    if "--only" in sys.argv and task["id"] not in sys.argv:
        continue
    needed = set(task["holes"]) | set(beyond.get(task["id"], []))
    for hole in needed if "TINYKV_REACHED_HOLES" in os.environ else ():
        os.mkdir(os.environ["TINYKV_REACHED_HOLES"] + "/" + hole)
    print("ran", task["id"])
    verdict = "not started" if needed & opened else "passed"
    constant = set(os.environ.get("TINYKV_CONSTANT_HOLES", "").split(","))
    if needed & constant & set(re.findall(r'HasConstantBody."([^"]+)"', source)):
        verdict = "wrong"
    tasks.append({{"task": task["id"], "verdict": verdict}})
passed = [task for task in tasks if task["verdict"] == "passed"]
report = {{"points": 5 * len(passed), "max_points": 5 * len(tasks), "tasks": tasks}}
if "--json" in sys.argv:
    json.dump(report, open(sys.argv[sys.argv.index("--json") + 1], "w"))
sys.exit(0 if passed == tasks else 1)
"""


class AblationTest(ScratchTest):
    def setUp(self) -> None:
        super().setUp()
        self.file("stage1-standalone/sums.cc", SOURCE)
        self.file("stage1-standalone/CMakeLists.txt", "tinykv_library(sums SOURCES sums.cc)\n")
        self.file("teaching/handout/files/switched_holes.h", "#pragma once\n")
        self.file("teaching/handout/files/constant_bodies.h", "#pragma once\n")
        self.file("teaching/handout/files/open.toml", "class = []\n")
        self.file("teaching/handout/files/README.md", "# For you\n")
        self.file("teaching/handout/files/open.md", "\n## Whole classes\n")
        self.file(".gitignore", "build/\n")
        self.manifest(twice=["1-twice"], thrice=["1-twice", "1-thrice"])
        self.file("tinykv", SCRIPT).chmod(0o755)
        self.enterContext(mock.patch.object(check, "INSPECT", "pass"))  # Nothing is compiled.
        self.enterContext(mock.patch("tinykv.setup.ensure"))
        self.enterContext(mock.patch("tinykv.setup.ensure_linters"))
        self.enterContext(mock.patch("tests.lint.checks.clang_format", return_value=[]))

    def manifest(self, **tasks: list[str]) -> None:
        tables = [
            TASK.format(f"1-{name}", 1, 5).replace(f'["1-{name}"]', json.dumps(holes))
            for name, holes in tasks.items()
        ]
        self.file("graders/stage1/points.toml", PART.format(1) + "".join(tables))

    def change_script(self, old: str, new: str) -> None:
        self.assertIn(old, SCRIPT)
        self.file("tinykv", SCRIPT.replace(old, new))

    def check(self, only: str | None = None) -> tuple[int, str, dict]:
        """Runs the command. Returns its exit status, its output and its JSON file."""
        report = self.file("build/report.json")
        code, text = with_output(check.run, self.workspace, only, check.SEEDS, report)
        return code, text, json.loads(report.read_text(encoding="utf-8"))

    def test_a_flag_for_our_own_code_is_found(self) -> None:
        with mock.patch.object(check, "INSPECT", "raise SystemExit('a.cc uses ptrace')"):
            code, text, _ = self.check(only="filling")
        self.assertEqual(code, 1)
        self.assertIn("honest code is flagged", text)

    def test_a_true_manifest_holds(self) -> None:
        code, text, report = self.check()
        self.assertEqual((code, report["holds"], report["findings"]), (0, True, []), text)
        runs = [(run["proof"], run["hole"], len(run["open"])) for run in report["runs"]]
        self.assertEqual(
            [run[1] for run in runs if run[0] == "constants"], [None] * 8 + ["1"] * 4
        )
        self.assertEqual(
            [run for run in runs if run[0] != "constants"],
            [
                *(("handout", None, 2), ("open", None, 2)),
                *(("filling", "1-twice", 1), ("filling", "1-thrice", 1)),
                *(("ablation", "1-twice", 1), ("ablation", "1-thrice", 1)),
            ],
        )
        self.assertIn("  1-twice   o   +\n", text)
        self.assertIn("  1-thrice  o   o\n", text)

    def test_a_task_that_passes_with_a_constant_is_found(self) -> None:
        lax = '(task["id"], os.environ["TINYKV_CONSTANT"]) == ("1-twice", "empty")'
        self.change_script('"wrong"', f'"passed" if {lax} else "stuck"')
        code, _, report = self.check(only="constants")
        self.assertEqual(code, 1)
        self.assertEqual(
            report["findings"],
            [
                f"the constant 'empty' in {where}: 1-twice is passed, should be failed"
                for where in ("all parts", "all parts of the open level", "part 1")
            ],
        )

    def test_a_hole_that_a_task_does_not_name_is_found(self) -> None:
        self.change_script("beyond = {}", 'beyond = {"1-twice": ["1-thrice"]}')
        code, text, report = self.check(only="ablation")
        self.assertEqual(code, 1)
        self.assertEqual(
            report["findings"], ["only 1-thrice open: 1-twice is not started, should be passed"]
        )
        self.assertIn("  1-twice   o   o?\n", text)
        _, _, report = self.check(only="filling")
        self.assertEqual(
            report["findings"], ["only 1-twice filled: 1-twice is not started, should be passed"]
        )

    def test_an_unnecessary_hole_of_a_task_is_found(self) -> None:
        self.change_script('task["holes"]', '["1-twice"]')
        code, _, report = self.check(only="ablation")
        self.assertEqual(
            (code, report["findings"]),
            (1, ["only 1-thrice open: 1-thrice is passed, should be not started"]),
        )

    def ran_without_thrice(self) -> str:
        code, text, report = self.check(only="ablation")
        self.assertEqual((code, report["findings"]), (0, []))
        self.assertIn("  1-twice   o   +\n", text)
        return (self.root / "build/handout-check/ablation-1-thrice.log").read_text()

    def test_a_task_that_does_not_reach_a_hole_is_not_run_again(self) -> None:
        self.assertEqual(self.ran_without_thrice(), "ran 1-thrice\n")

    def test_a_task_that_records_no_holes_runs_for_each_hole(self) -> None:
        self.change_script("_REACHED_", "_OTHER_")
        self.assertEqual(self.ran_without_thrice(), "ran 1-twice\nran 1-thrice\n")

    def test_points_for_nothing_are_found(self) -> None:
        self.change_script("5 * len(passed)", "7")
        _, _, report = self.check(only="handout")
        self.assertEqual(report["findings"], ["all holes open: 7 points, should be 0"])

    def test_graders_that_leave_no_report_are_found(self) -> None:
        self.file("tinykv", "#!/bin/sh\ntest $1 = build\n")
        code, _, report = self.check(only="handout")
        self.assertEqual(code, 1)
        self.assertIn("no report of the graders; see ", report["findings"][0])

    def test_a_hand_out_that_does_not_build_is_found(self) -> None:
        self.change_script('0 if sys.argv[1] == "build" else 2', "1")
        _, _, report = self.check(only="handout")
        self.assertIn("the hand-out does not build; see ", report["findings"][0])

    def test_a_broken_house_rule_is_found(self) -> None:
        self.file("stage1-standalone/other.cc", "int x;\n")
        _, _, report = self.check(only="handout")
        self.assertEqual(
            report["findings"],
            ["stage1-standalone/other.cc:1: no CMakeLists.txt names it, so it is not built"],
        )

    def test_a_contradictory_manifest_is_not_graded(self) -> None:
        self.manifest(twice=["1-twice"], none=["1-none"], empty=[])
        with self.assertRaises(Failure) as caught:
            self.check()
        self.assertEqual(
            caught.exception.details.splitlines(),
            [
                "no task names the hole 1-thrice",
                "task 1-none names the unknown hole 1-none",
                "task 1-empty names no hole, so it always passes",
            ],
        )

    def test_a_file_that_is_gone_is_taken_out_of_the_work_folder(self) -> None:
        other = self.file("stage1-standalone/old.h", "")
        self.check(only="handout")
        other.unlink()
        self.check(only="handout")
        tree = self.root / "build/handout-check/tree"
        self.assertFalse((tree / "stage1-standalone/old.h").exists())
        self.assertTrue((tree / "HANDOUT").exists())
