"""Prints the report of ./tinykv grade for a student who reads it in a terminal."""

from __future__ import annotations

import re
import shutil
import textwrap
from collections.abc import Iterable, Sequence

from ..compiler_errors import EXCERPT
from ..console import BOLD, GREEN, RED, colour, say
from ..gtest_report import MARKS, first
from . import causes, verdicts
from .points import Part, runs_real_servers
from .result import Report, TaskResult

COLUMNS_MAX = 100
VERDICT_WIDTH = max(map(len, verdicts.ALL))

# The number of lines to show of each kind of output. --json FILE has the full program and events.
PROGRAM_LINES_MAX = 60
EVENTS_MAX = 30
PRINTED_LINES_MAX = 40
COMPILER_LINES_MAX = 25
PRINTED_LINE_LENGTH_MAX = 1000

# g++ indents the notes on an error, and begins each with a bullet. A note may say "error:", too.
NOTE = re.compile(r" +[•*] ")
COMPILER_ERROR = re.compile(
    rf"^(?!{NOTE.pattern}|{EXCERPT.pattern})"
    r"(?:CMake Error|.*(?:\b(?:fatal )?error: |undefined reference to))"
)
ERROR_PLACE = re.compile(r"(?P<place>.+?:\d+(?::\d+)?): (?:fatal )?error: ")

# For an error in a template, g++ lists the chain of its uses. The last one is the student's line.
# The notes repeat the whole chain.
TEMPLATE_USE = re.compile(
    r"^.+?:\d+:\d+: +(?:recursively )?required (?:from|by) (?!here)"
    rf"|{NOTE.pattern}(?:(?:recursively )?required (?:from|by) |\S+: In \w+ of )"
)
OUTERMOST_USE = re.compile(r"^(?P<place>.+?:\d+:\d+): +required from here", re.MULTILINE)
MACRO_USE = re.compile(r"^(?P<place>.+?\.cc:\d+:\d+): note: in expansion of macro", re.MULTILINE)
PLACE_OF_NOTE = re.compile(r" +\S.*:\d+:\d+: *$")

INCLUDED_FROM = re.compile(r"In file included |\s+from ")
# The lines before an error: "In file included from a.h:1,", "a.cc: In function …".
BEFORE_ERROR = re.compile(rf"{INCLUDED_FROM.pattern}|\S+: (?:In|At) |.* required from here")

# Lines of ninja: the name of a failed step, and the message that the build has stopped.
NINJA = re.compile(r"^(?:FAILED: |ninja: )")


def show(report: Report, total: str = "") -> None:
    """Prints the whole report. The last line is `total`, by default that of the points."""
    for task in report.tasks:
        if task.prints is not None:
            say("\n".join(["", *prints(task, report.seed_base)]))
    for part in report.parts:
        say()
        for line in table(report, part):
            say(line)
    for program, output in report.compiler_output.items():
        say()
        say(f"{colour(program, BOLD)} does not compile:")
        for line in wrapped(output.splitlines(), "  "):
            say(line)
    for line in failures(report):
        say(line)
    for task in report.tasks:
        if task.trace:
            say()
            say(f"the drawing of the run is in {task.trace}; open it in a browser")
    for error in report.errors:
        say()
        say(f"{colour('error:', RED)} {error}")
    say()
    for line in next_step(report):
        say(line)
    say(colour(total or closing_line(report), GREEN if report.passed else RED))


def table(report: Report, part: Part) -> list[str]:
    """Returns the lines of a part: its title, one line per task, and its points."""
    tasks = report.tasks_of(part)
    width = max(len(task.task) for task in tasks)
    lines = [colour(f"part {part.id}: {part.title}", BOLD)]
    for task in tasks:
        earned = points_of(task).rjust(6)
        verdict = coloured(task.verdict.ljust(VERDICT_WIDTH), task.verdict)
        begin = len(f"  {task.task:<{width}}  {'':<{VERDICT_WIDTH}}  {earned}  ")
        progress = f"({printable(task.progress)}) " if task.progress else ""
        width_left = max(columns() - begin, len(progress) + 20)
        title = textwrap.shorten(progress + task.title, width_left, placeholder=" …")
        lines.append(f"  {task.task:<{width}}  {verdict}  {earned}  {title}")
        if task.note:
            lines.append(f"{'':<{begin}}{task.note}")
        if task.remark:
            remark = f"this costs no points, but is a bug: {task.remark}"
            example = f"an example: ./tinykv grade --only {task.task} --strict"
            lines += [*wrapped([remark], "    "), f"    {example}"]
    earned = sum(task.points for task in tasks)
    if possible := sum(task.max_points for task in tasks):
        lines.append(f"part {part.id}: {earned} of {possible} points")
    return lines


def points_of(task: TaskResult) -> str:
    """Returns "8/12", or a dash for a task that gives no points."""
    return f"{task.points}/{task.max_points}" if task.max_points else "-"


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


def next_step(report: Report) -> Sequence[str]:
    """Returns the lines of the next step."""
    return report.next_step.lines if report.next_step else ()


def prints(task: TaskResult, seed: int) -> list[str]:
    """Returns all that a task has printed, with a heading. Long lines stay whole."""
    if not task.prints:
        return [f"{task.task} has printed nothing with seed {seed}"]
    lines = task.prints.removesuffix("\n").split("\n")
    heading = colour(f"what {task.task} has printed with seed {seed}:", BOLD)
    return [heading, *(f"  {printable(line)}" for line in lines)]


def failures(report: Report) -> list[str]:
    """Returns the first failure in full, and each other message in a few lines."""
    lines: list[str] = []
    for number, (task, *others) in enumerate(causes.groups(report)):
        lines += ["", *(story(task) if number == 0 else summary(task))]
        if others:
            names = ", ".join(other.task for other in others)
            same = "These fail in the same way" if others[1:] else "This fails in the same way"
            lines += ["", *wrapped([f"{same}, probably for the same reason: {names}"], "  ")]
    return lines


def heading_of(task: TaskResult) -> str:
    """Returns the first line of a failure."""
    earned = f"  {points_of(task)}" if task.max_points else ""
    return f"{colour(task.task, BOLD)}  {coloured(task.verdict, task.verdict)}{earned}"


def story(task: TaskResult) -> list[str]:
    """Returns the explanation of a failure, with a heading."""
    return [heading_of(task), "", *(f"  {line}".rstrip() for line in details(task))]


def summary(task: TaskResult) -> list[str]:
    """Returns the message of a failure, and the command that shows the rest."""
    lines = wrapped(task.sentence.splitlines(), "", columns() - 2)
    lines += [f"at {frame}" for frame in task.stack[:1]]
    return [heading_of(task), *(f"  {line}" for line in [*lines, f"again: {task.replay}"])]


def details(task: TaskResult) -> list[str]:
    """Returns the explanation of a failure without its heading and without colours."""
    width = columns() - 2
    lines = wrapped([task.title], "", width) + [""]
    if task.sentence:
        lines += wrapped(task.sentence.splitlines(), "", width) + [""]
    if task.promise:
        lines += wrapped([f"the promise, in {task.promise}"], "", width) + [""]
    if task.seed is not None:
        lines.append(f"seed {task.seed}")
    program = first(task.program.rstrip().splitlines(), PROGRAM_LINES_MAX)
    why = "because the task died" if task.prints is None else "so that it matches the prints"
    size = "made as small as possible" if task.shrunk else f"not shrunk, {why}"
    if task.shrunk and task.example and task.example.is_cut_short:
        size = "made smaller, but some lines may be needless"
    lines += section(f"the program, {size}:", program, width)
    lines += section("the last events:", last(task.events, EVENTS_MAX), width)
    lines += section("the stack, innermost call first:", task.stack, width)
    lines += section("your functions that ran last, newest first:", functions(task), width)
    printed = [end_of(line) for line in task.printed.rstrip().splitlines()]
    if MARKS.search(task.printed):
        lines += section("the sanitizer's report:", first(printed, PRINTED_LINES_MAX), width)
    elif task.prints is None:
        title = "what this example has printed:"
        title = title if task.is_printed_by_example else "the end of its output:"
        lines += section(title, last(printed, PRINTED_LINES_MAX), width)
    lines += wrapped(task.advice, "", width)
    if runs_real_servers(task.task) and task.seed is not None:
        lines.append("This task runs real servers, so its seed may not repeat the failure.")
    if printed and task.prints is None and task.seed is not None:
        lines.append(f"all prints of this seed: {task.replay} --prints")
    if task.draws and not task.trace:
        lines.append(f"drawn: {task.replay} --trace")
    return [*lines, f"again: {task.replay}"]


def functions(task: TaskResult) -> list[str]:
    """Returns a line for each of the student's functions that ran last."""
    return [f"{one.file}:{one.line}  {one.name}" for one in task.functions]


def end_of(line: str) -> str:
    """Returns a printed line without its beginning if it is very long."""
    return line if len(line) <= PRINTED_LINE_LENGTH_MAX else f"…{line[-PRINTED_LINE_LENGTH_MAX:]}"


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
            break_long_words="/" not in line,  # A path must stay whole, or it cannot be clicked.
        ) or [""]
    return found


def printable(line: str) -> str:
    """Returns a line without characters that control the terminal."""
    return "".join(
        mark if mark.isprintable() else f"\\x{ord(mark):02x}" for mark in line.expandtabs(4)
    )


def last(lines: Sequence[str], count: int) -> list[str]:
    """Returns the last lines, and the number of those left out."""
    rest = len(lines) - count
    return [f"… {rest} lines before", *lines[rest:]] if rest > 0 else list(lines)


def columns() -> int:
    """Returns the width of the output."""
    return min(COLUMNS_MAX, shutil.get_terminal_size((COLUMNS_MAX, 24)).columns)


def first_errors(output: str) -> str:
    """Returns the part of a compiler's output with the first error. It often causes the others."""
    lines = without_template_uses([one for one in output.splitlines() if not NINJA.match(one)])
    errors = [number for number, line in enumerate(lines) if COMPILER_ERROR.search(line)]
    if not errors:
        return "\n".join(first(lines, COMPILER_LINES_MAX))
    end = beginning(lines, errors[1]) if errors[1:] else len(lines)
    notes = [line for line in lines[errors[0] : end] if not INCLUDED_FROM.match(line)]
    shown = first([*lines[beginning(lines, errors[0]) : errors[0]], *notes], COMPILER_LINES_MAX)
    if len(errors) < 2:
        return "\n".join(shown)
    more = f"{len(errors) - 1} error{'s' if len(errors) > 2 else ''} more"
    return "\n".join([*shown, f"… and {more}, which this one may cause"])


def without_template_uses(lines: Sequence[str]) -> list[str]:
    """Returns the lines without those of TEMPLATE_USE, and without the code that these quote."""
    kept: list[str] = []
    is_use = False
    for line in lines:
        if not (EXCERPT.match(line) or PLACE_OF_NOTE.match(line)):
            is_use = bool(TEMPLATE_USE.match(line))
        if not is_use:
            kept.append(line)
    return kept


def beginning(lines: Sequence[str], error: int) -> int:
    """Returns the line where the explanation of an error begins."""
    for number in reversed(range(error)):
        if BEFORE_ERROR.match(lines[number]) and not NOTE.match(lines[number]):
            error = number
        elif not EXCERPT.match(lines[number]):
            break
    return error


def error_place(output: str) -> str | None:
    """Returns the file and line of the first error, or of the use of a template or a macro."""
    error = first_error(output)
    match = ERROR_PLACE.match(error)
    if match and ".cc:" not in match["place"]:
        before, _, after = output.partition(error)
        match = OUTERMOST_USE.search(before) or MACRO_USE.search(after) or match
    return match["place"] if match else None


def first_error(output: str) -> str:
    """Returns the line with the first error."""
    lines = output.splitlines()
    error = next((line for line in lines if COMPILER_ERROR.search(line)), None)
    return error or next(iter(lines), "see the compiler's output")
