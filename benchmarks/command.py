"""./tinykv bench: builds and runs the programs that compare TinyKV with other systems."""

from collections.abc import Sequence

from tinykv.console import UsageError, did_you_mean, say
from tinykv.flags import Parser
from tinykv.workspace import Workspace

from . import python_bench, restore, scale, ycsb
from .apps import command as apps
from .apps import overload, stores
from .lsm import command as lsm

BENCHMARKS = {
    "apps": apps.bench,
    "overload": overload.bench,
    "stores": stores.bench,
    "ycsb": ycsb.bench,
    "python": python_bench.bench,
    "restore": restore.bench,
    "scale": scale.bench,
    "lsm": lsm.bench,
}

HELP = """\
usage: ./tinykv bench WHAT [--json FILE] [FLAGS]

Builds a benchmark and runs it. WHAT is
  apps       the transactions, scans and raw requests of applications, next to PostgreSQL, etcd
             and another build of TinyKV, without and with a network delay; the cost of TLS
  overload   the rate and the latency with up to 50 times too many clients, next to PostgreSQL;
             a spike, a hot counter and costly scans, in C++ and in Python
  stores     the rate of 3 to 12 stores, next to independent clusters, and while stores are added
  ycsb       workloads A to F of go-ycsb, with raw requests and with transactions
  python     the processor time and the rate of our client for Python, next to psycopg
  restore    backup and restore on the default cluster, next to load; a continuous backup
  scale      ten large loads into the default cluster, and the cost of their compactions
  lsm        reads and writes of the storage engine; with --against rocksdb,leveldb next to
             RocksDB and LevelDB

./tinykv bench WHAT --help lists the flags of WHAT.
"""


def command(workspace: Workspace, _parser: Parser, words: Sequence[str]) -> int:
    """Runs ./tinykv bench. The first word names the benchmark, which parses the others."""
    if words and words[0] in ("-h", "--help"):
        say(HELP.rstrip())
        return 0
    if not words or words[0] not in BENCHMARKS:
        guess = did_you_mean(words[0], BENCHMARKS) if words else ""
        raise UsageError(f"which benchmark? There are {', '.join(BENCHMARKS)}{guess}")
    return BENCHMARKS[words[0]](workspace, words[1:])
