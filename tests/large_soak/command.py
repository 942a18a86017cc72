"""Adds the flags of ./tinykv soak --large, and runs it."""

import argparse
from collections.abc import Sequence
from pathlib import Path

from tinykv.console import UsageError
from tinykv.flags import Parser, whole_number
from tinykv.soak import command as soak
from tinykv.soak.verdicts import MIB
from tinykv.workspace import Workspace

from ..harness import PROGRAMS, find_programs
from .run import Options, run

DATA_MIB_DEFAULT = 2048

OWN_FLAGS = ("data_mib", "region_mib", "programs")
SHARED_FLAGS = ("large", "seed", "json")

HELP = """\
Loads gigabytes in several shapes into a cluster with the default settings. Scans, change streams,
backups and range deletions run beside the loads, while stores are killed and one is added. All
results are compared with a model. It needs no root, and of the flags above only --seed and --json.
"""


def command(workspace: Workspace, parser: Parser, words: Sequence[str]) -> int:
    """Runs ./tinykv soak in a checkout, where it also has --large."""
    soak.add_flags(parser)
    add_flags(parser)
    read = parser.parse(words)
    check_flags(parser, read)
    return run_large(workspace, read) if read.large else soak.run_with_faults(workspace, read)


def add_flags(parser: Parser) -> None:
    """Adds --large, and the flags that only it has."""
    parser.epilog = f"Without --large:\n{parser.epilog}"
    flag = parser.add_argument_group("large amounts of data", HELP).add_argument
    flag("--large", action="store_true", help="run this test instead")
    flag(
        "--data-mib",
        type=whole_number("--data-mib", 16, 1 << 20),
        metavar="N",
        help=f"the amount of data (default: {DATA_MIB_DEFAULT})",
    )
    flag(
        "--region-mib",
        type=whole_number("--region-mib", 4, 1 << 20),
        metavar="N",
        help="set cluster.region_bytes, so that a trial with little data has splits",
    )
    flag(
        "--programs",
        type=Path,
        metavar="FOLDER",
        help="use the servers and tinykv-ctl in this folder, and build nothing",
    )


def check_flags(parser: Parser, read: argparse.Namespace) -> None:
    """Rejects the flags of the test that was not chosen."""
    for name, value in vars(read).items():
        is_foreign = name not in SHARED_FLAGS and (name in OWN_FLAGS) != read.large
        if is_foreign and value != parser.get_default(name):
            problem = "does not work with" if read.large else "needs"
            raise UsageError(f"--{name.replace('_', '-')} {problem} --large")


def run_large(workspace: Workspace, read: argparse.Namespace) -> int:
    """Runs ./tinykv soak --large."""
    programs = find_programs(workspace, read.programs, PROGRAMS)
    data_bytes = (read.data_mib or DATA_MIB_DEFAULT) * MIB
    region_bytes = read.region_mib * MIB if read.region_mib else None
    outcome = run(workspace, Options(read.seed, data_bytes, region_bytes), programs)
    return soak.report(outcome, read.json)
