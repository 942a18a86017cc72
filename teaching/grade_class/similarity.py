"""Writes the code of each student for JPlag and MOSS, and finds copied solutions."""

import re
import shutil
import tempfile
from collections.abc import Collection, Mapping, Sequence
from dataclasses import replace
from pathlib import Path, PurePosixPath

from tinykv import cpp_text
from tinykv.classroom import layout
from tinykv.classroom.autograde import write_files
from tinykv.console import warn
from tinykv.files import SOURCES
from tinykv.grade import verdicts
from tinykv.workspace import Workspace

from ..handout.tree import TRACK
from ..mutants.patches import SOLUTIONS, Patches
from . import gradebook
from .gradebook import Row
from .grading import Grading
from .identities import listing

# Short functions of honest students often equal ours. Without comments and spaces, a function of
# this size has about eight lines.
BODY_BYTES_MIN = 300
COPIED_BODIES_MIN = 2

# Matches literals, which are kept, and comments and spaces. An unclosed one matches too, so the
# time is linear for any input.
SPACING = re.compile(
    rb"""("(?:\\.|[^"\\\n])*+"?|'(?:\\.|[^'\\\n])')|//[^\n]*|/\*.*?(?:\*/|\Z)|\s+""", re.DOTALL
)


def compare(rows: Sequence[Row], grading: Grading, ours: Workspace, folder: Path) -> list[Row]:
    """Writes `folder` anew. Flags the rows with the code of a classmate, or with ours."""
    editable = layout.editable_files(grading.release)
    names = [name for name, part in editable.items() if not part or part in grading.parts]
    root = grading.release.root
    base = {name: (root / name).read_bytes() for name in names if name.endswith(SOURCES)}
    given = {name: bare(content) for name, content in base.items()}
    own = {str(PurePosixPath(name).with_name("own")) for name in names}
    for name in ("base", "ours", "students"):
        shutil.rmtree(folder / name, ignore_errors=True)
        (folder / name).mkdir(parents=True)
    write_flat(folder / "base", base)
    solutions = our_solutions(ours, base)
    for name, files in solutions.items():
        write_flat(folder / "ours" / name, files)
    bodies = long_bodies(solutions, given)
    copies: dict[str, list[str]] = {}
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
        copies[row.student.id] = copied(files, bodies)
        if files and any(mark.verdict != verdicts.NOT_STARTED for mark in row.marks):
            alike.setdefault(tuple(sorted(code[name] for name in files)), []).append(row)
    twins = {
        row.student.id: [one for one in group if not row.student.is_with(one.student)]
        for group in alike.values()
        for row in group
    }
    rows = [replace(row, doubts=[*row.doubts, *copies[row.student.id]]) for row in rows]
    return [flagged(row, twins.get(row.student.id, [])) for row in rows]


def our_solutions(ours: Workspace, names: Collection[str]) -> dict[str, dict[str, bytes]]:
    """Returns our versions of these files: the reference, and what each second solution changes."""

    def files_in(root: Path) -> dict[str, bytes]:
        paths = {name: root / name.removeprefix(TRACK) for name in names}
        return {name: path.read_bytes() for name, path in paths.items() if path.is_file()}

    found = {"reference": files_in(ours.root)}
    patches = Patches(ours, ours.root / SOLUTIONS)
    for other in map(patches.load, patches.files):
        if {name.removeprefix(TRACK) for name in names}.isdisjoint(other.files):
            continue
        with tempfile.TemporaryDirectory(prefix="tinykv-class-") as scratch:
            paths = {name: ours.root / name for name in other.files}
            before = {name: path.read_bytes() for name, path in paths.items() if path.is_file()}
            tree = write_files(Path(scratch, "tree"), before)
            if complaint := other.apply(tree):
                warn(f"{other.id} is not compared, because it does not apply: {complaint}")
            else:
                found[other.id] = files_in(tree)
    return found


def long_bodies(
    solutions: Mapping[str, Mapping[str, bytes]], given: Mapping[str, bytes]
) -> dict[str, set[bytes]]:
    """Returns the bodies of each solution that no one writes by chance, and no earlier one has."""
    found: dict[str, set[bytes]] = {}
    for name, files in solutions.items():
        bodies = set()
        for text in (content.decode(errors="replace") for content in files.values()):
            ends = [match.end() for match in re.finditer("\n", f"{text}\n")]
            for function in cpp_text.functions(text):
                bodies.add(bare(text[function.body : ends[function.last_line - 1]].encode()))
        bodies = {one for one in bodies.difference(*found.values()) if len(one) >= BODY_BYTES_MIN}
        found[name] = {one for one in bodies if not any(one in code for code in given.values())}
    return found


def copied(files: Mapping[str, bytes], bodies: Mapping[str, Collection[bytes]]) -> list[str]:
    """Returns a sentence for each of our solutions from which these files have a large part."""
    code = b"".join(map(bare, files.values()))
    found = []
    if any(b">>> SOLUTION" in content for content in files.values()):
        found.append("the code has the markers of our public solution")
    for name, there in bodies.items():
        same = sum(body in code for body in there)
        if same >= COPIED_BODIES_MIN or same == len(there) > 0:
            what = "our reference" if name == "reference" else f"our solution {name}"
            found.append(f"{same} of the {len(there)} longer functions of {what} are in the code")
    return found


def bare(content: bytes) -> bytes:
    """Returns a source without comments and spaces."""
    return SPACING.sub(rb"\1", content)


def write_flat(folder: Path, files: Mapping[str, bytes]) -> None:
    """Writes files without their folders, because MOSS takes each folder for a student."""
    for name, content in files.items():
        folder.mkdir(exist_ok=True)
        (folder / name.replace("/", "--")[-250:]).write_bytes(content)


def flagged(row: Row, twins: Sequence[Row]) -> Row:
    """Returns a row that names the other students with the same code."""
    if not twins:
        return row
    sentence = f"the code is identical to that of {listing([one.student.name for one in twins])}"
    if any(one.digest != row.digest for one in twins):
        sentence += ", in the graded parts and without comments and spaces"
    return replace(row, doubts=[sentence, *row.doubts])
