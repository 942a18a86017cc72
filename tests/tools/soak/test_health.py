"""Tests how ./tinykv soak judges the health of a cluster."""

from __future__ import annotations

import unittest

from tinykv.soak.health import leading_schedulers, leading_stores, log_entries, lost_store
from tinykv.soak.health import missing_leader, removed_peer, unknown_regions, what_is_missing


def peer(leads: int, store: int, region: int = 1, **more) -> dict:
    """Returns a store's report on a healthy peer, with some changes."""
    members = more.pop("members", (1, 2, 3))
    return {
        "id": region,
        "role": "leader" if store == leads else "follower",
        "leader_store": leads,
        "term": 3,
        "rejoining": "",
        "first_index": 11,
        "last_index": 110,
        "committed": 110,
        "applied": 110,
        "peers": [{"id": 10 * region + member, "store_id": member} for member in members],
        **more,
    }


def report(store: int, *peers: dict, **more) -> dict:
    """Returns the status of a healthy store, with some changes."""
    state = {"id": store, "error": "", "refuses_writes": "", **more}
    return {"serving": True, "store": state, "regions": list(peers)}


def cluster(leads: int, **more) -> list[dict]:
    """Returns the reports of three stores with one region. Store 3 has the changes."""
    return [report(1, peer(leads, 1)), report(2, peer(leads, 2)), report(3, peer(leads, 3, **more))]


class HealthTest(unittest.TestCase):
    def missing(self, *reports: dict | None) -> str:
        return what_is_missing(reports, [f"store-{n}" for n in range(1, 1 + len(reports))])

    def test_a_cluster_is_healthy_if_all_regions_are(self) -> None:
        self.assertEqual(self.missing(*cluster(2)), "")
        # Region 2 is on other stores and has another leader.
        moved = [peer(4, store, region=2, members=(2, 3, 4)) for store in (2, 3, 4)]
        first = cluster(2)
        first[1]["regions"].append(moved[0])
        first[2]["regions"].append(moved[1])
        self.assertEqual(self.missing(*first, report(4, moved[2])), "")
        self.assertEqual(leading_stores([*first, report(4, moved[2])]), {2, 4})
        self.assertEqual(self.missing(*first, report(4)), "region 2 has no leader")

    def test_a_store_that_does_not_work_is_named(self) -> None:
        first, second, third = cluster(2)
        self.assertEqual(self.missing(None, second, third), "store-1 does not serve")
        silent = first | {"serving": False}
        self.assertEqual(self.missing(silent, second, third), "store-1 does not serve")
        broken = report(1, peer(2, 1), error="EIO")
        self.assertEqual(self.missing(broken, second, third), "store-1: EIO")
        full = report(1, peer(2, 1), refuses_writes="full")
        self.assertEqual(self.missing(full, second, third), "store-1: full")

    def test_a_peer_that_is_not_ready_is_named(self) -> None:
        for change, why in {
            "leader_store": "store 3 does not follow the leader of region 1",
            "rejoining": "region 1: store 3 is rejoining: 9",
            "applied": "region 1: store 3 is 4991 entries behind",
        }.items():
            reports = cluster(2, **{change: 9})
            reports[1]["regions"][0]["committed"] = 5000
            for healthy in (0, 1):
                reports[healthy]["regions"][0]["applied"] = 5000
            self.assertEqual(self.missing(*reports), why)
        first, second, _ = cluster(2)
        removed = report(3, peer(2, 3))
        removed["regions"][0]["peers"] = [{"id": 7, "store_id": 3}]
        for third in (report(3), removed):
            found = self.missing(first, second, third)
            self.assertEqual(found, "region 1: store 3 has no peer yet")

    def test_a_region_needs_three_peers(self) -> None:
        two = [report(store, peer(1, store, members=(1, 2))) for store in (1, 2)]
        self.assertEqual(self.missing(*two), "region 1: it has only 2 peers")

    def test_the_newest_leader_counts(self) -> None:
        reports = cluster(2)
        reports[0]["regions"] = [peer(1, 1, term=2)]
        self.assertEqual(leading_stores(reports), {2})
        self.assertEqual(missing_leader(reports), "store 1 does not follow the leader of region 1")
        self.assertEqual(missing_leader(reports[1:]), "")
        self.assertEqual(missing_leader(reports[:1]), "")
        self.assertEqual(missing_leader([reports[2]]), "region 1 has no leader")
        self.assertEqual(missing_leader([report(1)]), "no store has a region")

    def test_a_removed_peer_must_disappear(self) -> None:
        reports = cluster(2)
        self.assertEqual(removed_peer(reports), "")
        removed = report(4, peer(0, 4))
        self.assertEqual(
            removed_peer([*reports, removed]), "store 4 still has its removed peer of region 1"
        )
        self.assertEqual(self.missing(*reports, removed), "")

    def test_one_scheduler_leads(self) -> None:
        leads = report(2) | {"scheduler": {"leads": True}}
        follows = report(3) | {"scheduler": {"leads": False}}
        self.assertEqual(leading_schedulers([None, leads, follows, report(4)]), {2})

    def test_the_scheduler_must_know_all_regions(self) -> None:
        stores = [{"store": 1000, "leaders": 2}, {"store": 1001, "leaders": 1}]
        self.assertEqual(unknown_regions(stores, 3), "")
        self.assertEqual(unknown_regions(stores, 4), "the scheduler knows 3 regions instead of 4")
        self.assertIn("no leader", unknown_regions([{"error": "there is no leader"}], 0))

    def test_lost_stores_must_be_removed(self) -> None:
        stores = [{"store": 1000}, {"store": 1001}]
        self.assertEqual(lost_store(stores, {1000, 1001, 1002}), "")
        self.assertIn("still has store 1001", lost_store(stores, {1000}))

    def test_the_longest_log_counts(self) -> None:
        self.assertEqual(log_entries(report(1, peer(1, 1), peer(1, 1, last_index=310))), 300)
        self.assertEqual(log_entries(None), 0)
