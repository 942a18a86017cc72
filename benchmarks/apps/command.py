"""Parses the flags of ./tinykv bench apps, finds the programs, and runs each network."""

import argparse
import shutil
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path

from tinykv.console import Failure, UsageError, say
from tinykv.flags import Parser, whole_number
from tinykv.process import capture
from tinykv.workspace import Workspace

from tests.harness import CTL, PROGRAMS, checked_folder, find_programs
from ..flags import names, parse_with_shared_flags, write_json
from . import delay, peers, report, syncs
from .job import ALL_PROGRAMS, GENERATOR, OLDER, PEERS, ROWS, SLOW_SYNC_ROWS, Job, Result
from .rounds import PRECISION, ROUNDS_MAX, ROUNDS_MIN

NUMBERS = (
    ("--seconds", 2, 1, 30, "duration of a round"),
    ("--clients-max", 2048, 1, 8192, "the highest concurrency"),
    ("--keys", 100_000, 1000, 10_000_000, "number of rows, or of raw keys"),
    ("--warehouses", 16, 1, 1000, "warehouses of orders, except in orders-64"),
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
        epilog=f"rows:\n{rows}\n\nThe peers' programs are postgres and etcd in PATH. Debian and "
        "conda-forge have\nthe package postgresql; etcd is built if it is missing.",
    )
    add = parser.add_argument
    add("--only", type=names("--only", ROWS), default=list(ROWS), metavar="ROWS", help="see below")
    text = f"peers, which must exist, or none (default: those of {','.join(PEERS)} that do)"
    add("--against", type=names("--against", [*PEERS, "none"]), metavar="NAMES", help=text)
    text = f"also measure the {', '.join(PROGRAMS)} in DIR; with that build's "
    text += f"client library if DIR has its {GENERATOR}, and otherwise with ours"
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
    """Runs the benchmark. Inconsistent data fails it."""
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
    peers.allow_many_sockets()
    runs: dict[int, tuple[float, list[Result]]] = {}
    try:
        for delay_ms in wanted:
            runs[delay_ms] = delay.measure(job, workspace.state, delay_ms)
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
    compared = {other for name in options.only for other in ROWS[name].against}
    others, older_generator = {}, None
    if options.older:
        others[OLDER] = older = checked_folder("--older", options.older, PROGRAMS)
        older_generator = older / GENERATOR if (older / GENERATOR).is_file() else None
        library = "its own" if older_generator else "our"
        note(notes, f"{OLDER}: {version(older / CTL)}, with {library} client library")
    for peer in (peer for peer in PEERS if peer in compared and peer in (options.against or PEERS)):
        try:
            others[peer] = peers.find(peer)
            note(notes, f"{peer}: {version(others[peer])}")
        except Failure as failure:
            if options.against:
                raise
            note(notes, f"skipped {peer}: {failure}")
    programs = find_programs(workspace, options.programs, ALL_PROGRAMS)
    note(notes, f"tinykv: {version(programs / CTL)}")
    rows = options.only
    slow = [name for name in rows if name in SLOW_SYNC_ROWS]
    if slow and not shutil.which(syncs.COMPILER):
        note(notes, f"skipped {', '.join(slow)}: PATH has no {syncs.COMPILER}")
        rows = [name for name in rows if name not in slow]
    if not rows:
        raise Failure("no row can be measured")
    sizes = {flag[2:].replace("-", "_") for flag, *_ in NUMBERS}
    numbers = {name: getattr(options, name) for name in (*sizes, "rounds", "concurrency")}
    job = Job(rows, programs / GENERATOR, programs, others, **numbers)
    return replace(job, older_generator=older_generator)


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
    write_json(file, rows=lines, notes=notes)
