"""Asks the stores whether the reads of a transaction still hold, and reserves them.

RangesRequest in proto/kvextpb.proto describes the two calls. database/client/ has the same
design in C++.
"""

import contextlib
import time
from collections.abc import Awaitable, Callable, Iterable

from . import _messages as pb
from ._batches import Keys, send_all, split
from ._cluster import Cluster
from ._errors import ConflictError, Error, Refusal, RefusedError
from ._job import Job
from ._keys import Range, encode
from ._locks import error_of, lock_timeout, locks_in
from ._protobuf import Method
from ._runtime import Runtime

_RANGES_OF_REQUEST_MAX = 256

# A serializable transaction reserves its keys after this many conflicts, or after this much time in
# failed attempts. Other transactions need both. Without a reservation of their own, they would lose
# each race against those that have one.
_CONFLICTS_BEFORE_RESERVATION = 4
_WASTED_SECONDS_BEFORE_RESERVATION = 1.0
_RESERVED_SECONDS_MIN = 0.5
_RESERVED_SECONDS_MAX = 5.0
_SECONDS_IN_VAIN_MAX = _RESERVED_SECONDS_MAX
# The first attempt may only wait for older reservations, so this many more keep its place.
_RENEWALS_IN_PLACE = 2

# It handles the ranges in the region of the first one, and returns the store's resume_key.
_SendRanges = Callable[[Job, list[pb.Range]], Awaitable[bytes]]


def merged(ranges: Iterable[Range]) -> list[Range]:
    """Returns the same keys as new ranges that are sorted, and neither empty nor adjacent."""
    result: list[Range] = []
    for start, end in sorted((one.start, one.end) for one in ranges if not one.is_empty):
        if not result or b"" < result[-1].end < start:
            result.append(Range(start, end))
        elif result[-1].end:
            result[-1].end = end and max(end, result[-1].end)
    return result


async def check_reads(
    cluster: Cluster, job: Job, reads: list[Range], start: int, commit: int
) -> None:
    """Raises ConflictError if another transaction changes `reads` between the two timestamps.

    REQUIRES: `reads` are merged. All writes were locked before the scheduler gave out `commit`.
    """
    wait_max = min(cluster.options.lock_ttl, job.timeout / 4)
    passed: set[int] = set()

    async def send(own: Job, ranges: list[pb.Range]) -> bytes:
        request = pb.RangesRequest(ranges=ranges, start_version=start, commit_version=commit)
        while True:
            request.context.passed_locks[:] = list(passed)
            response = await _call(cluster, own, pb.KV_CHECK_READS, request)
            if not response.HasField("error"):
                return response.resume_key
            [lock] = locks_in([response.error])
            reason = lock_timeout(lock.key, lock.lock_version)
            obstacle = await cluster.locks.resolve_or_pass(own, [lock], commit, passed)
            # Two transactions may each meet a lock of the other one. The younger one gives up.
            if obstacle is not None and (lock.lock_version < start or own.elapsed >= wait_max):
                raise ConflictError(str(reason), lock.key)
            await own.pause(reason, is_hasty=obstacle is None)

    job.renew()
    await _for_each_region(cluster, job, reads, send)


class Reservation:
    """Makes younger writers wait for a run() that keeps failing. Thread-safety: none.

    A writer that waits must not hold a lock that the reserving transaction needs. So all regions
    first stop new writers. Then the transaction takes its timestamp, and the regions let all older
    writers finish, because only these can have locks. They may cause one more conflict.

    A reservation helps only if it covers a whole attempt, and the key of its conflict. So there is
    none after a function that has taken too long, and none once it has stopped the others in vain
    for _SECONDS_IN_VAIN_MAX.
    """

    def __init__(self, cluster: Cluster) -> None:
        self.is_needed = False
        self._cluster = cluster
        self._is_refused = False  # A store takes no reservations, or has too many.
        self._renewals = 0  # with the current _since
        self._conflicts = 0
        self._wasted_seconds = 0.0
        self._seconds_in_vain = 0.0  # of reserved attempts that the reservation could not help
        self._renewed = 0.0
        self._ttl = _RESERVED_SECONDS_MIN
        self._keys: list[Range] = []
        self._id = 0
        self._since = 0  # This is 0 while the stores know nothing.
        self._since_time: float | None = None

    def note_failure(self, key: bytes | None) -> None:
        """Learns that the attempt after renew() has had a conflict. Call note_conflict() later."""
        # Other conflicts come from older transactions, behind which this one keeps its place.
        taken = time.monotonic() - self._renewed
        if taken >= self._ttl or (key and not any(key in one for one in self._keys)):
            self._seconds_in_vain += min(taken, self._ttl)
        if self._seconds_in_vain >= _SECONDS_IN_VAIN_MAX:
            self.end()

    def note_conflict(
        self, wasted_seconds: float, body_seconds: float, is_serializable: bool
    ) -> None:
        self._conflicts += 1
        self._wasted_seconds += wasted_seconds
        is_often = self._conflicts >= _CONFLICTS_BEFORE_RESERVATION
        is_long = self._wasted_seconds >= _WASTED_SECONDS_BEFORE_RESERVATION
        is_starving = (is_often or is_long) if is_serializable else (is_often and is_long)
        self.is_needed = is_starving and not self._is_refused
        if body_seconds >= _RESERVED_SECONDS_MAX or self._seconds_in_vain >= _SECONDS_IN_VAIN_MAX:
            self.end()

    def include(self, start: int, seconds: float, keys: Iterable[Range]) -> None:
        """Adds the keys of the failed attempt `start`, which has taken `seconds`."""
        self._id = self._id or start
        self._ttl = min(max(_RESERVED_SECONDS_MIN + 2 * seconds, self._ttl), _RESERVED_SECONDS_MAX)
        self._keys = merged([*self._keys, *keys])

    async def renew(self, runtime: Runtime) -> int:
        """Reserves the keys for the next attempt, and returns its start timestamp."""
        job = self._cluster.job(runtime)
        if not self._since:
            self._since = self._id
            await self._reserve(job, self._id)
        start = await self._cluster.scheduler.timestamp(job)
        # A transaction that fails even with its reservation must not stop the others for long.
        now = time.monotonic()
        self._renewals += 1
        if self._since_time is None or (
            self._renewals > _RENEWALS_IN_PLACE and now - self._since_time > _RESERVED_SECONDS_MAX
        ):
            self._since, self._since_time, self._renewals = start, now, 0
        self._renewed = now
        if not self._is_refused:
            await self._reserve(job, start)
        return start

    def end(self) -> None:
        """Ends the reservation in the background. If that fails, it expires."""
        ended, keys = pb.Reservation(id=self._id), self._keys

        async def work(job: Job) -> None:
            with contextlib.suppress(Error):
                brief = Job(job.runtime, _RESERVED_SECONDS_MIN)
                await _send_reservation(self._cluster, brief, keys, 0, ended)

        if self._since and not self._cluster.is_inherited:
            self._cluster.clean_up(self._id, work)
        # A later reservation gets a new id, so these requests cannot end it if they arrive late.
        self._id, self._since, self._since_time, self._keys = 0, 0, None, []
        self.is_needed = False

    async def _reserve(self, job: Job, start: int) -> None:
        wanted = pb.Reservation(id=self._id, since=self._since, ttl_ms=int(self._ttl * 1000))
        try:
            await _send_reservation(self._cluster, job, self._keys, start, wanted)
        except (ConflictError, RefusedError) as error:
            if isinstance(error, RefusedError) and error.code is not Refusal.UNSUPPORTED:
                raise
            self._is_refused, self.is_needed = True, False


async def _send_reservation(
    cluster: Cluster, job: Job, keys: list[Range], start: int, wanted: pb.Reservation
) -> None:
    async def send(own: Job, ranges: list[pb.Range]) -> bytes:
        request = pb.RangesRequest(ranges=ranges, start_version=start, reservation=wanted)
        response = await _call(cluster, own, pb.KV_RESERVE, request)
        if response.HasField("error"):
            raise error_of(response.error)
        return response.resume_key

    await _for_each_region(cluster, job, keys, send)


async def _call(
    cluster: Cluster,
    job: Job,
    method: Method[pb.RangesRequest, pb.RangesResponse],
    request: pb.RangesRequest,
) -> pb.RangesResponse:
    bound = encode(request.ranges[0].start_key)
    try:
        return (await cluster.router.call(job, method, request, bound))[0]
    except RefusedError as error:
        if error.code is not Refusal.UNSUPPORTED:
            raise
        text = (
            "the store has no serializable transactions and no leases, as in a student's cluster;"
            f' choose snapshot isolation with Database(address, isolation="snapshot") ({error})'
        )
        raise RefusedError(text, code=error.code) from None


async def _for_each_region(
    cluster: Cluster, job: Job, ranges: list[Range], send: _SendRanges
) -> None:
    ends = {one.start: one.end for one in ranges}

    async def send_batch(own: Job, starts: Keys) -> None:
        rest = [pb.Range(start_key=start, end_key=ends[start]) for start in starts]
        while rest and (resume_key := await send(own, rest)):
            if rest := [one for one in rest if not one.end_key or resume_key < one.end_key]:
                rest[0].start_key = max(rest[0].start_key, resume_key)
            own.renew()

    batches = [
        starts[at : at + _RANGES_OF_REQUEST_MAX]
        for starts in await split(cluster.router, job, list(ends), ends)
        for at in range(0, len(starts), _RANGES_OF_REQUEST_MAX)
    ]
    await send_all(cluster.router, job, batches, send_batch)
