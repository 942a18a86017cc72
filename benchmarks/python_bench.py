"""./tinykv bench python: compares our client for Python with tikv-client, or with psycopg."""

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

PEER = "tikv-client"

# One transaction in flight uses the blocking calls of a client. More use asyncio.
WORKLOADS = [(kind, in_flight) for kind in ("increment", "read") for in_flight in (1, 64)]

LARGE_KEYS = 400_000

HEADER = f"workload      {own_client.NAME}/s  {PEER}/s  ratio"
ROW = "{workload:<12}  {ops_per_second:15.0f}  {peer_ops_per_second:13.0f}  {ratio:5.2f}"

PSYCOPG = "psycopg"
PSYCOPG_REQUIREMENT = "psycopg[binary]==3.3.11"
IN_FLIGHT_MAX = 30
COSTED_WORKLOADS = [
    (kind, mode, in_flight)
    for kind in ("increment", "read")
    for mode, in_flight in (("threads", 1), ("threads", IN_FLIGHT_MAX), ("tasks", IN_FLIGHT_MAX))
]
COST_HEADER = (
    "                      processor time of the client, µs            transactions/s\n"
    "workload              ours  psycopg  psycopg / ours (quartiles)    ours  psycopg"
)
COST_ROW = (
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
        description=f"Runs small transactions with both clients in turn on the default cluster, "
        f"and then one with {LARGE_KEYS:,} keys. A row has the medians of all rounds.",
    )
    parser.add_argument(
        "--against",
        choices=[POSTGRES],
        help=f"instead, compare the processor time with that of {PSYCOPG} on three servers",
    )
    numbers = (
        ("--seconds", 2, 1, 60, "duration of each workload and client in a round"),
        ("--rounds", 3, 1, 100, "number of rounds"),
    )
    return parse_with_shared_flags(parser, numbers, words)


def bench(workspace: Workspace, words: Sequence[str]) -> int:
    """Runs the benchmark with the flags in `words`."""
    options = parse(words)
    compare = compare_costs if options.against else compare_rates
    try:
        rows = compare(workspace, find_programs(workspace, options.programs, PROGRAMS), options)
    except install.Unavailable as reason:
        raise Failure(f"the clients cannot be installed: {reason}") from None
    write_json(options.json, rows=rows)
    return 0


def compare_rates(workspace: Workspace, programs: Path, options: argparse.Namespace) -> list[Row]:
    """Prints our rates next to those of tikv-client, and returns the rows."""
    with Step("installing the clients"):
        interpreters = {own_client.NAME: own_client.installed(workspace)}
        interpreters[PEER] = Path(install.python(workspace, PEER)[0])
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
    say(f"one transaction of {LARGE_KEYS:,} keys took {seconds:.1f} s")
    return [*rows, {"workload": "large", "keys": LARGE_KEYS, "seconds": seconds}]


def compare_costs(workspace: Workspace, programs: Path, options: argparse.Namespace) -> list[Row]:
    """Prints our processor time next to that of psycopg, and returns the rows."""
    server = peers.find(POSTGRES)
    with Step("installing the clients"):
        libraries = [*own_client.NEWEST_LIBRARIES, PSYCOPG_REQUIREMENT]
        python = own_client.installed(workspace, PSYCOPG, libraries)
    script = install.sources(workspace, "python") / "processor_time.py"
    with contextlib.ExitStack() as stack, Step("measuring"):
        folder = temporary_folder(workspace.state, stack)
        addresses = {
            own_client.NAME: Arena(programs, "txn", folder, stack).address,
            PSYCOPG: peers.start(POSTGRES, server, folder, stack, IN_FLIGHT_MAX).addresses[0],
        }

        def measure(client: str, *workload: object) -> Cost:
            words = map(str, (client, addresses[client], *workload, options.seconds))
            return Cost(*map(float, output_of([python, script, *words]).splitlines()[-1].split()))

        rows = []
        for workload in COSTED_WORKLOADS:
            rounds = [
                [measure(client, *workload) for client in addresses] for _ in range(options.rounds)
            ]
            rows.append(cost_summary("{}-{}-{}".format(*workload), rounds))
    say("\n".join([COST_HEADER, *map(COST_ROW.format_map, rows)]))
    return rows


def summary(workload: str, rounds: Sequence[Sequence[float]]) -> Row:
    """Returns the medians of rounds, which each have our rate and that of the peer."""
    ratio = statistics.median(own / peer for own, peer in rounds)
    return {
        "workload": workload,
        "ops_per_second": statistics.median(own for own, _ in rounds),
        "peer_ops_per_second": statistics.median(peer for _, peer in rounds),
        "ratio": ratio,
    }


def cost_summary(workload: str, rounds: Sequence[Sequence[Cost]]) -> Row:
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
