"""Queues in which the transactions of one database wait for keys."""

import threading
from collections import deque
from collections.abc import Callable, Iterable, Set

from ._interrupts import Flag
from ._runtime import Runtime

# Readers and writers of a key wait this long for each other, so a slow one does not stop the other.
_READERS_SECONDS = 0.5


class Turn:
    """A place in the queues of some keys. The turn has come when it is the first in all of them.

    Turns that only read a key do not wait for each other. Turns only save attempts: the stores
    check every commit, so no guarantee of isolation depends on them.
    """

    def __init__(self, turns: Turns, written: set[bytes], read: Set[bytes] = frozenset()) -> None:
        self.keys = written.union(read)
        self.written = written
        self.passes_readers = False
        self.has_come = Flag()
        self._turns = turns

    async def wait(self, runtime: Runtime, seconds: float) -> None:
        """Joins the queues, and returns when the turn has come, or after `seconds`."""
        self._turns.join(self)
        if not self.has_come.is_set:
            await runtime.wait_for(self.has_come, min(seconds, _READERS_SECONDS))
        if not self.has_come.is_set and seconds > _READERS_SECONDS:
            self._turns.pass_readers(self)
            await runtime.wait_for(self.has_come, seconds - _READERS_SECONDS)

    def end(self) -> None:
        """Leaves the queues. It may be called at any time, and again, also after an interrupt."""
        self._turns.leave(self)


class Turns:
    """A turn joins all its queues at once, so turns cannot deadlock. Thread-safety: safe."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._queues: dict[bytes, deque[Turn]] = {}

    def join(self, turn: Turn) -> None:
        with self._lock:
            for key in turn.keys:
                self._queues.setdefault(key, deque()).append(turn)
            self._start_if_first(turn)

    def pass_readers(self, turn: Turn) -> None:
        with self._lock:
            turn.passes_readers = True
            self._start_if_first(turn)

    def leave(self, turn: Turn) -> None:
        with self._lock:
            for key in turn.keys & self._queues.keys():
                if turn in self._queues[key]:
                    self._queues[key].remove(turn)
                if not self._queues[key]:
                    del self._queues[key]
            for first in {one for key in turn.keys for one in self._up_to_writer(key)}:
                self._start_if_first(first)

    def find_taken(self, keys: Callable[[], Iterable[bytes]]) -> bytes | None:
        """Returns one of the keys that has a queue. It calls `keys` only if there is any."""
        return next(filter(self._queues.__contains__, keys()), None) if self._queues else None

    def _up_to_writer(self, key: bytes) -> list[Turn]:
        leading = []
        for turn in self._queues.get(key, ()):
            leading.append(turn)
            if key in turn.written:
                break
        return leading

    def _is_first_at(self, key: bytes, turn: Turn) -> bool:
        leading = self._up_to_writer(key)
        if turn.passes_readers:
            return key not in turn.written or turn in leading
        return leading == [turn] if key in turn.written else turn in leading

    def _start_if_first(self, turn: Turn) -> None:
        if all(self._is_first_at(key, turn) for key in turn.keys):
            turn.has_come.set()
