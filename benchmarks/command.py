"""./tinykv bench: builds and runs the programs that compare TinyKV with other systems."""

from __future__ import annotations

import signal
import subprocess
from collections.abc import Sequence
from pathlib import Path

from tinykv import build
from tinykv.cluster import plans, scheduled
from tinykv.console import Failure, UsageError, say
from tinykv.flags import Parser
from tinykv.workspace import Workspace

from tests.harness import CTL
from . import (
    cluster,
    contention,
    headline,
    idle,
    python_bench,
    regions,
    restore,
    scale,
    scheduler,
    transactions,
    ycsb,
)
from .apps import command as apps
from .apps import overload, stores
from .apps.job import GENERATOR
from .lsm import command as lsm

PROGRAM = "tinykv-bench"
LSM_PROGRAM = "lsm-bench"

HELP = """\
usage: ./tinykv bench WHAT [--against NAMES] [--json FILE] [FLAGS]

Builds a benchmark and runs it. WHAT is
  apps       the transactions, scans and loads of applications, next to PostgreSQL, MongoDB, etcd
             and an older TinyKV, without and with a network delay
  overload   the rate and the latency with up to 50 times too many clients, next to PostgreSQL
  stores     the rate of a cluster that grows from 3 to 12 stores under load, each of them with an
             equal share of a processor
  etcd       the default cluster and raw keys through the client library, next to current etcd
  server     raw gets and puts over gRPC, next to an empty call to the same server
  cluster    puts and gets on three stores of stage 2, next to an empty call; with --against
             etcd,stage3,tls also next to three servers of etcd, three stores of stage 3, and
             three stores with TLS; shows the processor time and the bytes written to disk, too
  regions    puts to many regions on three stores, next to one region, and puts while regions
             split, get another leader, or move to a fourth store
  idle       processor time and memory of 10,000 idle regions, next to one region, and their
             time without a leader after a crash
  txn        transactions on stores of stage 4, next to raw requests to stores of stage 3; with
             --against etcd,postgres also next to three servers of etcd and one of PostgreSQL
  ycsb       workloads A to F of go-ycsb, with raw requests and with transactions
  contention pessimistic transactions of client-go on a few accounts, next to optimistic ones
  python     transactions of our client for Python, next to tikv-client from PyPI; with
             --against postgres, its processor time next to that of psycopg
  restore    backup and restore on the default cluster, next to load; a continuous backup
  scale      ten large loads into the default cluster, and its disk space after a deletion
  tso        timestamps of a scheduler with three members
  scheduler  processor time of a scheduler with 100,000 regions
  raft       proposals through three Raft cores in memory, next to three plain logs
  lsm        reads and writes of the storage engine; with --against rocksdb,leveldb next to
             RocksDB and LevelDB

  --against NAMES  other systems to measure, separated by commas; cluster supports etcd,
                   stage3 and tls, txn supports etcd and postgres, and lsm supports rocksdb
                   and leveldb; installs them if necessary
  --json FILE      also write the rows to FILE: {"rows": [{"workload": ..., "subject": ...,
                   "ops_per_second": ..., "p50_ms": ..., "p99_ms": ..., ...}]}

All flags go to the benchmark. ./tinykv bench WHAT --help lists the flags of WHAT.
"""

# These benchmarks need servers: the stage, the program, and the function that starts it.
CLUSTERS = {
    "cluster": (2, plans.SERVERS[2], cluster.measure),
    "regions": (3, plans.SERVERS[3], regions.measure),
    "txn": (4, plans.SERVERS[4], transactions.measure),
    "tso": (3, "tinyscheduler-server", scheduler.measure_timestamps),
    "scheduler": (3, "tinyscheduler-server", scheduler.measure_reports),
}

# CLI11 parses the flags of our programs. After a usage error, it exits with this status or more.
USAGE_ERRORS = 100


def command(workspace: Workspace, _parser: Parser, words: Sequence[str]) -> int:
    """Runs ./tinykv bench. All words go to the benchmark, which parses them."""
    if words and words[0] in ("-h", "--help"):
        say(HELP.rstrip())
        return 0
    if not words or words[0].startswith("-"):
        raise UsageError("which benchmark? Try ./tinykv bench etcd, or see ./tinykv bench -h")
    if own := {"apps": apps, "overload": overload, "stores": stores}.get(words[0]):
        return own.bench(workspace, words[1:])
    if words[0] == "lsm":
        return compare_engines(workspace, words[1:])
    if words[0] == "ycsb":
        return ycsb.bench(workspace, words[1:])
    if words[0] == "contention":
        return contention.bench(workspace, words[1:])
    if words[0] == "python":
        return python_bench.bench(workspace, words[1:])
    if words[0] == "restore":
        options = restore.parse(words[1:])
        tools = [] if options.only == "full" else [GENERATOR]
        build.build(workspace, "release", [CTL, plans.SERVERS[4], scheduled.PROGRAM, *tools])
        return restore.bench(workspace.state, workspace.program("release", plans.SERVERS[4]), options)
    if words[0] == "scale":
        options = scale.parse(words[1:])
        if options.programs is None:
            build.build(workspace, "release", [CTL, plans.SERVERS[4], scheduled.PROGRAM])
        folder = options.programs or workspace.program("release", CTL).parent
        return scale.bench(workspace.state, folder.absolute() / plans.SERVERS[4], options)
    program = workspace.program("release", PROGRAM)
    if words[0] == "etcd":
        options = headline.parse(words[1:])
        build_with_servers(workspace, "etcd", {n: plans.SERVERS[n] for n in (2, 3, 4)})
        return headline.bench(workspace.state, program, options, call)
    if words[0] == "idle":
        options = idle.parse(words[1:])
        build_with_servers(workspace, "idle", {3: plans.SERVERS[3]})
        programs = cluster.Programs(program, workspace.program("release", plans.SERVERS[3]))
        return idle.bench(workspace.state, programs, options)
    if words[0] not in CLUSTERS:
        build.build(workspace, "release", [PROGRAM])
        return call([program, *words])
    stage, server, measure = CLUSTERS[words[0]]
    servers = {stage: server}
    if "stage3" in cluster.peers_of(words) or words[0] == "txn":
        servers[3] = plans.SERVERS[3]
    build_with_servers(workspace, words[0], servers)
    # Check the flags before starting any server. This also handles -h.
    status = call([program, *words, "--check"])
    if status != 0 or {"-h", "--help"} & set(words):
        return status
    programs = cluster.Programs(program, workspace.program("release", server))
    return measure(workspace.state, programs, words[1:], call)


def build_with_servers(workspace: Workspace, benchmark: str, servers: dict[int, str]) -> None:
    """Builds the programs of a benchmark. `servers` has the program of each stage."""
    for stage in servers:
        if not (workspace.root / plans.SOURCES[stage]).is_file():
            raise UsageError(f"bench {benchmark}: this tree has no server of stage {stage} yet")
    targets = [PROGRAM, *servers.values()]
    if 4 in servers:
        targets.append(scheduled.PROGRAM)
    build.build(workspace, "release", targets)


def compare_engines(workspace: Workspace, words: Sequence[str]) -> int:
    """Runs ./tinykv bench lsm."""
    build.build(workspace, "release", [LSM_PROGRAM])
    program = workspace.program("release", LSM_PROGRAM)
    # Check the flags before installing anything. This also handles -h.
    status = call([program, *words, "--check"])
    if status != 0 or {"-h", "--help"} & set(words):
        return status
    return lsm.measure(workspace.state, program, words, call)


def call(command: Sequence[str | Path]) -> int:
    """Runs a benchmark. Returns the exit status for ./tinykv."""
    status = subprocess.run(command, check=False).returncode
    if status < 0:
        raise Failure(f"{Path(command[0]).name} was killed by {signal.Signals(-status).name}")
    return UsageError.exit_code if status >= USAGE_ERRORS else status
