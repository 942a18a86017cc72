"""Takes changes in the order of their keys, and returns them in the order of their commits.

Whenever the memory is full, it is appended to a temporary file, as a run that is sorted by
timestamps. Reading merges the runs. If the file cannot grow, the latest commits are dropped
instead, and the caller must fetch them again.
"""

import contextlib
import heapq
import io
import marshal
import shutil
import struct
import tempfile
import weakref

Writes = dict[bytes, bytes | None]

_MEMORY_BYTES_MAX = 64 << 20  # Only a larger transaction takes more.
_BYTES_PER_CHANGE = 128  # This is about what Python needs besides the key and the value.
DISK_BYTES_MAX = 64 << 30

# In the file, the timestamp and the size precede the writes of each commit.
_HEADER = struct.Struct("=QQ")
_END_OF_RUN = _HEADER.pack(2**64 - 1, 0)


def _bytes_of(writes: Writes) -> int:
    return sum(_BYTES_PER_CHANGE + len(key) + len(value or b"") for key, value in writes.items())


class Backlog:
    """Keeps the changes up to `until`, which add() may lower. Thread-safety: none."""

    def __init__(self, until: int, disk_bytes_max: int) -> None:
        self.until = until
        self._commits: dict[int, Writes] = {}
        self._latest: list[int] = []  # a heap of their negated timestamps
        self._memory_bytes = 0
        self._file: io.FileIO | None = None
        self._file_bytes_left = disk_bytes_max
        self._heads: list[tuple[int, int, int]] = []  # a heap of (timestamp, offset, size) per run

    def add(self, timestamp: int, key: bytes, value: bytes | None) -> None:
        """Adds a change. REQUIRES: take() has not been called."""
        if timestamp > self.until:
            return
        if timestamp not in self._commits:
            self._commits[timestamp] = {}
            heapq.heappush(self._latest, -timestamp)
        self._commits[timestamp][key] = value
        self._memory_bytes += _BYTES_PER_CHANGE + len(key) + len(value or b"")
        if self._is_full() and self._file_bytes_left:
            with contextlib.suppress(OSError):  # The stream then only takes longer.
                self._write_run()
        while self._is_full():
            dropped = -heapq.heappop(self._latest)
            self._memory_bytes -= _bytes_of(self._commits.pop(dropped))
            self.until = dropped - 1

    def take(self) -> tuple[list[tuple[int, Writes]], int]:
        """Removes the earliest commits, about as many as fit into the memory.

        Returns them, and the timestamp up to which they are complete. After an exception, the
        backlog is useless.
        """
        in_memory = sorted(self._commits, reverse=True)
        commits, size_bytes = list[tuple[int, Writes]](), 0
        while True:
            earliest = [self.until + 1, *in_memory[-1:], *(head[0] for head in self._heads[:1])]
            timestamp = min(earliest)
            if timestamp > self.until or size_bytes > _MEMORY_BYTES_MAX:
                return commits, timestamp - 1
            writes: Writes = {}
            while self._heads and self._heads[0][0] == timestamp:
                writes |= self._read_head()
            if timestamp in self._commits:
                writes |= self._commits.pop(in_memory.pop())
            commits.append((timestamp, writes))
            size_bytes += _bytes_of(writes)

    def _is_full(self) -> bool:
        return self._memory_bytes > _MEMORY_BYTES_MAX and len(self._commits) > 1

    def _write_run(self) -> None:
        """Moves the memory to the file. If that fails, the memory stays, and no space is left."""
        bytes_left, self._file_bytes_left = self._file_bytes_left, 0
        if self._file is None:
            bytes_left = min(bytes_left, shutil.disk_usage(tempfile.gettempdir()).free // 2)
            self._file = tempfile.TemporaryFile(buffering=0)  # noqa: SIM115
            weakref.finalize(self, self._file.close)
        if self._memory_bytes > bytes_left:
            return
        run = bytearray()
        for timestamp in sorted(self._commits):
            record = marshal.dumps(self._commits[timestamp])
            run += _HEADER.pack(timestamp, len(record)) + record
        run += _END_OF_RUN
        start = self._file.tell()
        if self._file.write(run) != len(run):
            return
        timestamp, size = _HEADER.unpack_from(run)
        heapq.heappush(self._heads, (timestamp, start + _HEADER.size, size))
        self._file_bytes_left = bytes_left - len(run)
        self._commits, self._latest, self._memory_bytes = {}, [], 0

    def _read_head(self) -> Writes:
        assert self._file is not None
        _, offset, size = self._heads[0]
        self._file.seek(offset)
        data = self._file.read(size + _HEADER.size)
        timestamp, next_size = _HEADER.unpack_from(data, size)
        heapq.heapreplace(self._heads, (timestamp, offset + len(data), next_size))
        writes: Writes = marshal.loads(data)
        return writes
