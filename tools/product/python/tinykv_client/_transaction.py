"""The state of a transaction: its buffered writes, its pessimistic locks and its end."""

from __future__ import annotations

import time
from bisect import bisect_left
from collections.abc import Iterable
from functools import partial
from itertools import islice

from . import _messages as pb
from ._batches import call_for
from ._cluster import Cluster, checked_seconds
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
from ._heartbeats import Lease
from ._job import ATTEMPT_SECONDS, Job
from ._keys import Data, Range, as_bytes, as_key, quote
from ._locks import lock_timeout, locks_in
from ._reads import Cursor, PageSizes, Reader, checked_keys
from ._runtime import Runtime

DEFAULT_LOCK_WAIT = 10.0

# A request waits this long in the store. Its repetition gets the same place in the queue.
_WAIT_IN_STORE_SECONDS = 0.5


class Txn(Reader):
    """Its reads also show its own writes. Thread-safety: none. Several reads may run at once."""

    def __init__(self, cluster: Cluster, runtime: Runtime, start: int, began: float) -> None:
        super().__init__(cluster, runtime, start)
        self.commit_timestamp: int | None = None
        self.has_ended = False  # The caller has asked for a commit or a rollback.
        self.failure: Error | None = None  # This error has ended the transaction.
        self._began = began
        self._values: dict[bytes, bytes | None] = {}
        self._sorted_keys: list[bytes] = []  # has the oldest keys of _values
        self._locked: set[bytes] = set()  # The commit checks these keys, even without a value.
        # The keys with a pessimistic lock have had this value since this timestamp or longer.
        self._newest: dict[bytes, tuple[bytes | None, int]] = {}
        self._to_release: set[bytes] = set()
        self._lease: Lease | None = None

    @staticmethod
    async def begin(cluster: Cluster, runtime: Runtime) -> Txn:
        began = time.monotonic()
        return Txn(cluster, runtime, await cluster.scheduler.timestamp(cluster.job(runtime)), began)

    @property
    def has_locks(self) -> bool:
        return self._lease is not None

    def keys(self) -> list[bytes]:
        """Returns the keys that a commit would lock."""
        return [*self._values, *self._locked.difference(self._values)]

    async def get(self, key: Data) -> bytes | None:
        self._check_open()
        key = as_key(key)
        return self._values[key] if key in self._values else await super().get(key)

    async def get_many(self, keys: Iterable[Data]) -> dict[bytes, bytes]:
        self._check_open()
        wanted = checked_keys(keys)
        own = {key: self._values[key] for key in wanted if key in self._values}
        found = own | await super().get_many([key for key in wanted if key not in own])
        return {key: value for key in wanted if (value := found.get(key)) is not None}

    def scan(self, keys: Range, limit: int | None, is_reverse: bool) -> Cursor:
        self._check_open()
        known = self._sorted_keys
        if new := list(islice(reversed(self._values), len(self._values) - len(known))):
            known += new
            known.sort()
        end = bisect_left(known, keys.end) if keys.end else len(known)
        writes = [(key, self._values[key]) for key in known[bisect_left(known, keys.start) : end]]
        return Cursor(self, keys, PageSizes(limit), is_reverse, writes)

    def put(self, key: Data, value: Data) -> None:
        self._check_open()
        self._values[as_key(key)] = value if type(value) is bytes else as_bytes(value)

    def delete(self, key: Data) -> None:
        self._check_open()
        self._values[as_key(key)] = None

    def lock(self, key: Data) -> None:
        self._check_open()
        self._locked.add(as_key(key))

    async def get_for_update(self, key: Data, wait: float) -> bytes | None:
        self._check_open()
        key, wait = as_key(key), checked_seconds("wait", wait, 0)
        if key not in self._newest:
            try:
                await self._acquire(key, wait)
            except Error as error:
                self.failure = error
                await self._release(waits=_is_reachable_after(error))
                raise
            except BaseException:
                self.failure = ClosedError("the transaction was interrupted in get_for_update()")
                await self._release(waits=False)
                raise
        return self._values[key] if key in self._values else self._newest[key][0]

    async def commit(self) -> int:
        try:
            self._check_open()
            job = self.cluster.job(self.runtime)
        finally:
            self.has_ended = True
        if not self._values and not self._locked:
            self.commit_timestamp = self.timestamp
            return self.timestamp
        held, committer = self._to_release, None
        try:
            # From here on, a rollback of single keys could destroy a part of a commit.
            self._to_release = set()
            keys = sorted(self.keys())
            locked_at = {key: timestamp for key, (_, timestamp) in self._newest.items()}
            writes = Writes(keys, self._values, locked_at)
            committer = Committer(self.cluster, self._lease_for(keys[0]), writes)
            self.commit_timestamp = await committer.commit(job)
            return self.commit_timestamp
        except Error as error:
            self.failure = error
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

    def _check_open(self) -> None:
        if self.has_ended:
            raise ClosedError("the transaction has ended")
        if self.failure is not None:
            raise self.failure

    def _lease_for(self, key: bytes) -> Lease:
        """Starts the heartbeats, with `key` as the primary, unless they have started."""
        if self._lease is None:
            self._lease = self.cluster.heartbeats.begin(self.timestamp, self._began, key)
        return self._lease

    async def _acquire(self, key: bytes, wait: float) -> None:
        job = self.cluster.job(self.runtime)
        was_written = key in self._values or key in self._locked
        self._locked.add(key)
        self._to_release.add(key)
        response = await self._wait_for_lock(job, key, time.monotonic() + wait)
        if was_written and response.commit_version:
            # The earlier write may depend on the value in the snapshot.
            raise ConflictError(
                f"key {quote(key)} was changed at {response.commit_version}, and transaction "
                f"{self.timestamp} has written it before it took the lock",
                key,
            )
        value = response.value if response.HasField("value") else None
        self._newest[key] = (value, max(self.timestamp, response.commit_version))

    async def _wait_for_lock(self, job: Job, key: bytes, until: float) -> pb.LockResponse:
        """Returns the response that has granted the lock."""
        cluster, lease = self.cluster, self._lease_for(key)
        # The lock must not be half expired when the store grants it.
        wait_max = min(_WAIT_IN_STORE_SECONDS, cluster.options.lock_ttl / 3, job.timeout / 8)
        while True:
            sent = time.monotonic()
            wait = min(until - sent, wait_max)
            request = pb.LockRequest(
                key=key,
                primary_lock=lease.primary,
                start_version=self.timestamp,
                lock_ttl=lease.ttl_ms,
                is_first_lock=not self._newest,
                wait_timeout=int(wait * 1000) if wait >= 0.001 else -1,
            )
            response = await call_for(cluster.router, job, pb.KV_LOCK, request, [key])
            if response.deadlock:
                raise _deadlock(key, response.deadlock)
            owner = response.held_by
            if response.HasField("error"):
                running = await cluster.locks.resolve(job, locks_in([response.error]))
                owner = running[0].lock_version if running else 0
            elif not owner:
                lease.is_held = True
                return response
            if owner and time.monotonic() >= until:
                raise lock_timeout(key, owner)
            # Others could overtake during a pause. It is needed only if the store has not waited.
            if owner and time.monotonic() - sent >= wait / 2:
                job.renew()
            else:
                reason = lock_timeout(key, owner or response.error.locked.lock_version)
                await job.pause(reason, is_hasty=not owner)

    async def _release(self, waits: bool) -> None:
        """Removes the pessimistic locks. REQUIRES: the transaction can never be committed.

        With `waits`, the caller's next transaction does not meet them.
        """
        cluster = self.cluster
        if cluster.is_inherited:
            return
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


def _is_reachable_after(error: Exception) -> bool:
    return isinstance(error, LockTimeoutError) or not isinstance(error, UnavailableError)


def _deadlock(key: bytes, cycle: Iterable[pb.LockWait]) -> DeadlockError:
    waits = [f"transaction {w.waiter} waits for {w.owner} at key {quote(w.key)}" for w in cycle]
    return DeadlockError(f"deadlock: {'; '.join(waits)}", key)
