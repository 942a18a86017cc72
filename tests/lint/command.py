"""./tinykv lint: checks the house rules and the formatting, and runs linters on new files."""

from __future__ import annotations

from collections.abc import Sequence

from tinykv import setup
from tinykv.flags import Parser
from tinykv.gtest_report import show
from tinykv.workspace import Workspace

from . import new_files
from .checks import fix_format, quick_checks, run_checks


def command(workspace: Workspace, parser: Parser, words: Sequence[str]) -> int:
    """Runs ./tinykv lint with the flags in `words`."""
    parser.add_argument("--fix", action="store_true", help="run clang-format on all files first")
    about = f"run only ruff, mypy and clang-tidy, which read the files after {new_files.RELEASE}"
    parser.add_argument("--new", action="store_true", help=about)
    about = "also give clang-tidy the new files that have passed before"
    parser.add_argument("--unchanged", action="store_true", help=about)
    options = parser.parse(words)
    setup.ensure_linters()
    if options.fix:
        fix_format(workspace)
    house = [] if options.new else quick_checks(workspace)
    total = run_checks([*house, *new_files.checks(workspace, rereads=options.unchanged)])
    show(total)
    return 1 if total.failed else 0
