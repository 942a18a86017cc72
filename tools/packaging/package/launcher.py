"""Runs up, status, down and configure of ./tinykv as bin/tinykv of the archive.

In place of a checkout, any folder of the user has the state in .tinykv. So the archive may be
read-only, and a newer one finds the same data.
"""

import os
import sys
from dataclasses import replace
from pathlib import Path

from tinykv import cli, commands
from tinykv.cluster import installed, last_flags, state
from tinykv.command_list import Command, Group
from tinykv.console import Failure, say, warn
from tinykv.process import output_of
from tinykv.workspace import Workspace, shown

lazy from ..configure import command as configure

COMMANDS = {
    "up": replace(commands.COMMANDS["up"], summary="start a cluster, or restart its dead servers"),
    "status": commands.COMMANDS["status"],
    "down": commands.COMMANDS["down"],
    "configure": Command(
        Group.USERS, "write the files for several machines", lambda: configure.command
    ),
}


def dispatch(root: Path, words: list[str]) -> int:
    """Runs the command that the first word names. `root` is the folder of the archive."""
    if not words or words[0] in ("-h", "--help", "help"):
        say(help_text(root))
        return 0
    if words[0] == "--version":
        say(output_of([root / "bin" / "tinykv-ctl", "--version"]).replace("tinykv-ctl", "tinykv"))
        return 0
    try:
        workspace = workspace_of(Path.cwd())
    except FileNotFoundError as error:
        raise Failure("the current folder was deleted; change to another one") from error
    if words[0] in COMMANDS.keys() - {"configure"} and not {"-h", "--help"} & set(words):
        check(workspace, writes=words[0] == "up")
        if words[0] == "up" and workspace.root.is_relative_to(root):
            warn(f"{shown(workspace.state)} is inside the archive; keep it when you upgrade")
    return cli.run(workspace, installed.script(), COMMANDS, words)


def help_text(root: Path) -> str:
    """Returns the list of commands."""
    lines = [
        "Runs a TinyKV cluster on this machine.",
        "",
        f"usage: {installed.script()} COMMAND [FLAGS]",
        "",
        *(f"  {name:<9} {command.summary}" for name, command in COMMANDS.items()),
        "",
        "The data and the logs are in .tinykv, in this folder or in a parent with a cluster.",
        f"COMMAND -h lists the flags of a command. See also {shown(root / 'README.md')}.",
    ]
    return "\n".join(lines)


def workspace_of(folder: Path) -> Workspace:
    """Returns the nearest parent in which this user has a cluster, unless `folder` has a state."""
    if os.path.exists(Workspace(folder).state):
        return Workspace(folder)
    parents = map(Workspace, folder.parents)
    return next(filter(has_own_cluster, parents), Workspace(folder))


def has_own_cluster(workspace: Workspace) -> bool:
    """Returns whether this user has servers or data here. A failed start leaves only logs."""
    # Another user could choose the flags of the servers, and the processes that down ends.
    if not os.path.exists(workspace.state) or workspace.state.stat().st_uid != os.geteuid():
        return False
    has_data = any(workspace.state.glob("stage*/data/*")) or any(workspace.state.glob("standalone"))
    has_started = state.path(workspace).exists() or last_flags.path(workspace).exists()
    return (has_data or has_started) and not is_checkout(workspace)


def is_checkout(workspace: Workspace) -> bool:
    """Returns whether the state belongs to ./tinykv, whose servers may have a student's code."""
    return os.path.exists(workspace.tools / "tinykv" / "cli.py")


def check(workspace: Workspace, writes: bool) -> None:
    """Raises a Failure if no cluster of the archive can be in this folder."""
    if is_checkout(workspace):
        raise Failure("this folder is a checkout; use ./tinykv here, or change to another folder")
    folder = workspace.state if os.path.exists(workspace.state) else workspace.root
    if writes and not os.access(folder, os.W_OK):
        raise Failure(f"cannot write to {folder}; run this in a folder of your own, for the data")
    # The owner could neither stop servers of another user, nor open the files that they write.
    if writes and folder == workspace.state and folder.stat().st_uid != os.geteuid():
        raise Failure(f"{folder} belongs to user {folder.stat().st_uid}; run up as that user")


def main() -> int:
    """Returns the exit status of bin/tinykv."""
    root = installed.ROOT
    assert root, "only the interpreter of the archive can run this module"
    return cli.exit_status_of(lambda: dispatch(root, sys.argv[1:]))


if __name__ == "__main__":
    sys.exit(main())
