"""Reads keys and ranges at a timestamp."""

import sys
from collections.abc import Callable, Iterable, Iterator
from itertools import islice
from typing import Protocol

from . import _messages as pb
from ._attempts import ATTEMPTS, note_reads
from ._batches import Keys, call_for, send_all, split
from ._cluster import Cluster
from ._errors import Refusal, RefusedError
from ._job import Job
from ._keys import Data, KeyDict, Pair, Range, as_key, decode, encode, just_before
from ._locks import lock_timeout, locks_in
from ._runtime import Runtime
from ._writes import WritesView

_FIRST_PAGE_PAIRS = 64
_PAGE_PAIRS_MAX = 4096
_PAGE_BYTES = 2 << 20
_MERGED_PAIRS_MAX = 256  # A scan merges the writes of its transaction in parts of this size.

# A read at this timestamp finds the newest version, or the lock of a commit that has begun. A read
# at the largest one would pass a primary lock, and could then miss what an older snapshot sees.
_NEWEST = 2**64 - 2


class PagesOf[T](Protocol):
    """The items of a scan."""

    async def next_page(self) -> Iterable[T] | None:
        """Returns None at the end. A page may be empty."""


Pages = PagesOf[Pair]


class Converted[T]:
    """The pages of a scan, with an item in place of each pair. None drops the pair."""

    def __init__(self, pages: Pages, convert: Callable[[bytes, bytes], T | None]) -> None:
        self._pages = pages
        self._convert = convert

    async def next_page(self) -> Iterable[T] | None:
        if (page := await self._pages.next_page()) is None:
            return None
        return (item for pair in page if (item := self._convert(*pair)) is not None)


async def get_newest(cluster: Cluster, runtime: Runtime, key: Data) -> bytes | None:
    """Returns what a new snapshot has at a key, but usually needs no timestamp."""
    key = as_key(key)
    note_reads(ATTEMPTS.get(), [Range.of_key(key)])
    job, router = cluster.job(runtime), cluster.router
    # A program that only reads must also learn of new schedulers, and notice another cluster.
    if cluster.scheduler.is_checked:
        request = pb.GetRequest(key=key, version=_NEWEST)
        response, _ = await router.call(job, pb.KV_GET, request, encode(key), is_lone=True)
        if not response.HasField("error"):
            return None if response.not_found else response.value
        # Only a real timestamp can tell whether a lock has expired, or make its owner commit later.
        timestamp = await cluster.scheduler.timestamp(job)
    else:
        timestamp = await router.first_timestamp(job)
    return await Reader(cluster, runtime, timestamp).read_key(job, key)


class Reader:
    """The data of one timestamp. Thread-safety: safe."""

    def __init__(self, cluster: Cluster, runtime: Runtime, timestamp: int) -> None:
        self.cluster = cluster
        self.runtime = runtime
        self.timestamp = timestamp
        self._passed: set[int] = set()  # These transactions can only commit after `timestamp`.

    def job(self) -> Job:
        return self.cluster.job(self.runtime)

    async def get(self, key: Data) -> bytes | None:
        return await self.read_key(self.job(), as_key(key))

    async def read_key(self, job: Job, key: bytes) -> bytes | None:
        request = pb.GetRequest(key=key, version=self.timestamp)
        while True:
            self.name_passed_locks(request.context)
            response, _ = await self.cluster.router.call(job, pb.KV_GET, request, encode(key))
            if not response.HasField("error"):
                return None if response.not_found else response.value
            await self.clear(job, locks_in([response.error]))

    async def get_many(self, keys: Iterable[Data]) -> KeyDict[bytes]:
        return KeyDict(await self.read_keys(checked_keys(keys)))

    async def read_keys(self, wanted: list[bytes]) -> dict[bytes, bytes]:
        """Reads the snapshot itself, also in a transaction, whose commit does not check this."""
        found: dict[bytes, bytes] = {}

        async def read(job: Job, batch: Keys) -> None:
            try:
                await self._read_batch(job, batch, found)
            except RefusedError as error:
                if len(batch) == 1 or error.code != Refusal.OUT_OF_RESOURCES:
                    raise
                await read(job, batch[: len(batch) // 2])
                await read(job, batch[len(batch) // 2 :])

        if wanted:
            job, router = self.job(), self.cluster.router
            await send_all(router, job, await split(router, job, sorted(wanted)), read)
        return {key: found[key] for key in wanted if key in found}

    def scan(
        self, keys: Range, limit: int | None, is_reverse: bool, *, key_only: bool = False
    ) -> Pages:
        """With `key_only`, the values may be missing."""
        return Cursor(self, keys, PageSizes(limit), is_reverse, key_only, None)

    def scan_keys(self, keys: Range, limit: int | None, is_reverse: bool) -> PagesOf[bytes]:
        return Converted(self.scan(keys, limit, is_reverse, key_only=True), lambda key, _: key)

    async def count(self, keys: Range) -> int:
        pages, count = self.scan(keys, None, False, key_only=True), 0
        while (page := await pages.next_page()) is not None:
            count += sum(1 for _ in page)
        return count

    async def keep(self) -> None:
        oldest = await self.cluster.scheduler.keep(self.job(), self.timestamp)
        if oldest > self.timestamp:
            text = f"the data of timestamp {self.timestamp} may already be deleted"
            raise RefusedError(text, code=Refusal.WRONG_STATE)

    def name_passed_locks(self, context: pb.Context) -> None:
        if self._passed:
            context.passed_locks[:] = list(self._passed)

    async def clear(self, job: Job, locks: list[pb.LockInfo]) -> None:
        """Returns when a request that has met these locks should be repeated."""
        resolver = self.cluster.locks
        obstacle = await resolver.resolve_or_pass(job, locks, self.timestamp, self._passed)
        named = obstacle or locks[0]
        await job.pause(lock_timeout(named.key, named.lock_version), is_hasty=obstacle is None)

    async def _read_batch(self, job: Job, keys: Keys, found: dict[bytes, bytes]) -> None:
        while keys:
            request = pb.BatchGetRequest(keys=keys, version=self.timestamp, partial_ok=True)
            self.name_passed_locks(request.context)
            response = await call_for(self.cluster.router, job, pb.KV_BATCH_GET, request, keys)
            pairs, locks = _pairs_and_locks(response.pairs)
            found.update(pairs)
            if locks:
                await self.clear(job, locks)
            else:
                job.renew()
            keys = [lock.key for lock in locks] + keys[len(keys) - response.unread_keys :]


def checked_keys(keys: Iterable[Data]) -> list[bytes]:
    """Returns each key once, in the order of the caller."""
    if isinstance(keys, Data):
        raise TypeError("expected several keys, such as a list, and not a single one")
    return list(dict.fromkeys(map(as_key, keys)))


def _pairs_and_locks(found: Iterable[pb.KvPair]) -> tuple[list[Pair], list[pb.LockInfo]]:
    pairs, errors = [], []
    for pair in found:
        if pair.HasField("error"):
            errors.append(pair.error)
        else:
            pairs.append((pair.key, pair.value))
    return pairs, locks_in(errors)


class PageSizes:
    """Counts the pairs of a scan, and chooses pages that are neither too small nor too large."""

    def __init__(self, limit: int | None) -> None:
        if isinstance(limit, bool) or not isinstance(limit, int | None):
            raise TypeError(f"limit must be an int, not {type(limit).__name__}")
        if limit is not None and limit < 0:
            raise ValueError(f"limit must not be negative, but is {limit}")
        self.remaining = sys.maxsize if limit is None else min(limit, sys.maxsize)
        self.pairs = _FIRST_PAGE_PAIRS

    def adapt_to(self, page: list[Pair]) -> None:
        if page:
            size_bytes = sum(len(key) + len(value) for key, value in page)
            fitting = max(_PAGE_BYTES * len(page) // size_bytes, 1)
            self.pairs = min(fitting, 8 * self.pairs, _PAGE_PAIRS_MAX)

    def take(self, page: list[Pair]) -> list[Pair]:
        """Returns the pairs that are within the limit."""
        del page[self.remaining :]
        self.remaining -= len(page)
        return page


class Cursor:
    """Reads a range page by page. Thread-safety: none."""

    def __init__(
        self,
        reader: Reader,
        keys: Range,
        sizes: PageSizes,
        is_reverse: bool,
        key_only: bool,
        writes: WritesView | None,
    ) -> None:
        self._reader = reader
        self._rest: Range | None = None if keys.is_empty else keys
        self._sizes = sizes
        self._is_reverse = is_reverse
        self._key_only = key_only
        self._writes = writes
        self._merged: Iterator[Pair] = iter(())  # the pairs that come before the rest

    async def next_page(self) -> list[Pair] | None:
        """Returns None at the end. A page may be empty."""
        rest, sizes = self._rest, self._sizes
        if page := list(islice(self._merged, min(sizes.remaining, _MERGED_PAIRS_MAX))):
            return sizes.take(page)
        if rest is None or sizes.remaining == 0:
            return None
        page, edge = await self._read(rest)
        sizes.adapt_to(page)
        below, above = Range(rest.start, edge), Range(edge, rest.end)
        passed, ahead = (above, below) if self._is_reverse else (below, above)
        self._rest = ahead if edge and not ahead.is_empty else None
        if self._writes is None:
            return sizes.take(page)
        self._merged = self._writes.merge(page, passed if self._rest else rest, self._is_reverse)
        return []

    async def _read(self, rest: Range) -> tuple[list[Pair], bytes]:
        """Returns pairs of one region, and the key at which the scan continues, if any."""
        reader, sizes = self._reader, self._sizes
        job = reader.job()
        written = self._writes.count_in(rest) if self._writes else 0
        request = pb.ScanRequest(
            start_key=rest.start,
            end_key=rest.end,
            reverse=self._is_reverse,
            version=reader.timestamp,
            limit=min(sizes.pairs, sizes.remaining + written),
            partial_ok=True,
            key_only=self._key_only,
        )
        bound = encode(rest.start)
        if self._is_reverse:
            bound = just_before(rest.end) if rest.end else b"\xff" * 16
        while True:
            reader.name_passed_locks(request.context)
            response, route = await reader.cluster.router.call(job, pb.KV_SCAN, request, bound)
            if self._is_reverse and not rest.end and route.end:
                bound = route.end  # This was not the last region.
                continue
            try:
                page, locks = _pairs_and_locks(response.pairs)
            except RefusedError as error:
                if request.limit == 1 or error.code != Refusal.OUT_OF_RESOURCES:
                    raise
                request.limit = sizes.pairs = max(request.limit // 8, 1)
                continue
            if not locks:
                break
            await reader.clear(job, locks)
        if response.resume_key:
            return page, response.resume_key
        if len(page) == request.limit:
            return page, page[-1][0] if self._is_reverse else page[-1][0] + b"\0"
        return page, decode(route.start if self._is_reverse else route.end)
