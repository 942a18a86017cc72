"""Finds and starts the other databases. Each syncs a commit on a majority before it answers."""

import resource
import shutil
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path

from tinykv.console import Failure
from tinykv.process import output_of, version_of

from tests.harness import NODES, Cluster, free_addresses, pids_of
from . import etcd, postgres
from .job import ETCD, POSTGRES

VERSIONS_MIN = {POSTGRES: 14, ETCD: 3}
PACKAGES = {POSTGRES: "postgresql", ETCD: "etcd"}

# These follow the manual's chapters "Server Configuration" and "WAL Configuration". The data fits
# into the buffers, and a run causes no checkpoint.
POSTGRES_SETTINGS = {
    "fsync": "on",
    "synchronous_commit": "on",
    "shared_buffers": "1GB",
    "max_wal_size": "8GB",
    "checkpoint_timeout": "30min",
    "wal_keep_size": "1GB",
    # Each statement is planned once, and uses the index.
    "plan_cache_mode": "force_generic_plan",
    "random_page_cost": "1.1",
    "enable_seqscan": "off",
    "enable_bitmapscan": "off",
    "jit": "off",
    "unix_socket_directories": "",
    # By default, SERIALIZABLE soon treats the reads of some rows as reads of their whole page or
    # table, which causes needless conflicts. Other levels take no such locks.
    "max_pred_locks_per_page": "64",
    "max_pred_locks_per_relation": "256",
    "max_pred_locks_per_transaction": "128",
}
SPARE_CONNECTIONS = 100  # A standby needs at least as many as initdb has chosen.


@dataclass(frozen=True)
class Servers:
    """The running servers of a system. The first address is that of the leader."""

    addresses: list[str]
    pids: list[int]
    cluster: Cluster | None = None  # is set if the servers are ours


def find(name: str) -> Path:
    """Returns the server of a peer, preferably from $PATH. Errors: Failure with the remedy."""
    found: str | Path | None = shutil.which(name)
    if found is None and name == ETCD:
        return etcd.install()
    if found is None and name == POSTGRES and (folders := postgres.installed(postgres.PROGRAMS)):
        found = folders[-1] / name
    if found is None or version_of(found, "--version") < (VERSIONS_MIN[name],):
        raise Failure(
            f"PATH has no {name} of version {VERSIONS_MIN[name]} or later; install it, "
            f"for example conda-forge's package {PACKAGES[name]}"
        )
    return Path(found).resolve()


def allow_many_sockets() -> None:
    """Raises the limit of open files, because each client of PostgreSQL needs a socket."""
    _, files_max = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))


def start(name: str, program: Path, folder: Path, stack: ExitStack, clients: int) -> Servers:
    """Starts three servers of a peer in `folder`. `stack` ends them."""
    if name == POSTGRES:
        return start_postgres(program, folder, stack, clients, NODES)
    nodes = etcd.start(program, folder, stack)
    return Servers([str(node.status) for node in nodes], pids_of(nodes))


def start_postgres(
    program: Path, folder: Path, stack: ExitStack, clients: int, count: int
) -> Servers:
    """Starts a primary and `count` - 1 standbys."""
    addresses = free_addresses(count)
    folders = [folder / f"postgres-{number}" for number in range(1, count + 1)]
    postgres.create(program.parent, folders[0])
    for standby in folders[1:]:
        output_of(["cp", "-a", folders[0], standby])
        (standby / "data" / "standby.signal").touch()
    shared = {
        **POSTGRES_SETTINGS,
        "max_connections": str(clients + SPARE_CONNECTIONS),
        "synchronous_standby_names": "ANY 1 (*)" if count > 1 else "",
        "primary_conninfo": f"host={addresses[0].host} port={addresses[0].port} user=postgres",
    }
    pids = []
    for address, home in zip(addresses, folders, strict=True):
        settings = {**shared, "listen_addresses": address.host, "port": str(address.port)}
        pids.append(postgres.serve(program.parent, home, settings, stack))
    return Servers(list(map(str, addresses)), pids)
