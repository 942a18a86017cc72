"""Judges from the servers' answers to GET /status whether the cluster is healthy."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence

from ..cluster.leader import regions

# A region has this many peers, or one more while it moves to another store.
PEERS_MIN = 3

# A peer under load counts as caught up if it has at most this many unapplied entries.
LAG_MAX = 500


def peers_by_region(reports: Iterable[dict | None]) -> dict[int, dict[int, dict]]:
    """Returns the reports on the peers of each region, by the id of their store."""
    found: dict[int, dict[int, dict]] = {}
    for report in reports:
        for peer in regions(report):
            assert report is not None
            found.setdefault(peer["id"], {})[report["store"]["id"]] = peer
    return found


def leader_of(peers: Mapping[int, dict]) -> dict | None:
    """Returns the report of a region's leader, or None.

    A store that was cut off may still claim to lead in an older term. The newest term counts.
    """
    claims = [peer for peer in peers.values() if peer["role"] == "leader"]
    return max(claims, key=lambda peer: peer["term"], default=None)


def leading_stores(reports: Iterable[dict | None]) -> set[int]:
    """Returns the ids of the stores that lead a region."""
    leaders = map(leader_of, peers_by_region(reports).values())
    return {leader["leader_store"] for leader in leaders if leader}


def missing_leader(reports: Iterable[dict | None]) -> str:
    """Returns which region has no leader that its peers in `reports` follow, or ""."""
    found = peers_by_region(reports)
    for region, peers in found.items():
        leader = leader_of(peers)
        if not leader:
            return f"region {region} has no leader"
        for member in leader["peers"]:
            peer = peers.get(member["store_id"], leader)
            if peer["leader_store"] != leader["leader_store"]:
                return f"store {member['store_id']} does not follow the leader of region {region}"
    return "" if found else "no store has a region"


def what_is_missing(
    reports: Sequence[dict | None], names: Iterable[str], peers_min: int = PEERS_MIN
) -> str:
    """Returns why the cluster is not healthy, such as a peer that lags, or "".

    The schedulers keep their data in a cluster of their own, with one region.
    """
    for name, report in zip(names, reports):
        if not report or not report.get("serving"):
            return f"{name} does not serve"
        if trouble := report["store"]["error"] or report["store"]["refuses_writes"]:
            return f"{name}: {trouble}"
    if trouble := missing_leader(reports):
        return trouble
    for region, peers in peers_by_region(reports).items():
        if trouble := missing_peer(peers, peers_min):
            return f"region {region}: {trouble}"
    return ""


def missing_peer(peers: Mapping[int, dict], peers_min: int) -> str:
    """Returns which peer a region lacks, or "". REQUIRES: the region has a leader."""
    leader = leader_of(peers)
    assert leader is not None
    if len(leader["peers"]) < peers_min:
        return f"it has only {len(leader['peers'])} peers"
    for member in leader["peers"]:
        store = member["store_id"]
        # The store may still have an older peer, which the region has removed.
        if store not in peers or member not in peers[store]["peers"]:
            return f"store {store} has no peer yet"
        if peers[store]["rejoining"]:
            return f"store {store} is rejoining: {peers[store]['rejoining']}"
        lag = leader["committed"] - peers[store]["applied"]
        if lag > LAG_MAX:
            return f"store {store} is {lag} entries behind"
    return ""


def removed_peer(reports: Iterable[dict | None]) -> str:
    """Returns which store still has a peer that its region has removed, or "".

    REQUIRES: all regions have a leader.
    """
    for region, peers in peers_by_region(reports).items():
        leader = leader_of(peers)
        assert leader is not None
        members = [member["store_id"] for member in leader["peers"]]
        for store in peers:
            if store not in members:
                return f"store {store} still has its removed peer of region {region}"
    return ""


def leading_schedulers(reports: Iterable[dict | None]) -> set[int]:
    """Returns the ids of the schedulers that say that they lead."""
    return {r["store"]["id"] for r in reports if r and r.get("scheduler", {}).get("leads")}


def unknown_regions(stores: Iterable[dict], regions: int) -> str:
    """Returns how many regions the scheduler does not know, or "".

    `stores` has the objects of `tinykv-ctl --json store list`, and `regions` is the right number.
    """
    known = 0
    for store in stores:
        if "error" in store:
            return f"tinykv-ctl store list: {store['error']}"
        known += store["leaders"]  # The scheduler counts each region that it knows at its leader.
    return "" if known == regions else f"the scheduler knows {known} regions instead of {regions}"


def lost_store(stores: Iterable[dict], running: set[int]) -> str:
    """Returns which store the scheduler has not removed although its disk was lost, or "".

    `stores` is the same as above, and `running` has the ids of all stores that are not lost.
    """
    for store in stores:
        if store.get("store") not in running:
            return f"the cluster still has store {store.get('store')}, whose disk was lost"
    return ""


def log_entries(report: dict | None) -> int:
    """Returns the number of entries in the longest log of a store."""
    return max((r["last_index"] + 1 - r["first_index"] for r in regions(report)), default=0)
