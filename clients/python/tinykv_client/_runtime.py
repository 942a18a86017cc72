"""Lets one implementation of the protocol serve both threads and asyncio.

The protocol consists of coroutines that wait only through a Runtime. The methods of BlockingRuntime
block instead of suspending. So finish() can run such a coroutine in the caller's thread, without an
event loop.
"""

import contextlib
import contextvars
import queue
import time
from collections.abc import Callable, Coroutine
from functools import partial
from typing import Any, Protocol

from . import _messages as pb
from ._channels import Channels, Code, Failure
from ._interrupts import Flag
from ._protobuf import Method
from ._workers import Workers

Work = Callable[[], Coroutine[Any, Any, None]]

LOGICAL_BITS = 18  # The bits above these count the milliseconds of a timestamp.


class Runtime(Protocol):
    """All ways in which the protocol waits."""

    async def call(
        self, address: str, method: Method[Any, Any], body: bytes, timeout: float
    ) -> bytes:
        """Makes one attempt. Raises the errors of Channels."""

    async def timestamp(self, address: str, cluster_id: int, timeout: float) -> int:
        """Makes one attempt to get a timestamp that is newer than this call."""

    async def sleep(self, seconds: float) -> None: ...

    async def wait_for(self, flag: Flag, timeout: float) -> None:
        """Returns when `flag` is set, or after the timeout."""

    async def in_parallel(self, work: Work, count: int) -> None:
        """Runs `work` between 1 and `count` times at once. It must raise no Exception."""

    async def shared(self, name: str, work: Work) -> None:
        """Runs `work`. If other work with this name is running, may wait for that instead."""


def finish[T](coroutine: Coroutine[Any, Any, T]) -> T:
    """Returns the result of a coroutine that uses a BlockingRuntime."""
    try:
        coroutine.send(None)
    except StopIteration as end:
        result: T = end.value
        return result
    raise AssertionError("a coroutine has waited without its runtime")


def timestamp_request(cluster_id: int, count: int) -> bytes:
    """Returns the only request of a stream Tso, which is then called like a single call.

    A stream that stays open would need threads, and timeouts of our own.
    """
    header = pb.RequestHeader(cluster_id=cluster_id)
    return pb.TsoRequest(header=header, count=count).SerializeToString()


def timestamps_in(address: str, body: bytes | None, count: int) -> range:
    """Returns the timestamps of a response. Raises Failure unless there are `count` of them."""
    response = pb.TsoResponse.FromString(body or b"")
    if response.count != count:
        reason = response.header.error.message or "the scheduler has sent no timestamps"
        raise Failure(address, Code.UNAVAILABLE, reason)
    highest = (response.timestamp.physical << LOGICAL_BITS) + response.timestamp.logical
    return range(highest - count + 1, highest + 1)


class BlockingRuntime:
    """The Runtime of threads. Thread-safety: safe."""

    def __init__(self, channels: Channels, helpers: Workers) -> None:
        self._channels = channels
        self._helpers = helpers

    async def call(
        self, address: str, method: Method[Any, Any], body: bytes, timeout: float
    ) -> bytes:
        return self._channels.call(address, method.path, body, timeout)

    async def timestamp(self, address: str, cluster_id: int, timeout: float) -> int:
        body = self._channels.call(address, pb.TSO.path, timestamp_request(cluster_id, 1), timeout)
        return timestamps_in(address, body, 1)[0]

    async def sleep(self, seconds: float) -> None:
        time.sleep(seconds)

    async def wait_for(self, flag: Flag, timeout: float) -> None:
        woken: queue.SimpleQueue[None] = queue.SimpleQueue()
        flag.listen(lambda: woken.put(None))
        with contextlib.suppress(queue.Empty):
            woken.get(timeout=max(timeout, 0))

    async def in_parallel(self, work: Work, count: int) -> None:
        ended: queue.SimpleQueue[None] = queue.SimpleQueue()

        def help_out() -> None:
            try:
                finish(work())
            finally:
                ended.put(None)

        tasks = (partial(contextvars.copy_context().run, help_out) for _ in range(count - 1))
        started = sum(map(self._helpers.submit, tasks))
        await work()
        for _ in range(started):
            ended.get()

    async def shared(self, name: str, work: Work) -> None:
        await work()
