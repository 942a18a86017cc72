"""./tinykv grade-class: grades each submission in a sandbox, and remembers the finished ones."""

from __future__ import annotations

import fcntl
import json
import secrets
import tempfile
import threading
from collections.abc import Sequence
from concurrent.futures import as_completed
from dataclasses import asdict, dataclass, replace
from datetime import datetime, time
from pathlib import Path

from ..classroom import autograde, sandbox
from ..classroom import kit as kits
from ..classroom.autograde import Graded, Solution
from ..classroom.kit import Kit
from ..classroom.marks import marks_of, total
from ..console import Failure, UsageError, say, warn
from ..files import write_atomically
from ..flags import Parser, seed, whole_number
from ..grade.report import printable
from ..process import thread_pool
from ..workspace import Workspace, shown
from . import gradebook, submissions
from .gradebook import Row
from .roster import Student

HELP = """\
SUBMISSIONS is a folder with a checkout or a zip file for each student, or a roster: a CSV file with
the columns name and url, and optionally id.

The folder of --out gets grades.csv, index.html, feedback/ID.txt, and the secret first seed in
seed-base.txt. Run the command again to continue after an interruption. It grades only submissions
whose files or graders have changed. Exits 0 if each student has a report, whatever the points."""


@dataclass(frozen=True)
class Round:
    """One grading of a class."""

    kit: Kit
    parts: Sequence[str]
    seed_base: int
    deadline: datetime | None
    limits: sandbox.Limits
    out: Path
    stop: threading.Event

    def grade(self, student: Student) -> Row:
        """Grades a student, and writes the feedback. A bad submission affects only its row."""
        name = gradebook.file_name(student)
        with tempfile.TemporaryDirectory(prefix="tinykv-class-") as folder:
            try:
                fetched = submissions.fetch(student.source, self.deadline, Path(folder))
                solution = autograde.solution_of(self.kit.release, fetched.folder, Path(folder))
            except Exception as error:  # Each library has its own errors for a damaged file.
                why = printable(str(error))
                write_atomically(self.out / "feedback" / f"{name}.txt", f"Not graded: {why}\n")
                return Row(
                    student, gradebook.MISSING, marks_of(self.kit.release, self.parts, b""), [why]
                )
            graded = self._graded(solution, self.out / "results" / f"{name}.json")
        marks = marks_of(self.kit.release, self.parts, graded.report.encode())
        notes = [*fetched.notes, *solution.notes]
        head = "{}: {} of {} points".format(printable(student.name), *total(marks))
        head += f"\ncommit {fetched.version}" if fetched.version else ""
        text = f"{head}\n\n{autograde.feedback(notes, graded)}\n"
        write_atomically(self.out / "feedback" / f"{name}.txt", text)
        status = gradebook.FAILED if graded.trouble else gradebook.GRADED
        notes = [graded.trouble, *notes] if graded.trouble else notes
        return Row(student, status, marks, notes, fetched.version, graded.processor_seconds)

    def _graded(self, solution: Solution, file: Path) -> Graded:
        """Grades a solution, unless `file` has the result for the same inputs."""
        inputs = [self.kit.digest, solution.digest, *self.parts, self.seed_base, str(self.limits)]
        try:
            saved = json.loads(file.read_text(encoding="utf-8"))
            if saved["inputs"] == inputs:
                return Graded(**saved["graded"])
        except (OSError, ValueError, KeyError, TypeError):
            pass  # There is no valid result yet.
        graded = autograde.grade(
            self.kit, solution, self.parts, self.seed_base, self.limits, stop=self.stop
        )
        if not graded.trouble:  # A busy machine may be the cause, so the next run tries again.
            write_atomically(file, json.dumps({"inputs": inputs, "graded": asdict(graded)}))
        return graded


def command(_workspace: Workspace, parser: Parser, words: Sequence[str]) -> int:
    """Runs ./tinykv grade-class with the flags in `words`."""
    parser.epilog = HELP
    flag = parser.add_argument
    flag("source", type=Path, metavar="SUBMISSIONS", help="see below")
    flag(
        "parts", nargs="*", metavar="PART", help="the parts or stages (default: all released ones)"
    )
    flag("--release", type=Path, required=True, metavar="DIR", help="your hand-out repository")
    flag("--out", type=Path, required=True, metavar="DIR", help="the folder for the results")
    flag("--deadline", type=moment, metavar="TIME", help="such as '2027-03-01 23:59+01:00'")
    flag("--seed-base", type=seed, metavar="N", help="the first seed (default: a secret one)")
    for name, low, about in (
        ("--jobs", 1, "submissions at a time (default: 1; each uses all processors)"),
        ("--minutes", 1, "time for one submission (default: 30 and the limits of its tasks)"),
        ("--memory", 2, "GiB of memory for one submission (default: 4)"),
    ):
        flag(name, type=whole_number(name, low, 1024), metavar="N", help=about)
    read = parser.parse(words, is_mixed=True)
    release = Workspace(read.release.resolve())
    if not release.is_handout:
        parser.error(f"--release {read.release} is no hand-out")
    for folder in (read.source, read.release):
        if read.out.resolve().is_relative_to(folder.resolve()):
            parser.error(f"--out must not be inside of {folder}")
    students, others = submissions.students_of(read.source)
    for name in others:
        warn(f"ignored, since it is neither a student's folder nor a zip file: {printable(name)}")
    limits = autograde.limits_for(release, read.parts)
    limits = replace(limits, seconds=read.minutes * 60) if read.minutes else limits
    limits = replace(limits, memory_bytes=read.memory << 30) if read.memory else limits
    sandbox.check()
    for name in ("feedback", "results"):
        (read.out / name).mkdir(parents=True, exist_ok=True)
    with (read.out / "results" / ".lock").open("w") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            raise Failure(f"another ./tinykv grade-class is using {shown(read.out)}") from None
        seed_base = first_seed(read.out / "seed-base.txt", read.seed_base)
        kit = kits.prepare(release, read.parts)
        sandbox.check_kit(kit, limits)
        this = Round(kit, read.parts, seed_base, read.deadline, limits, read.out, threading.Event())
        return run(this, students, read.jobs or 1)


def moment(text: str) -> datetime:
    """Parses a time. A date means the end of that day. The default is the local time zone."""
    try:
        parsed = datetime.fromisoformat(text)
    except ValueError:
        raise UsageError(f"--deadline '{text}' is not like '2027-03-01 23:59+01:00'") from None
    is_date = len(text) <= len("2027-03-01")
    return (datetime.combine(parsed, time.max) if is_date else parsed).astimezone()


def first_seed(file: Path, chosen: int | None) -> int:
    """Returns the chosen seed, or else that of the last run, or else a secret one."""
    if chosen is None and file.exists():
        return seed(file.read_text(encoding="utf-8").strip())
    number = 1_000_000 + secrets.randbelow(10**12) if chosen is None else chosen
    write_atomically(file, f"{number}\n")
    return number


def run(this: Round, students: Sequence[Student], jobs: int) -> int:
    """Grades all students, and writes the gradebook and the page. Returns the exit status."""
    for name in ("grades.csv", "index.html"):
        (this.out / name).unlink(missing_ok=True)  # If the run is interrupted, they would be old.
    if this.deadline:
        say(f"the deadline is {this.deadline:%Y-%m-%d %H:%M:%S %z}")
    say(f"grading {len(students)} submissions …")
    with thread_pool(jobs, this.stop) as pool:
        futures = [pool.submit(this.grade, student) for student in students]
        for done, future in enumerate(as_completed(futures), start=1):
            row = future.result()
            result = "{} of {} points".format(*total(row.marks))
            result = result if row.status == gradebook.GRADED else f"{row.status}: {row.notes[0]}"
            say(f"{done:>4}/{len(students)}  {printable(row.student.name)}: {result}")
    rows = [future.result() for future in futures]
    write_atomically(this.out / "grades.csv", gradebook.as_csv(rows))
    write_atomically(this.out / "index.html", gradebook.as_page(rows))
    graded = sum(row.status == gradebook.GRADED for row in rows)
    say(f"{graded} of {len(rows)} were graded; open {shown(this.out / 'index.html')}")
    return 0 if graded == len(rows) else 1
