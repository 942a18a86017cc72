"""./tinykv bench etcd: compares what users run with the current version of etcd."""

import argparse
import contextlib
import json
from collections.abc import Callable, Sequence
from pathlib import Path

from tinykv.cluster import plans
from tinykv.console import UsageError
from tinykv.files import write_atomically
from tinykv.flags import Parser, whole_number

from tests.harness import temporary_folder
from . import cluster, etcd, transactions


def parse(words: Sequence[str]) -> argparse.Namespace:
    """Parses the flags of ./tinykv bench etcd."""
    parser = Parser(
        prog="./tinykv bench etcd",
        description="Measures transactions on the default cluster, and raw requests on stage 2, "
        f"through the client library and next to etcd {etcd.VERSION}.",
    )
    for flag, what in (("--rounds", "number of rounds"), ("--seconds", "seconds of each round")):
        number = whole_number(flag, 1, 1000)
        parser.add_argument(flag, type=number, default=3, metavar="N", help=f"{what} (default: 3)")
    parser.add_argument("--programs", type=Path, metavar="DIR", help="servers of another build")
    parser.add_argument("--json", type=Path, metavar="FILE", help="also write the rows to FILE")
    return parser.parse(words)


def bench(
    state: Path, program: Path, options: argparse.Namespace, call: Callable[[list[str]], int]
) -> int:
    """Runs `program`, which is tinykv-bench, for both clusters. Returns the exit status."""
    folder = (options.programs or program.parent).absolute()
    if missing := [plans.SERVERS[n] for n in (2, 3, 4) if not (folder / plans.SERVERS[n]).exists()]:
        raise UsageError(f"--programs: {folder} lacks {', '.join(missing)}")
    peer = etcd.install()
    rows = []
    with contextlib.ExitStack() as stack:
        file = temporary_folder(state, stack) / "rows.json"
        words = ["--against=etcd", f"--rounds={options.rounds}", f"--seconds={options.seconds}"]
        for stage, measure, workloads in (
            (4, transactions.measure, ",".join(transactions.THROUGH_THE_LIBRARY)),
            (2, cluster.measure, "put-256,get-256"),
        ):
            programs = cluster.Programs(program, folder / plans.SERVERS[stage], peer)
            flags = [*words, f"--only={workloads}", f"--json={file}"]
            if status := measure(state, programs, flags, call):
                return status
            rows += json.loads(file.read_text())["rows"]
    if options.json:
        write_atomically(options.json, json.dumps({"rows": rows}, indent=2) + "\n")
    return 0
