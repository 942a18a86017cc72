"""./tinykv bench overload: measures the rate against the number of clients, and under stress."""

import argparse
import time
from collections.abc import Mapping, Sequence
from contextlib import ExitStack
from dataclasses import dataclass, field, replace
from pathlib import Path

from tinykv.console import Failure, Step, say
from tinykv.flags import Parser
from tinykv.workspace import Workspace

from tests.harness import checked_folder, find_programs, temporary_folder
from ..flags import names, parse_with_shared_flags, write_json
from . import peers, stress
from .job import ALL_PROGRAMS, GENERATOR, OURS, POSTGRES, Job, Sample
from .rounds import default_cluster, under_load
from .subjects import Subject

WORKLOADS = {
    "inserts": "transactions that insert 100 rows",
    "rows": "transactions that read and write one row",
    "scans": "scans of 1,000 rows",
    "orders": "new orders and payments like TPC-C's, with many conflicts",
}
OLDER_LIBRARY = "older library"
LADDER = (1, 16, 64, 256, 1024)
FACTORS = (10, 50)
POSTGRES_CLIENTS_MAX = 1024  # Each client needs a process of the server.
# The rate is normal again when it has this share of the best one.
NORMAL_SHARE = 0.8
RECOVERY_SECONDS_MAX = 30


@dataclass
class Curve:
    """The measurements of one system, with a rising number of clients."""

    samples: list[Sample] = field(default_factory=list)
    best: Sample = Sample(0, 0)
    recovery_seconds: float | None = None
    error: str = ""  # ends the curve


def parse(words: Sequence[str]) -> argparse.Namespace:
    """Parses the flags."""
    lines = ["with the best number of clients, and with 10 and 50 times as many:"]
    lines += [f"  {key:8} {text}" for key, text in WORKLOADS.items()]
    lines += ["in each language, on slow servers:"]
    lines += [f"  {key:8} {text}" for key, text in stress.LOADS.items()]
    parser = Parser(
        prog="./tinykv bench overload",
        description="Gives a cluster more work than it can do.",
        epilog="\n".join(lines),
    )
    add = parser.add_argument
    known = [*WORKLOADS, *stress.LOADS]
    add("--only", type=names("--only", known), default=known, metavar="WORKLOADS", help="see below")
    languages, both = names("--languages", stress.LANGUAGES), ",".join(stress.LANGUAGES)
    add("--languages", type=languages, default=both, metavar="NAMES", help=f"(default: {both})")
    against = names("--against", [POSTGRES])
    add("--against", type=against, metavar=POSTGRES, help="also measure PostgreSQL")
    text = f"also put the load of DIR's {GENERATOR}, with its older library, on our servers"
    add("--older", type=Path, metavar="DIR", help=text)
    numbers = (
        ("--seconds", 10, 1, 60, "duration of a measurement under overload"),
        ("--clients-max", 60_000, 1, 60_000, "the highest number of clients"),
        ("--share", 20, 0, 6400, "percent of a processor for each slow server; 0 is no limit"),
        ("--connections", 1, 1, 1000, "Databases that the clients of the slow servers share"),
    )
    return parse_with_shared_flags(parser, numbers, words)


def bench(workspace: Workspace, words: Sequence[str]) -> int:
    """Runs the benchmark. Inconsistent data fails it."""
    options = parse(words)
    older = options.older and checked_folder("--older", options.older, [GENERATOR]) / GENERATOR
    others = {POSTGRES: peers.find(POSTGRES)} if options.against else {}
    programs = find_programs(workspace, options.programs, ALL_PROGRAMS)
    peers.allow_many_sockets()
    sizes = {"keys": 100_000, "warehouses": 16, "clients_max": options.clients_max}
    job = Job((), programs / GENERATOR, programs, others, options.seconds, 1, **sizes)
    jobs = {OURS: job, **dict.fromkeys(others, job)}
    if older:
        jobs[OLDER_LIBRARY] = replace(job, generator=older)
    rows = []
    for workload in filter(WORKLOADS.__contains__, options.only):
        curves = {name: measure(workspace, name, own, workload) for name, own in jobs.items()}
        say("\n".join(["", f"{workload}: {WORKLOADS[workload]}", *plot(curves), ""]))
        rows += [row for name, curve in curves.items() for row in rows_of(workload, name, curve)]
    figures = stress.measure(workspace, job, options)
    write_json(options.json, rows=rows + figures)
    return int(any("error" in row for row in figures))


def measure(workspace: Workspace, name: str, job: Job, workload: str) -> Curve:
    """Starts new servers, measures one curve, and checks the data."""
    curve = Curve()
    with ExitStack() as stack, Step(f"measuring {workload} of {name}"):
        folder = temporary_folder(workspace.state, stack)
        if name == POSTGRES:
            job = replace(job, clients_max=min(job.clients_max, POSTGRES_CLIENTS_MAX))
            servers = peers.start(name, job.others[name], folder, stack, job.clients_max)
            subject = Subject(job, name, servers, folder, stack)
        else:
            subject = under_load(job, default_cluster(job.programs, folder, stack), stack)
        try:
            subject.tolerate_refusals()
            subject.load(workload)
            climb(subject, job, workload, curve)
        except Failure as failure:
            if name == OURS:
                raise
            curve.error = str(failure)
        else:
            subject.check(workload)
    return curve


def climb(subject: Subject, job: Job, workload: str, curve: Curve) -> None:
    """Adds the samples of the ladder and of the overloads to `curve`."""
    for clients in sorted({min(step, job.clients_max) for step in LADDER}):
        curve.samples.append(subject.measure(workload, clients, job.seconds / 4, ()))
    best = curve.best = max(curve.samples, key=lambda sample: sample.ops_per_second)
    crowds = [factor * best.clients for factor in FACTORS]
    crowds = [clients for clients in crowds if clients <= job.clients_max]
    for clients in crowds:
        # The first requests of a crowd all come at once.
        curve.samples.append(subject.measure_after(job.seconds / 2, workload, clients, job.seconds))
    if not crowds:
        return
    ended = time.monotonic()
    while (began := time.monotonic() - ended) < RECOVERY_SECONDS_MAX:
        rate = subject.measure_after(0, workload, best.clients, 1).ops_per_second
        if rate >= NORMAL_SHARE * best.ops_per_second:
            curve.recovery_seconds = began
            return
    curve.recovery_seconds = float(RECOVERY_SECONDS_MAX)


def plot(curves: Mapping[str, Curve]) -> list[str]:
    """Returns a table with a bar for each rate."""
    width = 30
    top = max(one.ops_per_second for curve in curves.values() for one in curve.samples) or 1
    lines = [f"{'':14}{'clients':>8}{'per second':>12}{'of best':>9}{'p50 ms':>9}{'p99 ms':>9}"]
    lines[0] += f"{'refused':>9}"
    for name, curve in curves.items():
        for one in sorted(curve.samples, key=lambda sample: sample.clients):
            share = one.ops_per_second / (curve.best.ops_per_second or 1)
            lines.append(
                f"{name:14}{one.clients:8,}{one.ops_per_second:12,.0f}{share:9.2f}"
                f"{one.p50_ms:9,.1f}{one.p99_ms:9,.1f}{one.totals.get('refused', 0):9,.0f}  "
                + "#" * round(width * one.ops_per_second / top)
            )
        if (seconds := curve.recovery_seconds) is not None:
            more = "over " if seconds >= RECOVERY_SECONDS_MAX else ""
            lines.append(f"{name:14}the rate was normal {more}{seconds:.1f} s after the overload")
        if curve.error:
            lines.append(f"{name:14}stopped: {curve.error}")
    return lines


def rows_of(workload: str, name: str, curve: Curve) -> list[dict[str, object]]:
    """Returns the rows of --json."""
    return [
        {
            "workload": workload,
            "subject": name,
            "clients": one.clients,
            "ops_per_second": one.ops_per_second,
            "p50_ms": one.p50_ms,
            "p99_ms": one.p99_ms,
            "refused": one.totals.get("refused", 0),
            "recovery_seconds": curve.recovery_seconds,
        }
        for one in curve.samples
    ]
