"""Starts the systems of each row, and measures them in turn."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from contextlib import AbstractContextManager, ExitStack, nullcontext
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path

from tinykv.cluster import plans
from tinykv.console import Step, say

from ...clients.arena import Arena
from ...harness import pids_of, temporary_folder
from .. import scale, transactions
from . import peers, syncs
from .job import (
    CLIENT_ROWS,
    FIRST_LOAD,
    OLDER,
    OURS,
    PEERS,
    POSTGRES,
    REGION_ROWS,
    REGIONS,
    ROWS,
    SERIALIZABLE_ROWS,
    SLOW_SYNC_ROWS,
    SNAPSHOT,
    Job,
    Result,
    Sample,
)
from .subjects import Accounts, AtSnapshotLevel, Generated, Subject, Transfers

LOADS = 10
LOAD_FLAGS = ("--memory-bytes", "400MiB")  # The data must outgrow the memory.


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


def default_cluster(programs: Path, folder: Path, stack: ExitStack) -> Arena:
    """Starts a cluster, and waits for its format level, which decides how it commits."""
    arena = Arena(programs, "txn", folder, stack)
    arena.wait_until_settled()
    return arena


def warehouse_boundaries(warehouses: int) -> list[str]:
    """Returns the keys that divide app-bench's OrdersByWarehouse() into up to REGIONS parts."""
    firsts = {1 + part * warehouses // REGIONS for part in range(REGIONS)}
    return [f"{0x4000 + warehouse:x}" for warehouse in sorted(firsts)[1:]]


@dataclass(frozen=True)
class Rounds:
    """Measures the rows of a job in the network of this process."""

    job: Job
    state: Path  # The data is in temporary folders below it.
    delay_ms: int = 0
    relay: Sequence[int] = ()  # has the process that delays the packets, if there is one

    def run(self) -> list[Result]:
        """Returns the results of all rows. Leaves no server and no data."""
        results = []
        for names, measure in (
            (("row", "rows", "orders"), self._clusters),
            (tuple(SERIALIZABLE_ROWS), self._clusters),
            (("transfer", "accounts"), self._versions),
            (("scan",), self._single_servers),
            (("loads",), self._loads),
            (tuple(CLIENT_ROWS), self._clusters),
            (tuple(REGION_ROWS), self._clusters),
            (tuple(SLOW_SYNC_ROWS), self._slow_syncs),
        ):
            if wanted := [name for name in names if name in self.job.rows]:
                with ExitStack() as stack:
                    folder = temporary_folder(self.state, stack)
                    sync_ms = syncs.sync_ms(folder)
                    found = measure(wanted, folder, stack)
                    results += [replace(one, sync_ms=one.sync_ms or sync_ms) for one in found]
        return results

    def _clusters(
        self,
        names: list[str],
        folder: Path,
        stack: ExitStack,
        environment: Callable[[str], AbstractContextManager[object]] = nullcontext,
    ) -> list[Result]:
        job = self.job
        compared = ROWS[names[0]].targets
        with Step(f"starting {OURS}"), environment(OURS):
            arena = default_cluster(job.programs, folder, stack)
            if names[0] in REGION_ROWS:
                for key in warehouse_boundaries(job.warehouses):
                    arena.split(key)
            servers = peers.Servers([one.address for one in arena.stores], pids_of(arena.servers))
            subjects = {OURS: Generated(job, OURS, servers, folder, stack)}
        for peer in (peer for peer in PEERS if peer in job.others and peer in compared):
            with Step(f"starting {peer}"), environment(peer):
                servers = peers.start(peer, job.others[peer], folder, stack, job.clients_max)
                subjects[peer] = Generated(job, peer, servers, folder, stack)
        measured: dict[str, Subject] = dict(subjects)
        if names[0] in SERIALIZABLE_ROWS:
            for subject in subjects.values():
                subject.set_serializable(True)
            measured[SNAPSHOT] = AtSnapshotLevel(subjects[OURS])
        return self._rows(names, measured, lambda: len(arena.ctl.regions()))

    def _slow_syncs(self, names: list[str], folder: Path, stack: ExitStack) -> list[Result]:
        slow = syncs.SlowSyncs(folder)
        sync_ms = syncs.sync_ms(folder, slow.library)
        results = self._clusters(names, folder, stack, slow.preloaded)
        for system in results[0].samples:
            # Two servers sync each commit, and only commits of different clients share a sync.
            samples = [sample for result in results for sample in result.samples[system]]
            turns = self.job.seconds * sum(one.ops_per_second / one.clients for one in samples)
            say(f"{system} has made {slow.check(system, 2 * int(turns)):,} slow syncs")
        return [replace(result, sync_ms=sync_ms) for result in results]

    def _versions(self, names: list[str], folder: Path, stack: ExitStack) -> list[Result]:
        builds = {OURS: self.job.programs}
        if OLDER in self.job.others:
            builds[OLDER] = self.job.others[OLDER]
        arenas = {}
        for build, programs in builds.items():
            with Step(f"starting {build}"):
                arenas[build] = default_cluster(programs, folder / build, stack)

        def subject(name: str, build: str) -> Subject:
            if name == "accounts":
                return Accounts(self.job, arenas[build])
            return Transfers(arenas[build], stack)

        results = []
        for name in names:
            subjects = {build: subject(name, build) for build in builds}
            results += self._rows([name], subjects, lambda: len(arenas[OURS].ctl.regions()))
        return results

    def _single_servers(self, names: list[str], folder: Path, stack: ExitStack) -> list[Result]:
        job = self.job
        store = transactions.start_one_store(job.programs / plans.SERVERS[4], folder, stack)
        servers = peers.Servers([str(store.address)], list(store.pids))
        subjects = {OURS: Generated(job, OURS, servers, folder, stack)}
        if program := job.others.get(POSTGRES):
            with Step(f"starting one server of {POSTGRES}"):
                servers = peers.start_postgres(program, folder, stack, job.clients_max, 1)
                subjects[POSTGRES] = Generated(job, POSTGRES, servers, folder, stack)
        return self._rows(names, subjects, lambda: 1)

    def _loads(self, names: list[str], folder: Path, _stack: ExitStack) -> list[Result]:
        server = self.job.programs / plans.SERVERS[4]
        loads = scale.measure_loads(server, folder, LOAD_FLAGS, LOADS, self.job.records)
        say(scale.loads_table(loads))
        rates = [load.records_per_second for load in loads]
        samples = {OURS: [Sample(1, min(rates))], FIRST_LOAD: [Sample(1, rates[0])]}
        return [Result(names[0], self.delay_ms, samples, loads[-1].regions)]

    def _rows(
        self, names: list[str], subjects: Mapping[str, Subject], regions: Callable[[], int]
    ) -> list[Result]:
        """Loads the data of each workload, measures its rows, and checks the data."""
        results = []
        for workload in dict.fromkeys(ROWS[name].workload for name in names):
            own = [name for name in names if ROWS[name].workload == workload]
            with Step(f"loading the data of {own[0]}"):
                for subject in subjects.values():
                    subject.load(workload)
            for name in own:
                with Step(f"measuring {name}") as step:
                    samples = self._samples(name, subjects)
                    rates = {key: own[-1].ops_per_second for key, own in samples.items()}
                    step.result(", ".join(f"{key} {rate:,.0f}/s" for key, rate in rates.items()))
                results.append(Result(name, self.delay_ms, samples, regions()))
            with Step(f"checking the data of {own[0]}") as step:
                for subject in subjects.values():
                    subject.check(workload)
                step.result("consistent")
        return results

    def _samples(self, name: str, subjects: Mapping[str, Subject]) -> dict[str, list[Sample]]:
        row, job = ROWS[name], self.job
        ladder = (job.concurrency,) if job.concurrency and len(row.clients) > 1 else row.clients
        for subject in subjects.values():
            subject.choose(row)

        def rate(subject: Subject, clients: int) -> float:
            return subject.measure(row.workload, clients, job.seconds / 2, ()).ops_per_second

        best = {
            key: best_clients(ladder, job.clients_max, partial(rate, subject))
            for key, subject in subjects.items()
        }
        samples: dict[str, list[Sample]] = {key: [] for key in subjects}
        for _ in range(job.rounds):
            for key, one in subjects.items():
                samples[key].append(one.measure(row.workload, best[key], job.seconds, self.relay))
        return samples
