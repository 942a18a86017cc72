"""./tinykv grade-class: collects each submission, grades it in a sandbox, and keeps both."""

from __future__ import annotations

import argparse
import copy
import fcntl
import secrets
import threading
import time
import unicodedata
from collections.abc import Sequence
from concurrent.futures import as_completed
from dataclasses import replace
from pathlib import Path

from ..classroom import autograde, sandbox
from ..classroom.marks import total
from ..console import Failure, UsageError, did_you_mean, say, warn
from ..cost.ladders import Ladder
from ..cost.measure import covered
from ..files import write_atomically
from ..flags import Parser, seed, whole_number
from ..grade import points
from ..grade.report import printable
from ..process import thread_pool
from ..workspace import Workspace, shown
from . import (
    changes,
    deadlines,
    earlier,
    gradebook,
    leaderboard,
    platforms,
    rows,
    similarity,
    submissions,
)
from .collection import Collected, Collector
from .deadlines import Policy, shown_time
from .gradebook import Row
from .grading import Grading
from .ledger import Entry, Ledger
from .roster import Student

HELP = """\
SUBMISSIONS is a folder with a checkout or an archive for each student, an unpacked download of
Canvas or Moodle, or a roster: a CSV file with the columns name and url, and optionally id, team,
deadline and commit.

The folder of --out gets grades.csv, canvas.csv, moodle.csv, index.html, feedback/ID.txt, the code
of each student, and the secret first seed in seed-base.txt. Run the command again to continue
after an interruption. What was collected and graded after its deadline stays, unless --collect or
--regrade names the student. The command prints each mark that changes; docs/marks.md has the rules.
Exits 0 if each student has a report, whatever the points."""

EVERYONE = "all"


def command(_workspace: Workspace, parser: Parser, words: Sequence[str]) -> int:
    """Runs ./tinykv grade-class with the flags in `words`."""
    read = parse(parser, words)
    release = Workspace(read.release.resolve())
    try:
        deadline = deadlines.parse(read.deadline) if read.deadline is not None else None
    except ValueError as error:
        raise UsageError(f"--deadline {error}") from None
    policy = Policy(deadline, read.late_days or 0, read.late_penalty or 0)
    zone = deadlines.zone_in(read.deadline) if deadline else None
    students, others = submissions.students_of(read.source, zone)
    for name in others:
        warn(f"ignored, since it is neither a student's folder nor an archive: {printable(name)}")
    to_collect = named(students, read.collect, "--collect")
    to_grade = named(students, read.regrade, "--regrade")
    points.load(release).chosen(read.parts, ())
    for name in ("feedback", "results"):
        (read.out / name).mkdir(parents=True, exist_ok=True)
    with (read.out / "results" / ".lock").open("w") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            raise Failure(f"another ./tinykv grade-class is using {shown(read.out)}") from None
        ledger = Ledger(read.out / "results")
        if ledger.is_new:
            earlier.take_over(ledger, release, students, policy)
        parts = parts_of(release, read.parts, policy, ledger)
        ranked = ladders_of(release, parts, read)
        seed_base = first_seed(read.out / "seed-base.txt", read.seed_base)
        announce(policy, students)
        collector = Collector(release, parts, policy, ledger)
        collected = collect(collector, students, to_collect, read.jobs or 1)
        grading = Grading(release, parts, seed_base, limits_of(release, parts, read), ledger)
        grading.asked = to_grade
        table = grade(grading, collected, policy, read.jobs or 1)
        title = read.assignment or f"TinyKV {' '.join(read.parts or parts)}"
        return publish(table, grading, ranked, title, read.out)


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
    flag("--deadline", metavar="TIME", help=f"such as {deadlines.EXAMPLE}")
    flag("--seed-base", type=seed, metavar="N", help="the first seed (default: a secret one)")
    for name, low, high, about in (
        ("--late-days", 0, 60, "commits count for this many days after the deadline"),
        ("--late-penalty", 0, 100, "each begun late day costs this percentage of the points"),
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
    flag("--assignment", metavar="TITLE", help="its title in Canvas (default: TinyKV PART…)")
    flag("--leaderboard", action="store_true", help="rank the class by costs, with pseudonyms")
    read = parser.parse(words, is_mixed=True)
    if not Workspace(read.release).is_handout:
        parser.error(f"--release {read.release} is no hand-out")
    for folder in (read.source, read.release):
        if read.out.resolve().is_relative_to(folder.resolve()):
            parser.error(f"--out must not be inside of {folder}")
    if (read.late_days is None) != (read.late_penalty is None):
        parser.error("--late-days and --late-penalty require each other")
    if read.late_days and not read.deadline:
        parser.error("--late-days requires --deadline")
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
    if chosen is None and file.exists():
        return seed(file.read_text(encoding="utf-8").strip())
    number = 1_000_000 + secrets.randbelow(10**12) if chosen is None else chosen
    write_atomically(file, f"{number}\n")
    return number


def announce(policy: Policy, students: Sequence[Student]) -> None:
    """Prints the deadlines, so that a wrong time zone is noticed."""
    if policy.deadline:
        say(f"the deadline is {shown_time(policy.deadline)}")
    if policy.late_days:
        say(f"each of {policy.late_days} late days costs {policy.percent} % of the earned points")
    for one in (one for one in students if one.deadline or one.commit):
        name, terms = printable(one.name), (one.deadline, one.commit)
        if one.deadline:
            say(f"the deadline of {name} is {shown_time(one.deadline)}")
        for other in (o for o in students if one.is_with(o) and (o.deadline, o.commit) != terms):
            what = "another deadline or commit"
            warn(f"{printable(other.name)} is in the team of {name}, but has {what}")


def entry_of(student: Student, ids: set[str], ledger: Ledger) -> Entry:
    """Returns the entry of a student. One without kept work gets that of the same source."""
    own = ledger.entries.get(student.id, Entry())
    if not own.collections:
        same = [i for i, one in ledger.entries.items() if one.account == student.account != ""]
        renamed = [id_ for id_ in same if id_ not in ids and student.id not in ledger.entries]
        if renamed:
            ledger.entries[student.id] = ledger.entries.pop(renamed[0])
        elif team := [ledger.entries[id_] for id_ in same if ledger.entries[id_].collections]:
            ledger.entries[student.id] = replace(copy.deepcopy(team[0]), mark=own.mark)
    return replace(ledger.entries.get(student.id, Entry()), account=student.account)


def collect(
    collector: Collector, students: Sequence[Student], asked: set[str], jobs: int
) -> list[Collected]:
    """Collects all submissions before any is graded, because grading takes long."""
    ledger, ids = collector.ledger, {one.id for one in students}
    entries = {one: entry_of(one, ids, ledger) for one in students}
    ledger.save()
    say(f"collecting {len(students)} submissions …")
    with thread_pool(jobs, threading.Event()) as pool:
        futures = [pool.submit(collector.collect, s, entries[s], s.id in asked) for s in students]
        for future in as_completed(futures):
            ledger.entries[future.result().student.id] = future.result().entry
            ledger.save()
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
        result = f"{row.points} of {total(row.marks)[1]} points"
        result = result if row.status == gradebook.GRADED else f"{row.status}: {row.notes[0]}"
        say(f"{len(done):>4}/{len(collected)}  {printable(row.student.name)}: {result}")

    grading.grade(collected, jobs, on_done)
    return [done[one.student.id] for one in collected]


def publish(
    table: Sequence[Row], grading: Grading, ranked: Sequence[Ladder], title: str, out: Path
) -> int:
    """Writes all files, and prints what needs attention. Returns the exit status."""
    table = similarity.compare(table, grading, out / "code")
    for row in table:
        for remark in row.remarks:
            warn(f"{printable(row.student.name)}: {remark}")
    if old := sum(grading.ledger.run(r.run).graders != grading.graders for r in table if r.run):
        warn(f"{old} results are from an earlier release; --regrade {EVERYONE} would replace them")
    changes.record(table, grading.ledger, out / "changes.csv")
    places: dict[str, str] = {}
    if ranked:
        reports = [(r, grading.ledger.run(r.run).graded.report if r.run else "") for r in table]
        places = leaderboard.publish(reports, ranked, title, out)
        say(f"{shown(out / leaderboard.PAGE)} names no student, so you can publish it")
    for row in table:
        file = out / "feedback" / f"{gradebook.file_name(row.student)}.txt"
        place = f"\n{places[row.student.id]}\n" if places else ""
        write_atomically(file, rows.feedback(row, grading) + place)
    write_atomically(out / "grades.csv", gradebook.as_csv(table))
    write_atomically(out / "canvas.csv", platforms.for_canvas(table, title))
    write_atomically(out / "moodle.csv", platforms.for_moodle(table))
    write_atomically(out / "index.html", gradebook.as_page(table))
    grading.ledger.save()
    graded = sum(row.status == gradebook.GRADED for row in table)
    say(f"{graded} of {len(table)} were graded; open {shown(out / 'index.html')}")
    return 0 if graded == len(table) else 1
