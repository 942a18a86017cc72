"""./tinykv bench txn: starts the stores of stage 4 and the systems that they are compared with."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Sequence
from pathlib import Path

from tinykv.cluster import group, plans
from tinykv.console import Step

from tests.harness import NODES, Cluster, pids_of, temporary_folder
from . import postgres
from .cluster import (
    FIXED_REGIONS,
    Programs,
    Subject,
    find_etcd,
    peers_of,
    start_etcd,
    start_tinykv,
    values_of,
)

# The other workloads need regions that stay as they are.
THROUGH_THE_LIBRARY = ("txn-1", "txn-256", "read-256")


def measure(
    state: Path, programs: Programs, words: Sequence[str], call: Callable[[list], int]
) -> int:
    """Starts all servers and passes a command line of tinykv-bench to `call`. Returns its result.

    The data and the logs are in a temporary folder below `state`. The servers and the folder are
    always removed.
    """
    peers = peers_of(words)
    etcd_program = find_etcd(programs) if "etcd" in peers else None
    postgres_programs = postgres.find() if "postgres" in peers else None
    only = ",".join(values_of("--only", words)).split(",")
    settings = {} if set(only) <= set(THROUGH_THE_LIBRARY) else FIXED_REGIONS
    with contextlib.ExitStack() as stack:
        folder = temporary_folder(state, stack)
        flags = ["--folder", str(folder)]
        subjects = [
            start_tinykv(
                programs.server.with_name(plans.SERVERS[3]), folder, stack, "raw", FIXED_REGIONS
            ),
            start_stores(programs.server, folder, stack, settings),
            start_one_store(programs.server, folder, stack),
        ]
        if etcd_program is not None:
            subjects.append(start_etcd(etcd_program, folder, stack))
        if postgres_programs is not None:
            subjects.append(start_postgres(postgres_programs, folder, stack))
            flags += ["--pgbench", str(postgres_programs / "pgbench")]
        for subject in subjects:
            flags += ["--subject", subject.flag]
        return call([programs.bench, "txn", *words, *flags])


def start_stores(
    program: Path, folder: Path, stack: contextlib.ExitStack, settings: dict[str, str]
) -> Subject:
    """Starts three stores of stage 4 and a scheduler."""
    cluster = Cluster(program.parent, folder / "tinykv", stack)
    with Step("starting tinykv") as step:
        cluster.start_default(*group.words(settings))
        step.result(f"{NODES} stores serve")
    return Subject("tinykv", cluster.stores[0].address, pids_of(cluster.stores))


def start_one_store(program: Path, folder: Path, stack: contextlib.ExitStack) -> Subject:
    """Starts a standalone server of stage 4."""
    cluster = Cluster(program.parent, folder / "one-store", stack)
    with Step("starting one store") as step:
        cluster.start_static(program.name, count=1)
        step.result("serves")
    return Subject("one-store", cluster.addresses(), pids_of(cluster.stores))


def start_postgres(programs: Path, folder: Path, stack: contextlib.ExitStack) -> Subject:
    """Starts a server of PostgreSQL."""
    with Step("starting postgres") as step:
        child = postgres.start(
            programs, folder / "postgres", lambda child: stack.callback(postgres.end, child)
        )
        step.result("serves")
    return Subject("postgres", folder / "postgres", [child.pid])
