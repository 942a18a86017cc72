"""./tinykv lint: checks the formatting and the house rules, and runs clang-tidy."""

from __future__ import annotations

from collections.abc import Sequence

from .. import build, packages, setup
from ..console import say
from ..flags import Parser
from ..timing import STAGE, timed
from ..workspace import Workspace
from .checks import fix_format, quick_checks, run_checks, slow_checks


def command(workspace: Workspace, parser: Parser, words: Sequence[str]) -> int:
    """Runs ./tinykv lint with the flags in `words`."""
    parser.add_argument("--fix", action="store_true", help="run clang-format on all files first")
    parser.set_defaults(new=False)
    if not workspace.is_handout:
        from product import new_files  # Hand-outs lack this module.

        about = f"run only clang-tidy, ruff and mypy, on the files added after {new_files.RELEASE}"
        parser.add_argument("--new", action="store_true", help=about)
    options = parser.parse(words)
    setup.ensure(packages.BUILD)
    setup.ensure_linters()
    if options.fix:
        fix_format(workspace)
    if not options.new:
        checks = [*quick_checks(workspace), *slow_checks(workspace)]
    elif (added := new_files.added_since(workspace, new_files.RELEASE)) is not None:
        checks = new_files.checks_of(workspace, added)
    else:
        say(f"skipped: the history of this checkout lacks commit {new_files.RELEASE}")
        return 0
    with timed(STAGE, "lint"):
        build.prepare_editor(workspace)  # clang-tidy needs the same files as an editor.
        total = run_checks(checks)
    for case in total.failed:
        say(case.message)
    for reason in total.skipped:
        say(f"skipped: {reason}")
    say(f"{total}")
    return 1 if total.failed else 0
