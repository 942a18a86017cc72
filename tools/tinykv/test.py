"""./tinykv test: builds a preset and runs its tests.

The preset release has two sets of checks. The quick ones are the unit tests, the first seeds of all
tasks, a real cluster under a few faults, and the quick checks of lint. The slow ones are the other
seeds, the programs with the label "slow", the tests of ./tinykv, all faults, and the build's budget.
"""

from __future__ import annotations

import json
import os
import platform
import re
import shutil
import subprocess
import unittest
from collections.abc import Collection, Sequence
from concurrent.futures import ProcessPoolExecutor
from pathlib import Path
from typing import Any

from . import build, gtest_report, sanitizers, setup
from .console import GREEN, RED, Failure, Step, colour, report, say
from .flags import Parser
from .grade import points
from .grade.grader import Options, grade
from .grade.report import details
from .grade.verdicts import PASSED
from .gtest_report import FailedCase, Tally
from .process import cores, follow
from .workspace import Workspace, shown

# Matches the result lines of ctest: " 3/20 Test  #3: lsm_test ....   Passed    0.12 sec".
CTEST_RESULT = re.compile(r"^\s*\d+/\d+ Test\s+#\d+: ")

QUICK = "quick"
SLOW = "slow"  # This is also the label of the slow test programs; see tinykv_test().

HELP = """\
By default, this runs the unit tests, the graders of all stages, a real cluster under a few faults,
and the house rules. The slow checks are the tests of servers, of simulated clusters, of the graders
and of this script, a cluster under all faults, and the budget of the build. Except in a hand-out,
all but the first tenth of each task's seeds are slow checks, too.

Other presets than release run all their test programs, and nothing else."""


def command(workspace: Workspace, parser: Parser, words: Sequence[str]) -> int:
    """Runs ./tinykv test with the flags in `words`."""
    parser.epilog = HELP
    parser.add_argument(
        "--preset",
        default="release",
        metavar="PRESET",
        type=build.preset,
        help=f"{', '.join(build.PRESETS)} (default: release)",
    )
    which = parser.add_mutually_exclusive_group()
    which.add_argument("--all", action="store_true", help="also run the slow checks")
    which.add_argument("--slow", action="store_true", help="run only the slow checks")
    which.add_argument(
        "--label",
        action="append",
        default=[],
        metavar="LABEL",
        help="build and run only the test programs with this label, such as lsm; may be repeated",
    )
    options = parser.parse(words)
    if options.slow and options.preset != "release":
        parser.error("--slow needs the preset release")
    sets = [QUICK, SLOW] if options.all else [SLOW] if options.slow else [QUICK]
    return run(workspace, options.preset, options.label, sets)


def run(
    workspace: Workspace, preset: str, labels: Sequence[str] = (), sets: Collection[str] = (QUICK,)
) -> int:
    """Runs the programs with one of `labels`. Without labels, runs `sets` of the preset release,
    or all programs of another preset.

    The last line that it prints is "N passed, N failed".
    """
    total = Tally()
    try:
        setup.ensure(build.packages_for(preset))
        if labels or preset != "release":
            programs = programs_with(workspace, preset, labels) if labels else ()
            build.build(workspace, preset, programs, preset)
            total.add(run_ctest(workspace, preset, labels))
        else:
            if QUICK in sets:
                run_quick_checks(workspace, total)
            if SLOW in sets:
                run_slow_checks(workspace, total)
    except Failure as failure:
        report(failure)
        total.failed.append(FailedCase(f"./tinykv test --preset {preset}", str(failure)))
    if total.passed == 0 and not total.failed:
        total.failed.append(FailedCase(f"./tinykv test --preset {preset}", "no test ran"))
    show(total)
    return 1 if total.failed else 0


def quick_targets(workspace: Workspace) -> list[str]:
    """Returns the unit tests, the graders, and the load of the soak test."""
    graders = dict.fromkeys(part.program for part in points.load(workspace).parts)
    load = [] if workspace.is_handout else ["tinykv-soak-load"]
    return [*programs_with(workspace, "release", [QUICK]), *graders, *load]


def run_quick_checks(workspace: Workspace, total: Tally) -> None:
    """Builds only what the quick checks need, runs them, and adds them to `total`."""
    build.build(workspace, "release", quick_targets(workspace), "the unit tests and the graders")
    total.add(run_ctest(workspace, "release", [QUICK]))
    options = Options() if workspace.is_handout else Options(select=first_seeds)
    total.add(run_graders(workspace, options))
    if not workspace.is_handout:
        total.add(run_soak(workspace, is_short=True))
    total.add(run_lint(workspace))


def run_slow_checks(workspace: Workspace, total: Tally) -> None:
    """Builds everything, runs the slow checks, and adds them to `total`."""
    build.build(workspace, "release")
    if SLOW in programs_by_label(workspace, "release"):
        total.add(run_ctest(workspace, "release", [SLOW]))
    if not workspace.is_handout:
        from .product import build_budget  # Hand-outs lack this module.

        total.add(run_graders(workspace, Options(select=other_seeds)))
        # Several modules of tests need this program, and two builds in one folder would collide.
        build.build(workspace, "release", ["raft-play"])
        total.add(run_own_tests(workspace))
        total.add(run_soak(workspace, is_short=False))
        total.add(build_budget.check(workspace, quick_targets(workspace)))


def show(total: Tally) -> None:
    """Prints the skipped and the failed cases, and the closing line."""
    for name in total.skipped:
        say(f"skipped: {name}")
    for case in total.failed:
        say(f"{colour('FAILED', RED)} {case.name}")
        for line in case.message.splitlines():
            say(f"    {line}")
    say(colour(str(total), RED if total.failed else GREEN))


def programs_by_label(workspace: Workspace, preset: str) -> dict[str, list[str]]:
    """Returns the test programs that have each label."""
    build.configure(workspace, preset)
    build.update_plan(workspace, preset)
    programs: dict[str, list[str]] = {}
    for case in cases(workspace.build(preset)):
        for item in case["properties"]:
            for label in item["value"] if item["name"] == "LABELS" else ():
                programs.setdefault(label, []).append(case["name"])
    return programs


def programs_with(workspace: Workspace, preset: str, labels: Sequence[str]) -> list[str]:
    """Returns the test programs with one of `labels`. Errors: Failure if a label is unknown."""
    programs = programs_by_label(workspace, preset)
    if unknown := [label for label in labels if label not in programs]:
        raise Failure(f"no test has the label {unknown[0]} (labels: {', '.join(sorted(programs))})")
    return [name for label in labels for name in programs[label]]


def run_ctest(workspace: Workspace, preset: str, labels: Sequence[str] = ()) -> Tally:
    """Runs the test programs of a preset with one of `labels`, by default all.

    Returns the counts of their cases.
    """
    folder = workspace.build(preset)
    results = folder / "test-results"
    shutil.rmtree(results, ignore_errors=True)
    results.mkdir()
    junit = folder / "ctest.xml"
    junit.unlink(missing_ok=True)
    command = [
        *steady_addresses(preset),
        "ctest",
        *("--test-dir", folder),
        *("--parallel", str(cores())),
        *("--output-junit", junit),
        "--no-tests=error",
    ]
    if labels:
        command += ["--label-regex", f"^({'|'.join(map(re.escape, labels))})$"]
    said: list[str] = []

    def on_line(line: str) -> None:
        said.append(line)
        if CTEST_RESULT.match(line):
            say(line)

    say(f"running the tests of {preset} …")
    status = follow(command, on_line, cwd=workspace.root, env=test_environment(results))
    if not junit.exists():
        raise Failure(f"ctest ended with status {status} and no report", "\n".join(said[-40:]))
    counted = gtest_report.tally(gtest_report.programs(junit, binaries(folder)), results)
    if status != 0 and not counted.failed:
        message = "\n".join(said[-40:])
        counted.failed.append(FailedCase(f"ctest (status {status})", message))
    if counted.failed:
        say(f"output of the programs: {shown(folder)}/Testing/Temporary/LastTest.log")
    return counted


def test_environment(results: Path) -> dict[str, str]:
    """Returns variables that make GoogleTest write reports and that configure the sanitizers.

    RapidCheck uses a fixed seed, unless the caller has set one, so that failures are reproducible.
    """
    return {
        "GTEST_OUTPUT": f"xml:{results}/",
        "RC_PARAMS": os.environ.get("RC_PARAMS", "seed=1"),
        **sanitizers.environment(),
    }


def first_seeds(seeds: range) -> range:
    """Returns the first tenth of a task's seeds, and at least one."""
    return seeds[: max(1, len(seeds) // 10)]


def other_seeds(seeds: range) -> range:
    """Returns the seeds that first_seeds() leaves out."""
    return seeds[len(first_seeds(seeds)) :]


def run_graders(workspace: Workspace, options: Options | None = None) -> Tally:
    """Grades all tasks of the course. Each counts as a test case."""
    counted = Tally()
    try:
        points.check_holes(workspace, points.load(workspace))
        graded = grade(workspace, options or Options(), quiet=False)
    except Failure as failure:
        counted.failed.append(FailedCase(f"grade: {points.MANIFEST}", str(failure)))
        return counted
    for task in graded.tasks:
        if task.verdict == PASSED:
            counted.passed += 1
        else:
            message = "\n".join([task.verdict, *details(task)])
            counted.failed.append(FailedCase(f"grade: {task.task}", message))
    counted.failed += [FailedCase(f"grade: {points.MANIFEST}", error) for error in graded.errors]
    return counted


def steady_addresses(preset: str) -> list[str]:
    """Returns a prefix that disables address randomization for ThreadSanitizer.

    Older versions fail with "unexpected memory mapping" on kernels that randomize 32 bits.
    """
    prefix = ["setarch", platform.machine(), "--addr-no-randomize"]
    if preset != "tsan" or shutil.which("setarch") is None:
        return []
    allowed = subprocess.run([*prefix, "true"], capture_output=True, check=False).returncode == 0
    return prefix if allowed else []


def binaries(folder: Path) -> dict[str, str]:
    """Returns the name of the executable for each ctest case."""
    return {
        case["name"]: Path(case["command"][0]).name for case in cases(folder) if "command" in case
    }


def cases(folder: Path) -> list[dict[str, Any]]:
    """Returns ctest's description of each case."""
    command = ["ctest", "--test-dir", folder, "--show-only=json-v1"]
    answer = subprocess.run(command, capture_output=True, text=True, check=True).stdout
    found: list[dict[str, Any]] = json.loads(answer)["tests"]
    return found


def run_own_tests(workspace: Workspace) -> Tally:
    """Runs the tests of ./tinykv itself, in tools/tests. Each core runs one module at a time."""
    files = sorted((workspace.tools / "tests").rglob("test_*.py"))
    names = [".".join(file.relative_to(workspace.tools).with_suffix("").parts) for file in files]
    total = Tally()
    with Step("testing the script itself") as step, ProcessPoolExecutor(cores()) as pool:
        for tally in pool.map(run_module, names):
            total.add(tally)
        step.result(str(total))
    return total


def run_module(name: str) -> Tally:
    """Runs the tests of one Python module, which is relative to tools."""
    result = unittest.TestResult()
    result.buffer = True
    unittest.defaultTestLoader.loadTestsFromName(name).run(result)
    failed = [
        FailedCase(str(case), text) for case, text in [*result.failures, *result.errors]
    ]
    skipped = [f"{case}: {why}" for case, why in result.skipped]
    return Tally(result.testsRun - len(failed) - len(skipped), failed, skipped)


def run_lint(workspace: Workspace) -> Tally:
    """Runs the quick checks of lint. Hand-outs of early stages lack them."""
    if not (Path(__file__).parent / "lint").is_dir():
        return Tally()
    from .lint.checks import quick_checks, run_checks

    return run_checks(quick_checks(workspace))


def run_soak(workspace: Workspace, *, is_short: bool) -> Tally:
    """Injects a few faults, or all, into a real cluster. Each counts as a test case."""
    from .soak.command import run_once, run_short  # Hand-outs of early stages lack this module.

    say("injecting faults into a cluster under load …")
    outcome = run_short(workspace) if is_short else run_once(workspace)
    failed = [
        FailedCase(f"soak: {verdict.name}", verdict.figures)
        for verdict in outcome.verdicts
        if not verdict.passed
    ]
    if outcome.failure:
        failed.append(FailedCase("./tinykv soak", outcome.failure))
    passed = len(outcome.faults) + sum(verdict.passed for verdict in outcome.verdicts)
    return Tally(passed, failed, [f"soak: {why}" for why in outcome.left_out])
