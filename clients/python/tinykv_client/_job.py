"""Decides how long the attempts of an operation take, and when it gives up."""

import random
import time
from typing import Any

from ._channels import Code, Failure
from ._errors import Error
from ._protobuf import Method
from ._runtime import Runtime

# An attempt that hangs leaves time for other servers. After a timeout, the next one gets more time.
ATTEMPT_SECONDS = 2.5
_ATTEMPT_SHARE = 4
_ATTEMPT_SECONDS_MIN = 0.05
# A large request gets more time. Otherwise, a plain refusal could become an unknown outcome.
_BYTES_PER_SECOND = 8 << 20

_PAUSE_SECONDS_MIN = 0.002
_PAUSE_SECONDS_MAX = 0.1
_BACKOFF_SECONDS_MIN = 0.05
_DOUBLED_SECONDS_MAX = 2.0
_HASTY_ATTEMPTS_MAX = 3

# It leaves the application's generator alone, and differs between forked processes.
_RANDOM = random.SystemRandom()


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
        self.renew()

    def renew(self) -> None:
        """Lets the time begin again, after a part of the work is done."""
        self._began = time.monotonic()
        self._pause_seconds = _PAUSE_SECONDS_MIN
        self._hasty_attempts = 0

    @property
    def elapsed(self) -> float:
        return time.monotonic() - self._began

    @property
    def attempt_timeout(self) -> float:
        return self.attempt_timeout_for(0)

    def attempt_timeout_for(self, size_bytes: int) -> float:
        seconds = self._attempt_seconds + size_bytes // _BYTES_PER_SECOND
        return max(min(seconds, self.timeout - self.elapsed), _ATTEMPT_SECONDS_MIN)

    async def pause(
        self, reason: Error, *, is_hasty: bool = False, seconds_max: float = _PAUSE_SECONDS_MAX
    ) -> None:
        """Waits before the next attempt. Raises `reason` if the time is over.

        `is_hasty` says that the next attempt will probably succeed without a pause.
        """
        remaining = self.timeout - self.elapsed
        if remaining > 0 and is_hasty and self._hasty_attempts < _HASTY_ATTEMPTS_MAX:
            self._hasty_attempts += 1
            return
        pause = _RANDOM.uniform(self._pause_seconds / 2, self._pause_seconds)
        if pause >= remaining:
            reason.args = (f"gave up after {self.elapsed:.3g} s: {reason}",)
            raise reason from None
        self._hasty_attempts = 0
        self._pause_seconds = min(2 * self._pause_seconds, seconds_max)
        await self.runtime.sleep(pause)

    async def back_off(self, reason: Error, seconds: float) -> None:
        """Does the same after an overloaded store has asked for a pause of `seconds`."""
        self.backoff_seconds = max(seconds, min(2 * self.backoff_seconds, _DOUBLED_SECONDS_MAX))
        pause = _RANDOM.uniform(self.backoff_seconds / 2, self.backoff_seconds)
        # An attempt just before the deadline could only make the result unknown.
        pause = min(pause, self.timeout - self.elapsed - self._attempt_seconds / 2)
        if pause < _BACKOFF_SECONDS_MIN:
            reason.args = (f"gave up after {self.elapsed:.3g} s: {reason}",)
            raise reason from None
        await self.runtime.sleep(pause)

    async def spread(self, seconds_max: float, *, share: float) -> None:
        """Waits for a random time, but at most for this share of the remaining time."""
        longest = max(share * (self.timeout - self.elapsed), 0)
        await self.runtime.sleep(min(_RANDOM.uniform(0, seconds_max), longest))

    async def pause_after(self, failure: Failure) -> None:
        """Does the same, but raises at once if no other attempt can succeed."""
        if failure.is_final:
            raise failure.as_error() from None
        if failure.code == Code.DEADLINE_EXCEEDED:
            self._attempt_seconds = min(1.5 * self._attempt_seconds, self.timeout)
        await self.pause(failure.as_error())
