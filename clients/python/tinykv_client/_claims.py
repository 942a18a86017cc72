"""Renews the claim of a job while its worker is inside a with statement.

asyncio uses a thread for this, too, so that a job keeps its claim while it blocks the event loop.
"""

import threading
import time
from dataclasses import replace

from ._errors import ClosedError, ConflictError, Error
from ._runner import Runner
from ._runtime import finish
from ._timetables import Timetable, now_of
from ._transaction import Txn
from ._workers import LOG

_RENEWALS_PER_CLAIM = 3
_PAUSES_PER_CLAIM = 30  # after a renewal that has failed


class Claim:
    """Belongs to one result of take(). Thread-safety: safe."""

    def __init__(
        self, runner: Runner, table: Timetable, job: bytes, length_ms: int, began: float
    ) -> None:
        self.is_renewed = False  # A renewal has begun.
        self._runner = runner
        self._table = table
        self._job = job
        self._length_ms = length_ms
        self._began = began  # This is the time.monotonic() from which the claim counts.
        self._stops: list[threading.Event] = []  # one for each with statement

    def enter(self) -> None:
        stop = threading.Event()
        thread = threading.Thread(target=self._keep, args=[stop], name="tinykv-claim", daemon=True)
        try:
            thread.start()
            self._stops.append(stop)
        except BaseException:
            stop.set()
            raise

    def leave(self) -> None:
        self._stops.pop().set()

    def _keep(self, stop: threading.Event) -> None:
        seconds = self._length_ms / 1000
        while not stop.wait(self._began + seconds / _RENEWALS_PER_CLAIM - time.monotonic()):
            self.is_renewed = True
            try:
                if not finish(self._renew(stop)):
                    return
            except Error as error:
                if not isinstance(error, ConflictError) and not stop.is_set():
                    LOG.warning("the claim of job %s may expire: %s", self._job.decode(), error)
                if isinstance(error, ClosedError):
                    return
                stop.wait(seconds / _PAUSES_PER_CLAIM)

    async def _renew(self, stop: threading.Event) -> bool:
        """Returns False if the job needs no more renewals."""
        cluster = self._runner.cluster()
        txn = await Txn.begin(cluster, cluster.blocking, "snapshot")
        txn.nested_in = ()  # A thread can inherit them, but each attempt may renew a claim.
        old = await self._table.read(txn, self._job)
        # If `stop` is set after this check, the worker's next change of the job is not overwritten.
        if old is None or stop.is_set():
            return False
        if (due := now_of(txn) + self._length_ms) > old.due:
            self._table.write(txn, replace(old, due=due), old)
        await txn.commit()
        self._began = txn.began
        return True
