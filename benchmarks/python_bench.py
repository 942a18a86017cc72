"""./tinykv bench python: compares our client for Python with psycopg."""

import argparse
import contextlib
import statistics
from collections.abc import Sequence
from pathlib import Path
from typing import Any, NamedTuple

from tinykv import install
from tinykv.console import Failure, Step, say
from tinykv.flags import Parser
from tinykv.process import output_of
from tinykv.workspace import Workspace

from tests.clients import own_client
from tests.clients.arena import Arena
from tests.harness import PROGRAMS, find_programs, temporary_folder
from .apps import peers
from .apps.job import POSTGRES
from .flags import parse_with_shared_flags, write_json

SCRIPT = Path(__file__).with_name("python_workload.py")
PSYCOPG = "psycopg"
PSYCOPG_REQUIREMENT = "psycopg[binary]==3.3.11"
IN_FLIGHT_MAX = 30
WORKLOADS = [
    (kind, mode, in_flight)
    for kind in ("increment", "read")
    for mode, in_flight in (("threads", 1), ("threads", IN_FLIGHT_MAX), ("tasks", IN_FLIGHT_MAX))
]
HEADER = (
    "                      processor time of the client, µs            transactions/s\n"
    "workload              ours  psycopg  psycopg / ours (quartiles)    ours  psycopg"
)
ROW = (
    "{workload:<20} {processor_us:5.0f}  {peer_processor_us:7.0f}"
    "  {ratio:12.2f} ({ratio_p25:4.2f} - {ratio_p75:4.2f})"
    "  {ops_per_second:6.0f}  {peer_ops_per_second:7.0f}"
)

Row = dict[str, Any]


class Cost(NamedTuple):
    """The result of one client in one round."""

    ops_per_second: float
    processor_us: float


def parse(words: Sequence[str]) -> argparse.Namespace:
    """Parses the flags."""
    parser = Parser(
        prog="./tinykv bench python",
        description=f"Runs small transactions in turn with our client on the default cluster, and "
        f"with {PSYCOPG} on three servers of PostgreSQL. A row has the medians of all rounds.",
    )
    numbers = (
        ("--seconds", 2, 1, 60, "duration of each workload and client in a round"),
        ("--rounds", 3, 1, 100, "number of rounds"),
    )
    return parse_with_shared_flags(parser, numbers, words)


def bench(workspace: Workspace, words: Sequence[str]) -> int:
    """Runs the benchmark with the flags in `words`."""
    options = parse(words)
    programs = find_programs(workspace, options.programs, PROGRAMS)
    try:
        rows = compare(workspace, programs, options)
    except install.Unavailable as reason:
        raise Failure(f"the clients cannot be installed: {reason}") from None
    say("\n".join([HEADER, *map(ROW.format_map, rows)]))
    write_json(options.json, rows=rows)
    return 0


def compare(workspace: Workspace, programs: Path, options: argparse.Namespace) -> list[Row]:
    """Measures both clients in turn, and returns a row for each workload."""
    server = peers.find(POSTGRES)
    with Step("installing the clients"):
        libraries = [*own_client.NEWEST_LIBRARIES, PSYCOPG_REQUIREMENT]
        python = own_client.installed(workspace, PSYCOPG, libraries)
    with contextlib.ExitStack() as stack, Step("measuring"):
        folder = temporary_folder(workspace.state, stack)
        addresses = {
            own_client.NAME: Arena(programs, "txn", folder, stack).address,
            PSYCOPG: peers.start(POSTGRES, server, folder, stack, IN_FLIGHT_MAX).addresses[0],
        }

        def measure(client: str, *workload: object) -> Cost:
            words = map(str, (client, addresses[client], *workload, options.seconds))
            return Cost(*map(float, output_of([python, SCRIPT, *words]).splitlines()[-1].split()))

        rows = []
        for workload in WORKLOADS:
            rounds = [
                [measure(client, *workload) for client in addresses] for _ in range(options.rounds)
            ]
            rows.append(summary("{}-{}-{}".format(*workload), rounds))
    return rows


def summary(workload: str, rounds: Sequence[Sequence[Cost]]) -> Row:
    """Returns the medians of rounds, which each have our cost and that of the peer."""
    ratios = [peer.processor_us / own.processor_us for own, peer in rounds]
    quartiles = statistics.quantiles(ratios, method="inclusive") if len(ratios) > 1 else ratios * 3
    return {
        "workload": workload,
        "processor_us": statistics.median(own.processor_us for own, _ in rounds),
        "peer_processor_us": statistics.median(peer.processor_us for _, peer in rounds),
        **dict(zip(("ratio_p25", "ratio", "ratio_p75"), quartiles, strict=True)),
        "ops_per_second": statistics.median(own.ops_per_second for own, _ in rounds),
        "peer_ops_per_second": statistics.median(peer.ops_per_second for _, peer in rounds),
    }
