"""The classes for threads. They only check arguments, and run the coroutines of the protocol."""

import inspect
import time
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import AbstractContextManager
from datetime import datetime
from typing import Concatenate

from ._attempts import ATTEMPTS, repeatable_writes, separate_write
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
    checked_seconds,
)
from ._functions import FunctionCall, check_function
from ._job import limited_to
from ._keys import Data, KeyDict, Pair, Range
from ._leases import DEFAULT_LEASE_TTL, Candidate
from ._raw import Raw, RawCursor, Swap
from ._moments import Moment, time_of, timestamp_at
from ._reads import PagesOf, Reader, get_newest
from ._retries import Retries, conflict_behind
from ._runner import Body, Runner, poll
from ._runtime import finish
from ._transaction import DEFAULT_LOCK_WAIT, Txn


def time_limit(seconds: float) -> AbstractContextManager[None]:
    """Makes all calls inside a with statement give up after `seconds`, with all their retries.

    It applies to this thread or task, and to the tasks that it starts. It interrupts no code of
    yours. A commit may take half a second more to learn its outcome.
    """
    return limited_to(checked_seconds("seconds", seconds, 0))


def expected[T](kind: type[T], argument: T) -> T:
    """Refuses an argument of another type, such as a class for asyncio in a call for threads."""
    if not isinstance(argument, kind):
        raise TypeError(f"expected {kind.__name__}, not {type(argument).__name__}")
    return argument


def items_of[T](cursor: PagesOf[T]) -> Iterator[T]:
    while (page := finish(cursor.next_page())) is not None:
        yield from page


class BaseSnapshot:
    """The members of snapshots that make no call, and so are the same with asyncio."""

    def __init__(self, reader: Reader) -> None:
        self._reader = reader

    @property
    def timestamp(self) -> int:
        """The timestamp of the data. `timestamp >> 18` is its time in milliseconds since 1970."""
        return self._reader.timestamp

    @property
    def time(self) -> datetime:
        """The time of `timestamp` in UTC. It is the cluster's, and so the same for all clients."""
        return time_of(self._reader.timestamp)


class Snapshot(BaseSnapshot):
    """The data of one timestamp. Threads can share it."""

    def get(self, key: Data) -> bytes | None:
        """Returns the value, or None if the key does not exist."""
        return finish(self._reader.get(key))

    def get_many(self, keys: Iterable[Data]) -> KeyDict[bytes]:
        """Returns those keys that exist, with their values, in the order of `keys`.

        The keys of the result are bytes, but a lookup also finds them as str.
        """
        return finish(self._reader.get_many(keys))

    def scan(
        self,
        start: Data | None = None,
        end: Data | None = None,
        *,
        prefix: Data | None = None,
        limit: int | None = None,
        reverse: bool = False,
    ) -> Iterator[Pair]:
        """Returns the pairs from `start` on and before `end` whose keys begin with `prefix`.

        An empty `end` is no end. The iterator reads one page at a time. In a transaction, it shows
        the writes that were made before this call. A serializable transaction protects the range
        as far as the iterator has come. So the iterator raises ClosedError after the end of such a
        transaction, unless that has committed without writes.
        """
        return items_of(self._reader.scan(Range.of(start, end, prefix), limit, reverse))

    def scan_keys(
        self,
        start: Data | None = None,
        end: Data | None = None,
        *,
        prefix: Data | None = None,
        limit: int | None = None,
        reverse: bool = False,
    ) -> Iterator[bytes]:
        """Does what scan() does, but returns only the keys, and downloads no values."""
        return items_of(self._reader.scan_keys(Range.of(start, end, prefix), limit, reverse))

    def count(
        self, start: Data | None = None, end: Data | None = None, *, prefix: Data | None = None
    ) -> int:
        """Returns the number of keys that scan_keys() finds, and takes as long."""
        return finish(self._reader.count(Range.of(start, end, prefix)))

    def keep(self) -> None:
        """Keeps this data readable for as long as the current data, which is usually 10 minutes.

        A longer reader repeats the call. It needs the role admin.
        """
        finish(self._reader.keep())


class BufferedWrites:
    """The methods of transactions that make no call, and so are the same with asyncio."""

    _txn: Txn

    @property
    def isolation(self) -> Isolation:
        """The level of this transaction: "snapshot" or "serializable"."""
        return self._txn.isolation

    @property
    def commit_timestamp(self) -> int | None:
        """The result of commit(), or None unless that has succeeded."""
        return self._txn.commit_timestamp

    def put(self, key: Data, value: Data) -> None:
        """Sets the value of a key."""
        self._txn.put(key, value)

    def delete(self, key: Data) -> None:
        """Deletes a key, which need not exist."""
        self._txn.delete(key)

    def lock(self, key: Data) -> None:
        """Makes the commit fail if another transaction writes or locks `key` during this one.

        Under snapshot isolation, lock a key that you only read, if your writes are wrong as soon as
        it changes. Locks exclude each other. A serializable transaction needs none.
        """
        self._txn.lock(key)


class Transaction(Snapshot, BufferedWrites):
    """Reads a snapshot and its own writes, and buffers these until the commit.

    A with statement commits it, or rolls it back after an exception. Only one thread may use it at
    a time. As with any with statement, an interrupt just at its end can skip that. The locks then
    stay until rollback(), or expire after the last reference. Database.run() has no such gap.
    """

    def __init__(self, txn: Txn) -> None:
        super().__init__(txn)
        self._txn = txn

    def __enter__(self) -> Transaction:
        return self

    def __exit__(self, _kind: object, error: BaseException | None, _trace: object) -> None:
        try:
            finish(self._txn.leave(error))
        except BaseException:
            finish(self._txn.rollback(waits=False))
            raise

    def get_for_update(self, key: Data, *, wait: float = DEFAULT_LOCK_WAIT) -> bytes | None:
        """Locks a key until the transaction ends, and returns its newest value or the own write.

        The value may be newer than the snapshot, which the other reads still show. If another
        transaction has the key for `wait` seconds, raises LockTimeoutError. After any Error, the
        transaction has lost all its locks, and its other calls raise the same error. If a store
        does not answer, the timeout of the database applies instead of `wait`.
        """
        return finish(self._txn.get_for_update(key, wait))

    def get_many_for_update(
        self, keys: Iterable[Data], *, wait: float = DEFAULT_LOCK_WAIT
    ) -> KeyDict[bytes]:
        """Locks all keys as get_for_update() does. Returns those that exist, as get_many() does.

        It usually needs one request for each region, and `wait` counts for all keys together.
        Transactions that take all their locks with one such call do not deadlock with each other.
        """
        return finish(self._txn.get_many_for_update(keys, wait))

    def read_and_lock(
        self, read: Iterable[Data], locked: Iterable[Data], *, wait: float = DEFAULT_LOCK_WAIT
    ) -> KeyDict[bytes]:
        """Does get_many(read) and get_many_for_update(locked) at once, which saves a round trip.

        Returns the pairs of both. A key that is in both lists counts only as locked. If only the
        read fails, the transaction keeps the locks.
        """
        return finish(self._txn.read_and_lock(read, locked, wait))

    def add(self, key: Data, amount: int = 1, *, wait: float = DEFAULT_LOCK_WAIT) -> int:
        """Adds `amount` to a counter, and returns the sum. A missing key counts as 0.

        A counter is a decimal number of 64 bits, such as b"-12". It is read with get_for_update(),
        so transactions wait for each other instead of failing. Raises ValueError if the key has
        another value, and OverflowError if the sum does not fit.
        """
        return finish(self._txn.add(key, amount, wait))

    def delete_range(
        self, start: Data | None = None, end: Data | None = None, *, prefix: Data | None = None
    ) -> None:
        """Deletes the keys that this transaction can see in a range, which is given as for scan().

        The range needs an `end` or a `prefix`. With end="", it has all keys from `start` on. If
        another transaction adds a key there meanwhile, a serializable one has a conflict. Under
        snapshot isolation, that key stays. After an error, nothing is deleted.
        """
        finish(self._txn.delete_range(start, end, prefix))

    def require(self, lease: BaseLease) -> None:
        """Lets this transaction commit only before the lease is released or has another holder.

        Raises LeaseLostError unless the lease was held when the transaction began. After any error,
        the transaction cannot commit. It works at both isolation levels.
        """
        finish(candidate_of(lease).require(self._txn))

    def commit(self) -> int:
        """Writes everything atomically. Returns the commit timestamp, or the snapshot's if there
        are no writes.

        If an answer is lost, and the outcome cannot be learned within the timeout, it raises
        OutcomeUnknownError. A commit that is interrupted or cancelled may also have succeeded.
        """
        return finish(self._txn.commit())

    def rollback(self) -> None:
        """Discards the writes and releases the locks. After the end, it does nothing."""
        finish(self._txn.rollback())


class BaseLease:
    """A Lease or an AsyncLease. All transactions accept both."""

    _candidate: Candidate


def candidate_of(lease: BaseLease) -> Candidate:
    if not isinstance(lease, BaseLease):
        raise TypeError(f"expected the result of lease(), not {type(lease).__name__}")
    return lease._candidate


class Lease(BaseLease):
    """A claim to a name that has at most one holder. Threads can share it, and are one holder.

    Nothing renews it in the background. All calls can be repeated after an OutcomeUnknownError.

    A with statement waits until it has the lease, and until no other thread is inside a with
    statement of this object. At its end, it releases the lease, or raises LeaseLostError.
    """

    def __init__(self, database: Database, candidate: Candidate) -> None:
        self._runner = database._runner()
        self._candidate = candidate

    def __enter__(self) -> Lease:
        finish(self._candidate.enter(self._runner))
        return self

    def __exit__(self, _kind: object, error: BaseException | None, _trace: object) -> None:
        finish(self._candidate.leave(self._runner, error))

    def acquire(self, *, wait: float = 0) -> bool:
        """Takes or renews the lease. Returns False if it has another holder for `wait` seconds."""
        return finish(poll(self._runner, lambda: self._runner.run(self._candidate.acquire), wait))

    def renew(self) -> None:
        """Lets the ttl begin again. Raises LeaseLostError unless the lease is still held."""
        finish(self._runner.run(self._candidate.renew))

    def release(self) -> None:
        """Frees the lease at once. Does nothing if it has another holder, or none."""
        finish(self._runner.run(self._candidate.release))

    def holder(self) -> str | None:
        """Returns the label of the candidate that holds the lease now, or None if it is free."""
        return finish(self._runner.run(self._candidate.holder))


class ChangeStream:
    """An endless iterator over commits, without gaps or duplicates. Only one thread may use it.

    After an error, the stream is where it was, and can be used again.
    """

    def __init__(self, changes: Changes) -> None:
        self._changes = changes

    @property
    def timestamp(self) -> int:
        """All commits up to this timestamp have been returned. watch(after=...) continues here."""
        return self._changes.timestamp

    def poll(self, timeout: float = 0) -> Commit | None:
        """Returns the next commit, or None if there is none within `timeout` seconds.

        It asks the stores at least once. If one does not answer, it raises UnavailableError after
        the timeout of the database, because None would claim that there is no commit.
        """
        return finish(self._changes.poll(timeout))

    def __iter__(self) -> ChangeStream:
        return self

    def __next__(self) -> Commit:
        return finish(self._changes.next())


class RawKeys:
    """Keys without transactions. They are separate from the keys of transactions.

    After a lost answer, a write is repeated, but takes effect only once.
    """

    def __init__(self, connection: Connection) -> None:
        self._connection = connection

    def get(self, key: Data) -> bytes | None:
        """Returns the value, or None if the key does not exist."""
        return finish(self._raw().get(key))

    def put(self, key: Data, value: Data, *, ttl: int | None = None) -> None:
        """Sets a value, which expires after `ttl` seconds unless that is None."""
        with separate_write(ATTEMPTS.get()):
            finish(self._raw().put(key, value, ttl))

    def delete(self, key: Data) -> None:
        """Deletes a key, which need not exist."""
        with separate_write(ATTEMPTS.get()):
            finish(self._raw().delete(key))

    def ttl(self, key: Data) -> int | None:
        """Returns the remaining seconds, 0 if the key never expires, or None if it is missing."""
        return finish(self._raw().ttl(key))

    def compare_and_swap(
        self, key: Data, expected: Data | None, value: Data | None, *, ttl: int | None = None
    ) -> Swap:
        """Writes `value` only if the key has the value `expected`. None stands for no key."""
        with separate_write(ATTEMPTS.get()):
            return finish(self._raw().compare_and_swap(key, expected, value, ttl))

    def scan(
        self,
        start: Data | None = None,
        end: Data | None = None,
        *,
        prefix: Data | None = None,
        limit: int | None = None,
    ) -> Iterator[Pair]:
        """Does what Snapshot.scan() does, but each page shows its own moment."""
        return items_of(RawCursor(self._raw(), Range.of(start, end, prefix), limit))

    def _raw(self) -> Raw:
        cluster = self._connection.cluster()
        return Raw(cluster, cluster.blocking)


class Database:
    """A cluster. All threads of a program should share one. The first request connects.

    Keys and values are bytes, or str, which is stored as UTF-8. Reads return bytes.
    """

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
        """`address` is HOST:PORT of a scheduler or a store, or a list of them, also with commas.

        A request gives up after `timeout` seconds. The time begins again with each page of a scan
        and each part of a commit. If this process dies or stalls, others may remove its locks
        after `lock_ttl` seconds.

        `isolation` is the level of its transactions. With "serializable", a commit fails if another
        transaction has changed a key or a range that this one has read or written. With "snapshot",
        only the written keys count.
        """
        self._connection = Connection(Options.of(address, timeout, lock_ttl, tls, token, isolation))
        self.raw = RawKeys(self._connection)

    def __enter__(self) -> Database:
        return self

    def __exit__(self, *_exception: object) -> None:
        self.close()

    def close(self) -> None:
        """Waits until the locks of ended transactions are removed, and closes the connections."""
        self._connection.close()

    def transaction(self, *, isolation: Isolation | None = None) -> Transaction:
        """Begins a transaction. It sees all that have ended before.

        `isolation` replaces the level of the database.
        """
        cluster = self._connection.cluster()
        return Transaction(finish(Txn.begin(cluster, cluster.blocking, isolation)))

    def run[**P, T](
        self,
        function: Callable[Concatenate[Transaction, P], T],
        /,
        *args: P.args,
        **kwargs: P.kwargs,
    ) -> T:
        """Calls `function(txn, *args, **kwargs)`, commits, and returns the function's result.

        After a conflict, it begins again, until the timeout. So the function must have no other
        effects than its writes. It also begins again if the function has caught or wrapped the
        conflict, but never after its commit has raised OutcomeUnknownError.

        If the function writes beside its transaction, such as with a nested run() or put(), and an
        earlier attempt has done so too, that call raises RuntimeError.

        If the function leaves work that may still need the transaction, such as a generator or a
        task, this call raises TypeError and commits nothing. If the function calls commit() or
        rollback() itself and then returns, it only returns the result.
        """
        return self.run_with(None, function, *args, **kwargs)

    def run_with[**P, T](
        self,
        isolation: Isolation | None,
        function: Callable[Concatenate[Transaction, P], T],
        /,
        *args: P.args,
        **kwargs: P.kwargs,
    ) -> T:
        """Does what run() does, at the given isolation level. None is that of the database."""
        check_function(function)
        retries, txn = Retries(), None
        try:
            while True:
                cluster = self._connection.cluster()
                txn = Transaction(finish(retries.begin(cluster, cluster.blocking, isolation)))
                try:
                    with txn:
                        with FunctionCall(function, txn, retries.attempt_of(txn._txn)) as call:
                            result = function(txn, *args, **kwargs)
                        if inspect.iscoroutine(result):
                            result.close()
                            raise TypeError("an async function needs AsyncDatabase.run()")
                        call.check_result(result, txn._txn)
                        retries.check_turn(txn._txn)
                    retries.end()
                    return result
                except Exception as error:
                    finish(txn._txn.require_one_moment(error))
                    finish(retries.wait_after(conflict_behind(error, txn._txn), txn._txn))
        except BaseException:  # Unlike finally, this also completes an end that was interrupted.
            retries.end()
            if txn is not None:
                finish(txn._txn.rollback(waits=False))
            raise

    def lease(
        self, name: Data, *, ttl: float = DEFAULT_LEASE_TTL, label: str | None = None
    ) -> Lease:
        """Returns a new candidate for the lease `name`, which does not hold it yet.

        The lease expires `ttl` seconds after its last renewal, by the clock of the cluster. It uses
        the keys NAME/holder and NAME/expiry. holder() returns the `label`, by default "HOST:PID".
        """
        return Lease(self, Candidate(name, ttl, label))

    def snapshot(self, at: Moment | None = None) -> Snapshot:
        """Returns the data of now, of a timestamp, of a datetime, or of a timedelta ago."""
        cluster = self._connection.cluster()
        timestamp = finish(timestamp_at(cluster, cluster.blocking, at))
        return Snapshot(Reader(cluster, cluster.blocking, timestamp))

    def watch(
        self,
        start: Data | None = None,
        end: Data | None = None,
        *,
        prefix: Data | None = None,
        after: Moment | None = None,
    ) -> ChangeStream:
        """Returns the commits in a range that come after a moment, by default after this call.

        The range is given as for scan(). So watch("a") also reports all keys after "a".
        """
        cluster, keys = self._connection.cluster(), Range.of(start, end, prefix)
        timestamp = finish(timestamp_at(cluster, cluster.blocking, after))
        return ChangeStream(Changes(cluster, cluster.blocking, keys, timestamp))

    def get(self, key: Data) -> bytes | None:
        """Returns what a new snapshot has at one key. It usually needs only one round trip.

        In the function of a serializable run(), the key counts as read by that transaction.
        """
        cluster = self._connection.cluster()
        return finish(get_newest(cluster, cluster.blocking, key))

    def put(self, key: Data, value: Data) -> None:
        """Sets one key in a transaction of its own."""
        self.run(Transaction.put, key, value)

    def delete(self, key: Data) -> None:
        """Deletes one key in a transaction of its own."""
        self.run(Transaction.delete, key)

    def cluster_id(self) -> int:
        """Returns the id of the cluster. Save it with a timestamp, which is valid only there."""
        cluster = self._connection.cluster()
        return finish(cluster.scheduler.cluster_id(cluster.job(cluster.blocking)))

    def _runner(self) -> Runner:
        return _BlockingRunner(self)


class _BlockingRunner:
    def __init__(self, database: Database) -> None:
        self._database = database

    def cluster(self) -> Cluster:
        return self._database._connection.cluster()

    async def run[T](self, body: Body[T]) -> T:
        with repeatable_writes():
            return self._database.run_with("snapshot", lambda txn: finish(body(txn._txn)))

    async def sleep(self, seconds: float) -> None:
        time.sleep(seconds)
