"""./tinykv bench idle: measures what idle regions cost, and how fast they recover from crashes."""

from __future__ import annotations

import argparse
import contextlib
import json
import time
from collections.abc import Sequence
from dataclasses import asdict, dataclass
from pathlib import Path

from tinykv.console import Failure, Step, say
from tinykv.files import write_atomically
from tinykv.flags import Parser, whole_number
from tinykv.process import capture, memory_bytes, processor_seconds

from tests.harness import Cluster, pids_of, temporary_folder, wait_for
from .cluster import Programs

# Each request for /status takes time from the store that it measures, so do not ask too often.
POLL_SECONDS = 0.1


@dataclass(frozen=True)
class Row:
    """A result and its target."""

    measurement: str
    value: float
    target: float  # The value must not be greater.

    def __str__(self) -> str:
        verdict = "met" if self.value <= self.target else "MISSED"
        return f"{self.measurement:<48} {self.value:7.3g}  at most {self.target:g}: {verdict}"


class Stores(Cluster):
    """The stores of a new cluster. `stack` ends them."""

    def wait_for_leaders(self, regions: int) -> list[int]:
        """Waits until each store knows a leader of each region. Returns how many each one leads."""

        def find() -> list[int]:
            stores = [store.report().get("store", {}) for store in self.stores if store.pid]
            led = [store.get("regions_led", 0) for store in stores]
            counts = {(s.get("regions"), s.get("regions_without_leader")) for s in stores}
            return led if sum(led) == regions and counts == {(regions, 0)} else []

        return wait_for(f"all {regions} regions have a leader", find, poll_seconds=POLL_SECONDS)

    def usage(self, seconds: float) -> tuple[float, float]:
        """Returns the processors that all stores use when idle, and the largest memory in bytes."""
        pids = pids_of(self.stores)
        time.sleep(seconds)  # The regions compact their logs and fall asleep.
        begin, before = time.monotonic(), sum(map(processor_seconds, pids))
        time.sleep(seconds)
        used = sum(map(processor_seconds, pids)) - before
        return used / (time.monotonic() - begin), max(map(memory_bytes, pids))

    def kill_leader(self, regions: int) -> float:
        """Kills the store that leads the most regions. Returns the seconds until others lead."""
        led = self.wait_for_leaders(regions)
        begin = time.monotonic()
        self.stores[led.index(max(led))].kill()
        self.wait_for_leaders(regions)
        return time.monotonic() - begin

    def restart(self, regions: int) -> float:
        """Kills and starts all stores. Returns the seconds until all regions have a leader."""
        for store in self.stores:
            store.kill()
        begin = time.monotonic()
        self.start(*self.stores)
        self.wait_for_leaders(regions)
        return time.monotonic() - begin


def parse(words: Sequence[str]) -> argparse.Namespace:
    """Parses the flags of ./tinykv bench idle."""
    parser = Parser(
        prog="./tinykv bench idle",
        description="Measures idle regions on three stores. The targets are for 10,000 regions.",
    )
    for flag, low, default, high, text in (
        ("--regions", 2, 10_000, 100_000, "number of regions"),
        ("--seconds", 1, 20, 3600, "duration of an idle measurement, and of the pause before it"),
    ):
        kind = whole_number(flag, low, high)
        text = f"{text} (default: {default})"
        parser.add_argument(flag, type=kind, default=default, metavar="N", help=text)
    parser.add_argument("--json", type=Path, metavar="FILE", help="also write the rows to FILE")
    return parser.parse(words)


def bench(state: Path, programs: Programs, options: argparse.Namespace) -> int:
    """Runs the benchmark in a temporary folder below `state`, and prints the results."""
    with contextlib.ExitStack() as stack:
        stores = Stores(programs.server.parent, temporary_folder(state, stack), stack)
        stores.start_static(programs.server.name)
        rows = measure(stores, programs.bench, options.regions, options.seconds)
    for row in rows:
        say(str(row))
    if options.json:
        content = {"rows": [asdict(row) for row in rows]}
        write_atomically(options.json, json.dumps(content, indent=2) + "\n")
    return 0


def measure(stores: Stores, splitter: Path, regions: int, seconds: float) -> list[Row]:
    """Splits the first region, and measures the stores before and after this."""
    with Step("measuring one region") as step:
        stores.wait_for_leaders(1)
        processors, memory_before = stores.usage(seconds)
        step.result(f"{processors:.3f} processors, {memory_before / 1e6:.0f} MB on a store")
    with Step(f"splitting it into {regions:,} regions"):
        words = ["split", "--addresses", stores.addresses(), "--regions", str(regions)]
        status, output = capture([splitter, *words])
        if status != 0:
            raise Failure("the region cannot be split", output)
        stores.wait_for_leaders(regions)
    with Step(f"measuring {regions:,} regions") as step:
        processors, memory = stores.usage(seconds)
        step.result(f"{processors:.3f} processors, {memory / 1e6:.0f} MB on a store")
    with Step("killing a store, and then restarting all"):
        failover, restart = stores.kill_leader(regions), stores.restart(regions)
    kilobytes = (memory - memory_before) / 1e3 / (regions - 1)
    return [
        Row("processors of all three stores", processors, 0.1),
        Row("KB of memory per region on a store", kilobytes, 20),
        Row("seconds without a leader if a store is killed", failover, 3),
        Row("seconds without a leader if all stores restart", restart, 10),
    ]
