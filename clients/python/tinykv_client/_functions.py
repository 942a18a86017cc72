"""Checks that the function of a run() has done its work when the transaction commits.

A decorator or a lambda can hide a function with `async` or `yield`, whose call only returns an
object that would do the work later. So the checks look at the result, too, and at the tasks,
threads and calls in thread pools that the function has started. They miss:
- work that reaches an older thread or task in another way, such as a queue.Queue or
  multiprocessing's ThreadPool, and work that another thread gives to a pool;
- work that finds the transaction only through a list, a global variable or a context variable, or
  that lies behind more than 256 other objects;
- a bound method, a context manager or an unstarted thread inside a result such as a dataclass;
- all calls in pools, if other tools have taken both ids 3 and 4 of sys.monitoring.
"""

import asyncio
import concurrent.futures
import gc
import inspect
import os
import sys
import threading
import warnings
from collections.abc import AsyncIterator, Awaitable, Iterator
from contextlib import AbstractAsyncContextManager, AbstractContextManager, suppress
from contextvars import Context
from functools import partial
from types import (
    CodeType,
    CoroutineType,
    FrameType,
    FunctionType,
    GeneratorType,
    MethodType,
    ModuleType,
    TracebackType,
)
from typing import Any

from ._attempts import ATTEMPTS, Attempt, enter, leave
from ._cluster import Connection
from ._errors import ConflictError, UnfinishedWorkWarning
from ._reads import Reader
from ._transaction import Txn


_FUTURES = (asyncio.Future, concurrent.futures.Future)
# Only these count deep inside a result, where a session or its method is usually no work.
_STEPS = (Awaitable, Iterator, AsyncIterator, partial, FunctionType)
_DELAYED = (
    *(*_STEPS, AbstractContextManager, AbstractAsyncContextManager),
    *(MethodType, threading.Thread, *_FUTURES),
)
_PLAIN = frozenset([type(None), bool, int, float, bytes, str])
# These can lead to a transaction that the work never uses.
_NOT_SEARCHED = (
    *(type, ModuleType, TracebackType, Context, Connection, Reader),
    *(asyncio.AbstractEventLoop, asyncio.Future),
)
_SEARCHED_OBJECTS_MAX = 256
_MONITORING_IDS = (4, 3)  # Python assigns the others to debuggers, profilers and the like.
# A warning names the line of the user's program that has called this package.
_PACKAGE_FOLDER = os.path.dirname(__file__) + os.sep


def check_function(function: object) -> None:
    """Refuses a function whose body a call would not execute."""
    if inspect.isgeneratorfunction(function) or inspect.isasyncgenfunction(function):
        raise TypeError("run() cannot execute a function with yield; return a list instead")


def checked_awaitable[T](result: Awaitable[T]) -> Awaitable[T]:
    """Refuses a plain function in asyncio, where it could neither read nor wait for a lock."""
    if not inspect.isawaitable(result):
        raise TypeError(
            "AsyncDatabase.run() needs a function with `async def`, or one that returns its"
            f" coroutine, but this one has returned {type(result).__name__}; nothing is committed"
        )
    return result


class FunctionCall:
    """Surrounds one call of `function` with `txn`."""

    def __init__(self, function: object, txn: object, attempt: Attempt) -> None:
        self._function = function
        self._txn = txn
        self._attempt = attempt
        self._threads = threading.enumerate()

    def __enter__(self) -> FunctionCall:
        self._references = sys.getrefcount(self._txn)
        enter(self._attempt)
        return self

    def __exit__(self, *_exception: object) -> None:
        self._attempt.hand_over_reads()
        leave(self._attempt.run)

    def check_result(self, result: object, state: Txn) -> None:
        """Raises TypeError if some work may use the transaction after its end.

        `state` belongs to the transaction.
        """
        if state.has_ended and isinstance(state.failure, ConflictError):
            text = "the function of run() has ended its transaction after a conflict: not retried"
            warnings.warn(text, UnfinishedWorkWarning, skip_file_prefixes=(_PACKAGE_FOLDER,))
        if state.has_ended:
            return
        if (work := next(self._unfinished(result), None)) is None:
            return
        if isinstance(work, CoroutineType) and _unbegun_frame(work):
            work.close()
        raise TypeError(
            f"the function of run() has left an unfinished {type(work).__name__}, so nothing is"
            " committed; finish this work inside the function, or begin it after run()"
        )

    def _unfinished(self, result: object) -> Iterator[object]:
        if type(result) not in _PLAIN:
            if _is_body_of(self._function, result):
                yield result
            items = _items_of(result)
            kinds = {kind for kind in set(map(type, items)) - _PLAIN if issubclass(kind, _DELAYED)}
            late = (one for one in items if type(one) in kinds) if kinds else ()
            yield from (one for one in late if _is_unfinished(one, self._txn))
        # Usually nothing has kept the transaction, and the slow search is not needed.
        if sys.getrefcount(self._txn) > self._references:
            steps = (one for one in _parts_of(result) if issubclass(type(one), _STEPS))
            yield from (one for one in steps if _refers_to(one, self._txn))
            calls = self._attempt.in_pools.copy()
            pending = (one for one in calls if not one.done())
            yield from (one for one in pending if _refers_to(calls[one], self._txn))
            threads = set(threading.enumerate()).difference(self._threads)
            yield from (one for one in threads if _refers_to(one, self._txn))
            yield from (one for one in self._tasks() if _refers_to(one.get_coro(), self._txn))

    def _tasks(self) -> list[asyncio.Task[Any]]:
        """Returns the tasks that the function has started, and that are still meant to run."""
        try:
            tasks = asyncio.all_tasks()
        except RuntimeError:  # This thread runs no event loop.
            return []
        own = (one for one in tasks if self._attempt in one.get_context().get(ATTEMPTS, ()))
        return [one for one in own if not one.cancelling()]


def _unbegun_frame(work: object) -> FrameType | None:
    """Returns the frame of a generator or a coroutine of which no line has run."""
    if type(work) is GeneratorType and inspect.getgeneratorstate(work) == inspect.GEN_CREATED:
        return work.gi_frame
    if type(work) is CoroutineType and inspect.getcoroutinestate(work) == inspect.CORO_CREATED:
        return work.cr_frame
    return None


def _is_body_of(function: Any, result: object) -> bool:
    """Returns whether a decorator or an object has hidden that `function` itself has not run."""
    if (frame := _unbegun_frame(result)) is None:
        return False
    inner = inspect.unwrap(function.func if isinstance(function, partial) else function)
    bodies = (inner, type(inner).__call__)
    return any(getattr(one, "__code__", None) is frame.f_code for one in bodies)


def _items_of(result: Any) -> list[object]:
    """Copies the items of a collection at once, and runs no method that the user has written."""
    if issubclass(type(result), dict):
        return list(dict.values(result))
    collections: tuple[Any, ...] = (list, tuple, set)
    kind = next((one for one in collections if issubclass(type(result), one)), None)
    return list(kind.__iter__(result)) if kind else [result]


def _is_unfinished(work: Any, txn: object) -> bool:
    if issubclass(type(work), _FUTURES):  # A future does not know the arguments of its function.
        return not work.done() or work.cancelled() or work.exception() is not None
    return work is not txn and _refers_to(work, txn)


def _refers_to(work: object, txn: object) -> bool:
    """Searches the variables and arguments of `work`. An iterator over plain data is harmless."""
    return any(one is txn for one in _parts_of(work, list))  # The items of a list are data.


def _parts_of(whole: object, *not_searched: type) -> Iterator[object]:
    """Returns the objects that `whole` refers to, the nearest ones first."""
    found, skipped = [whole], _NOT_SEARCHED + not_searched
    for one in found:  # The list grows meanwhile.
        is_namespace = type(one) is dict and "__builtins__" in one
        if is_namespace or issubclass(type(one), skipped):
            continue
        referents = list(filter(gc.is_tracked, gc.get_referents(one)))
        yield from referents
        found += referents[: _SEARCHED_OBJECTS_MAX - len(found)]


def _note_submit(_code: CodeType, _offset: int, future: concurrent.futures.Future[object]) -> None:
    for attempt in ATTEMPTS.get():
        variables = sys._getframe(1).f_locals
        attempt.in_pools[future] = tuple(map(variables.get, ("fn", "args", "kwargs")))
        future.add_done_callback(attempt.in_pools.pop)


def _watch_thread_pools() -> None:
    """Lets Python call _note_submit() when ThreadPoolExecutor.submit() returns, and nowhere else.

    A later search would not do. A pool does not know who has submitted a call, and while it passes
    one to an idle thread, neither its queue nor that thread has it.
    """
    monitoring, event = sys.monitoring, sys.monitoring.events.PY_RETURN
    submit = inspect.unwrap(concurrent.futures.ThreadPoolExecutor.submit)
    if tool := next((one for one in _MONITORING_IDS if monitoring.get_tool(one) is None), None):
        monitoring.use_tool_id(tool, "tinykv_client")
        monitoring.register_callback(tool, event, _note_submit)
        monitoring.set_local_events(tool, submit.__code__, event)


with suppress(RuntimeError):  # After the end of the main thread, there can be no pools.
    _watch_thread_pools()
