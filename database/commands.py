"""Lists the commands of this folder."""

from tinykv.command_list import Command, Group

lazy from .dev import command as dev

COMMANDS = {
    "dev": Command(
        Group.USERS,
        "run a whole cluster in one process and in memory, for tests",
        lambda: dev.command,
    ),
}
