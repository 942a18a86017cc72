"""Writes the results of a class: a CSV file for a gradebook, and a page that shows all tasks."""

import csv
import hashlib
import io
import re
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime
from html import escape
from urllib.parse import quote

from tinykv.classroom.marks import Mark, rounded, total
from tinykv.course import Course
from tinykv.grade import verdicts

from .deadlines import shown_time
from .roster import Student, number_in

GRADED, FAILED, MISSING = "graded", "no report", "no submission"

STYLE = """
:root { color-scheme: light dark; font: 15px system-ui, sans-serif }
body { margin: 2em }
table { border-collapse: collapse }
th, td { padding: .25em .6em; text-align: left; border-bottom: 1px solid #8884 }
td.number { text-align: right; white-space: nowrap }
.bar { display: flex; width: 12em; height: 1em }
.passed { background: #2a9d5c66 } .failed { background: #e0453a99 } .open { background: #8883 }
th.task { writing-mode: vertical-rl; font-weight: normal; padding: .4em 0 }
td.cell { padding: 0; min-width: 1.5em; text-align: center; border: 1px solid Canvas }
@media print { :root { font-size: 8pt } body { margin: 0 } th, td { padding: .1em .4em } }
"""
SIGNS = {"passed": "✓", "failed": "✗", "open": "·"}


@dataclass(frozen=True)
class Extra:
    """A mark that a person has given, from 0 to `best`. It is None while its cell is empty."""

    title: str
    mark: float | None
    best: float
    max_points: float

    @property
    def points(self) -> float:
        """The weighted points."""
        return rounded((self.mark or 0) / self.best * self.max_points)


@dataclass(frozen=True)
class Row:
    """The result of one student. `notes` may contain text of the student.

    Only the instructor sees `remarks`, and `doubts`, which ask for a decision. `digest` and `run`
    are names in the ledger.
    """

    student: Student
    status: str
    marks: Sequence[Mark]
    notes: Sequence[str] = ()
    version: str = ""
    processor_seconds: float = 0
    remarks: Sequence[str] = ()
    deadline: datetime | None = None
    late_days: int = 0
    penalty: int = 0  # In percent.
    hours_late: float | None = None  # The last commit came this long after the deadline.
    digest: str = ""
    run: str = ""
    doubts: Sequence[str] = ()
    is_decided: bool = False
    extras: Sequence[Extra] = ()
    is_confirmed: bool = False  # The mark has not changed since the decision.
    may_be_of_machine: bool = False  # The machine may be the cause that there is no report.

    @property
    def graded_points(self) -> float:
        """The weighted points of the graders, after the penalty."""
        return rounded(total(self.marks)[0] * (100 - self.penalty) / 100)

    @property
    def computed_points(self) -> float:
        """The mark without an override."""
        return rounded(self.graded_points + sum(one.points for one in self.extras))

    @property
    def override(self) -> float | None:
        """The mark that the instructor has set, if any."""
        return number_in(self.student.override)

    @property
    def points(self) -> float:
        """The mark."""
        return self.computed_points if self.override is None else rounded(self.override)

    @property
    def max_points(self) -> float:
        """The best possible mark."""
        return rounded(total(self.marks)[1] + sum(one.max_points for one in self.extras))

    @property
    def has_result(self) -> bool:
        """Whether the graders have given points. A failed download or machine is no mark of 0."""
        return self.status != MISSING and not self.may_be_of_machine

    @property
    def has_mark(self) -> bool:
        """Whether there is a mark."""
        return self.has_result or self.override is not None

    @property
    def lacks_extras(self) -> bool:
        """Whether the mark waits for a cell of the roster."""
        is_computed = self.status == GRADED and self.override is None
        return is_computed and any(one.mark is None for one in self.extras)

    @property
    def is_exported(self) -> bool:
        """Whether the mark is complete, and not the possible fault of a machine."""
        return self.override is not None or (self.status == GRADED and not self.lacks_extras)

    @property
    def is_undecided(self) -> bool:
        """Whether the row is flagged, and waits for a decision."""
        return bool(self.doubts) and not self.is_decided

    @property
    def is_cleared(self) -> bool:
        """Whether the instructor has withdrawn the flags, by a decision that takes no points."""
        return self.is_decided and self.points >= self.computed_points

    @property
    def all_notes(self) -> str:
        """The text for the instructor."""
        return " | ".join([*self.doubts, *self.remarks, *self.notes])


def file_name(student: Student) -> str:
    """Returns a name for the files of a student. Different ids get different names."""
    plain = re.sub(r"[^\w.-]+", "_", student.id).strip("._-")[:50]
    digest = hashlib.sha256(student.id.encode()).hexdigest()[:8]
    return plain if plain == student.id else f"{plain}-{digest}".lstrip("-")


def as_text(cell: str) -> str:
    """Returns a cell that no spreadsheet takes for a formula, whatever separator it expects."""
    return re.sub(r"(^|[;\t\r\n])(\s*[=+@-])", r"\1'\2", cell)


def shortened(text: str, length: int) -> str:
    """Returns a text of at most this length, which shows if it is cut."""
    return text if len(text) <= length else f"{text[: length - 1]}…"


def csv_text(table: Sequence[Sequence[object]]) -> str:
    """Returns the text of a CSV file."""
    out = io.StringIO()
    csv.writer(out).writerows(table)
    return out.getvalue()


def as_csv(rows: Sequence[Row]) -> str:
    """Returns the gradebook. Its byte order mark tells Excel that it is UTF-8."""
    parts = list(dict.fromkeys(mark.task.part for mark in rows[0].marks))
    titles = ["id", "name", "status", "points", "max_points", *(f"part {part}" for part in parts)]
    titles += ["commit", "processor_seconds", "notes"]
    if any(row.deadline for row in rows):
        titles += ["deadline", "late_days", "points_before_penalty", "last_commit_hours_late"]
    table: list[Sequence[object]]
    table = [[*titles, *(as_text(title) for title, _ in decided_cells(rows[0], rows))]]
    for row in rows:
        by_part = [total([one for one in row.marks if one.task.part == part])[0] for part in parts]
        numbers: list[object] = [row.points if row.has_mark else "", row.max_points]
        numbers += by_part if row.has_result else ["" for _ in parts]
        lateness = [row.late_days, total(row.marks)[0]] if row.has_result else ["", ""]
        cells = [as_text(row.student.id), as_text(row.student.name), row.status, *numbers]
        cells += [row.version, row.processor_seconds, as_text(shortened(row.all_notes, 1000))]
        cells += [shown_time(row.deadline) if row.deadline else "", *lateness, row.hours_late]
        table.append([*cells[: len(titles)], *(cell for _, cell in decided_cells(row, rows))])
    return "\ufeff" + csv_text(table)


def decided_cells(row: Row, rows: Sequence[Row]) -> list[tuple[str, object]]:
    """Returns the title and the content of each cell that only a class with decisions has."""
    cells: list[tuple[str, object]] = [
        (f"{one.title} points", "" if one.mark is None else one.points) for one in row.extras
    ]
    if any(one.student.override for one in rows):
        cells.append(("points_before_override", row.computed_points if row.has_result else ""))
        cells.append(("override", row.student.override if row.override is None else row.points))
        cells.append(("reason", as_text(row.student.reason)))
    return cells


def kind_of(mark: Mark) -> str:
    """Returns one of the keys of SIGNS."""
    return "passed" if mark.verdict == verdicts.PASSED else "failed" if mark.has_failed else "open"


def task_rows(rows: Sequence[Row]) -> list[str]:
    """Returns a row for each task. Those that most students fail come first."""
    tasks = zip(*(row.marks for row in rows if row.status == GRADED), strict=True)
    lines = []
    for marks in sorted(tasks, key=lambda marks: -sum(mark.has_failed for mark in marks)):
        kinds = Counter(map(kind_of, marks))
        bar = "".join(f'<span class="{kind}" style="flex:{kinds[kind]}"></span>' for kind in SIGNS)
        counts = "".join(f'<td class="number">{kinds[kind]}</td>' for kind in SIGNS)
        how = Counter(mark.verdict for mark in marks if mark.has_failed).most_common()
        task = marks[0].task
        lines.append(
            f'<tr><th>{escape(task.id)}</th><td><div class="bar">{bar}</div></td>{counts}'
            f"<td>{', '.join(f'{count} {verdict}' for verdict, count in how)}</td>"
            f"<td>{escape(task.title)}</td></tr>"
        )
    return lines


def student_row(row: Row) -> str:
    """Returns the row of a student, with a cell for each task."""
    link = escape(f"feedback/{quote(file_name(row.student))}.txt")
    cells = "".join(
        f'<td class="cell {kind_of(mark)}" '
        f'title="{escape(f"{mark.task.id}: {mark.verdict}. {mark.sentence}")}">'
        f"{SIGNS[kind_of(mark)]}</td>"
        for mark in row.marks
    )
    if row.status != GRADED:
        cells = f'<td colspan="{len(row.marks)}">{row.status}</td>'
    points = row.points if row.has_mark else ""
    late = f"{row.penalty} % less for late days | "
    late = late if row.late_days and row.override is None else ""
    late += f"override {row.student.override}: {row.student.reason} | " * bool(row.student.override)
    notes = escape(shortened((late + row.all_notes).removesuffix(" | "), 200))
    return (
        f'<tr><th><a href="{link}">{escape(row.student.name)}</a></th>'
        f'<td class="number">{points}</td>{cells}<td>{notes}</td></tr>'
    )


def as_page(rows: Sequence[Row], course: Course, title: str, at: float) -> str:
    """Returns a page that needs no other file and no script."""
    graded = sum(row.status == GRADED for row in rows)
    heads = "".join(f'<th class="task">{escape(mark.task.id)}</th>' for mark in rows[0].marks)
    heading = escape(f"{course.name}: results" if course.name else "Results of the class")
    about = escape(", ".join(filter(None, (course.institution, course.instructor, title))))
    lines = [
        '<!doctype html>\n<html lang="en"><meta charset="utf-8">',
        '<meta name="viewport" content="width=device-width">',
        f"<title>{heading}</title><style>{STYLE}</style>",
        f"<h1>{heading}</h1><p>{about}, as of {shown_time(at)}</p>",
        f"<p>{graded} of {len(rows)} submissions were graded. "
        f"The maximum is {rows[0].max_points} points.</p>",
        '<h2>Tasks, with the most failures first</h2><table id="tasks">',
        "<thead><tr><th>task<th><th>passed<th>failed<th>not started<th>failures<th>claim</thead>",
        *task_rows(rows),
        "</table><h2>Students</h2><p>✓ passed, ✗ failed, · not started. Point at a cell for the "
        'reason. A name leads to the feedback.</p><table id="students">',
        f"<thead><tr><th>student<th>points{heads}<th>notes</thead>",
        *map(student_row, rows),
        "</table></html>",
    ]
    return "\n".join(lines) + "\n"
