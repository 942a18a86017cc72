"""Puts a load on one running system, and measures its speed and its processor time."""

import contextlib
import itertools
import time
from collections.abc import Callable, Sequence
from dataclasses import replace
from pathlib import Path

from tinykv.console import Failure

from tests.clients.driver import CallFailed, Driver
from tests.harness import WAIT_SECONDS_MAX, pids_of
from ..usage import seconds_by_family, switches_by_thread
from . import costs
from .job import Job, Row, Sample
from .peers import Servers

# With many clients, the first operations take long to end.
WARM_UP_MS = 200
CLIENTS_PER_WARM_UP_MS = 2
WARM_UP_SYNCS = 10  # if they are slow

INTERVALS_PER_SECOND = 100  # in the timeline of app-bench
PREPARE_POLL_SECONDS = 0.25
LOAD_SECONDS_MAX = 1200.0


class Subject:
    """A system under the load of app-bench."""

    def __init__(
        self, job: Job, system: str, servers: Servers, folder: Path, stack: contextlib.ExitStack
    ) -> None:
        """Starts the generator, and returns when the servers are ready."""
        sizes = [f"--rows={job.keys}", f"--warehouses={job.warehouses}"]
        self._command = [str(job.generator), "generate", system, *servers.addresses, *sizes]
        if servers.cluster:
            self._command += servers.cluster.ctl.flags  # They name the files for TLS.
        self._system = system
        self._log = folder / f"generator-{system}.log"
        self._stack = stack
        self._drivers = [self._start()]  # The first one also loads and checks the data.
        self._processes = 1
        self._warm_up_ms = WARM_UP_MS
        self._servers = servers.pids
        self._cluster = servers.cluster  # Its metrics count the costs.
        deadline = time.monotonic() + WAIT_SECONDS_MAX
        while (answer := self._ask("prepare")) != ["ready"]:
            if time.monotonic() > deadline:
                raise Failure(f"{system} is not ready: {' '.join(answer)}")
            time.sleep(PREPARE_POLL_SECONDS)

    def measure(self, workload: str, clients: int, seconds: float, relay: Sequence[int]) -> Sample:
        """Runs a workload. `relay` has the process that delays the packets, if there is one."""
        self._connect(clients)
        generators = [driver.pid for driver in self._drivers]
        groups = (generators, self._servers, relay)
        counts = self._counts()  # The servers' work for this is outside of the measured time.
        switches = switches_by_thread({*generators, *self._servers})
        before = seconds_by_family(itertools.chain(*groups))
        begin = time.monotonic()
        warm_up_ms = self._warm_up_ms + clients // CLIENTS_PER_WARM_UP_MS
        sample = self._run(warm_up_ms, workload, clients, seconds)
        elapsed = time.monotonic() - begin
        used = {pid: now - before[pid] for pid, now in seconds_by_family(before).items()}
        generator, servers, delay = (sum(used[pid] for pid in pids) / elapsed for pids in groups)
        switches = switches_by_thread({*generators, *self._servers}) - switches
        schedulers = pids_of(self._cluster.schedulers) if self._cluster else []
        times = costs.processor_us(
            clients=[used[pid] for pid in generators],
            schedulers=[used[pid] for pid in schedulers],
            servers=[used[pid] for pid in self._servers if pid not in schedulers],
        )
        counts = {name: now - counts.get(name, 0) for name, now in self._counts().items()}
        return replace(
            sample,
            generator_cores=generator,
            server_cores=servers,
            delay_cores=delay,
            totals={**sample.totals, **times, **counts, costs.SWITCHES: switches.total()},
        )

    def measure_at_snapshot_level(
        self, workload: str, clients: int, seconds: float, relay: Sequence[int]
    ) -> Sample:
        """Measures with snapshot isolation, and then returns to the serializable level."""
        self.set_serializable(False)
        sample = self.measure(workload, clients, seconds, relay)
        self.set_serializable(True)
        return sample

    def load(self, workload: str) -> None:
        """Writes the data that a workload needs."""
        self._ask("load", workload, seconds=LOAD_SECONDS_MAX)
        # In a database that has run for a while, reads go to tables. A single server lacks compact.
        if self._cluster and self._cluster.schedulers:
            self._cluster.ctl.insist("compact")

    def choose(self, row: Row) -> None:
        """Makes the clients of the next measurements behave as `row` says."""
        while len(self._drivers) < row.processes:
            self._drivers.append(self._start(f"--seed={len(self._drivers) + 1}"))
        self._ask_all(self._drivers, ("locking", int(row.locks)))
        self._processes = row.processes
        self._warm_up_ms = max(WARM_UP_MS, WARM_UP_SYNCS * row.slow_sync_ms)

    def check(self, workload: str) -> None:
        """Errors: Failure if the data is not what the commits of a workload must have left."""
        others = self._ask_all(self._drivers[1:], ("commits", workload))
        commits = sum(int(count) for [count] in others)
        self._ask("check", workload, commits, seconds=LOAD_SECONDS_MAX)

    def set_serializable(self, is_serializable: bool) -> None:
        """Chooses the level of the next measurements."""
        self._ask("serializable", int(is_serializable))

    def tolerate_refusals(self) -> None:
        """Lets runs count the operations that give up."""
        self._ask("tolerant")

    def measure_after(
        self,
        warm_up: float,
        workload: str,
        clients: int,
        seconds: float,
        meanwhile: Callable[[], object] = str,
    ) -> Sample:
        """Measures only the speed, after `warm_up` seconds. Calls `meanwhile` under the load."""
        self._connect(clients)
        return self._run(round(1000 * warm_up), workload, clients, seconds, meanwhile)

    def timeline(self) -> list[int]:
        """Returns the operations in each interval of the last measurement and its warm-up."""
        return list(map(int, self._ask("timeline")))

    def _start(self, *flags: str) -> Driver:
        driver = Driver([*self._command, *flags], self._log)
        self._stack.callback(driver.kill)
        driver.receive()
        return driver

    def _connect(self, clients: int) -> None:
        # Unused generators close their sessions, because PostgreSQL limits the connections.
        self._ask_all(self._drivers[self._processes :], ("clients", 0))
        for number, driver in enumerate(self._drivers[: self._processes]):
            self._ask_all([driver], ("clients", len(range(number, clients, self._processes))))

    def _counts(self) -> dict[str, float]:
        return costs.counts_of(self._cluster) if self._cluster else {}

    def _run(
        self,
        warm_up_ms: int,
        workload: str,
        clients: int,
        seconds: float,
        meanwhile: Callable[[], object] = str,
    ) -> Sample:
        words = ("run", workload, warm_up_ms, round(1000 * seconds))
        drivers = self._drivers[: min(self._processes, clients)]
        answers = self._ask_all(drivers, words, seconds + WAIT_SECONDS_MAX, meanwhile)
        rates, p50_ms, p99_ms, *counts = zip(*(map(float, one) for one in answers), strict=True)
        totals = dict(zip((costs.COMMITS, "attempts", "refused"), map(sum, counts), strict=True))
        if len(answers) > 1:  # The percentiles of several processes cannot be combined.
            return Sample(clients, sum(rates), totals=totals)
        return Sample(clients, rates[0], p50_ms[0], p99_ms[0], totals=totals)

    def _ask(self, *words: object, seconds: float = WAIT_SECONDS_MAX) -> list[str]:
        return self._ask_all(self._drivers[:1], words, seconds)[0]

    def _ask_all(
        self,
        drivers: Sequence[Driver],
        words: Sequence[object],
        seconds: float = WAIT_SECONDS_MAX,
        meanwhile: Callable[[], object] = str,
    ) -> list[list[str]]:
        """Runs a command in several generators at the same time."""
        for driver in drivers:
            driver.send(*words)
        meanwhile()
        try:
            return [driver.receive(seconds) for driver in drivers]
        except CallFailed as failure:
            raise Failure(f"{self._system}: {failure}") from None
