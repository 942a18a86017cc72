"""Tests the recordings of failures. One build has all bugs, and no test needs a browser."""

import os
import re
import tempfile
import unittest
from pathlib import Path
from typing import Any
from unittest import mock

from tinykv import build
from tinykv.console import Failure
from tinykv.grade import playable, points
from tinykv.grade.grader import Options, grade
from tinykv.play import opening, steps
from tinykv.play.core import TARGET, Core
from tinykv.workspace import Workspace, here

from .student import CORE, write_student

# Each task with scenes finds one of these.
BUGS = ("R52", "R59", "B01", "R89")

# The environment variable FAULT turns on one more fault. "moody" is only in the second of the two
# runs of raft-play, because the first one is in a child.
SWITCH = """\
#include <unistd.h>
#include <cstdio>
#include <cstdlib>
#include <string_view>
// A cached object would have the path of an earlier run in its stack.
static_assert(true, "{root}");
#define FAULT(name) (std::getenv("FAULT") && std::string_view(std::getenv("FAULT")) == name)
"""
IN_VOTE = """\
  if (FAULT("print")) std::printf("asked by %d\\n", static_cast<int>(candidate));
  if (FAULT("crash") && vote_ != kNone) *static_cast<volatile int*>(nullptr) = 1;
  if (FAULT("hole")) YourCodeHere("2A-vote");
  if (FAULT("moody") && getppid() == std::atoi(std::getenv("TEST_PID"))) return;
"""


def state_of(frame: dict[str, Any]) -> list[object]:
    """Returns what a recording and a script must agree on."""
    keys = ("id", "role", "term", "vote", "commit", "log")
    return [
        [[member[key] for key in keys] for member in frame["members"]],
        [[(one["match"], one["next"]) for one in each["progress"]] for each in frame["members"]],
    ]


class TasksTest(unittest.TestCase):
    def test_each_task_of_part_2a_opens(self) -> None:
        listed = [task.id for task in points.load(here()).chosen(["2a"], [])]
        self.assertCountEqual(playable.TASKS, listed)


class StepsTest(unittest.TestCase):
    core: Core

    @classmethod
    def setUpClass(cls) -> None:
        folder = cls.enterClassContext(tempfile.TemporaryDirectory(prefix="tinykv-test-"))
        root = Path(folder).resolve()
        write_student(root, *BUGS)
        for name, (after, code) in {
            "raft_core_election.cc": (r"// >>> SOLUTION 2A-vote:.*\n", IN_VOTE),
            "progress.cc": (r"IsFull\(\) const \{\n", 'if (FAULT("window")) return false;\n'),
        }.items():
            text = (root / CORE / name).read_text()
            end = next(re.finditer(after, text)).end()
            changed = SWITCH.format(root=root) + text[:end] + code + text[end:]
            (root / CORE / name).write_text(changed)
        cls.core = Core(Workspace(root), "release")
        build.build(cls.core.workspace, "release", [TARGET, "grade-2a"])

    def recorded(self, task: str, fault: str = "", seed: int | None = None) -> dict[str, Any]:
        with mock.patch.dict(os.environ, FAULT=fault, TEST_PID=str(os.getpid())):
            recording = steps.recorded(self.core, task, seed)
        assert recording is not None
        return recording

    def test_a_recording_has_the_failure_and_the_steps_of_the_report(self) -> None:
        for result in grade(self.core.workspace, Options(only=playable.SCENE_TASKS)).tasks:
            with self.subTest(result.task):
                recording = self.recorded(result.task)
                found = [recording[key] for key in ("seed", "verdict", "sentence")]
                self.assertEqual(found, [result.seed, result.verdict, result.sentence])
                self.assertTrue(all(step["frame"] for step in recording["steps"]))
                texts = [step["text"] for step in recording["steps"]]
                # The first line of a report may describe the beginning.
                told = result.program.splitlines()[1:]
                self.assertEqual(texts[len(texts) - len(told) :], told)

    def test_a_script_goes_through_the_states_of_its_recording(self) -> None:
        for task in ("2a-vote", "2a-follower", "2a-timeout", "2a-budget"):
            script = ""
            for step in self.recorded(task)["steps"]:
                script += "".join(f"{line}\n" for line in step["script"])
                with self.subTest(script):
                    frame = self.core.frame(script.encode())
                    self.assertEqual(state_of(frame), state_of(step["frame"]))
                    sent = {one["text"] for one in step["frame"].get("flight", [])}
                    self.assertLessEqual(sent, {one["text"] for one in frame["flight"]})

    def test_the_log_differs_from_the_expected_one_only_in_the_last_step(self) -> None:
        rows = [step["frame"]["rows"] for step in self.recorded("2a-log")["steps"]]
        is_same = [{**own, "name": "expected"} == expected for own, expected in rows]
        self.assertEqual(is_same, [True] * (len(rows) - 1) + [False])

    def test_a_ready_is_shown_until_it_is_written(self) -> None:
        shown = {  # This seed finds R59. Some earlier ones find R52, which needs no Ready.
            step["text"]: [row["name"] for row in step["frame"]["rows"]]
            for step in self.recorded("2a-ready", seed=619)["steps"][:-1]
        }
        self.assertEqual(shown["TakeReady"], ["disk", "Ready: write", "Ready: apply"])
        self.assertEqual(shown["write, and Advance"], ["disk"])

    def test_a_long_run_keeps_its_beginning_and_its_end(self) -> None:
        recording = self.recorded("2a-budget", "window", seed=1)
        self.assertIn("of 500 entries", recording["sentence"])
        self.assertEqual(len(recording["steps"]), 1001)
        self.assertRegex(recording["steps"][500]["text"], r"^… \d+ steps …$")
        leader = recording["steps"][-1]["frame"]["members"][0]
        self.assertEqual((leader["omitted"], len(leader["log"])), (2481, 20))

    def test_each_step_has_its_own_output(self) -> None:
        for step in self.recorded("2a-vote", "print")["steps"]:
            sender = re.match(r"(\d+)->1 ", step["text"])
            self.assertEqual(step["printed"], f"asked by {sender[1]}\n" if sender else "")

    def test_a_hole_is_the_failure_of_its_step(self) -> None:
        recording = self.recorded("2a-vote", "hole")
        self.assertEqual(recording["verdict"], "not started")
        self.assertIn("RequestVote", recording["steps"][-1]["text"])

    def test_a_crash_keeps_the_steps_before_it(self) -> None:
        recording = self.recorded("2a-vote", "crash")
        self.assertIn("Segmentation", recording["sentence"])
        self.assertIn("raft_core_election.cc:", recording["stack"][0])
        *_, before, last = recording["steps"]
        self.assertNotEqual(before["frame"]["members"][0]["vote"], 0)
        self.assertIn("RequestVote", last["text"])
        self.assertNotIn("frame", last)

    def test_a_failure_that_does_not_repeat_is_refused(self) -> None:
        with self.assertRaisesRegex(Failure, "same seed runs again"):
            self.recorded("2a-vote", "moody")

    def test_a_seed_that_passes_has_nothing_to_open(self) -> None:
        failing = self.recorded("2a-ready")["seed"]
        self.assertGreater(failing, 1)
        with self.assertRaisesRegex(opening.Passes, "passes with seed 1"):
            opening.failure_of(self.core, "2a-ready", 1)
