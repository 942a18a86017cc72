"""Installs etcd, and starts a cluster of it for comparison."""

from __future__ import annotations

import subprocess
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path

from ... import workspace
from ..install import GO_SETTINGS, Unavailable, go_toolchain, run
from ...cluster import server
from ...cluster.address import Address
from ...console import Failure, Step
from ...files import cache_folder

MODULE = "go.etcd.io/etcd/server/v3"
VERSION = "3.7.4"

# The longest time to wait for a leader. An election usually takes a second or two.
START_SECONDS_MAX = 60.0

# etcd keeps all versions of all values. With its default quota of 2 GiB, a run with large values
# would fail.
QUOTA_BYTES = 8 << 30
# These settings give etcd more memory, so that it needs less processor time.
ENTRIES_PER_SNAPSHOT = 100_000
ENVIRONMENT = ("env", "GOGC=400")


@dataclass(frozen=True)
class Node:
    """One server of the cluster."""

    number: int
    client: Address
    child: subprocess.Popen
    log: Path


def install() -> Path:
    """Returns the path of etcd in VERSION. Installs it from its Go module the first time."""
    program = cache_folder() / f"etcd-{VERSION}" / "etcd"
    if program.exists():
        return program
    program.parent.mkdir(parents=True, exist_ok=True)
    # `go install` refuses this module, because it has replace directives.
    program.with_name("go.mod").write_text("module peer\n")
    with Step(f"installing etcd {VERSION}"):
        try:
            go = go_toolchain(workspace.here())
            for words in (["get", f"{MODULE}@v{VERSION}"], ["build", "-o", "etcd.new", MODULE]):
                run([go, *words], program.parent, downloads=True, env=GO_SETTINGS)
        except Unavailable as reason:
            raise Failure(f"etcd cannot be installed: {reason}") from reason
    return program.with_suffix(".new").rename(program)


def flags(
    number: int, clients: Sequence[Address], peers: Sequence[Address], data: Path
) -> list[str]:
    """Returns the flags of server `number` (from 1). fsync stays on, which is the default."""
    client, peer = clients[number - 1], peers[number - 1]
    members = ",".join(f"etcd-{n}=http://{address}" for n, address in enumerate(peers, 1))
    pairs = {
        "--name": f"etcd-{number}",
        "--data-dir": str(data),
        "--listen-client-urls": f"http://{client}",
        "--advertise-client-urls": f"http://{client}",
        "--listen-peer-urls": f"http://{peer}",
        "--initial-advertise-peer-urls": f"http://{peer}",
        "--initial-cluster": members,
        "--initial-cluster-state": "new",
        "--quota-backend-bytes": str(QUOTA_BYTES),
        "--snapshot-count": str(ENTRIES_PER_SNAPSHOT),
        "--logger": "zap",
        "--log-level": "warn",
    }
    return [word for pair in pairs.items() for word in pair]


def start(
    program: Path,
    folder: Path,
    addresses: Sequence[Address],
    watch: Callable[[subprocess.Popen], object],
) -> list[Node]:
    """Starts one server for each pair of addresses, and passes each child process to `watch`."""
    count = len(addresses) // 2
    clients, peers = addresses[:count], addresses[count:]
    nodes: list[Node] = []
    for number in range(1, count + 1):
        words = flags(number, clients, peers, folder / f"etcd-{number}")
        log = folder / f"etcd-{number}.log"
        plan = server.Plan(program, words, clients[number - 1], log, prefix=ENVIRONMENT)
        child = server.spawn(plan)
        watch(child)
        nodes.append(Node(number, clients[number - 1], child, log))
    return nodes


def status(client: Address) -> dict | None:
    """Returns a server's status, or None if there is no valid answer."""
    return server.ask_json(client, "POST", "/v3/maintenance/status", "{}")


def agreed(reports: Sequence[dict | None]) -> int:
    """Returns the number of the leader if all servers name the same one, else 0."""
    leaders = {(report or {}).get("leader") for report in reports}
    members = [(report or {}).get("header", {}).get("member_id") for report in reports]
    if len(leaders) != 1 or (leader := leaders.pop()) not in members or leader is None:
        return 0
    return members.index(leader) + 1


def leader_of(nodes: Sequence[Node]) -> int:
    """Asks all servers for the leader. Returns its number, or 0 if they do not agree."""
    return agreed([status(node.client) for node in nodes])


def wait_for_leader(nodes: Sequence[Node]) -> int:
    """Waits until all servers agree on a leader, and returns its number."""
    deadline = time.monotonic() + START_SECONDS_MAX
    while True:
        for node in nodes:
            if node.child.poll() is not None:
                how = f"ended with status {node.child.returncode} at its start"
                raise Failure(f"etcd-{node.number} {how}", server.tail(node.log))
        if found := leader_of(nodes):
            return found
        if time.monotonic() > deadline:
            raise Failure(
                f"etcd has elected no leader within {START_SECONDS_MAX:.0f} s",
                server.tail(nodes[0].log),
            )
        time.sleep(server.POLL_SECONDS)
