"""Tests the playground of a student who has written elections, but no replication."""

import os
import re
import tempfile
import unittest
from pathlib import Path
from typing import Any
from unittest import mock

from tinykv import holes
from tinykv.play import command, opening, steps, tour
from tinykv.play.core import Core
from tinykv.workspace import Workspace

from ..browser import needs_browser
from .reader import reading
from .student import CORE, playing, write_student

ELECTION = "group 3\ncampaign 1\ndeliver all\n"

# The environment variable FAULT turns on a fault.
SWITCH = """\
#include <cstdio>
#include <cstdlib>
#include <string_view>
#define FAULT(name) (std::getenv("FAULT") && std::string_view(std::getenv("FAULT")) == name)
"""
IN_TICK = """
  if (FAULT("print")) std::puts("tick");
  if (FAULT("crash")) *static_cast<volatile int*>(nullptr) = 1;
  while (FAULT("loop")) std::fflush(stdout);
  if (FAULT("hole")) YourCodeHere("2A-tick");
  if (FAULT("silent") && role() == Role::kLeader) return;"""
# HOLE_FOR says whether even or odd candidates reach a hole. The others get no answer.
IN_VOTE = """
  if (const char* parity = std::getenv("HOLE_FOR")) {
    if (static_cast<int>(candidate % 2) == std::atoi(parity)) YourCodeHere("2A-vote");
    return;
  }"""


class SkippedHolesTest(unittest.TestCase):
    core: Core

    @classmethod
    def setUpClass(cls) -> None:
        folder = cls.enterClassContext(tempfile.TemporaryDirectory(prefix="tinykv-test-"))
        root = Path(folder).resolve()
        write_student(root)
        source = root / CORE / "raft_core_replication.cc"
        heartbeat = r"(?s)// >>> SOLUTION 2A-heartbeat:[^\n]*(.*?)// <<< SOLUTION"
        source.write_text(holes.cut(re.sub(heartbeat, r"\1", source.read_text())))
        source = root / CORE / "raft_core_election.cc"
        text = source.read_text()
        for name, code in {"TickTimers": IN_TICK, "OnRequestVote": IN_VOTE}.items():
            text = re.sub(rf"void RaftCore::{name}\(.*", rf"\g<0>{code}", text)
        source.write_text(SWITCH + text)
        cls.core = Core(Workspace(root), "release")
        command.compile_core(cls.core)

    def frame(self, script: str, fault: str = "") -> dict[str, Any]:
        with mock.patch.dict(os.environ, FAULT=fault):
            return self.core.frame(script.encode())

    def test_a_leader_is_elected_and_the_frame_names_the_holes(self) -> None:
        frame = self.frame(f"{ELECTION}expect 1 leader\n")
        self.assertEqual(frame["members"][0]["role"], "leader")
        self.assertIn("2A-propose", frame["skipped"])
        self.assertEqual(self.frame("group 3\ncampaign 1\n")["skipped"], [])

    def test_an_expectation_that_fails_after_a_skipped_hole_reports_the_hole(self) -> None:
        for line in ("expect all commit 1", "deliver Append"):
            failure = self.frame(ELECTION + line)["failure"]
            self.assertEqual(failure["kind"], "not started")
            self.assertRegex(failure["sentence"], "holes that are not filled yet: .*2A-propose")
        self.assertEqual(self.frame("group 3\nexpect 1 leader")["failure"]["kind"], "unmet")

    def test_a_check_and_a_recording_skip_nothing(self) -> None:
        self.assertRegex(self.core.run("check", ELECTION.encode()).answer, "^not started: the hole")
        recording = steps.recorded(self.core, "2a-follower", None)
        self.assertEqual(recording and recording["verdict"], "not started")

    def test_a_failure_of_the_task_for_leaders_is_not_blamed_on_a_hole(self) -> None:
        with self.assertRaises(opening.Passes):
            opening.failure_of(self.core, "2a-leader", None)
        with mock.patch.dict(os.environ, FAULT="silent"):
            _, script = opening.failure_of(self.core, "2a-leader", None)
        self.assertEqual(self.frame(script, "silent")["failure"]["kind"], "unmet")

    def test_a_script_that_fails_opens_before_one_that_waits_for_a_hole(self) -> None:
        scripts = {"waits": ELECTION, "fails": "group 3\nexpect 1 leader\n"}
        with mock.patch.object(opening, "scripts_of", return_value={"2a-election": scripts}):
            self.assertEqual(opening.failure_of(self.core, "2a-election", None)[0], "fails")
            del scripts["fails"]
            self.assertEqual(opening.failure_of(self.core, "2a-election", None)[0], "waits")

    def test_the_shortest_failing_script_opens(self) -> None:
        scripts = {
            "long": "group 3\ndrop all\nexpect 1 leader\n",
            "short": "# Comments\n# do not count.\ngroup 3\nexpect 1 leader\ndrop all\ndrop all\n",
            "crashes": "nonsense\n",
        }
        with mock.patch.object(opening, "scripts_of", return_value={"2a-election": scripts}):
            self.assertEqual(opening.failure_of(self.core, "2a-election", None)[0], "short")

    def test_a_seed_that_fails_opens_before_one_that_waits_for_a_hole(self) -> None:
        def verdict(parity: str, seed: int | None) -> str:
            with mock.patch.dict(os.environ, HOLE_FOR=parity):
                return (steps.recorded(self.core, "2a-vote", seed) or {})["verdict"]

        parity = next(one for one in "01" if verdict(one, 1) == "not started")
        self.assertEqual(verdict(parity, None), "wrong")

    def test_looking_at_the_timers_neither_prints_nor_fails(self) -> None:
        for fault in ("print", "crash", "loop", "hole"):
            frame = self.frame("group 3\ncampaign 1\n", fault)
            self.assertEqual(frame["printed"], "", fault)
            self.assertEqual("timer" in frame["members"][0], fault == "print", fault)

    @needs_browser
    def test_the_tour_plays_its_election_and_stops_at_the_first_write(self) -> None:
        with reading() as reader:
            reader.prefer(motion="reduce")
            with playing(reader, self.core.workspace.root, tour.NAME):
                reader.press(*["ArrowRight"] * 5)
                self.assertEqual(reader.texts("#narration h2"), ["Heartbeats"])
                self.assertEqual(reader.texts(".node.leader .id"), ["1"])
                self.assertRegex(reader.texts("#skipped")[0], "2A-propose are .* be replicated")
                reader.press("ArrowRight", "ArrowRight")
                self.assertEqual(reader.texts("#narration h2"), ["A write"])
                self.assertRegex(reader.status, "^Not started: this step needs .*2A-propose")
            self.assertEqual(reader.take_errors(), [])
