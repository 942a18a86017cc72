"""Flags passes that honest code cannot have earned, whatever trick has produced them."""

import re
from collections import Counter
from collections.abc import Iterable

from tinykv.classroom import layout
from tinykv.classroom.marks import entries_of
from tinykv.grade import verdicts

from .gradebook import Row
from .grading import Grading
from .identities import listing
from .similarity import bare

# A fast machine and a good solution together stay far below this factor, because most of a task's
# time goes into its simulation.
SPEEDUP_MAX = 30

# Matches a function whose whole body is still that of the hand-out, without comments and spaces.
UNTOUCHED = re.compile(rb'\{YourCodeHere\("([^"]+)"\);\}')


def doubts(row: Row, grading: Grading) -> list[str]:
    """Returns a sentence for each kind of implausible pass."""
    passed = [mark.task for mark in row.marks if mark.verdict == verdicts.PASSED]
    if not passed or not grading.ledger.has_files(row.digest):
        return []
    opened = open_exercises(row, grading)
    found = []
    if tasks := [task for task in passed if opened.intersection(task.holes)]:
        hole = next(hole for hole in tasks[0].holes if hole in opened)
        names = listing([task.id for task in tasks])
        found.append(f"flagged: {names} passed, although {hole} is still open")
    entries = entries_of(grading.ledger.run(row.run).graded.report.encode()) or {}
    for task in passed:
        seconds = entries[task.id].get("seconds")
        if isinstance(seconds, int | float) and seconds * SPEEDUP_MAX < task.usual_seconds:
            usual = f"but our solution takes about {task.usual_seconds:g} s"
            return [*found, f"flagged: {task.id} passed in {seconds:g} s, {usual}"]
    return found


def open_exercises(row: Row, grading: Grading) -> set[str]:
    """Returns the holes and classes of which the student has written no function."""

    def untouched(contents: Iterable[bytes]) -> Counter[bytes]:
        return Counter(id_ for content in contents for id_ in UNTOUCHED.findall(bare(content)))

    release = grading.release
    given = {name: (release.root / name).read_bytes() for name in layout.editable_files(release)}
    now = untouched((given | grading.ledger.files(row.digest)).values())
    return {id_.decode() for id_, count in untouched(given.values()).items() if now[id_] >= count}
