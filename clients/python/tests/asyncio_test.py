"""Tests the classes for asyncio."""

import asyncio
import inspect
import threading
import time

import pytest
import tinykv_client as tkv
from tinykv_client._interrupts import Flag

from .tools import Network, locked_keys, lose_request, split


def test_both_kinds_of_classes_have_the_same_calls():
    def calls(kind):
        public = {name: getattr(kind, name) for name in dir(kind) if not name.startswith("_")}
        return {
            name: list(inspect.signature(one).parameters) if callable(one) else None
            for name, one in public.items()
        }

    names = "Database Snapshot Transaction ChangeStream RawKeys Lease Queue ExpiringKeys"
    for name in names.split():
        assert calls(getattr(tkv, name)) == calls(getattr(tkv, f"Async{name}"))


async def test_each_call_works(address):
    async with tkv.AsyncDatabase(address) as db:
        stream = await db.watch(prefix="k")
        await db.put("k1", "1")
        txn = await db.transaction()
        assert await asyncio.gather(*map(txn.get_for_update, ["k1", "k2"])) == [b"1", None]
        txn.put("k2", "2")
        assert [key async for key, _ in txn.scan(reverse=True)] == [b"k2", b"k1"]
        timestamp = await txn.commit()
        await db.delete("k1")
        past = await db.snapshot(timestamp)
        await past.keep()
        assert await past.get_many(["k2", "k1"]) == {b"k1": b"1", b"k2": b"2"}
        changes = [(await anext(stream)).changes for _ in range(3)]
        assert changes == [{b"k1": b"1"}, {b"k2": b"2"}, {b"k1": None}]
        assert await stream.poll() is None
        await db.raw.put("r", "1", ttl=1000)
        assert await db.raw.ttl("r") > 900
        assert await db.raw.compare_and_swap("r", "1", "2")
        assert [pair async for pair in db.raw.scan()] == [(b"r", b"2")]
        await db.raw.delete("r")
        assert await db.raw.get("r") is None
    with pytest.raises(tkv.ClosedError):
        await past.get("k1")


def test_tasks_share_requests_and_get_their_own_answers(async_db, address):
    async def increment(txn, number):
        txn.put(f"own{number}", str(number))
        txn.put(f"count{number % 20}", str(int(await txn.get(f"count{number % 20}") or 0) + 1))

    async def write():
        await asyncio.gather(*(async_db.run(increment, number) for number in range(200)))

    async def read():
        keys = [f"own{number}" for number in range(200)] + ["count7"]
        calls = [*map(async_db.get, keys), async_db.put("x" * 5000, "")]
        return await asyncio.gather(*calls, return_exceptions=True)

    split(address, "own1")
    asyncio.run(write())
    network = Network(async_db)
    *values, refused = asyncio.run(read())  # This is another event loop.
    assert values == [b"%d" % number for number in [*range(200), 10]]
    assert isinstance(refused, tkv.RefusedError)
    assert len(network.calls) < 50


async def test_tasks_that_need_one_key_take_turns(address):
    async def increment(txn):
        attempts.append(txn)
        txn.put("hot", str(int(await txn.get("hot") or 0) + 1))

    async def repeat(db):
        for _ in range(3):
            await db.run(increment)

    attempts = []
    async with tkv.AsyncDatabase(address, timeout=600) as db:
        await asyncio.gather(*(repeat(db) for _ in range(30)))
        assert await db.get("hot") == b"90"
    assert len(attempts) <= 2 * 90 + 10


async def test_a_lost_batch_of_commits_is_not_reported_as_failed(db, async_db):
    lost, stream = [], db.watch()
    await async_db.get("0")
    channels = async_db._connection.cluster().channels

    def lose_answers(*request, stream=channels.stream):
        channels.stream = stream
        lose_request(lost.extend(stream(*request)))

    channels.stream = lose_answers
    transactions = [await async_db.transaction() for _ in range(10)]
    for number, txn in enumerate(transactions):
        txn.put(str(number), "1")
    timestamps = await asyncio.gather(*(txn.commit() for txn in transactions))
    assert lost
    assert [commit.timestamp for commit in iter(stream.poll, None)] == sorted(timestamps)


async def test_a_task_that_is_cancelled_at_any_step_leaves_all_or_nothing(db, address):
    async def write(txn, number):
        await txn.get_for_update(f"a{number}")
        txn.put(f"a{number}", "1")
        txn.put(f"z{number}", "1")

    steps, cancelled = [], []
    split(address, "m")
    async with tkv.AsyncDatabase(address, lock_ttl=600) as writer:
        runtime = writer._connection.cluster().asyncio
        await writer.run(write, "")
        for number in range(1, 6):

            async def cancel_during(*request, number=number, call=runtime.call):
                steps.append(number)
                if steps.count(number) == number:
                    asyncio.get_running_loop().call_soon(task.cancel)  # noqa: B023
                return await call(*request)

            runtime.call = cancel_during
            task = asyncio.create_task(writer.run(write, number))
            await asyncio.wait([task])
            cancelled.append(task.cancelled())
            del runtime.call
    assert cancelled.count(True) >= 4
    assert locked_keys(address) == []
    end = db.snapshot()
    assert [key[1:] for key, _ in end.scan(prefix="a")] == [key[1:] for key, _ in end.scan("z")]


@pytest.mark.parametrize("steps", range(6))
async def test_a_task_can_be_cancelled_just_as_its_turn_comes(steps):
    async def wait_for_turn(runtime, has_come):
        await runtime.wait_for(has_come, 600)
        await asyncio.sleep(30)

    async with tkv.AsyncDatabase() as db:  # It never connects.
        has_come = Flag()
        task = asyncio.create_task(wait_for_turn(db._connection.cluster().asyncio, has_come))
        await asyncio.sleep(0)
        has_come.set()
        for _ in range(steps):
            await asyncio.sleep(0)
        task.cancel()
        await asyncio.wait([task])
        assert task.cancelled()


async def test_a_large_write_that_is_cancelled_in_the_queue_is_not_sent(async_db):
    await async_db.raw.put("a", "old")
    cluster, may_go_on, started = async_db._connection.cluster(), threading.Event(), []
    cluster.channels.start = lambda *request: started.append(request)
    cluster._starter.submit(may_go_on.wait)
    task = asyncio.create_task(async_db.raw.put("a", "x" * 20_000))
    await asyncio.sleep(0)
    task.cancel()
    may_go_on.set()
    assert cluster._starter.wait_until_idle(60)
    assert started == []


async def test_locks_stay_alive_while_the_event_loop_is_blocked(db, address):
    async with tkv.AsyncDatabase(address, lock_ttl=3) as owner, owner.transaction() as txn:
        await txn.get_for_update("a")
        time.sleep(4)
        pytest.raises(tkv.LockTimeoutError, db.transaction().get_for_update, "a", wait=0.2)
        txn.put("a", "1")
    assert db.get("a") == b"1"
