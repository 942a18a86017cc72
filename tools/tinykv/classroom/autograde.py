"""./tinykv autograde: grades a student's tree with the kit of this release."""

from __future__ import annotations

import hashlib
import subprocess
import sys
import tempfile
import threading
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from ..console import Failure, say
from ..files import listed
from ..flags import Parser, seed
from ..grade import points
from ..grade.report import printable
from ..workspace import EDITABLE, HANDOUT, Workspace, shown
from . import kit as kits
from . import sandbox
from .kit import Kit
from .marks import entries_of, marks_of, total

ASSEMBLE = "graders/classroom/assemble.py"
TAKEN = ": the student's"

# A grading may take this long to compile, in addition to the limits of all its tasks.
BUILD_SECONDS_MAX = 1800


@dataclass(frozen=True)
class Solution:
    """The files of a student that differ from the release. `notes` name all ignored files."""

    files: Path
    digest: str
    notes: list[str]


@dataclass(frozen=True)
class Graded:
    """The JSON and the text of ./tinykv grade. `trouble` says why there may be no JSON."""

    report: str
    text: str
    processor_seconds: float
    trouble: str


def command(workspace: Workspace, parser: Parser, words: Sequence[str]) -> int:
    """Runs ./tinykv autograde with the flags in `words`."""
    parser.epilog = "Run it in a trusted hand-out. Exits 0 only if all tasks have passed."
    flag = parser.add_argument
    flag("student", type=Path, metavar="DIR", help="the student's tree")
    flag("parts", nargs="*", metavar="PART", help="the parts to grade (default: all)")
    flag("--seed-base", type=seed, default=1, metavar="N", help="the first seed (default: 1)")
    flag(
        "--json",
        type=Path,
        metavar="FILE",
        help="write the report, for graders/classroom/report.py",
    )
    flag(
        "--no-sandbox",
        action="store_true",
        help="run the student's code directly; only in a container that is deleted afterwards",
    )
    read = parser.parse(words, is_mixed=True)
    if not read.student.is_dir():
        parser.error(f"{read.student}: no such folder")
    if read.json:
        read.json.write_text("")  # If grading fails, no old result remains.
    if not read.no_sandbox:
        sandbox.check()
    kit, limits = kits.prepare(workspace, read.parts), limits_for(workspace, read.parts)
    if not read.no_sandbox:
        sandbox.check_kit(kit, limits)
    with tempfile.TemporaryDirectory(prefix="tinykv-autograde-") as folder:
        solution = solution_of(workspace, read.student, Path(folder))
        graded = grade(kit, solution, read.parts, read.seed_base, limits, in_place=read.no_sandbox)
    say(feedback(solution.notes, graded))
    if read.json:
        read.json.write_text(graded.report, encoding="utf-8")
    earned, possible = total(marks_of(workspace, read.parts, graded.report.encode()))
    return 0 if earned == possible else 1


def limits_for(release: Workspace, parts: Sequence[str]) -> sandbox.Limits:
    """Returns limits that let every task of these parts reach its own time limit."""
    tasks = points.load(release).chosen(parts, ())
    return sandbox.Limits(BUILD_SECONDS_MAX + sum(task.limit_seconds for task in tasks))


def root_in(release: Workspace, folder: Path) -> Path:
    """Returns the folder that is the student's tree. People often pack it into further folders.

    Errors: Failure if there is none, or if there are several.
    """
    editable = (release.root / EDITABLE).read_text(encoding="utf-8").split()
    for signs in ([HANDOUT], editable):
        level = [folder]
        for _ in range(4):
            found = [one for one in level if any((one / name).exists() for name in signs)]
            if len(found) > 1:
                raise Failure(f"it has several trees: {', '.join(one.name for one in found[:3])}")
            if found:
                return found[0]
            below = (child for one in level for child in sorted(one.iterdir()))
            level = [one for one in below if one.is_dir() and not one.is_symlink()]
            level = [one for one in level if not one.name.startswith((".", "__MACOSX", "build"))]
    raise Failure(f"it has none of the files that students edit, such as {editable[-1]}")


def solution_of(release: Workspace, student: Path, scratch: Path) -> Solution:
    """Copies what counts of a student's tree to a folder in `scratch`. Errors: Failure."""
    whole, files = scratch / "assembled", scratch / "solution"
    paths = (release.root / ASSEMBLE, root_in(release, student), whole)
    words = [sys.executable, "-I", *map(str, paths)]
    answer = subprocess.run(words, capture_output=True, text=True, errors="replace", check=False)
    if answer.returncode != 0:
        raise Failure(f"{shown(release.root / ASSEMBLE)} has failed: {answer.stderr.strip()}")
    files.mkdir()
    digest = hashlib.sha256()
    for name in listed(Workspace(whole)):
        content, given = (whole / name).read_bytes(), release.root / name
        if not given.is_file() or given.read_bytes() != content:
            (files / name).parent.mkdir(parents=True, exist_ok=True)
            (files / name).write_bytes(content)
            digest.update(f"{name}\0{len(content)}\0".encode() + content)
    for path in (files, *files.rglob("*")):
        path.chmod(0o755)  # In a sandbox, another user reads them.
    lines = [line.removeprefix("assemble: ") for line in answer.stdout.splitlines()]
    return Solution(files, digest.hexdigest(), [line for line in lines if not line.endswith(TAKEN)])


def grade(
    kit: Kit,
    solution: Solution,
    parts: Sequence[str],
    seed_base: int,
    limits: sandbox.Limits,
    *,
    in_place: bool = False,
    stop: threading.Event | None = None,
) -> Graded:
    """Compiles and grades a solution. Errors: Interrupted after `stop` is set."""
    # Releases whose ./tinykv knows no stages need the names of the parts.
    names = dict.fromkeys(task.part for task in points.load(kit.release).chosen(parts, ()))
    words = ["tools/main.py", "grade", *names, "--seed-base", str(seed_base), "--json", "-"]
    run = sandbox.run_in_place if in_place else sandbox.run
    ran = run(kit, solution.files, words, limits, stop or threading.Event())
    is_valid = not ran.trouble and entries_of(ran.stdout) is not None
    return Graded(
        ran.stdout.decode(errors="replace") if is_valid else "",
        "\n".join(map(printable, ran.stderr.decode(errors="replace").splitlines())),
        round(ran.processor_seconds, 1),
        "" if is_valid else ran.trouble or "the graders have left no report",
    )


def feedback(notes: Sequence[str], graded: Graded) -> str:
    """Returns the text for the student."""
    sections = ["\n".join(notes), graded.text, graded.trouble and f"No points: {graded.trouble}."]
    return "\n\n".join(filter(None, sections))
