"""Tests the queues in which the transactions of one database wait. They need no server."""

import asyncio
import itertools
from typing import Any
from unittest import mock

import pytest
from tinykv_client import LockTimeoutError, _transaction, time_limit
from tinykv_client import _messages as pb
from tinykv_client._asyncio_runtime import AsyncioRuntime
from tinykv_client._job import Job
from tinykv_client._turns import Turn, Turns


def test_readers_share_their_turn_and_may_be_passed() -> None:
    turns = Turns()
    first, second, third = (Turn(turns, {key}, {b"r"}) for key in (b"a", b"b", b"c"))
    writer = Turn(turns, {b"r"})
    order = [first, second, writer, third]
    for turn in order:
        turns.join(turn)
    second.end()
    assert [turn.has_come.is_set for turn in order] == [True, True, False, False]
    turns.pass_readers(writer)
    assert [turn.has_come.is_set for turn in order] == [True, True, True, False]
    writer.end()
    assert third.has_come.is_set


def test_a_slow_writer_stops_no_reader() -> None:
    turns = Turns()
    reader = Turn(turns, {b"a"}, {b"r"})
    turns.join(Turn(turns, {b"r"}))
    turns.join(reader)
    has_come_at_once = reader.has_come.is_set
    turns.pass_readers(reader)
    assert (has_come_at_once, reader.has_come.is_set) == (False, True)


def test_a_time_limit_shortens_the_pause_of_a_waiter(monkeypatch: pytest.MonkeyPatch) -> None:
    runtime = mock.Mock(sleep=mock.AsyncMock(side_effect=InterruptedError))
    cluster = mock.Mock(lanes=Turns(), lane_numbers=itertools.count(), is_inherited=True)
    cluster.job.return_value = Job(runtime, 600)
    cluster.options.lock_ttl = cluster.options.timeout = 600
    cluster.heartbeats.begin.return_value.primary = b"hot"
    answer = pb.LockResponse(held_by=1, pause_ms=500_000)
    monkeypatch.setattr(_transaction, "call_for", mock.AsyncMock(return_value=answer))
    txn = _transaction.Txn(cluster, runtime, 10, 0.0, "snapshot")
    with time_limit(60), pytest.raises(InterruptedError):
        asyncio.run(txn.get_for_update("hot", 600))
    assert runtime.sleep.call_args.args[0] < 60


async def test_a_crowd_sends_few_requests_and_rolls_back_no_lock_that_it_never_got(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    async def answer(*arguments: Any) -> pb.LockResponse:
        if arguments[3].wait_timeout > 0:
            waiting.append(arguments[3].start_version)
            await is_free.wait()
            return pb.LockResponse()
        return pb.LockResponse(held_by=1)

    async def lock(start: int, wait: float) -> None:
        txn = _transaction.Txn(cluster, runtime, start, 0.0, "snapshot")
        await txn.get_for_update("hot", wait)

    waiting: list[int] = []
    is_free, runtime = asyncio.Event(), AsyncioRuntime(mock.Mock(), mock.Mock(), mock.Mock())
    cluster = mock.Mock(lanes=Turns(), lane_numbers=itertools.count(), is_inherited=False)
    cluster.job.return_value = Job(runtime, 60)
    cluster.options.lock_ttl = cluster.options.timeout = 60
    cluster.heartbeats.begin.return_value.primary = b"hot"
    cluster.roll_back = mock.AsyncMock()
    monkeypatch.setattr(_transaction, "call_for", answer)
    crowd = asyncio.gather(*(lock(start, 60) for start in range(10, 110)))
    await asyncio.sleep(0)
    with pytest.raises(LockTimeoutError):
        await lock(200, 0)
    assert waiting == list(range(10, 18))
    is_free.set()
    await crowd
    assert len(waiting) == 100
    cluster.roll_back.assert_not_called()
