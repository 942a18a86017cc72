"""Finds the command that the user has typed, and lists all commands.

Each top-level folder lists its commands in its commands.py. The flags of a command are next to its
code.
"""

from __future__ import annotations

import importlib
import os
import re
import signal
import sys
from collections.abc import Callable, Mapping, Sequence
from typing import NoReturn

from . import commands as of_course
from . import machine
from .command_list import Command, Group
from .console import BOLD, Failure, UsageError, colour, did_you_mean, report, say, warn
from .flags import Parser
from .git import git
from .workspace import HANDOUT, Workspace, here

INTERRUPTED = 130  # Shells report this status for a program that Ctrl-C has ended.

# A checkout has the commands of these packages, too. One of them may replace a command of the
# course with a version that can do more.
ABOVE_THE_COURSE = ("database", "tools.packaging", "teaching", "tests", "benchmarks")


def main(words: Sequence[str]) -> int:
    """Runs the command that `words` name, and returns the exit status of the script."""
    return exit_status_of(lambda: dispatch(here(), list(words)))


def exit_status_of(work: Callable[[], int]) -> int:
    """Runs `work`, and turns its failures and interrupts into a message and an exit status."""
    sys.stdout.reconfigure(errors="replace")
    sys.stderr.reconfigure(errors="replace")
    signal.signal(signal.SIGTERM, interrupt)
    if signal.getsignal(signal.SIGHUP) != signal.SIG_IGN:  # nohup ignores it.
        signal.signal(signal.SIGHUP, interrupt)
    try:
        return work()
    except Failure as failure:
        report(failure)
        return failure.exit_code
    except KeyboardInterrupt:
        print(file=sys.stderr)
        warn("interrupted")
        return INTERRUPTED
    except BrokenPipeError:
        # The reader of our output is gone. Redirect stdout, or Python reports an error at exit.
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
        return 1
    except OSError as error:
        where = f"{error.filename}: " if error.filename else ""
        report(machine.fault_of(error) or Failure(f"{where}{error.strerror or error}"))
        return 1


def interrupt(_number: int, _frame: object) -> NoReturn:
    """Handles SIGTERM and SIGHUP like Ctrl-C, so that commands clean up before they end."""
    raise KeyboardInterrupt


def dispatch(workspace: Workspace, words: list[str]) -> int:
    """Runs the command that the first word names, with the other words as its arguments."""
    if not words or words[0] in ("-h", "--help", "help"):
        say(help_text(workspace))
        return 0
    if words[0] == "--version":
        say(f"tinykv {version(workspace)}")
        return 0
    return run(workspace, "./tinykv", commands(workspace), words)


def run(workspace: Workspace, script: str, known: Mapping[str, Command], words: list[str]) -> int:
    """Runs one of the `known` commands. `script` is what the user has typed before the words."""
    name, rest = words[0], words[1:]
    if name not in known:
        guess = did_you_mean(name, list(known))
        raise UsageError(f"unknown command '{name}'{guess} ({script} -h lists all commands)")
    command = known[name]
    summary = command.summary
    parser = Parser(prog=f"{script} {name}", description=f"{summary[0].upper()}{summary[1:]}.")
    return command.load()(workspace, parser, rest)


def version(workspace: Workspace) -> str:
    """Returns the version and the commit, as the programs print them."""
    header = (workspace.root / "common/base/version.h").read_text(encoding="utf-8")
    number = re.findall(r'kVersion\[\] = "(.+)"', header)[0]
    origin = ""
    if workspace.is_handout:
        origin = (workspace.root / HANDOUT).read_text(encoding="utf-8")
    elif (workspace.root / ".git").exists():
        origin = git(workspace.root, "rev-parse", "--verify", "HEAD").stdout
    commit = re.search("[0-9a-f]{40}", origin)
    return f"{number}\ncommit {commit[0][:7]}" if commit else number


def commands(workspace: Workspace) -> dict[str, Command]:
    """Returns the commands of a checkout or a hand-out by name."""
    code = here()  # Tests pass workspaces that have no code.
    known = dict(of_course.COMMANDS)
    if (code.tools / "tinykv/soak/command.py").exists():
        known |= of_course.OF_LAST_STAGE
    if workspace.is_handout:
        return known | of_course.OF_HANDOUT
    for package in ABOVE_THE_COURSE:
        if code.root.joinpath(*package.split("."), "commands.py").exists():
            known |= importlib.import_module(f"{package}.commands").COMMANDS
    return known


def first_command(workspace: Workspace) -> str:
    """Returns the command to begin with. One part gives a verdict much sooner than all parts."""
    if not workspace.is_handout:
        return "./tinykv up"
    from . import course  # Most commands start faster without these modules.
    from .grade import points

    try:
        parts = list(points.load(workspace).parts)
        if course.of(workspace).own_engine:  # No stage can pass before the engine works.
            parts.sort(key=lambda part: part.id[0].isdigit())
    except Failure:
        return "./tinykv grade"  # That command explains what is wrong.
    return f"./tinykv grade {parts[0].id}" if parts else "./tinykv up"


def help_text(workspace: Workspace) -> str:
    """Returns the list of commands that ./tinykv prints without arguments."""
    lines = [
        "TinyKV in C++: a key-value store in four stages, with tools to run and test it.",
        "",
        "usage: ./tinykv COMMAND [FLAGS]",
    ]
    known = commands(workspace)
    for group in Group:
        if names := [name for name in known if known[name].group is group]:
            lines += ["", colour(group.value, BOLD)]
            lines += [f"  {name:<13} {known[name].summary}" for name in names]
    lines += [
        "",
        *(["To take the course:    ./tinykv start DIR"] if "start" in known else []),
        f"To start:              {first_command(workspace)}",
        "Flags of a command:    ./tinykv COMMAND -h",
    ]
    return "\n".join(lines)
