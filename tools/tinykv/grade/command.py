"""./tinykv grade: grades the tasks of the course and prints or writes the report."""

from __future__ import annotations

import argparse
import contextlib
import sys
from collections.abc import Callable, Sequence
from dataclasses import replace
from pathlib import Path

from .. import build, ignored
from ..console import Failure, warn
from ..flags import Parser, seed, seed_count
from ..workspace import Workspace
from . import debug, export, live, report
from .grader import SLOWNESS, Options, grade
from .result import Report, TaskResult
from .watch import save_check, watch

HELP = """\
Exits 0 only if all selected tasks have passed. docs/reference/graders-output.md documents the
files, and the book (docs/book/grading.md) explains how to read a failure.
"""

WITH_HISTORY = (
    "Only tasks with concurrent clients have one: "
    "1-storage-linearizable, 1-raw-clients, 1-server-api, the simulated clusters of stages 2 and 3 "
    "(such as 2b-network and 3b-crash), and 4d-clients. For these, there is none if the task "
    "has crashed, or if no client has made a request with this seed"
)


def add_seed_flags(parser: Parser, defaults: str) -> None:
    """Adds the flags that choose seeds. `defaults` names the file with their usual number."""
    flag = parser.add_argument
    flag("--seed", type=seed, metavar="N", help="run only this seed, to repeat a failure")
    flag("--seeds", type=seed_count, metavar="N", help=f"seeds per task (default: see {defaults})")
    flag("--seed-base", type=seed, metavar="N", help="the first seed (default: 1)")


def shared_options(parser: Parser, read: argparse.Namespace) -> Options:
    """Returns the options of the flags that ./tinykv project has, too. Errors: UsageError."""
    if read.seed is not None and (read.seeds is not None or read.seed_base is not None):
        parser.error("--seed cannot be combined with --seeds or --seed-base")
    return Options(
        only=read.only,
        preset=read.preset,
        seed=read.seed,
        seeds=read.seeds,
        seed_base=1 if read.seed_base is None else read.seed_base,
        trace=read.trace,
        prints=read.prints,
    )


def add_flags(parser: Parser) -> None:
    """Adds the flags of ./tinykv grade."""
    flag = parser.add_argument
    flag(
        "parts",
        nargs="*",
        metavar="PART",
        help="a part or a stage of the course, such as 2a or 3 (default: all)",
    )
    flag(
        "--only",
        action="append",
        default=[],
        metavar="TASK",
        help="grade this task, or the tasks that need this hole; may be repeated. "
        "If they are not in a PART, they are graded in addition",
    )
    flag(
        "--preset",
        default="release",
        metavar="PRESET",
        type=build.preset,
        help=f"{', '.join(SLOWNESS)} (default: release)",
    )
    add_seed_flags(parser, "the manifest")
    flag(
        "--trace",
        action="store_true",
        help="with one --only TASK: draw its last run in build/traces",
    )
    flag(
        "--prints",
        action="store_true",
        help="with one --only TASK and --seed: show all that your code prints, even if it passes",
    )
    flag("--strict", action="store_true", help="also fail for bugs that cost no points")
    flag(
        "--history",
        type=Path,
        metavar="FILE",
        help="with one --only TASK: write what its clients have seen, for ./tinykv check-history",
    )
    flag("--json", type=Path, metavar="FILE", help="write the report as JSON; - is stdout")
    flag("--junit", type=Path, metavar="FILE", help="write the report as JUnit XML, for CI systems")
    flag("--watch", action="store_true", help="grade again whenever a source file is saved")


def command(workspace: Workspace, parser: Parser, words: Sequence[str]) -> int:
    """Runs ./tinykv grade with the flags in `words`."""
    parser.epilog = HELP
    add_flags(parser)
    read = parser.parse(words)
    if read.prints and len(read.only) != 1:
        parser.error("--prints shows one run: select one task with --only")
    if read.trace and len(read.only) != 1:
        parser.error("--trace draws one run: select one task with --only")
    if read.history and len(read.only) != 1:
        parser.error("--history writes one run: select one task with --only")
    if read.preset not in SLOWNESS:
        parser.error(f"the preset {read.preset} cannot grade, because it excludes gRPC")
    shared = shared_options(parser, read)
    options = replace(shared, parts=read.parts, history=read.history, strict=read.strict)
    if read.watch:
        files = read.json, read.junit
        watch(workspace, lambda: run(workspace, options, *files, poll=save_check(workspace)))
    return run(workspace, options, read.json, read.junit)


def run(
    workspace: Workspace,
    options: Options,
    json: Path | None = None,
    junit: Path | None = None,
    poll: Callable[[], None] = lambda: None,
) -> int:
    """Grades and reports. If `json` is "-", stdout gets only JSON, and stderr all other output.

    It calls `poll` while the tasks run. An exception of `poll` ends them.
    """

    def remember(failure: TaskResult) -> None:
        """Lets ./tinykv debug know the failure, even if Ctrl-C ends the grading."""
        debug.remember(workspace, Report(options.preset, options.seed_base, (), [failure]))

    to_stdout = json == Path("-")
    for file in (None if to_stdout else json, junit, options.history):
        if file:
            file.write_text("")  # If grading fails, no old result remains.
    with contextlib.redirect_stdout(sys.stderr) if to_stdout else contextlib.nullcontext():
        graded = grade(workspace, options, quiet=False, hooks=live.Hooks(poll, remember))
        report.show(graded)
        for sentence in ignored.warnings(workspace):
            warn(report.printable(sentence))
        debug.remember(workspace, graded)
        if json and not to_stdout:
            json.write_text(export.as_json(graded), encoding="utf-8")
        if junit:
            junit.write_text(export.as_junit(graded), encoding="utf-8")
        export.add_step_summary(graded)
    if to_stdout:
        print(export.as_json(graded), end="", flush=True)
    if options.history and options.history.stat().st_size == 0:
        raise Failure(f"{options.only[0]} has recorded no history. {WITH_HISTORY}")
    return 0 if graded.passed else 1
