"""Reads deadlines, and computes the ends of the late days."""

import re
from dataclasses import dataclass
from datetime import UTC, datetime, time, timedelta, timezone, tzinfo
from zoneinfo import ZoneInfo

EXAMPLE = "'2027-03-01 23:59+01:00' or '2027-03-01 23:59 Europe/Berlin'"

# Spreadsheets rewrite dates. Only these forms cannot be misread: 1.3.2027 and 2027/3/1.
DATES = (
    re.compile(r"(?P<day>\d\d?)\.(?P<month>\d\d?)\.(?P<year>\d{4}),?"),
    re.compile(r"(?P<year>\d{4})[/-](?P<month>\d\d?)[/-](?P<day>\d\d?)(?!\d)"),
)
ZONE = re.compile(r" +([A-Za-z_]+(?:/[\w+-]+)+|UTC)$")


@dataclass(frozen=True)
class Policy:
    """The deadline of a class. Each begun day after it costs `percent` of the earned points."""

    deadline: datetime | None = None
    late_days: int = 0
    percent: int = 0

    def deadline_for(self, extension: datetime | None) -> datetime | None:
        """Returns a student's deadline. An extension never shortens the time."""
        if self.deadline and extension and extension.timestamp() > self.deadline.timestamp():
            return extension
        return self.deadline

    def ends(self, deadline: datetime) -> list[datetime]:
        """Returns a student's deadline, and then the end of each late day."""
        ends = [deadline + timedelta(days=day) for day in range(self.late_days + 1)]
        zone = deadline.tzinfo
        if isinstance(zone, timezone) and deadline.tzname() == deadline.astimezone().tzname():
            # A local time has only the offset of its own day, but the clocks may change.
            return [deadline, *(end.replace(tzinfo=None).astimezone() for end in ends[1:])]
        return ends

    def penalty(self, late_days: int) -> int:
        """Returns the percentage of the earned points that is lost."""
        return min(100, late_days * self.percent)


def parse(text: str, zone: tzinfo | None = None) -> datetime:
    """Returns a time, by default in `zone` or else the local one. Errors: ValueError.

    A date means the end of that day, and 23:59 the end of that minute.
    """
    plain = " ".join(text.split())
    if named := ZONE.search(plain):
        try:
            plain, zone = plain[: named.start()], ZoneInfo(named[1])
        except (KeyError, ValueError, OSError):
            raise ValueError(f"'{text}' has an unknown time zone") from None
    for match in filter(None, (pattern.match(plain) for pattern in DATES)):
        day = f"{match['year']}-{match['month']:0>2}-{match['day']:0>2}"
        # Python would take 23.59 for a fraction of a second, and a mere offset for the time.
        rest = re.sub(r"^([ T]\d\d?)\.(\d\d)(?![\d.])", r"\1:\2", plain[match.end() :])
        rest = re.sub(r"^(?= ?\+| -)", " 23:59", rest)
        plain = day + re.sub(r"^ (\d:)", r" 0\1", rest)
    try:
        parsed = datetime.fromisoformat(re.sub(r" (?=[+-]\d)", "", plain))
    except ValueError:
        raise ValueError(f"'{text}' is not like {EXAMPLE}") from None
    if not 2000 <= parsed.year < 3000:
        raise ValueError(f"'{text}' is not like {EXAMPLE}")
    if len(plain) <= len("2027-03-01"):
        parsed = datetime.combine(parsed, time(23, 59, 59))
    elif re.search(r"[ T]\d\d:59(?![:\d])", plain):
        parsed = parsed.replace(second=59)
    if parsed.tzinfo:
        return parsed
    return parsed.replace(tzinfo=zone) if zone else parsed.astimezone()


def zone_in(text: str) -> tzinfo | None:
    """Returns the zone that a valid time names, or None if it is local."""
    unnamed = timezone(timedelta(0), "unnamed")
    zone = parse(text, unnamed).tzinfo
    return None if zone is unnamed else zone


def shown_time(moment: datetime | float) -> str:
    """Formats a time. Seconds since 1970 are shown in UTC."""
    when = moment if isinstance(moment, datetime) else datetime.fromtimestamp(moment, UTC)
    return f"{when:%Y-%m-%d %H:%M:%S %z}"
