"""Reads what transactions have committed in a range, in the order of their commits."""

import time
from collections import deque
from dataclasses import dataclass

from . import _messages as pb
from ._backlog import DISK_BYTES_MAX, Backlog
from ._cluster import Cluster, checked_seconds
from ._keys import KeyDict, Range, decode, encode
from ._locks import error_of
from ._reads import Reader
from ._runtime import Runtime

_IDLE_SECONDS = 0.05
# Many idle streams would keep the process busy. So they pause longer, the more there are.
_IDLE_SECONDS_PER_STREAM = 0.005
_IDLE_SECONDS_MAX = 2.0


@dataclass(frozen=True)
class Commit:
    """The writes of one transaction in the watched range. A deleted key has the value None."""

    timestamp: int
    changes: dict[bytes, bytes | None]


class Changes:
    """A change stream. After an error, it is where it was. Thread-safety: none."""

    def __init__(self, cluster: Cluster, runtime: Runtime, keys: Range, after: int) -> None:
        self._cluster = cluster
        self._runtime = runtime
        self._keys = keys
        self._read_until = after
        self._ready: deque[Commit] = deque()
        self._backlog: Backlog | None = None  # It has the commits after `_ready`.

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
        backlog, self._backlog = self._backlog, None  # After an error, it is read again.
        if backlog is None:
            # Each transaction that commits before this timestamp has written its versions or locks.
            now = await cluster.scheduler.timestamp(cluster.job(self._runtime))
            reader = Reader(cluster, self._runtime, now)
            backlog = await _read_backlog(reader, self._keys, self._read_until, DISK_BYTES_MAX)
        commits, until = _take(backlog)
        self._ready, self._read_until = deque(commits), until
        if until < backlog.until:
            self._backlog = backlog


async def read_changes(reader: Reader, keys: Range, after: int) -> tuple[list[Commit], int]:
    """Returns the commits after a timestamp, and the timestamp up to which they are complete.

    That is the reader's timestamp, unless the commits are too large.
    """
    return _take(await _read_backlog(reader, keys, after, disk_bytes_max=0))


def _take(backlog: Backlog) -> tuple[list[Commit], int]:
    commits, until = backlog.take()
    return [Commit(timestamp, KeyDict(writes)) for timestamp, writes in commits], until


async def _read_backlog(reader: Reader, keys: Range, after: int, disk_bytes_max: int) -> Backlog:
    job, backlog = reader.cluster.job(reader.runtime), Backlog(reader.timestamp, disk_bytes_max)
    request = pb.ChangesRequest(start_key=keys.start, end_key=keys.end, after=after)
    while not keys.end or request.start_key < keys.end:
        request.until = backlog.until
        reader.name_passed_locks(request.context)
        bound = encode(request.start_key)
        page, route = await reader.cluster.router.call(job, pb.KV_CHANGES, request, bound)
        if page.HasField("error"):
            raise error_of(page.error)
        if page.locks:
            await reader.clear(job, page.locks)
            continue
        for change in page.changes:
            value = change.value if change.HasField("value") else None
            backlog.add(change.commit_version, change.key, value)
        request.start_key = page.next_key or decode(route.end)
        request.start_version = page.next_version if page.next_key else 0
        if not request.start_key:
            break
        job.renew()
    return backlog
