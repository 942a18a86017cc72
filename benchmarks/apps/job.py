"""Lists the rows, and describes a run."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path

from tests.harness import PROGRAMS

GENERATOR = "app-bench"
ALL_PROGRAMS = (*PROGRAMS, GENERATOR)

OURS = "tinykv"
POSTGRES, ETCD = PEERS = ("postgres", "etcd")
RAW = "raw"  # app-bench's name for TinyKV without transactions
OLDER = "older"
SNAPSHOT = "snapshot"  # TinyKV with snapshot isolation
PLAIN = "plain"  # TinyKV without TLS
UNSPLIT = "unsplit"  # TinyKV with one region


@dataclass(frozen=True)
class Row:
    """A workload, and the systems that it is compared with."""

    text: str
    against: Sequence[str]
    workload: str  # of app-bench
    clients: Sequence[int] = (1,)  # Each system gets the best of these, or of their neighbours.
    locks: bool = False  # TinyKV reads the keys that it changes with GetManyForUpdate().
    processes: int = 1  # The clients are divided among this many generators.
    warehouses: int | None = None  # replaces those of the job
    slow_sync_ms: int = 0  # Each sync takes this much longer, once the data is loaded.


ROWS = {
    "row": Row("read, write and commit one row, one at a time", PEERS, "rows"),
    "rows": Row(
        "the same, each system at its best concurrency",
        PEERS,
        "rows",
        (16, 64, 256, 1024),
    ),
    "orders": Row(
        "new orders and payments like TPC-C's, at the best concurrency",
        PEERS,
        "orders",
        (4, 16, 64, 256),
    ),
    "scan": Row(
        "scans of 1,000 rows on one server, at the best concurrency",
        (POSTGRES,),
        "scans",
        (1, 4, 16),
    ),
}
SERIALIZABLE_ROWS = {
    f"{name}-serializable": Row(
        f"like {name}, but {OURS} and {POSTGRES} are serializable",
        (SNAPSHOT, POSTGRES),
        ROWS[name].workload,
        ROWS[name].clients,
    )
    for name in ("row", "rows", "orders")
}

PROCESSES = 4
REGIONS = 8


def with_locks(name: str, row: Row) -> dict[str, Row]:
    """Returns a row, and one in which our transactions lock their keys as PostgreSQL's do."""
    text = f"like {name}, but {OURS} locks the keys that it changes"
    return {name: row, f"{name}-locked": replace(row, text=text, locks=True)}


def like(name: str, difference: str) -> Row:
    """Returns a copy of a row that is compared only with PostgreSQL."""
    return replace(ROWS[name], text=f"like {name}, but {difference}", against=(POSTGRES,))


CONTENDED = Row("64 clients move money between 8 accounts", (POSTGRES,), "accounts", (64,))
IN_PROCESSES = f"the clients are in {PROCESSES} processes"

WAREHOUSE_ROWS = {
    "orders-64": replace(like("orders", "with 64 warehouses, so fewer conflicts"), warehouses=64)
}
CLIENT_ROWS = {
    "rows-processes": replace(like("rows", IN_PROCESSES), processes=PROCESSES),
    "orders-locked": replace(like("orders", f"{OURS} locks the keys that it changes"), locks=True),
    **with_locks("contended", CONTENDED),
    **with_locks(
        "contended-processes",
        replace(CONTENDED, text=f"like contended, but {IN_PROCESSES}", processes=PROCESSES),
    ),
    "counter": Row("64 clients add 1 to the same counter", (POSTGRES,), "counter", (64,)),
}
ROWS |= WAREHOUSE_ROWS | SERIALIZABLE_ROWS | CLIENT_ROWS
REGION_ROWS = with_locks(
    "orders-regions",
    replace(like("orders", f"split by warehouse into {REGIONS} regions"), workload="warehouses"),
)
LEADER_ROWS = {
    "leaders-slow-sync": replace(
        like("rows", "with 32 clients, a leader on each store, and syncs of 200 ms"),
        clients=(32,),
        slow_sync_ms=200,
    )
}
SLOW_SYNC_ROWS = LEADER_ROWS | {
    f"{name}-slow-sync": replace(like(name, "each sync takes 1 ms longer"), slow_sync_ms=1)
    for name in ("row", "orders-locked")
}
TABLE_ROWS = {
    "orders-tables": Row(
        "like orders, but with 32 clients, and split at its tables into 4 regions",
        (UNSPLIT,),
        "orders",
        (32,),
    )
}
RAW_ROWS = {
    f"raw-{name}": Row(f"raw {name}, at the best concurrency", (ETCD,), name, (16, 128))
    for name in ("puts", "gets")
}
TLS_ROWS = {
    f"{name}-tls": replace(like(name, "with mutual TLS and roles"), against=(PLAIN,))
    for name in ("row", "rows")
}
ROWS |= REGION_ROWS | TABLE_ROWS | SLOW_SYNC_ROWS | RAW_ROWS | TLS_ROWS


@dataclass(frozen=True)
class Job:
    """The programs and the sizes of a run."""

    rows: Sequence[str]
    generator: Path
    programs: Path  # the folder with our servers
    others: Mapping[str, Path]  # the program of each peer, and the folder of OLDER
    seconds: int
    rounds: int | None  # None for as many as a row needs (see rounds.turns)
    clients_max: int
    keys: int
    warehouses: int
    concurrency: int | None = None  # replaces the search for the best number of clients
    older_generator: Path | None = None  # has the client library of OLDER; None for ours

    def builds(self) -> dict[str, Job]:
        """Returns a job with the programs of each build of TinyKV."""
        if OLDER not in self.others:
            return {OURS: self}
        generator = self.older_generator or self.generator
        return {OURS: self, OLDER: replace(self, generator=generator, programs=self.others[OLDER])}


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
    # The commits and their costs (costs.py), including those of the warm-up.
    totals: Mapping[str, float] = field(default_factory=dict)


@dataclass(frozen=True)
class Result:
    """The rounds of one row, for each system."""

    row: str
    delay_ms: int
    samples: Mapping[str, Sequence[Sample]]
    regions: int  # of our cluster, at the end
    sync_ms: float | None = None  # measured before the servers start
