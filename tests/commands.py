"""Lists the commands of this folder. Its soak extends that of the course."""

from tinykv.command_list import Command, Group

lazy from .clients import command as clients
lazy from .fuzz import command as fuzz
lazy from .large_soak import command as soak
lazy from .lint import new_files as lint
lazy from .manual import command as manual

COMMANDS = {
    "soak": Command(
        Group.CONTRIBUTORS,
        "inject faults into a loaded cluster, and check every answer",
        lambda: soak.command,
    ),
    "lint": Command(
        Group.CONTRIBUTORS,
        "check the formatting, the house rules and clang-tidy",
        lambda: lint.command,
    ),
    "clients": Command(
        Group.CONTRIBUTORS,
        "test a cluster with client libraries, under faults",
        lambda: clients.command,
    ),
    "fuzz": Command(
        Group.CONTRIBUTORS, "search for invalid inputs that crash TinyKV", lambda: fuzz.command
    ),
    "check-manual": Command(
        Group.CONTRIBUTORS,
        "run the commands of the manual on clean systems",
        lambda: manual.command,
    ),
}
