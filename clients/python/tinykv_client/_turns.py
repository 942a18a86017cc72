"""Queues in which the transactions of one database wait for keys."""

import threading
from collections import deque
from collections.abc import Callable, Iterable

from ._interrupts import Flag


class Turn:
    """A place in the queues of some keys. The turn has come when it is the first in all of them."""

    def __init__(self, turns: Turns, keys: set[bytes]) -> None:
        self.keys = keys
        self.has_come = Flag()
        self._turns = turns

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

    def leave(self, turn: Turn) -> None:
        with self._lock:
            for key in turn.keys & self._queues.keys():
                if turn in self._queues[key]:
                    self._queues[key].remove(turn)
                if not self._queues[key]:
                    del self._queues[key]
            for first in filter(None, set(map(self._first_at, turn.keys))):
                self._start_if_first(first)

    def find_taken(self, keys: Callable[[], Iterable[bytes]]) -> bytes | None:
        """Returns one of the keys that has a queue. It calls `keys` only if there is any."""
        return next(filter(self._queues.__contains__, keys()), None) if self._queues else None

    def _first_at(self, key: bytes) -> Turn | None:
        return queue[0] if (queue := self._queues.get(key)) else None

    def _start_if_first(self, turn: Turn) -> None:
        if all(self._first_at(key) is turn for key in turn.keys):
            turn.has_come.set()
