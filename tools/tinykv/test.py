"""./tinykv test: builds a preset, and runs its test programs with ctest.

With the preset release, it also runs the graders. A checkout extends this command in tests/checks.
"""

from __future__ import annotations

import argparse
import json
import re
import shutil
import subprocess
from collections.abc import Callable, Sequence
from pathlib import Path

from . import build, gtest_report, sanitizers, setup, toolchain
from .console import Failure, MachineFault, report, say
from .flags import Parser
from .grade import points
from .grade.grader import Options, grade
from .grade.report import details
from .grade.verdicts import PASSED
from .gtest_report import FailedCase, Tally, show
from .process import cores, follow
from .workspace import Workspace, shown

QUICK, SLOW = "quick", "slow"  # These are labels of test programs; see tinykv_test().

# This leaves time for a program that runs at a low priority beside other work.
PROGRAM_SECONDS_MAX = 3600

# ctest prints such a line at the end of each program.
ENDED = re.compile(r" *\d+/\d+ Test ")

HELP = """\
By default, this runs the unit tests and the graders of all stages. The slow checks are the test
programs with the label slow.

Other presets than release run all their test programs, and nothing else."""


def command(workspace: Workspace, parser: Parser, words: Sequence[str]) -> int:
    """Runs ./tinykv test with the flags in `words`."""
    parser.epilog = HELP
    options = parse(parser, words)
    if options.label or options.preset != "release":
        return run_labelled(workspace, options)

    def check(total: Tally) -> None:
        if not options.slow:
            run_unit_tests(workspace, total)
            total.add(run_graders(workspace))
        if options.slow or options.all:
            build.build(workspace, "release")
            total.add(run_programs(workspace, "release", [SLOW]))

    return counted("release", check)


def parse(parser: Parser, words: Sequence[str]) -> argparse.Namespace:
    """Adds the flags of the command, and parses `words`."""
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
    parser.add_argument(
        "--skip-label",
        action="append",
        default=[],
        metavar="LABEL",
        help="with --label: leave out the programs that also have this one; may be repeated",
    )
    options = parser.parse(words)
    if options.slow and options.preset != "release":
        parser.error("--slow needs the preset release")
    if options.skip_label and not options.label:
        parser.error("--skip-label needs --label")
    return options


def counted(preset: str, check: Callable[[Tally], None]) -> int:
    """Calls `check`, which adds its cases to a tally. Returns the exit status.

    The last line that it prints is "N passed, N failed". Errors: MachineFault.
    """
    total = Tally()
    try:
        setup.ensure(build.packages_for(preset))
        check(total)
    except MachineFault:
        raise
    except Failure as failure:
        report(failure)
        total.failed.append(FailedCase(f"./tinykv test --preset {preset}", str(failure)))
    if total.passed == 0 and not total.failed:
        total.failed.append(FailedCase(f"./tinykv test --preset {preset}", "no test ran"))
    show(total)
    return 1 if total.failed else 0


def run_labelled(workspace: Workspace, options: argparse.Namespace) -> int:
    """Builds and runs the test programs that the flags select. Returns the exit status."""
    preset, labels, skipped = options.preset, options.label, options.skip_label

    def check(total: Tally) -> None:
        programs = programs_with(workspace, preset, labels, skipped) if labels else ()
        build.build(workspace, preset, programs, preset)
        total.add(run_programs(workspace, preset, labels, skipped))

    return counted(preset, check)


def quick_targets(workspace: Workspace) -> list[str]:
    """Returns the unit tests and the graders."""
    graders = dict.fromkeys(part.program for part in points.load(workspace).parts)
    return [*programs_with(workspace, "release", [QUICK]), *graders]


def run_unit_tests(workspace: Workspace, total: Tally) -> None:
    """Builds the unit tests and the graders, runs the former, and adds them to `total`."""
    build.build(workspace, "release", quick_targets(workspace), "the unit tests and the graders")
    total.add(run_programs(workspace, "release", [QUICK]))


def programs_by_label(workspace: Workspace, preset: str) -> dict[str, list[str]]:
    """Returns the test programs that have each label."""
    build.configure(workspace, preset)
    with build.locked(workspace.build(preset)):
        build.update_plan(workspace, preset)
    command = [*ctest(workspace, preset), "--show-only=json-v1"]
    answer = subprocess.run(command, capture_output=True, text=True, check=True).stdout
    programs: dict[str, list[str]] = {}
    for case in json.loads(answer)["tests"]:
        properties = {one["name"]: one["value"] for one in case.get("properties", ())}
        for label in properties.get("LABELS", ()):
            programs.setdefault(label, []).append(case["name"])
    return programs


def programs_with(
    workspace: Workspace, preset: str, labels: Sequence[str], skipped: Sequence[str] = ()
) -> list[str]:
    """Returns the test programs with one of `labels`, and none of `skipped`. Errors: Failure."""
    programs = programs_by_label(workspace, preset)
    if unknown := [label for label in (*labels, *skipped) if label not in programs]:
        raise Failure(f"no test has the label {unknown[0]} (labels: {', '.join(sorted(programs))})")
    left_out = {name for label in skipped for name in programs[label]}
    if found := [name for label in labels for name in programs[label] if name not in left_out]:
        return found
    raise Failure("--skip-label leaves no test program")


def run_programs(
    workspace: Workspace, preset: str, labels: Sequence[str] = (), skipped: Sequence[str] = ()
) -> Tally:
    """Runs the programs with one of `labels`, by default all, and none of `skipped`.

    Returns the counts of their cases. Errors: Failure if ctest itself fails.
    """
    results = new_results_folder(workspace, preset, "-".join(labels) or "all")
    say(f"running the tests of {preset}; their output goes to {shown(results)} …")
    summary = results / "ctest.junit"
    command = [*ctest(workspace, preset), "--parallel", str(cores())]
    command += ["--timeout", str(PROGRAM_SECONDS_MAX), "--output-junit", str(summary)]
    command += ["--test-output-truncation", "head"]  # The end of a long output explains more.
    for flag, chosen in (("--label-regex", labels), ("--label-exclude", skipped)):
        command += [flag, f"^({'|'.join(chosen)})$"] if chosen else []
    lines: list[str] = []

    def on_line(line: str) -> None:
        lines.append(line)
        if ENDED.match(line):
            say(f"  {line}")

    status = follow(command, on_line, env=test_environment(results))
    programs = gtest_report.programs_of(summary) if summary.exists() else []
    if status != 0 and all(program.passed for program in programs):
        raise Failure(f"ctest ended with status {status}; see above", "\n".join(lines))
    for program in programs:
        (results / f"{program.name}.log").write_text(program.output, encoding="utf-8")
    return gtest_report.tally(programs, results)


def ctest(workspace: Workspace, preset: str) -> list[str]:
    """Returns the command of ctest for a preset."""
    return [toolchain.cmake("ctest"), "--test-dir", str(workspace.build(preset))]


def new_results_folder(workspace: Workspace, preset: str, name: str) -> Path:
    """Returns an empty folder for the reports and the logs of tests."""
    results = workspace.build(preset) / "test-results" / name
    shutil.rmtree(results, ignore_errors=True)
    results.mkdir(parents=True)
    return results


def test_environment(results: Path) -> dict[str, str]:
    """Returns variables that make GoogleTest write reports and that configure the sanitizers."""
    return {"GTEST_OUTPUT": f"xml:{results}/", **sanitizers.environment()}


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
