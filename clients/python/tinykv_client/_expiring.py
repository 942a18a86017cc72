"""Expiring keys are a timetable in which a key is due when it expires."""

import inspect
from collections.abc import AsyncIterator, Coroutine, Iterator
from functools import partial
from typing import Any

from ._asyncio_api import AsyncDatabase, AsyncSnapshot, AsyncTransaction, async_items_of
from ._blocking_api import Database, Snapshot, Transaction, expected, items_of
from ._keys import Data, Pair, as_bytes, as_key
from ._reads import Converted, Reader
from ._runner import Runner
from ._runtime import finish
from ._timetables import DueEntries, Entry, Timetable, milliseconds, now_of
from ._transaction import Txn

_KEYS_PER_SWEEP = 256


class _Expiring:
    """Implements both kinds of expiring keys."""

    def __init__(self, runner: Runner, name: Data) -> None:
        self._runner = runner
        self._table = Timetable("tinykv.expiring", name)

    async def get(self, reader: Reader, key: Data) -> bytes | None:
        entry = await self._table.read(reader, as_key(key))
        return entry.value if entry and entry.due > now_of(reader) else None

    async def ttl(self, reader: Reader, key: Data) -> float | None:
        entry = await self._table.read(reader, as_key(key))
        return (entry.due - now_of(reader)) / 1000 if entry and entry.due > now_of(reader) else None

    async def put(self, txn: Txn, key: Data, value: Data, ttl: float) -> None:
        entry = Entry(as_key(key), now_of(txn) + milliseconds("ttl", ttl, 0.001), as_bytes(value))
        self._table.write(txn, entry, await self._table.read(txn, entry.key))

    async def delete(self, txn: Txn, key: Data) -> None:
        key = as_key(key)
        # As with Transaction.delete(), a concurrent put() of a missing key is a conflict.
        self._table.remove(txn, await self._table.read(txn, key) or Entry(key, 0))

    def scan(self, reader: Reader, prefix: Data) -> Converted[Pair]:
        def pair(entry: Entry) -> Pair | None:
            return (entry.key, entry.value) if entry.due > now_of(reader) else None

        return self._table.scan(reader, as_bytes(prefix, "prefix"), pair)

    async def sweep(self) -> int:
        total = 0
        while True:
            due = DueEntries(self._runner.cluster(), self._table)
            total += (count := await self._runner.run(partial(self._remove_some, due)))
            if count < _KEYS_PER_SWEEP:
                return total

    async def _remove_some(self, due: DueEntries, txn: Txn) -> int:
        places = await due.first(txn, _KEYS_PER_SWEEP)
        for place in places:
            self._table.remove(txn, self._table.entry_at(place))
        return len(places)


class ExpiringKeys:
    """Keys that expire, and that transactions can change together with other keys.

    A key has expired for a snapshot or a transaction if its time was over when that began, by the
    clock of the cluster. Threads can share this object. All objects with the same name have the
    same keys, which are stored below pack("tinykv.expiring").
    """

    def __init__(self, db: Database, name: Data) -> None:
        self._keys = _Expiring(expected(Database, db)._runner(), name)

    def get(self, reader: Snapshot, key: Data) -> bytes | None:
        """Reads from a snapshot or a transaction. Returns None if the key is missing or expired."""
        return finish(self._keys.get(expected(Snapshot, reader)._reader, key))

    def ttl(self, reader: Snapshot, key: Data) -> float | None:
        """Returns the seconds that a key had left when `reader` began, or None as get() does.

        A put() with this ttl, in the same transaction, changes the value and keeps the expiry.
        """
        return finish(self._keys.ttl(expected(Snapshot, reader)._reader, key))

    def put(self, txn: Transaction, key: Data, value: Data, *, ttl: float) -> None:
        """Sets or renews a key, which expires `ttl` seconds after the beginning of `txn`."""
        finish(self._keys.put(expected(Transaction, txn)._txn, key, value, ttl))

    def delete(self, txn: Transaction, key: Data) -> None:
        """Deletes a key, which need not exist."""
        finish(self._keys.delete(expected(Transaction, txn)._txn, key))

    def scan(self, reader: Snapshot, *, prefix: Data = b"") -> Iterator[Pair]:
        """Returns the pairs that have not expired, and whose keys begin with `prefix`."""
        return items_of(self._keys.scan(expected(Snapshot, reader)._reader, prefix))

    def sweep(self) -> int:
        """Deletes the expired keys, in transactions of its own. Returns how many it has deleted.

        This only frees their space. Any number of processes may sweep at the same time.
        """
        return finish(self._keys.sweep())


class AsyncExpiringKeys:
    """ExpiringKeys for asyncio. If the await of a write is forgotten, the commit fails."""

    def __init__(self, db: AsyncDatabase, name: Data) -> None:
        self._keys = _Expiring(expected(AsyncDatabase, db)._runner(), name)

    async def get(self, reader: AsyncSnapshot, key: Data) -> bytes | None:
        """Reads from a snapshot or a transaction. Returns None if the key is missing or expired."""
        return await self._keys.get(expected(AsyncSnapshot, reader)._reader, key)

    async def ttl(self, reader: AsyncSnapshot, key: Data) -> float | None:
        """Returns the seconds that a key has left, or None. ExpiringKeys.ttl() has the details."""
        return await self._keys.ttl(expected(AsyncSnapshot, reader)._reader, key)

    @inspect.markcoroutinefunction
    def put(
        self, txn: AsyncTransaction, key: Data, value: Data, *, ttl: float
    ) -> Coroutine[Any, Any, None]:
        """Sets or renews a key, which expires `ttl` seconds after the beginning of `txn`."""
        own = expected(AsyncTransaction, txn)._txn
        return txn._before_commit("put", lambda: self._keys.put(own, key, value, ttl))

    @inspect.markcoroutinefunction
    def delete(self, txn: AsyncTransaction, key: Data) -> Coroutine[Any, Any, None]:
        """Deletes a key, which need not exist."""
        own = expected(AsyncTransaction, txn)._txn
        return txn._before_commit("delete", lambda: self._keys.delete(own, key))

    def scan(self, reader: AsyncSnapshot, *, prefix: Data = b"") -> AsyncIterator[Pair]:
        """Returns the pairs that have not expired, and whose keys begin with `prefix`."""
        return async_items_of(self._keys.scan(expected(AsyncSnapshot, reader)._reader, prefix))

    async def sweep(self) -> int:
        """Deletes the expired keys, and returns how many. ExpiringKeys.sweep() has the details."""
        return await self._keys.sweep()
