"""Starts the systems of each row, and measures them in turn."""

import itertools
import math
import statistics
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager, ExitStack, contextmanager, nullcontext
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path

from tinykv.cluster import plans
from tinykv.console import Step, say

from tests.clients.arena import Arena
from tests.harness import NODES, Cluster, pids_of, temporary_folder
from . import peers, report, syncs
from .job import (
    LEADER_ROWS,
    OLDER,
    OURS,
    PEERS,
    PLAIN,
    POSTGRES,
    RAW,
    RAW_ROWS,
    REGION_ROWS,
    REGIONS,
    ROWS,
    SERIALIZABLE_ROWS,
    SLOW_SYNC_ROWS,
    SNAPSHOT,
    TABLE_ROWS,
    TLS_ROWS,
    UNSPLIT,
    Job,
    Result,
    Sample,
)
from .subjects import Subject

# The orders outgrow a region in a row's time. A split would change what its rounds measure.
LARGE_REGIONS = ("--cluster.region-bytes", "16GiB")
# A row can take longer than the scheduler waits before it merges small regions.
NO_MERGES = ("--scheduler.merge-region-bytes", "0")
NO_SPLITS_BY_LOAD = ("--cluster.region-requests", "0")
# The stock, the orders and their lines begin at these keys of app-bench's Orders().
TABLE_BOUNDARIES = ("05", "06", "08")
# Without --rounds, a row runs until each ratio is known to within this fraction.
PRECISION = 0.05
ROUNDS_MIN, ROUNDS_MAX = 12, 120
SLOW_SYNCS_PER_ROUND = 30  # at least


def best_clients(ladder: Sequence[int], most: int, rate: Callable[[int], float]) -> int:
    """Tries each number of clients, and then half and twice the best. Returns the fastest."""
    steps = sorted({min(clients, most) for clients in ladder})
    if len(steps) == 1:
        return steps[0]
    rates = {clients: rate(clients) for clients in steps}
    best = max(rates, key=rates.__getitem__)
    for clients in (max(1, best // 2), min(2 * best, most)):
        if clients not in rates:
            rates[clients] = rate(clients)
    return max(rates, key=rates.__getitem__)


def turns(result: Result, rounds: int | None) -> Iterator[str]:
    """Yields the system that is measured next. The caller adds each sample to `result`.

    The order changes in each round, because a system slows down the next one. If `rounds` is None,
    the last round is the first one after which the result is precise, and all orders have run
    equally often.
    """
    orders = itertools.cycle(itertools.permutations(result.samples))
    for done, order in enumerate(itertools.islice(orders, rounds or ROUNDS_MAX)):
        may_end = done >= ROUNDS_MIN and done % math.factorial(len(order)) == 0
        if rounds is None and may_end and is_precise(result):
            return
        yield from order


def is_precise(result: Result) -> bool:
    """Returns whether each ratio has a confidence interval that is within PRECISION of it."""
    return all(
        abs(end - line["ratio"]) <= PRECISION * line["ratio"]
        for line in report.lines_of(result)
        if "ratio" in line
        for end in line.get("ratio_interval", (math.inf,))
    )


def default_cluster(
    programs: Path, folder: Path, stack: ExitStack, *flags: str, tls: bool = False
) -> Arena:
    """Starts a cluster whose stores have `flags`. Waits until it has all copies and features."""
    arena = Arena(programs, "txn", folder, stack, tls, store_flags=flags, scheduler_flags=NO_MERGES)
    arena.wait_until_settled()
    return arena


def under_load(job: Job, cluster: Cluster, stack: ExitStack, system: str = OURS) -> Subject:
    """Starts the generator of a job for one of our clusters."""
    addresses = [store.address for store in cluster.stores]
    servers = peers.Servers(addresses, pids_of(cluster.servers), cluster)
    return Subject(job, system, servers, cluster.folder, stack)


def warehouse_boundaries(warehouses: int) -> list[str]:
    """Returns the keys that divide app-bench's OrdersByWarehouse() into up to REGIONS parts."""
    firsts = {1 + part * warehouses // REGIONS for part in range(REGIONS)}
    return [f"{0x4000 + warehouse:x}" for warehouse in sorted(firsts)[1:]]


@contextmanager
def leaders_spread(clusters: Mapping[str, Cluster]) -> Iterator[None]:
    """Waits until each store leads a region, and says afterwards whether this has changed."""

    def is_spread(cluster: Cluster) -> bool:
        return len({region["leader"] for region in cluster.ctl.regions()} - {0}) == NODES

    for cluster in clusters.values():
        cluster.ctl.until("each store leads a region", partial(is_spread, cluster))
    yield
    for build in (build for build, cluster in clusters.items() if not is_spread(cluster)):
        say(f"after the last round, a store of {build} leads no region")


@dataclass(frozen=True)
class Rounds:
    """Measures the rows of a job in the network of this process."""

    job: Job
    state: Path  # The data is in temporary folders below it.
    delay_ms: int = 0
    relay: Sequence[int] = ()  # has the process that delays the packets, if there is one

    def run(self) -> list[Result]:
        """Returns the results of all rows. Leaves no server and no data."""
        special = {"scan": self._single_servers} | dict.fromkeys(SLOW_SYNC_ROWS, self._slow_syncs)
        results = []
        # Each row gets new servers, so that its result does not depend on the other rows.
        for name in (name for name in ROWS if name in self.job.rows):
            with ExitStack() as stack:
                folder = temporary_folder(self.state, stack)
                sync_ms = syncs.sync_ms(folder)
                result = special.get(name, self._clusters)(name, folder, stack)
                results.append(replace(result, sync_ms=result.sync_ms or sync_ms))
        return results

    def _clusters(
        self, name: str, folder: Path, stack: ExitStack, slow: syncs.SlowSyncs | None = None
    ) -> Result:
        environment = slow.preloaded if slow else nullcontext
        job = replace(self.job, warehouses=ROWS[name].warehouses or self.job.warehouses)
        if name in RAW_ROWS:  # The generator of release 1.2.0 has no raw keys.
            job = replace(job, older_generator=None)
        arenas, subjects = {}, {}
        builds, flags = job.builds(), list(LARGE_REGIONS)
        boundaries = warehouse_boundaries(job.warehouses) if name in REGION_ROWS else []
        if name in TABLE_ROWS:
            builds[UNSPLIT], boundaries = job, list(TABLE_BOUNDARIES)
            flags += NO_SPLITS_BY_LOAD
        if name in LEADER_ROWS:
            boundaries = [f"{part * job.keys // NODES:016x}" for part in range(1, NODES)]
            flags += NO_SPLITS_BY_LOAD
        if name in TLS_ROWS:
            builds = {OURS: job, PLAIN: job}
        for build, own in builds.items():
            tls = name in TLS_ROWS and build != PLAIN
            with Step(f"starting {build}"), environment(build):
                arena = default_cluster(own.programs, folder / build, stack, *flags, tls=tls)
                for key in boundaries if build != UNSPLIT else ():
                    arena.split(key)
                arenas[build] = arena
                subjects[build] = under_load(own, arena, stack, RAW if name in RAW_ROWS else OURS)
        for peer in (peer for peer in PEERS if peer in job.others and peer in ROWS[name].against):
            with Step(f"starting {peer}"), environment(peer):
                servers = peers.start(peer, job.others[peer], folder, stack, job.clients_max)
                subjects[peer] = Subject(job, peer, servers, folder, stack)
        spread = leaders_spread(arenas if name in LEADER_ROWS else {})
        conditions = (spread, slow.slowed()) if slow else ()
        return self._row(name, subjects, lambda: len(arenas[OURS].ctl.regions()), *conditions)

    def _slow_syncs(self, name: str, folder: Path, stack: ExitStack) -> Result:
        slow = syncs.SlowSyncs(folder, ROWS[name].slow_sync_ms)
        sync_ms = syncs.sync_ms(folder, slow.library)
        result = self._clusters(name, folder, stack, slow)
        for system, samples in result.samples.items():
            # Two servers sync each commit, and only commits of different clients share a sync.
            commits = self.job.seconds * sum(one.ops_per_second / one.clients for one in samples)
            say(f"{system} has made {slow.check(system, 2 * int(commits)):,} slow syncs")
        return replace(result, sync_ms=sync_ms)

    def _single_servers(self, name: str, folder: Path, stack: ExitStack) -> Result:
        job, subjects = self.job, {}
        for build, own in job.builds().items():
            with Step(f"starting one store of {build}"):
                cluster = Cluster(own.programs, folder / build, stack)
                cluster.start_static(plans.SERVERS[4], count=1)
                subjects[build] = under_load(own, cluster, stack)
        if program := job.others.get(POSTGRES):
            with Step(f"starting one server of {POSTGRES}"):
                servers = peers.start_postgres(program, folder, stack, job.clients_max, 1)
                subjects[POSTGRES] = Subject(job, POSTGRES, servers, folder, stack)
        return self._row(name, subjects, lambda: 1)

    def _row(
        self,
        name: str,
        subjects: Mapping[str, Subject],
        regions: Callable[[], int],
        *conditions: AbstractContextManager[None],
    ) -> Result:
        """Loads the data of a row, measures it under some conditions, and checks the data."""
        workload = ROWS[name].workload
        with Step(f"loading the data of {name}"):
            for subject in subjects.values():
                subject.load(workload)
        with Step(f"measuring {name}") as step, ExitStack() as measuring:
            for condition in conditions:
                measuring.enter_context(condition)
            samples = self._samples(name, subjects)
            rates = {
                key: statistics.median(one.ops_per_second for one in own)
                for key, own in samples.items()
            }
            step.result(", ".join(f"{key} {rate:,.0f}/s" for key, rate in rates.items()))
        result = Result(name, self.delay_ms, samples, regions())
        with Step(f"checking the data of {name}") as step:
            for subject in subjects.values():
                subject.check(workload)
            step.result("consistent")
        return result

    def _samples(self, name: str, subjects: Mapping[str, Subject]) -> dict[str, list[Sample]]:
        row, job = ROWS[name], self.job
        seconds = max(job.seconds, SLOW_SYNCS_PER_ROUND * row.slow_sync_ms / 1000)
        ladder = (job.concurrency,) if job.concurrency and len(row.clients) > 1 else row.clients
        measures = {key: subject.measure for key, subject in subjects.items()}
        for subject in subjects.values():
            subject.choose(row)
        if name in SERIALIZABLE_ROWS:
            for subject in subjects.values():
                subject.set_serializable(True)
            measures[SNAPSHOT] = subjects[OURS].measure_at_snapshot_level

        def rate(key: str, clients: int) -> float:
            return measures[key](row.workload, clients, seconds, ()).ops_per_second

        # The costs of a commit depend on the clients and on the age of the data. So both builds
        # run at each step of our search, and get the same number of clients.
        def our_rate(clients: int) -> float:
            if OLDER in subjects:
                rate(OLDER, clients)
            return rate(OURS, clients)

        best = dict.fromkeys((OURS, OLDER), best_clients(ladder, job.clients_max, our_rate))
        for key in measures:
            if key not in best:
                best[key] = best_clients(ladder, job.clients_max, partial(rate, key))
        for key in measures if row.slow_sync_ms else ():
            rate(key, best[key])  # The servers must first adapt their limits to the slow disk.
        samples: dict[str, list[Sample]] = {key: [] for key in measures}
        for key in turns(Result(name, self.delay_ms, samples, regions=0), job.rounds):
            samples[key].append(measures[key](row.workload, best[key], seconds, self.relay))
        return samples
