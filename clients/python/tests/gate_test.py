"""Tests overloads and outages with a model of one slow store, in simulated time."""

import asyncio
import contextlib
import random
import selectors
import time
from collections.abc import Callable, Coroutine
from typing import Any

import pytest
import tinykv_client as tkv
from tinykv_client import _job
from tinykv_client import _messages as pb
from tinykv_client._asyncio_runtime import AsyncioRuntime
from tinykv_client._channels import Code, Failure
from tinykv_client._gate import RUNNING_MAX
from tinykv_client._protobuf import Method

RATE = 50  # transactions per second; each has two requests
Program = Callable[[tkv.AsyncDatabase], Coroutine[Any, Any, None]]


class Servers(AsyncioRuntime):
    """A scheduler, and a store that refuses a request if its queue lasts for half a second."""

    def __init__(self) -> None:
        self._running = {}
        self.now = self.busy_until = self.returns_end = 0.0
        self.is_frozen = False

    def run(self, program: Program, timeout: float = 20) -> None:
        def skip(seconds: float | None) -> list[Any]:
            assert seconds is not None, "the program hangs"
            self.now += seconds
            return []

        db = tkv.AsyncDatabase("scheduler:1", timeout=timeout)
        db._connection.cluster().asyncio = self
        db._connection.cluster().heartbeats.close()
        selector = selectors.SelectSelector()
        with pytest.MonkeyPatch.context() as patch:
            patch.setattr(time, "monotonic", lambda: self.now)
            patch.setattr(selector, "select", skip)
            patch.setattr(_job, "_RANDOM", random.Random(1))
            asyncio.run(program(db), loop_factory=lambda: asyncio.SelectorEventLoop(selector))

    async def timestamp(self, *_arguments: object, **_named: object) -> int:
        await asyncio.sleep(0.001)
        return int(self.now * 1e6)

    async def call(
        self, address: str, method: Method[Any, Any], body: bytes, timeout: float
    ) -> bytes:
        del body
        if address == "scheduler:1":
            return self.describe(method)
        if self.is_frozen:
            await asyncio.sleep(timeout)
            raise Failure(address, Code.DEADLINE_EXCEEDED, "Stream removed")
        answer, cost = method.response(), 0.5 / RATE
        self.busy_until = max(self.busy_until, self.now) + cost
        if self.busy_until > self.now + 0.5:
            self.busy_until -= cost / 2  # A refusal is only half as much work.
            self.returns_end = min(max(self.returns_end, self.now) + cost, self.now + 5)
            backoff_ms = max(int(1000 * (self.returns_end - self.now)), 250)
            answer.region_error.server_is_busy.backoff_ms = backoff_ms
        else:
            await asyncio.sleep(self.busy_until - self.now)
            if method is pb.KV_PREWRITE:
                answer.commit_version = 1
        return bytes(answer.SerializeToString())

    def describe(self, method: Method[Any, Any]) -> bytes:
        peer, member = pb.Peer(id=1, store_id=1), pb.Member(client_urls=["scheduler:1"])
        if method is pb.GET_MEMBERS:
            return pb.GetMembersResponse(members=[member], leader=member).SerializeToString()
        if method is pb.GET_ALL_STORES:
            stores = [pb.Store(id=1, address="store:1")]
            return pb.GetAllStoresResponse(stores=stores).SerializeToString()
        regions = [pb.Region(id=1, peers=[peer])]
        return pb.ScanRegionsResponse(regions=regions, leaders=[peer]).SerializeToString()


async def update(txn: tkv.AsyncTransaction) -> None:
    txn.put("a", await txn.get("a") or b"")


def test_a_spike_keeps_the_rate_and_ends_with_its_arrivals() -> None:
    servers, draw = Servers(), random.Random(1)
    calls: list[tuple[float, float, bool]] = []

    async def request(db: tkv.AsyncDatabase) -> None:
        began, is_done = servers.now, False
        with contextlib.suppress(tkv.UnavailableError):
            await db.run(update)
            is_done = True
        calls.append((began, servers.now, is_done))

    async def arrive(db: tkv.AsyncDatabase) -> None:
        async with asyncio.TaskGroup() as tasks:
            while servers.now < 35:
                await asyncio.sleep(draw.expovariate((4 if servers.now < 20 else 0.3) * RATE))
                tasks.create_task(request(db))

    servers.run(arrive)
    assert sum(is_done for _, ended, is_done in calls if 5 <= ended < 20) >= 0.8 * RATE * 15
    assert all(is_done and ended - began < 3 for began, ended, is_done in calls if began > 25)
    assert all(ended - began < 20 for began, ended, _ in calls)


def test_open_and_cancelled_transactions_hold_nothing_up() -> None:
    async def program(db: tkv.AsyncDatabase) -> None:
        forgotten = [await db.transaction() for _ in range(RUNNING_MAX + 1)]
        crowd = [asyncio.create_task(db.snapshot()) for _ in range(2 * RUNNING_MAX)]
        await asyncio.sleep(0)
        for task in crowd:
            task.cancel()
        await asyncio.wait(crowd)
        began = time.monotonic()
        await db.run(lambda _txn: db.put("a", str(len(forgotten))))
        assert time.monotonic() - began < 0.1

    Servers().run(program)


@pytest.mark.parametrize(("limit", "seconds"), [(3600, 20), (4, 4)])
def test_a_write_to_a_frozen_store_ends_in_time_and_names_it(limit: int, seconds: int) -> None:
    async def program(db: tkv.AsyncDatabase) -> None:
        with tkv.time_limit(limit), pytest.raises(tkv.OutcomeUnknownError) as error:
            await db.put("a", "1")
        assert seconds - 0.2 < time.monotonic() < seconds + 0.1
        assert str(error.value).endswith(
            f"gave up after {time.monotonic():.3g} s: store store:1: no answer in time"
        )

    servers = Servers()
    servers.is_frozen = True
    servers.run(program)


def test_a_time_limit_ends_calls_that_succeed_but_not_after_its_block() -> None:
    async def read_for(db: tkv.AsyncDatabase, seconds: float) -> None:
        while time.monotonic() < seconds:
            await db.get("a")

    async def program(db: tkv.AsyncDatabase) -> None:
        with tkv.time_limit(1), pytest.raises(tkv.UnavailableError, match="time limit"):
            await read_for(db, 2)
        with tkv.time_limit(1):
            task = asyncio.create_task(read_for(db, 4))
        await task

    Servers().run(program)
