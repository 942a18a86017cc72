"""./tinykv bench stores: measures how the rate grows with the number of stores."""

import argparse
import itertools
import os
import statistics
from collections.abc import Mapping, Sequence
from pathlib import Path

from tinykv import cgroup
from tinykv.console import Failure, Step, UsageError, say
from tinykv.flags import Parser, whole_number
from tinykv.workspace import Workspace

from tests.harness import NODES, PROGRAMS, checked_folder, find_programs
from ..flags import names, parse_with_shared_flags, write_json
from . import costs, growth, quotas
from .growth import Plan
from .job import ALL_PROGRAMS, GENERATOR, OLDER, OURS, Job
from .report import Line

# The workload of app-bench, the clients for each store, and what they do.
WORKLOADS = {
    "rows": ("rows", 64, "transactions that read and write one row"),
    "orders": ("warehouses", 12, "orders and payments, with keys that begin with the warehouse"),
    "reads": ("reads", 64, "95 % reads and 5 % updates of rows with a Zipf distribution"),
    "scans": ("scans", 8, "scans of 1,000 rows"),
}
STORES = (3, 6, 12)
KEYS_MAX, WAREHOUSES_MAX = 10_000_000, 1000  # of app-bench
SERVERS_SHARE = 0.65  # of the machine; the rest is for the clients
NUMBERS = (
    ("--seconds", 30, 1, 3600, "duration of a round"),
    ("--runs", 3, 1, 100, "number of runs; the tables show the median and the range"),
    ("--idle-regions", 50, 0, 10_000, "regions without requests, for three stores"),
    ("--keys", 100_000, 1000, KEYS_MAX, "rows of rows, reads and scans, for three stores"),
    ("--warehouses", 96, 1, WAREHOUSES_MAX, "warehouses of orders, for three stores"),
)
# The field in the JSON file, the label and the format of each figure.
FIGURES = (
    ("clients", "clients", ",.0f"),
    ("ops_per_second", "per second", ",.0f"),
    ("ratio", "  divided by the first column", ".2f"),
    ("control_ratio", "  divided by the control", ".2f"),
    ("lowest", f"  lowest part in {growth.MEAN_SECONDS} s", ".2f"),
    ("refused", "failed operations", ",.0f"),
    ("pause_ms", "longest pause, ms", ",.0f"),
    ("p50_ms", "p50 ms", ",.0f"),
    ("p99_ms", "p99 ms", ",.0f"),
    ("busiest_cores", "busiest store, processors", ".3f"),
    ("scheduler_cores", "scheduler, processors", ".3f"),
    ("regions", "regions", ",.0f"),
    ("busy_regions", "  with the workload's keys", ",.0f"),
    ("leading_stores", "  stores that lead these", ",.0f"),
    ("moves", "moves of peers and leaders", ",.0f"),
    ("rest_seconds", "seconds until the last change", ".0f"),
    ("late_changes", "changes while measured", ",.0f"),
    ("rise_seconds", "seconds until the rate rose", ".0f"),
    *costs.COSTS,
)


def store_counts(text: str) -> list[int]:
    """Parses the value of --stores."""
    counts = list(map(whole_number("--stores", NODES, 100), text.split(",")))
    if counts != sorted(set(counts)):
        raise UsageError(f"--stores {text}: the numbers must rise")
    return counts


def parse(words: Sequence[str]) -> argparse.Namespace:
    """Parses the flags."""
    texts = [f"  {name:7} {text} ({count})" for name, (_, count, text) in WORKLOADS.items()]
    parser = Parser(
        prog="./tinykv bench stores",
        description="Measures clusters of several sizes at rest, independent clusters as a "
        "control, and\nthe first cluster while stores are added. Each server gets an equal "
        "share of a processor\nif you may create cgroups.",
        epilog="\n".join(["workloads, and their clients for each store:", *texts]),
    )
    add = parser.add_argument
    only = names("--only", WORKLOADS)
    add("--only", type=only, default=list(WORKLOADS), metavar="WORKLOADS", help="see below")
    text = f"the stores of each cluster (default: {','.join(map(str, STORES))})"
    add("--stores", type=store_counts, default=STORES, metavar="LIST", help=text)
    text = "clients for each store (default: see below)"
    add("--clients", type=whole_number("--clients", 1, 600), metavar="N", help=text)
    text = "percent of a processor for each server, or 0 for no limit (default: 5 for each "
    text += "processor of the machine, at most 100, and less with more than 12 stores)"
    add("--share", type=whole_number("--share", 0, 6400), metavar="N", help=text)
    text = f"also measure the {', '.join(PROGRAMS)} in DIR, with our clients"
    add("--older", type=Path, metavar="DIR", help=text)
    options = parse_with_shared_flags(parser, NUMBERS, words)
    for name, most in (("keys", KEYS_MAX), ("warehouses", WAREHOUSES_MAX)):
        if getattr(options, name) > (limit := most * NODES // options.stores[-1]):
            raise UsageError(f"with {options.stores[-1]} stores, --{name} can be at most {limit}")
    return options


def bench(workspace: Workspace, words: Sequence[str]) -> int:
    """Runs the benchmark. An error or inconsistent data ends one curve, and fails the command."""
    options = parse(words)
    older = {OLDER: checked_folder("--older", options.older, PROGRAMS)} if options.older else {}
    builds = {OURS: find_programs(workspace, options.programs, ALL_PROGRAMS), **older}
    share, note = choose_share(options)
    say(note)
    curves: dict[tuple[str, str], list[list[Line]]] = {}
    errors: list[str] = []
    try:
        for run, name, build in itertools.product(range(options.runs), options.only, builds):
            plan = plan_of(options, name, builds[build], builds[OURS] / GENERATOR, share)
            title = f"{name} of {build}, run {run + 1}"
            curves.setdefault((name, build), []).append(curve := [])
            try:
                with Step(f"measuring {title}") as step:
                    for line in growth.run(plan, workspace.state):
                        curve.append(line)
                        step.say(f"  {line['column']} stores: {line['ops_per_second']:,.0f}/s")
            except Failure as failure:
                errors.append(f"{title} has failed: {failure}")
                say(f"{errors[-1]}\n{failure.details}".rstrip())
    finally:
        publish(curves, [note, *errors], options.json)
    return 1 if errors else 0


def choose_share(options: argparse.Namespace) -> tuple[float, str]:
    """Returns each server's share of a processor, or 0 for no limit, and a note that says so."""
    processors = min(len(os.sched_getaffinity(0)), cgroup.limits().cores)
    servers = max(*STORES, *options.stores) + 1  # A shorter run gets the same share.
    share = min(1, SERVERS_SHARE * processors / servers)
    if options.share is not None:
        share = options.share / 100
    if reason := quotas.obstacle(share) if share else "--share is 0":
        return 0, f"the servers have no limit, so more stores bring no processor time: {reason}"
    return share, f"each server may use {share:.3g} of a processor; the machine has {processors:g}"


def plan_of(
    options: argparse.Namespace, name: str, programs: Path, generator: Path, share: float
) -> Plan:
    """Returns the plan for one workload on the servers in `programs`."""
    workload, clients, _ = WORKLOADS[name]
    sizes = {"keys": options.keys, "warehouses": options.warehouses, "clients_max": 0}
    job = Job((), generator, programs, {}, options.seconds, 1, **sizes)
    clients = options.clients or clients
    return Plan(job, workload, options.stores, clients, options.idle_regions, share)


def summary(runs: Sequence[Sequence[Line]]) -> list[Line]:
    """Returns a line for each column, with the medians and ranges of the runs that got so far."""
    lines = []
    for step in itertools.zip_longest(*runs):
        reached = [one for one in step if one]
        line: Line = {"column": reached[0]["column"]}
        for field, _, _ in FIGURES:
            if values := [one[field] for one in reached if field in one]:
                line[field] = statistics.median(values)
                line[f"{field}_range"] = [min(values), max(values)]
        lines.append({**line, "runs": reached})
    return lines


def table(lines: Sequence[Line]) -> list[str]:
    """Returns the table of a workload."""

    def cell(line: Line, field: str, form: str) -> str:
        if field not in line:
            return "-"
        low, high = (format(end, form) for end in line[f"{field}_range"])
        return format(line[field], form) + ("" if low == high else f" ({low} to {high})")

    rows = [["stores", *(line["column"] for line in lines)]]
    rows += [[label, *(cell(line, key, form) for line in lines)] for key, label, form in FIGURES]
    rows.insert(len(rows) - len(costs.COSTS), ["for each operation:"])
    width = max((len(text) for row in rows for text in row[1:]), default=0) + 2
    return [f"{label:30}" + "".join(text.rjust(width) for text in row) for label, *row in rows]


def publish(
    curves: Mapping[tuple[str, str], Sequence[Sequence[Line]]], notes: list[str], file: Path | None
) -> None:
    """Prints the table of each workload and build, and writes all figures to `file`."""
    rows = []
    for (name, build), runs in curves.items():
        if lines := summary(runs):
            say("\n".join(["", f"{name} of {build}: {WORKLOADS[name][2]}", *table(lines)]))
        rows += [{"workload": name, "subject": build, **line} for line in lines]
    say("\n".join(["", *notes]))
    write_json(file, rows=rows, notes=notes)
