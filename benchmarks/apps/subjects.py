"""Puts a load on one running system, and measures its speed and its processor time."""

import contextlib
import itertools
import json
import statistics
import subprocess
import time
from collections.abc import Callable, Sequence
from dataclasses import replace
from pathlib import Path

from tinykv.console import Failure

from tests.clients.arena import Arena
from tests.clients.driver import CallFailed, Driver
from tests.harness import CTL, WAIT_SECONDS_MAX, Cluster, pids_of
from ..usage import seconds_by_family
from . import costs
from .job import Job, Row, Sample
from .peers import Servers

# With many clients, the first operations take long to end.
WARM_UP_MS = 200
CLIENTS_PER_WARM_UP_MS = 2

INTERVALS_PER_SECOND = 100  # in the timeline of app-bench
PREPARE_POLL_SECONDS = 0.25
LOAD_SECONDS_MAX = 1200.0


class Subject:
    """A system with its load generator."""

    def __init__(
        self, generator: int, servers: Sequence[int], cluster: Cluster | None = None
    ) -> None:
        """Takes the ids of the processes, and the cluster whose metrics count the costs."""
        self._generators = [generator]
        self._servers = servers
        self._cluster = cluster

    def measure(self, workload: str, clients: int, seconds: float, relay: Sequence[int]) -> Sample:
        """Runs a workload. `relay` has the process that delays the packets, if there is one."""
        self._connect(clients)
        groups = (self._generators, self._servers, relay)
        counts = self._counts()  # The servers' work for this is outside of the measured time.
        before = seconds_by_family(itertools.chain(*groups))
        begin = time.monotonic()
        sample = self._run(workload, clients, seconds)
        elapsed = time.monotonic() - begin
        used = {pid: now - before[pid] for pid, now in seconds_by_family(before).items()}
        generator, servers, delay = (sum(used[pid] for pid in pids) / elapsed for pids in groups)
        schedulers = pids_of(self._cluster.schedulers) if self._cluster else []
        times = costs.processor_us(
            clients=[used[pid] for pid in self._generators],
            schedulers=[used[pid] for pid in schedulers],
            servers=[used[pid] for pid in self._servers if pid not in schedulers],
        )
        counts = {name: now - counts.get(name, 0) for name, now in self._counts().items()}
        return replace(
            sample,
            generator_cores=generator,
            server_cores=servers,
            delay_cores=delay,
            totals={**sample.totals, **times, **counts},
        )

    def load(self, workload: str) -> None:
        """Writes the data that a workload needs."""

    def choose(self, row: Row) -> None:
        """Makes the clients of the next measurements behave as `row` says."""

    def check(self, workload: str) -> None:
        """Errors: Failure if the data is not what the commits of a workload must have left."""

    def _counts(self) -> dict[str, float]:
        return costs.counts_of(self._cluster) if self._cluster else {}

    def _connect(self, clients: int) -> None:
        pass

    def _run(self, workload: str, clients: int, seconds: float) -> Sample:
        raise NotImplementedError


class Generated(Subject):
    """A system under the load of app-bench."""

    def __init__(
        self, job: Job, system: str, servers: Servers, folder: Path, stack: contextlib.ExitStack
    ) -> None:
        """Starts the generator, and returns when the servers are ready."""
        sizes = [f"--rows={job.keys}", f"--warehouses={job.warehouses}"]
        self._command = [str(job.generator), "generate", system, *servers.addresses, *sizes]
        self._system = system
        self._log = folder / f"generator-{system}.log"
        self._stack = stack
        self._drivers = [self._start()]  # The first one also loads and checks the data.
        self._processes = 1
        self._locks = False
        super().__init__(self._drivers[0].pid, servers.pids, servers.cluster)
        deadline = time.monotonic() + WAIT_SECONDS_MAX
        while (answer := self._ask("prepare")) != ["ready"]:
            if time.monotonic() > deadline:
                raise Failure(f"{system} is not ready: {' '.join(answer)}")
            time.sleep(PREPARE_POLL_SECONDS)

    def load(self, workload: str) -> None:
        self._ask("load", workload, seconds=LOAD_SECONDS_MAX)
        # In a database that has run for a while, reads go to tables. A single server lacks compact.
        if self._cluster and self._cluster.schedulers:
            self._cluster.ctl.insist("compact")

    def choose(self, row: Row) -> None:
        while len(self._drivers) < row.processes:
            self._drivers.append(self._start(f"--seed={len(self._drivers) + 1}"))
            self._generators.append(self._drivers[-1].pid)
        if row.locks or self._locks:  # Older generators do not know this command.
            self._ask_all(self._drivers, ("locking", int(row.locks)))
        self._processes, self._locks = row.processes, row.locks

    def check(self, workload: str) -> None:
        others = self._ask_all(self._drivers[1:], ("commits", workload))
        commits = sum(int(count) for [count] in others)
        self._ask("check", workload, commits, seconds=LOAD_SECONDS_MAX)

    def set_serializable(self, is_serializable: bool) -> None:
        """Chooses the level of the next measurements."""
        self._ask("serializable", int(is_serializable))

    def tolerate_refusals(self) -> None:
        """Lets runs count the operations that give up. With older generators, they still fail."""
        with contextlib.suppress(Failure):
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
        return self._run_after(round(1000 * warm_up), workload, clients, seconds, meanwhile)

    def timeline(self) -> list[int]:
        """Returns the operations in each interval of the last measurement and its warm-up."""
        return list(map(int, self._ask("timeline")))

    @property
    def pid(self) -> int:
        """The id of the first generator's process."""
        return self._drivers[0].pid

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

    def _run(self, workload: str, clients: int, seconds: float) -> Sample:
        warm_up_ms = WARM_UP_MS + clients // CLIENTS_PER_WARM_UP_MS
        return self._run_after(warm_up_ms, workload, clients, seconds)

    def _run_after(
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
        # Older generators answer without these counts.
        totals = dict(zip((costs.COMMITS, "attempts", "refused"), map(sum, counts), strict=False))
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


class AtSnapshotLevel(Subject):
    """The servers and the data of a serializable subject, under snapshot isolation."""

    def __init__(self, subject: Generated) -> None:
        """`subject` loads the data, and its check covers the commits of both levels."""
        super().__init__(subject._generators[0], subject._servers)
        self._subject = subject

    def measure(self, workload: str, clients: int, seconds: float, relay: Sequence[int]) -> Sample:
        self._subject.set_serializable(False)
        sample = self._subject.measure(workload, clients, seconds, relay)
        self._subject.set_serializable(True)
        return sample


class Accounts(Subject):
    """A cluster under the load of ./tinykv bench contention, which also checks the sum."""

    ACCOUNTS = 8

    def __init__(self, job: Job, arena: Arena) -> None:
        self._driver = arena.connect(job.client_go)
        super().__init__(self._driver.pid, pids_of(arena.servers))

    def load(self, workload: str) -> None:
        self._run(workload, 1, 1)  # This also opens the connections.

    def _run(self, workload: str, clients: int, seconds: float) -> Sample:
        [text] = self._driver("contend", "pessimistic", clients, self.ACCOUNTS, round(seconds))
        answer = json.loads(text)
        return Sample(clients, answer["ops_per_second"], answer["p50_ms"])


class Transfers(Subject):
    """Moves money from one region to another, in a session of tinykv-ctl.

    The library decides how to commit, so an older TinyKV must be measured with its own. Each build
    has it in tinykv-ctl, which leaves all options but the isolation level at their defaults.
    """

    ACCOUNTS = 50  # in each region
    BOUNDARY = "b"

    def __init__(self, arena: Arena, stack: contextlib.ExitStack) -> None:
        self._arena = arena
        self._pairs = [(f"a/{n:04}", f"{self.BOUNDARY}/{n:04}") for n in range(self.ACCOUNTS)]
        self._next = itertools.cycle(self._pairs)
        self._commits = 0
        words = ("txn", "--isolation=snapshot")
        self._child = arena.ctl.spawn(*words, text=False, stderr=subprocess.STDOUT)
        stack.enter_context(self._child)
        stack.callback(self._child.kill)
        super().__init__(self._child.pid, pids_of(arena.servers))

    def load(self, workload: str) -> None:
        self._arena.split(self.BOUNDARY)
        self._send(["begin"], "began")
        puts = [f"put {key} 0" for pair in self._pairs for key in pair]
        self._send([*puts, "commit"], "committed")
        self._balances([key for pair in self._pairs for key in pair])  # This waits for the locks.
        self._send(["rollback"], "rolled")

    def check(self, workload: str) -> None:
        if self.BOUNDARY not in [region["start"] for region in self._arena.ctl.regions()]:
            raise Failure("the regions of the transfers have merged")
        balances = self._balances([key for pair in self._pairs for key in pair])
        self._send(["rollback"], "rolled")
        paid, received = -sum(balances[::2]), sum(balances[1::2])
        if not paid == received == self._commits:
            raise Failure(f"{self._commits} transfers have paid {paid}, and {received} has arrived")

    def _run(self, workload: str, clients: int, seconds: float) -> Sample:
        begin = time.monotonic() + WARM_UP_MS / 1000
        latencies: list[float] = []
        while (began := time.monotonic()) < begin + seconds or len(latencies) < 2:
            source, target = next(self._next)
            first, second = self._balances([source, target])
            puts = [f"put {source} {first - 1}", f"put {target} {second + 1}"]
            self._send([*puts, "commit"], "committed")
            self._commits += 1
            if began >= begin:
                latencies.append(1000 * (time.monotonic() - began))
        percentiles = statistics.quantiles(latencies, n=100, method="inclusive")
        return Sample(1, 1000 / statistics.mean(latencies), percentiles[49], percentiles[98])

    def _balances(self, keys: Sequence[str]) -> list[int]:
        """Begins a transaction, and reads one key after the other."""
        self._send(["begin", *(f"get {key}" for key in keys)], "began")
        return [int(self._answer(tuple("-0123456789"))) for _ in keys]

    def _send(self, lines: Sequence[str], expected: str) -> None:
        assert self._child.stdin is not None
        self._child.stdin.write("".join(f"{line}\n" for line in lines).encode())
        self._child.stdin.flush()
        self._answer(expected)

    def _answer(self, beginning: str | tuple[str, ...]) -> str:
        assert self._child.stdout is not None
        line: str = self._child.stdout.readline().decode(errors="replace")
        if not line.startswith(beginning):
            raise Failure(f"a transfer has failed: {line.strip() or f'{CTL} has ended'}")
        return line
