"""Adds stores to a cluster under load, and measures each size."""

import itertools
import json
import statistics
import time
from collections import Counter
from collections.abc import Iterator, Sequence
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path

from tests.harness import Cluster, Json, pids_of, temporary_folder
from ..usage import seconds_by_family
from . import costs
from .job import Job
from .quotas import Quotas
from .report import Line
from .rounds import default_cluster, under_load
from .subjects import INTERVALS_PER_SECOND, Subject

IDLE_PREFIX = "idle/"  # The keys of all workloads come before it.
IDLE_ROWS = 100  # in each idle region

# The rate has risen when its mean over some seconds has most of the step's gain.
RISE_SECONDS = 3
RISE_SHARE = 0.8
GAIN_MIN = 1.1  # A smaller factor may be noise.


@dataclass(frozen=True)
class Plan:
    """Describes the growth of one cluster."""

    job: Job  # Its seconds are those of a step.
    workload: str  # of app-bench
    stores: Sequence[int]  # after each step
    clients_per_store: int
    idle_regions: int
    share: float  # of a processor for each server, or 0 for no limit


@dataclass(frozen=True)
class Reading:
    """The counters at one moment."""

    time: float
    seconds: dict[int, float]  # the processor time of each process
    moves: float  # the operators that the scheduler has ended


def grow(plan: Plan, state: Path) -> Iterator[Line]:
    """Yields the figures of each step, and then checks the data. Errors: Failure."""
    with ExitStack() as stack:
        quotas = Quotas(plan.share, stack)
        cluster = default_cluster(plan.job.programs, temporary_folder(state, stack), stack)
        add_idle_data(cluster, plan.idle_regions)
        subject = under_load(plan.job, cluster, stack)
        subject.tolerate_refusals()
        subject.load(plan.workload)
        for pid in pids_of(cluster.servers):
            quotas.limit(pid)
        regions, rates = len(regions_of(cluster)), list[float]()
        # The first stores need some time to notice the load. Too low a first rate would flatter us.
        first_clients = plan.stores[0] * plan.clients_per_store
        subject.measure_after(0, plan.workload, first_clients, plan.job.seconds / 2)
        for stores in plan.stores:
            line = measure_step(plan, stores, cluster, subject, quotas) | placement(cluster)
            line["splits"], regions = line["regions"] - regions, line["regions"]
            rates.append(line["ops_per_second"])
            if rates[0]:
                line["ratio"] = rates[-1] / rates[0]
            if len(rates) > 1 and rates[-1] > GAIN_MIN * rates[-2]:
                line["rise_seconds"] = rise_seconds(line["rates"], rates[-2], rates[-1])
            yield line
        quotas.lift()
        subject.check(plan.workload)


def add_idle_data(cluster: Cluster, regions: int) -> None:
    """Creates small regions that get no requests."""
    starts = [f"{IDLE_PREFIX}{number:05}/" for number in range(regions)]
    rows = (f"{start}{row}\t{'x' * 100}\n" for start in starts for row in range(IDLE_ROWS))
    file = cluster.folder / "idle.tsv"
    file.write_text("".join(rows))
    if starts:
        cluster.ctl.insist("load", "--format", "dump", file)
    first = cluster.ctl.region_of(IDLE_PREFIX)["region"]
    for start in reversed(starts):  # The first half keeps the id, which saves looking it up.
        if cluster.ctl("region", "split", first, start).returncode != 0:
            cluster.ctl.split(start)


def measure_step(
    plan: Plan, stores: int, cluster: Cluster, subject: Subject, quotas: Quotas
) -> Line:
    """Starts the load and the missing stores, and measures the last third of the step."""
    seconds, clients = plan.job.seconds, stores * plan.clients_per_store
    readings = [read(cluster, subject)]

    def meanwhile() -> None:
        began = time.monotonic()
        while len(cluster.stores) < stores:
            store = cluster.add_store()
            store.spawn()
            quotas.limit(store.pid)
        for moment in (began + seconds * 2 / 3, began + seconds):
            time.sleep(max(0, moment - time.monotonic()))
            readings.append(read(cluster, subject))

    sample = subject.measure_after(seconds * 2 / 3, plan.workload, clients, seconds / 3, meanwhile)
    cluster.check()
    first, begin, end = readings
    cores = {
        pid: (used - begin.seconds[pid]) / (end.time - begin.time)
        for pid, used in end.seconds.items()
    }
    store_cores = [cores[store.pid] for store in cluster.stores]
    used = {
        "busiest_store": max(store_cores),
        "stores": sum(store_cores),
        "scheduler": cores[cluster.schedulers[0].pid],
        "generator": cores[subject.pid],
    }
    line: Line = {"stores": stores, "clients": clients, "ops_per_second": sample.ops_per_second}
    line |= {f"{name}_cores": value for name, value in used.items()}
    if rate := sample.ops_per_second:
        line |= {f"{name}_us": 1e6 * value / rate for name, value in used.items()}
        line |= {"p50_ms": sample.p50_ms, "p99_ms": sample.p99_ms}
    if commits := sample.totals[costs.COMMITS]:
        line["attempts"] = sample.totals["attempts"] / commits
    line |= {"moves": end.moves - first.moves, "late_moves": end.moves - begin.moves}
    line |= {"refused": sample.totals["refused"], "cores_by_store": store_cores}
    return line | course(subject.timeline())


def read(cluster: Cluster, subject: Subject) -> Reading:
    """Returns the present counters."""
    now, seconds = time.monotonic(), seconds_by_family([subject.pid, *pids_of(cluster.servers)])
    page = costs.metrics_page(cluster.schedulers[0])
    counts = costs.sum_metrics(page, {"tinykv_scheduler_operators_total": "moves"})
    return Reading(now, seconds, counts.get("moves", 0))


def regions_of(cluster: Cluster) -> list[Json]:
    """Returns all regions, also while a new peer lacks its data, which fails the command."""

    def whole() -> list[Json]:
        lines = map(json.loads, cluster.ctl("--json", "region", "list").stdout.splitlines())
        found = [line for line in lines if "peers" in line]
        has_no_gap = ["", *(one["end"] for one in found)] == [*(one["start"] for one in found), ""]
        return found if has_no_gap else []

    return cluster.ctl.until("all regions are listed", whole)


def placement(cluster: Cluster) -> Line:
    """Counts the regions, and says where those of the workload are."""
    regions = regions_of(cluster)
    busy = [region for region in regions if region["start"] < IDLE_PREFIX]
    leaders = Counter(region["leader"] for region in busy if region["leader"])
    return {
        "regions": len(regions),
        "busy_regions": len(busy),
        "leading_stores": len(leaders),
        "placement": [
            [region["start"], region["leader"], [peer["store"] for peer in region["peers"]]]
            for region in busy
        ],
    }


def course(timeline: Sequence[int]) -> Line:
    """Returns the operations of each second, and the longest time in which none has succeeded."""
    pauses = (len(list(same)) for count, same in itertools.groupby(timeline) if count == 0)
    starts = range(0, len(timeline) - INTERVALS_PER_SECOND + 1, INTERVALS_PER_SECOND)
    return {
        "rates": [sum(timeline[start : start + INTERVALS_PER_SECOND]) for start in starts],
        "pause_ms": 1000 * max(pauses, default=0) / INTERVALS_PER_SECOND,
    }


def rise_seconds(rates: Sequence[float], old: float, new: float) -> int:
    """Returns the first second of a step from which on the rate was near the new one."""
    goal = old + RISE_SHARE * (new - old)
    means = (statistics.mean(rates[first : first + RISE_SECONDS]) for first in range(len(rates)))
    return next((second for second, mean in enumerate(means) if mean >= goal), len(rates))
