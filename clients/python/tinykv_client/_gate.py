"""Makes new work wait while a database has too many requests running.

A transaction or a snapshot waits here before it takes its timestamp, and a lone read or a raw call
before its request. Later requests count, but never wait. So an open transaction holds nothing up.
common/client/call_gate.h has the same rule for C++, and explains it.
"""

import math
import threading
import time
from collections import OrderedDict

from ._errors import UnavailableError
from ._interrupts import Flag
from ._job import WAIT_SHARE, Job

RUNNING_MAX = 1000
_RUNNING_MIN = 4
_WAITERS_MAX = 100_000
# The limit grows by this much with each request, and faster after some time without a refusal.
_GROWTH = 1 / 32
_GROWTH_AFTER_OVERLOAD = 1 / 8
_OVERLOAD_MEMORY_SECONDS = 3.0


class Gate:
    """Each job has at most one request. Thread-safety: safe."""

    def __init__(self) -> None:
        # The garbage collector may close a coroutine, and so call leave(), inside another method.
        self._lock = threading.RLock()
        self._running: set[Job] = set()
        self._waiters: OrderedDict[Job, Flag] = OrderedDict()
        self._limit: float = RUNNING_MAX
        self._overload_end = -math.inf
        self._takes_newest = False

    async def wait(self, job: Job) -> None:
        """Returns when `job` counts as running. The caller calls leave(), also after an error."""
        with self._lock:
            if not self._waiters and len(self._running) + 1 <= self._limit:
                self._running.add(job)
                return
            is_admitted, may_wait = Flag(), len(self._waiters) < _WAITERS_MAX
            self._waiters[job] = is_admitted
            self._admit()
        if may_wait:
            await job.runtime.wait_for(is_admitted, WAIT_SHARE * job.remaining)
        with self._lock:
            is_refused = self._waiters.pop(job, None) is not None
        if is_refused:
            text = "the cluster is overloaded, so this call has waited behind others"
            raise job.given_up(UnavailableError(f"{text}, and was not begun"))
        job.began = time.monotonic()

    def enter(self, job: Job) -> None:
        """Counts `job` as running, whatever the limit is."""
        self._running.add(job)

    def leave(self, job: Job) -> None:
        """Forgets `job`, which may be running, waiting or unknown."""
        with self._lock:
            if job in self._running:
                self._running.remove(job)
                if self._limit < RUNNING_MAX:
                    is_over = time.monotonic() > self._overload_end
                    growth = _GROWTH_AFTER_OVERLOAD if is_over else _GROWTH
                    self._limit = min(self._limit + growth, RUNNING_MAX)
            if self._waiters:
                self._waiters.pop(job, None)
                self._admit()

    def note_refusal(self, job: Job, backoff_seconds: float) -> None:
        """Records that an overloaded store has refused `job`, which counts during its pause."""
        with self._lock:
            self._running.add(job)
            self._limit = max(min(self._limit, len(self._running)) - 1, _RUNNING_MIN)
            self._overload_end = time.monotonic() + backoff_seconds + _OVERLOAD_MEMORY_SECONDS

    def _admit(self) -> None:
        while self._waiters and len(self._running) + 1 <= self._limit:
            job, is_admitted = self._waiters.popitem(last=self._takes_newest)
            self._takes_newest = not self._takes_newest
            self._running.add(job)
            is_admitted.set()
