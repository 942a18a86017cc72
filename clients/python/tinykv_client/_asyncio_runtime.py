"""The Runtime of asyncio. It puts the small calls of one turn of the event loop into batches.

It uses the channels of the threads instead of grpc.aio. So a database belongs to no event loop, and
heartbeats and the ends of commits continue while a loop is blocked, or after it has ended.
"""

import asyncio
import contextlib
from collections.abc import Callable, Sequence
from functools import partial
from typing import Any, NamedTuple

from . import _messages as pb
from ._channels import Channels, Code, Failure
from ._errors import ClosedError
from ._interrupts import Flag
from ._protobuf import Method
from ._runtime import Work, timestamp_request, timestamps_in
from ._workers import Workers

# A larger request gains little from a batch, and would delay the others.
_BATCHED_BYTES_MAX = 16 << 10
_BATCH_BYTES_MAX = 256 << 10
_BATCH_CALLS_MAX = 512
# Unlike a single call, a batch needs a thread. These suffice for all calls that the Gate admits.
_BATCH_THREADS_MAX = 512

_CODES = {code.value[0]: code for code in Code}


class _Target(NamedTuple):
    """The calls of a batch have this in common. Only requests for timestamps name a cluster."""

    loop: asyncio.AbstractEventLoop
    address: str
    timeout: float
    cluster_id: int | None


class _Call(NamedTuple):
    future: asyncio.Future[Any]
    method: Method[Any, Any]
    body: bytes


# An answer is a response, a timestamp or an exception.
_Answers = Sequence[tuple[_Call, object]]


def _settle(answers: _Answers) -> None:
    for call, answer in answers:
        if not call.future.done():
            call.future.set_result(answer)


def _post(loop: asyncio.AbstractEventLoop, task: Callable[[], None]) -> None:
    """Hands a task from another thread to an event loop, unless that is closed."""
    with contextlib.suppress(RuntimeError):
        loop.call_soon_threadsafe(task)


def _deliver(target: _Target, answers: _Answers) -> None:
    _post(target.loop, partial(_settle, answers))


def _copy_of(error: Exception) -> Exception:
    """Returns an exception for one caller, whose traceback the others do not extend."""
    return type(error)(*error.args) if isinstance(error, Failure | ClosedError) else error


class AsyncioRuntime:
    """Thread-safety: safe. The entries of its tables each belong to one event loop."""

    def __init__(self, channels: Channels, senders: Workers, starter: Workers) -> None:
        """The threads of `senders` wait for responses. That of `starter` never waits."""
        self._channels = channels
        self._senders = senders
        self._starter = starter
        self._batches: dict[_Target, list[_Call]] = {}
        self._running: dict[tuple[asyncio.AbstractEventLoop, str], asyncio.Event] = {}
        self._without_batches: set[str] = set()  # Students' stores take none.

    async def call(
        self, address: str, method: Method[Any, Any], body: bytes, timeout: float
    ) -> bytes:
        target = _Target(asyncio.get_running_loop(), address, timeout, None)
        call = _Call(target.loop.create_future(), method, body)
        is_small = method.batch_code is not None and len(body) <= _BATCHED_BYTES_MAX
        if is_small and address not in self._without_batches:
            self._add(target, call)
        else:
            self._start_alone(target, call)
        answer: bytes | Exception = await call.future
        if isinstance(answer, Exception):
            raise answer
        return answer

    async def timestamp(self, address: str, cluster_id: int, timeout: float) -> int:
        target = _Target(asyncio.get_running_loop(), address, timeout, cluster_id)
        call = _Call(target.loop.create_future(), pb.TSO, b"")
        self._add(target, call)
        answer: int | Exception = await call.future
        if isinstance(answer, Exception):
            raise answer
        return answer

    async def sleep(self, seconds: float) -> None:
        await asyncio.sleep(seconds)

    async def wait_for(self, flag: Flag, timeout: float) -> None:
        if not flag.is_set:
            loop, woken = asyncio.get_running_loop(), asyncio.Event()
            flag.listen(partial(_post, loop, woken.set))
            timer = loop.call_later(timeout, woken.set)
            try:
                await woken.wait()
            finally:
                timer.cancel()

    async def in_parallel(self, work: Work, count: int) -> None:
        await asyncio.gather(*(work() for _ in range(count)))

    async def shared(self, name: str, work: Work) -> None:
        place = (asyncio.get_running_loop(), name)
        if place in self._running:
            await self._running[place].wait()
            return
        self._running[place] = asyncio.Event()
        try:
            await work()
        finally:
            self._running.pop(place).set()

    def _add(self, target: _Target, call: _Call) -> None:
        calls = self._batches.get(target)
        if calls is None:
            # An interrupt can take one callback. Later calls would then join this batch forever.
            for _ in range(2):
                target.loop.call_soon(self._flush, target)
            calls = self._batches[target] = []
        calls.append(call)

    def _flush(self, target: _Target) -> None:
        batch: list[_Call] = []
        size_bytes = 0
        for call in self._batches.pop(target, ()):
            if call.future.cancelled():
                continue
            if len(batch) == _BATCH_CALLS_MAX or size_bytes >= _BATCH_BYTES_MAX:
                self._submit(target, batch)
                batch, size_bytes = [], 0
            batch.append(call)
            size_bytes += len(call.body)
        if batch:
            self._submit(target, batch)

    def _submit(self, target: _Target, calls: list[_Call]) -> None:
        if target.cluster_id is not None:
            send = self._send_for_timestamps
        else:
            send = self._send_batch if len(calls) > 1 else self._send_one
        spare_threads = _BATCH_THREADS_MAX if len(calls) > 1 else 0
        if self._senders.submit(partial(self._run, send, target, calls), spare_threads):
            return
        # All threads wait, probably for a server that hangs. The other servers must not suffer.
        for call in calls:
            self._start_alone(target, call)

    def _start_alone(self, target: _Target, call: _Call) -> None:
        """Starts a call that needs no thread of ours while it waits."""
        if not self._starter.submit(partial(self._run, self._start_one, target, [call])):
            _settle([(call, Failure(target.address, Code.UNAVAILABLE, "no thread is free"))])

    def _start_one(self, target: _Target, calls: list[_Call]) -> None:
        [call] = calls
        if call.future.cancelled():
            return
        body, cluster_id = call.body, target.cluster_id

        def done(answer: bytes | Failure) -> None:
            if cluster_id is None or isinstance(answer, Failure):
                _deliver(target, [(call, answer)])
            else:
                _deliver(target, [(call, _one_timestamp(target.address, answer))])

        if cluster_id is not None:
            body = timestamp_request(cluster_id, 1)
        self._channels.start(target.address, call.method.path, body, target.timeout, done)

    def _run(
        self, send: Callable[[_Target, list[_Call]], None], target: _Target, calls: list[_Call]
    ) -> None:
        try:
            send(target, calls)
        except Exception as error:  # _settle() skips the calls that have got their answer.
            _deliver(target, [(call, _copy_of(error)) for call in calls])

    def _send_for_timestamps(self, target: _Target, calls: list[_Call]) -> None:
        body = timestamp_request(target.cluster_id or 0, len(calls))
        response = self._channels.call(target.address, pb.TSO.path, body, target.timeout)
        timestamps = timestamps_in(target.address, response, len(calls))
        _deliver(target, list(zip(calls, timestamps, strict=True)))

    def _send_one(self, target: _Target, calls: list[_Call]) -> None:
        [call] = calls
        answer = self._channels.call(target.address, call.method.path, call.body, target.timeout)
        _deliver(target, [(call, answer)])

    def _send_batch(self, target: _Target, calls: list[_Call]) -> None:
        address = target.address
        body = pb.CallBatch(
            ids=list(range(len(calls))),
            codes=[call.method.batch_code or 0 for call in calls],
            sizes=[len(call.body) for call in calls],
            bodies=b"".join([call.body for call in calls]),
        ).SerializeToString()
        missing = len(calls)
        try:
            for part in self._channels.stream(address, pb.BATCH_CALLS.path, body, target.timeout):
                answers = _answers_in(address, pb.CallBatch.FromString(part), calls)
                missing -= len(answers)
                _deliver(target, answers)
        except Failure as failure:
            if failure.is_not_connected or (failure.is_denial and missing == len(calls)):
                raise
            if failure.code == Code.UNIMPLEMENTED:
                self._without_batches.add(address)
            if not failure.is_final:
                raise
        # Even if the stream was refused, the store may have begun some of its calls.
        if missing:
            raise Failure(address, Code.UNAVAILABLE, "a batch has ended without all answers")


def _one_timestamp(address: str, response: bytes) -> int | Failure:
    try:
        return timestamps_in(address, response, 1)[0]
    except Failure as failure:
        return failure


def _answers_in(address: str, batch: pb.CallBatch, calls: list[_Call]) -> _Answers:
    answers: list[tuple[_Call, object]] = []
    bodies, at = batch.bodies, 0
    for number, code, size in zip(batch.ids, batch.codes, batch.sizes, strict=True):
        body = bodies[at : at + size]
        at += size
        if code == 0:
            answers.append((calls[number], body))
        else:
            text = body.decode(errors="replace")
            answers.append((calls[number], Failure(address, _CODES.get(code, Code.UNKNOWN), text)))
    return answers
