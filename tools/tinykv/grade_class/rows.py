"""Chooses the version that counts for a student, and explains the mark."""

from __future__ import annotations

import json
from dataclasses import replace

from ..classroom import autograde, certificate
from ..classroom.marks import flags_of, rounded, total
from ..grade import points
from ..grade.report import printable
from . import decisions, gradebook
from .collection import Collected
from .deadlines import Policy, shown_time
from .gradebook import Row
from .grading import Grading

NOT_KEPT = "the files that were graded are not kept, so they cannot be graded again"
DISTURBED = "a grading was killed or has left no report, so the next run repeats it"


def row_of(one: Collected, grading: Grading, policy: Policy) -> Row:
    """Returns the best result after the penalty. REQUIRES: the student is graded."""
    student, end = one.student, one.slots[0].end
    last = one.entry.last_commit
    common = Row(
        student,
        gradebook.MISSING,
        grading.marks(""),
        [one.trouble or NOT_KEPT],
        remarks=one.remarks,
        deadline=student.deadline or policy.deadline,
        hours_late=rounded(max(0, last - end) / 3600) if end and last else None,
    )
    rows = []
    for late_days, version, run in grading.results(one):
        if not run:
            continue
        graded = grading.ledger.run(run).graded
        kept = one.entry.collections.values()
        replaces = [each.replaces for each in kept if version in each.versions and each.replaces]
        remarks = [*one.remarks, *([] if grading.ledger.has_files(version.digest) else [NOT_KEPT])]
        counting = [each for slot in one.slots if (each := one.entry.collections.get(slot.key))]
        dates = [each.doubts.get(version.commit) for each in counting if version in each.versions]
        doubts = [*flags_of(graded.report.encode()), *filter(None, dates[:1])]
        notes = [graded.trouble, *one.entry.notes, *replaces[:1], *version.notes]
        rows.append(
            replace(
                common,
                status=gradebook.FAILED if graded.trouble else gradebook.GRADED,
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
    others = [
        f"commit {row.version[:10]} was graded too, and would give {row.graded_points} points"
        for row in rows
        if row is not best
    ]
    is_disturbed = any(grading.ledger.run(row.run).is_disturbed for row in rows)
    if is_disturbed and best.status == gradebook.GRADED:
        best = replace(best, remarks=[*best.remarks, DISTURBED])
    return replace(best, notes=[*best.notes, *others])


def feedback(row: Row, grading: Grading) -> str:
    """Returns the text for the student. It names no other student."""
    decided = decisions.explanation(row) if row.has_mark else []
    lines = [f"{printable(row.student.name)}: {row.points} of {row.max_points} points", *decided]
    if row.status == gradebook.MISSING:
        return "\n".join([*(lines if row.has_mark else []), f"Not graded: {row.notes[0]}\n"])
    graded = grading.ledger.run(row.run).graded
    earned, possible = total(row.marks)
    lines += [f"commit {row.version}"] if row.version else []
    reported = json.loads(graded.report or "{}").get("max_points", possible)
    if reported != possible or any(mark.weight != 1 for mark in row.marks):
        lines += ["", "The report below has no weights. The mark counts these parts and weights:"]
        for part in grading.parts:
            marks = [mark for mark in row.marks if mark.task.part == part]
            plain = total([replace(mark, weight=1) for mark in marks])
            weighted = f"times {marks[0].weight:g} is" + " {} of {}".format(*total(marks))
            lines.append(f"  part {part}: {plain[0]} of {plain[1]}, {weighted}")
    if row.late_days and row.deadline:
        days = f"{row.late_days} late day{'s' if row.late_days > 1 else ''}"
        lines += ["", f"The deadline was {shown_time(row.deadline)}. This commit uses {days}."]
        lines.append(f"That costs {row.penalty} % of the {earned} points that it has earned.")
    notes = row.notes[1:] if graded.trouble else row.notes
    return "\n".join(lines) + f"\n\n{autograde.feedback(notes, graded)}\n"


def certificate_of(row: Row, grading: Grading, title: str) -> str:
    """Returns the page that certifies a student's result. REQUIRES: the student is graded."""
    run = grading.ledger.run(row.run)
    parts = [
        (part.id, part.title, *total([mark for mark in row.marks if mark.task.part == part.id]))
        for part in points.load(grading.release).parts
        if part.id in grading.parts
    ]
    claims = certificate.Claims(
        name=row.student.name,
        title=title,
        date=shown_time(run.at).split()[0],
        parts=parts,
        mark=f"{row.points} of {row.max_points}",
        commit=row.version,
        digest=row.digest,
        seed=run.seed_base,
        release=run.release,
    )
    return certificate.page_of(claims)
