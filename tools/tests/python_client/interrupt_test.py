"""Interrupts the main thread at each point where Python can run a signal handler.

Afterwards, other threads must be able to use the database and the keys. The exception is still
alive then, as it is in a notebook, or at the exit after a traceback.
"""

import _thread
import itertools
import os
import signal
import sys
import threading

import pytest
from tinykv_client import Database

from .tools import locked_keys, split, wait_until

pytestmark = pytest.mark.filterwarnings("ignore:coroutine .* was never awaited")


class Interrupt:
    """Is sent at the start of a Python function, or at the end of a built-in one."""

    # Python runs the handler after a call, but not after a subscript. So this lets _count() return
    # first, and the code under test gets the signal as it gets a real one.
    __getitem__ = staticmethod(_thread.interrupt_main)

    def __init__(self, number):
        self.error = None
        self._remaining = number
        self._hook = self._count  # Python 3.11 may call a hook once more after its removal.

    def arm(self):
        if self.error is None:
            sys.setprofile(self._hook)

    def __enter__(self):
        self._handler = signal.signal(signal.SIGUSR1, self._raise)
        self._dropped = []  # Python drops the exceptions of destructors.
        self._drop, sys.unraisablehook = sys.unraisablehook, self._dropped.append
        return self

    def __exit__(self, _kind, error, _trace):
        sys.setprofile(None)
        signal.signal(signal.SIGUSR1, self._handler)
        sys.unraisablehook = self._drop
        if error is None and self.error is not None and not self._dropped:
            raise AssertionError("the interrupt was swallowed") from self.error
        return error is not None and error is self.error

    def _count(self, frame, event, _argument):
        if event in ("call", "c_return") and frame.f_code.co_filename != __file__:
            self._remaining -= 1
            if self._remaining == -1:
                sys.setprofile(None)
                return self[signal.SIGUSR1]
        return None

    def _raise(self, _signal, _frame):
        self.error = KeyboardInterrupt()
        raise self.error


def interrupts():
    """Ends after the first one that was too late for the code of the test."""
    for number in itertools.count():
        interrupt = Interrupt(number)
        yield interrupt
        if interrupt.error is None:
            assert number > 20
            return


def in_thread(function):
    """Starts `function`, and returns a function that waits for its result."""
    results = []
    thread = threading.Thread(target=lambda: results.append(function()), daemon=True)
    thread.start()

    def result(interrupt):
        thread.join(60)
        if not results:
            raise AssertionError("another thread hangs or has failed") from interrupt.error
        return results[0]

    return result


def locked_values(db):
    with db.transaction() as txn:
        values = {txn.get_for_update(key, wait=30) for key in "az"}
        txn.rollback()
    return values


def test_a_transaction_is_atomic_and_leaves_no_locks(address):
    split(address, "m")
    for number, interrupt in enumerate(interrupts()):
        # A new database also has to connect, and to start its threads.
        with Database(address, lock_ttl=600) as db:
            with interrupt, db.transaction() as txn:
                interrupt.arm()
                txn.get_for_update("a")
                txn.put("a", str(number))
                txn.put("z", str(number))
                txn.commit()
                sys.setprofile(None)
            assert len(in_thread(lambda db=db: locked_values(db))(interrupt)) == 1
    assert locked_keys(address) == []


def test_run_passes_its_turn_on_and_keeps_its_connections(db):
    descriptors = len(os.listdir("/proc/self/fd"))
    turns = db._connection.cluster().turns
    for interrupt in interrupts():
        attempts = itertools.count()
        followers = []

        def follow(followers=followers):
            followers.append(in_thread(lambda: db.put("a", "3")))

        def write(txn, interrupt=interrupt, attempts=attempts, follow=follow):
            txn.put("a", "1")
            if next(attempts) == 0:
                db.put("a", "2")  # This is the conflict.
                interrupt.arm()
            else:
                sys.setprofile(None)
                follow()
                wait_until(lambda: len(turns._queues[b"a"]) >= 2)
                interrupt.arm()

        with interrupt:
            db.run(write)
            sys.setprofile(None)
        follow()
        for follower in followers:
            follower(interrupt)
    assert len(os.listdir("/proc/self/fd")) < descriptors + 20
