"""Plans the servers of a soak."""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path

from ..cluster import group, plans, scheduled
from ..cluster.server import Plan
from . import disk
from .network import Network

# The stores of each stage. From stage 3 on, a region can move, so there is one more than its peers.
STORES = {2: (1, 2, 3), 3: (1, 2, 3, 4), 4: (1, 2, 3, 4)}
SCHEDULERS = {2: (), 3: (1, 2, 3), 4: (1, 2, 3)}

# These limits are small, so that flushes and compactions of tables and logs are frequent. A run of
# minutes then shows as much as a run of hours with the defaults.
MEMTABLE_BYTES = 4 << 20
BLOCK_CACHE_BYTES = 16 << 20
LOG_ENTRIES_MAX = 2000
# The load reads snapshots that are up to half as old (load_generator/bank.cc).
KEEP_VERSIONS_SECONDS = 60

# The scheduler replaces the peers of a store that has been silent for this time. The servers accept
# no shorter one.
STORE_DOWN_TIME_MAX = "30s"
# Regions merge soon after their split, so merges meet the faults.
MERGE_DELAY = "5s"


def scheduler_host(number: int) -> int:
    """Returns the host of a scheduler. Each store is on the host with its own number.

    No store shares a host with a scheduler, so that each fault breaks exactly one of them.
    """
    return max(STORES[3]) + number


def hosts(stage: int) -> list[int]:
    """Returns the hosts of all servers."""
    return [*STORES[stage], *map(scheduler_host, SCHEDULERS[stage])]


@dataclass(frozen=True)
class Plans:
    """Creates the plans for the servers of a stage. `programs` is the folder of their programs."""

    stage: int
    programs: Path
    logs: Path
    network: Network

    def store(self, number: int, place: Path) -> Plan:
        """Returns the plan for a store with its data in `place`."""
        program = self.programs / plans.SERVERS[self.stage]
        if numbers := SCHEDULERS[self.stage]:
            schedulers = [str(self.network.listen(scheduler_host(n))) for n in numbers]
            flags = {"--cluster.scheduler": ",".join(schedulers)}
        else:
            flags = self._members(number, {n: n for n in STORES[self.stage]})
        return self._plan("store", number, number, program, place, flags)

    def scheduler(self, number: int, place: Path | None = None) -> Plan:
        """Returns the plan for a scheduler with its data in `place`, or beside the logs."""
        numbers = SCHEDULERS[self.stage]
        flags = self._members(number, {n: scheduler_host(n) for n in numbers})
        flags["--scheduler.max-store-down-time"] = STORE_DOWN_TIME_MAX
        flags["--scheduler.merge-delay"] = MERGE_DELAY
        program = self.programs / scheduled.PROGRAM
        host = scheduler_host(number)
        return self._plan("scheduler", number, host, program, place or self.logs, flags)

    def _members(self, number: int, members: dict[int, int]) -> dict[str, str]:
        """Returns the flags of a server that knows its group. `members` has the hosts of all."""
        host = members[number]
        places = [f"{n}={self.network.seen_from(host, other)}" for n, other in members.items()]
        return {
            "--cluster.id": "1",  # load_generator/timestamp_probe.h has the same number.
            "--cluster.store-id": str(number),
            "--cluster.stores": ",".join(places),
        }

    def _plan(
        self, role: str, number: int, host: int, program: Path, place: Path, flags: dict[str, str]
    ) -> Plan:
        status = self.network.status(host)
        flags = {
            "--data": str(place / f"{role}-{number}"),
            "--listen": str(self.network.listen(host)),
            "--status-listen": str(status),
            "--engine.memtable-bytes": str(MEMTABLE_BYTES),
            "--engine.block-cache-bytes": str(BLOCK_CACHE_BYTES),
            "--raft.log-entries-max": str(LOG_ENTRIES_MAX),
            "--raft.disk-reserve": str(disk.RESERVE_BYTES),
            "--txn.keep-versions": f"{KEEP_VERSIONS_SECONDS}s",
            "--shutdown-patience": "5s",
            "--insecure": "true",  # The network exists only on this machine.
            **flags,
        }
        log = self.logs / f"{role}-{number}.log"
        prefix = self.network.prefix(host)
        return Plan(program, group.words(flags), status, log, number, prefix=prefix, role=role)
