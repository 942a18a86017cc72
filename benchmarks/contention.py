"""./tinykv bench contention: compares client-go's kinds of transactions on a few accounts."""

import argparse
import contextlib
import json
import statistics
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from tinykv.console import Failure, Step, say
from tinykv.files import write_atomically
from tinykv.flags import Parser, whole_number
from tinykv.workspace import Workspace

from tinykv import install
from tests.clients.arena import Arena, add_programs_flag, find_programs
from tests.harness import temporary_folder

KINDS = ("optimistic", "pessimistic", "fair")
HEADER = "kind         commits/s  ratio   p50 ms  slowest ms  commits of a client"
ROW = (
    "{kind:<11}  {ops_per_second:9.0f}  {ratio:5.2f}  {p50_ms:7.1f}  {slowest_ms:10.0f}"
    "  {commits_min} to {commits_max}"
)
TARGET_RATIO = 2

# The results of each kind.
Round = dict[str, dict[str, float]]


def parse(words: Sequence[str]) -> argparse.Namespace:
    """Parses the flags."""
    parser = Parser(
        prog="./tinykv bench contention",
        description="Moves money between a few accounts with client-go, on the default cluster.",
    )
    for flag, default, low, high, text in (
        ("--clients", 64, 1, 256, "transactions in flight"),
        ("--accounts", 8, 2, 100_000, "number of accounts"),
        ("--seconds", 4, 1, 30, "duration of each kind in a round"),
        ("--rounds", 3, 1, 100, "number of rounds"),
    ):
        number, explained = whole_number(flag, low, high), f"{text} (default: {default})"
        parser.add_argument(flag, type=number, default=default, metavar="N", help=explained)
    parser.add_argument("--json", type=Path, metavar="FILE", help="also write the rows to FILE")
    add_programs_flag(parser)
    return parser.parse(words)


def bench(workspace: Workspace, words: Sequence[str]) -> int:
    """Runs the benchmark with the flags in `words`."""
    options = parse(words)
    programs = find_programs(workspace, options.programs)
    try:
        with Step("installing client-go"):
            program = install.go(workspace, "go")
    except install.Unavailable as reason:
        raise Failure(f"client-go cannot be installed: {reason}") from None
    sizes = options.clients, options.accounts, options.seconds
    with contextlib.ExitStack() as stack, Step("measuring"):
        arena = Arena(programs, "txn", temporary_folder(workspace.state, stack), stack)
        driver = arena.connect(program)
        rounds = [
            {kind: json.loads(driver("contend", kind, *sizes)[0]) for kind in KINDS}
            for _ in range(options.rounds)
        ]
    if not all(one["optimistic"]["ops_per_second"] for one in rounds):
        raise Failure("no optimistic transaction has committed in time; raise --seconds")
    rows = [summary(kind, rounds) for kind in KINDS]
    say("\n".join([HEADER, *map(ROW.format_map, rows), *map(target_line, rows[1:])]))
    if options.json:
        write_atomically(options.json, json.dumps({"rows": rows}, indent=2) + "\n")
    return 0


def target_line(row: dict[str, Any]) -> str:
    """Returns whether a row of pessimistic transactions meets the target."""
    verdict = "met" if row["ratio"] >= TARGET_RATIO else "MISSED"
    return f"{row['kind']}: at least {TARGET_RATIO} times the optimistic rate: {verdict}"


def summary(kind: str, rounds: Sequence[Round]) -> dict[str, Any]:
    """Returns the medians and the extremes of all rounds."""
    values = {name: [one[kind][name] for one in rounds] for name in rounds[0][kind]}
    ratios = [one[kind]["ops_per_second"] / one["optimistic"]["ops_per_second"] for one in rounds]
    return {
        "kind": kind,
        "ops_per_second": statistics.median(values["ops_per_second"]),
        "ratio": statistics.median(ratios),
        "p50_ms": statistics.median(values["p50_ms"]),
        "slowest_ms": max(values["slowest_ms"]),
        "commits_min": min(values["commits_min"]),
        "commits_max": max(values["commits_max"]),
    }
