"""Knows which values each key may have at each timestamp, and checks scans against this.

The model has no keys. It has a short list of steps for each batch of keys, and a step gives all
keys of its batch the same version. While a step runs, or is repeated after an unknown outcome, each
of its keys may have the old version or the new one.
"""

import bisect
import threading
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from enum import Enum

from tinykv.soak.load import Violation

from .shapes import Shape, escape

ABSENT = 0  # The version of a key that does not exist.
FOREVER = 1 << 64  # This is after all timestamps.


class Method(Enum):
    """The way in which a step writes."""

    LOAD = "load"  # It may write a key several times.
    TRANSACTION = "transaction"  # It writes all keys at one timestamp.
    DELETE = "delete"  # It deletes each key once, in several transactions.
    DESTROY = "destroy"  # It deletes the keys with their history.


@dataclass(eq=False)
class Step:
    """A write of a whole batch. It takes effect after the timestamp `begin`, and up to `end`."""

    batch: Batch
    method: Method
    version: int
    begin: int
    end: int = FOREVER
    unknown_outcomes: int = 0  # Each of these attempts may have written the keys once more.

    def __str__(self) -> str:
        return f"the {self.method.value} of {self.batch} (from {self.begin} to {self.end})"


@dataclass(eq=False)
class Batch:
    """Keys that are always written together, by one thread at a time."""

    shape: Shape
    number: int
    steps: list[Step] = field(default_factory=list)

    def __str__(self) -> str:
        return f"batch {self.number} of {self.shape.name}"

    @property
    def indexes(self) -> range:
        """The indexes of its keys."""
        return self.shape.batch(self.number)

    def versions(self, first: int, last: int) -> list[int]:
        """Returns the versions that a key may have at some time between two timestamps."""
        found = [ABSENT]
        for step in self.steps:
            if step.end <= first:
                found = [step.version]
            elif step.begin < last:
                found.append(step.version)
        return found


class Model:
    """The steps of all batches. It is thread-safe."""

    def __init__(self, shapes: Mapping[str, Shape]) -> None:
        self.shapes = shapes
        self.batches = {
            name: [Batch(shape, number) for number in range(shape.batch_count)]
            for name, shape in shapes.items()
        }
        self.steps: list[Step] = []
        self.latest = 0  # The highest timestamp that the cluster is known to have given out.
        self._lock = threading.Lock()

    def advance(self, timestamp: int) -> None:
        """Notes a timestamp of the cluster."""
        with self._lock:
            self.latest = max(self.latest, timestamp)

    def begin(self, batch: Batch, method: Method, deletes: bool = False) -> Step:
        """Adds a step. REQUIRES: its command has not started, and the previous step has ended."""
        with self._lock:
            step = Step(batch, method, ABSENT if deletes else len(batch.steps) + 1, self.latest)
            batch.steps.append(step)
            self.steps.append(step)
        return step

    def end(self, step: Step, timestamp: int) -> None:
        """Ends a step. REQUIRES: `timestamp` was taken after its command had succeeded."""
        self.advance(timestamp)
        step.end = timestamp

    def batch_of(self, shape: Shape, index: int) -> Batch:
        """Returns the batch that has a key."""
        return self.batches[shape.name][shape.batch_of(index)]

    def sorted_shapes(self, is_raw: bool) -> list[Shape]:
        """Returns the shapes of raw keys or of transactions, in the order of their keys."""
        chosen = [shape for shape in self.shapes.values() if shape.is_raw == is_raw]
        return sorted(chosen, key=lambda shape: shape.prefix)

    def stored_bytes_min(self, start: bytes, end: bytes) -> int:
        """Returns the least disk space that the current pairs of a range need."""
        total = 0.0
        for name, shape in self.shapes.items():
            inside = shape.between(start, end)
            for batch in self.batches[name]:
                if ABSENT not in batch.versions(self.latest, FOREVER):
                    count = bisect.bisect_left(batch.indexes, inside.stop)
                    count -= bisect.bisect_left(batch.indexes, inside.start)
                    total += count * shape.stored_bytes_min
        return int(total)


@dataclass(frozen=True)
class Scan:
    """A scan of a range. It reads at some time between two timestamps."""

    start: bytes
    end: bytes  # The range has no end if this is empty.
    first: int
    last: int = FOREVER
    is_raw: bool = False
    limit: int = 0  # The number of pairs; 0 for all.


def describe(key: bytes) -> str:
    """Returns a key for a message."""
    text = escape(key)
    if len(text) <= 100:
        return f"'{text}'"
    middle = len(text) // 2
    return f"'{text[:30]}…{text[middle - 20 : middle + 20]}…'"


def check_scan(model: Model, scan: Scan, output: Iterable[bytes]) -> tuple[int, int]:
    """Compares the lines that a scan prints with the model. Returns the pairs and their bytes.

    Errors: Violation.
    """
    lines = iter(output)
    line = next(lines, b"")
    pairs = total_bytes = 0
    seen: dict[Batch, int] = {}  # The version of each batch that transactions write.
    absent: set[Batch] = set()  # The output has ended, and these may lack their remaining keys.
    for batch, index in _keys_of(model, scan):
        if scan.limit and pairs == scan.limit:
            break
        if batch in absent:
            continue
        if not line:
            absent.add(batch)
        shape = batch.shape
        head = escape(shape.key(index)).encode() + b"\t"
        value = None
        if line.startswith(head):
            value = line[len(head) : -1]
            pairs += 1
            total_bytes += shape.pair_bytes
            line = next(lines, b"")
        version = _version_of(batch, index, value, scan)
        is_atomic = batch.steps and batch.steps[0].method is Method.TRANSACTION
        if is_atomic and seen.setdefault(batch, version) != version:
            raise Violation(f"a scan sees only a part of a transaction, which writes {batch}")
    if line:
        raise Violation(f"a scan returns an unknown key, or one out of order: {line[:100]!r}")
    return pairs, total_bytes


def _keys_of(model: Model, scan: Scan) -> Iterator[tuple[Batch, int]]:
    for shape in model.sorted_shapes(scan.is_raw):
        for index in shape.between(scan.start, scan.end):
            yield model.batch_of(shape, index), index


def _version_of(batch: Batch, index: int, value: bytes | None, scan: Scan) -> int:
    allowed = batch.versions(scan.first, scan.last)
    for version in allowed:
        if value == (None if version == ABSENT else batch.shape.value(index, version)):
            return version
    key = describe(batch.shape.key(index))
    if value is None:
        problem = f"misses the key {key}, or has another one before it"
    elif set(allowed) == {ABSENT}:
        problem = f"returns the key {key}, which should not exist"
    else:
        problem = f"returns a wrong value of {len(value)} bytes for the key {key}"
    written = f"; its last write is {batch.steps[-1]}" if batch.steps else ""
    raise Violation(f"a scan at {scan.first} or later {problem}{written}")
