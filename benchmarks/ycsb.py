"""./tinykv bench ycsb: measures go-ycsb's workloads A to F."""

import contextlib
from collections.abc import Iterator, Sequence
from typing import Any

from tinykv import install
from tinykv.console import Failure, Step, say
from tinykv.flags import Parser
from tinykv.workspace import Workspace

from tests.clients.arena import PROGRAMS, STAGES, Arena
from tests.clients.ycsb import WORKLOADS, Table, without_errors
from tests.harness import find_programs, temporary_folder
from .flags import parse_with_shared_flags, write_json

ROW = (
    "{mode:<4}  {workload:<8}  {ops_per_second:12.0f}  {p50_ms:8.1f}  {p99_ms:8.1f}  {conflicts:9}"
)


def bench(workspace: Workspace, words: Sequence[str]) -> int:
    """Runs ./tinykv bench ycsb with the flags in `words`."""
    parser = Parser(
        prog="./tinykv bench ycsb",
        description="Runs go-ycsb's workloads A to F on new clusters of three stores.",
    )
    parser.add_argument("--mode", choices=STAGES, help="only raw requests, or only transactions")
    numbers = (
        ("--records", 50_000, 1, 10**9, "rows of 1 KB to load"),
        ("--threads", 64, 1, 10_000, "operations in flight"),
        ("--connections", 4, 1, 128, "connections to each store"),
        ("--seconds", 10, 1, 86_400, "duration of each workload"),
    )
    options = parse_with_shared_flags(parser, numbers, words)
    if options.records <= options.threads:
        parser.error("--records must be greater than --threads")
    programs = find_programs(workspace, options.programs, PROGRAMS)
    try:
        with Step("installing go-ycsb"):
            program = install.go(workspace, "ycsb")
    except install.Unavailable as reason:
        raise Failure(f"go-ycsb cannot be installed: {reason}") from None

    say(f"{options.records} rows, {options.threads} threads, {options.seconds} s for each workload")
    say("mode  workload  operations/s    p50 ms    p99 ms  conflicts")
    rows = []
    for mode in [options.mode] if options.mode else STAGES:
        with contextlib.ExitStack() as stack:
            arena = Arena(programs, mode, temporary_folder(workspace.state, stack), stack)
            settings = f"threadcount={options.threads}", f"tikv.conncount={options.connections}"
            table = Table(arena.connect(program, *settings), options.records)
            for row in measure(mode, table, options.seconds):
                rows.append(row)
                say(ROW.format_map(row))
    write_json(options.json, rows=rows)
    return 0


def measure(mode: str, table: Table, seconds: int) -> Iterator[dict[str, Any]]:
    """Loads the table and runs the workloads. Yields a row of results for each."""
    for name in ("load", *WORKLOADS):
        result = table.load() if name == "load" else table.run(WORKLOADS[name], seconds=seconds)
        without_errors(f"{mode} {name}", result)
        rate = result["succeeded"] / result["seconds"]
        figures = {key: result[key] for key in ("succeeded", "conflicts", "p50_ms", "p99_ms")}
        yield {"mode": mode, "workload": name, "ops_per_second": rate, **figures}
