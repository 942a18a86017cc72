"""The classes for asyncio. Their methods are documented in the classes for threads."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable, Generator, Iterable, Sequence
from typing import Any, Concatenate, ParamSpec, TypeVar

from ._blocking_api import BufferedWrites
from ._changes import Changes, Commit
from ._channels import Tls
from ._cluster import DEFAULT_ADDRESS, DEFAULT_LOCK_TTL, DEFAULT_TIMEOUT, Connection, Options
from ._errors import ConflictError
from ._keys import Data, Pair, Range
from ._raw import Raw, RawCursor, Swap
from ._reads import Cursor, Moment, Reader, timestamp_at
from ._retries import Retries
from ._transaction import DEFAULT_LOCK_WAIT, Txn

T = TypeVar("T")
P = ParamSpec("P")


async def _pairs_of(cursor: Cursor | RawCursor) -> AsyncIterator[Pair]:
    while (page := await cursor.next_page()) is not None:
        for pair in page:
            yield pair


class AsyncSnapshot:
    """A Snapshot for asyncio."""

    def __init__(self, reader: Reader) -> None:
        self._reader = reader

    @property
    def timestamp(self) -> int:
        return self._reader.timestamp

    async def get(self, key: Data) -> bytes | None:
        return await self._reader.get(key)

    async def get_many(self, keys: Iterable[Data]) -> dict[bytes, bytes]:
        return await self._reader.get_many(keys)

    def scan(
        self,
        start: Data | None = None,
        end: Data | None = None,
        *,
        prefix: Data | None = None,
        limit: int | None = None,
        reverse: bool = False,
    ) -> AsyncIterator[Pair]:
        return _pairs_of(self._reader.scan(Range.of(start, end, prefix), limit, reverse))

    async def keep(self) -> None:
        await self._reader.keep()


class AsyncTransaction(AsyncSnapshot, BufferedWrites):
    """A Transaction for asyncio. Several tasks may use it, and its locks are taken in turn."""

    def __init__(self, txn: Txn) -> None:
        super().__init__(txn)
        self._txn = txn
        self._turn = asyncio.Lock()

    async def __aenter__(self) -> AsyncTransaction:
        return self

    async def __aexit__(self, _kind: object, error: BaseException | None, _trace: object) -> None:
        if error is not None:  # A rollback need not wait for a lock that another task wants.
            return await self._txn.leave(error)
        async with self._turn:
            await self._txn.leave(None)

    async def get_for_update(self, key: Data, *, wait: float = DEFAULT_LOCK_WAIT) -> bytes | None:
        async with self._turn:
            return await self._txn.get_for_update(key, wait)

    async def commit(self) -> int:
        async with self._turn:
            return await self._txn.commit()

    async def rollback(self) -> None:
        await self._txn.rollback()


class _Beginning:
    """The result of transaction(), for `await` or for `async with`."""

    _txn: AsyncTransaction

    def __init__(self, connection: Connection) -> None:
        self._connection = connection

    def __await__(self) -> Generator[Any, None, AsyncTransaction]:
        return self.__aenter__().__await__()

    async def __aenter__(self) -> AsyncTransaction:
        cluster = self._connection.cluster()
        self._txn = AsyncTransaction(await Txn.begin(cluster, cluster.asyncio))
        return self._txn

    async def __aexit__(self, kind: object, error: BaseException | None, trace: object) -> None:
        await self._txn.__aexit__(kind, error, trace)


class AsyncChangeStream:
    """A ChangeStream for asyncio. Only one task may use it."""

    def __init__(self, changes: Changes) -> None:
        self._changes = changes

    @property
    def timestamp(self) -> int:
        return self._changes.timestamp

    async def poll(self, timeout: float = 0) -> Commit | None:
        return await self._changes.poll(timeout)

    def __aiter__(self) -> AsyncChangeStream:
        return self

    async def __anext__(self) -> Commit:
        return await self._changes.next()


class AsyncRawKeys:
    """RawKeys for asyncio."""

    def __init__(self, connection: Connection) -> None:
        self._connection = connection

    async def get(self, key: Data) -> bytes | None:
        return await self._raw().get(key)

    async def put(self, key: Data, value: Data, *, ttl: int | None = None) -> None:
        await self._raw().put(key, value, ttl)

    async def delete(self, key: Data) -> None:
        await self._raw().delete(key)

    async def ttl(self, key: Data) -> int | None:
        return await self._raw().ttl(key)

    async def compare_and_swap(
        self, key: Data, expected: Data | None, value: Data | None, *, ttl: int | None = None
    ) -> Swap:
        return await self._raw().compare_and_swap(key, expected, value, ttl)

    def scan(
        self,
        start: Data | None = None,
        end: Data | None = None,
        *,
        prefix: Data | None = None,
        limit: int | None = None,
    ) -> AsyncIterator[Pair]:
        return _pairs_of(RawCursor(self._raw(), Range.of(start, end, prefix), limit))

    def _raw(self) -> Raw:
        cluster = self._connection.cluster()
        return Raw(cluster, cluster.asyncio)


class AsyncDatabase:
    """A Database for asyncio. Concurrent tasks share their requests. Any event loop may use it."""

    def __init__(
        self,
        address: str | Sequence[str] = DEFAULT_ADDRESS,
        *,
        timeout: float = DEFAULT_TIMEOUT,
        lock_ttl: float = DEFAULT_LOCK_TTL,
        tls: Tls | None = None,
        token: str | None = None,
    ) -> None:
        self._connection = Connection(Options.of(address, timeout, lock_ttl, tls, token))
        self.raw = AsyncRawKeys(self._connection)

    async def __aenter__(self) -> AsyncDatabase:
        return self

    async def __aexit__(self, *_exception: object) -> None:
        await self.close()

    async def close(self) -> None:
        await asyncio.to_thread(self._connection.close)

    def transaction(self) -> _Beginning:
        """Use it as `async with db.transaction() as txn`, or as `txn = await db.transaction()`."""
        return _Beginning(self._connection)

    async def run(
        self,
        function: Callable[Concatenate[AsyncTransaction, P], Awaitable[T]],
        /,
        *args: P.args,
        **kwargs: P.kwargs,
    ) -> T:
        retries = Retries()
        try:
            while True:
                txn = await self.transaction()
                try:
                    async with txn:
                        result = await function(txn, *args, **kwargs)
                        retries.check_turn(txn._txn)
                        return result
                except ConflictError as conflict:
                    await retries.wait_after(conflict, txn._txn)
        finally:
            retries.end_turn()

    async def snapshot(self, at: Moment | None = None) -> AsyncSnapshot:
        cluster = self._connection.cluster()
        timestamp = await timestamp_at(cluster, cluster.asyncio, at)
        return AsyncSnapshot(Reader(cluster, cluster.asyncio, timestamp))

    async def watch(
        self,
        start: Data | None = None,
        end: Data | None = None,
        *,
        prefix: Data | None = None,
        after: Moment | None = None,
    ) -> AsyncChangeStream:
        cluster, keys = self._connection.cluster(), Range.of(start, end, prefix)
        timestamp = await timestamp_at(cluster, cluster.asyncio, after)
        return AsyncChangeStream(Changes(cluster, cluster.asyncio, keys, timestamp))

    async def get(self, key: Data) -> bytes | None:
        return await (await self.snapshot()).get(key)

    async def put(self, key: Data, value: Data) -> None:
        async def write(txn: AsyncTransaction) -> None:
            txn.put(key, value)

        await self.run(write)

    async def delete(self, key: Data) -> None:
        async def write(txn: AsyncTransaction) -> None:
            txn.delete(key)

        await self.run(write)
