"""Starts the default cluster, and measures commands of tinykv-ctl with generated records."""

import base64
import contextlib
import hashlib
import os
import random
import shutil
import subprocess
import time
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

from tinykv.console import Failure, Step

from tests.harness import NODES, Cluster, Ctl, pids_of

KEY_BYTES = 16
TEXT_BYTES = 100  # A value has this text twice.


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
    """Measures the commands of one cluster."""

    ctl: Ctl
    stores: Sequence[int] = ()  # their process ids

    def measure(self, name: str, records: int, *words: str | Path) -> Row:
        """Runs a command, which must succeed without a note."""
        with Step(name) as step:
            begin = time.monotonic()
            # Compactions may stall the writes of a large load for longer than the default.
            flags = ("--deadline", "1m", "--json")
            with self.ctl.spawn(*flags, *words, stderr=subprocess.STDOUT) as child:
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
            with self.ctl.spawn("dump", text=False, stderr=subprocess.DEVNULL) as child:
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
def new_cluster(programs: Path, folder: Path, flags: Sequence[str] = ()) -> Iterator[Client]:
    """Runs a scheduler and three stores with `flags`, and then removes their data."""
    with contextlib.ExitStack() as stack:
        with Step("starting a cluster") as step:
            cluster = Cluster(programs, folder, stack)
            cluster.start_default(*flags)
            cluster.wait_until_settled()
            step.result(f"{NODES} stores have a copy")
        yield Client(cluster.ctl, pids_of(cluster.stores))
    shutil.rmtree(folder)
