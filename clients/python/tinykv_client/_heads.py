"""Finds the first keys of a range without stepping over its deleted keys again and again.

A scan from the beginning of a queue passes every job that was deleted in the last minutes. A scan
from the last key taken is fast, but misses a job whose transaction has begun early and committed
late. So a process scans each part of the range only once, and asks the change stream what has
happened in the parts that it has passed.
"""

from dataclasses import dataclass

from ._changes import read_changes
from ._errors import RefusedError
from ._keys import Range
from ._reads import Reader

_SCANNED_KEYS_MIN = 64
_KEPT_KEYS_MAX = 1024


@dataclass(frozen=True)
class Head:
    """At `timestamp`, the range had exactly `keys` from `start` on and before `end`.

    This stays true forever, so threads can share a head, and any old one is safe to use.
    """

    start: bytes
    end: bytes
    timestamp: int = 0
    keys: tuple[bytes, ...] = ()  # They are sorted.

    async def at(self, reader: Reader, count: int, end: bytes) -> Head:
        """Returns a head for the reader's timestamp, with `count` keys or all keys before `end`.

        REQUIRES: the reader's timestamp is later than that of this head.
        """
        keys, passed = await self._caught_up(reader)
        if len(keys) < count and passed < end:
            limit, found = max(count, _SCANNED_KEYS_MIN), list[bytes]()
            pages = reader.scan(Range(passed, end), limit, False)
            while (page := await pages.next_page()) is not None:
                found += (key for key, _ in page)
            keys += found
            passed = found[-1] + b"\0" if len(found) == limit else end
        if len(keys) > _KEPT_KEYS_MAX:
            keys, passed = keys[:_KEPT_KEYS_MAX], keys[_KEPT_KEYS_MAX]
        return Head(self.start, passed, reader.timestamp, tuple(keys))

    async def _caught_up(self, reader: Reader) -> tuple[list[bytes], bytes]:
        """Returns the keys that exist for the reader before some bound, and this bound."""
        try:
            commits, until = await read_changes(reader, Range(self.start, self.end), self.timestamp)
        except RefusedError:  # The changes are gone. If the cause is another, the scan reports it.
            return [], self.start
        if until < reader.timestamp:  # There are too many.
            return [], self.start
        exists = dict.fromkeys(self.keys, True)
        for commit in commits:
            exists.update((key, value is not None) for key, value in commit.changes.items())
        return sorted(key for key in exists if exists[key]), self.end
