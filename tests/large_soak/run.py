"""Runs a large soak: follows the schedule, and then checks each goal."""

import contextlib
import math
import shutil
import threading
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path

from tinykv.cluster.plans import TRANSACTIONS
from tinykv.console import Failure, say
from tinykv.soak import ctl, leftovers
from tinykv.soak.leftovers import Record
from tinykv.soak.load import Violation
from tinykv.soak.run import Outcome, Struck, run_in_new_folder
from tinykv.soak.verdicts import MIB, Verdict
from tinykv.workspace import Workspace, shown

from . import placement, schedule
from .backups import DATA_AGREES, READERS_FAIL, RESTORES, Backup, Backups
from .clients import Clients, timestamps_in
from .cluster import NO_CRASH, DefaultCluster
from .commands import COMMANDS_SUCCEED, Commands
from .model import Model, Scan
from .schedule import Add, Heal, Kill, Restart, Write
from .shapes import DATA, make_shapes
from .stream import STREAM_AGREES, Stream
from .tasks import Missed, Tasks, goal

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
SETTLE_PAUSE_SECONDS = 10.0
PROGRESS_SECONDS = 20.0


@dataclass(frozen=True)
class Options:
    """The flags of the command."""

    seed: int
    data_bytes: int
    region_bytes: int | None = None  # None keeps the default of the stores.


def run(workspace: Workspace, options: Options, programs: Path) -> Outcome:
    """Runs a whole soak. `programs` is the folder of the servers and tinykv-ctl."""
    parent = workspace.state / "soak-large"
    leftovers.remove_all(parent)  # This frees disk space.
    check_machine(parent, options.data_bytes)
    outcome = Outcome(TRANSACTIONS, options.seed, network="loopback")

    def work(folder: Path, record: Record, stack: contextlib.ExitStack) -> None:
        say(f"{options.data_bytes // MIB} MiB of data, seed {options.seed}; logs: {shown(folder)}")
        soak = Soak(folder, programs, options, record, outcome)
        stack.callback(soak.close)
        soak.run()

    run_in_new_folder(parent, outcome, work)
    return outcome


def check_machine(folder: Path, data_bytes: int) -> None:
    """Raises a Failure if the machine lacks disk space or curl."""
    folder.mkdir(parents=True, exist_ok=True)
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

    def __init__(
        self, folder: Path, programs: Path, options: Options, record: Record, outcome: Outcome
    ) -> None:
        self._folder = folder
        self._programs = programs
        self._options = options
        self._record = record
        self._outcome = outcome
        self._told_at = self._killed_at = 0.0
        self._model = Model(make_shapes(options.seed, options.data_bytes))
        self._events = schedule.draw(self._model, options.seed)
        self._written: list[Write] = []
        self._tasks = Tasks()
        self._commands = Commands(programs / ctl.PROGRAM, folder / "commands.log", self._tasks)
        self._clusters: list[DefaultCluster] = []
        self._cluster = self._new_cluster(folder)
        self._clients = Clients(
            self._cluster, self._commands, self._tasks, self._model, folder, options.seed
        )
        self._backups = Backups(self._clients, folder, self.tell)

    def run(self) -> None:
        """Adds the verdicts to the outcome. Errors: Failure if further checks are pointless."""
        verdicts = self._outcome.verdicts
        try:
            self._start(self._cluster, schedule.STORES)
            self._model.advance(self._cluster.timestamp())
            self._load()
            self._outcome.written = len(self._model.steps)
            self._check_data()
            self._check_cluster()
            self._cluster.stop()
            self._check_backups()
            kills = len(self._outcome.faults)
            self._note(NO_CRASH, f"{kills} kills of stores, and all servers have stopped in order")
        except Missed as missed:
            verdicts.append(Verdict(missed.goal, False, str(missed)))
            raise
        finally:
            if all(verdict.name != COMMANDS_SUCCEED for verdict in verdicts):
                verdicts.append(self._commands.verdict())

    def close(self) -> None:
        """Ends all threads and processes."""
        try:
            self._commands.cancel()
        finally:
            for server in (server for cluster in self._clusters for server in cluster.servers):
                server.kill()

    def tell(self, what: str) -> None:
        """Prints an event."""
        self._told_at = self._cluster.now()
        say(f"{self._told_at:7.1f} s  {what}")

    def _new_cluster(self, folder: Path) -> DefaultCluster:
        limit = self._options.region_bytes
        cluster = DefaultCluster(
            stores={},
            schedulers={},
            whole_seconds_max=WAIT_SECONDS_MAX,
            folder=folder,
            programs=self._programs,
            commands=self._commands,
            on_start=self._record.started,
            check_load=self._check_load,
            store_flags=["--cluster.region-bytes", str(limit)] if limit else [],
        )
        self._clusters.append(cluster)
        return cluster

    def _start(self, cluster: DefaultCluster, stores: int) -> None:
        cluster.add_scheduler()
        for _ in range(stores):
            cluster.add_store()
        cluster.start()
        cluster.wait_whole()
        if stores < schedule.STORES:
            cluster.ask("scheduler", "config", "replicas", str(stores))
        self._wait(cluster.what_is_not_ready)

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

    def _inject(self, event: Heal | Kill | Restart | Add, stream: Stream) -> None:
        cluster = self._cluster
        match event:
            case Heal():
                with goal(HEALTHY):
                    cluster.wait_whole()
            case Kill(store, delay_seconds):
                cluster.run_for(delay_seconds)
                cluster.kill_store(store)
                self._killed_at = cluster.now()
                self.tell(f"killed store-{store}, at {self._progress():.0%} of the data")
            case Restart(store, down_seconds_min):
                cluster.run_for(self._killed_at + down_seconds_min - cluster.now())
                cluster.restart_store(store)
                stream.interrupt()
                at, name = self._killed_at, cluster.stores[store].name
                self._outcome.faults.append(Struck(at, "kill-store", name, cluster.now() - at, {}))
                self.tell(f"restarted {name}")
            case Add():
                added = cluster.add_store()
                added.start()
                stream.interrupt()
                self.tell(f"added {added.name}")

    def _check_data(self) -> None:
        """Scans all keys, and makes the last backup meanwhile."""

        def scan() -> None:
            found = self._scan_all(Scan(b"", b"", self._model.latest))
            self._note(DATA_AGREES, f"{found} at the end, and {self._clients.scans} scans before")

        self.tell("all data is written; scanning it, and making the last backup")
        scanner = self._tasks.start(DATA_AGREES, scan)
        self._join([scanner, self._tasks.start(RESTORES, self._backups.make)])

    def _scan_all(
        self, scan: Scan, restored: DefaultCluster | None = None, has_raw_keys: bool = True
    ) -> str:
        pairs, size = self._clients.scan(scan, restored)
        if not has_raw_keys:
            return f"{pairs} pairs with {size / MIB:.0f} MiB"
        raw_pairs, raw_size = self._clients.scan(Scan(b"", b"", scan.first, is_raw=True), restored)
        return f"{pairs} pairs and {raw_pairs} raw ones with {(size + raw_size) / MIB:.0f} MiB"

    def _check_cluster(self) -> None:
        """Waits until the cluster has split and moved its regions, and judges the result."""
        end = self._cluster.now() + WAIT_SECONDS_MAX
        while True:
            verdicts = self._judge_cluster()
            missed = [verdict for verdict in verdicts if not verdict.passed]
            if not missed or self._cluster.now() > end:
                break
            self.tell(f"waiting until {missed[0].name}: {missed[0].figures}")
            self._cluster.run_for(SETTLE_PAUSE_SECONDS)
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
                found.append(self._scan_all(scan, cluster, backup.has_raw_keys))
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

    def _check_load(self) -> None:
        """Raises the failure of any thread or command, and prints the progress now and then."""
        self._tasks.check()
        self._commands.check(COMMAND_SECONDS_MAX * math.ceil(self._options.data_bytes / GIB))
        if self._cluster.now() - self._told_at > PROGRESS_SECONDS:
            used = sum(one.disk_bytes() for each in self._clusters for one in each.servers)
            self.tell(
                f"{self._progress():.0%} is written; the servers use {used / GIB:.1f} GiB of disk"
            )

    def _wait(self, missing: Callable[[], str]) -> None:
        running = self._clusters[-1]  # The others have stopped.
        running.wait_until(missing, WAIT_SECONDS_MAX)
        running.check()

    def _wait_for(self, stream: Stream, timestamp: int) -> None:
        with goal(STREAM_AGREES):
            self._wait(lambda: stream.lag_behind(timestamp))

    def _join(self, threads: Sequence[threading.Thread], running_max: int = 0) -> None:
        """Waits until threads have ended. Their commands and waits have limits."""
        running = self._clusters[-1]
        while sum(thread.is_alive() for thread in threads) > running_max:
            running.tick()
        running.check()
