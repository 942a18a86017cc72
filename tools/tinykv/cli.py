"""Finds the command that the user has typed, and lists all commands.

The flags of a command are next to its code: see `module` in COMMANDS.
"""

from __future__ import annotations

import importlib
import os
import re
import signal
import sys
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import NoReturn

from . import machine
from .console import BOLD, Failure, UsageError, colour, did_you_mean, report, say, warn
from .flags import Parser
from .git import git
from .workspace import HANDOUT, Workspace, here

INTERRUPTED = 130  # Shells report this status for a program that Ctrl-C has ended.


@dataclass(frozen=True)
class Command:
    """One command of ./tinykv.

    `module` is the full name of a module. It defines `command(workspace, parser, words)`, which
    adds its flags to the parser, parses the words, runs the command, and returns the exit status.

    Some commands can do more in a checkout than in a hand-out. There, the module `in_checkout` runs
    instead, and builds on `module`.
    """

    module: str
    summary: str
    in_checkout: str = ""


# The commands by group, in the order of the help.
COMMANDS = {
    "Run a server": {
        "up": Command(
            "tinykv.cluster.up", "build and start a server or a cluster; print its addresses"
        ),
        "status": Command(
            "tinykv.cluster.status", "show which servers run and whether they are healthy"
        ),
        "down": Command("tinykv.cluster.down", "stop the servers; their data is kept"),
        "package": Command(
            "tools.packaging.package.debs", "make Debian packages and an archive of the programs"
        ),
        "configure": Command("tools.packaging.configure.command", "write the files for several machines"),
        "dev": Command(
            "tinykv.cluster.dev", "run a whole cluster in one process and in memory, for tests"
        ),
    },
    "Work on the project": {
        "build": Command(
            "tinykv.build", "compile a preset: release (default), debug, asan or tsan"
        ),
        "grade": Command(
            "tinykv.grade.command", "grade the tasks of the course, and explain each failure"
        ),
        "play": Command(
            "tinykv.play.command",
            "steer your Raft code in a browser, message by message",
            in_checkout="teaching.play_site.playground",
        ),
        "debug": Command("tinykv.grade.debug", "start gdb on the last failure of a grading"),
        "restore": Command("tinykv.restore", "open one hole again, and keep a copy of your code"),
        "checkoff": Command(
            "tinykv.checkoff.command",
            "plant a bug in a solution, to find on paper",
            in_checkout="teaching.grade_class.checkoff",
        ),
        "cost": Command(
            "tinykv.cost.command", "measure what a correct solution costs, and show its rung"
        ),
        "project": Command(
            "tinykv.project.command", "run the tests and the planted bugs of a final project"
        ),
        "update": Command(
            "tinykv.update", "merge a newer hand-out into your tree, and keep your work"
        ),
        "submit": Command("tinykv.classroom.submit", "pack your files into a zip file to hand in"),
        "test": Command(
            "tinykv.test", "build, run the tests and graders; ends with 'N passed, N failed'"
        ),
        "lint": Command(
            "tests.lint.command",
            "check the formatting, the house rules and clang-tidy",
            in_checkout="tests.lint.new_files",
        ),
        "bench": Command("benchmarks.command", "measure TinyKV next to a baseline"),
        "soak": Command(
            "tinykv.soak.command",
            "inject faults into a loaded cluster, and check every answer",
            in_checkout="tests.large_soak.command",
        ),
        "clients": Command(
            "tests.clients.command", "test a cluster with client libraries, under faults"
        ),
        "check-history": Command(
            "tinykv.history", "check what clients have seen with adya and Porcupine"
        ),
        "fuzz": Command("tests.fuzz.command", "search for invalid inputs that crash TinyKV"),
        "check-manual": Command(
            "tests.manual.command", "run the commands of the manual on clean systems"
        ),
    },
    "Prepare the machine": {
        "setup": Command(
            "tinykv.setup", "install missing packages (the other commands do this too)"
        ),
    },
    "Take or teach the course": {
        "start": Command(
            "teaching.handout.start", "create a folder with the exercises, ready to work in"
        ),
        "solution": Command("teaching.handout.show_solution", "print our solution of one hole"),
        "handout": Command(
            "teaching.handout.command", "generate the tree that students get, or check it"
        ),
        "grade-class": Command("teaching.grade_class.command", "grade all submissions of a class"),
        "sandbox": Command("teaching.sandboxed", "run a command on a student's tree, in a sandbox"),
        "exam": Command("teaching.exam.command", "write a midterm or a final exam, with its key"),
        "book": Command("teaching.book.command", "build the book as a site that needs no network"),
        "mutants": Command("teaching.mutants.command", "test the graders with planted bugs"),
    },
    "Grade in CI": {
        "kit": Command("tinykv.classroom.kit", "compile the given code once, for autograde"),
        "autograde": Command(
            "tinykv.classroom.autograde", "grade a student's tree with these graders"
        ),
    },
}

# These commands are missing in a hand-out, and so are those whose module it lacks.
REFERENCE_ONLY = {
    *("book", "exam", "fuzz", "grade-class", "handout", "mutants", "sandbox", "solution", "start")
}
HANDOUT_ONLY = {"autograde", "kit", "restore", "submit", "update"}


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
    known = {name: found for group in commands(workspace).values() for name, found in group.items()}
    return run(workspace, "./tinykv", known, words)


def run(workspace: Workspace, script: str, known: Mapping[str, Command], words: list[str]) -> int:
    """Runs one of the `known` commands. `script` is what the user has typed before the words."""
    name, rest = words[0], words[1:]
    if name not in known:
        guess = did_you_mean(name, list(known))
        raise UsageError(f"unknown command '{name}'{guess} ({script} -h lists all commands)")
    command = known[name]
    summary = command.summary
    parser = Parser(prog=f"{script} {name}", description=f"{summary[0].upper()}{summary[1:]}.")
    can_do_more = command.in_checkout and not workspace.is_handout
    module = command.in_checkout if can_do_more else command.module
    return importlib.import_module(module).command(workspace, parser, rest)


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


def commands(workspace: Workspace) -> dict[str, dict[str, Command]]:
    """Returns the commands of a checkout by group. A hand-out has fewer."""
    hidden = set(REFERENCE_ONLY if workspace.is_handout else HANDOUT_ONLY)
    for group in COMMANDS.values():
        files = {name: f"{one.module.replace('.', '/')}.py" for name, one in group.items()}
        hidden |= {name for name in group if not any((Path(__file__).parents[n] / files[name]).exists() for n in (1, 2))}
    shown = {
        title: {name: command for name, command in group.items() if name not in hidden}
        for title, group in COMMANDS.items()
    }
    return {title: group for title, group in shown.items() if group}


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
    for title, group in commands(workspace).items():
        lines += ["", colour(title, BOLD)]
        lines += [f"  {name:<13} {command.summary}" for name, command in group.items()]
    lines += [
        "",
        f"To start:              {first_command(workspace)}",
        "Flags of a command:    ./tinykv COMMAND -h",
    ]
    return "\n".join(lines)
