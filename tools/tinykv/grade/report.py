"""Prints the report of ./tinykv grade for a student who reads it in a terminal."""

from __future__ import annotations

import re
import shutil
import textwrap
from collections.abc import Iterable, Sequence

from ..console import BOLD, GREEN, RED, colour, say, warn
from ..gtest_report import MARKS
from . import verdicts
from .points import Part, runs_real_servers
from .result import Report, TaskResult

COLUMNS_MAX = 100
VERDICT_WIDTH = max(map(len, verdicts.ALL))

# The number of lines to show of each kind of output. --json FILE has the full program and events.
PROGRAM_LINES_MAX = 60
EVENTS_MAX = 30
PRINTED_LINES_MAX = 40
COMPILER_LINES_MAX = 25

# The verdicts that need an explanation.
FAILED = set(verdicts.ALL) - {verdicts.PASSED, verdicts.NOT_STARTED, verdicts.NOT_BUILT}

# A sentence that begins like this names the cause of a crash, so a sanitizer would not help.
EXPLAINED_CRASHES = ("a check failed at ", "an exception was thrown: ")

COMPILER_ERROR = re.compile(r"\b(?:fatal )?error: |^CMake Error|undefined reference to")

# The lines before an error: "In file included from a.h:1,", "a.cc: In function …".
BEFORE_ERROR = re.compile(r"^(?:In file included |\s+from |\S+: (?:In|At) )")

# Lines of ninja: the name of a failed step, and the message that the build has stopped.
NINJA = re.compile(r"^(?:FAILED: |ninja: )")


def show(report: Report) -> None:
    """Prints the whole report. The last line is the total."""
    for part in report.parts:
        say()
        for line in table(report, part):
            say(line)
    for program, output in report.compiler_output.items():
        say()
        say(f"{colour(program, BOLD)} does not compile:")
        for line in wrapped(output.splitlines(), "  "):
            say(line)
    for task in stories(report):
        say()
        for line in story(task):
            say(line)
    for task in report.tasks:
        if task.trace:
            say()
            say(f"the drawing of the run is in {task.trace}; open it in a browser")
    for error in report.errors:
        say()
        say(f"{colour('error:', RED)} {error}")
    say()
    for remark in remarks(report):
        warn(remark)
    hint = where_to_begin(report)
    if hint:
        say(hint)
    if report.next_task:
        say(f"Next task: {report.next_task}")
    say(colour(closing_line(report), GREEN if report.passed else RED))


def table(report: Report, part: Part) -> list[str]:
    """Returns the lines of a part: its title, one line per task, and its points."""
    tasks = report.tasks_of(part)
    width = max(len(task.task) for task in tasks)
    lines = [colour(f"part {part.id}: {part.title}", BOLD)]
    for task in tasks:
        earned = f"{task.points}/{task.max_points}".rjust(6)
        verdict = coloured(task.verdict.ljust(VERDICT_WIDTH), task.verdict)
        begin = len(f"  {task.task:<{width}}  {'':<{VERDICT_WIDTH}}  {earned}  ")
        title = textwrap.shorten(task.title, max(columns() - begin, 20), placeholder=" …")
        lines.append(f"  {task.task:<{width}}  {verdict}  {earned}  {title}")
        if task.note:
            lines.append(f"{'':<{begin}}{task.note}")
    earned = sum(task.points for task in tasks)
    lines.append(f"part {part.id}: {earned} of {sum(task.max_points for task in tasks)} points")
    return lines


def coloured(text: str, verdict: str) -> str:
    """Returns `text` in the colour of a verdict."""
    if verdict == verdicts.NOT_STARTED:
        return text
    return colour(text, GREEN if verdict == verdicts.PASSED else RED)


def closing_line(report: Report) -> str:
    """Returns the total of all parts."""
    passed = sum(task.verdict == verdicts.PASSED for task in report.tasks)
    return (
        f"{report.points} of {report.max_points} points, "
        f"{passed} of {len(report.tasks)} tasks passed"
    )


def stories(report: Report) -> list[TaskResult]:
    """Returns the failed tasks that need an explanation.

    Compiler errors are shown elsewhere. If several tasks could not run for the same reason, only
    the first one is returned.
    """
    found: list[TaskResult] = []
    for task in report.tasks:
        told = task.verdict == verdicts.NOT_RUN and task.sentence in [t.sentence for t in found]
        if task.verdict in FAILED and not told:
            found.append(task)
    return found


def story(task: TaskResult) -> list[str]:
    """Returns the explanation of a failure, with a heading."""
    verdict = coloured(task.verdict, task.verdict)
    lines = [f"{colour(task.task, BOLD)}  {verdict}  {task.points}/{task.max_points}", ""]
    lines += [f"  {line}".rstrip() for line in details(task)]
    return lines


def details(task: TaskResult) -> list[str]:
    """Returns the explanation of a failure without its heading and without colours."""
    width = columns() - 2
    lines = wrapped([task.title], "", width) + [""]
    if task.sentence:
        lines += wrapped(task.sentence.splitlines(), "", width) + [""]
    if task.seed is not None:
        lines.append(f"seed {task.seed}")
    program = first(task.program.rstrip().splitlines(), PROGRAM_LINES_MAX)
    size = "made as small as possible" if task.shrunk else "not shrunk, because the task died"
    lines += section(f"the program, {size}:", program, width)
    lines += section("the last events:", last(task.events, EVENTS_MAX), width)
    lines += section("the stack, innermost call first:", task.stack, width)
    printed = task.printed.rstrip().splitlines()
    if MARKS.search(task.printed):
        lines += section("the sanitizer's report:", first(printed, PRINTED_LINES_MAX), width)
    else:
        lines += section("the end of its output:", last(printed, PRINTED_LINES_MAX), width)
    lines += wrapped(task.advice, "", width)
    if runs_real_servers(task.task) and task.seed is not None:
        lines.append("This task runs real servers, so its seed may not repeat the failure.")
    if task.draws and not task.trace:
        lines.append(f"drawn: {task.replay} --trace")
    return [*lines, f"again: {task.replay}"]


def section(title: str, content: Sequence[str], width: int) -> list[str]:
    """Returns a title with indented lines, or nothing if there are no lines."""
    return [title, *wrapped(content, "  ", width)] if content else []


def wrapped(lines: Iterable[str], indent: str, width: int | None = None) -> list[str]:
    """Returns the lines wrapped to the width of the terminal, with continuations indented."""
    found: list[str] = []
    for line in map(printable, lines):
        own = line[: len(line) - len(line.lstrip())]
        found += textwrap.wrap(
            line,
            width or columns(),
            initial_indent=indent,
            subsequent_indent=indent + own + ("    " if indent else ""),
            replace_whitespace=False,
            drop_whitespace=True,
            break_on_hyphens=False,
        ) or [""]
    return found


def printable(line: str) -> str:
    """Returns a line without characters that control the terminal."""
    return "".join(
        mark if mark.isprintable() else f"\\x{ord(mark):02x}" for mark in line.expandtabs(4)
    )


def first(lines: Sequence[str], count: int) -> list[str]:
    """Returns the first lines, and the number of those left out."""
    rest = len(lines) - count
    return [*lines[:count], f"… and {rest} lines more"] if rest > 0 else list(lines)


def last(lines: Sequence[str], count: int) -> list[str]:
    """Returns the last lines, and the number of those left out."""
    rest = len(lines) - count
    return [f"… {rest} lines before", *lines[rest:]] if rest > 0 else list(lines)


def columns() -> int:
    """Returns the width of the output."""
    return min(COLUMNS_MAX, shutil.get_terminal_size((COLUMNS_MAX, 24)).columns)


def is_unexplained_crash(task: TaskResult) -> bool:
    """Returns whether a task has crashed, and not in a check or with an exception."""
    return task.verdict == verdicts.CRASHED and not task.sentence.startswith(EXPLAINED_CRASHES)


def remarks(report: Report) -> list[str]:
    """Returns hints about the run as a whole."""
    crashed = any(map(is_unexplained_crash, report.tasks))
    if crashed and report.preset in ("release", "debug"):
        return ["these programs have no sanitizers; --preset asan may explain the crash"]
    return []


def where_to_begin(report: Report) -> str | None:
    """Returns a line that names the first open hole, or None if there is none."""
    hole = report.first_open_hole
    if hole is None:
        return None
    begun = any(task.verdict == verdicts.PASSED for task in report.tasks)
    return f"{'Continue' if begun else 'Begin'} with the hole {hole.id}: {hole.file}:{hole.line}"


def first_errors(output: str) -> str:
    """Returns the part of a compiler's output with the first error. It often causes the others."""
    lines = [line for line in output.splitlines() if not NINJA.match(line)]
    errors = [number for number, line in enumerate(lines) if COMPILER_ERROR.search(line)]
    begin = beginning(lines, errors[0]) if errors else 0
    if len(errors) < 2:
        return "\n".join(first(lines[begin:], COMPILER_LINES_MAX))
    shown = first(lines[begin : beginning(lines, errors[1])], COMPILER_LINES_MAX)
    more = f"{len(errors) - 1} error{'s' if len(errors) > 2 else ''} more"
    return "\n".join([*shown, f"… and {more}, which this one may cause"])


def beginning(lines: Sequence[str], error: int) -> int:
    """Returns the line where the explanation of an error begins."""
    while error > 0 and BEFORE_ERROR.match(lines[error - 1]):
        error -= 1
    return error


def first_error(output: str) -> str:
    """Returns the line with the first error."""
    lines = output.splitlines()
    error = next((line for line in lines if COMPILER_ERROR.search(line)), None)
    return error or next(iter(lines), "see the compiler's output")
