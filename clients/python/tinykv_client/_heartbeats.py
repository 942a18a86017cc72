"""Keeps the locks of running transactions alive."""

import threading
import time
import weakref
from collections.abc import Container
from functools import partial

from . import _messages as pb
from ._batches import call_for
from ._errors import Error
from ._job import Job
from ._router import Router
from ._runtime import Runtime, finish
from ._workers import LOG, Workers

_BEATS_PER_TTL = 3
_TICKS_PER_BEAT = 4
# A beat does not wait for the last one, which may hang at a store that has failed.
_OPEN_BEATS_MAX = 3
_THREADS_MAX = 32
_WAITING_MAX = 10_000


class Lifetime:
    """The lifetime of a transaction's locks. Heartbeats end when the last reference to it does."""

    def __init__(self, start: int, began: float, primary: bytes, ttl: float) -> None:
        """`began` is the moment of the timestamp `start` on the monotonic clock, or earlier."""
        self.start = start
        self.primary = primary
        self.locked: Container[bytes] = ()  # These keys have pessimistic locks.
        # This is set when the primary key is locked. A wait for the first lock needs no beats.
        self.needs_beats = False
        self.first_prewrite: Job | None = None  # The job that is to lock the primary key.
        self.last_beat = time.monotonic()
        self.open_beats: list[None] = []  # Unlike a number, a list can be changed atomically.
        self.has_warned = False
        self._began = began
        self._ttl = ttl

    @property
    def may_have_lock(self) -> bool:
        """Whether the primary key is locked, or a prewrite has left this unclear for long."""
        if self.needs_beats or (job := self.first_prewrite) is None:
            return self.needs_beats
        # An overloaded store answers in time, and has locked nothing if it refuses.
        is_overdue = not job.backoff_seconds and job.elapsed > self._ttl * 2 / _BEATS_PER_TTL
        return is_overdue or bool(job.unanswered)

    @property
    def ttl_ms(self) -> int:
        """The time to live of a lock that is taken now. It counts from the start timestamp."""
        return int((time.monotonic() - self._began + self._ttl) * 1000)

    def warn(self, reason: object) -> None:
        """Logs the first failure of a heartbeat."""
        has_warned, self.has_warned = self.has_warned, True
        if not has_warned:
            LOG.warning("transaction %d may lose its locks: %s", self.start, reason)


class Heartbeats:
    """Its threads run only while there are lifetimes. Thread-safety: safe."""

    def __init__(self, router: Router, runtime: Runtime, ttl: float) -> None:
        self._router = router
        self._runtime = runtime
        self._ttl = ttl
        self._lock = threading.Lock()
        self._lifetimes: dict[int, weakref.ref[Lifetime]] = {}
        self._is_ticking = False
        self._closed = threading.Event()
        self._timer = Workers("timer", 1, 1)
        self._senders = Workers("heartbeats", _THREADS_MAX, _WAITING_MAX)

    def begin(self, start: int, began: float, primary: bytes) -> Lifetime:
        lifetime = Lifetime(start, began, primary, self._ttl)
        with self._lock:
            self._lifetimes[start] = weakref.ref(lifetime)
            if not self._is_ticking:
                self._is_ticking = self._timer.submit(self._tick)
        return lifetime

    def end(self, start: int) -> None:
        with self._lock:
            self._lifetimes.pop(start, None)

    def forget_all(self) -> None:
        """Ends all heartbeats after a fork, when a thread that is gone may hold the lock."""
        self._lifetimes = {}

    def has(self, start: int) -> bool:
        return start in self._lifetimes

    def owner_of(self, key: bytes) -> int | None:
        """Returns the running transaction that has a pessimistic lock at `key`, if there is one."""
        with self._lock:
            lifetimes = [weak() for weak in self._lifetimes.values()]
        return next((one.start for one in lifetimes if one and key in one.locked), None)

    def close(self) -> None:
        self._closed.set()
        self._timer.end_idle_threads()
        self._senders.end_idle_threads()

    def _tick(self) -> None:
        while not self._closed.wait(self._ttl / _BEATS_PER_TTL / _TICKS_PER_BEAT):
            if not self._start_beats():
                return

    def _start_beats(self) -> bool:
        """Returns whether there are still lifetimes."""
        with self._lock:
            lifetimes = [one for weak in self._lifetimes.values() if (one := weak()) is not None]
            self._lifetimes = {one.start: weakref.ref(one) for one in lifetimes}
            self._is_ticking = bool(lifetimes)
        now = time.monotonic()
        for lifetime in lifetimes:
            is_due = now - lifetime.last_beat >= self._ttl / _BEATS_PER_TTL
            if is_due and lifetime.may_have_lock and len(lifetime.open_beats) < _OPEN_BEATS_MAX:
                lifetime.last_beat = now
                lifetime.open_beats.append(None)
                if not self._senders.submit(partial(self._beat, lifetime)):
                    lifetime.open_beats.pop()
                    lifetime.warn("too many heartbeats wait")
                    break
        return bool(lifetimes)

    def _beat(self, lifetime: Lifetime) -> None:
        def ttl() -> pb.TxnHeartBeatRequest:
            return pb.TxnHeartBeatRequest(advise_lock_ttl=lifetime.ttl_ms)

        key = lifetime.primary
        request = pb.TxnHeartBeatRequest(primary_lock=key, start_version=lifetime.start)
        job = Job(self._runtime, self._ttl)
        try:
            # The answer does not matter: if the lock is lost, the commit finds that out.
            if self.has(lifetime.start):
                finish(call_for(self._router, job, pb.KV_TXN_HEART_BEAT, request, [key], ttl))
        except Error as error:
            if self.has(lifetime.start) and not self._closed.is_set():
                lifetime.warn(error)
        finally:
            lifetime.open_beats.pop()
