"""Generates the loads of stress.py with our client for Python.

Usage: python_generator.py ADDRESSES ROWS CONNECTIONS. It has the keys of app-bench, and its
commands clients, run, arrive, timeline and commits (main.cc). A run answers only with its rate.
"""

import asyncio
import itertools
import random
import sys
import time
from collections import Counter

from tinykv_client import (
    AsyncDatabase,
    AsyncTransaction,
    ConflictError,
    Error,
    UnavailableError,
)

INTERVALS_PER_SECOND = 100
COUNTER = "2100000000000000"
SCANNED_ROWS = 10


async def update(txn: AsyncTransaction, key: str) -> None:
    """Adds 1 to the number at the start of a row."""
    number, letters = (await txn.get(key) or b"").split(b",")
    txn.put(key, b"%d,%s" % (int(number) + 1, letters))


class Generator:
    """Runs one command at a time."""

    def __init__(self, addresses: str, rows: int, connections: int) -> None:
        databases = [AsyncDatabase(addresses, isolation="snapshot") for _ in range(connections)]
        self._databases = itertools.cycle(databases)
        self._rows = rows
        self._clients = 0
        self._commits = Counter[str]()
        self._began = 0.0
        self._timeline: list[int] = []

    async def answer(self, command: str, *words: str) -> list[float]:
        """Returns the numbers of the answer. Errors: those of the client, except for refusals."""
        if command == "clients":
            self._clients = int(words[0])
            return []
        if command == "timeline":
            return list(self._timeline)
        if command == "commits":
            return [self._commits[words[0]]]
        workload, phases = words[0], list(itertools.batched(map(int, words[1:]), 2, strict=True))
        warm_up = phases[0][0] / 1000 if command == "run" else 0
        seconds = sum(ms for _, ms in phases) / 1000
        self._timeline = [0] * round((warm_up + seconds) * INTERVALS_PER_SECOND)
        self._began = time.monotonic()
        async with asyncio.TaskGroup() as tasks:
            if command == "run":
                for _ in range(self._clients):
                    tasks.create_task(self._repeat(workload, self._began + warm_up + seconds))
            else:
                await self._arrive(tasks, workload, phases)
        return [sum(self._timeline[round(warm_up * INTERVALS_PER_SECOND) :]) / seconds]

    async def _repeat(self, workload: str, end: float) -> None:
        database = next(self._databases)
        while time.monotonic() < end:
            await self._perform(database, workload)

    async def _arrive(
        self, tasks: asyncio.TaskGroup, workload: str, phases: list[tuple[int, int]]
    ) -> None:
        due = self._began
        for rate, ms in phases:
            for _ in range(rate * ms // 1000):
                if (early := due - time.monotonic()) > 0:
                    await asyncio.sleep(early)
                tasks.create_task(self._perform(next(self._databases), workload))
                due += 1 / rate

    async def _perform(self, database: AsyncDatabase, workload: str) -> None:
        try:
            if workload == "rows":
                await database.run(update, f"{random.randrange(self._rows):016x}")
            elif workload == "counter":
                await database.run(AsyncTransaction.add, COUNTER)
            else:
                scan = (await database.snapshot()).scan("2200", "2202", limit=SCANNED_ROWS)
                if (found := len([pair async for pair in scan])) != SCANNED_ROWS:
                    raise Error(f"a scan has found {found} of {SCANNED_ROWS} rows")
        except ConflictError, UnavailableError:
            return
        self._commits[workload] += 1
        interval = int((time.monotonic() - self._began) * INTERVALS_PER_SECOND)
        if interval < len(self._timeline):
            self._timeline[interval] += 1


async def main(addresses: str, rows: str, connections: str) -> None:
    """Answers each line of the input."""
    generator = Generator(addresses, int(rows), int(connections))
    print("ok", flush=True)
    while line := await asyncio.to_thread(sys.stdin.readline):
        try:
            print("ok", *await generator.answer(*line.split()), flush=True)
        except* Error as errors:
            print("error", repr(errors.exceptions[0]), flush=True)


if __name__ == "__main__":
    asyncio.run(main(*sys.argv[1:]))
