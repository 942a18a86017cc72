"""Handles the flags that the benchmarks have in common."""

import argparse
import json
from collections.abc import Callable, Collection, Sequence
from pathlib import Path

from tinykv.console import UsageError, did_you_mean
from tinykv.files import write_atomically
from tinykv.flags import Parser, whole_number

from tests.harness import add_programs_flag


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
    add_programs_flag(parser)
    add("--json", type=Path, metavar="FILE", help="also write the rows to FILE")
    options = parser.parse(words)
    if options.json and not options.json.absolute().parent.is_dir():
        raise UsageError(f"--json {options.json}: its folder does not exist")
    return options


def write_json(file: Path | None, **content: object) -> None:
    """Writes the file of --json, if the user has named one."""
    if file:
        write_atomically(file, json.dumps(content, indent=2) + "\n")
