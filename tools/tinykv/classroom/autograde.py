"""./tinykv autograde: grades a student's tree with the kit of this release."""

import argparse
import contextlib
import errno
import hashlib
import json
import secrets
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from .. import course
from ..console import Failure, MachineFault, say
from ..files import PRIVATE, SOURCES, with_umask
from ..flags import Parser, seed, whole_number
from ..grade import points
from ..grade.report import printable
from ..text import for_compiler
from ..workspace import HANDOUT, Workspace, shown
from . import certificate, inside, layout, newest, sandbox
from . import kit as kits
from .archives import Files
from .kit import Kit
from .marks import entries_of, flags_of, marks_of, total

ASSEMBLE = "graders/classroom/assemble.py"

# The lines of assemble.py end like this.
TAKEN = ": the student's"
MISSING = ": the release's, since the student's is missing"
DIFFERS = ": the release's; the student's differs and does not count"
NOTES_MAX = 100

# The names that a student has chosen can cause these errors.
BAD_NAME = (errno.EEXIST, errno.EILSEQ, errno.EISDIR, errno.ENAMETOOLONG, errno.ENOTDIR)

REPORT_SECONDS = 20  # With --minutes, the tasks leave this time for their stacks and the report.

UNSIGNED = "flagged: some code has written to the report of the graders"
NO_REPORT = "the graders have left no report"
OF_MACHINE = "the grading has stopped, probably because of the machine"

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

    @property
    def may_be_of_machine(self) -> bool:
        """Whether there is no report, although the code has neither exceeded a limit nor forged."""
        return self.trouble.startswith((NO_REPORT, OF_MACHINE))


def parse(parser: Parser, words: Sequence[str]) -> argparse.Namespace:
    """Returns the flags. Errors: UsageError."""
    parser.epilog = (
        "Run it in a trusted hand-out. Exits 0 only if all tasks have passed, or with "
        "--certificate, if the code earns the points of the certificate."
    )
    flag = parser.add_argument
    flag("student", type=Path, metavar="DIR", help="the student's tree, files or archive")
    flag("parts", nargs="*", metavar="PART", help=f"the parts, or {newest.NEWEST} (default: all)")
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
    flag(
        "--minutes",
        type=whole_number("--minutes", 1, 1024),
        metavar="N",
        help="end within this time, and keep the points that were earned until then",
    )
    flag(
        "--with-cause",
        action="store_true",
        help='if there is no report, write {"trouble": CAUSE} to --json instead of nothing',
    )
    about = "check the points of this certificate, with its parts and its seed"
    flag("--certificate", type=Path, metavar="FILE", help=about)
    return parser.parse(words, is_mixed=True)


def command(workspace: Workspace, parser: Parser, words: Sequence[str]) -> int:
    """Runs ./tinykv autograde with the flags in `words`."""
    read = parse(parser, words)
    read.parts = newest.expanded(workspace, read.parts)
    claims = certificate.read(read.certificate) if read.certificate else None
    if claims:
        read.parts, read.seed_base = [part[0] for part in claims.parts], claims.seed
    end = time.monotonic() + read.minutes * 60 if read.minutes else None
    if not read.student.exists():
        parser.error(f"{read.student}: no such folder")
    limits = limits_for(workspace, read.parts)
    if read.json:
        with with_umask(PRIVATE):
            read.json.write_text("")  # If grading fails, no old result remains.
        if read.json.is_file():
            read.json.chmod(0o600)
    with tempfile.TemporaryDirectory(prefix="tinykv-autograde-") as folder:
        with cause_in(read.json if read.with_cause else None):
            solution = solution_of(workspace, read.student, Path(folder), read.parts)
        if claims:
            certificate.check_code(claims, solution.digest)
            if not claims.parts:
                say("the certificate is for this code; only the instructor can confirm its mark")
                return 0
        with cause_in(read.json if read.with_cause else None), kits.reserved(workspace):
            kit = checked_kit(workspace, read.parts, None if read.no_sandbox else limits)
            if end:
                limits = replace(limits, seconds=max(end - time.monotonic(), 1))
            how = {"in_place": read.no_sandbox, "shares_time": end is not None}
            graded = grade(kit, solution, read.parts, read.seed_base, limits, **how)
    say(feedback(solution.notes, graded))
    if read.json:
        cause = json.dumps({"trouble": graded.trouble}) if read.with_cause else ""
        read.json.write_text(graded.report or cause, encoding="utf-8")
    marks = marks_of(workspace, read.parts, graded.report.encode())
    if claims:
        return 0 if certificate.confirms(claims, marks) else 1
    earned, possible = total(marks)
    return 0 if earned == possible else 1


@contextlib.contextmanager
def cause_in(file: Path | None) -> Iterator[None]:
    """Writes the cause of a failure to the file of the report, if there is one."""
    try:
        yield
    except (Failure, OSError) as failure:
        if file:
            cause = " ".join(str(failure).split())
            file.write_text(json.dumps({"trouble": f"Not graded: {cause}"}))
        raise


def checked_kit(release: Workspace, parts: Sequence[str], limits: sandbox.Limits | None) -> Kit:
    """Builds the kit. With `limits`, tries it in a sandbox. Errors: Failure."""
    if limits:
        sandbox.check()
    kit = kits.prepare(release, parts)
    if limits:
        sandbox.check_kit(kit, limits)
    return kit


def limits_for(release: Workspace, parts: Sequence[str]) -> sandbox.Limits:
    """Returns limits that let every task of these parts reach its own time limit."""
    tasks = points.load(release).chosen(parts, ())
    return sandbox.Limits(BUILD_SECONDS_MAX + sum(task.limit_seconds for task in tasks))


def solution_of(
    release: Workspace, student: Path | Files, scratch: Path, parts: Sequence[str] = ()
) -> Solution:
    """Copies what counts of a submission to a folder in `scratch`. Errors: Failure."""
    handed_in = student if isinstance(student, Files) else Files()
    if isinstance(student, Path):
        handed_in.add_path(student)
    arranged = layout.arranged(release, handed_in, parts)
    editable = layout.editable_files(release)
    own = {n: c for n, c in arranged.contents.items() if n in editable or is_new(release, n, c)}
    own = {name: for_compiler(content, name, "replace") for name, content in own.items()}
    tree, whole = write_files(scratch / "student", own), scratch / "assembled"
    words = [sys.executable, "-I", *map(str, (release.root / ASSEMBLE, tree, whole))]
    answer = subprocess.run(words, capture_output=True, text=True, errors="replace", check=False)
    if answer.returncode != 0:
        raise MachineFault(f"{shown(release.root / ASSEMBLE)} has failed: {answer.stderr.strip()}")
    lines = [line.removeprefix("assemble: ") for line in answer.stdout.splitlines()]
    names = sorted(line.removesuffix(TAKEN) for line in lines if line.endswith(TAKEN))
    taken = {name: (whole / name).read_bytes() for name in names}
    taken = {name: content for name, content in taken.items() if is_new(release, name, content)}
    digest = hashlib.sha256()
    for name, content in taken.items():
        digest.update(f"{name}\0{len(content)}\0".encode() + content)
    notes = [*arranged.notes, *notes_of(release, parts, lines)]
    if len(notes) > NOTES_MAX:
        notes[NOTES_MAX:] = [f"… and {len(notes) - NOTES_MAX} more notes"]
    return Solution(write_files(scratch / "solution", taken), digest.hexdigest(), notes)


def is_new(release: Workspace, name: str, content: bytes) -> bool:
    """Returns whether the release lacks a file, or has another content."""
    try:
        return (release.root / name).read_bytes() != content
    except OSError:
        return True


def write_files(root: Path, contents: Mapping[str, bytes]) -> Path:
    """Writes files into a new folder, and returns it. Errors: Failure."""
    root.mkdir(parents=True)
    for name, content in contents.items():
        try:
            (root / name).parent.mkdir(parents=True, exist_ok=True)
            (root / name).write_bytes(content)
        except OSError as error:
            kind = Failure if error.errno in BAD_NAME else MachineFault
            raise kind(f"{printable(name[:200])} cannot be written: {error.strerror}") from error
    for path in (root, *root.rglob("*")):
        path.chmod(0o755 if path.is_dir() else 0o644)  # In a sandbox, another user reads them.
    return root


def notes_of(release: Workspace, parts: Sequence[str], lines: Sequence[str]) -> list[str]:
    """Returns those lines of assemble.py that may explain a mark."""
    unneeded = set(layout.editable_files(release)) - set(layout.needed_files(release, parts))
    quiet = {name + MISSING for name in unneeded}
    notes = [line for line in lines if not line.endswith(TAKEN) and line not in quiet]
    changed = [line.removesuffix(DIFFERS) for line in notes if line.endswith(DIFFERS)]
    if HANDOUT not in changed and course.FILE not in changed:
        return notes
    # The student has not updated, so most of the differences are the instructor's.
    notes = [line for line in notes if not line.endswith(DIFFERS)]
    if sources := [name for name in changed if name.endswith(SOURCES)]:
        notes.append(
            "the tree is from another version of the hand-out. The release's files count in place "
            f"of {len(sources)} given sources, such as {', '.join(sources[: layout.NAMES_SHOWN])}"
        )
    return notes


def grade(
    kit: Kit,
    solution: Solution,
    parts: Sequence[str],
    seed_base: int,
    limits: sandbox.Limits,
    *,
    in_place: bool = False,
    shares_time: bool = False,
    stop: threading.Event | None = None,
) -> Graded:
    """Compiles and grades a solution. Errors: Interrupted after `stop` is set.

    With `shares_time`, the tasks end early enough for a report within the limits.
    """
    names = dict.fromkeys(task.part for task in points.load(kit.release).chosen(parts, ()))
    secret = secrets.token_bytes(32)
    seconds = max(limits.seconds - REPORT_SECONDS, 1) if shares_time else 0
    words = ["-c", inside.PROGRAM, str(seconds), str(seed_base), *names]
    run = sandbox.run_in_place if in_place else sandbox.run
    ran = run(kit, solution.files, words, limits, stop or threading.Event(), secret)
    report = inside.verified(ran.stdout, secret)
    trouble = ran.trouble or (UNSIGNED if report is None and ran.stdout else "")
    if not trouble and entries_of(report or b"") is None:
        cause = inside.cause_in(report) if report else ""
        trouble = f"{OF_MACHINE}: {cause}" if cause else NO_REPORT
    return Graded(
        "" if trouble or not report else report.decode(errors="replace"),
        "\n".join(map(printable, ran.stderr.decode(errors="replace").splitlines())),
        round(ran.processor_seconds, 1),
        trouble,
    )


def feedback(notes: Sequence[str], graded: Graded) -> str:
    """Returns the text for the student."""
    notes = [*flags_of(graded.report.encode()), *notes]
    none = "Not graded" if graded.may_be_of_machine else "No points"
    sections = ["\n".join(notes), graded.text, graded.trouble and f"{none}: {graded.trouble}."]
    return "\n\n".join(filter(None, sections))
