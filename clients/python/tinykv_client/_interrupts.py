"""Keeps an interrupt of the main thread from blocking other threads.

A signal handler, such as that of Ctrl-C, can raise at the start of any Python function, and after
any call. If that happens in an __enter__() or __exit__() that is written in Python, the with
statement never releases its lock. So the client's requests wait for no Condition, Event or Future.
grpcio uses such locks, and finish_with_statements() releases them. To make each call in another
thread would also work, but it slows every call down.
"""

import contextlib
import inspect
import threading
import traceback
from collections.abc import Callable


def finish_with_statements(error: BaseException) -> None:
    """Releases the locks of the with statements that `error` has hit at their start or end.

    REQUIRES: their Conditions have an RLock, and the caller holds none of them.
    """
    for frame, _ in traceback.walk_tb(error.__traceback__):
        if frame.f_code.co_name not in ("__enter__", "__exit__"):
            continue
        manager = frame.f_locals.get("self")
        if isinstance(manager, threading.Condition):
            with contextlib.suppress(RuntimeError):  # This thread does not hold it.
                manager.release()
        elif inspect.isgenerator(generator := getattr(manager, "gen", None)):
            generator.close()  # It belongs to a @contextmanager, and the traceback keeps it alive.


class Flag:
    """An event without a lock. Thread-safety: safe."""

    def __init__(self) -> None:
        self.is_set = False
        self._listeners: list[Callable[[], object]] = []

    def set(self) -> None:
        """After an interrupt, a further call completes the work."""
        self.is_set = True
        for listener in self._listeners:
            listener()

    def listen(self, listener: Callable[[], object]) -> None:
        """Calls `listener` at least once when the flag is set. It must not block."""
        self._listeners.append(listener)
        if self.is_set:
            listener()
