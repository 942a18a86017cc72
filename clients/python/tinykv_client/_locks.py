"""Ends the locks of transactions whose outcome is certain, and finds out these outcomes.

A client may die at any time, and then its locks stay. They name the primary key of their
transaction, whose region knows whether it was committed (Percolator, section 2.2).
"""

import threading
from collections import OrderedDict
from collections.abc import Callable, Iterable
from dataclasses import dataclass

from . import _messages as pb
from ._batches import Keys, call_for
from ._errors import (
    AccessDeniedError,
    ConflictError,
    Error,
    LockTimeoutError,
    Refusal,
    RefusedError,
)
from ._job import Job
from ._keys import quote
from ._router import Router, SeveralRegions
from ._scheduler import Scheduler

_OUTCOMES_MAX = 4096
# After this many locks of one transaction, the store searches its region for all of them.
_SINGLE_LOCKS_MAX = 16
# Most commits end soon. To pass a lock costs a write, and can make the commit need another one.
_READ_WAIT_SECONDS = 0.05
_PASSED_MAX = 1024


def error_of(error: pb.KeyProblem) -> Error:
    """Returns the exception for the error of a store."""
    if error.HasField("locked"):
        return lock_timeout(error.locked.key, error.locked.lock_version)
    if error.HasField("conflict"):
        conflict = error.conflict
        key, start = conflict.key, conflict.start_ts
        if conflict.conflict_ts == start:
            text = f"transaction {start} was rolled back at key {quote(key)}"
            text += "; another one may hold its lock (see tinykv-ctl locks)"
            return ConflictError(text, key)
        when = f"at {conflict.conflict_ts}, after transaction {start} had begun"
        text = f"key {quote(key)} was changed {when}"
        if conflict.is_only_locked:
            text = f"key {quote(key)} was locked {when}; locks exclude each other"
        overtaken = ConflictError(text, key)
        overtaken._is_overtaken = True
        return overtaken
    if error.retryable:
        return ConflictError(error.retryable)
    return RefusedError(error.abort, code=Refusal(error.refusal))


def lock_timeout(key: bytes, owner: int) -> LockTimeoutError:
    return LockTimeoutError(f"key {quote(key)} is locked by transaction {owner}")


def locks_in(errors: Iterable[pb.KeyProblem]) -> list[pb.LockInfo]:
    """Returns the locks that a request has met. Raises the first error that is no lock."""
    locks = []
    for error in errors:
        if not error.HasField("locked"):
            raise error_of(error)
        locks.append(error.locked)
    return locks


@dataclass
class _Outcome:
    commit: int  # This is 0 after a rollback.
    single_locks: int = 0


class Locks:
    """Transactions are named by their start timestamps. Thread-safety: safe."""

    def __init__(self, router: Router, scheduler: Scheduler, is_own: Callable[[int], bool]) -> None:
        """`is_own` tells whether this client is keeping a transaction alive."""
        self._router = router
        self._scheduler = scheduler
        self._is_own = is_own
        self._lock = threading.Lock()
        self._outcomes: OrderedDict[int, _Outcome] = OrderedDict()

    def remember(self, start: int, commit: int) -> _Outcome:
        """Records an outcome that cannot change any more."""
        with self._lock:
            outcome = self._outcomes.setdefault(start, _Outcome(commit))
            if len(self._outcomes) > _OUTCOMES_MAX:
                self._outcomes.popitem(last=False)
        return outcome

    async def end(self, job: Job, keys: Keys, start: int, commit: int) -> None:
        """Commits locks of one region, or rolls them back if `commit` is 0."""
        response: pb.CommitResponse | pb.BatchRollbackResponse
        if commit:
            request = pb.CommitRequest(start_version=start, commit_version=commit, keys=keys)
            response = await call_for(self._router, job, pb.KV_COMMIT, request, keys)
        else:
            rollback = pb.BatchRollbackRequest(start_version=start, keys=keys)
            response = await call_for(self._router, job, pb.KV_BATCH_ROLLBACK, rollback, keys)
        if response.HasField("error"):
            raise error_of(response.error)

    async def check(
        self, job: Job, request: pb.CheckTxnStatusRequest
    ) -> pb.CheckTxnStatusResponse:
        """Asks for the state of a transaction, and rolls it back if it has expired."""
        method, primary = pb.KV_CHECK_TXN_STATUS, [request.primary_key]
        status = await call_for(self._router, job, method, request, primary)
        if status.HasField("error"):
            raise error_of(status.error)
        return status

    async def resolve(self, job: Job, locks: Iterable[pb.LockInfo]) -> list[pb.LockInfo]:
        """Removes the locks of ended transactions. Returns one lock of each running transaction.

        Some locks may remain, so the caller repeats its request, and meets them again.
        """
        by_start: dict[int, list[pb.LockInfo]] = {}
        for lock in locks:
            by_start.setdefault(lock.lock_version, []).append(lock)
        running = []
        for start, group in by_start.items():
            outcome = self._outcomes.get(start)
            if outcome is None and not self._is_own(start):
                now = await self._scheduler.timestamp(job)
                status = await self.check(job, _question(group[0], now))
                if status.lock_ttl == 0:
                    outcome = self.remember(start, status.commit_version)
            if outcome is None:
                running.append(group[0])
            else:
                await self._remove(job, sorted({lock.key for lock in group}), start, outcome)
        return running

    async def resolve_or_pass(
        self, job: Job, locks: list[pb.LockInfo], timestamp: int, passed: set[int]
    ) -> pb.LockInfo | None:
        """Returns a lock for which a read at `timestamp` must still wait, or None.

        Adds transactions to `passed` that can only commit after `timestamp`.
        """
        obstacle = None
        for lock in await self.resolve(job, locks):
            # A writer without a minimum could not repeat its commit with a later timestamp.
            if job.elapsed >= _READ_WAIT_SECONDS and lock.min_commit_ts:
                push = _question(lock, timestamp)
                push.caller_start_ts = timestamp
                if (await self.check(job, push)).is_pushed:
                    if len(passed) >= _PASSED_MAX:
                        passed.clear()
                    passed.add(lock.lock_version)
                    continue
            obstacle = lock
        return obstacle

    async def _remove(self, job: Job, keys: Keys, start: int, outcome: _Outcome) -> None:
        outcome.single_locks += len(keys)
        if outcome.single_locks <= _SINGLE_LOCKS_MAX:
            try:
                return await self.end(job, keys, start, outcome.commit)
            except (AccessDeniedError, SeveralRegions):
                pass  # A user who may only read must let the store verify the outcome.
        request = pb.ResolveLockRequest(start_version=start, commit_version=outcome.commit)
        response = await call_for(self._router, job, pb.KV_RESOLVE_LOCK, request, keys[:1])
        if response.HasField("error"):
            raise error_of(response.error)


def _question(lock: pb.LockInfo, now: int) -> pb.CheckTxnStatusRequest:
    return pb.CheckTxnStatusRequest(
        primary_key=lock.primary_lock,
        lock_ts=lock.lock_version,
        current_ts=now,
        met_lock_ttl=lock.lock_ttl,
    )
