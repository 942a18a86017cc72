"""Decides how long the attempts of an operation take, and when it gives up."""

import math
import random
import time
from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from typing import Any

from ._channels import Code, Failure
from ._errors import Error, UnavailableError
from ._protobuf import Method
from ._runtime import Runtime

# An attempt that hangs leaves time for other servers. After a timeout, the next one gets more time.
ATTEMPT_SECONDS = 2.5
_ATTEMPT_SHARE = 4
_ATTEMPT_SECONDS_MIN = 0.05
# A large request gets more time. Otherwise, a plain refusal could become an unknown outcome.
_BYTES_PER_SECOND = 8 << 20
# A call may use this share of its time to wait for its beginning.
WAIT_SHARE = 2 / 3
# A commit has at least this time to learn its outcome.
_GRACE_SECONDS = 0.5

_PAUSE_SECONDS_MIN = 0.002
_PAUSE_SECONDS_MAX = 0.1
_BACKOFF_SECONDS_MIN = 0.05
_DOUBLED_SECONDS_MAX = 2.0
_HASTY_ATTEMPTS_MAX = 3

# It leaves the application's generator alone, and differs between forked processes.
_RANDOM = random.SystemRandom()

# Each list has the end of one limit. It is emptied with its block, which a task may outlive.
_LIMITS: ContextVar[tuple[list[float], ...]] = ContextVar("tinykv_limits", default=())


@contextmanager
def limited_to(seconds: float) -> Iterator[None]:
    """Implements time_limit()."""
    limit = [time.monotonic() + seconds]
    try:
        with _LIMITS.set((*filter(None, _LIMITS.get()), limit)):
            yield
    finally:
        limit.clear()


def end_of_limits() -> float:
    limits = _LIMITS.get()
    return min((end for limit in limits for end in limit), default=math.inf) if limits else math.inf


class Job:
    """One operation with all its attempts. Thread-safety: none."""

    def __init__(self, runtime: Runtime, timeout: float) -> None:
        self.runtime = runtime
        self.timeout = timeout
        # A request with one of these methods has got no clear answer, and may take effect.
        self.unanswered: set[Method[Any, Any]] = set()
        # An overloaded store has refused the last request, and the pause was up to this long.
        self.backoff_seconds = 0.0
        self.was_refused_by_scheduler = False
        self._attempt_seconds = min(ATTEMPT_SECONDS, timeout / _ATTEMPT_SHARE)
        self.errors: dict[str, str] = {}  # the last one of each address, since the last answer
        self._kept_seconds = 0.0
        self._limit = end_of_limits()
        self.renew()
        self.created = self._called = self.began

    def part(self) -> Job:
        """Returns a job for one of several parallel requests, which has the whole timeout."""
        part = Job(self.runtime, self.timeout)
        part._called = self._called
        return part

    def backdate(self, seconds: float) -> None:
        """Deducts the time for which the caller has waited before this job."""
        self._called -= seconds
        self._end -= seconds

    def renew(self) -> None:
        """Lets the time begin again, after a part of the work is done."""
        self.began = time.monotonic()
        self._end = self.began + self.timeout
        self._pause_seconds = _PAUSE_SECONDS_MIN
        self._hasty_attempts = 0

    def keep_time_to_conclude(self) -> None:
        """Keeps a quarter of the time for conclude(), if a request gets no answer."""
        self._kept_seconds = max(self.remaining, 0) / 4

    def conclude(self) -> None:
        """Prepares for the request that decides the outcome of a commit."""
        soon = time.monotonic() + _GRACE_SECONDS
        self._end, self._limit, self._kept_seconds = max(self._end, soon), max(self._limit, soon), 0

    @property
    def elapsed(self) -> float:
        return time.monotonic() - self.began

    @property
    def remaining(self) -> float:
        kept = self._kept_seconds if self.unanswered else 0
        return min(self._end, self._limit) - kept - time.monotonic()

    @property
    def attempt_timeout(self) -> float:
        return self.attempt_timeout_for(0)

    def attempt_timeout_for(self, size_bytes: int) -> float:
        seconds = self._attempt_seconds + size_bytes // _BYTES_PER_SECOND
        # Only calls with equal timeouts can share a batch.
        rounded = self.remaining // _ATTEMPT_SECONDS_MIN * _ATTEMPT_SECONDS_MIN
        return max(min(seconds, rounded), _ATTEMPT_SECONDS_MIN)

    def check_limit(self) -> None:
        """Raises UnavailableError after the end of a time_limit()."""
        if time.monotonic() >= self._limit:
            late = UnavailableError("the time limit has passed")
            raise self.given_up(late) if self.errors else late

    def note(self, role: str, address: str, text: str) -> UnavailableError:
        """Records and returns the error of a server. `role` is empty if it is unknown."""
        self.errors[address] = f"{role} {address}: {text}".lstrip()
        return UnavailableError(self.errors[address])

    def given_up(self, reason: Error) -> Error:
        """Returns `reason`, after adding the caller's wait and the errors of the other servers."""
        errors = "; ".join(dict.fromkeys([*self.errors.values(), str(reason)]))
        reason.args = (f"gave up after {time.monotonic() - self._called:.3g} s: {errors}",)
        return reason

    async def pause(
        self, reason: Error, *, is_hasty: bool = False, seconds_max: float = _PAUSE_SECONDS_MAX
    ) -> None:
        """Waits before the next attempt. Raises `reason` if the time is over.

        `is_hasty` says that the next attempt will probably succeed without a pause.
        """
        remaining = self.remaining
        if remaining > 0 and is_hasty and self._hasty_attempts < _HASTY_ATTEMPTS_MAX:
            self._hasty_attempts += 1
            return
        pause = _RANDOM.uniform(self._pause_seconds / 2, self._pause_seconds)
        if pause >= remaining:
            raise self.given_up(reason) from None
        self._hasty_attempts = 0
        self._pause_seconds = min(2 * self._pause_seconds, seconds_max)
        await self.runtime.sleep(pause)

    async def back_off(self, reason: Error, seconds: float) -> None:
        """Does the same after an overloaded store has asked for a pause of `seconds`."""
        self.backoff_seconds = max(seconds, min(2 * self.backoff_seconds, _DOUBLED_SECONDS_MAX))
        pause = _RANDOM.uniform(self.backoff_seconds / 2, self.backoff_seconds)
        # An attempt just before the deadline could only make the result unknown.
        pause = min(pause, self.remaining - self._attempt_seconds / 2)
        if pause < _BACKOFF_SECONDS_MIN:
            raise self.given_up(reason) from None
        await self.runtime.sleep(pause)

    async def spread(self, seconds_max: float, *, share: float) -> None:
        """Waits for a random time, but at most for this share of the remaining time."""
        longest = max(share * self.remaining, 0)
        await self.runtime.sleep(min(_RANDOM.uniform(0, seconds_max), longest))

    async def pause_after(self, role: str, failure: Failure) -> None:
        """Does the same, but raises at once if no other attempt can succeed."""
        if failure.is_final:
            raise failure.as_error() from None
        if failure.code == Code.DEADLINE_EXCEEDED:
            self._attempt_seconds = min(1.5 * self._attempt_seconds, self.timeout)
        await self.pause(self.note(role, failure.address, failure.text))
