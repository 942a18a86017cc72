"""Remembers the rules of an assignment, so that a forgotten flag changes no mark."""

import argparse
from collections.abc import Sequence
from datetime import datetime
from pathlib import Path

from tinykv.console import Failure, UsageError, say, warn

from . import deadlines
from .deadlines import Policy
from .decisions import Column
from .ledger import Entry, Ledger
from .roster import Student, number_in

NONE = "none"  # This value takes back a rule.
REMEMBERED = (
    *("parts", "deadline", "late_days", "late_penalty", "minutes", "memory"),
    *("assignment", "roster", "column", "certificates"),
)


def complete(read: argparse.Namespace, ledger: Ledger) -> None:
    """Gives each missing flag its value of the last run, and notes the rules in the ledger."""
    if read.roster not in (None, NONE):
        read.roster = str(Path(read.roster).resolve())
    before, recalled = ledger.rules, []
    for name in REMEMBERED:
        if getattr(read, name) in (None, []) and before.get(name) not in (None, [], NONE, [NONE]):
            setattr(read, name, before[name])
            recalled.append("the parts" if name == "parts" else f"--{name.replace('_', '-')}")
    if recalled:
        say(f"as in the last run: {', '.join(recalled)}")
    counting = {one.title.casefold() for one in columns_of(read.column)}
    for one in columns_of(before.get("column", [])) if counting else ():
        if one.title.casefold() not in counting:
            warn(f"the column '{one.title}' no longer counts; to keep it, repeat its --column")
    if "--deadline" in recalled and deadlines.parse(read.deadline).isoformat() != before["end"]:
        read.deadline = before["end"]  # The machine has another time zone now.
    if read.deadline == NONE:
        read.late_days = read.late_penalty = None
    has_deadline = read.deadline not in (None, NONE)
    ledger.rules = {name: getattr(read, name) for name in REMEMBERED}
    ledger.rules["end"] = deadline_of(read.deadline).isoformat() if has_deadline else ""


def check_earlier(read: argparse.Namespace, ledger: Ledger, students: Sequence[Student]) -> None:
    """Raises a Failure if marks of a version that remembered no rules needed a missing flag."""
    marks = {one: ledger.entries.get(one.id, Entry()).mark for one in students}
    of_class = [mark.get("deadline") for one, mark in marks.items() if not one.deadline]
    had = list(filter(None, of_class))
    if read.deadline is None and had:
        raise Failure(f"these marks had the deadline {had[0]}; repeat it, or say --deadline {NONE}")
    had_penalty = any(mark.get("penalty", "0") != "0" for mark in marks.values())
    if read.deadline != NONE and read.late_days is None and had_penalty:
        raise Failure("these marks had late days; repeat --late-days and --late-penalty")


def deadline_of(text: str) -> datetime:
    """Parses the value of --deadline. Errors: UsageError."""
    try:
        return deadlines.parse(text)
    except ValueError as error:
        raise UsageError(f"--deadline {error}") from None


def policy_of(read: argparse.Namespace) -> Policy:
    """Returns the deadline and the late days. Errors: UsageError."""
    if (read.late_days is None) != (read.late_penalty is None):
        raise UsageError("--late-days and --late-penalty require each other")
    if read.late_days and not read.deadline:
        raise UsageError("--late-days requires --deadline")
    if read.deadline in (None, NONE):
        return Policy()
    return Policy(deadline_of(read.deadline), read.late_days or 0, read.late_penalty or 0)


def columns_of(words: Sequence[str]) -> list[Column]:
    """Parses the values of --column. Errors: UsageError."""
    columns: list[Column] = []
    for word in (word for word in words if word != NONE):
        left, _, worth = word.rpartition("=")
        title, _, highest = left.rpartition(":")
        best, points = number_in(highest), number_in(worth)
        if not title.strip() or not best or points is None:
            raise UsageError(f"--column '{word}' is not like checkoff:3=20, or TITLE:BEST=POINTS")
        if any(one.title.casefold() == title.strip().casefold() for one in columns):
            raise UsageError(f"--column names '{title}' twice")
        columns.append(Column(title.strip(), best, points))
    return columns
