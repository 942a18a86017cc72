"""Takes over the marks of a folder that has no ledger yet.

Such a folder has grades.csv and a file results/ID.json for each student. It has neither the files
that were graded nor the deadline, so its results count for the deadline of the present command.
"""

import csv
import io
import hashlib
import json
import re
from collections.abc import Sequence
from pathlib import Path

from tinykv.classroom.autograde import Graded
from tinykv.classroom.marks import entries_of
from tinykv.files import listed
from tinykv.grade import points
from tinykv.text import read_text
from tinykv.workspace import Workspace

from . import gradebook
from .deadlines import Policy
from .grading import graders_of
from .ledger import Collection, Entry, Ledger, Run, Version, damaged
from .roster import Student
from .slots import slots_of


def take_over(
    ledger: Ledger, release: Workspace, students: Sequence[Student], policy: Policy
) -> None:
    """Adds the results of such a folder to its new ledger. Errors: Failure."""
    book = ledger.root.parent / "grades.csv"
    rows = rows_of(book)
    listed_now = {gradebook.as_text(one.id): one for one in students}
    absent = {id_: Student(id_, row["name"], "") for id_, row in rows.items()}
    graders: dict[str, str] = {}
    for id_, student in (absent | listed_now).items():
        row, file = rows.get(id_, {}), ledger.root / f"{gradebook.file_name(student)}.json"
        entry = Entry(student.account, graded_at=book.stat().st_mtime if row else 0)
        version = Version("", [], row.get("commit", ""))
        if row:
            mark = row["points"] and f"{row['points']} of {row['max_points']}"
            entry.mark = {"name": student.name, "points": mark}
            version.notes = [one for one in row["notes"].split(" | ") if re.match(r"\S+: ", one)]
        # If the row has no report, the file is that of an even earlier command.
        if file.is_file() and row.get("status", gradebook.GRADED) == gradebook.GRADED:
            graders = graders or {whole_digest(release): graders_of(release)}
            version.digest, run = run_in(file, release, graders)
            entry.runs[version.digest] = ledger.add_run(version.digest, run)
            ledger.all_parts = run.parts
        if row and (version.digest or version.commit) and not (student.deadline or student.commit):
            key = slots_of(student, policy)[0].key
            entry.collections[key] = Collection(student.source, entry.graded_at, [version])
        if row or entry.runs:
            ledger.entries[student.id] = entry


def rows_of(file: Path) -> dict[str, dict[str, str]]:
    """Returns the rows of a gradebook by their ids. Errors: Failure."""
    if not file.is_file():
        return {}
    titles = ("id", "name", "status", "points", "max_points", "commit", "notes")
    try:
        rows = csv.DictReader(io.StringIO(read_text(file)), restval="")
        return {row["id"]: {title: row[title] for title in titles} for row in rows}
    except (ValueError, KeyError, csv.Error) as error:
        raise damaged(file) from error


def run_in(file: Path, release: Workspace, graders: dict[str, str]) -> tuple[str, Run]:
    """Returns the digest of a solution and its run. Errors: Failure."""
    try:
        saved = json.loads(file.read_text(encoding="utf-8"))
        kit, digest, *_, seed_base, limits = saved["inputs"]
        graded = Graded(**saved["graded"])
        seconds, memory = re.findall(r"(?:seconds|memory_bytes)=([\d.]+)", limits)
    except (ValueError, KeyError, TypeError) as error:
        raise damaged(file) from error
    tasks = entries_of(graded.report.encode()) or {}
    parts = list(dict.fromkeys(one.part for one in points.load(release).tasks if one.id in tasks))
    inputs = (seed_base, int(memory), float(seconds), file.stat().st_mtime)
    return digest, Run(graders.get(kit, kit), "", parts, *inputs, graded)


def whole_digest(release: Workspace) -> str:
    """Returns the digest by which these results name their release."""
    digest = hashlib.sha256()
    for name in listed(release):
        if not name.startswith(".") and not name.endswith(".md"):
            content = (release.root / name).read_bytes()
            digest.update(f"{name}\0{len(content)}\0".encode() + content)
    return digest.hexdigest()
