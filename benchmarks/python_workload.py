"""Runs one workload of ./tinykv bench python.

Usage: python_workload.py tinykv-client|psycopg ADDRESS increment|read threads|tasks COUNT SECONDS

It prints the transactions per second, and the microseconds of processor time that all threads of
this process have used for each. Each thread or task has its own key. An increment is serializable.
"""

import asyncio
import importlib
import sys
import time
from collections.abc import Awaitable, Callable
from concurrent.futures import ThreadPoolExecutor
from functools import cache
from typing import Any

OWN = "tinykv-client"
WARM_UP_SECONDS = 0.5

CREATE = "CREATE TABLE IF NOT EXISTS counters (key bytea PRIMARY KEY, value bytea)"
INSERT = "INSERT INTO counters VALUES (%s, '0') ON CONFLICT DO NOTHING"
SELECT = "SELECT value FROM counters WHERE key = %s"
UPDATE = "UPDATE counters SET value = %s WHERE key = %s"

# A step returns whether its transaction has succeeded.
Step = Callable[[], bool]
AsyncStep = Callable[[], Awaitable[bool]]


def plus_one(value: bytes) -> bytes:
    return b"%d" % (int(value) + 1)


@cache
def database(kind: str, address: str) -> Any:
    """Returns the database that all threads or tasks share."""
    package = importlib.import_module("tinykv_client")
    return getattr(package, kind)(address)


def own_step(address: str, kind: str, key: bytes) -> Step:
    db = database("Database", address)
    db.put(key, b"0")

    def increment() -> bool:
        with db.transaction() as txn:
            txn.put(key, plus_one(txn.get(key)))
        return True

    return increment if kind == "increment" else lambda: db.get(key) is not None


async def own_async_step(address: str, kind: str, key: bytes) -> AsyncStep:
    db = database("AsyncDatabase", address)
    await db.put(key, b"0")

    async def increment() -> bool:
        async with db.transaction() as txn:
            txn.put(key, plus_one(await txn.get(key)))
        return True

    async def read() -> bool:
        return await db.get(key) is not None

    return increment if kind == "increment" else read


def peer_step(address: str, kind: str, key: bytes) -> Step:
    psycopg = importlib.import_module("psycopg")
    session = psycopg.connect(f"postgresql://postgres@{address}", autocommit=True)
    session.isolation_level = psycopg.IsolationLevel.SERIALIZABLE
    cursor = session.cursor().execute(CREATE).execute(INSERT, [key])

    def increment() -> bool:
        try:
            with session.transaction():
                [value] = cursor.execute(SELECT, [key]).fetchone()
                cursor.execute(UPDATE, [plus_one(value), key])
        except psycopg.errors.SerializationFailure:
            return False
        return True

    def read() -> bool:
        return cursor.execute(SELECT, [key]).fetchone() is not None

    return increment if kind == "increment" else read


async def peer_async_step(address: str, kind: str, key: bytes) -> AsyncStep:
    psycopg = importlib.import_module("psycopg")
    url = f"postgresql://postgres@{address}"
    session = await psycopg.AsyncConnection.connect(url, autocommit=True)
    await session.set_isolation_level(psycopg.IsolationLevel.SERIALIZABLE)
    cursor = await session.execute(CREATE)
    await cursor.execute(INSERT, [key])

    async def increment() -> bool:
        try:
            async with session.transaction():
                [value] = await (await cursor.execute(SELECT, [key])).fetchone()
                await cursor.execute(UPDATE, [plus_one(value), key])
        except psycopg.errors.SerializationFailure:
            return False
        return True

    async def read() -> bool:
        return await (await cursor.execute(SELECT, [key])).fetchone() is not None

    return increment if kind == "increment" else read


class Measurement:
    """Begins when it is created."""

    def __init__(self, seconds: float) -> None:
        self._begin, self._used = time.perf_counter(), time.process_time()
        self._end = self._begin + seconds

    def repeat(self, step: Step) -> int:
        count = 0
        while time.perf_counter() < self._end:
            count += step()
        return count

    async def repeat_async(self, step: AsyncStep) -> int:
        count = 0
        while time.perf_counter() < self._end:
            count += await step()
        return count

    def result(self, count: int) -> tuple[float, float]:
        used = time.process_time() - self._used
        return count / (time.perf_counter() - self._begin), 1e6 * used / count


def run_threads(steps: list[Step], seconds: float) -> tuple[float, float]:
    with ThreadPoolExecutor(len(steps)) as pool:
        sum(pool.map(Measurement(WARM_UP_SECONDS).repeat, steps))
        measurement = Measurement(seconds)
        return measurement.result(sum(pool.map(measurement.repeat, steps)))


async def run_tasks(setups: list[Awaitable[AsyncStep]], seconds: float) -> tuple[float, float]:
    steps = [await setup for setup in setups]
    await asyncio.gather(*map(Measurement(WARM_UP_SECONDS).repeat_async, steps))
    measurement = Measurement(seconds)
    return measurement.result(sum(await asyncio.gather(*map(measurement.repeat_async, steps))))


def main(client: str, address: str, kind: str, mode: str, count: str, seconds: str) -> None:
    keys = [b"bench/%d" % number for number in range(int(count))]
    if mode == "threads":
        make = own_step if client == OWN else peer_step
        print(*run_threads([make(address, kind, key) for key in keys], float(seconds)))
    else:
        set_up = own_async_step if client == OWN else peer_async_step
        print(*asyncio.run(run_tasks([set_up(address, kind, key) for key in keys], float(seconds))))


if __name__ == "__main__":
    main(*sys.argv[1:])
