"""Lets inspect and unittest.mock treat a function that returns a coroutine as an `async def`.

A method that notices a forgotten await cannot be an `async def`, whose call executes nothing. But
mocks and decorators ask iscoroutinefunction() whether the result of a method takes an await.
"""

from __future__ import annotations

import inspect
import sys
from collections.abc import Callable, Coroutine
from functools import update_wrapper
from types import FunctionType, MethodType
from typing import Any, TypeVar, cast

F = TypeVar("F", bound=Callable[..., Coroutine[Any, Any, Any]])


def coroutine_function(function: F) -> F:
    """Does what inspect.markcoroutinefunction() does, which Python 3.10 and 3.11 lack."""
    if sys.version_info >= (3, 12):
        inspect.markcoroutinefunction(function)
        return function
    return cast(F, _Marked(function))


class _Marked:
    """A proxy of a function. Its code has the flag of an `async def`, and is never executed."""

    def __init__(self, function: Callable[..., object]) -> None:
        update_wrapper(self, function)
        self._function = function
        code = function.__code__
        self.__code__ = code.replace(co_flags=code.co_flags | inspect.CO_COROUTINE)

    def __getattribute__(self, name: str) -> object:
        # create_autospec() omits the argument `self` only for an instance of FunctionType.
        return FunctionType if name == "__class__" else object.__getattribute__(self, name)

    def __getattr__(self, name: str) -> object:
        return getattr(self._function, name)

    def __get__(self, instance: object, _owner: type | None = None) -> object:
        return self if instance is None else MethodType(self, instance)

    def __call__(self, /, *args: object, **kwargs: object) -> object:
        return self._function(*args, **kwargs)
