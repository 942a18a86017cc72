"""Decides when run() calls its function again.

Transactions of one database that have had a conflict take turns. Otherwise, all of them would try
again at once, and new ones could overtake them until their time is over. Turns do not stop other
databases, so a transaction that keeps failing makes a reservation in the stores.
"""

import time

from ._attempts import Attempt, Run, leave
from ._cluster import Cluster, Isolation
from ._errors import ConflictError, Error
from ._job import Job
from ._keys import Range, quote
from ._runtime import Runtime
from ._serializable import Reservation
from ._transaction import Txn
from ._turns import Turn

# Other transactions wait for their turn meanwhile, so the pauses are short.
_PAUSE_SECONDS_MAX = 0.02
# If many clients want the same key, their attempts would slow the store down, and each one would
# fail because of the time that it has taken. So such pauses grow with the time of a commit.
_CROWDED_SECONDS_MAX = 3.0
# A commit that needs several times this long to find its conflict has waited in a queue. If it
# keeps failing, a crowd has filled the store, which is of no use until most of them stay away.
_USUAL_COMMIT_SECONDS = 0.025
_USUAL_SECONDS_PER_KEY = 0.001
_CONFLICTS_OF_CROWD = 3
_ABSENCE_SECONDS_MAX = 30.0
_KEYS_OF_TURN_MAX = 64


def conflict_behind(error: Exception, txn: Txn) -> ConflictError:
    """Returns the conflict of `txn`, whatever `error` has become. Raises `error` without one."""
    # This must not be a coroutine: Python would turn a StopIteration into a RuntimeError.
    if isinstance(txn.failure, ConflictError):
        return txn.failure
    if not isinstance(error, Error) and (conflict := txn.conflict_of_mixed_reads()):
        conflict.__cause__ = error
        return conflict
    raise error


class Retries:
    """The attempts of one run(). The time begins at the first conflict. Thread-safety: none."""

    def __init__(self) -> None:
        self._run = Run()
        self._job: Job | None = None
        self._turn: Turn | None = None
        self._conflicts = 0
        self._reservation: Reservation | None = None

    async def begin(self, cluster: Cluster, runtime: Runtime, isolation: Isolation | None) -> Txn:
        """Begins the next attempt."""
        reservation = self._needed_reservation()
        txn = await Txn.begin(cluster, runtime, isolation, reservation, self._conflicts > 0)
        txn.is_repeatable = True
        return txn

    def attempt_of(self, txn: Txn) -> Attempt:
        txn.attempt = Attempt(self._run, txn.reads if txn.is_serializable else None)
        return txn.attempt

    def end(self) -> None:
        """run() calls this when it ends. It may be called again."""
        self._run.has_ended = True
        leave(self._run)
        self._end_turn()
        if self._reservation is not None:
            self._reservation.end()

    def check_turn(self, txn: Txn) -> None:
        """Raises a conflict instead of letting `txn` overtake transactions that wait."""
        # The transaction that has the turn may be waiting for the locks of this one.
        if self._turn is not None or txn.has_ended or txn.has_locks or self._needed_reservation():
            return
        if key := txn.cluster.turns.find_taken(txn.keys):
            txn.failure = ConflictError(f"other transactions wait for key {quote(key)}", key)
            raise txn.failure

    async def wait_after(self, conflict: ConflictError, txn: Txn) -> None:
        """Waits until the next attempt may begin. Raises `conflict` if the time is over."""
        job = self._job = self._job or txn.job()
        self._conflicts += 1
        commit_seconds = time.monotonic() - txn.commit_began if txn.commit_began else 0
        if reservation := self._needed_reservation():
            reservation.note_failure(conflict.key)
        body_ended = txn.commit_began if txn.is_serializable else None
        if body_ended or conflict._is_overtaken:
            self._reservation = self._reservation or Reservation(txn.cluster)
            end = body_ended or time.monotonic()
            body_seconds = (txn.commit_began or end) - txn.began
            self._reservation.note_conflict(end - txn.began, body_seconds, txn.is_serializable)
        key = conflict.key if conflict.key in txn.keys() else None
        crowded = min(self._conflicts**2 * commit_seconds, _CROWDED_SECONDS_MAX)
        usual = _USUAL_COMMIT_SECONDS + len(txn.keys()) * _USUAL_SECONDS_PER_KEY
        slowness = commit_seconds // usual
        is_in_crowd = self._conflicts >= _CONFLICTS_OF_CROWD and slowness > 1
        if is_in_crowd and not self._needed_reservation():
            self._end_turn()  # Other transactions of this database must not wait for so long.
            self._turn = None
            longest = min(slowness * self._conflicts * crowded, _ABSENCE_SECONDS_MAX)
            await job.spread(longest, share=1)
        if reservation := self._needed_reservation():
            used = [*txn.reads, *map(Range.of_key, txn.keys())]
            reservation.include(txn.timestamp, time.monotonic() - txn.began, used)
            # The stores keep the order now, and the owner of a turn may wait for this transaction.
            self._end_turn()
        elif self._turn is None or (key and key not in self._turn.written):
            self._end_turn()
            keys = {*txn.keys()[:_KEYS_OF_TURN_MAX], *filter(None, [key])}
            reads = txn.reads[:_KEYS_OF_TURN_MAX]
            read = {one.start for one in reads if one.end == one.start + b"\0"}
            self._turn = Turn(txn.cluster.turns, keys, read)
            await self._turn.wait(job.runtime, job.remaining)
        elif crowded > 2 * _PAUSE_SECONDS_MAX:
            await job.spread(crowded, share=0.5)
        await job.pause(conflict, is_hasty=True, seconds_max=_PAUSE_SECONDS_MAX)

    def _needed_reservation(self) -> Reservation | None:
        return self._reservation if self._reservation and self._reservation.is_needed else None

    def _end_turn(self) -> None:
        if self._turn is not None:
            self._turn.end()
