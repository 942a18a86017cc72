"""./tinykv up: builds the server of a stage and starts it, from stage 2 on as a cluster."""

from __future__ import annotations

import argparse
import dataclasses
import os
import shlex
from collections.abc import Sequence
from pathlib import Path

from .. import build, solution as solutions
from ..console import Failure, UsageError, say, warn
from ..flags import Parser
from ..workspace import Workspace, shown
from . import address as addresses, copies, installed, last_flags, owner, plans, scheduled
from . import first_start, security, sql, state
from .group import STORES_DEFAULT, remember_cluster_id
from .installed import script, title
from .plans import Options
from .start import revive, start
from .state import Cluster
from .status import MOVED, describe_all, up_command

HELP = f"""\
A flag overrides the configuration file. Without --stage, the command uses the stage that
runs already, or else the newest one.

From stage 2 on, the addresses are those of store 1, by default
{plans.FIRST_STORE_LISTEN_DEFAULT} and {plans.FIRST_STORE_STATUS_LISTEN_DEFAULT}. Store 2 uses the ports after them, and so on.
The data is in DIR/store-1, DIR/store-2 … If none of these folders exists, a new cluster is
created. If some servers of a running cluster have died, up restarts them.

From stage 3 on, a scheduler places the regions. It uses the port of --scheduler-listen, and its
status page is two ports above. The addresses of scheduler 2 are ten ports higher, and so on.
In stage 4 of a checkout, TiKV's raw clients use the port after that of --scheduler-listen.
"""

HELP_OF_ARCHIVE = f"""\
Without flags, up restarts dead servers as they were. After down or a reboot, a flag that you leave
out has its value of the last start, except for --sql. To drop one, such as --tls, edit
.tinykv/flags.json. Another --stage or --data chooses another cluster. A flag overrides the
configuration file.

The addresses are those of store 1, by default {plans.FIRST_STORE_LISTEN_DEFAULT} and {plans.FIRST_STORE_STATUS_LISTEN_DEFAULT}.
Store 2 uses the ports after them, and so on. The data is in DIR/store-1, DIR/store-2 …

The scheduler uses the port of --scheduler-listen, TiKV's raw clients the next one, and the
dashboard the one after that. The ports of scheduler 2 are ten higher, and so on.
"""

# A sandbox has its own network, so the user needs a shell in there.
IN_SANDBOX = """./tinykv up "$@" </dev/null || exit
echo "only this shell reaches the cluster, with tinykv-ctl; the command exit stops it"
PATH=$PWD/build/release/bin:$PATH PS1='sandbox$ ' sh +m
status=$?
./tinykv down && exit $status"""


def add_flags(workspace: Workspace, parser: Parser) -> None:
    """Adds the flags of ./tinykv up to `parser`."""
    parser.epilog = HELP_OF_ARCHIVE if installed.ROOT else HELP
    flag = parser.add_argument

    def address_flag(name: str, about: str) -> None:
        flag(name, type=lambda text: addresses.parse(text, name), metavar="HOST:PORT", help=about)

    stage = f"the stage whose server to start (default: the newest one, {plans.newest(workspace)})"
    from_2, from_3, in_4 = ", from stage 2 on", ", from stage 3 on", ", in stage 4"
    listen = f"{plans.LISTEN_DEFAULT}; for a cluster see below"
    status_listen = f"{plans.STATUS_LISTEN_DEFAULT}; for a cluster see below"
    if installed.ROOT:
        listen = plans.FIRST_STORE_LISTEN_DEFAULT
        status_listen = plans.FIRST_STORE_STATUS_LISTEN_DEFAULT
        stage = "4 for transactions (default), or 3 for only raw keys"
        from_2 = from_3 = in_4 = ""
    flag("--stage", type=int, metavar="N", help=stage)
    flag(
        "--stores",
        type=int,
        metavar="N",
        help=f"number of stores{from_2} (default: {STORES_DEFAULT})",
    )
    flag(
        "--schedulers",
        type=int,
        metavar="N",
        help=f"number of schedulers{from_3}: 1 or 3, or 0 for a cluster without a "
        "scheduler (default: 1)",
    )
    flag(
        "--standalone",
        action="store_true",
        help=f"start a whole database in one process{in_4}",
    )
    flag(
        "--add-store",
        action="store_true",
        help="add a store to the running cluster, without any other flag",
    )
    flag("--data", type=absolute, metavar="DIR", help="data folder (default: .tinykv/stageN/data)")
    address_flag("--listen", f"address for clients (default: {listen})")
    address_flag(
        "--status-listen", f"address of the status page and the metrics (default: {status_listen})"
    )
    address_flag(
        "--scheduler-listen",
        f"address of the first scheduler (default: {scheduled.LISTEN_DEFAULT})",
    )
    flag("--config", type=absolute, metavar="FILE", help="a configuration file in TOML")
    flag(
        "--tls",
        action="store_true",
        help="use mutual TLS and three users, with a temporary authority "
        "(see docs/operate/security.md)",
    )
    flag("--insecure", action="store_true", help="admit all accounts and machines without TLS")
    flag(
        "--sql",
        type=absolute,
        metavar="PROGRAM",
        help="also start this TinySQL server, for MySQL clients (see docs/use/sql.md)",
    )


def absolute(text: str) -> Path:
    """Parses a path. It becomes absolute, as a later `up` may use it in another folder."""
    return Path(os.path.abspath(text))


def command(workspace: Workspace, parser: Parser, words: Sequence[str]) -> int:
    """Runs ./tinykv up with the flags in `words`."""
    add_flags(workspace, parser)
    if installed.ROOT:
        parser.set_defaults(solution=None)
    else:
        solutions.add_flag(workspace, parser)
    arguments = parser.parse(words)
    if arguments.add_store:
        if len(words) > 1:
            raise UsageError("--add-store takes no other flags: the new store is like the others")
        return add_store(workspace)
    if solutions.needs_sandbox(arguments):
        return up_in_sandbox(workspace, arguments, words)
    if arguments.sql:
        sql.check(arguments.sql, arguments)
    if arguments.standalone:
        make_standalone(workspace, arguments)
    if arguments.stage is None:
        arguments.stage = default_stage(workspace)
    given = {one.name: getattr(arguments, one.name) for one in dataclasses.fields(Options)}
    result = up(workspace, Options(**given))
    if arguments.sql:
        sql.start(workspace, arguments.sql)
    return result


def up_in_sandbox(workspace: Workspace, arguments: argparse.Namespace, words: Sequence[str]) -> int:
    """Starts a cluster with a student's code, and a shell. Returns when the shell ends."""
    if arguments.data or arguments.config or arguments.sql:
        raise UsageError(
            "--data, --config and --sql name files that the sandbox of --solution lacks; if the "
            "code is your own, add --no-sandbox"
        )
    stage = solutions.LAST_STAGE if arguments.stage is None else arguments.stage
    plans.check(Options(stage=stage, solution=arguments.solution))
    script = ["sh", "-c", IN_SANDBOX, "sh", *solutions.without_flag(words)]
    return solutions.run_in_sandbox(workspace, arguments.solution, script, stage)


def make_standalone(workspace: Workspace, arguments: argparse.Namespace) -> None:
    """Changes the flags to those of a single server. In stage 4, it is its own scheduler."""
    if arguments.stage not in (None, plans.TRANSACTIONS):
        raise UsageError(f"--standalone: this needs stage {plans.TRANSACTIONS}, with transactions")
    if arguments.stores is not None or arguments.schedulers is not None:
        raise UsageError("--standalone starts one server; remove --stores and --schedulers")
    arguments.stage = plans.TRANSACTIONS
    arguments.stores = 1
    arguments.schedulers = 0
    folder = solutions.state_of(workspace, arguments.solution or "")
    default = last_flags.standalone_data(workspace) or folder / "standalone"
    arguments.data = arguments.data or default


def up(workspace: Workspace, options: Options, program: Path | None = None) -> int:
    """Builds the server of a stage and starts it. Returns when it accepts requests.

    Tests pass a `program` to run in place of the server.
    """
    plans.check(options)
    with state.lock(workspace):
        cluster = state.load(workspace)
        is_running = cluster and any(member.alive() for member in cluster.members)
        if cluster and (is_running or resumes(workspace, cluster, options)):
            check_place(workspace, cluster)
            check_same(cluster, options)
            if all(member.alive() for member in cluster.members):
                return already_up(cluster)
            program = program or built(workspace, cluster, bool(cluster.schedulers))
            cluster = revive(workspace, cluster, program)
        else:
            options = last_flags.added_to(workspace, options)
            if cluster:
                warn(death_of(cluster, options))
                state.remove(workspace)
            cluster = start_all(workspace, options, program)
            last_flags.save(workspace, options)
    if cluster.schedulers:
        # If the user's own settings protect the cluster, this script has no client's credentials.
        settings = security.settings_of(cluster.stores[0].flags)
        is_protected = settings.get("ca") or settings.get("users_file")
        may_ask = not is_protected or security.folder_of(workspace).exists()
        copies.wait_for(cluster, client_command(workspace, cluster) if may_ask else [])
    say(f"{title(options.stage)} is up")
    describe_all(cluster)
    if raw := scheduled.raw_addresses(cluster):
        say(f"TiKV's raw clients use {','.join(raw)}")
    suggest(workspace, cluster)
    return 0


def resumes(workspace: Workspace, cluster: Cluster, options: Options) -> bool:
    """Returns whether servers that have all died get their old flags again, as after a reboot.

    This holds for the archive's `up` without flags. In a checkout, that means the defaults.
    """
    has_served = all(member.address for member in cluster.members)
    is_plain = bool(installed.ROOT) and options == Options(stage=cluster.stage)
    return is_plain and has_served and not state.was_moved(workspace, cluster)


def death_of(cluster: Cluster, options: Options) -> str:
    """Returns the warning for a cluster whose servers have all died."""
    if installed.ROOT:
        return "the servers had died; starting them again"
    if cluster.solution == (options.solution or ""):
        return f"the server of stage {cluster.stage} had died; starting it again"
    return f"the cluster with {solutions.described(cluster.solution)} had died; starting another"


def start_all(workspace: Workspace, options: Options, program: Path | None) -> Cluster:
    """Builds and starts all servers. REQUIRES: no server runs."""
    empty = Cluster(options.stage, [], options.solution or "")
    if options.stage < 2:
        program = program or built(workspace, empty, with_scheduler=False)
        return start(workspace, empty, [plans.plan(workspace, program, options)])
    data = plans.data_of(workspace, options)
    owner.check(data, empty.solution)
    program = program or built(workspace, empty, options.has_scheduler)
    wanted = plans.cluster_plans(workspace, program, options)
    owner.remember(data, empty.solution)
    with first_start.recorded(data, wanted):
        cluster = start(workspace, empty, wanted)
        remember_cluster_id(wanted[0])
    return cluster


def add_store(workspace: Workspace, program: Path | None = None) -> int:
    """Adds a store to the running cluster. Returns when it accepts requests."""
    with state.lock(workspace):
        cluster = state.load(workspace)
        if cluster is None or not all(member.alive() for member in cluster.members):
            raise Failure(f"--add-store needs a running cluster; first run: {script()} up")
        check_place(workspace, cluster)
        if not cluster.schedulers:
            raise Failure(
                f"--add-store: {title(cluster.stage)} is up without a scheduler, which would move "
                "data to the new store"
            )
        program = program or built(workspace, cluster, with_scheduler=False)
        plan = scheduled.addition(program, cluster)
        cluster = start(workspace, cluster, [plan])
    say(f"{plan.name} is up; the scheduler will move regions to it")
    describe_all(cluster)
    return 0


def default_stage(workspace: Workspace) -> int:
    """Returns the stage to start if the user names none."""
    cluster = state.load(workspace)
    if cluster and (installed.ROOT or any(member.alive() for member in cluster.members)):
        return cluster.stage
    last = last_flags.load(workspace)
    return last.stage if last else plans.newest(workspace)


def built(workspace: Workspace, cluster: Cluster, with_scheduler: bool) -> Path:
    """Builds the servers of a cluster and the client. Returns the path of the store's server."""
    stage = cluster.stage
    if program := installed.program(plans.SERVERS[stage]):
        return program
    if not (workspace.root / plans.SOURCES[stage]).is_file():
        raise UsageError(f"--stage {stage}: this tree has no server for that stage yet")
    name = plans.SERVERS[stage]
    schedulers = [scheduled.PROGRAM] if with_scheduler else []
    tree = solutions.prepared(workspace, cluster.solution, stage)
    build.build(tree, "release", [name, *schedulers, "tinykv-ctl"])
    return tree.program("release", name)


def check_place(workspace: Workspace, cluster: Cluster) -> None:
    """Raises a Failure if the running servers have paths that are no longer those of this folder."""
    if state.was_moved(workspace, cluster):
        raise Failure(f"{MOVED}; first run: {script()} down")


def check_same(cluster: Cluster, options: Options) -> None:
    """Raises a Failure if the options contradict the servers that run."""
    remedy = f"first run: {script()} down"
    if cluster.stage != options.stage:
        raise Failure(f"stage {cluster.stage} is up, not stage {options.stage}; {remedy}")
    if options.solution not in (None, cluster.solution):
        raise Failure(
            f"stage {cluster.stage} is up with {solutions.described(cluster.solution)}; {remedy}"
        )
    for member in cluster.members:
        if member.address == "":
            raise Failure(
                f"an earlier up was interrupted and left {member.name} (pid {member.pid}) behind; "
                f"{remedy}"
            )
    first = cluster.stores[0]
    if options.tls and security.scheme_of(first.flags) != "https":
        raise Failure(f"{title(cluster.stage)} is up without TLS; {remedy}")
    data = str(Path(first.data).parent) if cluster.stage >= 2 else first.data
    asked = {
        "--data": (options.data, data),
        "--stores": (options.stores, str(len(cluster.stores))),
        "--schedulers": (options.schedulers, str(len(cluster.schedulers))),
        "--listen": (options.listen, first.address),
        "--status-listen": (options.status_listen, first.status_address),
    }
    if cluster.schedulers:
        asked["--scheduler-listen"] = (options.scheduler_listen, cluster.schedulers[0].address)
    for flag, (wanted, running) in asked.items():
        if wanted is not None and str(wanted) != running:
            raise Failure(
                f"{title(cluster.stage)} is up with {flag} {running}, not {wanted}; {remedy}"
            )


def already_up(cluster: Cluster) -> int:
    """Prints what runs. A second `up` changes nothing."""
    if installed.ROOT:
        say("the cluster is up already, with the programs and the settings of its start")
    else:
        say(f"stage {cluster.stage} is up already, with the programs of its start;")
        say(f"after a change of the code: ./tinykv down, then {up_command(cluster)}")
    describe_all(cluster)
    return 0


def suggest(workspace: Workspace, cluster: Cluster) -> None:
    """Prints some commands that the user can paste."""
    words = client_command(workspace, cluster)
    client = shlex.join(words[:1] if client_finds(workspace) else words)
    tls = security.folder_of(workspace)
    say("try")
    say(f"  {client} put hello world")
    say(f"  {client} get hello")
    say(f"  {client} {'cluster' if cluster.stage >= 2 else 'scan'}")
    if cluster.schedulers:
        say(f"  {client} store list")
        say(f"  {script()} up --add-store")
    if tls.exists() and client_finds(workspace):
        say(f"  {client} {shlex.join(as_user(tls, 'reader'))} put hello world    # is refused")
    say(f"stop it with {script()} down")


def client_command(workspace: Workspace, cluster: Cluster) -> list[str]:
    """Returns tinykv-ctl, and the flags with which it reaches a cluster as its administrator."""
    tree = solutions.tree_of(workspace, cluster.solution)
    program = installed.program("tinykv-ctl") or tree.program("release", "tinykv-ctl")
    reachable = [addresses.parse(m.address, "address").reachable for m in cluster.stores]
    words = [installed.typed(program), "--address", ",".join(map(str, reachable))]
    if (tls := security.folder_of(workspace)).exists():
        words += ["--tls-ca", shown(tls / "ca.crt"), *as_user(tls, "admin")]
    return words


def as_user(tls: Path, user: str) -> list[str]:
    """Returns the flags with which tinykv-ctl shows the certificate of a user."""
    certificate, key = shown(tls / f"{user}.crt"), shown(tls / f"{user}.key")
    return ["--tls-certificate", certificate, "--tls-key", key]


def client_finds(workspace: Workspace) -> bool:
    """Returns whether tinykv-ctl finds the servers of this checkout without --address."""
    if "TINYKV_ADDRESS" in os.environ:
        return False
    here = Path.cwd()
    files = [folder / ".tinykv" / "cluster.json" for folder in (here, *here.parents)]
    return next((file for file in files if file.is_file()), None) == state.path(workspace)
