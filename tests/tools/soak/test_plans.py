"""Tests how ./tinykv soak plans its servers."""

from __future__ import annotations

import unittest
from pathlib import Path
from unittest import mock

from tinykv.cluster import group
from tinykv.soak import plans
from tinykv.soak.plans import Plans


class PlansTest(unittest.TestCase):
    def plans(self, stage: int) -> Plans:
        """Returns plans for a network in which host 5 has the address h5."""
        network = mock.Mock(
            listen=lambda host: f"h{host}", seen_from=lambda _, server: f"h{server}"
        )
        return Plans(stage, Path("bin"), Path("logs"), network)

    def test_each_server_has_its_own_host(self) -> None:
        self.assertEqual(plans.hosts(2), [1, 2, 3])
        self.assertEqual(plans.hosts(3), [1, 2, 3, 4, 5, 6, 7])

    def test_schedulers_know_each_other(self) -> None:
        plan = self.plans(3).scheduler(2)
        flags = group.pairs(plan.flags)
        self.assertEqual(plan.name, "scheduler-2")
        self.assertEqual(flags["--listen"], "h6")
        self.assertEqual(flags["--cluster.store-id"], "2")
        self.assertEqual(flags["--cluster.stores"], "1=h5,2=h6,3=h7")

    def test_stores_know_the_schedulers_or_each_other(self) -> None:
        flags = group.pairs(self.plans(3).store(4, Path("disk")).flags)
        self.assertEqual(flags["--data"], "disk/store-4")
        self.assertEqual(flags["--cluster.scheduler"], "h5,h6,h7")
        self.assertNotIn("--cluster.stores", flags)
        flags = group.pairs(self.plans(2).store(1, Path("disk")).flags)
        self.assertEqual(flags["--cluster.stores"], "1=h1,2=h2,3=h3")
        self.assertNotIn("--cluster.scheduler", flags)
