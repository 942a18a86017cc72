"""./tinykv bench restore: compares backup and restore with load; measures a continuous backup."""

import argparse
import contextlib
import json
from collections.abc import Sequence
from dataclasses import asdict
from pathlib import Path

from tinykv.console import Failure, say
from tinykv.files import write_atomically
from tinykv.flags import Parser, whole_number

from tests.harness import temporary_folder
from . import continuous
from .loading import Row, new_cluster, write_records

TARGET_RATIO = 10


def parse(words: Sequence[str]) -> argparse.Namespace:
    """Parses the flags of ./tinykv bench restore."""
    parser = Parser(
        prog="./tinykv bench restore",
        description="Measures load, backup and restore with a scheduler and three stores. "
        "The target is for 10,000,000 records. Then measures a continuous backup.",
    )
    parser.add_argument(
        "--records",
        type=whole_number("--records", 100, 1_000_000_000),
        default=1_000_000,
        metavar="N",
        help="number of records (default: 1000000)",
    )
    for flag, default, high, text in (
        ("--regions", 1000, 100_000, "number of mostly idle regions that the backup follows"),
        ("--rounds", 5, 100, "rounds of the load rows, with and without the backup"),
        ("--seconds", 10, 3600, "duration of a round"),
    ):
        kind, text = whole_number(flag, 1, high), f"{text} (default: {default})"
        parser.add_argument(flag, type=kind, default=default, metavar="N", help=text)
    parser.add_argument("--only", choices=("full", "continuous"), help="measure only these backups")
    parser.add_argument("--json", type=Path, metavar="FILE", help="also write the rows to FILE")
    return parser.parse(words)


def bench(state: Path, server: Path, options: argparse.Namespace) -> int:
    """Runs the benchmark in a temporary folder below `state`, and prints the results."""
    rows, targets = [], []
    with contextlib.ExitStack() as stack:
        folder = temporary_folder(state, stack)
        if options.only != "continuous":
            rows = measure(server, folder, options.records)
        if options.only != "full":
            sizes = (options.records, options.regions, options.rounds, options.seconds)
            targets = continuous.measure(server.parent, folder, continuous.Sizes(*sizes))
    if rows:
        print_rows(rows)
    for target in targets:
        say(str(target))
    if options.json:
        content = {"rows": list(map(asdict, rows)), "continuous": list(map(asdict, targets))}
        write_atomically(options.json, json.dumps(content, indent=2) + "\n")
    return 0


def print_rows(rows: Sequence[Row]) -> None:
    """Prints the results of measure()."""
    load, _, _, restore, _ = rows
    say(f"{'':<22} {'seconds':>8} {'records/s':>11} {'times load':>11} {'peak memory':>12}")
    for row in rows:
        say(
            f"{row.command:<22} {row.seconds:8.1f} {row.rate:11,.0f} {row.rate / load.rate:11.1f} "
            f"{row.peak_bytes / 1e6:9.0f} MB"
        )
    verdict = "met" if restore.rate >= TARGET_RATIO * load.rate else "MISSED"
    say(f"the restored data is equal; restore at least {TARGET_RATIO} times load: {verdict}")


def measure(server: Path, folder: Path, records: int) -> list[Row]:
    """Loads a cluster and backs it up. Adds 1 % and backs that up. Restores both backups."""
    file, full, more = folder / "records.tsv", folder / "full", folder / "more"
    added = records // 100
    total = records + added
    write_records(file, records, seed=1)
    with new_cluster(server, folder / "source") as client:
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
        with new_cluster(server, folder / "target") as client:
            rows.append(client.measure(name, count, "restore", backup))
            if client.digest() != digest:
                raise Failure(f"after the {name}, the data differs from the original")
    return rows
