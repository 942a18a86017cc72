"""./tinykv test in a checkout, and ./tinykv check-all."""

import argparse
import hashlib
import json
import os
import shutil
import signal
import sys
import time
from collections.abc import Sequence
from dataclasses import replace

from tinykv import build, setup, test, toolchain
from tinykv.console import Failure, UsageError, did_you_mean, report, say
from tinykv.files import listed
from tinykv.flags import Parser, whole_number
from tinykv.grade.grader import Options
from tinykv.gtest_report import FailedCase, Tally
from tinykv.soak.command import run_short
from tinykv.workspace import Workspace

from tests.lint.checks import quick_checks, run_checks

from . import python_tests, table
from .runner import Check, Record, Runner

TEST_HELP = """\
By default, this runs the unit tests, the first tenth of the seeds of all tasks, a real cluster
under a few faults, and the house rules. The slow checks are the tests of servers and of simulated
clusters, the tests in Python, a walk through the course with all seeds, and the budget of the
build. ./tinykv check-all has the long checks.

Other presets than release run all their test programs, and nothing else."""

CHECK_HELP = """\
The groups are ci, which .ci/run requires of each change, and long, which has all other checks and
takes days. A check fails if a tool is missing, or if the compiler warns.

The logs and the results are in build/checks. If you repeat the command on the same files, it runs
only the checks that have not passed yet."""

SEED_MAX = 1_000_000


def test_command(workspace: Workspace, parser: Parser, words: Sequence[str]) -> int:
    """Runs ./tinykv test with the flags in `words`."""
    parser.epilog = TEST_HELP
    about = "before --python: fail if a test is skipped, unless it needs root or a sandbox"
    parser.add_argument("--strict", action="store_true", help=about)
    about = "run only the tests in Python, and give pytest all further arguments, such as a file"
    parser.add_argument("--python", nargs=argparse.REMAINDER, help=about)
    options = test.parse(parser, words)
    has_programs = options.label or options.preset != "release"
    if options.python is not None:
        if has_programs or options.all or options.slow:
            parser.error("--python works without --preset, --label, --all and --slow")

        def check(total: Tally) -> None:
            total.add(python_tests.run(workspace, options.python, is_strict=options.strict))

        return test.counted("release", check)
    if options.strict:
        parser.error("--strict needs --python")
    if has_programs:
        return test.run_labelled(workspace, options)
    if options.all or options.slow:
        checks = [one for one in table.tests(is_strict=False) if options.all or one.name != "quick"]
        return run(workspace, [replace(one, tools=()) for one in checks], Record("", 0), {})
    return test.counted("release", lambda total: run_quick_checks(workspace, total))


def run_quick_checks(workspace: Workspace, total: Tally) -> None:
    """Builds only what the quick checks need, runs them, and adds them to `total`."""
    test.run_unit_tests(workspace, total)
    total.add(test.run_graders(workspace, Options(select=first_seeds)))
    total.add(run_soak(workspace))
    total.add(run_checks(quick_checks(workspace)))


def first_seeds(seeds: range) -> range:
    """Returns the first tenth of a task's seeds, and at least one."""
    return seeds[: max(1, len(seeds) // 10)]


def run_soak(workspace: Workspace) -> Tally:
    """Injects a few faults into a real cluster. Each counts as a test case."""
    say("injecting faults into a cluster under load …")
    outcome = run_short(workspace)
    failed = [
        FailedCase(f"soak: {verdict.name}", verdict.figures)
        for verdict in outcome.verdicts
        if not verdict.passed
    ]
    if outcome.failure:
        failed.append(FailedCase("./tinykv soak", outcome.failure))
    passed = len(outcome.faults) + sum(verdict.passed for verdict in outcome.verdicts)
    return Tally(passed, failed, [f"soak: {why}" for why in outcome.left_out])


def check_all(workspace: Workspace, parser: Parser, words: Sequence[str]) -> int:
    """Runs ./tinykv check-all with the flags in `words`."""
    parser.epilog = CHECK_HELP
    parser.add_argument("names", nargs="*", metavar="NAME", help="checks or groups (default: long)")
    parser.add_argument("--again", action="store_true", help="also run checks that have passed")
    parser.add_argument(
        "--seed",
        type=whole_number("--seed", 1, SEED_MAX),
        metavar="N",
        help="chooses the seeds of all random checks (default: a new number each hour)",
    )
    parser.add_argument("--list", action="store_true", help="print the checks and their commands")
    parser.add_argument("--json", action="store_true", help="with --list: only the names, as JSON")
    options = parser.parse(words, is_mixed=True)
    if options.json and not options.list:
        parser.error("--json needs --list")
    record = record_of(workspace, options.seed, is_new=options.again)
    checks = chosen(options.names or ["long"], table.groups(record.seed))
    if options.json:
        say(json.dumps([check.name for check in checks]))
    elif options.list:
        say("\n".join(f"{check.name}\n    {check.command}" for check in checks))
    else:
        say(f"running {len(checks)} checks with --seed {record.seed}")
        install_tools(checks)
        return run(workspace, checks, record, {build.FAIL_ON_WARNINGS: "1"})
    return 0


def record_of(workspace: Workspace, seed: int | None, *, is_new: bool) -> Record:
    """Returns the record of the last run if it has the same files and seed, or else a new one."""
    digest = hashlib.sha256()
    for name in listed(workspace):
        if (file := workspace.root / name).is_file():
            digest.update(os.fsencode(name) + hashlib.sha256(file.read_bytes()).digest())
    tree, saved = digest.hexdigest(), Record.load(workspace.build("checks") / Runner.RECORD)
    if saved and not is_new and saved.tree == tree and seed in (None, saved.seed):
        return saved
    return Record(tree, seed or int(time.time() / 3600))


def chosen(names: Sequence[str], groups: dict[str, list[Check]]) -> list[Check]:
    """Returns the checks that `names` select, and those that they need. Errors: UsageError."""
    checks = [check for group in groups.values() for check in group]
    known = groups | {check.name: [check] for check in checks}
    for name in names:
        if name not in known:
            guess = did_you_mean(name, known)
            raise UsageError(f"unknown check '{name}'{guess} (--list ci long shows all)")
    wanted = {check.name for name in names for check in known[name]}
    for check in reversed(checks):
        if check.name in wanted:
            wanted.update(check.after)
    return [check for check in checks if check.name in wanted]


def install_tools(checks: Sequence[Check]) -> None:
    """Installs the missing programs of the checks. If that fails, only these checks fail."""
    missing = {name for check in checks for name in check.tools if not shutil.which(name)}
    known = sorted(missing & table.PACKAGE_OF.keys())
    wanted = [{table.PACKAGE_OF[name]: f"the checks need {name}"} for name in known]
    for packages in [*wanted, *(dict(check.packages) for check in checks if check.packages)]:
        try:
            setup.ensure(packages)
        except Failure as failure:
            report(failure)


def run(workspace: Workspace, checks: Sequence[Check], record: Record, env: dict[str, str]) -> int:
    """Installs the packages of the build, while sudo can still ask, and runs the checks."""
    try:
        toolchain.check()
        setup.ensure(build.packages_for("release"))
    except Failure as failure:
        report(failure)
        say("0 passed, 1 failed")
        return 1
    # A shell's background job ignores SIGINT. Its children would inherit this, and never stop.
    signal.signal(signal.SIGINT, signal.default_int_handler)
    env = env | {"PYTHON": sys.executable}
    return Runner(workspace.root, workspace.build("checks"), record, env).run(checks)
