"""Turns the options of `up` into the flags of each server."""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path

from ..console import UsageError
from ..files import matching
from ..solution import state_of
from ..workspace import Workspace
from . import address as addresses, installed, scheduled, security
from .address import Address
from .group import NUMBER_MAX, STORES_DEFAULT, Group, pairs, settings, words
from .server import Plan, check_config
from .state import Member

# The server program and the main source file of each stage. Some trees lack the newest stages.
SERVERS = {1: "stage1-server", 2: "stage2-server", 3: "stage3-server", 4: "stage4-server"}
SOURCES = {
    1: "stage1-standalone/main.cc",
    2: "stage2-raftkv/server/main.cc",
    3: "stage3-multiraft/server/main.cc",
    4: "stage4-txn/server/main.cc",
}
TRANSACTIONS = 4  # The first stage with transactions.

LISTEN_DEFAULT = "127.0.0.1:20160"
STATUS_LISTEN_DEFAULT = "127.0.0.1:20180"

# The default addresses of store 1 in a cluster. Each further store uses the next ports.
FIRST_STORE_LISTEN_DEFAULT = "127.0.0.1:20161"
FIRST_STORE_STATUS_LISTEN_DEFAULT = "127.0.0.1:20181"


@dataclass(frozen=True)
class Options:
    """The flags of `up`. None means that the user has not set the flag."""

    stage: int = 1
    stores: int | None = None
    schedulers: int | None = None
    data: Path | None = None
    listen: Address | None = None
    status_listen: Address | None = None
    scheduler_listen: Address | None = None
    config: Path | None = None
    tls: bool = False
    insecure: bool = False
    solution: str | None = None

    @property
    def has_scheduler(self) -> bool:
        """Whether the cluster has a scheduler. From stage 3 on, this is the default."""
        return self.stage >= 3 and self.schedulers != 0

    def configured(self) -> dict[str, object]:
        """Reads the top-level keys of the configuration file, if there is one."""
        return settings(self.config) if self.config else {}


def newest(workspace: Workspace) -> int:
    """Returns the newest stage of this tree. A hand-out does not have all stages."""
    if installed.ROOT:
        return TRANSACTIONS
    there = [stage for stage, source in SOURCES.items() if (workspace.root / source).is_file()]
    return max(there, default=min(SOURCES))


def check(options: Options) -> None:
    """Rejects impossible options before anything is built."""
    if installed.ROOT and SERVERS.get(options.stage) not in installed.NAMES:
        raise UsageError(f"--stage {options.stage}: must be 4, or 3 for only raw keys")
    if options.stage not in SERVERS:
        there = ", ".join(str(stage) for stage in SERVERS)
        raise UsageError(f"--stage {options.stage}: unknown stage; this tree has {there}")
    if options.solution and options.stage < 2:
        raise UsageError("--solution needs a cluster; for stage 1, run ./tinykv up in the hand-out")
    if options.stores is not None and options.stage < 2:
        raise UsageError(
            f"--stores {options.stores}: stage {options.stage} runs a single server; "
            "replication begins with stage 2"
        )
    if options.stores is not None and not 0 < options.stores <= NUMBER_MAX:
        raise UsageError(
            f"--stores {options.stores}: must be from 1 to {NUMBER_MAX}; 3 tolerate the loss of one"
        )
    if options.schedulers is not None and options.stage < 3:
        raise UsageError(
            f"--schedulers {options.schedulers}: stage {options.stage} has no scheduler; add "
            "--stage 3"
        )
    if options.schedulers not in (None, *scheduled.COUNTS):
        raise UsageError(
            f"--schedulers {options.schedulers}: must be 1, or 3 to tolerate the loss of one, or 0 "
            "for a cluster without a scheduler"
        )
    if options.scheduler_listen is not None and not options.has_scheduler:
        raise UsageError("--scheduler-listen: this cluster has no scheduler")
    if options.tls and options.insecure:
        raise UsageError("--tls and --insecure contradict each other; remove one")
    if options.config is not None and not options.config.is_file():
        raise UsageError(f"--config {options.config}: no such file")


def protect(workspace: Workspace, options: Options) -> dict[str, str]:
    """Returns the flags about security that all servers get, and creates the files for them."""
    security.remove(workspace)
    if not options.tls:
        return {"--insecure": "true"} if options.insecure else {}
    given = (options.listen, options.status_listen, options.scheduler_listen)
    hosts = [address.reachable.host for address in given if address is not None]
    return security.create(security.folder_of(workspace), options.stage, hosts)


def plan(workspace: Workspace, program: Path, options: Options) -> Plan:
    """Returns the plan for a single server. The server itself checks the configuration.

    Flags of the user override the configuration file, which overrides our defaults.
    """
    flags = protect(workspace, options)
    for key in ("config", "data", "listen", "status_listen"):
        if value := getattr(options, key):
            flags[flag_of(key)] = str(value)
    folder = workspace.state / f"stage{options.stage}"
    log = folder / "server.log"
    check_config(program, words(flags))

    configured = options.configured()
    defaults = {
        "data": str(folder / "data"),
        "listen": LISTEN_DEFAULT,
        "status_listen": STATUS_LISTEN_DEFAULT,
    }
    for key in (key for key in defaults if key not in configured):
        flags.setdefault(flag_of(key), defaults[key])
    status = flags.get("--status-listen") or str(configured["status_listen"])
    return Plan(program, words(flags), addresses.parse(status, "--status-listen"), log)


def cluster_plans(workspace: Workspace, program: Path, options: Options) -> list[Plan]:
    """Returns the plans for the servers of a cluster. The first of each kind checks its settings."""
    stores = store_group(workspace, program, options)
    if options.has_scheduler:
        found = scheduled.plans(
            stores, options.scheduler_listen, options.schedulers, options.stores
        )
        if needs_raw_port(workspace, options):
            found = [scheduled.with_raw_port(plan) for plan in found]
    elif matching(stores.data, "scheduler-*"):
        raise UsageError(f"the cluster in {stores.data} has a scheduler; remove --schedulers 0")
    else:
        numbers = range(1, (options.stores or STORES_DEFAULT) + 1)
        found = stores.static_plans(numbers, may_join=options.stage > 2)
    for first in {plan.role: plan for plan in reversed(found)}.values():
        check_config(first.program, first.flags)
    return found


def needs_raw_port(workspace: Workspace, options: Options) -> bool:
    """Returns whether `up` chooses a raw port. Hand-outs have none, and the user's settings win."""
    configured = options.configured()
    table = configured.get("scheduler")
    is_set = isinstance(table, dict) and "raw_port_offset" in table
    if is_set or configured.get("tikv_protocol") is False:
        return False
    is_product = bool(installed.ROOT) or (workspace.root / "database/raw").is_dir()
    return options.stage == 4 and is_product


def store_group(workspace: Workspace, program: Path, options: Options) -> Group:
    """Returns where the stores are. The flags and the configuration have the addresses of store 1."""
    configured = options.configured()
    check_cluster_settings(options, configured)
    return Group(
        "store",
        program,
        options.config,
        data_of(workspace, options),
        logs_of(workspace, options),
        options.listen or first_address(configured, "listen", FIRST_STORE_LISTEN_DEFAULT),
        options.status_listen
        or first_address(configured, "status_listen", FIRST_STORE_STATUS_LISTEN_DEFAULT),
        protection=protect(workspace, options),
    )


def logs_of(workspace: Workspace, options: Options) -> Path:
    """Returns the folder for the logs of a cluster."""
    return state_of(workspace, options.solution or "") / f"stage{options.stage}"


def data_of(workspace: Workspace, options: Options) -> Path:
    """Returns the folder that has the data folders of a cluster."""
    default = logs_of(workspace, options) / "data"
    # The archive's commands also work in subfolders, and must find the same data there.
    base = workspace.root if installed.ROOT else Path.cwd()
    return options.data or base / str(options.configured().get("data", default))


def check_cluster_settings(options: Options, configured: dict[str, object]) -> None:
    """Rejects a configuration that sets values which `up` chooses for each store."""
    table = configured.get("cluster", {})
    for key in ("store_id", "stores", "new", "scheduler"):
        if isinstance(table, dict) and key in table:
            raise UsageError(
                f"--config {options.config}: remove cluster.{key}; up sets it for each store"
            )


def first_address(configured: dict[str, object], key: str, default: str) -> Address:
    """Returns the configured address of store 1, or the default."""
    return addresses.parse(str(configured.get(key, default)), key)


def revival(program: Path, member: Member) -> Plan:
    """Returns the plan to restart a dead server while the others of its cluster run."""
    flags = pairs(member.flags)
    flags.pop("--cluster.new", None)  # The cluster exists already.
    flags.pop("--cluster.join", None)
    status = addresses.parse(member.status_address, "status address")
    if member.role == "scheduler":
        program = program.with_name(installed.name_of(scheduled.PROGRAM))
    return Plan(program, words(flags), status, Path(member.log), member.number, role=member.role)


def flag_of(key: str) -> str:
    """Returns the flag that sets an option, or overrides a key of the configuration."""
    return "--" + key.replace("_", "-")
