"""Holds the servers, their network and the load of a soak, and watches them."""

from __future__ import annotations

import random
import threading
import time
from dataclasses import dataclass, field

from ..cluster.leader import regions
from .cluster import WHOLE_SECONDS_MAX, Cluster, Report
from .ctl import Ctl
from .disk import OwnDisk
from .health import (
    leading_stores,
    log_entries,
    lost_store,
    missing_leader,
    peers_by_region,
    removed_peer,
    unknown_regions,
)
from .load import Load
from .network import Network
from .regions import RegionChanges
from .servers import Server

# The longest time to wait until a fault has taken effect. A fault can delay a write, so
# REST_SECONDS in run.py must exceed it.
FELT_SECONDS_MAX = 60.0

# The shortest duration of a fault. It exceeds two election timeouts, so each store that loses its
# leader starts an election.
HOLD_SECONDS_MIN = 2.5

SAMPLE_SECONDS = 3.0


# If a sleeping thread wakes up this late, the whole machine was asleep or paused, not just busy.
STANDSTILL_SECONDS_MIN = 3.0


@dataclass(frozen=True)
class Sample:
    """The state of a server at a point in time. `starts` distinguishes its processes."""

    at: float
    server: str
    starts: int
    memory_bytes: int
    disk_bytes: int
    log_entries: int | None  # None if the server does not report it.


class Standstill:
    """Notices when the whole machine sleeps or is paused. Calls may then fail without a fault."""

    def __init__(self) -> None:
        self.seconds = 0.0
        threading.Thread(target=self._watch, daemon=True).start()

    def _watch(self) -> None:
        before = time.monotonic()
        while True:
            time.sleep(STANDSTILL_SECONDS_MIN / 4)
            now = time.monotonic()
            if now - before > STANDSTILL_SECONDS_MIN:
                self.seconds += now - before
            before = now


@dataclass
class Arena(Cluster):
    """A cluster with its network, under the load of tinykv-soak-load."""

    network: Network
    load: Load
    workers: int
    random: random.Random
    # After a fault has taken effect, it lasts for HOLD_SECONDS_MIN plus a random time. This is the
    # longest random time.
    hold_seconds_max: float = 0.0
    own_disk: OwnDisk | None = None  # The disk of a store that can be filled.
    ctl: Ctl | None = None  # None if there are no schedulers, like `changes`.
    changes: RegionChanges | None = None
    standstill: Standstill = field(default_factory=Standstill)
    samples: list[Sample] = field(default_factory=list)
    scheduler_disks: dict[int, OwnDisk] = field(default_factory=dict)  # It may be empty.

    def ids(self) -> set[int]:
        """Returns the ids of all stores in the cluster."""
        return {store.id for store in self.stores.values() if store.id}

    def listed_regions(self) -> list[dict]:
        """Returns the objects of `tinykv-ctl --json region list`, or none without schedulers."""
        found: list[dict] = []

        def missing() -> str:
            assert self.ctl is not None
            found[:] = [line for line in self.ctl("region", "list") if "region" in line]
            return "" if found else "tinykv-ctl lists no region"

        if self.ctl:
            self.wait_until(missing, FELT_SECONDS_MAX)
        return found

    def leader(self) -> int:
        """Waits until all stores work, and returns one that leads a region."""
        ids = leading_stores(self.wait_whole())
        return self.random.choice([n for n, store in self.stores.items() if store.id in ids])

    def followers(self) -> list[int]:
        """Returns all stores except a leader. If there are several regions, they lead others."""
        return self.others(self.leader())

    def others(self, store: int) -> list[int]:
        """Returns all stores except one."""
        return [number for number in self.stores if number != store]

    def check(self) -> None:
        """Checks the servers and the load, and takes a sample from time to time."""
        self.load.check()
        if self.changes:
            self.changes.check()
        super().check()
        last = self.samples[-1].at if self.samples else -SAMPLE_SECONDS
        if self.now() - last >= SAMPLE_SECONDS:
            self.samples += [self._sample(server) for server in self.servers if server.pid]

    def _sample(self, server: Server) -> Sample:
        report = server.report()
        return Sample(
            at=self.now(),
            server=server.name,
            starts=server.starts,
            memory_bytes=server.memory_bytes(),
            disk_bytes=server.disk_bytes(),
            log_entries=log_entries(report) if regions(report) else None,
        )

    def _missing_in(self, reports: list[Report]) -> str:
        """Also requires that the scheduler knows all regions that the stores have reported."""
        if (trouble := super()._missing_in(reports)) or self.ctl is None:
            return trouble
        return unknown_regions(self.ctl("store", "list"), len(peers_by_region(reports)))

    def wait_dashboard(self, is_available: bool) -> None:
        """Waits until the scheduler's dashboard agrees with what the clients have seen."""

        def missing() -> str:
            views = [view for one in self.schedulers.values() if (view := one.cluster())]
            if views and all((view["unavailable"] == 0) == is_available for view in views):
                return ""
            return f"calls {'succeed' if is_available else 'fail'}, but the dashboard disagrees"

        if self.schedulers:
            self.wait_until(missing, FELT_SECONDS_MAX)

    def wait_leaders_without(self, lost: int) -> None:
        """Waits until the other stores have elected a leader for each region."""
        others = self.others(lost)
        self.wait_until(lambda: missing_leader(self.reports(others)), FELT_SECONDS_MAX)

    def end_changes(self) -> None:
        """Ends the changes of regions. Waits until they are completed, and lost stores are gone."""
        if self.changes is None or self.ctl is None:
            return
        self.wait_until(self.changes.missing, FELT_SECONDS_MAX)
        self.changes.stop()
        self.wait_until(lambda: removed_peer(self.wait_whole()), WHOLE_SECONDS_MAX)
        ctl = self.ctl
        self.wait_until(lambda: lost_store(ctl("store", "list"), self.ids()), FELT_SECONDS_MAX)

    def merges(self) -> int:
        """Returns how often two regions have merged."""
        return len({region for one in self.stores.values() for region in one.merged_regions()})

    def wait_merge(self) -> None:
        """Waits until any regions have merged. Busy ones may not, so stop the load first."""
        self.wait_until(lambda: "" if self.merges() else "no regions merge", WHOLE_SECONDS_MAX)

    def wait_answers(self) -> None:
        """Waits until the cluster has answered requests that started after this call.

        These are writes and, if there are schedulers, requests for timestamps.
        """
        # This many answers may belong to earlier requests. A scheduler that does not lead gives no
        # timestamps, and the one that leads answers at once.
        earlier = {"written": self.workers, "timestamps": len(self.schedulers)}
        begin = self.load.counts()

        def missing() -> str:
            counts = self.load.counts()
            for what, count in earlier.items():
                if count and counts[what] <= begin[what] + count:
                    return f"the load still waits for answers; {what}: {counts[what]}"
            return ""

        self.wait_until(missing, FELT_SECONDS_MAX)

    def read_all(self) -> dict:
        """Lets the load read and check all keys. Returns its result."""
        events: list[dict] = []

        def missing() -> str:
            events.append(self.load.read_all())
            return events[-1]["error"]

        self.wait_until(missing, WHOLE_SECONDS_MAX)
        return events[-1]

    def hold(self) -> None:
        """Lets a fault last for some more time."""
        self.run_for(HOLD_SECONDS_MIN + self.random.uniform(0, self.hold_seconds_max))
