"""./tinykv test: builds a preset and runs its tests.

The preset release has two sets of checks. The quick ones are the unit tests, the first seeds of all
tasks, a real cluster under a few faults, and the quick checks of lint. The slow ones are the walk
through the course, the programs with the label "slow", the tests of ./tinykv, all faults, and the
build's budget.
"""

from __future__ import annotations

import json
import math
import os
import platform
import shutil
import subprocess
from collections.abc import Collection, Sequence
from pathlib import Path
from typing import Any

from . import build, check_runner, sanitizers, setup, toolchain
from .check_runner import Check
from .console import Failure, MachineFault, report, say
from .course import Course
from .flags import Parser
from .grade import points
from .grade.grader import Options, grade
from .grade.report import details
from .grade.verdicts import PASSED
from .gtest_report import FailedCase, Tally, show
from .timing import STAGE, timed
from .workspace import Workspace

QUICK = "quick"
SLOW = "slow"  # This is also the label of the slow test programs; see tinykv_test().

# Programs with these labels use neither real time nor servers, so they can run at a low priority.
SIMULATED = {"simulation", "sim", "check", "fuzz"}
# These Python tests mostly wait for real clusters, so they run beside the others.
WAITING = ("tests.cluster.", "tests.releases.")
# Only the nightly run tests the benchmarks: the programs with this label, and this Python package.
BENCH = "bench"

HELP = """\
By default, this runs the unit tests, the graders of all stages, a real cluster under a few faults,
and the house rules. The slow checks are the tests of servers, of simulated clusters, of the graders
and of this script, a cluster under all faults, and the budget of the build. Except in a hand-out,
the quick checks run only the first tenth of each task's seeds. The slow ones run all seeds, in a
walk through the course (./tinykv handout --walk).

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

    The last line that it prints is "N passed, N failed". Errors: MachineFault.
    """
    total = Tally()
    try:
        setup.ensure(build.packages_for(preset))
        if labels or preset != "release":
            programs = programs_with(workspace, preset, labels) if labels else ()
            with timed(STAGE, f"building {preset}"):
                build.build(workspace, preset, programs, preset)
            with timed(STAGE, f"the tests of {preset}"):
                total.add(run_programs(workspace, preset, labels))
        else:
            if QUICK in sets:
                run_quick_checks(workspace, total, before_slow=SLOW in sets)
            if SLOW in sets:
                run_slow_checks(workspace, total)
    except MachineFault:
        raise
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


def run_quick_checks(workspace: Workspace, total: Tally, *, before_slow: bool) -> None:
    """Builds only what the quick checks need, runs them, and adds them to `total`."""
    with timed(STAGE, "building the unit tests and the graders"):
        targets = quick_targets(workspace)
        build.build(workspace, "release", targets, "the unit tests and the graders")
    with timed(STAGE, "the unit tests"):
        total.add(run_programs(workspace, "release", [QUICK]))
    if workspace.is_handout:
        total.add(run_graders(workspace))
    else:
        if not before_slow:  # The slow checks run all seeds.
            total.add(run_graders(workspace, Options(select=first_seeds)))
        with timed(STAGE, "a cluster under a few faults"):
            total.add(run_soak(workspace, is_short=True))
    with timed(STAGE, "the house rules"):
        total.add(run_lint(workspace))


def run_slow_checks(workspace: Workspace, total: Tally) -> None:
    """Builds everything, runs the slow checks, and adds them to `total`."""
    with timed(STAGE, "building the rest"):
        build.build(workspace, "release")
    if workspace.is_handout:
        if SLOW in programs_by_label(workspace, "release"):
            total.add(run_programs(workspace, "release", [SLOW]))
        return
    from tests import build_budget
    from teaching.handout import walk  # Hand-outs lack these modules.

    with timed(STAGE, "the walk through the course"):
        total.add(walk.run(workspace, Course()))
    with timed(STAGE, "the tasks that the walk does not cover"):
        total.add(run_graders(workspace, Options(only=tasks_beside_the_walk(workspace))))
    # Several modules of tests need this program, and two builds in one folder would collide.
    build.build(workspace, "release", ["raft-play"])
    with timed(STAGE, "the slow programs, the Python tests, and a cluster under all faults"):
        total.add(run_slow_tests(workspace))
    total.add(build_budget.check(workspace, quick_targets(workspace)))
    graders = [part.program for part in points.load(workspace).parts]
    total.add(build_budget.check_waste(workspace, graders))


def tasks_beside_the_walk(workspace: Workspace) -> list[str]:
    """Returns the tasks of the track, and those whose real servers have the product only here."""
    tasks = points.load(workspace).tasks
    return [one.id for one in tasks if one.part[0] == "e" or points.runs_real_servers(one.id)]


def run_slow_tests(workspace: Workspace) -> Tally:
    """Runs the slow programs, the tests of ./tinykv, and a cluster under all faults.

    Tests of real servers mostly wait, so the simulations use the idle processors meanwhile.
    """
    results = new_results_folder(workspace, "release", SLOW)
    labelled = programs_by_label(workspace, "release")
    checks = program_checks(workspace, "release", [SLOW], results)
    checks += module_checks(workspace, results)
    checks = [one for one in checks if one.name not in labelled.get(BENCH, ())]
    checks = [one for one in checks if not one.name.startswith(f"product.{BENCH}.")]
    simulated = {name for label in SIMULATED for name in labelled.get(label, ())}
    say("running the slow tests …")
    background = [one for one in checks if one.name in simulated]
    waiting = [one for one in checks if one.name.startswith(WAITING)]
    with check_runner.started(background, in_background=True) as wait:
        with check_runner.started(waiting) as wait_for_clusters:
            total = check_runner.run([one for one in checks if one not in background + waiting])
            total.add(wait_for_clusters())
        total.add(run_soak(workspace, is_short=False))
        total.add(wait())
    return total


def programs_by_label(workspace: Workspace, preset: str) -> dict[str, list[str]]:
    """Returns the test programs that have each label."""
    build.configure(workspace, preset)
    build.update_plan(workspace, preset)
    programs: dict[str, list[str]] = {}
    for case in cases(workspace.build(preset)):
        for label in case["properties"].get("LABELS", ()):
            programs.setdefault(label, []).append(case["name"])
    return programs


def programs_with(workspace: Workspace, preset: str, labels: Sequence[str]) -> list[str]:
    """Returns the test programs with one of `labels`. Errors: Failure if a label is unknown."""
    programs = programs_by_label(workspace, preset)
    if unknown := [label for label in labels if label not in programs]:
        raise Failure(f"no test has the label {unknown[0]} (labels: {', '.join(sorted(programs))})")
    return [name for label in labels for name in programs[label]]


def run_programs(workspace: Workspace, preset: str, labels: Sequence[str] = ()) -> Tally:
    """Runs the test programs of a preset with one of `labels`, by default all.

    Returns the counts of their cases.
    """
    say(f"running the tests of {preset} …")
    results = new_results_folder(workspace, preset, "programs")
    return check_runner.run(program_checks(workspace, preset, labels, results))


def new_results_folder(workspace: Workspace, preset: str, name: str) -> Path:
    """Returns an empty folder for the reports and the logs of tests."""
    results = workspace.build(preset) / "test-results" / name
    shutil.rmtree(results, ignore_errors=True)
    results.mkdir(parents=True)
    return results


def program_checks(
    workspace: Workspace, preset: str, labels: Sequence[str], results: Path
) -> list[Check]:
    """Returns a check for each test program with one of `labels`, by default for all."""
    prefix, checks = steady_addresses(preset), []
    for case in cases(workspace.build(preset)):
        name, settings = case["name"], case["properties"]
        if labels and set(labels).isdisjoint(settings.get("LABELS", ())):
            continue
        # ctest lists no command if the program is missing.
        command = [*prefix, *case.get("command", [str(workspace.program(preset, name))])]
        folder, limit = Path(settings["WORKING_DIRECTORY"]), settings.get("TIMEOUT", math.inf)
        checks.append(Check(name, command, folder, results, limit, test_environment(results)))
    return checks


def module_checks(workspace: Workspace, results: Path) -> list[Check]:
    """Returns a check for each module of tests below tools/."""
    files = sorted(workspace.tools.rglob("test_*.py"))
    names = [".".join(file.relative_to(workspace.tools).with_suffix("").parts) for file in files]
    return [check_runner.module_check(name, workspace.tools, results) for name in names]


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


def run_graders(workspace: Workspace, options: Options | None = None) -> Tally:
    """Grades all tasks of the course. Each counts as a test case."""
    counted = Tally()
    try:
        points.check_holes(workspace, points.load(workspace))
        graded = grade(workspace, options or Options(), quiet=False)
    except MachineFault:
        raise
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


def cases(folder: Path) -> list[dict[str, Any]]:
    """Returns ctest's description of each test program, with its properties as a dictionary."""
    command = [toolchain.cmake("ctest"), "--test-dir", folder, "--show-only=json-v1"]
    answer = subprocess.run(command, capture_output=True, text=True, check=True).stdout
    found: list[dict[str, Any]] = json.loads(answer)["tests"]
    for case in found:
        case["properties"] = {one["name"]: one["value"] for one in case.get("properties", ())}
    return found


def run_own_tests(workspace: Workspace) -> Tally:
    """Runs all tests in Python."""
    results = new_results_folder(workspace, "release", "python")
    return check_runner.run(module_checks(workspace, results))


def run_lint(workspace: Workspace) -> Tally:
    """Runs the quick checks of lint. Hand-outs of early stages lack them."""
    if not (Path(__file__).parent / "lint").is_dir():
        return Tally()
    from tests.lint.checks import quick_checks, run_checks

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
