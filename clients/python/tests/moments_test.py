"""A date or an age means the moment that the caller has meant, or is refused."""

import time
from datetime import UTC, datetime, timedelta
from zoneinfo import ZoneInfo

import pytest
from tinykv_client import _messages as pb
from tinykv_client import _moments

HOUR_MS = 3_600_000
DATE = datetime(2026, 12, 23, 18, tzinfo=UTC)
DATE_MS = int(DATE.timestamp()) * 1000


def of_date(at, periods=(), lead_ms=0, date=DATE):
    now = int(date.timestamp()) * 1000 + lead_ms << 18
    return _moments.time_of(_moments._of_date(at, now, date.timestamp(), periods))


def test_a_wrong_clock_of_the_client_refuses_dates(db, monkeypatch):
    db.put("a", "1")
    moment, real_time = datetime.now(UTC), time.time
    assert db.snapshot(moment).get("a") == b"1"
    monkeypatch.setattr(time, "time", lambda: real_time() + 3600)
    with pytest.raises(ValueError, match=r"differed by up to 3\d\d\d s"):
        db.snapshot(moment)
    assert db.snapshot(timedelta(0)).get("a") == b"1"


def test_dates_and_long_ages_are_refused_while_timestamps_are_ahead():
    now_ms = DATE_MS + HOUR_MS
    period = pb.ClockPeriod(
        first_ms=DATE_MS - 120_000,
        last_ms=now_ms + 3000,
        error_ms=HOUR_MS,
        steady_since_ms=now_ms - 60_000,
    )
    earlier = DATE - timedelta(minutes=3)
    assert of_date(earlier, [period], HOUR_MS) == earlier
    pytest.raises(ValueError, of_date, DATE - timedelta(minutes=1), [period], HOUR_MS)
    pytest.raises(
        ValueError, of_date, DATE + timedelta(minutes=1), [period], date=DATE.replace(2027)
    )
    assert _moments._of_age(timedelta(seconds=50), now_ms << 18, [period]) >> 18 == now_ms - 50_000
    pytest.raises(ValueError, _moments._of_age, timedelta(seconds=70), now_ms << 18, [period])


def test_a_time_that_clocks_show_twice_or_never_is_refused():
    berlin = ZoneInfo("Europe/Berlin")
    twice = datetime(2026, 10, 25, 2, 30, tzinfo=berlin)
    first = datetime(2026, 10, 25, 0, 30, tzinfo=UTC)
    with pytest.raises(ValueError, match="twice"):
        of_date(twice)
    assert of_date(twice.replace(fold=1)) == first + timedelta(hours=1)
    assert of_date(twice, date=first + timedelta(minutes=5)) == first
    with pytest.raises(ValueError, match="never"):
        of_date(datetime(2026, 3, 29, 2, 30, tzinfo=berlin))
