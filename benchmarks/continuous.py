"""Measures a continuous backup for ./tinykv bench restore: its lag, its cost and its memory."""

import contextlib
import statistics
import subprocess
import time
from argparse import Namespace
from collections.abc import Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

from tinykv.console import Step
from tinykv.process import processor_seconds

from tests.clients.driver import Driver
from tests.harness import pids_of
from .apps.job import GENERATOR
from .apps.rounds import NO_SPLITS_BY_LOAD, default_cluster
from .loading import write_records
from .usage import peak_memory_bytes

ROWS = 100_000
CLIENTS = 64
LOGICAL_BITS = 18
# For this long after its start, a stream makes the stores read all versions.
SETTLING_SECONDS = 8


@dataclass(frozen=True)
class Row:
    """A result."""

    measurement: str
    value: float

    def __str__(self) -> str:
        return f"{self.measurement:<48} {self.value:7.3g}"


class Subject:
    """A cluster whose regions stay as they are, the load `rows`, and perhaps a backup."""

    def __init__(self, programs: Path, folder: Path, stack: contextlib.ExitStack) -> None:
        self.cluster = cluster = default_cluster(programs, folder, stack, *NO_SPLITS_BY_LOAD)
        self.backup = folder / "backup"
        words = ["generate", "tinykv", *cluster.addresses().split(","), f"--rows={ROWS}"]
        self.generator = Driver([programs / GENERATOR, *words, "--warehouses=1"], folder / "log")
        stack.callback(self.generator.kill)
        self.generator.receive()
        cluster.ctl.until("the generator is ready", lambda: self.generator("prepare") == ["ready"])
        self.generator("load", "rows")
        cluster.ctl.split(f"{ROWS // 2:016x}")
        cluster.ctl.insist("compact")  # As in bench apps, the reads go to tables.

    @contextlib.contextmanager
    def following(self) -> Iterator[int]:
        """Runs the backup. Yields its process id as soon as it has reached the present."""
        ctl, begin = self.cluster.ctl, time.time()
        words = ("backup", "--follow", "--to", self.backup)
        with ctl.spawn(*words, stderr=subprocess.DEVNULL) as child:
            try:
                ctl.until("the backup has caught up", lambda: self.reached() >= begin)
                yield child.pid
            finally:
                child.kill()

    def reached(self) -> float:
        """Returns the date up to which the backup has all commits, or 0."""
        if all(full.suffix for full in self.backup.glob("full-*")):
            return 0
        ends = (int(file.stem.split("-")[1]) for file in self.backup.glob("changes-*/*.sst"))
        return (max(ends, default=0) >> LOGICAL_BITS) / 1000

    def run(self, clients: int, seconds: int) -> tuple[float, float]:
        """Returns the stores' processor seconds for each commit, and the backup's largest lag."""
        self.generator("clients", clients)
        stores, lag = pids_of(self.cluster.stores), 0.0
        before = sum(map(processor_seconds, stores))
        with ThreadPoolExecutor() as threads:
            answer: Future[list[str]] = threads.submit(self._generate, seconds)
            while not answer.done():
                lag = max(lag, time.time() - self.reached())
                time.sleep(0.05)
        commits = int(answer.result()[3])
        return (sum(map(processor_seconds, stores)) - before) / commits, lag

    def _generate(self, seconds: int) -> list[str]:
        self.generator.send("run", "rows", 0, 1000 * seconds)
        return self.generator.receive(seconds + 120)


def measure(programs: Path, folder: Path, sizes: Namespace) -> list[Row]:
    """Returns the results. `sizes` has the flags of the command."""
    rows = []
    for part in (under_load, with_backlog, with_regions):
        with contextlib.ExitStack() as stack:
            rows += part(programs, folder / part.__name__, sizes, stack)
    return rows


def under_load(
    programs: Path, folder: Path, sizes: Namespace, stack: contextlib.ExitStack
) -> list[Row]:
    """Compares two clusters. One would not do, because a stream leaves an index in the stores.

    They run at the same time, so that other programs on the machine disturb both alike.
    """
    with Step("starting two clusters, one with a continuous backup"):
        both = [Subject(programs, folder / name, stack) for name in ("plain", "followed")]
        stack.enter_context(both[1].following())
        threads = stack.enter_context(ThreadPoolExecutor())
        list(threads.map(lambda one: one.run(CLIENTS, min(sizes.seconds, SETTLING_SECONDS)), both))
    ratios, lags = [], []
    for number in range(sizes.rounds):
        with Step(f"the load rows, round {number + 1}") as step:
            (usual, _), (cost, lag) = threads.map(lambda one: one.run(CLIENTS, sizes.seconds), both)
            ratios.append(cost / usual)
            lags.append(lag)
            step.result(f"{usual * 1e6:.0f} us for a commit, and {cost * 1e6:.0f} with the backup")
    return [
        Row("seconds behind under the load rows", max(lags)),
        Row("times the stores' processor time for a commit", statistics.median(ratios)),
    ]


def with_backlog(
    programs: Path, folder: Path, sizes: Namespace, stack: contextlib.ExitStack
) -> list[Row]:
    """Loads records while the backup is stopped, and lets it catch up."""
    subject, file, peaks = Subject(programs, folder, stack), folder / "records.tsv", []
    with subject.following():
        pass
    for records in (sizes.records // 10, sizes.records):
        write_records(file, records, seed=records)
        with Step(f"catching up with {records:,} records") as step:
            subject.cluster.ctl.insist("load", "--format", "dump", file)
            with subject.following() as pid:
                peaks.append(peak_memory_bytes(pid))
            step.result(f"{peaks[-1] / 1e6:.0f} MB")
    return [Row("times the memory for ten times the backlog", peaks[1] / peaks[0])]


def with_regions(
    programs: Path, folder: Path, sizes: Namespace, stack: contextlib.ExitStack
) -> list[Row]:
    """Lets one client write to one of many regions."""
    subject = Subject(programs, folder, stack)
    ctl = subject.cluster.ctl

    def split_more() -> bool:
        """Returns whether there are enough regions. A region keeps its first half."""
        numbers = range(sizes.regions - len(ctl.regions()), 0, -1)
        first = ctl.region_of("idle/")["region"]
        ctl(typed="".join(f"region split {first} idle/{number:06}\n" for number in numbers))
        return not numbers

    with Step(f"following {sizes.regions:,} regions") as step:
        ctl.until("all regions exist", split_more)
        subject.cluster.wait_until_settled()
        with subject.following():
            subject.run(1, min(sizes.seconds, SETTLING_SECONDS))
            _, lag = subject.run(1, 3 * sizes.seconds)
            stores = pids_of(subject.cluster.stores)
            before = sum(map(processor_seconds, stores))
            time.sleep(sizes.seconds)
            used = sum(map(processor_seconds, stores)) - before
        step.result(f"without writes, the stores use {used / sizes.seconds:.2f} processors")
    return [Row(f"seconds behind with {sizes.regions:,} regions", lag)]
