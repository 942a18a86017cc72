"""Starts the servers of a stage, and restarts dead ones."""

from __future__ import annotations

import contextlib
import dataclasses
import shutil
import signal
import subprocess
from collections.abc import Iterator, Sequence
from pathlib import Path

from ..console import Step, warn
from ..files import present
from ..workspace import Workspace
from . import leader, plans, server, state
from .server import Plan
from .state import Cluster

Started = tuple[Plan, subprocess.Popen, int]


def start(workspace: Workspace, running: Cluster, wanted: Sequence[Plan]) -> Cluster:
    """Starts servers in addition to those in `running`, and waits until they serve.

    From stage 2 on, it also waits for a leader. If anything fails, it stops all servers that it has
    started and deletes their new data.
    """
    started: list[Started] = []
    cluster = running
    try:
        for role in ("scheduler", "store"):  # Stores need a scheduler to start.
            group = [plan for plan in wanted if plan.role == role]
            if group:
                cluster = start_group(workspace, cluster, group, started)
        return cluster
    except BaseException:
        with uninterrupted():
            server.abandon([child for _, child, _ in started])
            if running.members:
                state.save(workspace, running)
            else:
                state.remove(workspace)
            for plan, _, _ in started:
                if plan.new_data is not None:
                    shutil.rmtree(plan.new_data, ignore_errors=True)
        raise


@contextlib.contextmanager
def uninterrupted() -> Iterator[None]:
    """Delays Ctrl-C and the like until the end of the block. REQUIRES: this is the main thread."""
    arrived: list[int] = []
    # A mask would be simpler, but the servers would inherit it.
    handlers = {
        number: signal.signal(number, lambda number, _: arrived.append(number))
        for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)
    }
    try:
        yield
    finally:
        for number, handler in handlers.items():
            signal.signal(number, handler)
        for waiting in arrived:
            signal.raise_signal(waiting)


def start_group(
    workspace: Workspace, running: Cluster, wanted: Sequence[Plan], started: list[Started]
) -> Cluster:
    """Starts servers with the same role, and adds them to `started`."""
    members = list(running.members)
    new: list[Started] = []
    for plan in wanted:
        log_begin = server.prepare_log(plan.log)
        with uninterrupted():  # No server may run without a record.
            new.append((plan, server.spawn(plan), log_begin))
            started.append(new[-1])
            members.append(server.new_member(plan, new[-1][1]))
            state.save(workspace, dataclasses.replace(running, members=members))
    for plan, child, log_begin in new:
        with Step(f"starting {plan.name}") as step:
            answer = server.wait_until_serving(plan, child, log_begin)
            step.result("serves")
        place = next(i for i, member in enumerate(members) if member.pid == child.pid)
        members[place] = dataclasses.replace(
            members[place], address=answer["address"], data=answer["data"]
        )
    members.sort(key=lambda member: member.name)
    cluster = dataclasses.replace(running, members=members)
    state.save(workspace, cluster)
    if running.stage >= 2:
        wait_for_leader(cluster, wanted[0].role, new)
    return cluster


def wait_for_leader(cluster: Cluster, role: str, started: Sequence[Started]) -> None:
    """Waits until the servers with this role have a leader."""
    with Step("electing a leader") as step:
        if role == "store" and cluster.schedulers:
            # Regions may be moving, so the stores may never agree on all leaders.
            leader.wait_for(cluster.stores, started, leader.leader)
        else:
            members = [member for member in cluster.members if member.role == role]
            step.result(f"{role}-{leader.wait_for(members, started)} leads")


def revive(workspace: Workspace, cluster: Cluster, program: Path) -> Cluster:
    """Restarts the dead servers of a cluster on their old data.

    If there is a scheduler, a user may remove a store: stop it, and delete its data.
    """
    running = [member for member in cluster.members if member.alive()]
    dead = []
    for member in cluster.members:
        if member.alive():
            continue
        if cluster.schedulers and member.role == "store" and not present(Path(member.data)):
            warn(f"{member.name} is left out, because its data was deleted")
            continue
        warn(f"{member.name} (pid {member.pid}) had died; starting it again")
        dead.append(member)
    restarts = [plans.revival(program, member) for member in dead]
    rest = dataclasses.replace(cluster, members=running)
    state.save(workspace, rest)
    try:
        return start(workspace, rest, restarts)
    except BaseException:
        state.save(workspace, cluster)  # Keep the dead servers, so that the next `up` restarts them.
        raise
