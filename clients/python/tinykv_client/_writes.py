"""The buffered writes of a transaction, and how its scans see them."""

import heapq
from bisect import bisect_left, bisect_right, insort
from collections.abc import Iterator
from itertools import islice
from operator import itemgetter
from weakref import WeakSet

from ._keys import Pair, Range

Write = tuple[bytes, bytes | None]  # A value of None deletes the key.

_INSERTED_KEYS_MAX = 64  # For more new keys, one sort is faster than their insertions.


class WriteBuffer:
    """The last write of each key. Thread-safety: none."""

    def __init__(self) -> None:
        self.values: dict[bytes, bytes | None] = {}  # Only write() changes it.
        self._sorted: list[bytes] = []  # has the oldest keys of `values`
        self._views: WeakSet[WritesView] = WeakSet()

    def write(self, key: bytes, value: bytes | None) -> None:
        if self._views:
            for view in self._views:
                view.keep(key)
        self.values[key] = value

    def view(self) -> WritesView | None:
        """Returns the writes up to now without copying them, or None if there are none."""
        if not self.values:
            return None
        new = list(islice(reversed(self.values), len(self.values) - len(self._sorted)))
        if len(new) > _INSERTED_KEYS_MAX:
            self._sorted += new
            self._sorted.sort()
        else:
            for key in new:
                insort(self._sorted, key)
        self._views.add(view := WritesView(self.values, self._sorted))
        return view


class WritesView:
    """The writes that a buffer had when a scan began. Thread-safety: none."""

    def __init__(self, values: dict[bytes, bytes | None], keys: list[bytes]) -> None:
        self._values = values
        self._keys = keys
        self._earlier: dict[bytes, Write | None] = {}  # None if the key had no write

    def keep(self, key: bytes) -> None:
        """Remembers the write of a key, before the buffer replaces it."""
        self._earlier[key] = self._write_of(key)

    def count_in(self, keys: Range) -> int:
        """Returns at least the number of writes in a range."""
        return self._end_of(keys) - bisect_left(self._keys, keys.start)

    def merge(self, stored: list[Pair], keys: Range, is_reverse: bool) -> Iterator[Pair]:
        """Returns the pairs of a range with these writes. `stored` has all its stored pairs."""
        own, last = self._writes_in(keys, is_reverse), None
        for key, value in heapq.merge(own, stored, key=itemgetter(0), reverse=is_reverse):
            if key != last and value is not None:
                yield key, value
            last = key

    def _writes_in(self, keys: Range, is_reverse: bool) -> Iterator[Write]:
        known = self._keys
        at = self._end_of(keys) - 1 if is_reverse else bisect_left(known, keys.start)
        while 0 <= at < len(known) and (key := known[at]) in keys:
            if write := self._write_of(key):
                yield write
            # Another scan may have inserted keys meanwhile.
            at = bisect_left(known, key) - 1 if is_reverse else bisect_right(known, key)

    def _write_of(self, key: bytes) -> Write | None:
        if key in self._earlier:
            return self._earlier[key]
        return (key, self._values[key]) if key in self._values else None

    def _end_of(self, keys: Range) -> int:
        return bisect_left(self._keys, keys.end) if keys.end else len(self._keys)
