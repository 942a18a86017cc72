"""Turns the moments that a caller names into timestamps, and timestamps into dates."""

import time
from datetime import datetime, timedelta

from . import _messages as pb
from ._cluster import Cluster
from ._runtime import LOGICAL_BITS, Runtime
from ._tuples import EPOCH

Moment = int | datetime | timedelta

# These are in seconds, milliseconds or microseconds. As timestamps, they would be in 1970.
_UNIX_TIMES = range(10**9, 2**52)
# Each new leader of the scheduler begins some seconds ahead of the date. A larger difference comes
# from a wrong clock. Timestamps then run 1 % slow, until the date has caught up.
_USUAL_LEAD_MS_MAX = 10_000
_DRIFTING_AGE_MS_MAX = 100 * _USUAL_LEAD_MS_MAX


def time_of(timestamp: int) -> datetime:
    return EPOCH + timedelta(milliseconds=timestamp >> LOGICAL_BITS)


async def timestamp_at(cluster: Cluster, runtime: Runtime, at: Moment | None) -> int:
    """Returns the timestamp of a moment that is not in the future. None means now."""
    if isinstance(at, bool) or not isinstance(at, Moment | None):
        raise TypeError(f"expected a timestamp, a datetime or a timedelta, not {at!r}")
    job = cluster.job(runtime)
    now = await cluster.router.first_timestamp(job)
    if at is None:
        return now
    date = time.time()
    if isinstance(at, timedelta):
        timestamp = _of_age(at, now, await cluster.scheduler.clock_periods(job))
    elif isinstance(at, datetime):
        timestamp = _of_date(at, now, date, await cluster.scheduler.clock_periods(job))
    elif at in _UNIX_TIMES:
        raise ValueError(f"{at} looks like a Unix time, which is no timestamp; pass a datetime")
    else:
        timestamp = at
    if not 0 <= timestamp <= now:
        raise ValueError(f"{at!r} is in the future or before 1970; the timestamp is now {now}")
    return timestamp


def _of_age(age: timedelta, now: int, periods: list[pb.ClockPeriod]) -> int:
    age_ms, now_ms = age // timedelta(milliseconds=1), now >> LOGICAL_BITS
    then_ms = now_ms - age_ms
    for period in periods:
        if period.last_ms < now_ms:
            is_wrong = period.first_ms <= then_ms <= period.last_ms
        else:
            is_wrong = then_ms < period.steady_since_ms or age_ms > _DRIFTING_AGE_MS_MAX
        if is_wrong and period.error_ms > _USUAL_LEAD_MS_MAX:
            raise _unknown(age, period.error_ms)
    return now - (age_ms << LOGICAL_BITS)


def _of_date(at: datetime, now: int, date: float, periods: list[pb.ClockPeriod]) -> int:
    """`now` is a new timestamp, and `date` is the Unix time of this machine at that moment."""
    first, second = (at.replace(fold=fold).timestamp() for fold in (0, 1))
    if first > second:
        raise ValueError(f"the clocks were changed, so they have never shown {at}")
    # A fold of 0 is the default, so it tells nothing after the clocks have shown the time again.
    if first < second <= date and not at.fold:
        raise ValueError(f"the clocks were changed, so they have twice shown {at}; pass it in UTC")
    at_ms = int(at.timestamp() * 1000)
    for period in periods:
        if period.first_ms <= at_ms <= period.last_ms:
            raise _unknown(at, period.error_ms)
    date_ms, now_ms = int(date * 1000), now >> LOGICAL_BITS
    # If the scheduler knows of the difference, it also knows that earlier dates are right.
    is_known = any(one.first_ms <= date_ms <= now_ms <= one.last_ms for one in periods)
    if abs(now_ms - date_ms) > _USUAL_LEAD_MS_MAX and not is_known:
        raise _unknown(at, abs(now_ms - date_ms))
    timestamp = (at_ms + 1 << LOGICAL_BITS) - 1
    # The scheduler's clock may be a little behind ours.
    return min(timestamp, now) if at_ms <= date_ms else timestamp


def _unknown(at: datetime | timedelta, error_ms: int) -> ValueError:
    return ValueError(
        f"the timestamp of {at!r} is unknown, because timestamps and clocks have differed by up to "
        f"{error_ms / 1000:.0f} s (after a wrong clock here or in the cluster, or after an "
        "election of the scheduler); pass the timestamp of a snapshot, a commit or a change"
    )
