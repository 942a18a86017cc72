"""Lists the commands of this folder."""

from tinykv.command_list import Command, Group

lazy from .configure import command as configure
lazy from .package import debs

COMMANDS = {
    "configure": Command(
        Group.USERS, "write the files for several machines", lambda: configure.command
    ),
    "package": Command(
        Group.USERS, "make Debian packages and an archive of the programs", lambda: debs.command
    ),
}
