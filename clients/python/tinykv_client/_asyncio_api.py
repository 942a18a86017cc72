"""The classes for asyncio. The classes for threads document the details of their methods."""

import asyncio
import inspect
from collections.abc import (
    AsyncIterator,
    Awaitable,
    Callable,
    Coroutine,
    Generator,
    Iterable,
    Sequence,
)
from typing import Any, Concatenate

from ._attempts import ATTEMPTS, repeatable_writes, separate_write
from ._blocking_api import BaseLease, BaseSnapshot, BufferedWrites, candidate_of
from ._changes import Changes, Commit
from ._channels import Tls
from ._cluster import (
    DEFAULT_ADDRESS,
    DEFAULT_LOCK_TTL,
    DEFAULT_TIMEOUT,
    Cluster,
    Connection,
    Isolation,
    Options,
)
from ._functions import FunctionCall, check_function, checked_awaitable
from ._keys import Data, KeyDict, Pair, Range
from ._leases import DEFAULT_LEASE_TTL, Candidate
from ._raw import Raw, RawCursor, Swap
from ._moments import Moment, timestamp_at
from ._reads import PagesOf, Reader, get_newest
from ._retries import Retries, conflict_behind
from ._runner import Body, Runner, poll
from ._transaction import DEFAULT_LOCK_WAIT, Txn


async def async_items_of[T](cursor: PagesOf[T]) -> AsyncIterator[T]:
    while (page := await cursor.next_page()) is not None:
        for item in page:
            yield item


class AsyncSnapshot(BaseSnapshot):
    """A Snapshot for asyncio."""

    async def get(self, key: Data) -> bytes | None:
        """Returns the value, or None if the key does not exist."""
        return await self._reader.get(key)

    async def get_many(self, keys: Iterable[Data]) -> KeyDict[bytes]:
        """Returns those keys that exist, with their values, in the order of `keys`.

        Snapshot.get_many() has the details.
        """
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
        """Returns the pairs from `start` on and before `end` whose keys begin with `prefix`.

        Use it with `async for`. Snapshot.scan() has the details.
        """
        return async_items_of(self._reader.scan(Range.of(start, end, prefix), limit, reverse))

    def scan_keys(
        self,
        start: Data | None = None,
        end: Data | None = None,
        *,
        prefix: Data | None = None,
        limit: int | None = None,
        reverse: bool = False,
    ) -> AsyncIterator[bytes]:
        """Does what scan() does, but returns only the keys, and downloads no values."""
        return async_items_of(self._reader.scan_keys(Range.of(start, end, prefix), limit, reverse))

    async def count(
        self, start: Data | None = None, end: Data | None = None, *, prefix: Data | None = None
    ) -> int:
        """Returns the number of keys that scan_keys() finds, and takes as long."""
        return await self._reader.count(Range.of(start, end, prefix))

    async def keep(self) -> None:
        """Keeps this data readable for as long as the current data, which is usually 10 minutes.

        Snapshot.keep() has the details.
        """
        await self._reader.keep()


class AsyncTransaction(AsyncSnapshot, BufferedWrites):
    """A Transaction for asyncio. Several tasks may use it, and its locks are taken in turn.

    put(), delete() and lock() take no await. If that of another call is forgotten, the commit
    raises TypeError.
    """

    def __init__(self, txn: Txn) -> None:
        super().__init__(txn)
        self._txn = txn
        self._turn = asyncio.Lock()
        self._unbegun: dict[object, tuple[str, Coroutine[Any, Any, Any]]] = {}  # reads and locks

    async def __aenter__(self) -> AsyncTransaction:
        return self

    async def __aexit__(self, _kind: object, error: BaseException | None, _trace: object) -> None:
        if error is not None:  # A rollback need not wait for a lock that another task wants.
            return await self._txn.leave(error)
        async with self._turn:
            self._check_unbegun()
            await self._txn.leave(None)

    @inspect.markcoroutinefunction
    def get(self, key: Data) -> Coroutine[Any, Any, bytes | None]:
        """Returns the value, or None if the key does not exist."""
        return self._cancellable("get", lambda: self._txn.get(key))

    @inspect.markcoroutinefunction
    def get_many(self, keys: Iterable[Data]) -> Coroutine[Any, Any, KeyDict[bytes]]:
        """Returns those keys that exist, with their values, in the order of `keys`.

        Snapshot.get_many() has the details.
        """
        return self._cancellable("get_many", lambda: self._txn.get_many(keys))

    @inspect.markcoroutinefunction
    def get_for_update(
        self, key: Data, *, wait: float = DEFAULT_LOCK_WAIT
    ) -> Coroutine[Any, Any, bytes | None]:
        """Locks a key until the transaction ends, and returns its newest value or the own write.

        Transaction.get_for_update() has the details.
        """
        return self._lock_call("get_for_update", lambda: self._txn.get_for_update(key, wait))

    @inspect.markcoroutinefunction
    def get_many_for_update(
        self, keys: Iterable[Data], *, wait: float = DEFAULT_LOCK_WAIT
    ) -> Coroutine[Any, Any, KeyDict[bytes]]:
        """Locks all keys as get_for_update() does. Returns those that exist, as get_many() does.

        Transaction.get_many_for_update() has the details.
        """
        work = self._txn.get_many_for_update
        return self._lock_call("get_many_for_update", lambda: work(keys, wait))

    @inspect.markcoroutinefunction
    def read_and_lock(
        self, read: Iterable[Data], locked: Iterable[Data], *, wait: float = DEFAULT_LOCK_WAIT
    ) -> Coroutine[Any, Any, KeyDict[bytes]]:
        """Does get_many(read) and get_many_for_update(locked) at once, which saves a round trip.

        Transaction.read_and_lock() has the details.
        """
        work = self._txn.read_and_lock
        return self._lock_call("read_and_lock", lambda: work(read, locked, wait))

    @inspect.markcoroutinefunction
    def add(
        self, key: Data, amount: int = 1, *, wait: float = DEFAULT_LOCK_WAIT
    ) -> Coroutine[Any, Any, int]:
        """Adds `amount` to a counter, and returns the sum. A missing key counts as 0.

        Transaction.add() has the details.
        """
        return self._before_commit("add", lambda: self._txn.add(key, amount, wait))

    @inspect.markcoroutinefunction
    def delete_range(
        self, start: Data | None = None, end: Data | None = None, *, prefix: Data | None = None
    ) -> Coroutine[Any, Any, None]:
        """Deletes the keys that this transaction can see in a range, which is given as for scan().

        Transaction.delete_range() has the details.
        """
        txn = self._txn
        return self._before_commit("delete_range", lambda: txn.delete_range(start, end, prefix))

    @inspect.markcoroutinefunction
    def require(self, lease: BaseLease) -> Coroutine[Any, Any, None]:
        """Lets this transaction commit only before the lease is released or has another holder.

        Transaction.require() has the details.
        """
        return self._before_commit("require", lambda: candidate_of(lease).require(self._txn))

    async def commit(self) -> int:
        """Writes everything atomically. Returns the commit timestamp, or the snapshot's if there
        are no writes.

        Transaction.commit() has the details.
        """
        async with self._turn:
            self._check_unbegun()
            return await self._txn.commit()

    @inspect.markcoroutinefunction
    def rollback(self) -> Coroutine[Any, Any, None]:
        """Discards the writes and releases the locks. After the end, it does nothing."""
        self._txn.unawaited.append("rollback")  # After the rollback, no commit looks at this.
        return self._txn.rollback()

    def _before_commit[T](
        self, name: str, work: Callable[[], Awaitable[T]]
    ) -> Coroutine[Any, Any, T]:
        """Returns a coroutine for `work`, without which the transaction cannot commit."""

        async def call() -> T:
            self._txn.unawaited.remove(name)
            async with self._turn:
                return await work()

        self._txn.unawaited.append(name)
        return call()

    def _lock_call[T](self, name: str, work: Callable[[], Awaitable[T]]) -> Coroutine[Any, Any, T]:
        async def in_turn() -> T:
            async with self._turn:
                return await work()

        return self._cancellable(name, in_turn)

    def _cancellable[T](
        self, name: str, work: Callable[[], Awaitable[T]]
    ) -> Coroutine[Any, Any, T]:
        """Returns a coroutine for `work`, which must begin or be cancelled before the commit."""

        async def call() -> T:
            del self._unbegun[ticket]
            return await work()

        ticket, coroutine = object(), call()
        self._unbegun[ticket] = (name, coroutine)
        return coroutine

    def _check_unbegun(self) -> None:
        """Lets the commit fail for a read or a lock that has neither begun nor been cancelled."""
        for name, call in self._unbegun.values():
            if self._txn.has_ended or inspect.getcoroutinestate(call) != inspect.CORO_CREATED:
                continue
            task = next((one for one in asyncio.all_tasks() if one.get_coro() is call), None)
            if task is None:
                call.close()  # The commit reports it, so Python need not warn later.
            if task is None or not task.cancelling():
                self._txn.unawaited.append(name)


class _Beginning:
    """The result of transaction(), for `await` or for `async with`."""

    _txn: AsyncTransaction

    def __init__(self, connection: Connection, isolation: Isolation | None) -> None:
        self._isolation = isolation
        self._connection = connection

    def __await__(self) -> Generator[Any, None, AsyncTransaction]:
        return self.__aenter__().__await__()

    async def __aenter__(self) -> AsyncTransaction:
        cluster = self._connection.cluster()
        self._txn = AsyncTransaction(await Txn.begin(cluster, cluster.asyncio, self._isolation))
        return self._txn

    async def __aexit__(self, kind: object, error: BaseException | None, trace: object) -> None:
        await self._txn.__aexit__(kind, error, trace)


class AsyncLease(BaseLease):
    """A Lease for asyncio."""

    def __init__(self, database: AsyncDatabase, candidate: Candidate) -> None:
        self._runner = database._runner()
        self._candidate = candidate

    async def __aenter__(self) -> AsyncLease:
        await self._candidate.enter(self._runner)
        return self

    async def __aexit__(self, _kind: object, error: BaseException | None, _trace: object) -> None:
        await self._candidate.leave(self._runner, error)

    async def acquire(self, *, wait: float = 0) -> bool:
        """Takes or renews the lease. Returns False if it has another holder for `wait` seconds."""
        return await poll(self._runner, lambda: self._runner.run(self._candidate.acquire), wait)

    async def renew(self) -> None:
        """Lets the ttl begin again. Raises LeaseLostError unless the lease is still held."""
        await self._runner.run(self._candidate.renew)

    async def release(self) -> None:
        """Frees the lease at once. Does nothing if it has another holder, or none."""
        await self._runner.run(self._candidate.release)

    async def holder(self) -> str | None:
        """Returns the label of the candidate that holds the lease now, or None if it is free."""
        return await self._runner.run(self._candidate.holder)


class AsyncChangeStream:
    """A ChangeStream for asyncio. Only one task may use it."""

    def __init__(self, changes: Changes) -> None:
        self._changes = changes

    @property
    def timestamp(self) -> int:
        """All commits up to this timestamp have been returned. watch(after=...) continues here."""
        return self._changes.timestamp

    async def poll(self, timeout: float = 0) -> Commit | None:
        """Returns the next commit, or None if there is none within `timeout` seconds.

        ChangeStream.poll() has the details.
        """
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
        """Returns the value, or None if the key does not exist."""
        return await self._raw().get(key)

    async def put(self, key: Data, value: Data, *, ttl: int | None = None) -> None:
        """Sets a value, which expires after `ttl` seconds unless that is None."""
        with separate_write(ATTEMPTS.get()):
            await self._raw().put(key, value, ttl)

    async def delete(self, key: Data) -> None:
        """Deletes a key, which need not exist."""
        with separate_write(ATTEMPTS.get()):
            await self._raw().delete(key)

    async def ttl(self, key: Data) -> int | None:
        """Returns the remaining seconds, 0 if the key never expires, or None if it is missing."""
        return await self._raw().ttl(key)

    async def compare_and_swap(
        self, key: Data, expected: Data | None, value: Data | None, *, ttl: int | None = None
    ) -> Swap:
        """Writes `value` only if the key has the value `expected`. None stands for no key."""
        with separate_write(ATTEMPTS.get()):
            return await self._raw().compare_and_swap(key, expected, value, ttl)

    def scan(
        self,
        start: Data | None = None,
        end: Data | None = None,
        *,
        prefix: Data | None = None,
        limit: int | None = None,
    ) -> AsyncIterator[Pair]:
        """Does what Snapshot.scan() does, but each page shows its own moment."""
        return async_items_of(RawCursor(self._raw(), Range.of(start, end, prefix), limit))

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
        isolation: Isolation = "serializable",
    ) -> None:
        """Takes the same arguments as Database."""
        self._connection = Connection(Options.of(address, timeout, lock_ttl, tls, token, isolation))
        self.raw = AsyncRawKeys(self._connection)

    async def __aenter__(self) -> AsyncDatabase:
        return self

    async def __aexit__(self, *_exception: object) -> None:
        await self.close()

    async def close(self) -> None:
        """Waits until the locks of ended transactions are removed, and closes the connections."""
        await asyncio.to_thread(self._connection.close)

    def transaction(self, *, isolation: Isolation | None = None) -> _Beginning:
        """Use it as `async with db.transaction() as txn`, or as `txn = await db.transaction()`."""
        return _Beginning(self._connection, isolation)

    async def run[**P, T](
        self,
        function: Callable[Concatenate[AsyncTransaction, P], Awaitable[T]],
        /,
        *args: P.args,
        **kwargs: P.kwargs,
    ) -> T:
        """Awaits `function(txn, *args, **kwargs)`, commits, and returns the function's result.

        Database.run() has the details.
        """
        return await self.run_with(None, function, *args, **kwargs)

    async def run_with[**P, T](
        self,
        isolation: Isolation | None,
        function: Callable[Concatenate[AsyncTransaction, P], Awaitable[T]],
        /,
        *args: P.args,
        **kwargs: P.kwargs,
    ) -> T:
        """Does what run() does, at the given isolation level. None is that of the database."""
        check_function(function)
        retries = Retries()
        try:
            while True:
                cluster = self._connection.cluster()
                txn = AsyncTransaction(await retries.begin(cluster, cluster.asyncio, isolation))
                try:
                    async with txn:
                        with FunctionCall(function, txn, retries.attempt_of(txn._txn)) as call:
                            result = await checked_awaitable(function(txn, *args, **kwargs))
                        call.check_result(result, txn._txn)
                        retries.check_turn(txn._txn)
                        return result
                except Exception as error:
                    await txn._txn.require_one_moment(error)
                    await retries.wait_after(conflict_behind(error, txn._txn), txn._txn)
        finally:
            retries.end()

    def lease(
        self, name: Data, *, ttl: float = DEFAULT_LEASE_TTL, label: str | None = None
    ) -> AsyncLease:
        """Returns a new candidate for the lease `name`, which does not hold it yet.

        Database.lease() has the details.
        """
        return AsyncLease(self, Candidate(name, ttl, label))

    async def snapshot(self, at: Moment | None = None) -> AsyncSnapshot:
        """Returns the data of now, of a timestamp, of a datetime, or of a timedelta ago."""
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
        """Returns the commits in a range that come after a moment, by default after this call.

        Database.watch() has the details.
        """
        cluster, keys = self._connection.cluster(), Range.of(start, end, prefix)
        timestamp = await timestamp_at(cluster, cluster.asyncio, after)
        return AsyncChangeStream(Changes(cluster, cluster.asyncio, keys, timestamp))

    async def get(self, key: Data) -> bytes | None:
        """Returns what a new snapshot has at one key. It usually needs only one round trip."""
        cluster = self._connection.cluster()
        return await get_newest(cluster, cluster.asyncio, key)

    async def put(self, key: Data, value: Data) -> None:
        """Sets one key in a transaction of its own."""

        async def write(txn: AsyncTransaction) -> None:
            txn.put(key, value)

        await self.run(write)

    async def delete(self, key: Data) -> None:
        """Deletes one key in a transaction of its own."""

        async def write(txn: AsyncTransaction) -> None:
            txn.delete(key)

        await self.run(write)

    async def cluster_id(self) -> int:
        """Returns the id of the cluster. Save it with a timestamp, which is valid only there."""
        cluster = self._connection.cluster()
        return await cluster.scheduler.cluster_id(cluster.job(cluster.asyncio))

    def _runner(self) -> Runner:
        return _AsyncRunner(self)


class _AsyncRunner:
    def __init__(self, database: AsyncDatabase) -> None:
        self._database = database

    def cluster(self) -> Cluster:
        return self._database._connection.cluster()

    async def run[T](self, body: Body[T]) -> T:
        with repeatable_writes():
            return await self._database.run_with("snapshot", lambda txn: body(txn._txn))

    async def sleep(self, seconds: float) -> None:
        await asyncio.sleep(seconds)
