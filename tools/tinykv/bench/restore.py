"""./tinykv bench restore: compares backup and restore with load, on the default cluster."""

from __future__ import annotations

import argparse
import base64
import contextlib
import hashlib
import json
import os
import random
import shutil
import subprocess
import time
from collections.abc import Iterator, Sequence
from dataclasses import asdict, dataclass
from pathlib import Path

from ..cluster import scheduled
from ..cluster.group import Group
from ..console import Failure, Step, say
from ..files import write_atomically
from ..flags import Parser, whole_number
from ..process import capture
from .cluster import NODES, free_addresses, launch, temporary_folder

CTL = "tinykv-ctl"
KEY_BYTES = 16
TEXT_BYTES = 100  # A value has this text twice.
TARGET_RATIO = 10
WAIT_SECONDS_MAX = 120.0
POLL_SECONDS = 0.5


@dataclass(frozen=True)
class Row:
    """The measurement of one command."""

    command: str
    records: int
    seconds: float
    peak_bytes: int  # of the memory of tinykv-ctl

    @property
    def rate(self) -> float:
        """The records per second."""
        return self.records / self.seconds


@dataclass(frozen=True)
class Client:
    """Runs tinykv-ctl for one cluster."""

    words: Sequence[str | Path]

    def measure(self, name: str, records: int, *words: str | Path) -> Row:
        """Runs a command, which must succeed without a note."""
        with Step(name) as step:
            begin = time.monotonic()
            # Compactions may stall the writes of a large load for longer than the default.
            command = [*self.words, "--deadline", "1m", "--json", *words]
            with subprocess.Popen(
                command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True
            ) as child:
                output = child.stdout.read() if child.stdout else ""
                _, status, usage = os.wait4(child.pid, 0)
            row = Row(name, records, time.monotonic() - begin, usage.ru_maxrss * 1024)
            if status != 0 or not output.startswith("{"):
                raise Failure(f"{name} has failed", output)
            step.result(f"{row.rate:,.0f} records/s")
        return row

    def digest(self) -> str:
        """Returns a hash of all keys and values."""
        digest = hashlib.sha256()
        with Step("reading all data") as step:
            with subprocess.Popen(
                [*self.words, "dump"], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL
            ) as child:
                while child.stdout and (block := child.stdout.read(1 << 20)):
                    digest.update(block)
            if child.returncode != 0:
                raise Failure("the data cannot be dumped")
            step.result(digest.hexdigest()[:16])
        return digest.hexdigest()


def parse(words: Sequence[str]) -> argparse.Namespace:
    """Parses the flags of ./tinykv bench restore."""
    parser = Parser(
        prog="./tinykv bench restore",
        description="Measures load, backup and restore with a scheduler and three stores. "
        "The target is for 10,000,000 records.",
    )
    parser.add_argument(
        "--records",
        type=whole_number("--records", 100, 1_000_000_000),
        default=1_000_000,
        metavar="N",
        help="number of records (default: 1000000)",
    )
    parser.add_argument("--json", type=Path, metavar="FILE", help="also write the rows to FILE")
    return parser.parse(words)


def bench(state: Path, server: Path, options: argparse.Namespace) -> int:
    """Runs the benchmark in a temporary folder below `state`, and prints the results."""
    with contextlib.ExitStack() as stack:
        rows = measure(server, temporary_folder(state, stack), options.records)
    load, _, _, restore, _ = rows
    say(f"{'':<22} {'seconds':>8} {'records/s':>11} {'times load':>11} {'peak memory':>12}")
    for row in rows:
        say(
            f"{row.command:<22} {row.seconds:8.1f} {row.rate:11,.0f} {row.rate / load.rate:11.1f} "
            f"{row.peak_bytes / 1e6:9.0f} MB"
        )
    verdict = "met" if restore.rate >= TARGET_RATIO * load.rate else "MISSED"
    say(f"the restored data is equal; restore at least {TARGET_RATIO} times load: {verdict}")
    if options.json:
        content = {"rows": [asdict(row) for row in rows]}
        write_atomically(options.json, json.dumps(content, indent=2) + "\n")
    return 0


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


def write_records(file: Path, count: int, seed: int) -> None:
    """Writes a dump with random keys, in random order."""
    generator = random.Random(seed)
    with Step(f"generating {count:,} records"), file.open("wb") as out:
        for _ in range(count):
            text = base64.b64encode(generator.randbytes((KEY_BYTES + TEXT_BYTES) * 3 // 4))
            out.write(b"%s\t%s\n" % (text[:KEY_BYTES], 2 * text[KEY_BYTES:]))


@contextlib.contextmanager
def new_cluster(server: Path, folder: Path) -> Iterator[Client]:
    """Runs a scheduler and three stores with the default settings, and then removes their data."""
    addresses = free_addresses(2 * NODES + 1 + scheduled.STATUS_PORT_OFFSET)
    group = Group("store", server, None, folder / "data", folder, addresses[0], addresses[NODES])
    scheduler, *stores = scheduled.plans(group, addresses[2 * NODES], 1, NODES)
    client = Client([server.with_name(CTL), "--address", ",".join(map(str, addresses[:NODES]))])
    with contextlib.ExitStack() as stack:
        with Step("starting a cluster") as step:
            launch([scheduler], stack)
            launch(stores, stack)
            deadline = time.monotonic() + WAIT_SECONDS_MAX
            # A note, too, has output: it says that the format level has not risen yet.
            while (answer := capture([*client.words, "--json", "doctor"])) != (0, ""):
                if time.monotonic() > deadline:
                    raise Failure("the new cluster has a problem", answer[1])
                time.sleep(POLL_SECONDS)
            step.result(f"{NODES} stores have a copy")
        yield client
    shutil.rmtree(folder)
