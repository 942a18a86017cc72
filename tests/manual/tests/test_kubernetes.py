"""Tests how the scenario for Kubernetes measures, and what it refuses, without starting a node."""

import os
import unittest
from unittest import mock

from tests.manual import command, kubernetes
from tinykv.console import Failure


class PausesTest(unittest.TestCase):
    def test_only_acknowledged_writes_of_a_step_end_a_pause(self):
        writes = kubernetes.writes_in("1 a ok\n11 b ok\n12 c not ok\n15 d ok\n30 e ok\n31 f o")
        self.assertEqual([write.key for write in writes], list("abcde"))
        self.assertEqual(kubernetes.longest_pause(writes, 10, 16), 4)
        self.assertEqual(kubernetes.longest_pause(writes, 5, 16), 6)
        self.assertEqual(kubernetes.longest_pause(writes, 10, 22), 7)
        self.assertEqual(kubernetes.longest_pause(writes, 16, 25), 9)


class ChoiceTest(unittest.TestCase):
    def test_it_runs_only_if_it_is_named(self):
        for names in ([], ["kubernetes"]):
            chosen = [scenario.name for scenario, _ in command.chosen(names, None)]
            self.assertEqual("kubernetes" in chosen, bool(names))

    def test_a_wrong_variable_is_refused_before_any_work(self):
        self.enterContext(mock.patch.object(kubernetes, "Cluster", side_effect=AssertionError))
        self.enterContext(mock.patch.object(kubernetes.build, "build", side_effect=AssertionError))
        for name in ("TINYKV_STEPS", "TINYKV_DNS_SECONDS", "TINYKV_PROGRAMS"):
            with mock.patch.dict(os.environ, {name: "/nowhere"}, clear=True):
                self.assertRaisesRegex(Failure, name, kubernetes.kubernetes, mock.Mock())
