"""Measures the recipes of docs/use/background-work.md at two sizes, one ten times the other.

Usage: python_recipes.py ADDRESS

It needs an empty cluster. It prints the microseconds of processor time that this process has used
for each job, session and commit, and the time that has passed for each.
"""

import asyncio
import itertools
import re
import sys
import threading
import time
from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from types import SimpleNamespace

from tinykv_client import (
    AsyncDatabase,
    AsyncTransaction,
    Database,
    ExpiringKeys,
    Queue,
    Transaction,
    pack,
)

MANUAL = Path(__file__).resolve().parents[1] / "docs/use/background-work.md"
WORKERS = 8
PRODUCERS = 100
KEYS_PER_COMMIT = 5

recipes = SimpleNamespace()
exec("".join(re.findall(r"```python\n(.*?)```", MANUAL.read_text(), re.DOTALL)), vars(recipes))

# Each of the next functions prepares its data, and returns the work that is measured.
Work = Callable[[], None]


def jobs(db: Database, _address: str, count: int) -> Work:
    queue, stop, handled = Queue(db, f"jobs-{count}"), threading.Event(), itertools.count(1)
    db.run(lambda txn: [queue.submit(txn, "tea") for _ in range(count)])

    def handle(payload: bytes) -> bytes:
        if next(handled) == count:
            stop.set()
        return payload

    def work() -> None:
        with ThreadPoolExecutor(WORKERS) as pool:
            list(pool.map(lambda _: recipes.work(db, queue, handle, stop), range(WORKERS)))
        assert not list(queue.scan(db.snapshot()))

    return work


def sessions(db: Database, _address: str, count: int) -> Work:
    keys = ExpiringKeys(db, f"sessions-{count}")

    def work() -> None:
        for _ in range(count):
            db.run(recipes.user_of, keys, db.run(recipes.log_in, keys, "ann", 1), 1)
        swept = keys.sweep()
        while swept < count:
            time.sleep(0.1)
            swept += keys.sweep()

    return work


def commits(db: Database, address: str, count: int) -> Work:
    name = f"orders-{count}"

    def apply(txn: Transaction, changes: dict[bytes, bytes | None]) -> None:
        txn.add(name, len(changes))

    def rebuild(_txn: Transaction, pairs: Iterable[object]) -> None:
        assert not list(pairs)

    def work() -> None:
        recipes.catch_up(db, name, pack(name), apply, rebuild, threading.Event())

    async def order(txn: AsyncTransaction, number: int) -> None:
        for line in range(KEYS_PER_COMMIT):
            txn.put(pack(name, number, line), "tea")

    async def produce() -> None:
        async def customer(first: int) -> None:
            for number in range(first, count, PRODUCERS):
                await shop.run(order, number)

        async with AsyncDatabase(address) as shop:
            await asyncio.gather(*map(customer, range(PRODUCERS)))

    def work_and_check() -> None:
        work()
        assert db.get(name) == b"%d" % (KEYS_PER_COMMIT * count)

    work()  # The consumer gets a position.
    asyncio.run(produce())
    return work_and_check


def main(address: str) -> None:
    with Database(address) as db:
        for prepare, size in ((jobs, 200), (sessions, 600), (commits, 16_000)):
            for count in (size, 10 * size):
                work = prepare(db, address, count)
                began, used = time.perf_counter(), time.process_time()
                work()
                used, passed = time.process_time() - used, time.perf_counter() - began
                costs = f"{1e6 * used / count:.0f} µs used, {1e6 * passed / count:.0f} µs passed"
                print(f"{count:,} {prepare.__name__}: {costs}")


if __name__ == "__main__":
    main(*sys.argv[1:])
