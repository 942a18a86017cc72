"""./tinykv bench restore: compares backup and restore with load; measures a continuous backup."""

import argparse
import contextlib
from collections.abc import Sequence
from dataclasses import asdict
from pathlib import Path

from tinykv.console import Failure, say
from tinykv.flags import Parser
from tinykv.workspace import Workspace

from tests.harness import PROGRAMS, find_programs, temporary_folder
from . import continuous
from .apps.job import GENERATOR
from .flags import parse_with_shared_flags, write_json
from .loading import Row, new_cluster, write_records


def parse(words: Sequence[str]) -> argparse.Namespace:
    """Parses the flags of ./tinykv bench restore."""
    parser = Parser(
        prog="./tinykv bench restore",
        description="Measures load, backup and restore with a scheduler and three stores. "
        "Then measures a continuous backup.",
    )
    parser.add_argument("--only", choices=("full", "continuous"), help="measure only these backups")
    numbers = (
        ("--records", 1_000_000, 100, 1_000_000_000, "number of records"),
        ("--regions", 1000, 1, 100_000, "number of mostly idle regions that the backup follows"),
        ("--rounds", 5, 1, 100, "rounds of the load rows, with and without the backup"),
        ("--seconds", 10, 1, 3600, "duration of a round"),
    )
    return parse_with_shared_flags(parser, numbers, words)


def bench(workspace: Workspace, words: Sequence[str]) -> int:
    """Runs the benchmark, and prints the results."""
    options = parse(words)
    needed = PROGRAMS if options.only == "full" else (*PROGRAMS, GENERATOR)
    programs = find_programs(workspace, options.programs, needed)
    rows, followed = [], []
    with contextlib.ExitStack() as stack:
        folder = temporary_folder(workspace.state, stack)
        if options.only != "continuous":
            rows = measure(programs, folder, options.records)
        if options.only != "full":
            followed = continuous.measure(programs, folder, options)
    if rows:
        print_rows(rows)
    for row in followed:
        say(str(row))
    write_json(options.json, rows=list(map(asdict, rows)), continuous=list(map(asdict, followed)))
    return 0


def print_rows(rows: Sequence[Row]) -> None:
    """Prints the results of measure()."""
    load = rows[0]
    say(f"{'':<22} {'seconds':>8} {'records/s':>11} {'times load':>11} {'peak memory':>12}")
    for row in rows:
        say(
            f"{row.command:<22} {row.seconds:8.1f} {row.rate:11,.0f} {row.rate / load.rate:11.1f} "
            f"{row.peak_bytes / 1e6:9.0f} MB"
        )
    say("the restored data is equal")


def measure(programs: Path, folder: Path, records: int) -> list[Row]:
    """Loads a cluster and backs it up. Adds 1 % and backs that up. Restores both backups."""
    file, full, more = folder / "records.tsv", folder / "full", folder / "more"
    added = records // 100
    total = records + added
    write_records(file, records, seed=1)
    with new_cluster(programs, folder / "source") as client:
        rows = [client.measure("load", records, "load", "--format", "dump", file)]
        rows.append(client.measure("backup", records, "backup", "--to", full))
        first = client.digest()
        write_records(file, added, seed=2)
        client.measure("adding 1 %", added, "load", "--format", "dump", file)
        rows.append(
            client.measure("incremental backup", total, "backup", "--to", more, "--base", full)
        )
        second = client.digest()
    for name, count, backup, digest in (
        ("restore", records, full, first),
        ("restore of both", total, more, second),
    ):
        with new_cluster(programs, folder / "target") as client:
            rows.append(client.measure(name, count, "restore", backup))
            if client.digest() != digest:
                raise Failure(f"after the {name}, the data differs from the original")
    return rows
