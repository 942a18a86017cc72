"""./tinykv soak: injects faults into a loaded cluster and checks every answer."""

from __future__ import annotations

import argparse
import dataclasses
import math
from collections.abc import Sequence
from pathlib import Path

from .. import build
from ..cluster import plans, scheduled
from ..console import UsageError, say
from ..flags import Parser, seed, whole_number
from ..history import LEVELS, SERIALIZABLE, SNAPSHOT
from ..workspace import Workspace
from . import ctl
from .faults import DOCTOR, FAULTS
from .load import PROGRAM
from .namespaces import Namespaces
from .plans import STORES
from .proxies import Proxies
from .run import Options, Outcome, best_network, run, show, write_json

MINUTES_MAX = 60 * 24
# The checkers keep a whole history in memory. In stage 4, its keys also stay in the cluster.
HISTORY_MINUTES_MAX = 120

FEW_FAULTS = ["kill-leader", "pause-leader", "kill-all"]

FAULT_LINES = "\n".join(f"  {fault.name:<18} {fault.what}" for fault in FAULTS)
HELP = f"""\
Starts a cluster on this machine and a load that checks every answer. In stage 4, transactions
move money between accounts. Each snapshot, also a past one, must have the right total and all
acknowledged transfers. In earlier stages, each key has one writer, which numbers its writes. A
read must return the last acknowledged write or a later one. Timestamps must increase.
Meanwhile, regions split and move, and faults are injected and repaired:

{FAULT_LINES}

Each fault lasts until it has taken effect. Afterwards, all servers must work again, and all
keys are read. Without --minutes, each fault occurs once. With it, faults continue in an order
that the seed determines. docs/internals/soak.md lists the conditions.
As root, it tests four stores and three schedulers of stage 4, each in its own network
namespace; otherwise three stores of stage 2, whose single region never changes. Exits 0 only if
all conditions hold.
"""


def command(workspace: Workspace, parser: Parser, words: Sequence[str]) -> int:
    """Runs ./tinykv soak with the flags in `words`."""
    add_flags(parser)
    return run_with_faults(workspace, parser.parse(words))


def add_flags(parser: Parser) -> None:
    """Adds the flags that a hand-out has."""
    parser.epilog = HELP
    flag = parser.add_argument
    flag(
        "--stage",
        type=whole_number("--stage", min(STORES), max(STORES)),
        metavar="N",
        help="stage of the servers: 2, 3 or 4 (default: 4 as root, else 2)",
    )
    flag(
        "--minutes",
        type=minutes,
        default=0.0,
        metavar="M",
        help="minimum duration (default: each fault once)",
    )
    flag(
        "--seed",
        type=seed,
        default=1,
        metavar="N",
        help="seed of the faults and the load (default: 1)",
    )
    flag(
        "--rate",
        type=whole_number("--rate", 1, 1_000_000),
        default=Options.rate,
        metavar="N",
        help=f"calls per second, half of them writes (default: {Options.rate})",
    )
    flag(
        "--only",
        action="append",
        default=[],
        choices=[fault.name for fault in FAULTS],
        metavar="FAULT",
        help="inject this fault; may be repeated",
    )
    flag(
        "--network",
        choices=[Namespaces.name, Proxies.name],
        help="how connections are cut (default: the most realistic way that is allowed)",
    )
    flag(
        "--isolation",
        choices=list(LEVELS),
        default=SNAPSHOT,
        help=f"level of the transactions in stage 4 (default: {SNAPSHOT})",
    )
    flag("--json", type=Path, metavar="FILE", help="also write the result as JSON")
    flag(
        "--history",
        type=Path,
        metavar="FILE",
        help="write what the clients have seen, for ./tinykv check-history",
    )


def run_with_faults(workspace: Workspace, read: argparse.Namespace) -> int:
    """Runs ./tinykv soak without --large."""
    network = read.network or best_network()
    stage = read.stage or newest(workspace, network)
    check(workspace, stage, network, read.only)
    is_serializable = read.isolation == SERIALIZABLE
    if is_serializable and workspace.is_handout:
        raise UsageError(f"--isolation {SERIALIZABLE}: a hand-out has only snapshot isolation")
    if is_serializable and stage < plans.TRANSACTIONS:
        raise UsageError(f"--isolation {SERIALIZABLE}: stage {stage} has no transactions")
    if read.history:
        check_history(read.history, read.minutes)
    options = Options(
        stage, read.minutes, read.seed, read.rate, network, read.only, read.json, read.history
    )
    options = dataclasses.replace(options, is_serializable=is_serializable)
    outcome = build_and_run(workspace, options)
    if options.history:
        level = f" --isolation {SERIALIZABLE}" if is_serializable else ""
        say(f"the history is not checked yet: ./tinykv check-history {options.history}{level}")
    return report(outcome, options.json)


def report(outcome: Outcome, json_file: Path | None) -> int:
    """Prints the result, and writes the file of --json. Returns the exit status."""
    show(outcome)
    if json_file:
        write_json(outcome, json_file)
    return 0 if outcome.passed else 1


def minutes(word: str) -> float:
    """Parses a duration in minutes."""
    try:
        found = float(word)
    except ValueError:
        found = math.nan
    if not 0 < found <= MINUTES_MAX:
        raise UsageError(f"--minutes '{word}' must be a number above 0 and at most {MINUTES_MAX}")
    return found


def newest(workspace: Workspace, network: str) -> int:
    """Returns the newest stage of this tree that can be tested with this network."""
    if network != Namespaces.name:
        return min(STORES)
    there = [stage for stage in STORES if (workspace.root / plans.SOURCES[stage]).is_file()]
    return max(there, default=min(STORES))


def check(workspace: Workspace, stage: int, network: str, only: Sequence[str]) -> None:
    """Rejects impossible flags."""
    if not (workspace.root / plans.SOURCES[stage]).is_file():
        raise UsageError(f"soak: this tree has no server of stage {stage} yet")
    if stage > 2 and network == Proxies.name:
        raise UsageError(
            f"--stage {stage} needs --network {Namespaces.name}, and therefore root: its stores tell "
            "each other their addresses, and would connect without the proxies"
        )
    for fault in FAULTS:
        if stage == 2 and fault.needs and fault.name in only:
            raise UsageError(f"--only {fault.name}: stage 2 has no scheduler")
        if workspace.is_handout and fault.needs == DOCTOR and fault.name in only:
            raise UsageError(f"--only {fault.name}: a hand-out has no {ctl.PROGRAM} doctor")


def check_history(file: Path, duration_minutes: float) -> None:
    """Rejects a history that is too long or cannot be written."""
    if duration_minutes > HISTORY_MINUTES_MAX:
        raise UsageError(
            f"--history allows at most --minutes {HISTORY_MINUTES_MAX}, because the checkers keep "
            "the whole history in memory; use several runs with different seeds"
        )
    try:
        file.write_bytes(b"")
    except OSError as error:
        raise UsageError(f"--history: cannot write {file}: {error.strerror}") from None


def run_short(workspace: Workspace) -> Outcome:
    """Injects a few faults into the newest stage, for ./tinykv test."""
    network = best_network()
    options = Options(stage=newest(workspace, network), network=network, rate=300, only=FEW_FAULTS)
    return build_and_run(workspace, options)


def build_and_run(workspace: Workspace, options: Options) -> Outcome:
    """Builds the programs and runs the soak."""
    schedulers = [scheduled.PROGRAM] if options.stage > 2 else []
    server = plans.SERVERS[options.stage]
    build.build(workspace, "release", [PROGRAM, ctl.PROGRAM, server, *schedulers])
    options = dataclasses.replace(options, is_handout=workspace.is_handout)
    return run(workspace, options, workspace.program("release", PROGRAM).parent)
