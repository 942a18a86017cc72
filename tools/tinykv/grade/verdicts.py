"""Derives the verdict of a task from its report and from the end of its process.

Student code runs in the same process. It may end the process, print anything, or overwrite the
report. Therefore everything that is not clearly a pass is a failure.
"""

from __future__ import annotations

import json
import math
import re
import signal
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, replace

from ..console import duration
from ..gtest_report import MARKS
from . import stack
from .task_process import Ended

PASSED = "passed"
NOT_STARTED = "not started"
WRONG = "wrong"
STUCK = "stuck"
CRASHED = "crashed"
TOO_SLOW = "too slow"
NOT_BUILT = "not built"
NOT_RUN = "not run"
FAILURES = (WRONG, STUCK, CRASHED, TOO_SLOW)  # The task has found a mistake.
ALL = (PASSED, NOT_STARTED, WRONG, STUCK, CRASHED, TOO_SLOW, NOT_BUILT, NOT_RUN)

# The verdicts that a grader may report. ./tinykv grade determines the others.
REPORTED = (PASSED, NOT_STARTED, WRONG, STUCK, CRASHED)

# Signals that students often see, with their usual cause.
SIGNALS = {
    signal.SIGSEGV: "an invalid memory access",
    signal.SIGBUS: "an invalid memory access",
    signal.SIGFPE: "a division by zero",
    signal.SIGILL: "for example, a function ended without a return",
    signal.SIGABRT: "abort(), a failed check, or an uncaught exception",
    signal.SIGKILL: "another process killed it, for example the kernel because memory ran out",
    signal.SIGPIPE: "a write to a closed pipe or socket",
    signal.SIGXFSZ: "a file grew beyond its limit, probably because a loop writes to it",
}

SANITIZER_ERROR = re.compile(r"(?:ERROR|WARNING): (\w+Sanitizer: .*)|(\S+: runtime error: .*)")
SENTENCE_LENGTH_MAX = 300

# The last event may have these fields of a Judgement.
FIELD_TYPES = {
    **dict.fromkeys(("sentence", "program", "note", "progress", "remark"), str),
    "events": list,
    "draws": bool,
}


@dataclass(frozen=True)
class Example:
    """The run that shows a failure. graders/task/task.h explains the fields."""

    point: tuple[int, ...]
    shrinks: tuple[int, ...] = ()
    is_cut_short: bool = False
    trail: tuple[int, ...] = ()


@dataclass
class Judgement:
    """The verdict of one task, with its explanation."""

    verdict: str
    sentence: str = ""
    seed: int | None = None
    seeds: int = 0  # The number of seeds that were started.
    program: str = ""
    shrunk: bool = True  # Whether the program is as small as possible.
    failed_after: float | None = None  # The seconds until the first failure, if there was one.
    events: list[str] = field(default_factory=list)
    draws: bool = False  # Whether the run can be drawn.
    note: str = ""  # Further information from the task.
    remark: str = ""  # A broken promise that costs no points.
    key: str = ""  # See guard.py.
    progress: str = ""  # A task that is not started says here what passes already.
    exceeded: bool = False  # Whether one of the limits in limits.py has ended the task.
    example: Example | None = None
    promise: str = ""  # The broken promise, with its place.


@dataclass
class Told:
    """The events that a process has reported."""

    seeds: list[int] = field(default_factory=list)
    finished: Judgement | None = None  # The event that ends the report.
    work: dict[str, int] = field(default_factory=dict)


class Garbled(Exception):
    """The result pipe does not contain a valid report."""


def judge(
    ended: Ended,
    seeds: range,
    limit_seconds: float,
    least: Iterable[tuple[str, int]] = (),
    least_file: str = "",
) -> Judgement:
    """Returns the verdict for a process that had to run these seeds, and see the `least` work."""
    told = Told()
    try:
        read(ended.events, told)
    except Garbled as error:
        sentence = f"The report of the grader is damaged ({error}); some code has overwritten it."
        verdict = Judgement(CRASHED, sentence)
    else:
        verdict = verdict_of(ended, told, seeds, limit_seconds)
    if verdict.verdict == PASSED and (lack := missing(told.work, least, least_file)):
        # No single seed repeats this failure.
        return Judgement(STUCK, lack, seeds=len(told.seeds), failed_after=ended.seconds)
    verdict.seeds = len(told.seeds)
    if verdict.verdict != PASSED and verdict.seed is None and told.seeds:
        verdict.seed = told.seeds[-1]
    if verdict.verdict != PASSED and verdict.failed_after is None:
        verdict.failed_after = ended.seconds
    if verdict.verdict in (CRASHED, TOO_SLOW) and not verdict.program:
        verdict.program = stack.program_in(ended.stderr)
        verdict.shrunk = not verdict.program
    return verdict


def missing(work: Mapping[str, int], least: Iterable[tuple[str, int]], least_file: str = "") -> str:
    """Explains what a task has seen too rarely for a pass, or returns ""."""
    demand = f"'least' in {least_file} asks for" if least_file else "working code reaches at least"
    for what, needed in least:
        if work.get(what, 0) < needed:
            return (
                f"the task has found no error, but has checked too little: it has counted "
                f"{work.get(what, 0)} {what}, and {demand} {needed}"
            )
    return ""


def read(events: bytes, told: Told) -> None:
    """Parses the lines of a report into `told`. Errors: Garbled."""
    lines = events.decode("utf-8", errors="replace").split("\n")
    for line in lines:
        if told.finished and line:
            raise Garbled("it continues after its end")
        if line:
            read_event(line, told)


def read_event(line: str, told: Told) -> None:
    """Parses one line of a report."""
    try:
        event = json.loads(line)
    except (ValueError, RecursionError):
        raise Garbled("a line is not JSON") from None
    kind = event.get("event") if isinstance(event, dict) else None
    if kind == "seed" and is_count(event.get("seed")):
        told.seeds.append(event["seed"])
    elif kind == "finished":
        told.finished, told.work = finished(event)
    else:
        raise Garbled("an event is unknown")


def finished(event: dict) -> tuple[Judgement, dict[str, int]]:
    """Parses the last event, and also returns its counts of work. A pass omits some fields."""
    given = {name: event[name] for name in ("seed", "seeds", "failed_after") if name in event}
    given |= {name: str(event[name]) for name in ("key", "promise") if name in event}
    given |= {name: event[name] for name in FIELD_TYPES if name in event}
    found = Judgement(event.get("verdict", ""), example=example_of(event), **given)
    work = event.get("work", {})
    good = (
        found.verdict in REPORTED
        and is_count(found.seeds)
        and (found.seed is None or is_count(found.seed))
        and (found.failed_after is None or is_duration(found.failed_after))
        and all(isinstance(getattr(found, name), kind) for name, kind in FIELD_TYPES.items())
        and isinstance(work, dict)
        and all(map(is_count, work.values()))
        and all(isinstance(line, str) for line in found.events)
        and (found.verdict == PASSED or found.seed is not None)
    )
    if not good:
        raise Garbled("the last event is incomplete")
    return found, work


def example_of(event: dict) -> Example | None:
    """Returns the example of the last event, or None if it has no valid one."""
    point, shrinks, trail = lists = [event.get(key) for key in ("point", "shrinks", "trail")]
    if not (isinstance(point, list) and isinstance(shrinks, list) and isinstance(trail, list)):
        return None
    if not all(type(number) is int and number >= -1 for one in lists for number in one or ()):
        return None
    return Example(tuple(point), tuple(shrinks), event.get("cut_short") is True, tuple(trail))


def is_count(value: object) -> bool:
    """Returns whether a JSON value is a whole number of at least 0."""
    return type(value) is int and value >= 0


def is_duration(value: object) -> bool:
    """Returns whether a JSON value is a finite number of at least 0."""
    return type(value) in (int, float) and 0 <= value < math.inf


def verdict_of(ended: Ended, told: Told, seeds: range, limit_seconds: float) -> Judgement:
    """Returns the verdict for a valid report, which may still be incomplete."""
    found = told.finished
    if found and found.verdict != PASSED:
        return replace(found, note="", remark="", key="")  # Only a pass has these.
    if ended.excess and ended.status != 0:
        verdict = TOO_SLOW if ended.excess.is_time else CRASHED
        return Judgement(verdict, excess(ended), exceeded=True)
    if ended.over_limit and ended.status != 0:
        return Judgement(TOO_SLOW, slowness(bool(found), told, seeds, limit_seconds))
    if found and ended.status == 0:
        if found.seeds == len(seeds) and told.seeds == list(seeds):
            return Judgement(PASSED, note=found.note, remark=found.remark, key=found.key)
        return Judgement(NOT_RUN, f"It had to run {count(seeds)}, but reports others.")
    if found and ended.status > 0 and not MARKS.search(ended.stderr):
        return Judgement(NOT_RUN, f"It reports a pass, but ended with status {ended.status}.")
    return Judgement(CRASHED, crash(ended), exceeded=ended.status == -signal.SIGXFSZ)


def excess(ended: Ended) -> str:
    """Explains which limit of limits.py a process has exceeded."""
    assert ended.excess
    who = f"The server {ended.server.program.name}" if ended.server else "It"
    return f"{who} was stopped, because it {ended.excess.what}. The usual cause is an endless loop."


def slowness(has_passed: bool, told: Told, seeds: range, limit_seconds: float) -> str:
    """Explains what a task did when it exceeded its limit."""
    limit = duration(limit_seconds)
    if has_passed:
        return f"All seeds passed, but the process did not end within {limit}."
    begun = f"in the run of seed {told.seeds[-1]}" if told.seeds else "before its first seed"
    if len(seeds) > 1 and told.seeds:
        begun += f", number {len(told.seeds)} of {len(seeds)}"
    return f"It exceeded its time limit of {limit}, {begun}."


def count(seeds: range) -> str:
    """Describes a range of seeds."""
    return f"seed {seeds[0]}" if len(seeds) == 1 else f"seeds {seeds[0]} to {seeds[-1]}"


def crash(ended: Ended) -> str:
    """Explains an unexpected end of a process."""
    if error := sanitizer_error(ended.stderr):
        return f"A sanitizer ended it: {error}"
    if ended.status < 0:
        number = -ended.status
        why = SIGNALS.get(signal.Signals(number)) if number in set(signal.Signals) else None
        name = signal.Signals(number).name if number in set(signal.Signals) else f"signal {number}"
        return f"It died of {name}" + (f": {why}." if why else ".")
    return (
        f"It ended with status {ended.status} before the task was complete; some code called exit() "
        "or a similar function."
    )


def sanitizer_error(text: str) -> str | None:
    """Returns the line of a sanitizer's report that names the error."""
    match = SANITIZER_ERROR.search(text)
    return (match[1] or match[2])[:SENTENCE_LENGTH_MAX] if match else None
