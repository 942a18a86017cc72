"""Handles the flags and the programs that the benchmarks with app-bench have in common."""

import argparse
import resource
from collections.abc import Callable, Collection, Sequence
from pathlib import Path

from tinykv import build
from tinykv.cluster import plans, scheduled
from tinykv.console import UsageError, did_you_mean
from tinykv.flags import Parser, whole_number
from tinykv.workspace import Workspace

from tests.harness import CTL
from .job import GENERATOR

SERVERS = (plans.SERVERS[4], scheduled.PROGRAM, CTL)


def names(flag: str, known: Collection[str]) -> Callable[[str], list[str]]:
    """Returns a function that parses some of these names, with commas between them."""

    def parse_names(text: str) -> list[str]:
        for name in text.split(","):
            if name not in known:
                guess = did_you_mean(name, known)
                raise UsageError(f"{flag}: '{name}' is none of {', '.join(known)}{guess}")
        return text.split(",")

    return parse_names


def parse_with_shared_flags(
    parser: Parser, numbers: Sequence[tuple[str, int, int, int, str]], words: Sequence[str]
) -> argparse.Namespace:
    """Adds --programs, --json and flags with a number, and parses. Errors: UsageError.

    `numbers` has the name, the default, the limits and the meaning of each such flag.
    """
    add = parser.add_argument
    for flag, default, low, high, text in numbers:
        number = whole_number(flag, low, high)
        add(flag, type=number, default=default, metavar="N", help=f"{text} (default: {default})")
    text = f"use the servers, {CTL} and {GENERATOR} in DIR instead of building them"
    add("--programs", type=Path, metavar="DIR", help=text)
    add("--json", type=Path, metavar="FILE", help="also write the rows to FILE")
    options = parser.parse(words)
    if options.json and not options.json.absolute().parent.is_dir():
        raise UsageError(f"--json {options.json}: its folder does not exist")
    if options.programs:
        options.programs = checked_folder("--programs", options.programs, [*SERVERS, GENERATOR])
    return options


def checked_folder(flag: str, folder: Path, programs: Sequence[str]) -> Path:
    """Returns the absolute path of a folder. Errors: UsageError if it lacks one of `programs`."""
    if missing := [name for name in programs if not (folder / name).is_file()]:
        raise UsageError(f"{flag} {folder}: the folder lacks {', '.join(missing)}")
    return folder.absolute()


def build_programs(workspace: Workspace) -> Path:
    """Builds the servers and the generator, and returns their folder."""
    build.build(workspace, "release", [*SERVERS, GENERATOR])
    return workspace.program("release", GENERATOR).parent


def allow_many_sockets() -> None:
    """Raises the limit of open files, because each client of another system needs a socket."""
    _, files_max = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
