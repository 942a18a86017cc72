"""Waits until the stores of a cluster with a scheduler have all copies of its regions."""

import json
import time
from collections import Counter
from collections.abc import Sequence
from typing import Any

from ..console import Step, warn
from ..process import capture
from . import address as addresses, leader, server
from .state import Cluster

SECONDS_MAX = 60.0
# Stores report to the scheduler only every ten seconds, and each look starts a program.
LIST_POLL_SECONDS = 0.5


def fewest(reports: Sequence[dict[str, Any] | None], wanted: int) -> int:
    """Returns the smallest number of copies of a region in these answers to GET /status.

    A copy counts if it has data and knows `wanted` members, because only then it can take over.
    """
    copies: Counter[int] = Counter()
    last = leader.last_common(reports)
    for report in reports:
        for region in leader.regions(report):
            if region["id"] <= last:
                is_ready = region.get("applied", 0) > 0 and len(region.get("peers", [])) >= wanted
                copies[region["id"]] += is_ready
    return min(copies.values(), default=0)


def replicas(cluster: Cluster) -> int:
    """Returns the number of copies that the leading scheduler wants, or 0 if none says it."""
    for member in cluster.schedulers:
        where = addresses.parse(member.status_address, "status address").reachable
        answer = server.ask_json(where, "GET", "/cluster", flags=member.flags) or {}
        if found := answer.get("cluster", {}).get("replicas"):
            return int(found)
    return 0


def listed_stores(client: Sequence[str]) -> int | None:
    """Returns how many stores have a region according to `store list`, or None if that fails."""
    try:
        status, output = capture([*client, "--json", "store", "list"])
        if status == 0:
            return sum(json.loads(line)["regions"] > 0 for line in output.splitlines())
    except (OSError, ValueError) as error:
        output = str(error)
    warn(f"cannot check the copies with tinykv-ctl store list: {output}")
    return None


def wait_for(cluster: Cluster, client: Sequence[str]) -> None:
    """Returns when every region has its copies, and the scheduler knows it.

    `client` is tinykv-ctl with the flags for this cluster. If it is empty, only the stores are
    asked. After SECONDS_MAX, this only warns.
    """
    deadline = time.monotonic() + SECONDS_MAX
    with Step("copying the regions") as step:
        while True:
            wanted = min(replicas(cluster), len(cluster.stores))
            found = fewest([server.ask_member(member) for member in cluster.stores], wanted)
            if 0 < wanted <= found or time.monotonic() > deadline:
                break
            time.sleep(server.POLL_SECONDS)
        while client and 0 < wanted <= found and (listed := listed_stores(client)) is not None:
            if listed >= wanted:
                break
            if time.monotonic() > deadline:
                found = listed
            step.progress("the stores report to the scheduler")
            time.sleep(LIST_POLL_SECONDS)
        step.result("1 copy" if found == 1 else f"{found} copies")
    if not 0 < wanted <= found:
        warn("some regions lack copies, so the cluster cannot lose a store yet; see its dashboard")
