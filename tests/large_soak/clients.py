"""Writes and scans the cluster with tinykv-ctl, and keeps the model up to date."""

import contextlib
import random
import threading
from dataclasses import dataclass, field
from pathlib import Path

from tinykv.soak.verdicts import LOGICAL_BITS, MIB

from .cluster import DefaultCluster
from .commands import OUTAGES, PATIENT, CommandFailed, Commands
from .model import ABSENT, FOREVER, Batch, Method, Model, Scan, Step, check_scan
from .shapes import DATA, Keys, end_of, escape
from .tasks import Tasks

SCAN_PAUSE_SECONDS = 0.5
FIRST_PAIRS_BYTES = 8192
SCAN_BYTES_MAX = 3 * MIB
SCAN_PAIRS_MAX = 2000
# The stores keep old versions for ten minutes.
PAST_SECONDS_MAX = 120
CHURN_PAUSE_SECONDS = 1.5

# A script is not repeated by itself. It may lose its locks while a store is down.
SCRIPT_ERRORS = (*OUTAGES, "ABORTED")
# These characters would divide the words of a script.
WORD_ESCAPES = {byte: f"\\x{byte:02x}" for byte in b' "'}


def timestamps_in(seconds: float) -> int:
    """Returns the difference between two timestamps that are this far apart."""
    return int(seconds * 1000) << LOGICAL_BITS


@dataclass
class Clients:
    """The clients of a cluster. It is thread-safe."""

    cluster: DefaultCluster
    commands: Commands
    tasks: Tasks
    model: Model
    folder: Path  # For the files to load.
    seed: int
    writes_done: threading.Event = field(default_factory=threading.Event)
    scans: int = 0  # Only keep_scanning() changes this.

    def write(self, batch: Batch, method: Method, deletes: bool = False) -> None:
        """Gives all keys of a batch their next version, or deletes them."""
        step = self.model.begin(batch, method, deletes or method is Method.DELETE)
        if method is Method.LOAD:
            self._load(step)
        elif method is Method.TRANSACTION:
            self._commit(step)
        else:
            self._delete(step)
        self.model.end(step, self.cluster.timestamp())

    def scan(self, scan: Scan, cluster: DefaultCluster | None = None) -> tuple[int, int]:
        """Checks a scan, of our cluster or of a restored one. Returns the pairs and their bytes."""
        words = ["raw"] if scan.is_raw else []
        words += ["scan", escape(scan.start), "--limit", str(scan.limit)]
        if scan.end:
            words += ["--end", escape(scan.end)]
        if scan.last != FOREVER and cluster is None:
            words += ["--at", str(scan.last)]

        def attempt() -> tuple[int, int]:
            command = self.commands.ctl((cluster or self.cluster).address, *PATIENT, *words)
            with contextlib.closing(self.commands.lines(command)) as lines:
                return check_scan(self.model, scan, lines)

        return self.commands.insist(attempt)

    def keep_scanning(self) -> None:
        """Checks short scans until the writes are done. Most of them meet a running write."""
        source = random.Random(f"scans {self.seed}")
        shapes = self.model.shapes.values()
        # The scratch range has its own checks, because its past is deleted.
        names = [one.name for one in shapes if one.is_raw or one.prefix.startswith(DATA)]
        batches = [batch for name in names for batch in self.model.batches[name]]
        while not self.writes_done.is_set():
            running = [one for one in batches if one.steps and one.steps[-1].end == FOREVER]
            batch = source.choice(running if running and source.random() < 0.5 else batches)
            for scan in (self._draw_scan(batch, source), *map(self._first_pairs, running)):
                self.scan(scan)
                self.scans += 1
            self.tasks.pause(SCAN_PAUSE_SECONDS)

    def keep_churning(self) -> None:
        """Overwrites and deletes the same keys in small transactions, until the writes are done."""
        source = random.Random(f"churn {self.seed}")
        while not self.writes_done.is_set():
            batch = source.choice(self.model.batches["churn"])
            exists = bool(batch.steps) and batch.steps[-1].version != ABSENT
            self.write(batch, Method.TRANSACTION, deletes=exists and source.random() < 0.3)
            self.tasks.pause(CHURN_PAUSE_SECONDS)

    def _first_pairs(self, batch: Batch) -> Scan:
        """Returns a scan of few pairs, whose range has all keys of a batch."""
        shape = batch.shape
        limit = 1 + FIRST_PAIRS_BYTES // shape.pair_bytes
        start, end = shape.key(batch.indexes.start), end_of(shape.prefix)
        return Scan(start, end, self.model.latest, is_raw=shape.is_raw, limit=limit)

    def _draw_scan(self, batch: Batch, source: random.Random) -> Scan:
        shape, now = batch.shape, self.model.latest
        first = source.choice(batch.indexes)
        stop = first + source.randint(1, min(SCAN_PAIRS_MAX, SCAN_BYTES_MAX // shape.pair_bytes))
        start, end = shape.key(first), shape.key(min(stop, shape.count) - 1) + b"\0"
        oldest = now - timestamps_in(PAST_SECONDS_MAX)
        moments = [step.end for step in self.model.steps if oldest < step.end <= now]
        if moments and not shape.is_raw and source.random() < 0.25:
            moment = source.choice(moments)
            return Scan(start, end, moment, moment)
        return Scan(start, end, now, is_raw=shape.is_raw)

    def _load(self, step: Step) -> None:
        shape, indexes = step.batch.shape, list(step.batch.indexes)
        if shape.keys is Keys.RANDOM:
            random.Random(shape.salt + step.batch.number).shuffle(indexes)
        file = self.folder / f"{shape.name}-{step.batch.number}.tsv"
        with open(file, "wb") as lines:
            for index in indexes:
                key = escape(shape.key(index)).encode()
                lines.write(b"%s\t%s\n" % (key, shape.value(index, step.version)))
        words = ["load", str(file), "--format", "dump", *(["--cf", "default"] * shape.is_raw)]
        self.commands.insist(lambda: self.commands.objects(self.cluster.address, *words))
        file.unlink()

    def _commit(self, step: Step) -> None:
        shape = step.batch.shape
        script = ["begin"]
        for index in step.batch.indexes:
            key = escape(shape.key(index)).translate(WORD_ESCAPES)
            if step.version == ABSENT:
                script.append(f"delete {key}")
            else:
                script.append(f"put {key} {shape.value(index, step.version).decode()}")
        typed = "\n".join([*script, "commit", ""]).encode()
        has_met_fault = self.cluster.watch_faults()

        def is_excused(error: CommandFailed) -> bool:
            step.unknown_outcomes += "it is unknown whether" in str(error)
            return has_met_fault() and error.code in SCRIPT_ERRORS

        command = self.commands.ctl(self.cluster.address, "--json", *PATIENT, "txn")
        self.commands.insist(lambda: list(self.commands.lines(command, typed)), is_excused)

    def _delete(self, step: Step) -> None:
        start, end = bounds_of(step.batch)
        words = [*PATIENT, "delete", escape(start), "--end", escape(end)]

        def attempt() -> None:
            try:
                self.commands.objects(self.cluster.address, *words)
            except CommandFailed:
                step.unknown_outcomes += 1
                raise

        self.commands.insist(attempt)


def bounds_of(batch: Batch) -> tuple[bytes, bytes]:
    """Returns the range of a batch. REQUIRES: its keys are ascending."""
    return batch.shape.key(batch.indexes.start), batch.shape.key(batch.indexes.stop)
