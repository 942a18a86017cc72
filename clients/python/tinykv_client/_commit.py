"""Commits the writes of a transaction (Percolator, section 2.2).

Phase 1 locks all keys, and stores the values next to the locks. Phase 2 replaces the locks by
versions. The transaction is committed as soon as its primary key is. If one request has all keys,
the store may do both phases at once. The reads of a serializable transaction are checked between
the phases, when the commit timestamp is known.

The result is never a lie: except after OutcomeUnknownError, a commit that has raised an Error has
written nothing, and never will.
"""

import time
from collections.abc import Mapping
from dataclasses import dataclass
from functools import partial

from . import _messages as pb
from ._batches import Keys, call_for, send_all, split
from ._cluster import Cluster
from ._errors import (
    WITHOUT_EFFECT,
    ConflictError,
    Error,
    OutcomeUnknownError,
    Refusal,
    UnavailableError,
)
from ._heartbeats import Lifetime
from ._job import Job
from ._keys import Range
from ._locks import error_of, lock_timeout, locks_in
from ._router import SeveralRegions
from ._serializable import check_reads

# Two transactions may wait for each other. So only the older one waits, and at most this long.
_LOCK_WAIT_SECONDS = 0.05
_END_OF_TIME = 2**64 - 1

# A transaction that has read more does not try a one-phase commit.
_READ_BYTES_OF_PREWRITE_MAX = 128 << 10
_BYTES_PER_RANGE = 100


@dataclass(frozen=True)
class Writes:
    """The work of a commit. A key without an entry in `values` is only locked."""

    keys: Keys
    values: Mapping[bytes, bytes | None]
    locked_at: Mapping[bytes, int]  # has the for_update_ts of each pessimistic lock
    reads: list[Range]  # They are merged, and must be unchanged at the commit timestamp.


def _may_take_effect(error: pb.KeyProblem) -> bool:
    return bool(error.abort) and Refusal(error.refusal) not in WITHOUT_EFFECT


class Committer:
    """Commits once.

    After an Error, the caller releases the pessimistic locks. After an interrupt or a cancellation,
    it calls settle().
    """

    def __init__(self, cluster: Cluster, lifetime: Lifetime, writes: Writes) -> None:
        self._cluster = cluster
        self._lifetime = lifetime
        self._start = lifetime.start
        self._writes = writes
        self._batches: list[Keys] = []
        self._touched: dict[bytes, Keys] = {}  # These batches, by first key, may have locks.
        self._is_at_once = False
        self._committed_at = 0  # The store has chosen this timestamp in a one-phase commit.

    async def commit(self, job: Job) -> int:
        """Returns the commit timestamp."""
        cluster, writes = self._cluster, self._writes
        self._batches = await split(cluster.router, job, writes.keys, writes.values)
        read_bytes = sum(_BYTES_PER_RANGE + len(one.start) + len(one.end) for one in writes.reads)
        self._is_at_once = len(self._batches) == 1 and read_bytes <= _READ_BYTES_OF_PREWRITE_MAX
        if self._is_at_once:
            job.keep_time_to_conclude()
        try:
            await send_all(cluster.router, job, self._batches, self._prewrite)
            if self._committed_at:
                return self._committed_at
            # Readers with an older timestamp have found the locks. Others will find the commit.
            timestamp = await self._checked_timestamp(job)
        except Error as error:
            if timestamp := await self._outcome_after(job, error):
                return timestamp
            self._start_rollback()
            raise
        return await self._commit_primary(job, timestamp)

    async def settle(self, job: Job) -> None:
        """Ends the transaction, however far its commit has come."""
        timestamp = await self._decide(job)
        self._cluster.locks.remember(self._start, timestamp)
        batches = self._batches or await split(self._cluster.router, job, self._writes.keys)
        await self._cluster.end_locks(job, batches, self._start, timestamp)

    async def _checked_timestamp(self, job: Job) -> int:
        """Returns a new commit timestamp at which the reads hold."""
        timestamp = await self._cluster.scheduler.timestamp(job)
        if reads := self._writes.reads:
            await check_reads(self._cluster, job, reads, self._start, timestamp)
        return timestamp

    def _prewrite_request(self, keys: Keys) -> pb.PrewriteRequest:
        make = partial(
            pb.PrewriteRequest,
            mutations=list(map(self._mutation, keys)),
            primary_lock=self._lifetime.primary,
            start_version=self._start,
        )
        # After a split, this also makes a part find the commit of an unanswered attempt.
        key_count = len(self._writes.keys) if self._is_at_once else 0
        if not self._writes.reads:
            return make(key_count=key_count, min_commit_ts=self._start + 1)
        reads = self._writes.reads if self._is_at_once else []
        ranges = [pb.Range(start_key=one.start, end_key=one.end) for one in reads]
        return make(reads=pb.SerializableReads(key_count=key_count, ranges=ranges))

    async def _prewrite(self, job: Job, keys: Keys) -> None:
        request = self._prewrite_request(keys)
        may_have_locks = False
        has_primary = self._lifetime.primary in keys
        if has_primary:  # A lock may exist long before its answer arrives.
            self._lifetime.first_prewrite = job
        try:
            waits_until = None
            while errors := await self._send_prewrite(job, request, keys):
                running = await self._cluster.locks.resolve(job, locks_in(errors))
                waits_until = waits_until or time.monotonic() + _LOCK_WAIT_SECONDS
                for lock in running:
                    if lock.lock_version < self._start or time.monotonic() > waits_until:
                        text = str(lock_timeout(lock.key, lock.lock_version))
                        raise ConflictError(text, lock.key)
                await job.pause(error_of(errors[0]), is_hasty=not running)
            may_have_locks = True
            self._lifetime.needs_beats |= has_primary
        finally:
            if may_have_locks or pb.KV_PREWRITE in job.unanswered:
                # A batch comes before its parts, so it remains if both begin with the same key.
                self._touched.setdefault(keys[0], keys)

    async def _send_prewrite(
        self, job: Job, request: pb.PrewriteRequest, keys: Keys
    ) -> list[pb.KeyProblem]:
        def ttl() -> pb.PrewriteRequest:
            return pb.PrewriteRequest(lock_ttl=self._lifetime.ttl_ms)

        response = await call_for(self._cluster.router, job, pb.KV_PREWRITE, request, keys, ttl)
        self._committed_at = response.commit_version or self._committed_at
        if any(map(_may_take_effect, response.errors)):
            job.unanswered.add(pb.KV_PREWRITE)
        return response.errors

    def _mutation(self, key: bytes) -> pb.Mutation:
        values = self._writes.values
        if (value := values.get(key)) is not None:
            mutation = pb.Mutation(key=key, value=value)
        else:
            mutation = pb.Mutation(op=pb.OP_DEL if key in values else pb.OP_LOCK, key=key)
        if key in self._writes.locked_at:
            mutation.for_update_ts = self._writes.locked_at[key]
        return mutation

    async def _outcome_after(self, job: Job, reason: Error) -> int:
        """Returns the commit timestamp after a failure of phase 1, or 0 if there will be none."""
        if self._committed_at or not self._is_at_once or pb.KV_PREWRITE not in job.unanswered:
            return self._committed_at
        job.conclude()
        try:
            return await self._decide(job)
        except Error as error:
            raise self._unknown(error if type(reason) is UnavailableError else reason) from error

    async def _decide(self, job: Job) -> int:
        """Rolls the primary key back unless it is committed. Returns its commit timestamp, or 0.

        The rollback also stops requests that arrive late.
        """
        request = pb.CheckTxnStatusRequest(
            primary_key=self._lifetime.primary, lock_ts=self._start, current_ts=_END_OF_TIME
        )
        status = await self._cluster.locks.check(job, request)
        if status.lock_ttl:
            raise lock_timeout(self._lifetime.primary, self._start)
        return status.commit_version

    async def _commit_primary(self, job: Job, timestamp: int) -> int:
        job.conclude()
        while True:
            try:
                response, keys = await self._send_commit(job, timestamp)
            except Error as error:
                raise self._unknown(error) from error
            if not response.HasField("error"):
                break
            refusal = error_of(response.error)
            if not isinstance(refusal, ConflictError):
                raise self._unknown(refusal) from refusal
            try:
                if not response.min_commit_ts:
                    raise refusal
                # A reader has passed the locks, so no request with the old timestamp can succeed.
                await job.pause(refusal, is_hasty=True)
                timestamp = await self._checked_timestamp(job)
            except Error:
                self._start_rollback()
                raise
        self._start_to_end([batch for batch in self._batches if batch is not keys], timestamp)
        return timestamp

    async def _send_commit(self, job: Job, timestamp: int) -> tuple[pb.CommitResponse, Keys]:
        """Commits the batch with the primary key. Returns the response and this batch."""
        router, primary = self._cluster.router, self._lifetime.primary
        while True:
            at = next(at for at, batch in enumerate(self._batches) if primary <= batch[-1])
            keys = self._batches[at]
            request = pb.CommitRequest(
                start_version=self._start, commit_version=timestamp, keys=keys
            )
            try:
                return await call_for(router, job, pb.KV_COMMIT, request, keys), keys
            except SeveralRegions:
                self._batches[at : at + 1] = await split(router, job, keys)

    def _start_rollback(self) -> None:
        self._start_to_end(list(self._touched.values()), 0)

    def _start_to_end(self, batches: list[Keys], timestamp: int) -> None:
        cluster = self._cluster
        cluster.locks.remember(self._start, timestamp)
        if batches:
            work = partial(cluster.end_locks, batches=batches, start=self._start, commit=timestamp)
            cluster.clean_up(self._start, work)

    def _unknown(self, reason: Error) -> OutcomeUnknownError:
        text = f"it is unknown whether transaction {self._start} was committed: {reason}"
        return OutcomeUnknownError(text)
