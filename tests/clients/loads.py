"""Keeps clients busy and checks their answers, while a region splits and a store is killed."""

from __future__ import annotations

import math
import random
import threading
from collections.abc import Sequence
from typing import Protocol

from tinykv.console import Failure

from ..harness import wait_for
from .arena import Arena
from .calls import abandon, retry, write
from .driver import NONE, CallFailed, Driver, paired, short

# The keys of the loads are in this range, and the region is split in the middle.
START, MIDDLE, END = "load/", "load/10", "load0"
KEYS = [f"load/{number:02}" for number in range(20)]

STEPS_PER_PHASE = 10
PAUSE_SECONDS = 0.02
SCAN_LIMIT = 200

BALANCE = 100


class Load(Protocol):
    """The work of one driver. Both methods raise a Failure if an answer is wrong."""

    def step(self) -> None:
        """Writes something, and checks the data. Errors: CallFailed, which faults may cause."""

    def check(self) -> None:
        """Checks all data."""


def scan_all(client: Driver) -> dict[str, str]:
    """Returns all pairs of the loads."""
    found: list[tuple[str, str]] = []
    while True:
        page = paired(client("scan", found[-1][0] + "\x00" if found else START, END, SCAN_LIMIT))
        found += page
        keys = [key for key, _ in found]
        if keys != sorted(set(keys)):
            raise Failure(f"a scan returned keys twice or out of order: {short(*keys)}")
        if len(page) < SCAN_LIMIT:
            return dict(found)


class Registers:
    """Writes raw keys that no other driver writes, and remembers which values they may have."""

    def __init__(self, client: Driver, number: int, uses_scans: bool) -> None:
        self._client = client
        self._uses_scans = uses_scans
        self._random = random.Random(number)
        self._writes = 0
        self._keys = [f"{key}/{number}" for key in KEYS]
        self._acknowledged: dict[str, str | None] = dict.fromkeys(self._keys)
        # A write that has failed may take effect at any later time.
        self._unknown: set[tuple[str, str | None]] = set()

    def step(self) -> None:
        self._writes += 1
        value = str(self._writes)
        first, second, third, fourth = self._random.sample(self._keys, 4)
        self._write({first: value}, "put", first, value)
        self._write({second: value, third: value}, "batch-put", second, value, third, value)
        self._write({fourth: None}, "delete", fourth)
        [found] = self._client("get", first)
        self._compare(first, None if found == NONE else found)
        self.check()

    def check(self) -> None:
        if self._uses_scans:
            found = scan_all(self._client)
        else:
            found = dict(paired(self._client("batch-get", *self._keys)))
        for key in self._keys:
            self._compare(key, found.get(key))

    def _write(self, changes: dict[str, str | None], *command: str) -> None:
        try:
            self._client(*command)
        except CallFailed:
            self._unknown |= changes.items()
            raise
        self._acknowledged |= changes

    def _compare(self, key: str, value: str | None) -> None:
        wanted = self._acknowledged[key]
        if value != wanted and (key, value) not in self._unknown:
            raise Failure(f"{key} is {value}, but the last acknowledged write was {wanted}")


class Bank:
    """Moves money between accounts that all drivers share. Each transfer also writes a receipt.

    In every snapshot, the receipts must explain each balance, so the total never changes.
    """

    def __init__(self, client: Driver, number: int) -> None:
        self._client = client
        self._random = random.Random(number)
        self._prefix = f"load/receipt/{number}/"
        self._sent: dict[str, str] = {}  # The receipts of all commits, including failed ones.
        self._committed: set[str] = set()  # The receipts that were acknowledged or seen.

    def step(self) -> None:
        payer, payee = self._random.sample(KEYS, 2)
        amount = self._random.randint(1, 9)
        receipt = f"{self._prefix}{len(self._sent)}"
        client = self._client
        client("begin")
        try:
            for account, change in ((payer, -amount), (payee, amount)):
                [balance] = client("get", account)
                client("put", account, balance_of(account, balance) + change)
            self._sent[receipt] = f"{payer},{payee},{amount}"
            client("put", receipt, self._sent[receipt])
            client("commit")
        except CallFailed:
            abandon(client)
            raise
        self._committed.add(receipt)
        self.check()

    def check(self) -> None:
        self._client("begin")
        found = scan_all(self._client)
        balances = {key: balance_of(key, found.pop(key, None)) for key in KEYS}
        if (total := sum(balances.values())) != BALANCE * len(KEYS):
            raise Failure(f"the accounts contain {total} instead of {BALANCE * len(KEYS)}")
        own = {key: text for key, text in found.items() if key.startswith(self._prefix)}
        if lost := self._committed - own.keys():
            raise Failure(f"the committed transfer {min(lost)} is missing")
        if invented := own.items() - self._sent.items():
            raise Failure(f"the transfer {min(invented)} was never sent")
        self._committed |= own.keys()
        for text in found.values():
            payer, payee, amount = text.split(",")
            balances[payer] += int(amount)
            balances[payee] -= int(amount)
        if wrong := [key for key, balance in balances.items() if balance != BALANCE]:
            raise Failure(f"the receipts do not explain the balances of {', '.join(wrong)}")


def balance_of(account: str, value: str | None) -> int:
    """Parses the value of an account."""
    if value is None or not value.removeprefix("-").isdigit():
        raise Failure(f"the account {account} has no balance: {value}")
    return int(value)


def create(mode: str, drivers: Sequence[Driver], uses_scans: bool = True) -> list[Load]:
    """Writes the first data, and returns a load for each driver."""
    if mode == "raw":
        return [Registers(driver, number, uses_scans) for number, driver in enumerate(drivers)]
    write(drivers[0], dict.fromkeys(KEYS, str(BALANCE)))
    return [Bank(driver, number) for number, driver in enumerate(drivers)]


class Worker:
    """Repeats the step of a load in a thread, until `stop` is set or an answer is wrong."""

    def __init__(self, load: Load, stop: threading.Event) -> None:
        self.steps = 0
        self.steps_max = math.inf  # The worker pauses after this many steps.
        self.errors = 0
        self.last_error = "none"
        self.failure: Exception | None = None
        self.thread = threading.Thread(target=self._run, args=(load, stop), daemon=True)
        self.thread.start()

    def _run(self, load: Load, stop: threading.Event) -> None:
        while self.failure is None and not stop.wait(PAUSE_SECONDS):
            if self.steps >= self.steps_max:
                continue
            try:
                load.step()
                self.steps += 1
            except CallFailed as error:
                self.errors += 1
                self.last_error = str(error)
            except Exception as failure:  # The main thread raises it.
                self.failure = failure


def run_with_faults(arena: Arena, loads: Sequence[Load], key: str = MIDDLE) -> str:
    """Runs the loads while the region of `key` splits and loses its leader. Returns a summary.

    Calls may fail at any time, but each load must make progress after each fault. No phase has a
    fixed duration, so a slow machine only takes longer.
    """
    stop = threading.Event()
    workers = [Worker(load, stop) for load in loads]
    try:
        wait_for_progress(arena, workers, "before the faults")
        arena.split(key)
        wait_for_progress(arena, workers, "after the split")
        arena.leader_of(key).kill()
        wait_for_progress(arena, workers, "while the killed store is down")
        arena.restart()
        wait_for_progress(arena, workers, "after the restart")
    finally:
        stop.set()
    for worker, load in zip(workers, loads):
        worker.thread.join()
        if worker.failure:
            raise worker.failure
        retry(load.check)
    steps, errors = sum(w.steps for w in workers), sum(w.errors for w in workers)
    return f"{steps} steps with faults, and {errors} that ended with a conflict or an error"


def wait_for_progress(arena: Arena, workers: Sequence[Worker], when: str) -> None:
    """Returns when each worker has completed STEPS_PER_PHASE more steps."""
    goals = {worker: worker.steps + STEPS_PER_PHASE for worker in workers}
    for worker, goal in goals.items():
        worker.steps_max = goal + STEPS_PER_PHASE  # Otherwise, it could win every conflict.

    def has_ended() -> bool:
        arena.check()
        is_wrong = any(worker.failure for worker in workers)
        return is_wrong or all(worker.steps >= goal for worker, goal in goals.items())

    def last_errors() -> str:
        return "\n".join(f"last error of a client: {worker.last_error}" for worker in workers)

    wait_for(f"all clients make progress {when}", has_ended, last_errors)
    for worker in workers:
        worker.steps_max = math.inf
        if worker.failure:
            raise worker.failure
