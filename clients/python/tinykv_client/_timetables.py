"""A timetable has keys that each become due at some time. Queues and expiring keys are timetables.

    pack(KIND, NAME, "key") + KEY          pack(TIME) + VALUE
    pack(KIND, NAME, "due", TIME) + KEY    nothing; this is the index

TIME counts milliseconds since 1970 by the timestamps of the cluster. Every change writes the first
key, so snapshot isolation is enough to keep the index exact. Applications have stored such keys, so
this format must never change.
"""

from collections.abc import Callable
from dataclasses import dataclass
from functools import lru_cache
from weakref import WeakKeyDictionary

from ._cluster import Cluster, checked_seconds
from ._heads import Head
from ._keys import Data, Range, as_bytes, as_key
from ._reads import Converted, Reader
from ._runtime import LOGICAL_BITS
from ._transaction import DEFAULT_LOCK_WAIT, Txn
from ._tuples import pack, split_first

_SECONDS_MAX = 100 * 365 * 86_400
_REMEMBERED_TABLES_MAX = 1024


def now_of(reader: Reader) -> int:
    return reader.timestamp >> LOGICAL_BITS


def milliseconds(name: str, seconds: float, lowest: float) -> int:
    return round(checked_seconds(name, seconds, lowest, _SECONDS_MAX) * 1000)


@dataclass(frozen=True)
class Entry:
    key: bytes
    due: int
    value: bytes = b""


class Timetable:
    """Reads and writes the entries of one timetable. Thread-safety: safe."""

    def __init__(self, kind: str, name: Data) -> None:
        name = as_key(as_bytes(name, "a name"))
        self._entries = pack(kind, name, "key")
        self.index = pack(kind, name, "due")

    async def read(self, reader: Reader, key: bytes) -> Entry | None:
        stored = await reader.get(self._entries + key)
        return None if stored is None else Entry(key, *split_first(stored))

    async def read_for_update(self, txn: Txn, key: bytes) -> Entry | None:
        """Locks both keys of an entry, and returns it as it is now."""
        stored = await txn.get_for_update(self._entries + key, DEFAULT_LOCK_WAIT)
        if stored is None:
            return None
        entry = Entry(key, *split_first(stored))
        await txn.get_for_update(self._place_of(entry), DEFAULT_LOCK_WAIT)
        return entry

    def scan[T](
        self, reader: Reader, prefix: bytes, convert: Callable[[Entry], T | None]
    ) -> Converted[T]:
        def item(key: bytes, stored: bytes) -> T | None:
            return convert(Entry(key[len(self._entries) :], *split_first(stored)))

        keys = Range.of(None, None, self._entries + prefix)
        return Converted(reader.scan(keys, None, False), item)

    def write(self, txn: Txn, entry: Entry, old: Entry | None) -> None:
        """`old` is the result of read() for the same key."""
        # A key or a value that is too long must be refused before the first write.
        place, stored = as_key(self._place_of(entry)), as_bytes(pack(entry.due) + entry.value)
        if old is not None:
            txn.delete(self._place_of(old))
        txn.put(self._entries + entry.key, stored)
        txn.put(place, b"")

    def remove(self, txn: Txn, entry: Entry) -> None:
        txn.delete(self._entries + entry.key)
        txn.delete(self._place_of(entry))

    def entry_at(self, place: bytes) -> Entry:
        """Returns the entry, without its value, that a key of the index stands for."""
        due, key = split_first(place[len(self.index) :])
        return Entry(key, due)

    def _place_of(self, entry: Entry) -> bytes:
        return self.index + pack(entry.due) + entry.key


@dataclass
class Memory:
    """Holds what a database has learned about a timetable. Races here only cost extra work."""

    head: Head
    choices: float = 1  # A worker of a queue chooses among this many jobs.


def _first_memory(index: bytes) -> Memory:
    return Memory(Head(index, index))


_MEMORIES: WeakKeyDictionary[Cluster, Callable[[bytes], Memory]] = WeakKeyDictionary()


class DueEntries:
    """Finds due entries for the attempts of one run(). Create it before the first one begins."""

    def __init__(self, cluster: Cluster, table: Timetable) -> None:
        if cluster not in _MEMORIES:
            _MEMORIES[cluster] = lru_cache(_REMEMBERED_TABLES_MAX)(_first_memory)
        self._table = table
        self.memory = _MEMORIES[cluster](table.index)
        self._head = self.memory.head

    async def first(self, txn: Txn, count: int) -> list[bytes]:
        """Returns the first `count` keys of the index that are due, or all of them."""
        end = self._table.index + pack(now_of(txn) + 1)
        self._head = await self._head.at(txn, count, end)
        if self.memory.head.timestamp < txn.timestamp:
            self.memory.head = self._head
        return list(self._head.keys[:count])
