"""Runs go-ycsb's workloads A to F, and tests a cluster with them under faults."""

from __future__ import annotations

import json

from tinykv.console import Failure

from tinykv import install
from . import loads
from .arena import Arena
from .driver import ANSWER_SECONDS_MAX, CallFailed, Driver

# These are the workloads of the YCSB paper. D and E come last, because they add rows.
WORKLOADS: dict[str, dict[str, float]] = {
    "A": {"read": 0.5, "update": 0.5},
    "B": {"read": 0.95, "update": 0.05},
    "C": {"read": 1},
    "F": {"read": 0.5, "readmodifywrite": 0.5},
    "D": {"read": 0.95, "insert": 0.05},
    "E": {"scan": 0.95, "insert": 0.05},
}
OPERATIONS = ("read", "update", "insert", "scan", "readmodifywrite")
SCAN_ROWS_MAX = 100

# The test runs this workload during the faults.
MIXED = dict.fromkeys(OPERATIONS, 0.2)

# These workloads prefer new rows, and choose only rows whose insert has ended. With "zipfian",
# MIXED could update a row that is being inserted. The update would read nothing and write one
# field, which replaces the whole row. The test would then report a lost write.
ON_LATEST_ROWS = (WORKLOADS["D"], MIXED)

TEST_RECORDS = 1000
TEST_THREADS = 8
TEST_OPERATIONS = 400

# Regions are split here. The keys end with a decimal hash.
MIDDLE = "usertable:user5"

# Loading fails if it is slower than this.
ROWS_PER_SECOND_MIN = 50


class Table:
    """The table of YCSB in a cluster. Each row has ten fields of 100 bytes."""

    def __init__(self, driver: Driver, records: int) -> None:
        self._driver = driver
        self._records = records

    def load(self) -> dict:
        """Inserts the rows. tests/clients/ycsb/main.go describes the result."""
        settings = {"dotransactions": "false", "recordcount": self._records}
        return self._run(settings, self._records / ROWS_PER_SECOND_MIN)

    def run(self, shares: dict[str, float], operations: int = 10**9, seconds: int = 0) -> dict:
        """Runs a workload for a number of operations or seconds, and returns the result."""
        settings = {f"{name}proportion": shares.get(name, 0) for name in OPERATIONS} | {
            "requestdistribution": "latest" if shares in ON_LATEST_ROWS else "zipfian",
            "maxscanlength": SCAN_ROWS_MAX,
            "recordcount": self._records,
            "insertcount": self._records - 1,  # go-ycsb chooses among one more row than this.
            "operationcount": operations,
        }
        result = self._run(settings | ({"maxexecutiontime": seconds} if seconds else {}), seconds)
        self._records += result["inserts"]
        return result

    def step(self) -> None:
        """Runs a few operations of each kind; see loads.Load."""
        result = self.run(MIXED, 4 * TEST_THREADS)
        if result["errors"]:
            raise CallFailed("an operation", result["first_error"])

    def check(self) -> None:
        """Lets the driver check that all acknowledged rows exist."""
        [rows] = self._driver("read-all")
        if int(rows) < TEST_RECORDS:
            raise Failure(f"only {rows} rows were checked")

    def _run(self, settings: dict[str, object], seconds: float) -> dict:
        self._driver.send("run", *(f"{name}={value}" for name, value in settings.items()))
        return json.loads(" ".join(self._driver.receive(seconds + ANSWER_SECONDS_MAX)))


def without_errors(name: str, result: dict) -> dict:
    """Returns a result. Errors: Failure if an operation has failed, except by a write conflict."""
    if result["errors"] or not result["succeeded"]:
        raise Failure(
            f"{name}: {result['succeeded']} operations succeeded, and {result['errors']} failed: "
            f"{result['first_error']}"
        )
    return result


def test(arena: Arena, program: install.Command) -> str:
    """Runs each workload without faults, and then all operations with faults."""
    driver = arena.connect(program, "dataintegrity=true", f"threadcount={TEST_THREADS}")
    table = Table(driver, TEST_RECORDS)
    without_errors("loading", table.load())
    arena.split("usertable:user3")
    for name, shares in WORKLOADS.items():
        without_errors(f"workload {name}", table.run(shares, TEST_OPERATIONS))
    return f"workloads A to F; {loads.run_with_faults(arena, [table], MIDDLE)}"
