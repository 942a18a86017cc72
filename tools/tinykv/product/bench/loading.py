"""Starts the default cluster, and measures commands of tinykv-ctl with generated records."""

from __future__ import annotations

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
from dataclasses import dataclass, replace
from pathlib import Path

from ...cluster import scheduled
from ...cluster.group import Group
from ...console import Failure, Step
from ...process import capture, output_of
from .cluster import NODES, free_addresses, launch

CTL = "tinykv-ctl"
KEY_BYTES = 16
TEXT_BYTES = 100  # A value has this text twice.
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
    stores: Sequence[int] = ()  # their process ids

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

    def wait_until_settled(self) -> None:
        """Returns when a new cluster has all its copies and features."""
        deadline = time.monotonic() + WAIT_SECONDS_MAX
        # A note, too, has output: it says that the format level has not risen yet.
        while (answer := capture([*self.words, "--json", "doctor"])) != (0, ""):
            if time.monotonic() > deadline:
                raise Failure("the new cluster has a problem", answer[1])
            time.sleep(POLL_SECONDS)

    def count_regions(self) -> int:
        """Returns the number of regions."""
        lines = output_of([*self.words, "--json", "region", "list"]).splitlines()
        return sum(line.startswith("{") and "region" in json.loads(line) for line in lines)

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


def write_records(file: Path, count: int, seed: int) -> None:
    """Writes a dump with random keys, in random order."""
    generator = random.Random(seed)
    with Step(f"generating {count:,} records"), file.open("wb") as out:
        for _ in range(count):
            text = base64.b64encode(generator.randbytes((KEY_BYTES + TEXT_BYTES) * 3 // 4))
            out.write(b"%s\t%s\n" % (text[:KEY_BYTES], 2 * text[KEY_BYTES:]))


@contextlib.contextmanager
def new_cluster(server: Path, folder: Path, flags: Sequence[str] = ()) -> Iterator[Client]:
    """Runs a scheduler and three stores with `flags`, and then removes their data."""
    addresses = free_addresses(2 * NODES + 1 + scheduled.STATUS_PORT_OFFSET)
    group = Group("store", server, None, folder / "data", folder, addresses[0], addresses[NODES])
    scheduler, *stores = scheduled.plans(group, addresses[2 * NODES], 1, NODES)
    client = Client([server.with_name(CTL), "--address", ",".join(map(str, addresses[:NODES]))])
    with contextlib.ExitStack() as stack:
        with Step("starting a cluster") as step:
            launch([scheduler], stack)
            started = launch([replace(one, flags=[*one.flags, *flags]) for one in stores], stack)
            client.wait_until_settled()
            step.result(f"{NODES} stores have a copy")
        yield replace(client, stores=[child.pid for _, child, _ in started])
    shutil.rmtree(folder)
