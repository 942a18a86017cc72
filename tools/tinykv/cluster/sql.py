"""Runs a TinySQL server next to a cluster with transactions.

The server is not part of this project. It keeps no data of its own, so `up` starts a new one if it has
died.
"""

from __future__ import annotations

import argparse
import dataclasses
import json
import os
import socket
import time
from pathlib import Path

from ..console import Failure, Step, UsageError, say
from ..files import write_atomically
from ..workspace import Workspace, shown
from . import address as addresses, security, server, state
from .address import Address
from .plans import TRANSACTIONS
from .state import Cluster, Member

LISTEN = Address("127.0.0.1", 4000)

# The first start of TinySQL creates its system tables, which takes a few seconds.
START_SECONDS_MAX = 180.0


def path(workspace: Workspace) -> Path:
    """Returns the path of the file that remembers the server."""
    return workspace.state / "sql.json"


def load(workspace: Workspace) -> Member | None:
    """Returns the server, or None if it does not run."""
    try:
        member = Member(**json.loads(path(workspace).read_text(encoding="utf-8")))
    except (OSError, ValueError, TypeError):
        return None
    return member if member.alive() else None


def check(program: Path, arguments: argparse.Namespace) -> None:
    """Raises a UsageError if the flags of `up` do not allow to start this program."""
    if not os.access(program, os.X_OK) or program.is_dir():
        raise UsageError(f"--sql {shown(program)}: this is no program; name a TinySQL server")
    if arguments.stage not in (None, TRANSACTIONS) or arguments.standalone:
        raise UsageError("--sql needs a cluster with transactions; leave out --stage and --standalone")
    if arguments.tls:
        raise UsageError("--sql: TinySQL cannot use TLS; leave out --tls")
    if arguments.schedulers == 0:
        raise UsageError("--sql needs a scheduler; leave out --schedulers 0")


def start(workspace: Workspace, program: Path) -> None:
    """Starts TinySQL on the running cluster, unless it runs already. Returns when it serves."""
    with state.lock(workspace):
        member = load(workspace)
        cluster = state.load(workspace)
        if cluster is None or not cluster.schedulers:
            raise Failure("--sql needs a running cluster with a scheduler")
        if security.scheme_of(cluster.members[0].flags) == "https":
            raise Failure("--sql: TinySQL cannot use TLS; start the cluster without it")
        if member is None:
            member = spawn(workspace, cluster, program)
            with Step("starting TinySQL") as step:
                wait_until_serving(member)
                step.result("serves")
    describe(member)


def spawn(workspace: Workspace, cluster: Cluster, program: Path) -> Member:
    """Starts the process and remembers it."""
    if is_served(LISTEN):
        raise Failure(f"another program uses {LISTEN}, the port of TinySQL; stop it first")
    log = Path(cluster.members[0].log).parent / "sql.log"
    server.prepare_log(log)
    schedulers = ",".join(member.address for member in cluster.schedulers)
    flags = ["--store=tikv", f"--path={schedulers}", f"--host={LISTEN.host}", f"-P={LISTEN.port}"]
    flags.append("--report-status=false")
    plan = server.Plan(program=program, flags=flags, status_address=LISTEN, log=log)
    member = dataclasses.replace(
        server.new_member(plan, server.spawn(plan)), address=str(LISTEN), status_address=""
    )
    write_atomically(path(workspace), json.dumps(dataclasses.asdict(member), indent=2) + "\n")
    return member


def is_served(where: Address) -> bool:
    """Returns whether a MySQL server greets its clients at this address."""
    try:
        with socket.create_connection((where.host, where.port), timeout=2) as connection:
            return connection.recv(1) != b""
    except OSError:
        return False


def wait_until_serving(member: Member) -> None:
    """Returns when the server accepts clients. Stops it if that takes too long."""
    deadline = time.monotonic() + START_SECONDS_MAX
    where = addresses.parse(member.address, "address")
    while not is_served(where):
        log = Path(member.log)
        if not member.alive():
            raise Failure(f"TinySQL has ended; its log: {shown(log)}", server.tail(log))
        if time.monotonic() > deadline:
            server.stop(member)
            raise Failure(f"TinySQL did not start in time; its log: {shown(log)}", server.tail(log))
        time.sleep(server.POLL_SECONDS)


def stop(workspace: Workspace) -> None:
    """Stops the server, if it runs."""
    member = load(workspace)
    if member is not None:
        with Step("stopping TinySQL") as step:
            server.stop(member)
            step.result("stopped")
    path(workspace).unlink(missing_ok=True)


def describe(member: Member | None) -> None:
    """Prints how to connect to the server, if there is one."""
    if member is None:
        return
    where = addresses.parse(member.address, "address")
    say(f"TinySQL serves (pid {member.pid}); connect with")
    say(f"  mysql -h {where.host} -P {where.port} -u root")
