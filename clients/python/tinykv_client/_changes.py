"""Reads what transactions have committed in a range, in the order of their commits."""

import heapq
import time
from collections import deque
from dataclasses import dataclass

from . import _messages as pb
from ._cluster import Cluster, checked_seconds
from ._keys import KeyDict, Range, decode, encode
from ._locks import error_of
from ._reads import Reader
from ._runtime import Runtime

_IDLE_SECONDS = 0.05
# Many idle streams would keep the process busy. So they pause longer, the more there are.
_IDLE_SECONDS_PER_STREAM = 0.005
_IDLE_SECONDS_MAX = 2.0
# A stream holds about this much at most, unless one transaction is larger.
_BUFFER_BYTES_MAX = 64 << 20
_BYTES_PER_CHANGE = 128  # This is about what Python needs besides the key and the value.


@dataclass(frozen=True)
class Commit:
    """The writes of one transaction in the watched range. A deleted key has the value None."""

    timestamp: int
    changes: dict[bytes, bytes | None]


def _bytes_of(key: bytes, value: bytes | None) -> int:
    return _BYTES_PER_CHANGE + len(key) + len(value or b"")


class _Buffer:
    """Collects the changes up to `until`. If they are too large, it drops the latest commits."""

    def __init__(self, until: int) -> None:
        self.until = until
        self._commits: dict[int, dict[bytes, bytes | None]] = {}
        self._latest: list[int] = []  # a heap of the negated timestamps
        self._size_bytes = 0

    def add(self, change: pb.Change) -> None:
        timestamp, key = change.commit_version, change.key
        if timestamp > self.until:
            return
        if timestamp not in self._commits:
            self._commits[timestamp] = {}
            heapq.heappush(self._latest, -timestamp)
        value = self._commits[timestamp][key] = change.value if change.HasField("value") else None
        self._size_bytes += _bytes_of(key, value)
        while self._size_bytes > _BUFFER_BYTES_MAX and len(self._commits) > 1:
            dropped = -heapq.heappop(self._latest)
            self._size_bytes -= sum(_bytes_of(*pair) for pair in self._commits.pop(dropped).items())
            self.until = dropped - 1

    def commits(self) -> list[Commit]:
        return [Commit(at, KeyDict(self._commits[at])) for at in sorted(self._commits)]


class Changes:
    """A change stream. After an error, it is where it was. Thread-safety: none."""

    def __init__(self, cluster: Cluster, runtime: Runtime, keys: Range, after: int) -> None:
        self._cluster = cluster
        self._runtime = runtime
        self._keys = keys
        self._read_until = after
        self._ready: deque[Commit] = deque()

    @property
    def timestamp(self) -> int:
        """All commits up to this timestamp have been returned, and no later one."""
        return self._ready[0].timestamp - 1 if self._ready else self._read_until

    async def poll(self, timeout: float) -> Commit | None:
        end = time.monotonic() + checked_seconds("timeout", timeout, 0)
        streams = self._cluster.polling_streams
        try:
            streams.add(self)
            while not self._ready:
                await self._read()
                if not self._ready:
                    if (remaining := end - time.monotonic()) <= 0:
                        return None
                    pause = max(len(streams) * _IDLE_SECONDS_PER_STREAM, _IDLE_SECONDS)
                    await self._runtime.sleep(min(remaining, pause, _IDLE_SECONDS_MAX))
        finally:
            streams.discard(self)
        return self._ready.popleft()

    async def next(self) -> Commit:
        while (commit := await self.poll(60)) is None:
            pass
        return commit

    async def _read(self) -> None:
        cluster = self._cluster
        # Each transaction that commits before this timestamp has written its versions or its locks.
        now = await cluster.scheduler.timestamp(cluster.job(self._runtime))
        reader = Reader(cluster, self._runtime, now)
        commits, until = await read_changes(reader, self._keys, self._read_until)
        self._ready, self._read_until = deque(commits), until


async def read_changes(reader: Reader, keys: Range, after: int) -> tuple[list[Commit], int]:
    """Returns the commits after a timestamp, and the timestamp up to which they are complete.

    That is the reader's timestamp, unless the commits are too large.
    """
    job, buffer = reader.cluster.job(reader.runtime), _Buffer(reader.timestamp)
    request = pb.ChangesRequest(start_key=keys.start, end_key=keys.end, after=after)
    while not keys.end or request.start_key < keys.end:
        request.until = buffer.until
        reader.name_passed_locks(request.context)
        bound = encode(request.start_key)
        page, route = await reader.cluster.router.call(job, pb.KV_CHANGES, request, bound)
        if page.HasField("error"):
            raise error_of(page.error)
        if page.locks:
            await reader.clear(job, page.locks)
            continue
        for change in page.changes:
            buffer.add(change)
        request.start_key = page.next_key or decode(route.end)
        request.start_version = page.next_version if page.next_key else 0
        if not request.start_key:
            break
        job.renew()
    return buffer.commits(), buffer.until
