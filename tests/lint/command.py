"""./tinykv lint: checks the formatting and the house rules, and runs clang-tidy."""

from __future__ import annotations

import argparse
from collections.abc import Sequence

from tinykv import build, packages, setup
from tinykv.console import say
from tinykv.flags import Parser
from tinykv.timing import STAGE, timed
from tinykv.workspace import Workspace
from .checks import Check, fix_format, quick_checks, run_checks, slow_checks


def command(workspace: Workspace, parser: Parser, words: Sequence[str]) -> int:
    """Runs ./tinykv lint with the flags in `words`."""
    add_flags(parser)
    prepare(workspace, parser.parse(words))
    return run(workspace, all_checks(workspace))


def add_flags(parser: Parser) -> None:
    """Adds the flags that a hand-out has."""
    parser.add_argument("--fix", action="store_true", help="run clang-format on all files first")


def prepare(workspace: Workspace, options: argparse.Namespace) -> None:
    """Installs the linters. With --fix, formats all files."""
    setup.ensure(packages.BUILD)
    setup.ensure_linters()
    if options.fix:
        fix_format(workspace)


def all_checks(workspace: Workspace) -> list[Check]:
    """Returns the checks of the whole tree."""
    return [*quick_checks(workspace), *slow_checks(workspace)]


def run(workspace: Workspace, checks: list[Check]) -> int:
    """Runs the checks, and prints their findings. Returns the exit status."""
    with timed(STAGE, "lint"):
        build.prepare_editor(workspace)  # clang-tidy needs the same files as an editor.
        total = run_checks(checks)
    for case in total.failed:
        say(case.message)
    for reason in total.skipped:
        say(f"skipped: {reason}")
    say(f"{total}")
    return 1 if total.failed else 0
