"""Runs a large soak: follows the schedule, and then checks each goal."""

import contextlib
import math
import os
import shutil
import threading
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from tinykv.console import Failure, say
from tinykv.soak import ctl, leftovers
from tinykv.soak.leftovers import Record
from tinykv.soak.load import Violation
from tinykv.soak.run import tell_failure
from tinykv.soak.servers import disk_bytes
from tinykv.soak.verdicts import MIB, Verdict
from tinykv.workspace import Workspace, shown

from . import placement, schedule
from .backups import DATA_AGREES, READERS_FAIL, RESTORES, Backup, Backups
from .clients import Clients, timestamps_in
from .cluster import NO_CRASH, Cluster
from .commands import COMMANDS_SUCCEED, Commands
from .model import Model, Scan
from .schedule import Heal, Kill, Start, Write
from .shapes import DATA, make_shapes
from .stream import STREAM_AGREES, Stream
from .tasks import Missed, Tasks, goal, wait_until

HEALTHY = "doctor finds no problem"
NEVER_STALLED = "no busy server has counted as stalled"

GIB = 1 << 30
# The data is in three copies, in Raft logs, in tables that wait for a compaction, in the backups
# and in the restored cluster. The rest is for the stores' reserve.
DISK_FACTOR = 7
DISK_EXTRA_BYTES = GIB

WRITERS = 2
# The loads wait for a stream that lags more. It would fail when the versions are deleted.
STREAM_LAG_SECONDS_MAX = 60
# The longest times that the cluster may take to reach a state, and that a command may take for
# each GiB in the cluster.
WAIT_SECONDS_MAX = 300.0
COMMAND_SECONDS_MAX = 600.0
ASK_PAUSE_SECONDS = 1.0
SETTLE_PAUSE_SECONDS = 10.0
PROGRESS_SECONDS = 20.0


@dataclass(frozen=True)
class Options:
    """The flags of the command."""

    seed: int
    data_bytes: int
    region_bytes: int | None = None  # None keeps the default of the stores.


@dataclass
class Outcome:
    """The result of a run, as --json writes it."""

    seed: int
    data_bytes: int
    seconds: float = 0.0
    events: list[dict[str, float | str]] = field(default_factory=list)
    verdicts: list[Verdict] = field(default_factory=list)
    failure: str = ""

    @property
    def passed(self) -> bool:
        """Whether nothing has failed."""
        return not self.failure and all(verdict.passed for verdict in self.verdicts)


def run(workspace: Workspace, options: Options, programs: Path) -> Outcome:
    """Runs a whole soak. If it fails, its folder below .tinykv is kept."""
    parent = workspace.state / "soak-large"
    leftovers.remove_all(parent)
    parent.mkdir(parents=True, exist_ok=True)
    check_machine(parent, options.data_bytes)
    folder = parent / f"run-{os.getpid()}"
    folder.mkdir()
    record = Record(folder)
    say(f"{options.data_bytes // MIB} MiB of data, seed {options.seed}; logs: {shown(folder)}")
    try:
        with contextlib.closing(Soak(folder, programs, options, record)) as soak:
            outcome = soak.run()
    except BaseException:
        shutil.rmtree(folder)
        raise
    if outcome.passed:
        shutil.rmtree(folder)
    else:
        record.keep()
        if not outcome.failure:
            say(f"data and logs are kept in {shown(folder)}")
    return outcome


def check_machine(folder: Path, data_bytes: int) -> None:
    """Raises a Failure if the machine lacks disk space or curl."""
    needed, free = DISK_FACTOR * data_bytes + DISK_EXTRA_BYTES, shutil.disk_usage(folder).free
    if free < needed:
        raise Failure(
            f"soak --large needs {needed / GIB:.1f} GiB of free disk space in {shown(folder)}, but "
            f"there are {free / GIB:.1f}; delete the folders of failed runs, or lower --data-mib"
        )
    if shutil.which("curl") is None:
        raise Failure("soak --large needs curl to delete ranges: apt-get install curl")


class Soak:
    """One run. Only tell() may be called from other threads."""

    def __init__(self, folder: Path, programs: Path, options: Options, record: Record) -> None:
        self._folder = folder
        self._programs = programs
        self._options = options
        self._record = record
        self._outcome = Outcome(options.seed, options.data_bytes)
        self._begin = self._told = self._killed = time.monotonic()
        self._model = Model(make_shapes(options.seed, options.data_bytes))
        self._events = schedule.draw(self._model, options.seed)
        self._written: list[Write] = []
        self._tasks = Tasks()
        self._commands = Commands(programs / ctl.PROGRAM, folder / "commands.log", self._tasks)
        self._clusters: list[Cluster] = []
        self._cluster = self._new_cluster(folder)
        self._clients = Clients(
            self._cluster, self._commands, self._tasks, self._model, folder, options.seed
        )
        self._backups = Backups(self._clients, folder, self.tell)

    def run(self) -> Outcome:
        """Runs until the end, or until a failure makes further checks pointless."""
        outcome = self._outcome
        try:
            self._start(self._cluster, schedule.STORES)
            self._model.advance(self._cluster.timestamp())
            self._load()
            self._check_data()
            self._check_cluster()
            self._cluster.stop()
            self._check_backups()
            kills = self._cluster.kills
            self._note(NO_CRASH, f"{kills} kills of stores, and all servers have stopped in order")
        except Failure as failure:
            outcome.failure = str(failure)
            if isinstance(failure, Missed):
                outcome.verdicts.append(Verdict(failure.goal, False, str(failure)))
            tell_failure(failure, self._folder)
        if all(verdict.name != COMMANDS_SUCCEED for verdict in outcome.verdicts):
            outcome.verdicts.append(self._commands.verdict())
        outcome.seconds = time.monotonic() - self._begin
        return outcome

    def close(self) -> None:
        """Ends all threads and processes."""
        try:
            self._commands.cancel()
        finally:
            for cluster in self._clusters:
                cluster.stack.close()

    def tell(self, what: str) -> None:
        """Prints an event, and adds it to the outcome."""
        self._told = time.monotonic()
        self._outcome.events.append({"at": self._told - self._begin, "what": what})
        say(f"{self._told - self._begin:7.1f} s  {what}")

    def _new_cluster(self, folder: Path) -> Cluster:
        limit = self._options.region_bytes
        flags = ["--cluster.region-bytes", str(limit)] if limit else []
        cluster = Cluster(folder, self._programs, self._commands, self._record.started, flags)
        self._clusters.append(cluster)
        return cluster

    def _start(self, cluster: Cluster, stores: int) -> None:
        cluster.start_scheduler()
        self._wait(cluster.silent_server)
        for number in range(1, stores + 1):
            cluster.start_store(number)
        self._wait(cluster.silent_server)
        if stores < schedule.STORES:
            cluster.ask("scheduler", "config", "replicas", str(stores))
        self._wait(cluster.what_is_not_ready, ASK_PAUSE_SECONDS)

    def _load(self) -> None:
        """Follows the schedule, while all other clients run."""
        stream = Stream(self._clients, DATA)
        scanner = self._tasks.start(DATA_AGREES, self._clients.keep_scanning)
        churner = self._tasks.start(DATA_AGREES, self._clients.keep_churning)
        deleter = self._tasks.start(READERS_FAIL, lambda: self._backups.run_rounds(self._progress))
        writers: list[threading.Thread] = []
        for event in self._events:
            if isinstance(event, Write):
                self._join(writers, running_max=WRITERS - 1)
                self._wait_for(stream, self._model.latest - timestamps_in(STREAM_LAG_SECONDS_MAX))
                writers.append(self._start_write(event))
            else:
                self._inject(event, stream)
        self._join([*writers, deleter])
        self._clients.writes_done.set()
        self._join([scanner, churner])
        self._wait_for(stream, self._model.latest)
        with goal(STREAM_AGREES):
            self._wait(stream.stop)
        checker = stream.checker
        self._note(
            STREAM_AGREES,
            f"{checker.changes} changes, of which {checker.repeated} were written again; it was "
            f"continued after {stream.breaks} breaks",
        )

    def _start_write(self, write: Write) -> threading.Thread:
        def work() -> None:
            for method in write.methods:
                self._clients.write(write.batch, method)
            self._written.append(write)

        return self._tasks.start(DATA_AGREES, work)

    def _inject(self, event: Heal | Kill | Start, stream: Stream) -> None:
        if isinstance(event, Heal):
            with goal(HEALTHY):
                self._wait(self._cluster.what_is_missing, ASK_PAUSE_SECONDS)
        elif isinstance(event, Kill):
            self._tick(event.delay_seconds)
            self._cluster.kill_store(event.store)
            self._killed = time.monotonic()
            self.tell(f"killed store-{event.store}, at {self._progress():.0%} of the data")
        else:
            self._tick(max(0.0, self._killed + event.down_seconds_min - time.monotonic()))
            verb = "restarted" if event.store <= len(self._cluster.stores) else "added"
            self._cluster.start_store(event.store)
            stream.interrupt()
            self.tell(f"{verb} store-{event.store}")

    def _check_data(self) -> None:
        """Scans all keys, and makes the last backup meanwhile."""

        def scan() -> None:
            found = self._scan_all(Scan(b"", b"", self._model.latest))
            self._note(DATA_AGREES, f"{found} at the end, and {self._clients.scans} scans before")

        self.tell("all data is written; scanning it, and making the last backup")
        scanner = self._tasks.start(DATA_AGREES, scan)
        self._join([scanner, self._tasks.start(RESTORES, self._backups.make)])

    def _scan_all(self, scan: Scan, restored: Cluster | None = None) -> str:
        pairs, size = self._clients.scan(scan, restored)
        raw_pairs, raw_size = self._clients.scan(Scan(b"", b"", scan.first, is_raw=True), restored)
        return f"{pairs} pairs and {raw_pairs} raw ones with {(size + raw_size) / MIB:.0f} MiB"

    def _check_cluster(self) -> None:
        """Waits until the cluster has split and moved its regions, and judges the result."""
        end = time.monotonic() + WAIT_SECONDS_MAX
        while True:
            verdicts = self._judge_cluster()
            missed = [verdict for verdict in verdicts if not verdict.passed]
            if not missed or time.monotonic() > end:
                break
            self.tell(f"waiting until {missed[0].name}: {missed[0].figures}")
            self._tick(SETTLE_PAUSE_SECONDS)
        stalls = self._cluster.logged_stalls()
        figures = "; ".join(stalls) or "the scheduler has logged no such finding"
        self._outcome.verdicts += [*verdicts, Verdict(NEVER_STALLED, not stalls, figures)]

    def _judge_cluster(self) -> list[Verdict]:
        cluster = self._cluster
        problems = [finding["problem"] for finding in cluster.findings() if "problem" in finding]
        healthy = Verdict(HEALTHY, not problems, "; ".join(problems) or "its exit status is 0")
        try:
            listed = self._commands.objects(cluster.address, "region", "list")
            regions = placement.measure(self._model, listed)
        except Failure as error:  # A region that changes may lack a peer or a leader.
            return [Verdict(placement.WITHIN_LIMIT, False, str(error)), healthy]
        stores = [one["store"] for one in cluster.ask("store", "list")]
        limit = self._options.region_bytes or placement.REGION_BYTES_DEFAULT
        balanced = placement.balanced(regions, stores, limit)
        if len(stores) != len(cluster.stores):
            balanced = Verdict(balanced.name, False, f"the scheduler knows only stores {stores}")
        return [placement.within_limit(regions, limit), balanced, healthy]

    def _check_backups(self) -> None:
        backups = self._backups
        with goal(RESTORES):
            found = self._restore(backups.chain[-1])
        self._note(RESTORES, f"a chain of {len(backups.chain)} backups has {found}")
        with goal(READERS_FAIL):
            for backup in backups.overlapped:
                self._restore(backup)
        self._note(
            READERS_FAIL,
            f"{backups.deletions} streams and {backups.failed_backups} backups have failed "
            f"clearly; {len(backups.overlapped)} backups were faster, and have all keys",
        )

    def _restore(self, backup: Backup) -> str:
        """Restores a backup into a new cluster with one store, and compares it with the model."""
        self.tell(f"restoring {backup.folder.name}")
        folder = self._folder / f"restored-{backup.folder.name}"
        cluster = self._new_cluster(folder)
        self._start(cluster, stores=1)
        found: list[str] = []

        def restore() -> None:
            self._commands.objects(cluster.address, "restore", str(backup.folder))
            scan = Scan(b"", b"", backup.timestamp, backup.timestamp)
            try:
                found.append(self._scan_all(scan, cluster))
            except Violation as wrong:
                name = backup.folder.name
                raise Violation(f"{name} has succeeded, but after its restore, {wrong}") from wrong

        is_last = backup is self._backups.chain[-1]
        self._join([self._tasks.start(RESTORES if is_last else READERS_FAIL, restore)])
        cluster.stop()
        shutil.rmtree(folder)
        return found[0]

    def _note(self, name: str, figures: str) -> None:
        self._outcome.verdicts.append(Verdict(name, True, figures))

    def _progress(self) -> float:
        total = sum(event.size_bytes for event in self._events if isinstance(event, Write))
        return sum(write.size_bytes for write in self._written) / total

    def _tick(self, seconds: float = 0.1) -> None:
        """Sleeps, and raises the failure of any server or thread. A crash explains the others."""
        time.sleep(seconds)
        for cluster in self._clusters:
            cluster.check()
        self._tasks.check()
        self._commands.check(COMMAND_SECONDS_MAX * math.ceil(self._options.data_bytes / GIB))
        if time.monotonic() - self._told > PROGRESS_SECONDS:
            used = sum(disk_bytes(one.data) for each in self._clusters for one in each.servers)
            self.tell(
                f"{self._progress():.0%} is written; the servers use {used / GIB:.1f} GiB of disk"
            )

    def _wait(self, missing: Callable[[], str], pause_seconds: float = 0.1) -> None:
        wait_until(missing, WAIT_SECONDS_MAX, lambda: self._tick(pause_seconds))
        self._tick(0)

    def _wait_for(self, stream: Stream, timestamp: int) -> None:
        with goal(STREAM_AGREES):
            self._wait(lambda: stream.lag_behind(timestamp))

    def _join(self, threads: Sequence[threading.Thread], running_max: int = 0) -> None:
        """Waits until threads have ended. Their commands and waits have limits."""
        while sum(thread.is_alive() for thread in threads) > running_max:
            self._tick()
        self._tick(0)
