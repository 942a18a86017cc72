"""Finds the students of a class, in a roster or in a folder that a course platform has written."""

import os
import re
import unicodedata
from collections.abc import Sequence
from dataclasses import replace
from datetime import tzinfo
from pathlib import Path

from tinykv.classroom.archives import ARCHIVE, SKIPPED
from tinykv.console import Failure, warn
from tinykv.workspace import Workspace, shown

from . import roster
from .gradebook import as_text
from .identities import listing
from .roster import Student

# Moodle writes a folder for each student, or puts the name of this folder before each file.
MOODLE = re.compile(r"(?P<name>.+)_(?P<id>\d+)_assignsubmission_(?P<kind>[a-z]+)(?:_(?P<file>.*))?")
# Canvas names each file after the student, the student's id and the id of the file.
CANVAS = re.compile(
    r"(?P<name>\w+?)_(?P<late>LATE_)?(?P<id>\d+)_(?:\d+_(?P<file>.+)|(?:text|link)\.html)"
)


def students_of(source: Path, zone: tzinfo | None = None) -> tuple[list[Student], list[str]]:
    """Returns the students of a folder or a roster, and the names in the folder that are none."""
    if not source.is_dir():
        students = roster.read(source, zone)
        local = {one: source.resolve().parent / one.source for one in students if one.source}
        local = {one: path for one, path in local.items() if is_path(one.source, path)}
        paths = {one: os.path.normpath(path) for one, path in local.items()}
        return [replace(one, source=paths.get(one, one.source)) for one in students], []
    if Workspace(source).is_handout:
        raise Failure(f"{shown(source)} is one tree; name the folder that has all submissions")
    entries = sorted(source.resolve().iterdir())
    hidden = [one for one in entries if one.name[0] == "." or SKIPPED.search(f"/{one.name}/")]
    others = [path.name for path in hidden]
    entries = [path for path in entries if path not in hidden]
    students = []
    for uploads in (*grouped(entries, MOODLE), *canvas_uploads(entries)):
        students.append(uploader(uploads))
        entries = [path for path in entries if path not in uploads]
    for path in entries:
        if path.is_dir() or (ARCHIVE.search(path.name) and path.is_file()):
            students.append(Student(id_of(path), id_of(path), str(path)))
        else:
            others.append(path.name)
    ids = [student.id for student in students]
    if twice := [id_ for id_ in ids if ids.count(id_) > 1]:
        raise Failure(f"{shown(source)} has two submissions of {twice[0]!r}; remove one")
    if not students:
        raise Failure(f"{shown(source)} has neither folders nor archives")
    return sorted(students, key=lambda student: Path(student.source)), others


def with_decisions(students: Sequence[Student], file: Path) -> list[Student]:
    """Gives each student the override and the cells of the matching row. Errors: Failure."""
    rows: dict[Student, Student] = {}
    unknown: list[str] = []
    for row in roster.read(file, has_urls=False):
        # A student's number at the university may be that of another student in Canvas.
        found = [one for one in students if row.id in (one.id, as_text(one.id))]
        found += [one for one in students if row.moodle_id and one.moodle_id == row.moodle_id]
        found += [one for one in students if one.canvas_id == (row.canvas_id or row.id)]
        name = as_text(row.name).casefold()
        found = found[:1] or [one for one in students if as_text(one.name).casefold() == name]
        if len(found) > 1 or (found and found[0] in rows):
            raise Failure(f"{shown(file)}: {row.name!r} is ambiguous; add the id of grades.csv")
        if not found and row.override:
            raise Failure(f"{shown(file)}: {row.name!r} has an override, but no submission")
        rows |= dict.fromkeys(found, row)
        unknown += [] if found else [row.name]
    if unknown:
        warn(f"{shown(file)}: ignored, since no submission has this id or name: {listing(unknown)}")
    if not rows:
        raise Failure(f"{shown(file)}: no row matches a submission; use the ids of grades.csv")
    return [with_row(one, rows[one]) if one in rows else one for one in students]


def with_row(student: Student, row: Student) -> Student:
    """Returns a student with what a row adds to the student's own row of a roster."""
    titles = {title.casefold() for title, _ in row.cells}
    cells = tuple(cell for cell in student.cells if cell[0].casefold() not in titles)
    decided = row if row.override else student
    student = replace(student, override=decided.override, reason=decided.reason)
    return replace(student, cells=cells + row.cells)


def is_path(source: str, path: Path) -> bool:
    """Returns whether a cell of a roster names a file or a folder, even one that has vanished."""
    return source.startswith(("./", "../")) or os.path.exists(path)


def text_of(name: str) -> str:
    """Returns the name of a file as valid text."""
    return unicodedata.normalize("NFC", os.fsencode(name).decode(errors="replace"))


def id_of(path: Path) -> str:
    """Returns the id of the student to whom a folder or an archive belongs."""
    return text_of(path.name if path.is_dir() else ARCHIVE.sub("", path.name))


def grouped(entries: Sequence[Path], pattern: re.Pattern[str]) -> list[dict[Path, re.Match[str]]]:
    """Returns the entries of each student that a platform has named by this pattern."""
    groups: dict[tuple[str, str], dict[Path, re.Match[str]]] = {}
    for path in entries:
        if match := pattern.fullmatch(text_of(path.name)):
            groups.setdefault((match["name"], match["id"]), {})[path] = match
    return list(groups.values())


def canvas_uploads(entries: Sequence[Path]) -> list[dict[Path, re.Match[str]]]:
    """Works like grouped(). Other files may look similar, such as cs_101_7_ann.zip."""
    files = [one for one in entries if one.is_file() and not MOODLE.match(one.name)]
    groups = grouped(files, CANVAS)
    ids = {match["id"] for group in groups for match in group.values()}
    archives = [sum(bool(ARCHIVE.search(path.name)) for path in group) for group in groups]
    is_most = 2 * sum(map(len, groups)) > len(entries)
    is_plausible = len(ids) == len(groups) > 2 * sum(count > 1 for count in archives)
    return groups if is_most and is_plausible else []


def uploader(uploads: dict[Path, re.Match[str]]) -> Student:
    """Returns the student who has uploaded these files or folders."""
    files = [path for path in uploads if uploads[path].groupdict().get("kind", "file") == "file"]
    whole = [path for path in files if path.is_dir() or ARCHIVE.search(path.name)]
    first = (whole or list(uploads))[0]
    match = uploads[first]
    is_canvas = match.re is CANVAS
    return Student(
        id_of(first) if whole else f"{match['name']}_{match['id']}",
        match["name"],
        str(first),
        uploads=tuple((str(path), uploads[path]["file"] or "upload") for path in files or [first]),
        canvas_id=match["id"] if is_canvas else "",
        moodle_id="" if is_canvas else match["id"],
        is_marked_late=is_canvas and bool(match["late"]),
    )
