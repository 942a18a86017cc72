"""Installs etcd, and starts a cluster of it for comparison."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import ExitStack
from pathlib import Path

from tinykv import workspace
from tinykv.cluster import server
from tinykv.cluster.address import Address
from tinykv.console import Failure, Step
from tinykv.files import cache_folder
from tinykv.install import GO_SETTINGS, Unavailable, go_toolchain, run

from tests.harness import NODES, Cluster, Server, free_addresses, wait_for

MODULE = "go.etcd.io/etcd/server/v3"
VERSION = "3.7.4"
STATUS = "/v3/maintenance/status"

# etcd keeps all versions of all values. With its default quota of 2 GiB, a run with large values
# would fail.
QUOTA_BYTES = 8 << 30
# These settings give etcd more memory, so that it needs less processor time.
ENTRIES_PER_SNAPSHOT = 100_000
ENVIRONMENT = {"GOGC": "400"}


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


def start(program: Path, folder: Path, stack: ExitStack) -> list[Server]:
    """Starts three servers, and returns the leader first. Clients call their status addresses."""
    cluster = Cluster(program.parent, folder, stack)
    nodes = [cluster.add_server(f"etcd-{n + 1}", program.name) for n in range(NODES)]
    clients, peers = [node.status for node in nodes], free_addresses(NODES)
    for number, node in enumerate(nodes, 1):
        node.flags, node.env = flags(number, clients, peers, node.data), ENVIRONMENT
        node.spawn()
    nodes.insert(0, nodes.pop(wait_for_leader(nodes) - 1))
    return nodes


def agreed(reports: Sequence[dict | None]) -> int:
    """Returns the number of the leader if all servers name the same one, else 0."""
    leaders = {(report or {}).get("leader") for report in reports}
    members = [(report or {}).get("header", {}).get("member_id") for report in reports]
    if len(leaders) != 1 or (leader := leaders.pop()) not in members or leader is None:
        return 0
    return members.index(leader) + 1


def wait_for_leader(nodes: Sequence[Server]) -> int:
    """Waits until all servers agree on a leader, and returns its number."""

    def find() -> int:
        for node in nodes:
            if node.process.poll() is not None:
                how = f"ended with status {node.process.returncode} at its start"
                raise Failure(f"{node.name} {how}", server.tail(node.log_file))
        return agreed([server.ask_json(node.status, "POST", STATUS, "{}") for node in nodes])

    return wait_for("etcd has elected a leader", find, lambda: server.tail(nodes[0].log_file))
