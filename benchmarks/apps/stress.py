"""Measures the loads of ./tinykv bench overload that need more than a crowd, in each language."""

import argparse
import itertools
from collections.abc import Callable, Sequence
from contextlib import ExitStack
from functools import partial
from pathlib import Path

from tests.clients import own_client
from tests.clients.driver import ANSWER_SECONDS_MAX, Driver
from tests.harness import Cluster, pids_of, temporary_folder
from tinykv.console import Failure, Step, say
from tinykv.install import Unavailable
from tinykv.workspace import Workspace

from . import growth, quotas
from .job import Job
from .rounds import default_cluster

LANGUAGES = ("c++", "python")
LOADS = {
    "spike": "updates of rows arrive at 4 times the best rate, and then 3 times as long at 0.3",
    "counter": "16 and then 600 clients add 1 to the same counter",
    "emptied": "32 clients scan past 100,000 deleted keys, while another program writes",
}
ROWS = 20_000
DELETED_KEYS = 100_000
LADDER = (16, 64, 256)
SPIKE_FACTOR, CALM_FACTOR, CALM_TIMES = 4, 0.3, 3
NORMAL_SHARE = 0.8  # of the arrivals
SCANNERS = 32
PYTHON_GENERATOR = Path(__file__).with_name("python_generator.py")

type Figures = dict[str, float]


def measure(workspace: Workspace, job: Job, options: argparse.Namespace) -> list[dict[str, object]]:
    """Prints the figures of the chosen loads, and returns the rows of --json."""
    rows: list[dict[str, object]] = []
    loads = [name for name in options.only if name in LOADS]
    share = options.share / 100
    if loads and share and (reason := quotas.obstacle(share)):
        share = 0
        say(f"the servers have no limit, so the clients may be the slower side: {reason}")
    for load, language in itertools.product(loads, options.languages):
        row: dict[str, object] = {"workload": load, "subject": language}
        try:
            with ExitStack() as stack, Step(f"measuring {load} in {language}"):
                limits = quotas.Quotas(share, stack)
                cluster = default_cluster(
                    job.programs, temporary_folder(workspace.state, stack), stack
                )
                start = partial(start_generator, workspace, job, cluster, options.connections)
                figures = run(load, cluster, limits, partial(start, language), start("c++"), job)
            lines = [f"  {value:10,.2f}  {name}" for name, value in figures.items()]
            row |= figures
        except (Failure, Unavailable) as failure:
            lines = [f"  stopped: {failure}"]
            row["error"] = str(failure)
        say("\n".join([f"{load} in {language}: {LOADS[load]}", *lines]))
        rows.append(row)
    return rows


def start_generator(
    workspace: Workspace, job: Job, cluster: Cluster, connections: int, language: str
) -> Driver:
    """Starts a generator, which ends with the cluster."""
    addresses = [store.address for store in cluster.stores]
    command: list[str | Path] = [job.generator, "generate", "tinykv", *addresses]
    command += [f"--rows={ROWS}", "--warehouses=1", f"--connections={connections}"]
    if language == "python":
        command = [own_client.installed(workspace), "-I", PYTHON_GENERATOR, ",".join(addresses)]
        command += [str(ROWS), str(connections)]
    driver = Driver(command, cluster.folder / f"generator-{language}.log")
    cluster.stack.callback(driver.kill)
    driver.receive()
    if language != "python":
        driver("tolerant")
    return driver


def run(
    load: str,
    cluster: Cluster,
    limits: quotas.Quotas,
    start: Callable[[], Driver],
    checker: Driver,
    job: Job,
) -> Figures:
    """Writes the data, measures a load on the slowed servers, and checks the data."""
    workload = "counter" if load == "counter" else "rows"
    checker("load", workload)
    if load == "emptied":
        empty_a_range(cluster)
    writer = start()
    for pid in pids_of(cluster.servers):
        limits.limit(pid)
    if load == "emptied":
        figures = scans(cluster, writer, start(), job.seconds)
    else:
        figures = (spike if load == "spike" else counter)(writer, job.seconds)
    limits.lift()
    checker("check", workload, *writer("commits", workload))
    return figures


def rate_of(generator: Driver, workload: str, clients: int, seconds: float) -> float:
    """Returns the operations per second of some clients, after a warm-up of half as long."""
    generator("clients", clients)
    generator.send("run", workload, round(500 * seconds), round(1000 * seconds))
    return float(generator.receive(ANSWER_SECONDS_MAX + 2 * seconds)[0])


def course_of(generator: Driver) -> tuple[list[int], float]:
    """Returns the operations in each second of the last run, and its longest pause in seconds."""
    course = growth.course(list(map(int, generator("timeline"))))
    return course["rates"], course["pause_ms"] / 1000


def spike(generator: Driver, seconds: int) -> Figures:
    """Lets operations arrive on their own schedule, as the requests of a web service do."""
    best = max(rate_of(generator, "rows", clients, seconds / 5) for clients in LADDER)
    if not (calm := round(CALM_FACTOR * best)):
        raise Failure("the cluster commits almost nothing, even without a spike")
    phases = round(SPIKE_FACTOR * best), 1000 * seconds, calm, 1000 * CALM_TIMES * seconds
    generator.send("arrive", "rows", *phases)
    generator.receive(ANSWER_SECONDS_MAX + (1 + CALM_TIMES) * seconds)
    rates, _ = course_of(generator)
    return {
        "best commits per second": best,
        "rate during the spike, divided by the best": sum(rates[:seconds]) / seconds / best,
        f"seconds until the rate is normal again, of {CALM_TIMES * seconds}": (
            seconds_until_normal(rates[seconds:], calm)
        ),
    }


def seconds_until_normal(rates: Sequence[int], arrivals: float) -> int:
    """Returns the end of the last two seconds in which too few arrivals have committed."""
    pairs = enumerate(itertools.pairwise(rates), start=2)
    return max((end for end, pair in pairs if sum(pair) < 2 * NORMAL_SHARE * arrivals), default=0)


def counter(generator: Driver, seconds: int) -> Figures:
    """Compares a crowd that waits for one lock with a few clients."""
    few, many = (rate_of(generator, "counter", clients, seconds) for clients in (16, 600))
    if not few:
        raise Failure("16 clients have committed nothing")
    return {"commits per second of 16 clients": few, "those of 600, divided by this": many / few}


def empty_a_range(cluster: Cluster) -> None:
    """Creates the region that app-bench's ScansPastDeletions() needs."""
    keys = [f"2200{number:012x}" for number in range(DELETED_KEYS)]
    keys += [f"2201{number:012x}" for number in range(10)]
    file = cluster.folder / "emptied.tsv"
    file.write_text("".join(f"{key}\tx\n" for key in keys))
    cluster.ctl.split("22")
    cluster.ctl.insist("--deadline", "2m", "load", "--format", "dump", file)
    cluster.ctl.insist("--deadline", "2m", "delete", "2200", "--prefix")


def scans(cluster: Cluster, writer: Driver, scanner: Driver, seconds: int) -> Figures:
    """Measures one writer beside costly scans of another region."""

    def terms() -> dict[int, int]:
        return {
            row["region"]: row["term"] for row in cluster.ctl.objects("cluster") if "term" in row
        }

    rate_of(writer, "rows", 1, 1)  # The writer connects first.
    before = terms()
    scanner("clients", SCANNERS)
    scanner.send("run", "emptied", 0, 1500 * seconds)
    writes = rate_of(writer, "rows", 1, seconds)
    scanned = float(scanner.receive()[0])
    new_terms = sum(term - before.get(region, term) for region, term in terms().items())
    return {
        "scans per second": scanned,
        "commits per second of the writer": writes,
        "seconds of its longest pause": course_of(writer)[1],
        "new terms, by elections or by the scheduler's moves": new_terms,
    }
