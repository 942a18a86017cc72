"""Decides when run() calls its function again.

Transactions of one database that have had a conflict take turns. Otherwise, all of them would try
again at once, and new ones could overtake them until their time is over.
"""

from __future__ import annotations

from ._errors import ConflictError
from ._job import Job
from ._keys import quote
from ._transaction import Txn
from ._turns import Turn

# Other transactions wait for their turn meanwhile, so the pauses are short.
_PAUSE_SECONDS_MAX = 0.02
_KEYS_OF_TURN_MAX = 64


class Retries:
    """The attempts of one run(). The time begins at the first conflict. Thread-safety: none."""

    def __init__(self) -> None:
        self._job: Job | None = None
        self._turn: Turn | None = None

    def end_turn(self) -> None:
        """run() calls this when it ends. It may be called again."""
        if self._turn is not None:
            self._turn.end()

    def check_turn(self, txn: Txn) -> None:
        """Raises a conflict instead of letting `txn` overtake transactions that wait."""
        # The transaction that has the turn may be waiting for the locks of this one.
        if self._turn is not None or txn.has_ended or txn.has_locks:
            return
        if key := txn.cluster.turns.find_taken(txn.keys):
            txn.failure = ConflictError(f"other transactions wait for key {quote(key)}", key)
            raise txn.failure

    async def wait_after(self, conflict: ConflictError, txn: Txn) -> None:
        """Raises `conflict` if it belongs to another transaction, or if the time is over."""
        if conflict is not txn.failure:
            raise conflict
        job = self._job = self._job or Job(txn.runtime, txn.cluster.options.timeout)
        if self._turn is None or (conflict.key and conflict.key not in self._turn.keys):
            self.end_turn()
            keys = {*txn.keys()[:_KEYS_OF_TURN_MAX], *filter(None, [conflict.key])}
            self._turn = Turn(txn.cluster.turns, keys)
            txn.cluster.turns.join(self._turn)
            await job.runtime.wait_for(self._turn.has_come, job.timeout - job.elapsed)
        await job.pause(conflict, is_hasty=True, seconds_max=_PAUSE_SECONDS_MAX)
