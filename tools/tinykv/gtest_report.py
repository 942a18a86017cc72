"""Counts test cases, from the exit status of programs and GoogleTest's reports of cases."""

from __future__ import annotations

import re
import xml.etree.ElementTree as ElementTree
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from .console import GREEN, RED, colour, say

# The beginning of a sanitizer's report in the output of a program.
MARKS = re.compile(r"WARNING: ThreadSanitizer|ERROR: \w+Sanitizer|runtime error:")
DETAILS_LINES_MAX = 60


@dataclass(frozen=True)
class FailedCase:
    """A failed case with its message."""

    name: str
    message: str


@dataclass
class Tally:
    """Counts test cases for the closing line."""

    passed: int = 0
    failed: list[FailedCase] = field(default_factory=list)
    skipped: list[str] = field(default_factory=list)

    def add(self, other: "Tally") -> None:
        """Adds the counts of another tally."""
        self.passed += other.passed
        self.failed += other.failed
        self.skipped += other.skipped

    def __str__(self) -> str:
        return f"{self.passed} passed, {len(self.failed)} failed"


def show(total: Tally) -> None:
    """Prints the skipped and the failed cases, and the closing line."""
    for name in total.skipped:
        say(f"skipped: {name}")
    for case in total.failed:
        say(f"{colour('FAILED', RED)} {case.name}")
        for line in case.message.splitlines():
            say(f"    {line}")
    say(colour(str(total), RED if total.failed else GREEN))


@dataclass(frozen=True)
class Program:
    """One run of a test program. GoogleTest names its report after the program."""

    name: str
    passed: bool
    reason: str  # This says how it has failed, such as by a signal.
    output: str


def programs_of(summary: Path) -> list[Program]:
    """Parses the file that ctest writes with --output-junit."""
    programs = []
    for case in ElementTree.parse(summary).iter("testcase"):
        reasons = [one.get("message", "") for one in case if one.tag in ("failure", "skipped")]
        passed, output = case.get("status") == "run", case.findtext("system-out", "")
        programs.append(Program(case.attrib["name"], passed, " ".join(reasons), output))
    return programs


def tally(ran: Iterable[Program], results: Path) -> Tally:
    """Counts the cases of all programs. `results` contains only the reports of this run."""
    total = Tally()
    for program in ran:
        reports = reports_of(results, program.name)
        cases = Tally()
        for report in reports:
            cases.add(cases_of(report, program.name))
        if not program.passed and not cases.failed:
            # The program crashed or timed out, or a sanitizer reported an error after the last
            # case.
            message = f"{program.reason or 'Failed'}\n{excerpt(program.output)}"
            cases.failed.append(FailedCase(program.name, message))
        elif program.passed and not reports:
            # This is not a GoogleTest program. Its exit status counts as one case.
            cases.passed += 1
        total.add(cases)
    return total


def reports_of(results: Path, binary: str) -> list[Path]:
    """Returns the reports of a program: NAME.xml, and NAME_1.xml … if it ran more than once."""
    pattern = re.compile(rf"{re.escape(binary)}(_\d+)?\.xml")
    return [file for file in sorted(results.glob("*.xml")) if pattern.fullmatch(file.name)]


def cases_of(report: Path, program: str) -> Tally:
    """Parses one report of GoogleTest."""
    try:
        root = ElementTree.parse(report).getroot()
    except ElementTree.ParseError as error:
        return Tally(failed=[FailedCase(program, f"{report.name} is cut off: {error}")])
    found = Tally()
    for case in root.iter("testcase"):
        if case.get("status") == "notrun":
            continue
        name = f"{program}: {case.get('classname')}.{case.get('name')}"
        failures = [failure.get("message", "") for failure in case.iter("failure")]
        if failures:
            found.failed.append(FailedCase(name, shortened("\n".join(failures))))
        elif case.get("result") == "skipped":
            found.skipped.append(name)
        else:
            found.passed += 1
    return found


def excerpt(output: str, lines_max: int | None = DETAILS_LINES_MAX) -> str:
    """Returns the sanitizer's report in the output of a program, or else the end of the output."""
    lines = output.splitlines()
    for number, line in enumerate(lines):
        if MARKS.search(line):
            return "\n".join(lines[number:][:lines_max])
    return "\n".join(lines[-DETAILS_LINES_MAX:])


def shortened(message: str, lines_max: int = DETAILS_LINES_MAX) -> str:
    """Returns the beginning of a long message."""
    return "\n".join(first(message.splitlines(), lines_max))


def first(lines: Sequence[str], count: int) -> list[str]:
    """Returns the first lines, and the number of those left out."""
    rest = len(lines) - count
    return [*lines[:count], f"… and {rest} lines more"] if rest > 0 else list(lines)
