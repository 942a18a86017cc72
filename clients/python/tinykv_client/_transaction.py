"""The state of a transaction: its reads, its buffered writes, its pessimistic locks and its end."""

import re
import threading
import time
from collections.abc import Awaitable, Callable, Iterable, Iterator
from functools import partial
from itertools import count

from . import _messages as pb
from ._attempts import ATTEMPTS, Attempt, note_reads, separate_write
from ._batches import Keys, call_for, split
from ._cluster import Cluster, Isolation, checked_isolation, checked_seconds
from ._commit import Committer, Writes
from ._errors import (
    ClosedError,
    ConflictError,
    DeadlockError,
    Error,
    LockTimeoutError,
    OutcomeUnknownError,
    UnavailableError,
)
from ._heartbeats import Lifetime
from ._job import ATTEMPT_SECONDS, WAIT_SHARE, Job, end_of_limits
from ._keys import Data, KeyDict, Pair, Range, as_bytes, as_key, quote
from ._locks import lock_timeout, locks_in
from ._reads import Cursor, Pages, PageSizes, Reader, checked_keys
from ._router import SeveralRegions
from ._runtime import Runtime
from ._serializable import Reservation, merged
from ._turns import Turn
from ._writes import WriteBuffer

DEFAULT_LOCK_WAIT = 10.0

# A request waits this long in the store. Its repetition gets the same place in the queue.
_WAIT_IN_STORE_SECONDS = 0.5
# A wait ends this long before a time_limit(), so that the store's answer arrives in time.
_ANSWER_SECONDS = 0.1
_KEYS_PER_LOCK_REQUEST_MAX = 256
# A database has this many requests for the same first locks in the stores. The others wait in it.
_LANES = 8

_COUNTER = re.compile(rb"(-?)0*([0-9]{1,19})")
_COUNTER_MIN, _COUNTER_MAX = -(2**63), 2**63 - 1


class Txn(Reader):
    """Its reads also show its own writes. Thread-safety: none. Several reads may run at once."""

    def __init__(
        self, cluster: Cluster, runtime: Runtime, start: int, began: float, isolation: Isolation
    ) -> None:
        super().__init__(cluster, runtime, start)
        self.commit_timestamp: int | None = None
        self.has_ended = False  # The caller has asked for a commit or a rollback.
        self.failure: Error | None = None  # This error has ended the transaction.
        self.isolation = isolation
        self.is_repeatable = False  # run() begins again after a conflict, such as a lost lock.
        self.reads: list[Range] = []  # The commit checks that these keys have not changed.
        self.unawaited: list[str] = []  # These calls of asyncio have not begun.
        self.numbers = count()  # They make the ids of its jobs unique.
        self.began = began
        self.waited = 0.0  # from the call until the start timestamp
        self.commit_began: float | None = None
        self.nested_in = ATTEMPTS.get()  # The functions of these attempts have begun it.
        self.attempt: Attempt | None = None  # run() has begun it for this one.
        self._conflict: ConflictError | None = None  # The commit will raise this.
        self._buffer = WriteBuffer()
        self._values = self._buffer.values
        self._locked: set[bytes] = set()  # The commit checks these keys, even without a value.
        # The keys with a pessimistic lock have had this value since this timestamp or longer.
        self._newest: dict[bytes, tuple[bytes | None, int]] = {}
        self._to_release: set[bytes] = set()
        self._lifetime: Lifetime | None = None
        self._lane: Turn | None = None
        self._has_reservation = False

    @staticmethod
    async def begin(
        cluster: Cluster,
        runtime: Runtime,
        isolation: Isolation | None,
        reservation: Reservation | None = None,
        is_retry: bool = False,
    ) -> Txn:
        """A retry does not wait at the gate, because other transactions may be waiting for it."""
        level = cluster.options.isolation if isolation is None else checked_isolation(isolation)
        job = cluster.job(runtime)
        if reservation is not None:
            start = await reservation.renew(runtime)
        elif is_retry:
            start = await cluster.scheduler.timestamp(job)
        else:
            start = await cluster.router.first_timestamp(job)
        txn = Txn(cluster, runtime, start, job.began, level)
        txn._has_reservation = reservation is not None
        txn.waited = min(time.monotonic() - job.created, WAIT_SHARE * job.timeout)
        return txn

    def job(self) -> Job:
        """The timeout counts from the call that has begun this transaction, until it is old."""
        job = super().job()
        if job.began - self.began < job.timeout:
            job.backdate(self.waited)
        return job

    @property
    def is_serializable(self) -> bool:
        return self.isolation == "serializable"

    @property
    def has_locks(self) -> bool:
        return self._lifetime is not None

    def keys(self) -> list[bytes]:
        """Returns the keys that a commit would lock."""
        return [*self._values, *self._locked.difference(self._values)]

    async def get(self, key: Data) -> bytes | None:
        self.check_open()
        key = as_key(key)
        if key in self._values:
            return self._values[key]
        if self.is_serializable:
            self.reads.append(Range.of_key(key))
        return await super().get(key)

    async def get_many(self, keys: Iterable[Data]) -> KeyDict[bytes]:
        self.check_open()
        wanted = checked_keys(keys)
        own = {key: self._values[key] for key in wanted if key in self._values}
        others = [key for key in wanted if key not in own]
        if self.is_serializable:
            self.reads += map(Range.of_key, others)
        found = own | await self.read_keys(others)
        return KeyDict({key: value for key in wanted if (value := found.get(key)) is not None})

    def scan(
        self, keys: Range, limit: int | None, is_reverse: bool, *, key_only: bool = False
    ) -> Pages:
        self.check_open()
        sizes = PageSizes(limit)
        cursor = Cursor(self, keys, sizes, is_reverse, key_only, self._buffer.view())
        if not self.is_serializable:
            return cursor
        return _RecordedScan(self, cursor, keys, sizes, is_reverse)

    def put(self, key: Data, value: Data) -> None:
        self.check_open()
        self._buffer.write(as_key(key), as_bytes(value))

    def delete(self, key: Data) -> None:
        self.check_open()
        self._buffer.write(as_key(key), None)

    async def delete_range(self, start: Data | None, end: Data | None, prefix: Data | None) -> None:
        bounds, keys = Range.of(start, end, None), Range.of(start, end, prefix)
        if end is None and prefix is None:
            raise ValueError(
                'delete_range() needs an end or prefix=...; end="" deletes all keys from start on'
            )
        if bounds.is_empty and bounds.start != bounds.end:
            raise ValueError(f"start {quote(bounds.start)} comes after end {quote(bounds.end)}")
        pages = self.scan_keys(keys, None, False)
        # get_for_update() may have found keys that the snapshot lacks.
        found = [key for key in self._newest if key in keys]
        while (page := await pages.next_page()) is not None:
            found += page
        self.check_open()
        for key in found:
            self._buffer.write(key, None)

    async def add(self, key: Data, amount: int, wait: float) -> int:
        if isinstance(amount, bool) or not isinstance(amount, int):
            raise TypeError(f"amount must be an int, not {type(amount).__name__}")
        key = as_key(key)
        value = await self.get_for_update(key, wait)
        total = amount + (0 if value is None else _counter_in(key, value))
        if not _COUNTER_MIN <= total <= _COUNTER_MAX:
            raise OverflowError(f"counter {quote(key)} would need more than 64 bits")
        self.put(key, b"%d" % total)
        return total

    def lock(self, key: Data) -> None:
        self.check_open()
        key = as_key(key)
        self._locked.add(key)
        # The store looks for no conflicts at a key with a pessimistic lock.
        if key in self._newest and (newest := self._newest[key][1]) > self.timestamp:
            self._conflict = self._conflict_at(key, newest)

    async def get_for_update(self, key: Data, wait: float) -> bytes | None:
        found = await self.get_many_for_update([key], wait, "get_for_update")
        return next(iter(found.values()), None)

    async def get_many_for_update(
        self, keys: Iterable[Data], wait: float, call: str = "get_many_for_update"
    ) -> KeyDict[bytes]:
        self.check_open()
        wanted, wait = checked_keys(keys), checked_seconds("wait", wait, 0)
        if missing := sorted(key for key in wanted if key not in self._newest):
            try:
                await self._acquire(missing, wait)
                self._leave_lane()
            except BaseException as error:
                await self.fail(error, call)
                raise
        found = ((key, self._values.get(key, self._newest[key][0])) for key in wanted)
        return KeyDict({key: value for key, value in found if value is not None})

    async def read_and_lock(
        self, read: Iterable[Data], locked: Iterable[Data], wait: float
    ) -> KeyDict[bytes]:
        self.check_open()
        keys, wait = dict.fromkeys(checked_keys(locked)), checked_seconds("wait", wait, 0)
        others = [key for key in checked_keys(read) if key not in keys]
        calls: dict[str, Callable[[], Awaitable[KeyDict[bytes]]]] = {
            "lock": lambda: self.get_many_for_update(keys, wait, "read_and_lock"),
            "read": lambda: self.get_many(others),
        }
        found: dict[bytes, bytes] = {}
        errors: list[Exception] = []
        caller = threading.get_ident()

        async def work() -> None:
            # Another thread would go on locking after the caller was interrupted.
            for name in ("lock", "read") if threading.get_ident() == caller else ("read",):
                if call := calls.pop(name, None):
                    try:
                        found.update(await call())
                    except Exception as error:
                        errors.append(error)

        try:
            await self.runtime.in_parallel(work, 2 if keys and others else 1)
        except BaseException as error:
            await self.fail(error, "read_and_lock")
            raise
        if errors:
            # The exception of a signal handler must not get lost, nor that of a failed lock.
            foreign = (one for one in errors if not isinstance(one, Error))
            raise next(foreign, self.failure or errors[0])
        return KeyDict({key: found[key] for key in (*others, *keys) if key in found})

    async def fail(self, error: BaseException, call: str) -> None:
        """Releases the locks, and lets all further calls fail."""
        interrupted = ClosedError(f"the transaction was interrupted in {call}()")
        self.failure = self.failure or (error if isinstance(error, Error) else interrupted)
        await self._release(waits=isinstance(error, Error) and _is_reachable_after(error))

    async def commit(self) -> int:
        try:
            self.check_open()
            job = self.job()
        finally:
            self.has_ended = True
        if self.attempt is not None:  # The function may commit before it returns.
            self.attempt.hand_over_reads()
        if not self._values:
            note_reads(self.nested_in, self.reads)
        if not self._values and not self._locked and not self.unawaited:
            self.commit_timestamp = self.timestamp
            return self.timestamp
        held, committer = self._to_release, None
        try:
            self.commit_began = time.monotonic()
            if self.unawaited:
                text = f"{self.unawaited[0]}() was not awaited, or was cancelled before it began"
                raise TypeError(f"{text}, so nothing is committed")
            if self._conflict is not None:
                raise self._conflict
            with separate_write(self.nested_in if self._values else (), self._values):
                # From here on, a rollback of single keys could destroy a part of a commit.
                self._to_release = set()
                keys = sorted(self.keys())
                locked_at = {key: timestamp for key, (_, timestamp) in self._newest.items()}
                writes = Writes(keys, self._values, locked_at, merged(self.reads))
                committer = Committer(self.cluster, self._lifetime_for(keys[0]), writes)
                self.commit_timestamp = await committer.commit(job)
            return self.commit_timestamp
        except Error as error:
            self.failure = error
            self._name_owner(error)
            if not isinstance(error, OutcomeUnknownError):
                self._to_release = held
                await self._release(waits=_is_reachable_after(error))
            raise
        except BaseException:  # The caller is interrupted or cancelled, at any step.
            if committer is None:
                self._to_release = held
                await self._release(waits=False)
            else:
                self.cluster.clean_up(self.timestamp, committer.settle)
            raise
        finally:
            self.cluster.heartbeats.end(self.timestamp)

    async def rollback(self, waits: bool = True) -> None:
        """Also completes a rollback or the first steps of a commit that were interrupted."""
        if not self.has_ended or self._to_release:
            self.has_ended = True
            await self._release(waits)

    async def leave(self, error: BaseException | None) -> None:
        """Ends the transaction at the end of a with statement, unless the caller has."""
        if error is not None:
            await self.rollback(waits=isinstance(error, Exception) and _is_reachable_after(error))
        elif not self.has_ended:
            await self.commit()

    def check_open(self) -> None:
        if self.has_ended:
            raise ClosedError("the transaction has ended")
        if self.failure is not None:
            raise self.failure

    def check_readable(self) -> None:
        """Lets a scan continue after a commit that has written nothing, and so needs no check."""
        if self.commit_timestamp is None or self._values:
            self.check_open()

    def conflict_of_mixed_reads(self) -> ConflictError | None:
        """Returns a conflict if a serializable function has seen its snapshot and a newer value.

        Such data may never have existed together, so an error of the function means nothing.
        """
        if self.is_serializable and self.reads and self.commit_began is None:
            for key, (_, timestamp) in self._newest.items():
                if timestamp > self.timestamp:
                    return self._conflict_at(key, timestamp)
        return None

    async def require_one_moment(self, error: Exception) -> None:
        """Fails with a conflict if a lost lock has shown the function values of different moments.

        Then `error`, which the function has raised, means nothing. Raises the errors of a read.
        """
        if isinstance(error, Error) or self.failure or self.commit_began is not None:
            return
        moment = max((timestamp for _, timestamp in self._newest.values()), default=0)
        older = {key: seen for key, (seen, since) in self._newest.items() if since < moment}
        if not older:
            return
        found = await Reader(self.cluster, self.runtime, moment).read_keys(list(older))
        if key := next((key for key, seen in older.items() if found.get(key) != seen), None):
            text = f"transaction {self.timestamp} has lost the lock of key {quote(key)}"
            self.failure = ConflictError(text, key)
            self.failure.__cause__ = error

    def _conflict_at(self, key: bytes, timestamp: int) -> ConflictError:
        text = f"key {quote(key)} was changed or locked at {timestamp}"
        conflict = ConflictError(f"{text}, after transaction {self.timestamp} had begun", key)
        conflict._is_overtaken = True
        return conflict

    def _name_owner(self, error: Error) -> None:
        """A store does not tell a commit whose pessimistic lock it has met. It may be ours."""
        if not isinstance(error, ConflictError) or error._is_overtaken or error.key is None:
            return
        if (owner := self.cluster.heartbeats.owner_of(error.key)) not in (None, self.timestamp):
            text = f"key {quote(error.key)} is locked by transaction {owner} of the same database"
            error.args = (f"{text}; if that is the caller's own, use txn.put() and not db.put()",)

    def _lifetime_for(self, key: bytes) -> Lifetime:
        """Starts the heartbeats, with `key` as the primary, unless they have started."""
        if self._lifetime is None:
            self._lifetime = self.cluster.heartbeats.begin(self.timestamp, self.began, key)
            self._lifetime.locked = self._newest
        return self._lifetime

    async def _acquire(self, keys: Keys, wait: float) -> None:
        """Locks one region after the other. In parallel, two such calls could deadlock."""
        began = time.monotonic()
        wait = min(wait, max(end_of_limits() - began - _ANSWER_SECONDS, 0))
        written = {key for key in keys if key in self._values or key in self._locked}
        self._locked.update(keys)
        await self._wait_in_lane(keys, wait)
        job, at = self.job(), 0
        while ahead := keys[at : at + _KEYS_PER_LOCK_REQUEST_MAX]:
            batch = (await split(self.cluster.router, job, ahead))[0]
            self.check_open()  # Another task may have rolled back.
            self._to_release.update(batch)
            try:
                response = await self._wait_for_locks(job, batch, began, began + wait)
            except SeveralRegions:
                continue
            except (UnavailableError, DeadlockError):
                if pb.KV_LOCK not in job.unanswered:  # The store has granted none of these locks.
                    self._to_release -= set(batch).difference(self._newest)
                raise
            granted: list[pb.LockResponse | pb.LockedValue] = [response, *response.more]
            for key, newest in zip(batch, granted, strict=False):
                if key in written and newest.commit_version:
                    # The earlier write may depend on the value in the snapshot.
                    raise self._conflict_at(key, newest.commit_version)
                value = newest.value if newest.HasField("value") else None
                self._newest[key] = (value, max(self.timestamp, newest.commit_version))
                at += 1
            job.renew()

    async def _wait_in_lane(self, keys: Keys, seconds: float) -> None:
        """Lets the first request for locks wait here, where that costs nothing."""
        if self._lane is not None:
            self._leave_lane()  # With a second call, a deadlock is possible. Only stores find it.
        elif not self._has_reservation:  # Earlier requests may be waiting for the reservation.
            number = next(self.cluster.lane_numbers) % _LANES
            name = b"%d %d" % (number, hash(tuple(keys)))
            self._lane = Turn(self.cluster.lanes, {name})
            await self._lane.wait(self.runtime, seconds)

    def _leave_lane(self) -> None:
        if self._lane is not None:
            self._lane.has_come.set()
            self._lane.end()

    async def _wait_for_locks(
        self, job: Job, keys: Keys, began: float, until: float
    ) -> pb.LockResponse:
        """Returns a response that has granted at least the first lock. Raises SeveralRegions."""
        cluster, lifetime = self.cluster, self._lifetime_for(keys[0])
        # The lock must not be half expired when the store grants it.
        wait_max = min(_WAIT_IN_STORE_SECONDS, cluster.options.lock_ttl / 3, job.timeout / 8)

        def update() -> pb.LockRequest:
            return pb.LockRequest(
                lock_ttl=lifetime.ttl_ms,
                # An attempt without an answer may have locked some of the keys.
                is_first_lock=not self._newest and pb.KV_LOCK not in job.unanswered,
                waited_ms=int((time.monotonic() - began) * 1000),
            )

        while True:
            sent = time.monotonic()
            wait = min(until - sent, wait_max)
            request = pb.LockRequest(
                key=keys[0],
                more_keys=keys[1:],
                primary_lock=lifetime.primary,
                start_version=self.timestamp,
                is_repeatable=self.is_repeatable,
                wait_timeout=int(wait * 1000) if wait >= 0.001 else -1,
            )
            response = await call_for(cluster.router, job, pb.KV_LOCK, request, keys, update)
            if response.deadlock:
                raise _deadlock(response.deadlock)
            owner = response.held_by
            if response.HasField("error"):
                running = await cluster.locks.resolve(job, locks_in([response.error]))
                owner = running[0].lock_version if running else 0
            elif not owner:
                lifetime.needs_beats = True
                return response
            if owner and time.monotonic() >= until:
                raise _obstacle(keys, response)
            if response.pause_ms:
                remaining = max(until - time.monotonic(), 0)
                await self.runtime.sleep(min(response.pause_ms / 1000, remaining))
            # Others could overtake during a pause. It is needed only if the store has not waited.
            has_waited = time.monotonic() - sent >= wait / 2
            if owner and (has_waited or job.elapsed > job.timeout / 4):
                job.renew()  # The store answers, so only `until` ends the wait.
            else:
                await job.pause(_obstacle(keys, response), is_hasty=not owner)

    async def _release(self, waits: bool) -> None:
        """Removes the pessimistic locks. REQUIRES: the transaction can never be committed.

        With `waits`, the caller's next transaction does not meet them.
        """
        cluster = self.cluster
        if cluster.is_inherited:
            return
        self._leave_lane()
        cluster.heartbeats.end(self.timestamp)
        keys = sorted(self._to_release)
        roll_back = partial(cluster.roll_back, keys=keys, start=self.timestamp)
        try:
            if keys and waits:
                await roll_back(Job(self.runtime, min(cluster.options.timeout, ATTEMPT_SECONDS)))
                keys = []
        except Error:
            pass  # The second try reports its error.
        finally:
            if keys:
                cluster.clean_up(self.timestamp, roll_back)
            self._to_release = set()


class _RecordedScan:
    """Adds the keys that the caller has passed to the reads of a transaction.

    The rest of a page does not count, because the caller's writes cannot depend on it.
    """

    def __init__(
        self, txn: Txn, cursor: Cursor, keys: Range, sizes: PageSizes, is_reverse: bool
    ) -> None:
        self._txn = txn
        self._cursor = cursor
        self._keys = keys
        self._sizes = sizes
        self._is_reverse = is_reverse
        self._passed: Range | None = None

    async def next_page(self) -> Iterable[Pair] | None:
        self._txn.check_readable()
        if (page := await self._cursor.next_page()) is not None:
            return self._recorded(page)
        self._txn.check_readable()
        if self._sizes.remaining:  # The caller learns that there are no further keys.
            self._txn.reads.append(self._keys)
        return None

    def _recorded(self, page: list[Pair]) -> Iterator[Pair]:
        for pair in page:
            self._txn.check_readable()
            if self._passed is None:
                self._passed = Range(self._keys.start, self._keys.end)
                self._txn.reads.append(self._passed)
            if self._is_reverse:
                self._passed.start = pair[0]
            else:
                self._passed.end = pair[0] + b"\0"
            yield pair


def _counter_in(key: bytes, value: bytes) -> int:
    match = _COUNTER.fullmatch(value)
    if match and _COUNTER_MIN <= (number := int(match[1] + match[2])) <= _COUNTER_MAX:
        return number
    text = f"{quote(value)} is not a decimal number of 64 bits"
    raise ValueError(f"key {quote(key)} is no counter: {text}")


def _is_reachable_after(error: Exception) -> bool:
    return isinstance(error, LockTimeoutError) or not isinstance(error, UnavailableError)


def _obstacle(keys: Keys, response: pb.LockResponse) -> LockTimeoutError:
    if response.HasField("error"):
        return lock_timeout(response.error.locked.key, response.error.locked.lock_version)
    if len(keys) == 1:
        return lock_timeout(keys[0], response.held_by)
    subject = f"one of {len(keys)} keys from {quote(keys[0])} to {quote(keys[-1])}"
    return LockTimeoutError(f"{subject} is locked by transaction {response.held_by}")


def _deadlock(cycle: list[pb.LockWait]) -> DeadlockError:
    waits = [f"transaction {w.waiter} waits for {w.owner} at key {quote(w.key)}" for w in cycle]
    return DeadlockError(f"deadlock: {'; '.join(waits)}", cycle[-1].key)
