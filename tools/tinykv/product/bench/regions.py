"""./tinykv bench regions: starts the stores whose regions tinykv-bench changes."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Sequence
from pathlib import Path

from ...cluster import leader, server
from ...cluster.address import Address
from ...console import Step
from .cluster import (
    FIXED_REGIONS,
    NODES,
    Programs,
    free_addresses,
    launch,
    store_plan,
    temporary_folder,
)


def measure(
    state: Path, programs: Programs, words: Sequence[str], call: Callable[[list], int]
) -> int:
    """Starts the stores and passes a command line of tinykv-bench to `call`. Returns its result.

    The data and the logs are in a temporary folder below `state`. The stores and the folder are
    always removed.
    """
    with contextlib.ExitStack() as stack:
        clients = start(programs.server, temporary_folder(state, stack), stack)
        addresses = ",".join(map(str, clients))
        return call([programs.bench, "regions", *words, "--addresses", addresses])


def start(program: Path, folder: Path, stack: contextlib.ExitStack) -> list[Address]:
    """Starts a new cluster, and one more store, to which regions can move."""
    addresses = free_addresses(2 * (NODES + 1))
    clients, status_pages = addresses[: NODES + 1], addresses[NODES + 1 :]
    new = {**FIXED_REGIONS, "--cluster.new": "true"}
    first = [
        store_plan(program, folder, number, clients[:NODES], status_pages[number - 1], new)
        for number in range(1, NODES + 1)
    ]
    joins = {**FIXED_REGIONS, "--cluster.join": "true"}
    last = store_plan(program, folder, NODES + 1, clients, status_pages[NODES], joins)
    with Step("starting tinykv") as step:
        started = launch(first, stack)
        leader.wait_for([server.new_member(plan, child) for plan, child, _ in started], started)
        launch([last], stack)
        step.result(f"{NODES + 1} stores serve")
    return clients
