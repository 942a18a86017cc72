"""Lets leases, queues and expiring keys run their transactions, from threads or from asyncio."""

import time
from collections.abc import Awaitable, Callable, Coroutine
from typing import Any, Protocol

from ._cluster import Cluster, checked_seconds
from ._transaction import Txn

type Body[T] = Callable[[Txn], Coroutine[Any, Any, T]]

_POLL_SECONDS = 0.1


class Runner(Protocol):
    """A database. Its coroutines wait as those of its Runtime do."""

    def cluster(self) -> Cluster: ...

    async def run[T](self, body: Body[T]) -> T:
        """Does what Database.run() does, under snapshot isolation.

        The function of another run() may call it in each attempt, so a repetition must do no harm.
        """

    async def sleep(self, seconds: float) -> None: ...


async def poll[T](runner: Runner, attempt: Callable[[], Awaitable[T]], wait: float) -> T:
    """Repeats `attempt` until its result is true, or for `wait` seconds. Returns the last one."""
    end = time.monotonic() + checked_seconds("wait", wait, 0)
    while not (result := await attempt()) and (remaining := end - time.monotonic()) > 0:
        await runner.sleep(min(remaining, _POLL_SECONDS))
    return result
