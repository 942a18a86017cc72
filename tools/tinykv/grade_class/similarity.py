"""Writes the code of each student for JPlag and MOSS, and finds identical solutions."""

from __future__ import annotations

import re
import shutil
from collections.abc import Mapping, Sequence
from dataclasses import replace
from pathlib import Path, PurePosixPath

from ..classroom import layout
from ..classroom.archives import SOURCES
from ..grade import verdicts
from ..grade.report import printable
from . import gradebook
from .gradebook import Row
from .grading import Grading

NAMES_SHOWN = 5

# Matches literals, which are kept, and comments and spaces. An unclosed one matches too, so the
# time is linear for any input.
SPACING = re.compile(
    rb"""("(?:\\.|[^"\\\n])*+"?|'(?:\\.|[^'\\\n])')|//[^\n]*|/\*.*?(?:\*/|\Z)|\s+""", re.DOTALL
)


def compare(rows: Sequence[Row], grading: Grading, folder: Path) -> list[Row]:
    """Writes `folder` anew. Returns the rows with a remark for each identical solution."""
    editable = layout.editable_files(grading.release)
    names = [name for name, part in editable.items() if not part or part in grading.parts]
    root = grading.release.root
    base = {name: (root / name).read_bytes() for name in names if name.endswith(SOURCES)}
    given = {name: bare(content) for name, content in base.items()}
    own = {str(PurePosixPath(name).with_name("own")) for name in names}
    for name in ("base", "students"):
        shutil.rmtree(folder / name, ignore_errors=True)
        (folder / name).mkdir(parents=True)
    write_flat(folder / "base", base)
    alike: dict[tuple[bytes, ...], list[Row]] = {}
    for at, row in enumerate(rows):
        files = {
            name: content
            for name, content in grading.ledger.files(row.digest).items()
            if name in base or str(PurePosixPath(name).parent) in own
        }
        code = {name: bare(content) for name, content in files.items()}
        files = {name: files[name] for name in files if code[name] != given.get(name)}
        if not any(row.digest == o.digest and row.student.is_with(o.student) for o in rows[:at]):
            write_flat(folder / "students" / gradebook.file_name(row.student), files)
        if files and any(mark.verdict != verdicts.NOT_STARTED for mark in row.marks):
            alike.setdefault(tuple(sorted(code[name] for name in files)), []).append(row)
    twins = {
        row.student.id: [one.student.name for one in group if not row.student.is_with(one.student)]
        for group in alike.values()
        for row in group
    }
    return [flagged(row, twins.get(row.student.id, [])) for row in rows]


def bare(content: bytes) -> bytes:
    """Returns a source without comments and spaces."""
    return SPACING.sub(rb"\1", content)


def write_flat(folder: Path, files: Mapping[str, bytes]) -> None:
    """Writes files without their folders, because MOSS takes each folder for a student."""
    for name, content in files.items():
        folder.mkdir(exist_ok=True)
        (folder / name.replace("/", "--")[-250:]).write_bytes(content)


def flagged(row: Row, twins: Sequence[str]) -> Row:
    """Returns a row that names the other students with the same code."""
    if not twins:
        return row
    names = ", ".join(map(printable, twins[:NAMES_SHOWN]))
    more = f" and {len(twins) - NAMES_SHOWN} more" if len(twins) > NAMES_SHOWN else ""
    return replace(row, remarks=[f"the code is identical to that of {names}{more}", *row.remarks])
