"""Parses the flags of ./tinykv bench apps, finds the programs, and runs each network."""

import argparse
import json
import shutil
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path

from tinykv.console import Failure, Step, UsageError, say
from tinykv.files import write_atomically
from tinykv.flags import Parser, whole_number
from tinykv.process import capture
from tinykv.workspace import Workspace

from tinykv import install
from tests.harness import CTL
from . import delay, peers, report, syncs
from .flags import (
    SERVERS,
    allow_many_sockets,
    build_programs,
    checked_folder,
    names,
    parse_with_shared_flags,
)
from .job import (
    CLIENT_ROWS,
    GENERATOR,
    MONGODB,
    OLDER,
    PEERS,
    REGION_ROWS,
    ROWS,
    SLOW_SYNC_ROWS,
    Job,
    Result,
)
from .rounds import PRECISION, ROUNDS_MAX, ROUNDS_MIN

NUMBERS = (
    ("--seconds", 2, 1, 30, "duration of a round"),
    ("--clients-max", 2048, 1, 8192, "the highest concurrency"),
    ("--keys", 100_000, 1000, 10_000_000, "size of the table of row, rows and scan"),
    ("--warehouses", 16, 1, 1000, "warehouses of orders, except in orders-64"),
    ("--records", 1_000_000, 1000, 100_000_000, "records of each of the loads"),
)


def delays(text: str) -> list[int]:
    """Parses the value of --delays."""
    return list(dict.fromkeys(map(whole_number("--delays", 0, 20), text.split(","))))


def parse(words: Sequence[str]) -> argparse.Namespace:
    """Parses the flags."""
    rows = "\n".join(f"  {name:26} {row.text}" for name, row in ROWS.items())
    parser = Parser(
        prog="./tinykv bench apps",
        description="Measures what applications do, next to other databases and an older TinyKV.",
        epilog=f"rows:\n{rows}\n\nThe loads run only with the first delay. The peers' programs are "
        "postgres, mongod and etcd\nin PATH. conda-forge has the packages postgresql and mongodb; "
        "etcd is built if it is missing.",
    )
    add = parser.add_argument
    add("--only", type=names("--only", ROWS), default=list(ROWS), metavar="ROWS", help="see below")
    text = f"peers, which must exist, or none (default: those of {','.join(PEERS)} that do)"
    add("--against", type=names("--against", [*PEERS, "none"]), metavar="NAMES", help=text)
    text = f"the older {', '.join(SERVERS)} for transfer and accounts; the targets are for "
    text += f"7bcb23e7. If DIR has its {GENERATOR}, too, the other rows also measure this build"
    add("--older", type=Path, metavar="DIR", help=text)
    text = "milliseconds between all processes, in each direction (default: 0,1)"
    add("--delays", type=delays, metavar="LIST", help=text)
    text = f"number of rounds (default: {ROUNDS_MIN} to {ROUNDS_MAX}, until the 95 %% interval of "
    text += f"each ratio is within {100 * PRECISION:.0f} %% of it)"
    add("--rounds", type=whole_number("--rounds", 1, 500), metavar="N", help=text)
    text = "use N clients instead of searching for the best concurrency"
    add("--concurrency", type=whole_number("--concurrency", 1, 8192), metavar="N", help=text)
    return parse_with_shared_flags(parser, NUMBERS, words)


def bench(workspace: Workspace, words: Sequence[str]) -> int:
    """Runs the benchmark. A missed target does not fail it, but inconsistent data does."""
    options = parse(words)
    if (options.concurrency or 0) > options.clients_max:
        raise UsageError(f"--concurrency must not exceed --clients-max {options.clients_max}")
    notes: list[str] = []
    wanted = options.delays or [0, 1]
    if any(wanted) and (obstacle := delay.obstacle()):
        if options.delays:
            raise Failure(f"--delays: {obstacle}")
        wanted = [0]
        note(notes, f"skipped the delay: {obstacle}")
    job = plan(workspace, options, notes)
    allow_many_sockets()
    runs: dict[int, tuple[float, list[Result]]] = {}
    try:
        for delay_ms in wanted:
            if job.rows:
                runs[delay_ms] = delay.measure(job, workspace.state, delay_ms)
            job = replace(job, rows=[name for name in job.rows if name != "loads"])
    finally:
        if runs:
            publish(runs, notes, options.json)
    return 0


def note(notes: list[str], text: str) -> None:
    """Prints a line now, and keeps it for the report."""
    say(text)
    notes.append(text)


def plan(workspace: Workspace, options: argparse.Namespace, notes: list[str]) -> Job:
    """Finds or builds all programs, and notes their versions."""
    compared = {other for name in options.only for other in ROWS[name].targets}
    others, older_generator = {}, None
    if options.older:
        others[OLDER] = checked_folder("--older", options.older, SERVERS)
        note(notes, f"{OLDER}: {version(others[OLDER] / CTL)}")
        older_generator = generator_of_older(others[OLDER], options.only, notes)
    elif OLDER in compared:
        note(notes, f"skipped {OLDER}: name its programs with --older")
    for peer in (peer for peer in PEERS if peer in compared and peer in (options.against or PEERS)):
        try:
            others[peer] = peers.find(peer)
            note(notes, f"{peer}: {version(others[peer])}")
        except Failure as failure:
            if options.against:
                raise
            note(notes, f"skipped {peer}: {failure}")
    if MONGODB in others and not peers.allows_processor_caches():
        note(notes, f"{MONGODB} may be slower than usual: it has no per-CPU caches on this kernel")
    programs = options.programs or build_programs(workspace)
    note(notes, f"tinykv: {version(programs / CTL)}")
    rows, client_go = possible_rows(options.only, programs / GENERATOR, notes), []
    if "accounts" in rows:
        try:
            with Step("installing client-go"):
                client_go = install.go(workspace, "go")
        except install.Unavailable as reason:
            note(notes, f"skipped accounts: client-go cannot be installed: {reason}")
            rows = [name for name in rows if name != "accounts"]
    if not rows:
        raise Failure("no row can be measured")
    sizes = {flag[2:].replace("-", "_") for flag, *_ in NUMBERS}
    numbers = {name: getattr(options, name) for name in (*sizes, "rounds", "concurrency")}
    job = Job(rows, programs / GENERATOR, programs, others, client_go, **numbers)
    return replace(job, older_generator=older_generator)


def generator_of_older(folder: Path, rows: list[str], notes: list[str]) -> Path | None:
    """Returns the generator with the older client library, or notes the rows that miss it."""
    generator = folder / GENERATOR
    if generator.is_file() and not is_old(generator):
        return generator
    if skipped := [name for name in rows if ROWS[name].workload]:
        note(notes, f"skipped {OLDER} in {', '.join(skipped)}: {folder} has no recent {GENERATOR}")
    return None


def is_old(generator: Path) -> bool:
    """Returns whether a generator lacks the workloads and commands of the newer rows."""
    return "--seed" not in capture([generator, "generate", "--help"])[1]


def possible_rows(rows: list[str], generator: Path, notes: list[str]) -> list[str]:
    """Leaves out the rows that need a newer generator or a missing compiler, and notes them."""
    newer = [*CLIENT_ROWS, *REGION_ROWS, *(name for name in ROWS if ROWS[name].locks)]
    for applies, affected, reason in (
        (is_old(generator), newer, f"this {GENERATOR} is too old"),
        (not shutil.which(syncs.COMPILER), list(SLOW_SYNC_ROWS), f"PATH has no {syncs.COMPILER}"),
    ):
        if applies and (skipped := [name for name in rows if name in affected]):
            note(notes, f"skipped {', '.join(skipped)}: {reason}")
            rows = [name for name in rows if name not in skipped]
    return rows


def version(program: Path) -> str:
    """Returns the line in which a program names its version."""
    return capture([program, "--version"])[1].partition("\n")[0]


def publish(
    runs: dict[int, tuple[float, list[Result]]], notes: list[str], file: Path | None
) -> None:
    """Prints the results of each delay, and writes them to `file`."""
    lines = []
    for delay_ms, (round_trip, results) in runs.items():
        say(f"\n{delay_ms} ms of delay; the measured round trip is {round_trip:.3f} ms")
        say("\n".join([report.table(results), *report.sync_times(results)]))
        for result in results:
            for text in report.details(result):
                say(text)
            lines += [{**line, "round_trip_ms": round_trip} for line in report.lines_of(result)]
    say("\n".join(["", report.LEGEND, *notes]))
    if file:
        write_atomically(file, json.dumps({"rows": lines, "notes": notes}, indent=2) + "\n")
