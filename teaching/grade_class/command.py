"""./tinykv grade-class: collects each submission, grades it in a sandbox, and keeps both."""

import argparse
import contextlib
import fcntl
import secrets
import shutil
import threading
import time
import unicodedata
from collections.abc import Iterator, Sequence
from concurrent.futures import as_completed
from dataclasses import replace
from pathlib import Path

from tinykv import course
from tinykv.classroom import autograde, sandbox
from tinykv.classroom.marks import marks_of, total
from tinykv.console import Failure, UsageError, did_you_mean, say, warn
from tinykv.cost.ladders import Ladder
from tinykv.cost.measure import covered
from tinykv.files import PRIVATE, make_private_folder, present, with_umask, write_atomically
from tinykv.flags import Parser, seed, whole_number
from tinykv.grade import points
from tinykv.grade.report import printable
from tinykv.process import thread_pool
from tinykv.text import read_text
from tinykv.workspace import Workspace, shown

from . import (
    changes,
    deadlines,
    decisions,
    earlier,
    gradebook,
    hand_edits,
    identities,
    leaderboard,
    platforms,
    plausibility,
    rows,
    rules,
    similarity,
    submissions,
)
from .collection import Collected, Collector
from .deadlines import Policy, shown_time
from .gradebook import Row
from .grading import Grading
from .ledger import Ledger
from .roster import Student

HELP = """\
SUBMISSIONS is a folder with a checkout or an archive for each student, an unpacked download of
Canvas or Moodle, or a roster: a CSV file with the columns name and url, and optionally id, team,
deadline, commit, override and reason.

The folder of --out gets grades.csv, canvas.csv, moodle.csv, index.html, feedback/ID.txt, the code
of each student, and the secret first seed in seed-base.txt. Only your account can read it. Run
the command again to continue after an interruption. What was collected and graded after its
deadline stays, unless --collect or --regrade names the student. The command prints each mark that
changes; docs/teach/marks.md has the rules.
The folder remembers the parts and the flags that decide marks; the value none takes back
--deadline, --column and --roster. Exits 0 if each student has a report, whatever the points."""

EVERYONE = "all"

Inputs = tuple[Policy, list[Student], list[str]]


def command(workspace: Workspace, parser: Parser, words: Sequence[str]) -> int:
    """Runs ./tinykv grade-class with the flags in `words`."""
    read = parse(parser, words)
    release = Workspace(read.release.resolve())
    # A mistake in the first command must leave no folder behind.
    inputs = None if (read.out / "results" / "ledger").exists() else inputs_of(read, release)
    with reserved(read.out):
        ledger = Ledger(read.out / "results")
        return run(read, workspace, release, ledger, inputs if ledger.is_new else None)


@contextlib.contextmanager
def reserved(out: Path) -> Iterator[None]:
    """Keeps other accounts and other commands out of the folder of --out. Errors: Failure."""
    for folder in (out, out / "feedback", out / "results"):
        make_private_folder(folder)
    with with_umask(PRIVATE), (out / "results" / ".lock").open("w") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            raise Failure(f"another ./tinykv grade-class is using {shown(out)}") from None
        yield


def inputs_of(read: argparse.Namespace, release: Workspace) -> Inputs:
    """Returns the policy, the students and the ignored files. Errors: UsageError, Failure."""
    policy = rules.policy_of(read)
    zone = deadlines.zone_in(read.deadline) if policy.deadline else None
    students, others = submissions.students_of(read.source, zone)
    if read.roster not in (None, rules.NONE):
        if Path(read.roster).resolve() == (read.out / "grades.csv").resolve():
            raise UsageError("each run writes grades.csv anew; give --roster a copy of it")
        students = submissions.with_decisions(students, Path(read.roster))
    named(students, read.collect, "--collect")
    named(students, read.regrade, "--regrade")
    if solved := [part for part in read.parts if part.startswith(course.of(release).solved)]:
        remedy = "for its marks, check out the earlier release in which it was open"
        raise UsageError(f"part {solved[0]} is solved in this release; {remedy}")
    possible = total(marks_of(release, read.parts, b""))[1]
    decisions.check(students, rules.columns_of(read.column), possible)
    return policy, students, others


def run(
    read: argparse.Namespace,
    ours: Workspace,
    release: Workspace,
    ledger: Ledger,
    inputs: Inputs | None,
) -> int:
    """Collects, grades and publishes. Reads the inputs if they are None. Returns the status."""
    had_rules = bool(ledger.rules)
    rules.complete(read, ledger)
    policy, students, others = inputs or inputs_of(read, release)
    if not had_rules:
        rules.check_earlier(read, ledger, students)
    for name in others:
        warn(f"ignored, since it is neither a student's folder nor an archive: {printable(name)}")
    if ledger.is_new:
        earlier.take_over(ledger, release, students, policy)
    parts = parts_of(release, read.parts, policy, ledger)
    ranked = ladders_of(release, parts, read)
    seed_base = first_seed(read.out / "seed-base.txt", read.seed_base)
    announce(policy, students)
    collector, jobs = Collector(release, parts, policy, ledger), read.jobs or 1
    collected = collect(collector, students, named(students, read.collect, "--collect"), jobs)
    grading = Grading(release, parts, seed_base, limits_of(release, parts, read), ledger)
    grading.asked = named(students, read.regrade, "--regrade")
    table = grade(grading, collected, policy, jobs)
    hand_edits.keep(read.out, ledger)
    try:
        table = decided(similarity.compare(table, grading, ours, read.out / "code"), grading, read)
        status = publish(table, grading, ranked, read)
    finally:
        ledger.written = hand_edits.digests(read.out)
        ledger.save()
    decisions.report_open(table)
    return status


def parse(parser: Parser, words: Sequence[str]) -> argparse.Namespace:
    """Returns the flags. Errors: UsageError."""
    parser.epilog = HELP
    flag = parser.add_argument
    flag("source", type=Path, metavar="SUBMISSIONS", help="see below")
    flag(
        "parts", nargs="*", metavar="PART", help="the parts or stages (default: all released ones)"
    )
    flag("--release", type=Path, required=True, metavar="DIR", help="your hand-out repository")
    flag("--out", type=Path, required=True, metavar="DIR", help="the folder for the results")
    flag("--deadline", metavar="TIME", help=f"such as {deadlines.EXAMPLE}, or {rules.NONE}")
    flag("--seed-base", type=seed, metavar="N", help="the first seed (default: a secret one)")
    for name, low, high, about in (
        ("--late-days", 0, 60, "commits count for this many days after the deadline"),
        ("--late-penalty", 0, 100, "each begun late day costs this percentage of the points"),
        ("--certificates", 0, 100, "write one for each mark of at least this percentage; 0: none"),
        ("--jobs", 1, 1024, "submissions at a time (default: 1; each uses several processors)"),
        ("--minutes", 1, 1024, "time for one submission (default: 30 and the limits of its tasks)"),
        ("--memory", 2, 1024, "GiB of memory for one submission (default: 4)"),
    ):
        flag(name, type=whole_number(name, low, high), metavar="N", help=about)
    for name, about in (
        ("--collect", "replace the kept work of this student by the present one"),
        ("--regrade", "grade the kept work of this student with the present release and limits"),
    ):
        about += f"; an id, a name or '{EVERYONE}'; may be repeated"
        flag(name, action="append", default=[], metavar="STUDENT", help=about)
    about = "count a column of the roster: checkoff:3=20 gives 20 points for the best mark, 3"
    flag("--column", action="append", default=[], metavar="TITLE:BEST=POINTS", help=about)
    about = "for a folder of submissions: a CSV file with the overrides and further columns"
    flag("--roster", metavar="FILE", help=about)
    flag("--assignment", metavar="TITLE", help="its title in Canvas (default: TinyKV PART…)")
    flag("--leaderboard", action="store_true", help="rank the class by costs, with pseudonyms")
    read = parser.parse(words, is_mixed=True)
    if not Workspace(read.release).is_handout:
        parser.error(f"--release {read.release} is no hand-out")
    for folder in (read.source, read.release):
        if read.out.resolve().is_relative_to(folder.resolve()):
            parser.error(f"--out must not be inside of {folder}")
    return read


def named(students: Sequence[Student], words: Sequence[str], flag: str) -> set[str]:
    """Returns the ids of the students that a flag names, with their teams. Errors: UsageError."""
    chosen: list[Student] = []
    for word in (unicodedata.normalize("NFC", word) for word in words):
        found = [one for one in students if one.id == word]
        found = found or [one for one in students if one.name == word]
        if len(found) > 1:
            raise UsageError(f"{flag} '{word}': several students have this name; use the id")
        if not found and word != EVERYONE:
            guess = did_you_mean(word, [text for one in students for text in (one.id, one.name)])
            raise UsageError(f"{flag} '{word}': no such student{printable(guess)}")
        chosen += found or students
    return {one.id for one in students if any(map(one.is_with, chosen))}


def parts_of(release: Workspace, words: Sequence[str], policy: Policy, ledger: Ledger) -> list[str]:
    """Returns the parts that count. A later release adds none to the marks of a deadline."""
    manifest = points.load(release)
    parts = list(dict.fromkeys(task.part for task in manifest.chosen(words, ())))
    if not words:
        if policy.deadline and ledger.all_parts not in ([], parts):
            parts = list(dict.fromkeys(task.part for task in manifest.chosen(ledger.all_parts, ())))
            say(f"the parts are still {' '.join(parts)}; name others to change that")
        ledger.all_parts = parts
    return parts


def ladders_of(release: Workspace, parts: Sequence[str], read: argparse.Namespace) -> list[Ladder]:
    """Returns the ladders of the leaderboard. One that exists is kept up to date."""
    if not read.leaderboard and not (read.out / leaderboard.PAGE).exists():
        return []
    if not (found := covered(release, parts)) and read.leaderboard:
        needs = [f"{one.id} needs {' '.join(one.after)}" for one in covered(release, ())]
        there = ", ".join(needs) or "this release has none"
        raise UsageError(f"--leaderboard: the parts {' '.join(parts)} complete no ladder; {there}")
    return found


def limits_of(release: Workspace, parts: Sequence[str], read: argparse.Namespace) -> sandbox.Limits:
    """Returns the limits of one submission."""
    limits = autograde.limits_for(release, parts)
    limits = replace(limits, seconds=read.minutes * 60) if read.minutes else limits
    return replace(limits, memory_bytes=read.memory << 30) if read.memory else limits


def first_seed(file: Path, chosen: int | None) -> int:
    """Returns the chosen seed, or else that of the last run, or else a secret one."""
    if chosen is None and present(file):
        return seed(read_text(file).strip())
    number = 1_000_000 + secrets.randbelow(10**12) if chosen is None else chosen
    write_atomically(file, f"{number}\n")
    return number


def announce(policy: Policy, students: Sequence[Student]) -> None:
    """Prints the deadlines, so that a wrong time zone is noticed."""
    if policy.deadline:
        say(f"the deadline is {shown_time(policy.deadline)}")
    if policy.late_days:
        say(f"each of {policy.late_days} late days costs {policy.percent} % of the earned points")
    terms = {one: one.commit or policy.deadline_for(one.deadline) for one in students}
    for one in (one for one in students if one.deadline or one.commit):
        name = printable(one.name)
        if one.commit:
            say(f"commit {one.commit[:10]} counts for {name}, whatever its time is")
        elif not policy.deadline:
            warn(f"the deadline of {name} is ignored, because the class has none; see --deadline")
        elif one.deadline and one.deadline.timestamp() < policy.deadline.timestamp():
            warn(f"the extension of {name} is ignored, because the class's deadline is later")
        elif one.deadline:
            say(f"the deadline of {name} is {shown_time(one.deadline)}")
        for other in (o for o in students if one.is_with(o) and terms[o] != terms[one]):
            how = "is in the team" if other.team == one.team != "" else "has the repository"
            warn(f"{printable(other.name)} {how} of {name}, but has another deadline or commit")


def collect(
    collector: Collector, students: Sequence[Student], asked: set[str], jobs: int
) -> list[Collected]:
    """Collects all submissions before any is graded, because grading takes long."""
    ledger, began = collector.ledger, time.time()
    entries = identities.entries_of(students, ledger)
    ledger.save()
    say(f"collecting {len(students)} submissions …")
    with thread_pool(jobs, threading.Event()) as pool:
        futures = [pool.submit(collector.collect, s, entries[s], s.id in asked) for s in students]
        for future in as_completed(futures):
            ledger.entries[future.result().student.id] = future.result().entry
            ledger.save()
    ledger.collected_at = began
    collected = [future.result() for future in futures]
    end = max(one.slots[-1].end or 0 for one in collected)
    if end > time.time():
        warn(f"work counts until {shown_time(end)}, so run the command again after that")
    return collected


def grade(grading: Grading, collected: Sequence[Collected], policy: Policy, jobs: int) -> list[Row]:
    """Grades all students, and prints each result."""
    say(f"grading {len(collected)} submissions …")
    done: dict[str, Row] = {}

    def on_done(one: Collected) -> None:
        row = done[one.student.id] = rows.row_of(one, grading, policy)
        result = f"{row.graded_points} of {total(row.marks)[1]} points"
        result += "" if row.override is None else " before the override"
        result = result if row.status == gradebook.GRADED else f"{row.status}: {row.notes[0]}"
        say(f"{len(done):>4}/{len(collected)}  {printable(row.student.name)}: {result}")

    grading.grade(collected, jobs, on_done)
    return [done[one.student.id] for one in collected]


def decided(table: Sequence[Row], grading: Grading, read: argparse.Namespace) -> list[Row]:
    """Returns the rows with all doubts, and with what people have decided."""
    shared = identities.shared([row.student for row in table])
    columns = rules.columns_of(read.column)
    found = []
    for row in table:
        doubts = [*row.doubts, *plausibility.doubts(row, grading), *shared[row.student.id]]
        entry = grading.ledger.entries[row.student.id]
        found.append(decisions.applied(replace(row, doubts=doubts), columns, entry))
    return found


def certify(table: Sequence[Row], grading: Grading, title: str, percent: int, folder: Path) -> None:
    """Writes `folder` anew, with a certificate for each decided mark that reaches `percent`."""
    shutil.rmtree(folder, ignore_errors=True)
    if not percent:
        return
    folder.mkdir()
    marked = [row for row in table if row.is_exported and row.status == gradebook.GRADED]
    good = [row for row in marked if round(row.points * 100 - percent * row.max_points, 6) >= 0]
    for row in (row for row in good if not row.is_undecided):
        page = rows.certificate_of(row, grading, title)
        write_atomically(folder / f"{gradebook.file_name(row.student)}.html", page)
    waiting = sum(row.is_undecided for row in good)
    held = f"; {waiting} more wait for your decision" if waiting else ""
    say(f"certificates in {shown(folder)}: {len(good) - waiting}{held}")


def publish(
    table: Sequence[Row], grading: Grading, ranked: Sequence[Ladder], read: argparse.Namespace
) -> int:
    """Writes all files, and prints what needs attention. Returns the exit status."""
    out, title = read.out, read.assignment or f"TinyKV {' '.join(read.parts or grading.parts)}"
    for row in table:
        for remark in (*row.doubts, *row.remarks) if row.is_undecided else row.remarks:
            warn(f"{printable(row.student.name)}: {remark}")
    runs = [grading.ledger.run(row.run) for row in table if row.run]
    if old := [run.release for run in runs if run.graders != grading.graders]:
        which = "another" if any(map(grading.is_later, set(old))) else "an earlier"
        remedy = f"--regrade {EVERYONE} would replace them"
        warn(f"{len(old)} results are from {which} release; {remedy}")
    changes.record(table, grading.ledger, out / "changes.csv")
    places: dict[str, str] = {}
    if ranked:
        reports = [(r, grading.ledger.run(r.run).graded.report if r.run else "") for r in table]
        places = leaderboard.publish(reports, ranked, title, out)
        say(f"{shown(out / leaderboard.PAGE)} names no student, so you can publish it")
    known = {gradebook.file_name(Student(id_, "", "")) for id_ in grading.ledger.entries}
    for file in out.glob("feedback/*.txt"):  # The feedback of a changed id would be out of date.
        if file.stem not in known and f"feedback/{file.name}" in grading.ledger.written:
            file.unlink()
    for row in table:
        file = out / "feedback" / f"{gradebook.file_name(row.student)}.txt"
        place = f"\n{places[row.student.id]}\n" if places else ""
        write_atomically(file, rows.feedback(row, grading) + place)
    write_atomically(out / "grades.csv", gradebook.as_csv(table))
    write_atomically(out / "canvas.csv", platforms.for_canvas(table, title))
    write_atomically(out / "moodle.csv", platforms.for_moodle(table))
    page = gradebook.as_page(table, course.of(grading.release), title, time.time())
    write_atomically(out / "index.html", page)
    certify(table, grading, title, read.certificates or 0, out / "certificates")
    graded = sum(row.status == gradebook.GRADED for row in table)
    say(f"{graded} of {len(table)} were graded; open {shown(out / 'index.html')}")
    return 0 if graded == len(table) else 1
