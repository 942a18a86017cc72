"""Tests the goals that hold while a fault lasts, with a simulated cluster and clock."""

import math
import unittest
from unittest import mock

from tinykv.console import Failure
from tinykv.soak.goals import Goals, wrong_diagnosis


class GoalsTest(unittest.TestCase):
    def setUp(self) -> None:
        self.now = 0.0
        self.outage = (0.0, 0.0)  # The second region takes no writes between these times.
        self.diagnosed_at = 0.0
        self.arena = mock.Mock(now=lambda: self.now, run_for=self.advance)
        self.arena.standstill.seconds = 0.0
        self.arena.listed_regions.return_value = [{"start": ""}, {"start": "m"}]
        self.arena.load.counts.return_value = {"longest_gap_seconds": 1.0}
        self.arena.ctl.run = self.ctl
        self.goals = Goals(self.arena)

    def advance(self, seconds: float) -> None:
        self.now += seconds

    def ctl(self, command: str, key: str = "") -> tuple[int, str]:
        self.advance(0.25)
        if command == "doctor":
            return (1, "store 4 is cut off") if self.now >= self.diagnosed_at else (0, "")
        return (3, "busy") if key >= "m" and self.outage[0] < self.now < self.outage[1] else (0, "")

    def test_the_cluster_and_doctor_may_take_their_time(self) -> None:
        self.outage, self.diagnosed_at = (0.0, 14.0), 25.0
        self.goals.check_writes_and_doctor("store 4")

    def test_one_stuck_region_fails_although_the_load_writes(self) -> None:
        self.outage = (0.0, 16.0)
        with self.assertRaisesRegex(Failure, "key m/probe took no write within 15 s"):
            self.goals.check_writes()

    def test_an_outage_that_begins_late_is_found(self) -> None:
        self.outage = (9.0, math.inf)
        with self.assertRaisesRegex(Failure, "took no write"):
            self.goals.check_writes_and_doctor("store 4")

    def test_a_stuck_load_fails_although_new_clients_write(self) -> None:
        self.arena.load.counts.return_value = {"longest_gap_seconds": 16.0}
        with self.assertRaisesRegex(Failure, "16.0 s without a write"):
            self.goals.check_writes()

    def test_sleep_of_the_machine_does_not_count(self) -> None:
        self.now = self.arena.standstill.seconds = 100.0
        self.arena.load.counts.return_value = {"longest_gap_seconds": 101.0}
        self.goals.check_writes()

    def test_many_regions_are_no_outage(self) -> None:
        self.arena.listed_regions.return_value = [{"start": str(n)} for n in range(100)]
        Goals(self.arena).check_writes()

    def test_a_late_diagnosis_fails(self) -> None:
        self.diagnosed_at = 30.0
        with self.assertRaisesRegex(Failure, "doctor exits with 0"):
            self.goals.check_writes_and_doctor("store 4")

    def test_doctor_must_name_the_victim_and_give_safe_advice(self) -> None:
        self.assertEqual(wrong_diagnosis(1, "store 4: full", "store 4"), "")
        self.assertIn("does not name", wrong_diagnosis(1, "store 41: full", "store 4"))
        self.assertIn("advises", wrong_diagnosis(1, "store 4: tinykv-ctl recover", "store 4"))
