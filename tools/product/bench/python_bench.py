"""./tinykv bench python: compares our client for Python with tikv-client from PyPI."""

from __future__ import annotations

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
from tinykv.process import output_of
from tinykv.workspace import Workspace

from .. import install
from ..clients import own_client
from ..clients.arena import Arena, add_programs_flag, find_programs
from ..harness import temporary_folder

PEER = "tikv-client"

# One transaction in flight uses the blocking calls of a client. More use asyncio.
WORKLOADS = [(kind, in_flight) for kind in ("increment", "read") for in_flight in (1, 64)]

LARGE_KEYS = 400_000
LARGE_SECONDS_MAX = 60

HEADER = f"workload      {own_client.NAME}/s  {PEER}/s  ratio  at least 1"
ROW = "{workload:<12}  {ops_per_second:15.0f}  {peer_ops_per_second:13.0f}  {ratio:5.2f}  {verdict}"


def parse(words: Sequence[str]) -> argparse.Namespace:
    """Parses the flags."""
    parser = Parser(
        prog="./tinykv bench python",
        description=f"Runs small transactions with both clients in turn on the default cluster, "
        f"and then one with {LARGE_KEYS:,} keys. A row has the medians of all rounds.",
    )
    for flag, default, high, text in (
        ("--seconds", 2, 60, "duration of each workload and client in a round"),
        ("--rounds", 3, 100, "number of rounds"),
    ):
        number, explained = whole_number(flag, 1, high), f"{text} (default: {default})"
        parser.add_argument(flag, type=number, default=default, metavar="N", help=explained)
    parser.add_argument("--json", type=Path, metavar="FILE", help="also write the rows to FILE")
    add_programs_flag(parser)
    return parser.parse(words)


def bench(workspace: Workspace, words: Sequence[str]) -> int:
    """Runs the benchmark with the flags in `words`."""
    options = parse(words)
    programs = find_programs(workspace, options.programs)
    try:
        with Step("installing the clients"):
            interpreters = {own_client.NAME: own_client.installed(workspace)}
            interpreters[PEER] = Path(install.python(workspace, PEER)[0])
    except install.Unavailable as reason:
        raise Failure(f"the clients cannot be installed: {reason}") from None
    script = install.sources(workspace, "python") / "measure.py"
    with contextlib.ExitStack() as stack, Step("measuring"):
        arena = Arena(programs, "txn", temporary_folder(workspace.state, stack), stack)

        def measure(client: str, *more: object) -> float:
            words = [client, arena.address, *map(str, more)]
            return float(output_of([interpreters[client], script, *words]).splitlines()[-1])

        rows = []
        for workload in WORKLOADS:
            rounds = [
                [measure(client, *workload, options.seconds) for client in interpreters]
                for _ in range(options.rounds)
            ]
            rows.append(summary("{}-{}".format(*workload), rounds))
        seconds = measure(own_client.NAME, "large", LARGE_KEYS)
    say("\n".join([HEADER, *map(ROW.format_map, rows)]))
    target = f"at most {LARGE_SECONDS_MAX} s: {verdict(seconds <= LARGE_SECONDS_MAX)}"
    say(f"one transaction of {LARGE_KEYS:,} keys took {seconds:.1f} s; {target}")
    if options.json:
        rows.append({"workload": "large", "keys": LARGE_KEYS, "seconds": seconds})
        write_atomically(options.json, json.dumps({"rows": rows}, indent=2) + "\n")
    return 0


def verdict(is_met: bool) -> str:
    return "met" if is_met else "MISSED"


def summary(workload: str, rounds: Sequence[Sequence[float]]) -> dict[str, Any]:
    """Returns the medians of rounds, which each have our rate and that of the peer."""
    ratio = statistics.median(own / peer for own, peer in rounds)
    return {
        "workload": workload,
        "ops_per_second": statistics.median(own for own, _ in rounds),
        "peer_ops_per_second": statistics.median(peer for _, peer in rounds),
        "ratio": ratio,
        "verdict": verdict(ratio >= 1),
    }
