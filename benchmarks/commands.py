"""Lists the commands of this folder."""

from tinykv.command_list import Command, Group

lazy from . import command as bench

COMMANDS = {
    "bench": Command(
        Group.CONTRIBUTORS, "measure TinyKV next to a baseline", lambda: bench.command
    ),
}
