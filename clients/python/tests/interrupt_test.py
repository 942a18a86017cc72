"""Interrupts the main thread at each point where Python can run a signal handler.

Afterwards, other threads must be able to use the database and the keys. The exception is still
alive then, as it is in a notebook, or at the exit after a traceback.
"""

import _thread
import asyncio
import gc
import itertools
import os
import signal
import sys
import threading

import pytest
from tinykv_client import AsyncDatabase, Database
from tinykv_client._channels import Code, Failure

from .tools import Network, locked_keys, split, wait_until

pytestmark = pytest.mark.filterwarnings("ignore:coroutine .* was never awaited")


class AlarmError(ValueError, RuntimeError):
    """An application's handler raises this. grpcio and threading use both bases themselves."""


class Interrupt:
    """Is sent at the start of a Python function, or at the end of a built-in one."""

    # Python runs the handler after a call, but not after a subscript. So this lets _count() return
    # first, and the code under test gets the signal as it gets a real one.
    __getitem__ = staticmethod(_thread.interrupt_main)

    def __init__(self, number, kind):
        self.error = None
        self._kind = kind
        self._remaining = number

    def arm(self):
        if self.error is None:
            sys.setprofile(self._count)

    def __enter__(self):
        gc.disable()  # The destructor of an old channel would swallow the interrupt.
        self._handler = signal.signal(signal.SIGUSR1, self._raise)
        self._dropped = []  # Python drops the exceptions of destructors.
        self._drop, sys.unraisablehook = sys.unraisablehook, self._dropped.append
        return self

    def __exit__(self, _kind, error, _trace):
        sys.setprofile(None)
        signal.signal(signal.SIGUSR1, self._handler)
        sys.unraisablehook = self._drop
        gc.enable()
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
        self.error = self._kind()
        raise self.error


def interrupts(kind=KeyboardInterrupt, first=0):
    """Ends after the first one that was too late for the code of the test."""
    for number in itertools.count(first):
        interrupt = Interrupt(number, kind)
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


@pytest.mark.parametrize("kind", [KeyboardInterrupt, AlarmError])
def test_a_transaction_is_atomic_and_leaves_no_locks(address, kind):
    def write(txn, interrupt):
        interrupt.arm()
        txn.get_for_update("a")
        txn.put("a", str(txn.timestamp))
        txn.put("z", str(txn.timestamp))

    split(address, "m")
    for interrupt in interrupts(kind):
        # A new database also has to connect, and to start its threads.
        with Database(address, lock_ttl=600) as db:
            with interrupt:
                db.run(write, interrupt)
                sys.setprofile(None)
            assert len(in_thread(lambda db=db: locked_values(db))(interrupt)) == 1
    assert locked_keys(address) == []


def test_a_with_statement_leaves_no_locks(connect, address):
    split(address, "m")
    db = connect(lock_ttl=600)
    # The first interrupt comes at the very start of __exit__(), where no code can catch it.
    for interrupt in interrupts(first=1):
        with interrupt:
            with db.transaction() as txn:
                txn.get_for_update("a")
                txn.put("a", str(txn.timestamp))
                txn.put("z", str(txn.timestamp))
                interrupt.arm()
            sys.setprofile(None)
        assert len(in_thread(lambda: locked_values(db))(interrupt)) == 1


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


def test_an_interrupt_counts_more_than_an_error_of_another_thread(db, address):
    def fail(_send):
        if threading.current_thread() is not threading.main_thread():
            assert has_begun.wait(60)
            raise Failure("the test", Code.PERMISSION_DENIED, "this comes first")
        has_begun.set()
        assert db._connection.cluster()._helpers.wait_until_idle(60)
        raise AlarmError

    split(address, "m")
    snapshot, has_begun = db.snapshot(), threading.Event()
    snapshot.get_many(["a", "z"])
    Network(db).rules["*"] = fail
    pytest.raises(AlarmError, snapshot.get_many, ["a", "z"])


def test_an_event_loop_can_go_on_after_it_has_lost_a_callback(address):
    def interrupt_once(target):
        if next(flushes) == 0:
            raise KeyboardInterrupt
        flush(target)

    db, loop, flushes = AsyncDatabase(address), asyncio.new_event_loop(), itertools.count()
    loop.run_until_complete(db.put("a", "1"))
    runtime = db._connection.cluster().asyncio
    flush, runtime._flush = runtime._flush, interrupt_once
    task = loop.create_task(db.get("a"))
    pytest.raises(KeyboardInterrupt, loop.run_until_complete, task)
    task.cancel()
    assert loop.run_until_complete(asyncio.wait_for(db.get("a"), 30)) == b"1"
    loop.run_until_complete(db.close())
    loop.close()
