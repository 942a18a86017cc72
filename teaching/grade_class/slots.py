"""Lists the times for which a student's work is kept, and finds the versions that may count.

More time never costs points: a student with an extension has every candidate that they would have
without it, and none of these has more late days.
"""

import math
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import UTC, datetime

from .deadlines import Policy
from .ledger import Collection, Entry, Version
from .roster import Student

NO_DEADLINE = "no deadline"


@dataclass(frozen=True)
class Slot:
    """A time for which work is kept. `end` is None if any time counts.

    `due` is the last time with these `late_days`. With an extension, it may be later than `end`.
    """

    key: str
    end: float | None = None
    late_days: int = 0
    due: float | None = None


def slots_of(student: Student, policy: Policy) -> list[Slot]:
    """Returns the deadlines and late days of the class and of the student, the earliest first."""
    if student.commit:
        return [Slot(f"commit {student.commit}")]
    deadlines = filter(None, (policy.deadline, policy.deadline_for(student.deadline)))
    series = [[int(end.timestamp()) for end in policy.ends(one)] for one in deadlines]
    dues = list(map(max, zip(*series, strict=True)))
    slots = []
    for end in sorted({end for ends in series for end in ends}):
        day = sum(due < end for due in dues)
        slots.append(Slot(datetime.fromtimestamp(end, UTC).isoformat(), end, day, dues[day]))
    return slots or [Slot(NO_DEADLINE)]


def is_final(slot: Slot, at: float) -> bool:
    """Returns whether what was collected or graded at this time changes only on request."""
    return slot.key != NO_DEADLINE and (slot.end is None or at > slot.end)


def end_of(key: str) -> float | None:
    """Returns the end of the slot with this key."""
    return datetime.fromisoformat(key).timestamp() if key[0].isdigit() else None


def counting(entry: Entry, slots: Sequence[Slot]) -> list[tuple[int, Collection]]:
    """Returns the collections that count with their late days: the fewest, then the latest first.

    The final work for a deadline that has moved since counts too, if it is from the same source.
    If the source has vanished before the move, all earlier work counts. If it has vanished
    before an extension, the dates of the kept commits tell which of them are in time.
    """
    kept = entry.collections
    first = kept.get(slots[0].key)
    found = []
    for key in sorted(kept, reverse=True):
        one, end = kept[key], end_of(key)
        days = [slot.late_days for slot in slots if slot.key == key]
        if not days and end and (not first or (one.source == first.source and one.at > end)):
            days = [slot.late_days for slot in slots if slot.end and end < slot.end]
        if days:
            times = [version.time or math.inf for version in one.versions]
            missed = [slot for slot in slots if slot.key not in kept]
            days += [s.late_days for s in missed if s.end and max(times, default=math.inf) <= s.end]
            found.append((min(days), one))
    return sorted(found, key=lambda pair: pair[0])


def candidates(entry: Entry, slots: Sequence[Slot]) -> list[tuple[int, Version]]:
    """Returns the different versions that may count, each with its number of late days."""
    collections = counting(entry, slots)
    # The digest of a commit depends on the release, so only the first one has the kept result.
    by_age = sorted((one for _, one in reversed(collections)), key=lambda one: one.at)
    oldest = [version for one in by_age for version in one.versions]
    found: list[tuple[int, Version]] = []
    for late_days, collection in collections:
        for each in collection.versions:
            version = next(filter(each.is_like, oldest))
            if not any(v.digest == version.digest or v.is_like(version) for _, v in found):
                found.append((late_days, version))
    return found
