"""Runs a soak: starts a cluster with a load, injects the faults, and reports the result."""

from __future__ import annotations

import contextlib
import json
import os
import random
import shutil
import time
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import asdict, dataclass, field
from pathlib import Path

from ..cluster import group
from ..cluster.plans import TRANSACTIONS
from ..console import GREEN, RED, Failure, colour, duration, say
from ..process import can_mount
from ..workspace import Workspace, shown
from . import ctl, faults, leftovers, namespaces, plans, verdicts
from .arena import Arena
from .ctl import Ctl
from .disk import OwnDisk
from .faults import Fault
from .leftovers import Record
from .load import KEYS, PROGRAM, Load, Violation, account_text, key_text
from .namespaces import Namespaces
from .network import CLIENT, Network
from .plans import LOG_ENTRIES_MAX, MEMTABLE_BYTES, Plans
from .proxies import Proxies
from .regions import REGIONS_MAX, RegionChanges
from .servers import Server
from .verdicts import MIB, Bounds, Verdict

VALUE_BYTES_MAX = 4096
VALUE_BYTES = VALUE_BYTES_MAX // 3  # The mean (load_generator/soak_values.cc).
WORKERS = 16

# The deadline of a call. The client's default of 5 s is too short for a busy machine.
DEADLINE_SECONDS = 10
# A write without an answer may still take effect after a fault. So no client writes the same key
# again for this time, which is longer than a fault and the connections that survive it.
REST_SECONDS = 120

CALM_SECONDS_MAX = 15.0  # The longest pause between two faults of a long run.
HOLD_SECONDS_MAX = 12.0

# In a shorter run, the engines have not yet compacted their first tables in the second quarter.
STEADY_MINUTES = 30
# A version is usually deleted within twice the time for which it is kept. Faults can delay this.
VERSION_SECONDS_MAX = 4 * plans.KEEP_VERSIONS_SECONDS

BOUNDS = Bounds(
    # This is for two engines with three memtables each, two caches (at most 8 MiB for the raft
    # engine), the Raft log, data that is being applied and sent, and gRPC with its threads.
    memory_bytes=160 * MIB,
    # This is the sum of three parts:
    # - Each engine has write-ahead logs and tables that wait for a compaction, together as large as
    #   eight memtables.
    # - Each region has a Raft log, which is compacted when it reaches its limit. So on average, the
    #   logs are half as long. While a store is lost, another one may have all regions.
    # - The data exists six times: before and after a compaction, in snapshots that are sent and
    #   received, and twice in regions that have moved to other stores, until a compaction drops it.
    disk_bytes=2 * 8 * MEMTABLE_BYTES
    + REGIONS_MAX * LOG_ENTRIES_MAX // 2 * VALUE_BYTES
    + 6 * KEYS * VALUE_BYTES,
    # For lagging stores, the log may grow to one and a half times the limit before it is compacted.
    # More entries arrive until the command to compact it is committed.
    log_entries=2 * LOG_ENTRIES_MAX,
)


@dataclass(frozen=True)
class Options:
    """The flags of the command."""

    stage: int = 3
    minutes: float = 0.0  # With 0, each fault occurs once.
    seed: int = 1
    rate: int = 600
    network: str = Namespaces.name
    only: list[str] = field(default_factory=list)
    json: Path | None = None
    history: Path | None = None
    is_serializable: bool = False
    is_handout: bool = False  # A hand-out has no doctor and no pessimistic locks.


@dataclass
class Struck:
    """A fault that has been injected and repaired."""

    at: float
    name: str
    whom: str
    seconds: float
    counts: dict
    standstill_seconds: float = 0.0  # The time for which the whole machine was asleep or paused.


@dataclass
class Outcome:
    """The result of a run, as --json writes it."""

    stage: int
    seed: int
    network: str
    seconds: float = 0.0
    left_out: list[str] = field(default_factory=list)
    faults: list[Struck] = field(default_factory=list)
    verdicts: list[Verdict] = field(default_factory=list)
    written: int = 0
    timestamps: int = 0  # The number of answers with timestamps.
    region_changes: dict[str, int] = field(default_factory=dict)
    failure: str = ""
    # The longest time without a write, by the name of the fault.
    longest_gap_seconds: dict[str, float] = field(default_factory=dict)

    def add(self, struck: Struck) -> None:
        """Records a fault."""
        self.faults.append(struck)
        before = self.longest_gap_seconds.get(struck.name, 0.0)
        self.longest_gap_seconds[struck.name] = max(before, struck.counts["longest_gap_seconds"])

    @property
    def passed(self) -> bool:
        """Whether nothing has failed."""
        return not self.failure and all(verdict.passed for verdict in self.verdicts)


def run(workspace: Workspace, options: Options, programs: Path) -> Outcome:
    """Runs a whole soak. `programs` is the folder of the server and the load."""
    outcome = Outcome(options.stage, options.seed, options.network)

    def work(folder: Path, record: Record, stack: contextlib.ExitStack) -> None:
        arena = build(folder, record, programs, options, stack)
        soak(arena, options, outcome)
        outcome.verdicts += final_verdicts(arena, options)

    run_in_new_folder(workspace.state / "soak", outcome, work)
    return outcome


def run_in_new_folder(
    parent: Path, outcome: Outcome, work: Callable[[Path, Record, contextlib.ExitStack], None]
) -> None:
    """Calls `work`, which adds its results to `outcome`. The stack ends its processes.

    If the run fails, its folder below `parent` is kept. Otherwise it is removed.
    """
    leftovers.remove_all(parent)
    folder = parent / f"run-{os.getpid()}"
    folder.mkdir(parents=True)
    record, begin = Record(folder), time.monotonic()
    try:
        with contextlib.ExitStack() as stack:
            work(folder, record, stack)
    except Failure as failure:
        outcome.failure = str(failure)
        if failure.details:
            say(failure.details.rstrip())
        kind = "wrong answer" if isinstance(failure, Violation) else "failed"
        say(f"{colour(kind, RED)}: {failure}")
    except BaseException:
        shutil.rmtree(folder)
        raise
    outcome.seconds = time.monotonic() - begin
    if outcome.passed:
        shutil.rmtree(folder)
    else:
        record.keep()
        say(f"data and logs are kept in {shown(folder)}")


def build(
    folder: Path, record: Record, programs: Path, options: Options, stack: contextlib.ExitStack
) -> Arena:
    """Starts all processes. `stack` ends them."""
    source = random.Random(options.seed)
    hosts = plans.hosts(options.stage)
    net = stack.enter_context(contextlib.closing(network_of(options.network, hosts, record)))
    plan = Plans(options.stage, programs, folder, net)
    fills_scheduler = not options.only or "fill-scheduler" in options.only
    schedulers, disks = {}, {}
    for n in plans.SCHEDULERS[options.stage]:
        if fills_scheduler and not options.is_handout and can_mount():
            disks[n] = OwnDisk(folder / f"own-disk-of-scheduler-{n}", n)
            stack.callback(disks[n].close)
        place = disks[n].folder if disks else folder
        schedulers[n] = Server(plan.scheduler(n, place), plans.scheduler_host(n), record.started)
    numbers = plans.STORES[options.stage]
    own_disk = None
    if can_mount():
        own_disk = OwnDisk(folder / "own-disk", source.choice(numbers))
        stack.callback(own_disk.close)
    stores = {}
    for n in numbers:
        place = own_disk.folder if own_disk and own_disk.store == n else folder
        stores[n] = Server(plan.store(n, place), n, record.started)
    for server in [*schedulers.values(), *stores.values()]:
        stack.callback(server.kill)
    load = Load(load_command(programs, net, options), folder / "load.log")
    stack.callback(load.close)
    also = f" and {len(schedulers)} schedulers" if schedulers else ""
    say(
        f"{len(stores)} stores{also} of stage {options.stage}, network by {net.name}, "
        f"seed {options.seed}; logs: {shown(folder)}"
    )
    hold = HOLD_SECONDS_MAX if options.minutes else 0.0
    arena = Arena(stores, schedulers, net, load, WORKERS, source, hold, own_disk)
    arena.scheduler_disks = disks
    arena.start()
    if schedulers:
        arena.ctl = Ctl(programs / ctl.PROGRAM, addresses(net, numbers))
        key = account_text if options.stage >= TRANSACTIONS else key_text
        log = folder / "regions.log"
        arena.changes = RegionChanges(arena.ctl, log, options.seed, arena.ids, key)
        stack.callback(arena.changes.stop)
    return arena


def addresses(network: Network, hosts: Iterable[int]) -> str:
    """Returns the addresses at which clients reach these hosts."""
    return ",".join(str(network.seen_from(CLIENT, host)) for host in hosts)


def best_network() -> str:
    """Returns the most realistic network that this machine allows."""
    return Namespaces.name if namespaces.allowed() else Proxies.name


def network_of(kind: str, hosts: Sequence[int], record: Record) -> Network:
    """Creates the network."""
    if kind == Proxies.name:
        return Proxies(hosts)
    if not namespaces.allowed():
        raise Failure(
            f"--network {kind} needs root, the package iproute2, and a kernel that lets root make "
            f"network namespaces, links and bridges; --network {Proxies.name} needs nothing"
        )
    record.tagged(namespaces.tag(os.getpid()))
    return Namespaces(hosts, os.getpid())


def load_command(programs: Path, network: Network, options: Options) -> list[str | Path]:
    """Returns the command line of the load."""
    schedulers = map(plans.scheduler_host, plans.SCHEDULERS[options.stage])
    flags = {
        "--address": addresses(network, plans.STORES[options.stage]),
        "--schedulers": addresses(network, schedulers),
        "--transactions": str(options.stage >= TRANSACTIONS).lower(),
        "--keys": KEYS,
        "--workers": WORKERS,
        "--rate": options.rate,
        "--value-bytes": VALUE_BYTES_MAX,
        "--deadline": f"{DEADLINE_SECONDS}s",
        "--rest": f"{REST_SECONDS}s",
        "--seed": options.seed,
    }
    if options.is_handout:
        flags["--locks"] = "false"
    if options.is_serializable:
        flags["--serializable"] = "true"
    if options.history:
        flags["--history"] = options.history
    return [programs / PROGRAM, *group.words({key: str(value) for key, value in flags.items()})]


def soak(arena: Arena, options: Options, outcome: Outcome) -> None:
    """Injects one fault after the other, until the time is over or each has occurred once."""
    arena.wait_whole()
    arena.wait_answers()
    arena.load.end_phase()
    chosen, outcome.left_out = choose(arena, options.only, has_doctor=not options.is_handout)
    for fault in sequence(chosen, arena, options.minutes):
        if options.minutes:
            arena.run_for(arena.random.uniform(0, CALM_SECONDS_MAX))
            arena.load.end_phase()
        outcome.add(strike(fault, arena))
        verdict = within_budget(fault, outcome.faults[-1])
        if verdict:
            outcome.verdicts.append(verdict)
    arena.end_changes()
    if arena.changes:
        outcome.region_changes = dict(arena.changes.made)
    arena.wait_whole()
    counts = arena.load.counts()
    outcome.written, outcome.timestamps = counts["written"], counts["timestamps"]
    arena.load.stop()
    if arena.changes:
        under_load = arena.merges()
        arena.wait_merge()
        outcome.region_changes["merge"] = merges = arena.merges()
        figures = f"{merges} times, {under_load} of them under load"
        outcome.verdicts.append(Verdict("regions merge", merges > 0, figures))
    checked = arena.read_all()
    arena.load.finish()
    if arena.schedulers:
        outcome.verdicts.append(timestamps_increase(outcome))
    say(f"{checked['keys']} keys were read and checked at the end, in {checked['seconds']:.1f} s")


def choose(arena: Arena, only: list[str], has_doctor: bool = True) -> tuple[list[Fault], list[str]]:
    """Returns the faults to inject, and the reasons why others are left out."""
    chosen, left_out = [], []
    disks = {"fill-disk": arena.own_disk, "fill-scheduler": arena.scheduler_disks}
    for fault in faults.FAULTS:
        if only and fault.name not in only:
            continue
        if fault.needs and not arena.schedulers:
            continue
        if fault.needs == faults.DOCTOR and not has_doctor:
            continue
        if fault.name in disks and not disks[fault.name]:
            left_out.append(f"{fault.name}: only root can mount a disk")
        else:
            chosen.append(fault)
    for why in left_out:
        say(f"left out: {why}")
    return chosen, left_out


def sequence(chosen: list[Fault], arena: Arena, minutes: float) -> Iterator[Fault]:
    """Yields the faults in order: each one once, or as many as the time allows."""
    deck = faults.drawn(chosen, arena.random)
    if not minutes:
        for _ in chosen:
            yield next(deck)
        return
    while arena.now() < minutes * 60:
        yield next(deck)


def strike(fault: Fault, arena: Arena) -> Struck:
    """Injects one fault, waits until all stores work again, and checks all keys."""
    begin, stood = arena.now(), arena.standstill.seconds
    try:
        whom = fault.run(arena)
    except Failure:
        say(f"{begin:7.1f} s  {fault.name:<17} {arena.now() - begin:5.1f} s  ends the run")
        raise
    arena.wait_whole()
    arena.wait_answers()
    arena.read_all()
    arena.wait_dashboard(is_available=True)
    counts = arena.load.end_phase()
    struck = Struck(begin, fault.name, whom, arena.now() - begin, counts)
    struck.standstill_seconds = arena.standstill.seconds - stood
    if struck.standstill_seconds:
        whom += f" (the whole machine stood still for {struck.standstill_seconds:.0f} s)"
    failed = sum(counts["failed_calls"].values())
    gaps = f"{counts['longest_gap_seconds']:4.1f} s without a write"
    if arena.schedulers:
        gaps += f", {counts['longest_timestamp_gap_seconds']:4.1f} s without a timestamp"
    say(
        f"{begin:7.1f} s  {fault.name:<17} {struck.seconds:5.1f} s  {failed:3d} calls failed, "
        f"{gaps}  {whom}"
    )
    return struck


def within_budget(fault: Fault, struck: Struck) -> Verdict | None:
    """Checks that the fault made no calls fail. Returns None if calls may fail."""
    if fault.calls_may_fail or struck.standstill_seconds:
        return None
    failed = struck.counts["failed_calls"]
    figures = f"{sum(failed.values())} of them after {DEADLINE_SECONDS} s"
    if failed:
        figures += f", the first with: {struck.counts['first_failure']}"
    return Verdict(f"{fault.name} at {struck.at:.0f} s fails no call", not failed, figures)


def timestamps_increase(outcome: Outcome) -> Verdict:
    """Returns the verdict on the timestamps. A wrong one would have ended the run."""
    gaps = [(s.counts["longest_timestamp_gap_seconds"], s.name) for s in outcome.faults]
    gap, fault = max(gaps, default=(0.0, "no fault"))
    figures = (
        f"{outcome.timestamps} requests got higher ones than all before; at most {gap:.1f} s "
        f"without one ({fault})"
    )
    return Verdict("timestamps increase", outcome.timestamps > 0, figures)


def final_verdicts(arena: Arena, options: Options) -> list[Verdict]:
    """Returns the verdicts on the samples."""
    found = verdicts.bounded(arena.samples, BOUNDS)
    # In a short run, all processes are young, and their memory grows while the caches fill.
    if options.minutes:
        for role in ("store", "scheduler") if arena.schedulers else ("store",):
            found.append(verdicts.flat("memory", arena.samples, arena.now(), role))
    if options.minutes >= STEADY_MINUTES:
        found.append(verdicts.flat("disk", arena.samples, arena.now(), "store"))
    if arena.ctl and options.stage >= TRANSACTIONS and arena.now() > VERSION_SECONDS_MAX:
        keys = map(account_text, range(0, KEYS, KEYS // 50))
        histories = [arena.ctl("mvcc", key, "--limit", "0") for key in keys]
        found.append(verdicts.collected(histories, time.time(), VERSION_SECONDS_MAX))
    return found


def show(outcome: Outcome) -> None:
    """Prints the result of a run."""
    if outcome.longest_gap_seconds:
        say("the longest time without a write, for each kind of fault:")
    for name, seconds in sorted(outcome.longest_gap_seconds.items()):
        say(f"  {name:<17} {seconds:5.1f} s")
    for verdict in outcome.verdicts:
        word = colour("yes", GREEN) if verdict.passed else colour("NO ", RED)
        say(f"  {word}  {verdict.name}: {verdict.figures}")
    if not outcome.failure:
        changes = sum(outcome.region_changes.values())
        also = f" and {changes} changes of regions" if changes else ""
        say(
            f"{len(outcome.faults)} faults{also} in {duration(outcome.seconds)}, "
            f"{outcome.written} acknowledged writes, and every answer was correct"
        )
    say(colour("passed", GREEN) if outcome.passed else colour("FAILED", RED))


def write_json(outcome: Outcome, file: Path) -> None:
    """Writes the result as JSON."""
    content = {"passed": outcome.passed, **asdict(outcome), "written_at": int(time.time())}
    file.write_text(json.dumps(content, indent=2) + "\n", encoding="utf-8")
