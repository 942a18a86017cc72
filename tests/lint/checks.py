"""Runs the checks of ./tinykv lint: the house rules and clang-format."""

from __future__ import annotations

import shutil
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import PurePosixPath

from tinykv.console import GREEN, RED, Failure, colour, say
from tinykv.files import listed
from tinykv.gtest_report import FailedCase, Tally
from tinykv.process import capture
from tinykv.solution import SECOND_SOLUTIONS
from tinykv.text import read_text
from tinykv.workspace import Workspace

from . import imports, rules
from .source import Source

CLANG_FORMAT = "clang-format-16"


@dataclass(frozen=True)
class Check:
    """One check. `findings` returns a line for each problem."""

    name: str
    findings: Callable[[], list[str]]
    program: str = ""  # The check is skipped if this is not installed.


def run_checks(checks: list[Check]) -> Tally:
    """Runs the checks. Each counts as a test case."""
    total = Tally()
    for check in checks:
        if check.program and shutil.which(check.program) is None:
            total.skipped.append(f"lint: {check.name}: {check.program} is not installed")
            continue
        findings = check.findings()
        verdict = colour("ok", GREEN) if not findings else colour(f"{len(findings)} found", RED)
        say(f"lint: {check.name}: {verdict}")
        if findings:
            total.failed.append(FailedCase(f"lint: {check.name}", "\n".join(findings)))
        else:
            total.passed += 1
    return total


def quick_checks(workspace: Workspace) -> list[Check]:
    """Returns the house rules and the formatting, which take seconds. ./tinykv test runs them."""
    files = sources(workspace)
    read = [
        Source(PurePosixPath(file), read_text(workspace.root / file, "replace"))
        for file in files
    ]

    def findings_of(rule: rules.Rule) -> Callable[[], list[str]]:
        return lambda: list(rule(workspace.root, read))

    return [
        *(Check(name, findings_of(rule)) for name, rule in rules.RULES.items()),
        Check("Python's imports have no cycle", lambda: imports.cycles(workspace)),
        Check("the course imports nothing from above", lambda: imports.upwards(workspace)),
        Check("formatting", lambda: clang_format(workspace, files), CLANG_FORMAT),
    ]


def sources(workspace: Workspace) -> list[str]:
    """Returns all C++ files of the project, except second solutions, which stand for students'."""
    names = [n for n in listed(workspace, [".h", ".cc"]) if not n.startswith(SECOND_SOLUTIONS)]
    return [name for name in names if (workspace.root / name).is_file()]


def fix_format(workspace: Workspace) -> None:
    """Runs clang-format on all C++ files."""
    if shutil.which(CLANG_FORMAT) is None:
        raise Failure(f"--fix needs {CLANG_FORMAT}, because other versions format differently")
    capture([CLANG_FORMAT, "-i", *sources(workspace)], cwd=workspace.root)


def clang_format(workspace: Workspace, files: list[str]) -> list[str]:
    """Returns a finding for each badly formatted file, at the first difference."""
    if not files:
        return []
    command = [CLANG_FORMAT, "--dry-run", "-Werror", *files]
    status, output = capture(command, cwd=workspace.root)
    if status == 0:
        return []
    first: dict[str, str] = {}
    for line in output.splitlines():
        if ": error: " in line:
            path, number = line.split(":")[:2]
            finding = f"{path}:{number}: wrong format; run ./tinykv lint --fix"
            first.setdefault(path, finding)
    return list(first.values()) or [output]
