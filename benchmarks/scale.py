"""./tinykv bench scale: measures the default cluster while its data grows."""

import argparse
import contextlib
import itertools
import random
import time
from collections.abc import Sequence
from dataclasses import asdict, dataclass
from pathlib import Path

from tinykv.console import Failure, say
from tinykv.flags import Parser
from tinykv.workspace import Workspace

from tests.harness import PROGRAMS, find_programs, temporary_folder
from . import usage
from .flags import parse_with_shared_flags, write_json
from .loading import KEY_BYTES, TEXT_BYTES, Client, new_cluster, write_records

RECORD_BYTES = KEY_BYTES + 2 * TEXT_BYTES
READS = 1000  # after each load
ENGINE_THREADS = "engine"  # These threads flush and compact.


@dataclass(frozen=True)
class Load:
    """The measurement of one load, and of the reads after it."""

    records_per_second: float
    written_per_byte: float  # the mean of the stores
    store_seconds: float  # processor time of all stores
    engine_seconds: float  # the part of it for flushes and compactions
    read_p50_ms: float
    read_p99_ms: float
    peak_bytes: int  # of the largest store, since its start
    regions: int = 0  # after the load


def parse(words: Sequence[str]) -> argparse.Namespace:
    """Parses the flags of ./tinykv bench scale."""
    parser = Parser(
        prog="./tinykv bench scale",
        description="Loads a scheduler and three stores again and again.",
    )
    parser.add_argument("--memory", metavar="SIZE", help="memory_bytes of the stores, as 400MiB")
    numbers = (
        ("--records", 1_000_000, READS, 100_000_000, "records of each load"),
        ("--loads", 10, 1, 1000, "number of loads"),
    )
    return parse_with_shared_flags(parser, numbers, words)


def bench(workspace: Workspace, words: Sequence[str]) -> int:
    """Runs the benchmark, and prints the results."""
    options = parse(words)
    programs = find_programs(workspace, options.programs, PROGRAMS)
    flags = ["--memory-bytes", options.memory] if options.memory else []
    with contextlib.ExitStack() as stack:
        folder = temporary_folder(workspace.state, stack)
        loads = measure_loads(programs, folder, flags, options.loads, options.records)
    say(loads_text(loads))
    write_json(options.json, rows=list(map(asdict, loads)))
    return 0


def measure_loads(
    programs: Path, folder: Path, flags: Sequence[str], count: int, records: int
) -> list[Load]:
    """Loads `count` files into a new cluster, whose stores have `flags`."""
    files = [folder / f"records-{number}.tsv" for number in range(count)]
    # Do this first, or the stores could catch up between the loads.
    for seed, file in enumerate(files, 1):
        write_records(file, records, seed)
    with new_cluster(programs, folder / "loads", flags) as client:
        return [measure_load(client, files[: number + 1], records) for number in range(count)]


def measure_load(client: Client, files: Sequence[Path], records: int) -> Load:
    """Loads the last file, and reads records of all of them."""
    written = sum(map(usage.bytes_written, client.stores))
    before = usage.thread_seconds(client.stores)
    row = client.measure(f"load {len(files)}", records, "load", "--format", "dump", files[-1])
    latencies = sorted(read_latencies(client, files))
    written = sum(map(usage.bytes_written, client.stores)) - written
    after = usage.thread_seconds(client.stores)
    return Load(
        records_per_second=row.rate,
        written_per_byte=written / len(client.stores) / (records * RECORD_BYTES),
        store_seconds=sum(after.values()) - sum(before.values()),
        engine_seconds=after[ENGINE_THREADS] - before[ENGINE_THREADS],
        read_p50_ms=1000 * latencies[len(latencies) // 2],
        read_p99_ms=1000 * latencies[len(latencies) * 99 // 100],
        peak_bytes=max(map(usage.peak_memory_bytes, client.stores)),
        regions=len(client.ctl.regions()),
    )


def read_latencies(client: Client, files: Sequence[Path]) -> list[float]:
    """Reads random records one after the other in one transaction, and checks their values."""
    generator = random.Random(len(files))
    line_bytes = RECORD_BYTES + 2
    latencies = []
    with client.ctl.spawn("txn", text=False, stderr=None) as child:
        commands, answers = child.stdin, child.stdout
        assert commands is not None and answers is not None
        commands.write(b"begin\n")
        commands.flush()
        answers.readline()
        for file in itertools.islice(itertools.cycle(files), READS):
            with file.open("rb") as lines:
                lines.seek(generator.randrange(0, file.stat().st_size, line_bytes))
                key, value = lines.readline().split()
            begin = time.monotonic()
            commands.write(b"get %s\n" % key)
            commands.flush()
            if answers.readline().strip() != value:
                raise Failure(f"the key {key.decode()} does not have the value that was loaded")
            latencies.append(time.monotonic() - begin)
    return latencies


def loads_text(loads: Sequence[Load]) -> str:
    """Returns a table of the loads, and compares them with the first."""
    lines = ["load  records/s  written/loaded  read p50 ms  read p99 ms  peak MiB  regions"]
    lines[0] += "  stores' s  compactions' s"
    lines += [
        f"{number:4} {load.records_per_second:10,.0f} {load.written_per_byte:15.1f} "
        f"{load.read_p50_ms:12.2f} {load.read_p99_ms:12.2f} {load.peak_bytes / 2**20:9.0f} "
        f"{load.regions:8} {load.store_seconds:10.1f} {load.engine_seconds:15.1f}"
        for number, load in enumerate(loads, 1)
    ]
    rate = loads[-1].records_per_second / loads[0].records_per_second
    slowest = min(load.records_per_second for load in loads) / loads[0].records_per_second
    written = loads[-1].written_per_byte
    seconds = sum(load.store_seconds for load in loads)
    lines += [
        f"the last load has {rate:.2f} of the rate of the first",
        f"a store writes {written:.1f} bytes for each of its bytes",
        f"flushes and compactions take {sum(load.engine_seconds for load in loads):.0f} of the "
        f"stores' {seconds:.0f} processor seconds",
        f"the slowest load has {slowest:.2f} of the rate of the first",
    ]
    return "\n".join(lines)
