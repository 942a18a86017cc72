"""Reads the list of a class, as a spreadsheet or a course platform has saved it."""

from __future__ import annotations

import csv
import io
import re
import unicodedata
from dataclasses import dataclass
from pathlib import Path

from ..console import Failure
from ..workspace import shown

BYTES_MAX = 4 << 20
SEPARATORS = ",;\t|"

# The titles of each kind of column, in lower case and without accents or punctuation. If several
# columns match, the earlier pattern wins.
TITLES = {
    "url": (
        r".*\b(repo|repository|git|github|gitlab|clone) (url|link)",
        r"url|((git|github|gitlab|student) )?(repo|repository)",
        r"git|github|gitlab|link",
    ),
    "id": (
        r"(student|user|sis|sis user) ?(id|number|no|nr)|id number|sid|matr\w*",
        r"id",
        r"login|user ?name",
    ),
    "first": (r"(first|given) ?name|vorname|prenom",),
    "last": (r"(last|family|sur) ?name|nachname",),
    "name": (r"((full|student) ?)?name|nom|nombre", r"student"),
    "email": (r"e ?mail( address)?",),
}
NO_TITLES = "no row has a title for the repositories (such as url) and one for the students (name)"


@dataclass(frozen=True)
class Student:
    """A row of the gradebook. `source` is a git URL or a path, or empty if there is none."""

    id: str
    name: str
    source: str


def read(file: Path) -> list[Student]:
    """Returns the students of a roster. Errors: Failure that names the line and the cause."""
    try:
        with file.open("rb") as opened:
            return students_of(decoded(opened.read(BYTES_MAX + 1)))
    except ValueError as error:
        raise Failure(f"{shown(file)}: {error}") from error


def decoded(content: bytes) -> str:
    """Returns the text of a file in one of the usual encodings. Errors: ValueError."""
    if len(content) > BYTES_MAX:
        raise ValueError(f"it has more than {BYTES_MAX >> 20} MiB, so it is no roster")
    if content.startswith((b"PK\x03\x04", b"\xd0\xcf\x11\xe0")):
        raise ValueError("this is a workbook or an archive; save the roster as CSV")
    if content.startswith((b"\xff\xfe", b"\xfe\xff")):
        text = content.decode("utf-16")
    elif b"\0" in content:
        raise ValueError("this is no text in UTF-8; save the roster as CSV")
    else:
        try:
            text = content.decode("utf-8-sig")
        except UnicodeDecodeError:
            text = content.decode("cp1252", errors="replace")  # Excel writes this in the West.
            if "\ufffd" in text:
                raise ValueError("its encoding is unknown; save the roster as CSV UTF-8") from None
    return unicodedata.normalize("NFC", text)


def students_of(text: str) -> list[Student]:
    """Finds the separator and the row with the titles, and reads the rows after it."""
    for separator in SEPARATORS:
        for position, (_, cells) in enumerate(rows_of(text, separator, is_strict=False)):
            columns = columns_of(cells)
            if "url" in columns and len(columns) > 1:
                rows = rows_of(text, separator, is_strict=True)
                return students_in(rows[position + 1 :], cells, columns)
    raise ValueError(NO_TITLES)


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
    return [(line, cells) for line, cells in rows if any(cells)]


def columns_of(titles: list[str]) -> dict[str, int]:
    """Returns the position of each kind of column."""
    plain = [unicodedata.normalize("NFKD", title.lower()) for title in titles]
    plain = [" ".join(re.findall(r"[a-z0-9@]+", re.sub(r"[^ -~]", "", one))) for one in plain]
    columns: dict[str, int] = {}
    for kind, patterns in TITLES.items():
        for pattern in patterns:
            for position in (at for at, title in enumerate(plain) if re.fullmatch(pattern, title)):
                columns.setdefault(kind, position)
    return columns


def students_in(
    rows: list[tuple[int, list[str]]], titles: list[str], columns: dict[str, int]
) -> list[Student]:
    """Returns a student for each row. Errors: ValueError."""
    students: list[Student] = []
    lines: dict[str, int] = {}
    for line, cells in rows:
        if cells == titles:
            continue  # Two lists were joined.
        if any(cells[len(titles) :]):
            raise ValueError(f"line {line} has more cells than there are titles; quote its name")
        value = {kind: "".join(cells[at : at + 1]) for kind, at in columns.items()}
        if any("\n" in cell or "\r" in cell for cell in value.values()):
            raise ValueError(f"line {line}: a cell has several lines; is a quote not closed?")
        parts = (value.get("first"), value.get("last") or value.get("name"))
        name = " ".join(" ".join(filter(None, parts)).split())
        id_ = value.get("id") or value.get("email") or name
        if value["url"] and not re.search(r"[/:.\\]", value["url"]):
            raise ValueError(
                f"line {line}: {value['url']!r} is no URL; for a folder, begin with ./"
            )
        if not id_:
            raise ValueError(f"line {line} has neither a name nor an id")
        if lines.setdefault(id_, line) != line:
            raise ValueError(f"the lines {lines[id_]} and {line} are both for {id_!r}; add ids")
        students.append(Student(id_, name or id_, value["url"]))
    if not students:
        raise ValueError("there is no student after the row with the titles")
    return students
