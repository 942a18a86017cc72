"""./tinykv bench ycsb: measures go-ycsb's workloads A to F."""

import contextlib
import json
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

from tinykv.console import Failure, Step, say
from tinykv.files import write_atomically
from tinykv.flags import Parser, whole_number
from tinykv.workspace import Workspace

from tinykv import install
from tests.clients.arena import STAGES, Arena, add_programs_flag, find_programs
from tests.clients.ycsb import WORKLOADS, Table, without_errors
from tests.harness import temporary_folder

ROW = (
    "{mode:<4}  {workload:<8}  {ops_per_second:12.0f}  {p50_ms:8.1f}  {p99_ms:8.1f}  {conflicts:9}"
)


def bench(workspace: Workspace, words: Sequence[str]) -> int:
    """Runs ./tinykv bench ycsb with the flags in `words`."""
    parser = Parser(
        prog="./tinykv bench ycsb",
        description="Runs go-ycsb's workloads A to F on new clusters of three stores.",
    )
    for flag, default, high, text in (
        ("--records", 50_000, 10**9, "rows of 1 KB to load"),
        ("--threads", 64, 10_000, "operations in flight"),
        ("--connections", 4, 128, "connections to each store"),
        ("--seconds", 10, 86_400, "duration of each workload"),
    ):
        kind = whole_number(flag, 1, high)
        text = f"{text} (default: {default})"
        parser.add_argument(flag, type=kind, default=default, metavar="N", help=text)
    parser.add_argument("--mode", choices=STAGES, help="only raw requests, or only transactions")
    parser.add_argument("--json", type=Path, metavar="FILE", help="also write the rows to FILE")
    add_programs_flag(parser)
    options = parser.parse(words)
    if options.records <= options.threads:
        parser.error("--records must be greater than --threads")
    programs = find_programs(workspace, options.programs)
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
    if options.json:
        write_atomically(options.json, json.dumps({"rows": rows}, indent=2) + "\n")
    return 0


def measure(mode: str, table: Table, seconds: int) -> Iterator[dict[str, Any]]:
    """Loads the table and runs the workloads. Yields a row of results for each."""
    for name in ("load", *WORKLOADS):
        result = table.load() if name == "load" else table.run(WORKLOADS[name], seconds=seconds)
        without_errors(f"{mode} {name}", result)
        rate = result["succeeded"] / result["seconds"]
        figures = {key: result[key] for key in ("succeeded", "conflicts", "p50_ms", "p99_ms")}
        yield {"mode": mode, "workload": name, "ops_per_second": rate, **figures}
