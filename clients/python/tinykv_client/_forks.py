"""Keeps all threads out of gRPC while the process forks.

gRPC skips its preparations for a fork if a call is open. The child may then crash or hang. So a
fork waits for the open calls, and new calls wait for the fork. Each side first announces itself,
and then looks for the other. This needs no lock, which an interrupt could leave held.
"""

import os
import threading
import time
from functools import partial

_POLL_SECONDS = 0.001
# On a busy machine, a thread may leave gRPC this long after the timeout of its call.
_LATE_SECONDS = 1.0

_forks: list[None] = []
_waiting_threads: set[int] = set()  # A signal handler may make a call in one of them.
_deadlines: dict[object, float] = {}  # of the open calls


def begin_call(call: object, timeout: float) -> None:
    """Makes forks wait until end_call() gets the same object, or until the timeout has passed."""
    while True:
        _deadlines[call] = time.monotonic() + timeout + _LATE_SECONDS
        if not _forks or threading.get_ident() in _waiting_threads:
            return
        end_call(call)
        time.sleep(_POLL_SECONDS)


def end_call(call: object) -> None:
    _deadlines.pop(call, None)


def _wait_for_calls() -> None:
    try:
        _waiting_threads.add(threading.get_ident())
        for call, deadline in _deadlines.copy().items():
            while call in _deadlines and time.monotonic() < deadline:
                time.sleep(_POLL_SECONDS)
            end_call(call)
    finally:
        _waiting_threads.discard(threading.get_ident())


if hasattr(os, "register_at_fork"):
    os.register_at_fork(before=_wait_for_calls, after_in_child=_deadlines.clear)
    # The later hook runs first. These are built-in functions, which no interrupt can skip.
    os.register_at_fork(
        before=partial(_forks.append, None), after_in_parent=_forks.pop, after_in_child=_forks.clear
    )
