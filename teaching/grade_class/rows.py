"""Chooses the version that counts for a student, and explains the mark."""

import json
from dataclasses import replace

from tinykv import course
from tinykv.classroom import certificate
from tinykv.classroom.autograde import UNSIGNED, Graded
from tinykv.classroom.marks import flags_of, rounded, total
from tinykv.grade import points
from tinykv.grade.report import printable

from . import decisions, gradebook
from .collection import Collected
from .deadlines import Policy, shown_time
from .gradebook import Row
from .grading import Grading

NOT_KEPT = "the files that were graded are not kept, so they cannot be graded again"
DISTURBED = "a grading was killed or has left no report, so the next run repeats it"


def row_of(one: Collected, grading: Grading, policy: Policy) -> Row:
    """Returns the best result after the penalty. REQUIRES: the student is graded."""
    student, end = one.student, one.slots[0].due
    last = one.entry.last_commit
    common = Row(
        student,
        gradebook.MISSING,
        grading.marks(""),
        [one.trouble or NOT_KEPT],
        remarks=one.remarks,
        deadline=policy.deadline_for(student.deadline),
        hours_late=rounded(max(0, last - end) / 3600) if end and last else None,
    )
    rows = []
    for late_days, version, run in grading.results(one):
        if not run:
            continue
        graded, is_killed = grading.ledger.run(run).graded, grading.ledger.run(run).is_killed
        kept = one.collections_with(version, late_days)
        replaces = [each.replaces for each in kept if each.replaces]
        remarks = [*one.remarks, *([] if grading.ledger.has_files(version.digest) else [NOT_KEPT])]
        due = next(slot.due for slot in one.slots if slot.late_days == late_days)
        dates = [each.doubt(version.commit, due) for each in kept]
        doubts = [*flags_in(graded), *(dates[:1] if all(dates) else [])]
        trouble = DISTURBED if is_killed else trouble_in(graded)
        notes = [trouble, *one.notes_on(version), *replaces[:1], *version.notes]
        rows.append(
            replace(
                common,
                status=gradebook.FAILED if trouble else gradebook.GRADED,
                may_be_of_machine=is_killed or graded.may_be_of_machine,
                marks=grading.marks(run),
                notes=list(filter(None, notes)),
                version=version.commit,
                processor_seconds=graded.processor_seconds,
                remarks=remarks,
                doubts=doubts,
                late_days=late_days,
                penalty=policy.penalty(late_days),
                digest=version.digest,
                run=run,
            )
        )
    if not rows:
        return common
    best = max(rows, key=lambda row: (row.graded_points, row.status == gradebook.GRADED))
    # A version that the machine has kept from its points may be better than all others.
    best = next((row for row in rows if row.may_be_of_machine and could_win(row, best)), best)
    others = [
        f"{f'commit {row.version[:10]}' if row.version else 'another upload'} was graded too, "
        f"and would give {row.graded_points} points for the code"
        for row in rows
        if row is not best
    ]
    is_disturbed = any(grading.ledger.run(row.run).is_disturbed for row in rows)
    if is_disturbed and best.status == gradebook.GRADED:
        best = replace(best, remarks=[*best.remarks, DISTURBED])
    return replace(best, notes=[*best.notes, *others])


def could_win(row: Row, best: Row) -> bool:
    """Returns whether a version would beat the best one if it passed all tasks."""
    return total(row.marks)[1] * (100 - row.penalty) > best.graded_points * 100


def flags_in(graded: Graded) -> list[str]:
    """Returns the signs of a forgery in a grading."""
    return [UNSIGNED] if graded.trouble == UNSIGNED else flags_of(graded.report.encode())


def trouble_in(graded: Graded) -> str:
    """Returns why a grading has no report, in words that stay true if a flag is withdrawn."""
    return "the graders have left no valid report" if graded.trouble == UNSIGNED else graded.trouble


def feedback(row: Row, grading: Grading) -> str:
    """Returns the text for the student. It names no other student."""
    decided = decisions.explanation(row) if row.has_mark else []
    lines = [f"{printable(row.student.name)}: {row.points} of {row.max_points} points", *decided]
    if row.status == gradebook.MISSING:
        return "\n".join([*(lines if row.has_mark else []), f"Not graded: {row.notes[0]}\n"])
    graded = grading.ledger.run(row.run).graded
    if not row.has_mark:
        return "\n\n".join(filter(None, [f"Not graded: {row.notes[0]}", graded.text])) + "\n"
    earned, possible = total(row.marks)
    lines += [f"commit {row.version}"] if row.version else []
    report = json.loads(graded.report or "{}")
    reported = report.get("points", earned), report.get("max_points", possible)
    if reported != (earned, possible) or any(mark.weight != 1 for mark in row.marks):
        which = "The mark" if row.override is None else "The computed mark"
        lines += ["", f"The report below has no weights. {which} counts these parts and weights:"]
        for part in grading.parts:
            marks = [mark for mark in row.marks if mark.task.part == part]
            plain = total([replace(mark, weight=1) for mark in marks])
            weighted = f"times {marks[0].weight:g} is" + " {} of {}".format(*total(marks))
            lines.append(f"  part {part}: {plain[0]} of {plain[1]}, {weighted}")
    if row.late_days and row.deadline:
        days = f"{row.late_days} late day{'s' if row.late_days > 1 else ''}"
        lines += ["", f"The deadline was {shown_time(row.deadline)}. This commit uses {days}."]
        lines.append(f"That costs {row.penalty} % of the {earned} points that it has earned.")
    # After a decision, only its reason speaks to the student.
    notes = [] if row.student.override else flags_in(graded)
    notes += row.notes[1:] if graded.trouble else row.notes
    none = "No points from the graders" if row.points else "No points"
    ending = graded.trouble and f"{none}: {trouble_in(graded)}."
    sections = ["\n".join(lines), "\n".join(notes), graded.text, ending]
    return "\n\n".join(filter(None, sections)) + "\n"


def summands(row: Row) -> str:
    """Returns how a computed mark follows from the points of the graders, if it differs."""
    earned = total(row.marks)[0]
    lost = rounded(earned - row.graded_points)
    steps = [f"minus {lost} for late days"] if lost else []
    steps += [f"plus {one.points} for {one.title}" for one in row.extras]
    is_needed = steps and row.override is None
    return f" ({earned} from the graders, {', '.join(steps)})" if is_needed else ""


def certificate_of(row: Row, grading: Grading, title: str) -> str:
    """Returns the page that certifies a student's result. REQUIRES: the student is graded."""
    run, given = grading.ledger.run(row.run), course.of(grading.release)
    parts = [
        (part.id, part.title, *total([mark for mark in row.marks if mark.task.part == part.id]))
        for part in points.load(grading.release).parts
        if part.id in grading.parts
    ]
    claims = certificate.Claims(
        name=row.student.name,
        title=title,
        date=shown_time(run.at).split()[0],
        parts=parts if row.override is None else [],
        mark=f"{row.points} of {row.max_points}{summands(row)}",
        commit=row.version,
        digest=row.digest,
        seed=run.seed_base,
        release=run.release,
        course=given.name,
        institution=given.institution,
        instructor=given.instructor,
    )
    return certificate.page_of(claims)
