"""Applies what people have decided: marks that are set by hand, and marks of further columns."""

import re
from collections.abc import Sequence
from dataclasses import dataclass, replace

from tinykv.classroom.marks import rounded, total
from tinykv.console import Failure, did_you_mean, say
from tinykv.grade.report import printable

from .gradebook import Extra, Row
from .ledger import Entry
from .roster import KEEP, Student, number_in

OTHER_FILES = "the override was decided for other files; change its reason to confirm it"
OTHER_MAXIMUM = "the override was decided for a maximum of {}; change it or its reason"


@dataclass(frozen=True)
class Column:
    """A column of the roster that counts. Its `best` mark is worth `points`."""

    title: str
    best: float
    points: float

    def mark_of(self, student: Student) -> float | None:
        """Returns the number in a student's cell, or None if it is empty. Errors: Failure."""
        cells = {title.casefold(): cell for title, cell in student.cells}
        if sum(title.casefold() == self.title.casefold() for title, _ in student.cells) > 1:
            raise Failure(f"the roster has several columns '{self.title}'; rename the others")
        cell = cells.get(self.title.casefold(), "")
        mark = number_in(cell)
        if not re.fullmatch(r"[-–—]?", cell) and (mark is None or mark > self.best):
            found = printable(f"{student.name} has {cell!r} in the column '{self.title}'")
            raise Failure(f"{found}; it must be a number from 0 to {self.best:g}, or empty")
        return mark


def check(students: Sequence[Student], columns: Sequence[Column], possible: float) -> None:
    """Raises a Failure for a mark that is out of range. The graders give `possible` points."""
    if columns and not any(one.cells for one in students):
        raise Failure("--column needs a roster; for a folder of submissions, add --roster FILE")
    titles = sorted({title for one in students for title, _ in one.cells})
    for column in columns:
        if column.title.casefold() not in map(str.casefold, titles):
            guess = did_you_mean(column.title, titles)
            raise Failure(f"the roster has no column '{column.title}'{printable(guess)}")
    most = rounded(possible + sum(column.points for column in columns))
    for one in students:
        for column in columns:
            column.mark_of(one)
        if (number_in(one.override) or 0) > most:
            name = printable(one.name)
            raise Failure(f"the override of {name} is {one.override}, but the maximum is {most}")


def applied(row: Row, columns: Sequence[Column], entry: Entry) -> Row:
    """Returns a row with its further marks. Notes in `entry` for what it was decided."""
    student = row.student
    extras = [Extra(one.title, one.mark_of(student), one.best, one.points) for one in columns]
    row = replace(row, extras=extras)
    decision, most = [student.override, student.reason], str(row.max_points)
    if not student.override or entry.decided[:2] != decision:
        entry.decided = [*decision, row.digest, most] if student.override else []
    if len(entry.decided) == 4:  # The decision is new, or from a version that kept no mark.
        entry.decided.append(f"{row.points} of {most}")
    doubts = [OTHER_FILES] if student.override and entry.decided[2] != row.digest else []
    if row.override is not None:  # A number does not grow with a column that is added later.
        doubts += [OTHER_MAXIMUM.format(old) for old in entry.decided[3:4] if old != most]
    is_decided = bool(student.override) and not doubts
    is_confirmed = is_decided and entry.decided[4:] in ([], [f"{row.points} of {most}"])
    doubts += row.doubts
    return replace(row, doubts=doubts, is_decided=is_decided, is_confirmed=is_confirmed)


def explanation(row: Row) -> list[str]:
    """Returns the lines that tell a student how people have changed the mark."""
    possible = total(row.marks)[1]
    given = f"The graders give {row.graded_points} of {possible}"
    given += ", after the penalty for late days." if row.penalty else "."
    lines = [given] if row.extras and row.run else []
    for one in row.extras:
        mark = "not marked yet" if one.mark is None else f"{one.mark:g} of {one.best:g}"
        lines.append(f"{one.title}: {mark}, which counts as {one.points} of {one.max_points:g}.")
    if row.student.override == KEEP:
        what = "this mark" if row.is_confirmed else "an earlier result"
        lines.append(f"Your instructor has confirmed {what}.")
    elif row.student.override:
        lines.append(f"Your instructor has set the mark to {row.points}.")
        lines += [f"It would otherwise be {row.computed_points}."] if row.run else []
    if row.student.override and row.student.reason:
        lines.append(f"The reason: {printable(row.student.reason)}")
    return lines


def report_open(rows: Sequence[Row]) -> None:
    """Prints the rows that wait for a person."""
    if waiting := [row for row in rows if row.lacks_extras]:
        say("these students lack a mark in a column, so the exports leave them out:")
        say(f"  {printable(', '.join(row.student.name for row in waiting))}")
    if flagged := [row for row in rows if row.is_undecided]:
        is_exported = all(row.is_exported for row in flagged)
        exports = "have their present marks" if is_exported else "leave out no row for its flag"
        say(f"these rows are flagged and not decided; the exports {exports}:")
        for row in flagged:
            more = f" (and {len(row.doubts) - 1} more)" if row.doubts[1:] else ""
            say(f"  {printable(row.student.name)}: {row.doubts[0]}{more}")
        say(f"to decide, write a mark or '{KEEP}' into the roster's column override")
