"""Measures clusters of several sizes at rest, and one while stores are added."""

import itertools
import json
import statistics
import time
from collections import Counter
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, replace
from pathlib import Path

from tests.harness import NODES, Cluster, Json, pids_of, temporary_folder
from . import costs
from .job import Job
from .quotas import Quotas
from .report import Line
from .rounds import default_cluster, under_load
from .subjects import INTERVALS_PER_SECOND, Subject

IDLE_PREFIX = "idle/"  # The keys of all workloads come before it.
IDLE_ROWS = 100  # in each idle region

# A cluster is at rest after this many rounds without a split or a move. The last one is measured.
QUIET_ROUNDS = 2
ROUNDS_MAX = 20
GROWTH_ROUNDS = 4  # The load runs for this time after stores were added.
MEAN_SECONDS = 5  # The lowest rate is a mean over this time.
RISE_SHARE = 0.8  # The rate has risen when such a mean has this part of the gain.
GAIN_MIN = 1.1  # A smaller factor may be noise.


@dataclass(frozen=True)
class Plan:
    """Describes one run of a workload."""

    job: Job  # Its seconds are those of a round. Its data is that of three stores.
    workload: str  # of app-bench
    stores: Sequence[int]  # of each cluster
    clients_per_store: int
    idle_regions: int  # for three stores
    share: float  # of a processor for each server, or 0 for no limit


@dataclass(frozen=True)
class Site:
    """A cluster with its clients."""

    cluster: Cluster
    subject: Subject
    quotas: Quotas
    clients: int


def run(plan: Plan, state: Path) -> Iterator[Line]:
    """Yields the figures of each column of the table. Errors: Failure."""
    first, *others = plan.stores
    with new_sites(plan, state, first) as sites:
        base = at_rest(plan, sites)
        yield {"column": str(first), **base}
        if others:
            line = add_stores(plan, sites[0], others[-1], base["ops_per_second"])
            yield {"column": f"{first} to {others[-1]}", **line}
    for stores in others:
        divisors = {"ratio": base["ops_per_second"]}
        if stores % first == 0:
            with new_sites(plan, state, first, count=stores // first) as sites:
                line = at_rest(plan, sites)
            yield {"column": f"{stores // first} x {first}", **line, **ratios(line, divisors)}
            divisors["control_ratio"] = line["ops_per_second"]
        with new_sites(plan, state, stores) as sites:
            line = at_rest(plan, sites)
        yield {"column": str(stores), **line, **ratios(line, divisors)}


def ratios(line: Line, divisors: dict[str, float]) -> Line:
    """Divides the rate of a line by some others."""
    return {name: line["ops_per_second"] / rate for name, rate in divisors.items() if rate}


@contextmanager
def new_sites(plan: Plan, state: Path, stores: int, count: int = 1) -> Iterator[list[Site]]:
    """Starts independent clusters with their data and quotas. Checks the data in the end."""
    sizes = {name: getattr(plan.job, name) * stores // NODES for name in ("keys", "warehouses")}
    job, sites = replace(plan.job, **sizes), []
    with ExitStack() as stack:
        quotas = Quotas(plan.share, stack)
        for _ in range(count):
            cluster = default_cluster(job.programs, temporary_folder(state, stack), stack)
            add_idle_data(cluster, plan.idle_regions * stores // NODES)
            cluster.start(*(cluster.add_store() for _ in range(stores - NODES)))
            subject = under_load(job, cluster, stack)
            subject.tolerate_refusals()
            subject.load(plan.workload)
            sites.append(Site(cluster, subject, quotas, stores * plan.clients_per_store))
        # Idle regions would leave loaded stores very slowly, so let them spread before the load.
        for _ in range(ROUNDS_MAX if plan.idle_regions else 0):
            before = moves_of(sites)
            time.sleep(job.seconds / 2)
            if moves_of(sites) == before:
                break
        for pid in (pid for site in sites for pid in pids_of(site.cluster.servers)):
            quotas.limit(pid)
        yield sites
        quotas.lift()
        for site in sites:
            site.subject.check(plan.workload)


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


def at_rest(plan: Plan, sites: Sequence[Site]) -> Line:
    """Runs rounds on all sites at once until they are at rest, and returns the last round."""
    changes, refused, line = [(moves_of(sites), placement(sites)["regions"])], 0, Line()
    while len(changes) <= ROUNDS_MAX and changes.count(changes[-1]) <= QUIET_ROUNDS:
        line = measure_round(plan, sites) | placement(sites)
        changes.append((moves_of(sites), line["regions"]))
        refused += line["refused"]
    return line | {
        "refused": refused,
        "moves": changes[-1][0] - changes[0][0],
        "late_changes": sum(changes[-1]) - sum(changes[-2]),
        "rest_seconds": plan.job.seconds * changes.index(changes[-1]),
    }


def measure_round(plan: Plan, sites: Sequence[Site]) -> Line:
    """Returns the rate of all sites together, and the costs of an operation."""
    seconds = plan.job.seconds
    with ThreadPoolExecutor(len(sites)) as threads:
        samples = list(
            threads.map(
                lambda site: site.subject.measure(plan.workload, site.clients, seconds, ()), sites
            )
        )
    timeline = list(map(sum, zip(*(site.subject.timeline() for site in sites), strict=True)))
    totals: Counter[str] = Counter()
    for sample in samples:
        totals.update(sample.totals)
    rate = sum(sample.ops_per_second for sample in samples)
    line: Line = {"clients": sum(site.clients for site in sites), "ops_per_second": rate}
    line |= costs.per_commit([{**totals, costs.COMMITS: sum(timeline)}])
    if rate:
        line["p50_ms"] = max(sample.p50_ms or 0 for sample in samples)
        line["p99_ms"] = max(sample.p99_ms or 0 for sample in samples)
        for name, cost in (("busiest", costs.BUSIEST), ("scheduler", "scheduler_us")):
            line[f"{name}_cores"] = line[cost] * rate / 1e6 / len(sites)
    line["refused"] = totals["refused"]
    return line | course(timeline[-seconds * INTERVALS_PER_SECOND :], rate)


def add_stores(plan: Plan, site: Site, stores: int, old_rate: float) -> Line:
    """Adds stores at once. The clients and the data stay the same, so only the stores matter."""
    warm_up, seconds = plan.job.seconds / 10, GROWTH_ROUNDS * plan.job.seconds

    def meanwhile() -> None:
        time.sleep(warm_up)
        while len(site.cluster.stores) < stores:
            store = site.cluster.add_store()
            store.spawn()
            site.quotas.limit(store.pid)

    before = moves_of([site])
    sample = site.subject.measure_after(warm_up, plan.workload, site.clients, seconds, meanwhile)
    line = course(site.subject.timeline()[-seconds * INTERVALS_PER_SECOND :], old_rate)
    rate = line["ops_per_second"] = statistics.mean(line["rates"][-plan.job.seconds :])
    if rate > GAIN_MIN * old_rate:
        line["rise_seconds"] = rise_seconds(line["rates"], old_rate, rate)
    line |= {"clients": site.clients, "p50_ms": sample.p50_ms, "p99_ms": sample.p99_ms}
    line |= {"refused": sample.totals["refused"], "moves": moves_of([site]) - before}
    return line | ratios(line, {"ratio": old_rate}) | placement([site])


def moves_of(sites: Sequence[Site]) -> float:
    """Returns the number of operators that the schedulers have ended."""
    page = "".join(costs.metrics_page(site.cluster.schedulers[0]) for site in sites)
    return costs.sum_metrics(page, {"tinykv_scheduler_operators_total": "moves"}).get("moves", 0)


def regions_of(cluster: Cluster) -> list[Json]:
    """Returns all regions, also while a new peer lacks its data, which fails the command."""

    def whole() -> list[Json]:
        lines = map(json.loads, cluster.ctl("--json", "region", "list").stdout.splitlines())
        found = [line for line in lines if "peers" in line]
        has_no_gap = ["", *(one["end"] for one in found)] == [*(one["start"] for one in found), ""]
        return found if has_no_gap else []

    return cluster.ctl.until("all regions are listed", whole)


def placement(sites: Sequence[Site]) -> Line:
    """Counts the regions, and says where those of the workload are."""
    for site in sites:
        site.cluster.check()
    regions = [regions_of(site.cluster) for site in sites]
    busy = [[region for region in own if region["start"] < IDLE_PREFIX] for own in regions]
    return {
        "regions": sum(map(len, regions)),
        "busy_regions": sum(map(len, busy)),
        "leading_stores": sum(len({region["leader"] for region in own} - {0}) for own in busy),
        "placement": [
            [region["start"], region["leader"], [peer["store"] for peer in region["peers"]]]
            for region in itertools.chain(*busy)
        ],
    }


def course(timeline: Sequence[int], usual_rate: float = 0) -> Line:
    """Returns the operations of each second, the longest pause, and the lowest part of a rate."""
    pauses = (len(list(same)) for count, same in itertools.groupby(timeline) if count == 0)
    starts = range(0, len(timeline) - INTERVALS_PER_SECOND + 1, INTERVALS_PER_SECOND)
    rates = [sum(timeline[start : start + INTERVALS_PER_SECOND]) for start in starts]
    line: Line = {"rates": rates, "pause_ms": 1000 * max(pauses, default=0) / INTERVALS_PER_SECOND}
    return line | {"lowest": min(means(rates)) / usual_rate} if usual_rate else line


def means(rates: Sequence[float]) -> list[float]:
    """Returns the mean of MEAN_SECONDS from each second on."""
    firsts = range(max(len(rates) - MEAN_SECONDS, 0) + 1)
    return [statistics.mean(rates[first : first + MEAN_SECONDS]) for first in firsts]


def rise_seconds(rates: Sequence[float], old: float, new: float) -> int:
    """Returns the first second from which on the rate was near the new one."""
    goal = old + RISE_SHARE * (new - old)
    return next((second for second, mean in enumerate(means(rates)) if mean >= goal), len(rates))
