"""Runs one workload of ./tinykv bench python, and prints one number.

Usage: measure.py CLIENT ADDRESS increment|read IN_FLIGHT SECONDS    prints transactions per second
       measure.py tinykv-client ADDRESS large KEYS                   prints seconds

Each task has its own key, so there are no conflicts.
"""

import asyncio
import importlib
import os
import sys
import time
from collections.abc import Awaitable, Callable
from typing import Any

LEVEL = "snapshot"  # TiKV's client has no other level.
OWN = "tinykv-client"
WARM_UP_SECONDS = 0.3
LARGE_VALUE = b"v" * 100


def plus_one(value: bytes | None) -> bytes:
    return b"%d" % (int(value or 0) + 1)


def blocking_steps(client: str, address: str) -> dict[str, Callable[[bytes], object]]:
    if client == OWN:
        database = importlib.import_module("tinykv_client").Database(address, isolation=LEVEL)
        begin, read = database.transaction, database.get
    else:
        peer = importlib.import_module("tikv_client").TransactionClient.connect([address])
        begin = peer.begin

        def read(key: bytes) -> object:
            return peer.snapshot(peer.current_timestamp(), pessimistic=False).get(key)

    def increment(key: bytes) -> None:
        txn = begin()
        txn.put(key, plus_one(txn.get(key)))
        txn.commit()

    return {"increment": increment, "read": read}


async def own_steps(address: str) -> dict[str, Callable[[bytes], Awaitable[object]]]:
    database = importlib.import_module("tinykv_client").AsyncDatabase(address, isolation=LEVEL)

    async def increment(key: bytes) -> None:
        async with database.transaction() as txn:
            txn.put(key, plus_one(await txn.get(key)))

    return {"increment": increment, "read": database.get}


async def peer_steps(address: str) -> dict[str, Callable[[bytes], Awaitable[object]]]:
    module = importlib.import_module("tikv_client.asynchronous")
    peer = await module.TransactionClient.connect([address])

    async def increment(key: bytes) -> None:
        txn = await peer.begin()
        await txn.put(key, plus_one(await txn.get(key)))
        await txn.commit()

    async def read(key: bytes) -> Any:
        return await peer.snapshot(await peer.current_timestamp(), pessimistic=False).get(key)

    return {"increment": increment, "read": read}


def blocking_rate(step: Callable[[bytes], object], seconds: float) -> float:
    count, begin = 0, time.perf_counter()
    while time.perf_counter() < begin + seconds:
        step(b"bench/0")
        count += 1
    return count / (time.perf_counter() - begin)


async def asyncio_rate(
    step: Callable[[bytes], Awaitable[object]], in_flight: int, seconds: float
) -> float:
    begin = time.perf_counter()

    async def repeat(key: bytes) -> int:
        count = 0
        while time.perf_counter() < begin + seconds:
            await step(key)
            count += 1
        return count

    counts = await asyncio.gather(*(repeat(b"bench/%d" % task) for task in range(in_flight)))
    return sum(counts) / (time.perf_counter() - begin)


async def run_tasks(client: str, address: str, kind: str, in_flight: int, seconds: float) -> None:
    step = (await (own_steps if client == OWN else peer_steps)(address))[kind]
    await asyncio_rate(step, in_flight, WARM_UP_SECONDS)
    report(await asyncio_rate(step, in_flight, seconds))


def large_seconds(address: str, keys: int) -> float:
    """Returns the time from the first put until all locks are gone."""
    begin = time.perf_counter()
    with importlib.import_module("tinykv_client").Database(address) as database:
        with database.transaction() as txn:
            for number in range(keys):
                txn.put(b"large/%010d" % number, LARGE_VALUE)
    seconds = time.perf_counter() - begin
    with importlib.import_module("tinykv_client").Database(address) as database:
        found = sum(value == LARGE_VALUE for _, value in database.snapshot().scan(prefix="large/"))
    if found != keys:
        sys.exit(f"a scan has found {found} of {keys} keys")
    return seconds


def report(number: float) -> None:
    print(number, flush=True)
    os._exit(0)  # With tikv-client, a normal exit can crash the interpreter.


def main(client: str, address: str, kind: str, count: str, seconds: str = "0") -> None:
    if kind == "large":
        report(large_seconds(address, int(count)))
    elif count == "1":
        step = blocking_steps(client, address)[kind]
        blocking_rate(step, WARM_UP_SECONDS)
        report(blocking_rate(step, float(seconds)))
    else:
        asyncio.run(run_tasks(client, address, kind, int(count), float(seconds)))


if __name__ == "__main__":
    main(*sys.argv[1:])
