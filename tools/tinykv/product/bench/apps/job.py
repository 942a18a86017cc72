"""Lists the rows with their targets, and describes a run."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

from ..scale import SLOWEST_RATIO_MIN

GENERATOR = "app-bench"

OURS = "tinykv"
POSTGRES, MONGODB, ETCD = PEERS = ("postgres", "mongodb", "etcd")
OLDER = "older"
FIRST_LOAD = "first"
SNAPSHOT = "snapshot"  # TinyKV at its default level


@dataclass(frozen=True)
class Row:
    """A workload, and any target for the ratio to each system that it is compared with."""

    text: str
    targets: Mapping[str, float | None]
    workload: str = ""  # of app-bench
    clients: Sequence[int] = (1,)  # Each system gets the best of these, or of their neighbours.
    compares_latency: bool = False  # Otherwise it compares rates.


ROWS = {
    "row": Row(
        "read, write and commit one row, one at a time", {POSTGRES: 1, MONGODB: 1, ETCD: 2}, "rows"
    ),
    "rows": Row(
        "the same, each system at its best concurrency",
        {POSTGRES: 4, MONGODB: 1, ETCD: 3},
        "rows",
        (16, 64, 256, 1024),
    ),
    "orders": Row(
        "new orders and payments like TPC-C's, at the best concurrency",
        dict.fromkeys(PEERS, 1),
        "orders",
        (4, 16, 64, 256),
    ),
    "transfer": Row(
        "a transfer between two regions, one at a time", {OLDER: 0.6}, compares_latency=True
    ),
    "accounts": Row("64 clients of client-go on 8 accounts, pessimistic", {OLDER: 3}, "", (64,)),
    "scan": Row(
        "scans of 1,000 rows on one server, at the best concurrency",
        {POSTGRES: 1.2},
        "scans",
        (1, 4, 16),
    ),
    "loads": Row("the slowest of ten large loads", {FIRST_LOAD: SLOWEST_RATIO_MIN}),
}
SERIALIZABLE_ROWS = {
    f"{name}-serializable": Row(
        f"like {name}, but {OURS} and {POSTGRES} are serializable",
        {SNAPSHOT: 0.8, POSTGRES: None},
        ROWS[name].workload,
        ROWS[name].clients,
    )
    for name in ("row", "rows", "orders")
}
ROWS |= SERIALIZABLE_ROWS


@dataclass(frozen=True)
class Job:
    """The programs and the sizes of a run."""

    rows: Sequence[str]
    generator: Path
    programs: Path  # the folder with our servers
    others: Mapping[str, Path]  # the program of each peer, and the folder of OLDER
    client_go: Sequence[str | Path]
    seconds: int
    rounds: int
    clients_max: int
    keys: int
    warehouses: int
    records: int


@dataclass(frozen=True)
class Sample:
    """One measurement of one system. Processor time is in cores."""

    clients: int
    ops_per_second: float
    p50_ms: float | None = None
    p99_ms: float | None = None
    generator_cores: float | None = None
    server_cores: float | None = None
    delay_cores: float | None = None


@dataclass(frozen=True)
class Result:
    """The rounds of one row, for each system."""

    row: str
    delay_ms: int
    samples: Mapping[str, Sequence[Sample]]
    regions: int  # of our cluster, at the end
