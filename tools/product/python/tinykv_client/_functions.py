"""Checks that the function of a run() has done its work when the transaction commits.

A decorator or a lambda can hide a function with `async` or `yield`, whose call only returns an
object that would do the work later. So the checks look at the result, too.
"""

from __future__ import annotations

import asyncio
import concurrent.futures
import gc
import inspect
import threading
from collections.abc import AsyncIterator, Awaitable, Iterable, Iterator
from contextlib import AbstractAsyncContextManager, AbstractContextManager
from functools import partial
from types import ModuleType
from typing import TypeVar

from ._cluster import Connection
from ._reads import Reader

T = TypeVar("T")

_FUTURES = (asyncio.Future, concurrent.futures.Future)
_DELAYED = (
    *(Awaitable, Iterator, AsyncIterator, AbstractContextManager, AbstractAsyncContextManager),
    *(partial, threading.Thread, *_FUTURES),
)
_PLAIN = frozenset([type(None), bool, int, float, bytes, str])
# These can lead to a transaction that the work never uses. The items of a list are data.
_NOT_SEARCHED = (type, ModuleType, list, asyncio.AbstractEventLoop, Connection, Reader)
_SEARCHED_OBJECTS_MAX = 256


def check_function(function: object) -> None:
    """Refuses a function whose body a call would not execute."""
    if inspect.isgeneratorfunction(function) or inspect.isasyncgenfunction(function):
        raise TypeError("run() cannot execute a function with yield; return a list instead")


def checked_awaitable(result: Awaitable[T]) -> Awaitable[T]:
    """Refuses a plain function in asyncio, where it could neither read nor wait for a lock."""
    if not inspect.isawaitable(result):
        raise TypeError(
            "AsyncDatabase.run() needs a function with `async def`, or one that returns its"
            f" coroutine, but this one has returned {type(result).__name__}; nothing is committed"
        )
    return result


def check_result(result: object, txn: object) -> None:
    """Refuses a result that would use `txn` after its end, or a collection with such an item."""
    if type(result) in _PLAIN:
        return
    items: Iterable[object] = [result]
    if isinstance(result, list | tuple | set | dict):
        items = result.values() if isinstance(result, dict) else result
    kinds = {kind for kind in set(map(type, items)) - _PLAIN if issubclass(kind, _DELAYED)}
    if not kinds:
        return
    if late := [one for one in items if type(one) in kinds and _is_unfinished(one, txn)]:
        for coroutine in filter(inspect.iscoroutine, late):
            if inspect.getcoroutinestate(coroutine) == inspect.CORO_CREATED:
                coroutine.close()
        raise TypeError(
            f"the function of run() has returned an unfinished {type(late[0]).__name__}, so nothing"
            " is committed; await it, wait for it or iterate over it inside the function"
        )


def _is_unfinished(work: object, txn: object) -> bool:
    if isinstance(work, _FUTURES):  # A future does not know the arguments of its function.
        return not work.done() or work.cancelled() or work.exception() is not None
    return work is not txn and _refers_to(work, txn)


def _refers_to(work: object, txn: object) -> bool:
    """Searches the variables and arguments of `work`. An iterator over plain data is harmless."""
    found = [work]
    for one in found:  # The list grows meanwhile.
        is_namespace = type(one) is dict and "__builtins__" in one
        if is_namespace or isinstance(one, _NOT_SEARCHED):
            continue
        referents = gc.get_referents(one)
        if any(referent is txn for referent in referents):
            return True
        found += list(filter(gc.is_tracked, referents))[: _SEARCHED_OBJECTS_MAX - len(found)]
    return False
