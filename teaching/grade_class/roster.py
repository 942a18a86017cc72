"""Reads the list of a class, as a spreadsheet or a course platform has saved it."""

import csv
import io
import re
import unicodedata
from dataclasses import dataclass, field, replace
from datetime import datetime, tzinfo
from pathlib import Path

from tinykv.console import Failure, say, warn
from tinykv.grade.report import printable
from tinykv.text import decoded
from tinykv.workspace import shown

from . import deadlines
from .titles import TITLES, check, matching, remarks

BYTES_MAX = 4 << 20
SEPARATORS = ",;\t|"
NAMING = {"id", "first", "last", "name", "email"}
NOTHING = re.compile(r"(?i)^(?:[-–—]|n/?a|none|null|no)$")  # People write this for an empty cell.
KEEP = "keep"  # This override confirms the computed mark.
NO_TITLES = "no row has a title for the repositories (such as url) and one for the students (name)"


@dataclass(frozen=True)
class Student:
    """A row of the gradebook. `source` is a git URL or a path, or empty if there is none."""

    id: str
    name: str
    source: str
    deadline: datetime | None = None  # An extension. It counts if that of the class is earlier.
    commit: str = ""  # This commit counts, whatever its time is.
    team: str = ""
    email: str = ""
    login: str = ""
    canvas_id: str = ""
    moodle_id: str = ""
    uploads: tuple[tuple[str, str], ...] = ()  # The path and the original name of each file.
    is_marked_late: bool = False
    override: str = ""  # A mark that the instructor has set, KEEP, or nothing.
    reason: str = ""
    # The title and the text of each cell of the roster's row.
    cells: tuple[tuple[str, str], ...] = field(default=(), compare=False)

    @property
    def account(self) -> str:
        """A text that stays the same if the id changes, or is empty."""
        if self.uploads:
            return f"canvas {self.canvas_id} moodle {self.moodle_id}"
        return re.sub(r"(\.git)?/*$", "", self.source)

    def is_with(self, other: Student) -> bool:
        """Returns whether both are the same student, or members of one team."""
        pairs = ((self.id, other.id), (self.team, other.team), (self.account, other.account))
        return any(mine and mine == theirs for mine, theirs in pairs)


def number_in(cell: str) -> float | None:
    """Returns the number of at least 0 in a cell, with a decimal point or comma, or else None."""
    is_number = re.fullmatch(r"[0-9]{1,9}(?:\.[0-9]+|,(?![0-9]{3}$)[0-9]+)?", cell.strip())
    return float(cell.replace(",", ".")) if is_number else None


def read(file: Path, zone: tzinfo | None = None, has_urls: bool = True) -> list[Student]:
    """Returns the students of a roster. Errors: Failure that names the line and the cause.

    A deadline without a time zone is in `zone`, or else in the local one.
    """
    try:
        with file.open("rb") as opened:
            return students_of(text_of(opened.read(BYTES_MAX + 1), shown(file)), zone, has_urls)
    except ValueError as error:
        raise Failure(f"{shown(file)}: {error}") from error


def text_of(content: bytes, name: str) -> str:
    """Returns the text of the roster `name`. Errors: ValueError; Failure for bad bytes."""
    if content.startswith((b"PK\x03\x04", b"\xd0\xcf\x11\xe0", b"\x1f\x8b")):
        remedy = "save the roster as CSV, or unpack the submissions into a folder"
        raise ValueError(f"this is a workbook or an archive; {remedy}")
    if len(content) > BYTES_MAX:
        raise ValueError(f"it has more than {BYTES_MAX >> 20} MiB, so it is no roster")
    return unicodedata.normalize("NFC", decoded(content, name))


def students_of(text: str, zone: tzinfo | None = None, has_urls: bool = True) -> list[Student]:
    """Finds the separator and the row with the titles, and reads the rows after it."""
    for separator in SEPARATORS:
        for position, (_, cells) in enumerate(rows_of(text, separator, is_strict=False)):
            places = matching(cells)
            if ("url" in places if has_urls else cells[1:]) and NAMING & places.keys():
                check(cells, places)
                rows = rows_of(text, separator, is_strict=True)[position + 1 :]
                unused = () if has_urls else ("url", "team", "deadline", "commit")
                columns = {kind: found[0] for kind, found in places.items() if kind not in unused}
                students = with_teams(students_in(rows, cells, columns, zone))
                own = (enumerate(one.cells) for one in students)
                filled = {at for row in own for at, (_, cell) in row if NOTHING.sub("", cell)}
                for remark in remarks(cells, places, filled, has_urls):
                    warn(printable(remark))
                return students
    raise ValueError(NO_TITLES if has_urls else "no row has a title for the students (name or id)")


def rows_of(text: str, separator: str, is_strict: bool) -> list[tuple[int, list[str]]]:
    """Returns the rows that are not empty, each with the number of its first line."""
    lines = io.StringIO(text, newline="")
    reader = csv.reader(lines, delimiter=separator, skipinitialspace=True, strict=is_strict)
    rows, line = [], 1
    try:
        for cells in reader:
            rows.append((line, [cell.strip() for cell in cells]))
            line = reader.line_num + 1
    except csv.Error as error:
        raise ValueError(f"line {line}: a quote is not closed, or text follows it") from error
    return [(line, cells) for line, cells in rows if any(cells) and cells[0][:3] != "```"]


def students_in(
    rows: list[tuple[int, list[str]]],
    titles: list[str],
    columns: dict[str, int],
    zone: tzinfo | None,
) -> list[Student]:
    """Returns a student for each row. Errors: ValueError."""
    students: list[Student] = []
    lines: dict[str, int] = {}
    for line, cells in rows:
        if cells == titles:
            continue  # Two lists were joined.
        if any(cells[len(titles) :]):
            raise ValueError(f"line {line} has more cells than there are titles; quote its name")
        value = {"url": "", **{kind: "".join(cells[at : at + 1]) for kind, at in columns.items()}}
        if "override" in value and "reason" in value:
            value["reason"] = " ".join(value["reason"].split())
        else:
            value.pop("reason", None)  # It may explain something else, such as an extension.
        if any("\n" in cell or "\r" in cell for cell in value.values()):
            raise ValueError(f"line {line}: a cell has several lines; is a quote not closed?")
        parts = (value.get("first"), value.get("last") or value.get("name"))
        name = " ".join(" ".join(filter(None, parts)).split())
        id_ = value.get("id") or value.get("email") or name
        if not value["url"] and (name == "Points Possible" or ("canvas" in value and not id_)):
            continue  # These rows of Canvas describe the assignments.
        if value["url"] and not re.search(r"[/:.\\]", value["url"]):
            raise ValueError(
                f"line {line}: {value['url']!r} is no URL; for a folder, begin with ./"
            )
        if not id_:
            raise ValueError(f"line {line} has neither a name nor an id")
        if (first := lines.setdefault(id_.casefold() if "@" in id_ else id_, line)) != line:
            raise ValueError(f"the lines {first} and {line} are both for {id_!r}; add ids")
        row = tuple(zip(titles, [*cells, *[""] * len(titles)], strict=False))
        try:
            student = Student(id_, name or id_, value["url"], cells=row)
            students.append(with_details(student, value, zone))
        except ValueError as error:
            raise ValueError(f"line {line}: {error}") from None
    if not students:
        raise ValueError("there is no student after the row with the titles")
    return students


def with_details(student: Student, value: dict[str, str], zone: tzinfo | None) -> Student:
    """Returns a student with the cells of the optional columns. Errors: ValueError."""
    cells = {kind: value.get(kind, "") for kind in TITLES}
    deadline, commit = (NOTHING.sub("", cells[kind]) for kind in ("deadline", "commit"))
    if commit and not re.fullmatch(r"[0-9a-fA-F]{7,64}", commit):
        raise ValueError(f"the commit {commit!r} must have at least 7 hexadecimal digits")
    override = NOTHING.sub("", cells["override"]).lower()
    if override not in ("", KEEP) and number_in(override) is None:
        raise ValueError(f"the override {override!r} must be a number of points, or {KEEP}")
    participant = re.fullmatch(r"Participant (\d+)", cells["moodle"])
    return replace(
        student,
        deadline=deadlines.parse(deadline, zone) if deadline else None,
        commit=commit.lower(),
        team=unicodedata.normalize("NFKC", NOTHING.sub("", cells["team"])).casefold().rstrip("."),
        email=cells["email"],
        login=cells["login"],
        canvas_id=cells["canvas"],
        moodle_id=participant[1] if participant else "",
        override=override.replace(",", "."),
        reason=cells["reason"],
    )


def with_teams(students: list[Student]) -> list[Student]:
    """Gives each member without a repository that of the team. Errors: ValueError."""
    sources: dict[str, dict[str, str]] = {}
    for one in (one for one in students if one.team and one.source):
        sources.setdefault(one.team, {})[one.account] = one.source
    completed = []
    for one in students:
        offered = [] if one.source else list(sources.get(one.team, {}).values())
        if len(offered) > 1:
            raise ValueError(f"the team of {one.name!r} has several repositories; name one there")
        if offered:
            say(printable(f"{one.name} has no url, and gets that of the team {one.team}"))
        completed.append(replace(one, source=offered[0]) if offered else one)
    return completed
