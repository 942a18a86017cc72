"""Tests of the search for the leader of a cluster."""

from __future__ import annotations

import unittest

from tinykv.cluster.leader import agreed, leader, role

MEMBERS = (1, 2, 3)


def report(store: int, *leaders: int) -> dict:
    """Returns the answer of a store to GET /status. Region N has the N-th leader."""
    return {
        "store": {
            "id": store,
            "regions": len(leaders),
            "regions_led": leaders.count(store),
        },
        "regions": [
            {
                "id": number,
                "role": "leader" if leads == store else "follower",
                "leader_store": leads,
                "term": 5,
                "peers": [{"store_id": member} for member in MEMBERS],
            }
            for number, leads in enumerate(leaders, 1)
        ],
    }


class LeaderTest(unittest.TestCase):
    def test_the_newest_leader_counts(self) -> None:
        new = report(2, 2)
        new["regions"][0]["term"] += 1
        self.assertEqual(leader([report(3, 3), new, None]), 2)
        self.assertEqual(leader([report(1, 2)]), 0)

    def test_all_members_must_name_the_leader(self) -> None:
        self.assertEqual(agreed([report(store, 2) for store in MEMBERS]), 2)
        self.assertEqual(agreed([report(1, 2), report(2, 2), None]), 0)
        self.assertEqual(agreed([report(1, 2), report(2, 2), report(3, 0)]), 0)

    def test_nobody_agrees_on_a_store_that_does_not_lead(self) -> None:
        self.assertEqual(agreed([report(1, 2), report(3, 2)]), 0)

    def test_stores_may_be_left_out(self) -> None:
        self.assertEqual(agreed([report(1, 2), report(2, 2)]), 2)

    def test_a_new_store_has_no_region_yet(self) -> None:
        self.assertEqual(agreed([*(report(store, 2) for store in MEMBERS), report(4)]), 2)

    def test_each_region_needs_a_leader(self) -> None:
        self.assertEqual(agreed([report(store, 2, 1) for store in MEMBERS]), 2)
        self.assertEqual(agreed([report(store, 2, 0) for store in MEMBERS]), 0)

    def test_a_store_with_many_regions_lists_only_the_first(self) -> None:
        reports = [report(store, 2, 1, 3) for store in MEMBERS]
        del reports[0]["regions"][2]
        self.assertEqual(agreed(reports), 2)
        self.assertEqual(role(reports[0]), "leads 1 of 3")
        reports[0]["store"]["regions"] = 2  # Now store 1 should have region 3, but does not.
        self.assertEqual(agreed(reports), 0)

    def test_the_role_of_a_store_with_several_regions(self) -> None:
        self.assertEqual(role(report(1, 2)), "follower")
        self.assertEqual(role(report(1, 1, 2, 1)), "leads 2 of 3")

    def test_a_store_without_regions_is_not_silent(self) -> None:
        self.assertEqual(role({"store": {"answers": True}, "regions": []}), "no region")
        self.assertEqual(role({"store": {"answers": False}, "regions": []}), "")
        self.assertEqual(role(None), "")
