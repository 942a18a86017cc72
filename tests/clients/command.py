"""./tinykv clients: tests real clusters with TiKV's clients, and with ours for Python."""

from __future__ import annotations

import argparse
import contextlib
import json
import shutil
import tempfile
import time
from collections import Counter
from collections.abc import Callable, Collection, Sequence
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path

from tinykv import solution
from tinykv.console import (
    GREEN,
    RED,
    Failure,
    Step,
    UsageError,
    colour,
    did_you_mean,
    duration,
    say,
)
from tinykv.files import with_umask
from tinykv.flags import Parser
from tinykv.workspace import Workspace, shown

from tinykv import install
from teaching import sandboxed
from tinykv.install import Command, Unavailable
from ..harness import add_programs_flag, find_programs
from . import calls, examples, loads, own_client, ycsb
from .arena import PROGRAMS, Arena

PASSED, FAILED, SKIPPED = "passed", "failed", "skipped"

# In a sandbox, this has the command of each client's driver, or the reason why it is unavailable.
PREINSTALLED: dict[str, Command | str] = {}


@dataclass(frozen=True)
class Test:
    """One test. It gets a new cluster and the command of the driver, and returns a summary."""

    name: str
    mode: str
    run: Callable[[Workspace, Arena, Command], str]
    tls: bool = False
    raw_port: bool = False
    stage: int | None = None  # By default, the first one that serves the mode.


@dataclass(frozen=True)
class Client:
    """A library, with the function that installs it and returns the command of its driver."""

    summary: str
    install: Callable[[Workspace], Command]
    tests: Sequence[Test]
    by_default: bool = True
    needs_raw_port: bool = True  # for raw keys in a cluster with transactions


@dataclass(frozen=True)
class Library:
    """Checks each call of a client, and then runs a load with faults."""

    left_out: Collection[calls.Check]
    # If false, the client's scans miss keys after a split or a change of leader, until another call
    # updates its cache. The scheduler may change leaders at any time, so a check gets several
    # attempts, and the load reads without scans.
    has_reliable_scans: bool

    def __call__(self, workspace: Workspace, arena: Arena, program: Command) -> str:
        drivers = [arena.connect(program) for _ in range(3)]
        scene = calls.Scene(
            arena.mode, *drivers[:2], lambda: arena.connect(driver_of(workspace, "client-go"))
        )
        scene.reset()  # The client learns the first region, so the splits make its cache wrong.
        for key in calls.SPLITS:
            arena.split(key)
        checks = [check for check in calls.CHECKS[arena.mode] if check not in self.left_out]
        skipped = None
        for check in checks:
            try:
                calls.run(check, scene, attempts=1 if self.has_reliable_scans else 5)
            except Unavailable as reason:
                skipped = f"the rest has passed, but the checks of locks need client-go: {reason}"
        work = loads.create(arena.mode, drivers, self.has_reliable_scans)
        summary = loads.run_with_faults(arena, work)
        if skipped:
            raise Unavailable(skipped)
        return f"{len(checks)} checks; {summary}"


def library(
    mode: str, *left_out: calls.Check, tls: bool = False, has_reliable_scans: bool = True
) -> Test:
    """Returns the test of a library. `left_out` has the checks of calls that it lacks."""
    return Test(f"{mode} tls" if tls else mode, mode, Library(left_out, has_reliable_scans), tls)


def at_raw_port(test: Test) -> Test:
    """Returns a raw test for the default cluster."""
    return replace(test, name=test.name.replace("raw", "raw port"), raw_port=True)


def workloads(mode: str) -> Test:
    """Returns a test of go-ycsb."""
    return Test(mode, mode, lambda _workspace, arena, program: ycsb.test(arena, program))


def example(program: str) -> Test:
    """Returns the test of an example in the documents."""
    return Test(program, "txn", lambda workspace, arena, _: examples.test(workspace, arena, program))


OWN_RAW_TEST = library(
    "raw", calls.reverse_scans, calls.scans_of_keys, calls.range_deletes, calls.checksums
)
# The client chooses the number of phases by itself, and does not tell it.
NOT_IN_OWN_TXN = calls.scans_of_keys, calls.inserts, calls.one_phase_commits, calls.async_commits

CLIENTS = {
    own_client.NAME: Client(
        "our own client for Python",
        own_client.driver,
        [
            OWN_RAW_TEST,
            replace(OWN_RAW_TEST, name="raw in stage 4", stage=4),
            library("txn", *NOT_IN_OWN_TXN),
            library("txn", *NOT_IN_OWN_TXN, tls=True),
        ],
        needs_raw_port=False,
    ),
    "client-go": Client(
        "TiKV's client for Go",
        partial(install.go, name="go"),
        [
            library("raw"),
            library("raw", tls=True),
            library("txn", calls.scans_of_keys),
            library("txn", calls.scans_of_keys, tls=True),
            example("hello.go"),
        ],
    ),
    "go-ycsb": Client(
        "the benchmark YCSB, with client-go of 2022",
        partial(install.go, name="ycsb"),
        [workloads("raw"), workloads("txn")],
    ),
    "tikv-client": Client(
        "TiKV's client for Python, with an older client for Rust inside",
        partial(install.python, package="tikv-client"),
        [
            library(
                "raw",
                *(calls.reverse_scans, calls.swaps, calls.times_to_live, calls.checksums),
                has_reliable_scans=False,  # They ignore region errors.
            ),
            library(
                "txn",
                *(calls.reverse_scans, calls.one_phase_commits, calls.async_commits),
                # If a secondary lock has expired, this client ignores the heartbeats of its owner.
                calls.live_secondary_locks,
                calls.passing_readers,  # Its reads cannot name the locks to pass.
            ),
        ],
    ),
    "tikv-python": Client(
        "an independent client in pure Python",
        partial(install.python, package="tikv-python"),
        [library("raw")],
    ),
    "rust": Client(
        "TiKV's client for Rust, the crate tikv-client",
        install.rust,
        [
            # Raw scans of version 0.4.0 have two bugs. After the last region, they begin again with
            # the first one. Reverse scans visit the regions in ascending order.
            library("raw", calls.scans_without_end, calls.reverse_scans, calls.checksums),
            library("txn", calls.passing_readers),
        ],
        by_default=False,
    ),
    "java": Client(
        "TiKV's client for Java",
        install.java,
        [
            library("raw", calls.reverse_scans, calls.checksums),
            library(
                "txn",
                *(calls.reverse_scans, calls.scans_of_keys, calls.inserts, calls.locked_keys),
                *(calls.one_phase_commits, calls.async_commits, calls.pessimistic_commits),
            ),
        ],
        by_default=False,
    ),
    "plot": Client(
        "the example in docs/examples, with tikv-client",
        partial(install.python, package="tikv-client"),
        [example("benchmark.py")],
        by_default=False,
    ),
}


def command(workspace: Workspace, parser: Parser, words: Sequence[str]) -> int:
    """Runs ./tinykv clients with the flags in `words`."""
    lines = [
        f"  {name:<13} {client.summary}{'' if client.by_default else ' (not by default)'}"
        for name, client in CLIENTS.items()
    ]
    parser.epilog = "\n".join(["clients:", *lines])
    parser.add_argument("names", nargs="*", metavar="NAME", type=known, help="see below")
    parser.add_argument("--all", action="store_true", help="test all clients")
    parser.add_argument("--strict", action="store_true", help="also fail if a test is skipped")
    add_programs_flag(parser)
    solution.add_flag(workspace, parser)
    parser.add_argument("--drivers", type=json.loads, help=argparse.SUPPRESS)  # See in_sandbox().
    options = parser.parse(words)
    if options.all and options.names:
        parser.error("use either names or --all")
    if options.solution and options.programs:
        parser.error("use either --solution or --programs")
    names = options.names or [n for n, client in CLIENTS.items() if client.by_default or options.all]
    if solution.needs_sandbox(options):
        return in_sandbox(workspace, options.solution, names, ["--strict"] * options.strict)
    PREINSTALLED.update(options.drivers or {})
    tree = solution.prepared(workspace, options.solution)
    programs = find_programs(tree, options.programs, PROGRAMS)
    verdicts = Counter(
        verdict for name in names for verdict in test_client(workspace, programs, name)
    )
    say(", ".join(f"{verdicts[verdict]} {verdict}" for verdict in (PASSED, FAILED, SKIPPED)))
    return 1 if verdicts[FAILED] or (options.strict and verdicts[SKIPPED]) else 0


def in_sandbox(workspace: Workspace, code: str, names: Sequence[str], flags: Sequence[str]) -> int:
    """Installs the clients, which needs the network, and runs their tests in a sandbox."""
    tree = solution.prepared(workspace, code)
    drivers: dict[str, list[str] | str] = {}
    readable = [install.output(workspace)]
    for name in dict.fromkeys([*names, "client-go"]):  # The checks of locks need client-go.
        try:
            with Step(f"installing {name}"), with_umask(0o022):  # Another user may run them.
                program, *rest = map(str, CLIENTS[name].install(workspace))
        except Unavailable as reason:
            drivers[name] = str(reason)
            continue
        path = Path(shutil.which(program) or program)
        drivers[name] = [str(path), *(one.replace(f"{workspace.root}/tests/", "tests/") for one in rest)]
        # Python and Java need these folders of their installation.
        readable += [path, *(path.resolve().parents[1] / folder for folder in ("lib", "conf"))]
    words = ["./tinykv", "clients", *names, *flags, "--drivers", json.dumps(drivers)]
    return sandboxed.run(workspace, tree.root, words, readable)


def driver_of(workspace: Workspace, name: str) -> Command:
    """Installs a client, and returns the command of its driver. Errors: Unavailable; Failure."""
    found = PREINSTALLED.get(name) or CLIENTS[name].install(workspace)
    if isinstance(found, str):
        raise Unavailable(found)
    return found


def known(name: str) -> str:
    """Parses the name of a client."""
    if name not in CLIENTS:
        guess = did_you_mean(name, CLIENTS)
        raise UsageError(f"unknown client '{name}'{guess} (clients: {', '.join(CLIENTS)})")
    return name


def test_client(workspace: Workspace, programs: Path, name: str) -> list[str]:
    """Installs a client and runs its tests. Prints and returns their verdicts."""
    client = CLIENTS[name]
    tests = list(client.tests)
    if PREINSTALLED:  # The examples download their clients, and a sandbox has no network.
        tests = [test for test in tests if test.name not in examples.DOCUMENTS]
    if client.needs_raw_port:
        tests += [at_raw_port(test) for test in tests if test.mode == "raw"]
    try:
        with Step(f"installing {name}"):
            program = driver_of(workspace, name)
    except (Unavailable, Failure) as problem:
        return [report_problem(name, problem)] * len(tests)
    verdicts = []
    for test in tests:
        begin = time.monotonic()
        try:
            summary = run_test(workspace, programs, test, program)
        except (Unavailable, Failure) as problem:
            verdicts.append(report_problem(f"{name} {test.name}", problem))
            continue
        elapsed = duration(time.monotonic() - begin)
        say(f"{colour(PASSED, GREEN)}  {name} {test.name} in {elapsed}: {summary}")
        verdicts.append(PASSED)
    return verdicts


def run_test(workspace: Workspace, programs: Path, test: Test, program: Command) -> str:
    """Runs a test on a new cluster. The data and the logs remain only after a Failure."""
    parent = workspace.state / "clients"
    parent.mkdir(parents=True, exist_ok=True)
    folder = Path(tempfile.mkdtemp(prefix=f"{test.mode}-", dir=parent))
    with contextlib.ExitStack() as removal:
        removal.callback(shutil.rmtree, folder)
        try:
            with contextlib.ExitStack() as processes:
                arena = Arena(
                    programs, test.mode, folder, processes, test.tls, test.raw_port, test.stage
                )
                try:
                    return test.run(workspace, arena, program)
                finally:
                    arena.check()  # A crash is the cause of any other failure.
        except Failure as failure:
            removal.pop_all()
            raise Failure(f"{failure}; logs: {shown(folder)}", failure.details) from None


def report_problem(name: str, problem: Unavailable | Failure) -> str:
    """Prints why a test has not passed, and returns its verdict."""
    if isinstance(problem, Unavailable):
        say(f"{SKIPPED} {name}: {problem}")
        return SKIPPED
    if problem.details.strip():
        say(problem.details.strip("\n"))
    say(f"{colour(FAILED, RED)}  {name}: {problem}")
    return FAILED
