"""./tinykv bench regions: starts the stores whose regions tinykv-bench changes."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Sequence
from pathlib import Path

from tinykv.cluster import group
from tinykv.console import Step

from tests.harness import CLUSTER_ID, NODES, Cluster, member_flags, temporary_folder
from .cluster import FIXED_REGIONS, Programs


def measure(
    state: Path, programs: Programs, words: Sequence[str], call: Callable[[list], int]
) -> int:
    """Starts the stores and passes a command line of tinykv-bench to `call`. Returns its result.

    The data and the logs are in a temporary folder below `state`. The stores and the folder are
    always removed.
    """
    with contextlib.ExitStack() as stack:
        clients = start(programs.server, temporary_folder(state, stack), stack)
        addresses = ",".join(clients)
        return call([programs.bench, "regions", *words, "--addresses", addresses])


def start(program: Path, folder: Path, stack: contextlib.ExitStack) -> list[str]:
    """Starts a new cluster, and one more store, to which regions can move."""
    cluster = Cluster(program.parent, folder, stack)
    flags = group.words(FIXED_REGIONS)
    with Step("starting tinykv") as step:
        cluster.start_static(program.name, *flags)
        last = cluster.add_server("store-4", program.name, *flags, "--cluster.join", "true")
        last.flags += [*member_flags(NODES + 1, cluster.servers), "--cluster.id", CLUSTER_ID]
        cluster.start(last)
        step.result(f"{NODES + 1} stores serve")
    return [store.address for store in cluster.servers]
