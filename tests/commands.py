"""Lists the commands of this folder. Its test and its soak extend those of the course."""

from tinykv.command_list import Command, Group

lazy from .checks import command as checks
lazy from .clients import command as clients
lazy from .fuzz import command as fuzz
lazy from .large_soak import command as soak
lazy from .lint import command as lint
lazy from .manual import command as manual

COMMANDS = {
    "test": Command(
        Group.CONTRIBUTORS,
        "build, run the tests and graders; ends with 'N passed, N failed'",
        lambda: checks.test_command,
    ),
    "check-all": Command(
        Group.CONTRIBUTORS, "run the long checks, or those of CI", lambda: checks.check_all
    ),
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
