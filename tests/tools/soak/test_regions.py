"""Tests how ./tinykv soak changes regions."""

from __future__ import annotations

import json
import random
import threading
import unittest
from unittest import mock

from tinykv.console import Failure
from tinykv.soak import regions
from tinykv.soak.ctl import Ctl
from tinykv.soak.load import account_text
from tinykv.soak.regions import KINDS, RegionChanges, choose

from ..helpers import ScratchTest


def region(number: int, start: str, end: str, *stores: int) -> dict:
    """Returns an object of `tinykv-ctl --json region list`. The first store leads."""
    peers = [{"store": store} for store in stores]
    return {"region": number, "start": start, "end": end, "leader": stores[0], "peers": peers}


class ChoiceTest(unittest.TestCase):
    def choices(self, *found: dict) -> set[tuple[str, ...]]:
        """Returns the changes that can be chosen in a cluster with the stores 1 to 4."""
        source = random.Random(1)
        return {tuple(choose(found, {1, 2, 3, 4}, source)) for _ in range(1000)}

    def test_a_region_with_three_peers_may_change_in_each_way(self) -> None:
        left = region(7, "", "soak-00001000", 2, 1, 3)
        found = self.choices(left, region(8, "soak-00001000", "", 2, 1, 3))
        splits = {words for words in found if words[0] == "split"}
        for _, number, key in splits:
            self.assertEqual(number, "7" if key < "soak-00001000" else "8")
            self.assertNotEqual(key, "soak-00001000")
        self.assertGreater(len(splits), 100)
        self.assertEqual(
            {words for words in found - splits if words[1] == "7"},
            {("transfer", "7", "1"), ("transfer", "7", "3"), ("add-peer", "7", "4")},
        )

    def test_regions_of_accounts_are_split_at_their_keys(self) -> None:
        key = "account-00000007"
        self.assertEqual(account_text(7), key)
        source = random.Random(1)
        found = [choose([region(7, key, "", 1, 2)], {1, 2}, source, account_text) for _ in range(9)]
        self.assertTrue(all(words[2] > key for words in found if words))

    def test_the_scheduler_corrects_the_number_of_peers(self) -> None:
        for members in ((1, 2), (1, 2, 3, 4)):
            left, right = region(7, "", "soak-1", *members), region(8, "soak-1", "", 1, 2, 3)
            found = self.choices(left, right)
            self.assertEqual({words[1] for words in found if words and words[0] != "split"}, {"8"})
            self.assertIn((), found)

    def test_without_a_fourth_store_no_peer_is_added(self) -> None:
        source = random.Random(1)
        found = [choose([region(7, "", "", 1, 2, 3)] * 9, {1, 2, 3}, source) for _ in range(100)]
        self.assertEqual({words[0] for words in found if words}, {"split", "transfer"})

    def test_the_number_of_regions_is_limited(self) -> None:
        many = [region(number, "", "", 1, 2, 3) for number in range(regions.REGIONS_MAX)]
        self.assertNotIn("split", {words[0] for words in self.choices(*many)})
        self.assertEqual(self.choices(), {()})


# This program has two regions with three peers, and refuses to split them.
FAKE_CTL = f"""#!/bin/sh
case "$*" in
  *list)
    echo '{json.dumps(region(1, "", "soak-00000500", 1, 2, 3))}'
    echo '{json.dumps(region(2, "soak-00000500", "", 1, 2, 3))}' ;;
  *split*) echo '{{"error": "busy"}}' ;;
  *) echo '{{"region": 1, "ok": true}}' ;;
esac
"""


class ChangesTest(ScratchTest):
    def setUp(self) -> None:
        super().setUp()
        self.enterContext(mock.patch.object(regions, "PAUSE_SECONDS_MAX", 0.0))

    def changes(self, program: str) -> RegionChanges:
        ctl = Ctl(self.program("ctl", program), "127.0.0.1:1")
        found = RegionChanges(ctl, self.root / "regions.log", 1, lambda: {1, 2, 3, 4})
        self.addCleanup(found.stop)
        return found

    def test_a_kind_of_change_that_never_succeeds_is_named(self) -> None:
        changes = self.changes(FAKE_CTL)
        while not changes.made["transfer"] or "busy" not in changes.missing():
            changes.check()
        changes.stop()
        changes.check()
        self.assertIn("no 'tinykv-ctl region split' has succeeded", changes.missing())
        log = (self.root / "regions.log").read_text(encoding="utf-8")
        self.assertRegex(log, "split [12] soak-.*busy")
        changes.made.update(KINDS)
        self.assertEqual(changes.missing(), "")

    def test_an_unexpected_end_of_the_changes_is_a_failure(self) -> None:
        with mock.patch.object(threading, "excepthook"):
            changes = self.changes("#!/bin/sh\necho this is no JSON\n")
            with self.assertRaisesRegex(Failure, "changes of regions have ended"):
                while True:
                    changes.check()
