"""Finds the marks that differ from those of the last gradebook, and logs them."""

import time
from collections.abc import Mapping, Sequence
from pathlib import Path

from tinykv.console import say
from tinykv.grade.report import printable

from .deadlines import shown_time
from .gradebook import Row, as_text, csv_text
from .ledger import Ledger
from .roster import KEEP

TITLES = ["time", "id", "name", "old", "new", "reason"]

# The first of these fields of a mark that has changed gives the reason.
REASONS = {
    "override": "the override is removed",
    "deadline": "another deadline",
    "digest": "other files count",
    "run": "graded again",
    "penalty": "another penalty",
    "extras": "another mark or weight in a column",
}


def mark_of(row: Row) -> dict[str, str]:
    """Returns a mark, with all that explains a change of it."""
    points = f"{row.points} of {row.max_points}" if row.has_mark else ""
    deadline = shown_time(row.deadline.timestamp()) if row.deadline else ""
    about = {"deadline": deadline, "digest": row.digest, "run": row.run}
    if row.student.override:
        about["override"] = f"override {row.student.override}: {row.student.reason or 'no reason'}"
    if row.extras:
        about["extras"] = " ".join(f"{one.points}/{one.max_points}" for one in row.extras)
    return {"name": row.student.name, "points": points, "penalty": str(row.penalty), **about}


def reasons_for(old: Mapping[str, str], new: Mapping[str, str]) -> list[str]:
    """Returns those REASONS that can have changed the points."""
    keys = {key for key in REASONS if old.get(key) != new.get(key)}
    if old.get("override", "").startswith(f"override {KEEP}:"):
        keys.discard("override")
    if not keys & {"digest", "penalty"}:
        keys.discard("deadline")
    return [why for key, why in REASONS.items() if key in keys]


def record(rows: Sequence[Row], ledger: Ledger, log: Path) -> None:
    """Prints each mark that has changed, appends it to `log`, and notes the new marks."""
    marks = {row.student.id: mark_of(row) for row in rows}
    changes = []
    for id_, entry in ledger.entries.items():
        old, new = entry.mark, marks.get(id_, {"points": "", "absent": "yes"})
        if "override" in new and old.get("override") != new["override"]:
            before = old.get("points", "")
            changes.append([id_, new["name"], before, new["points"], new["override"]])
        elif old and old["points"] != new["points"]:
            reasons = reasons_for(old, new)
            if "absent" in new:
                reasons = ["not among the submissions; the result is kept"]
            elif "absent" in old:
                reasons = ["among the submissions again"]
            elif "run" not in old:
                reasons = ["it differs from the last grades.csv"]
            reason = [*reasons, "other parts, points or weights"][0]
            if reasons[:1] == [REASONS["digest"]] and REASONS["penalty"] in reasons:
                reason += f", with {REASONS['penalty']}"  # It may decide which files are the best.
            name = new.get("name") or old.get("name", id_)
            changes.append([id_, name, old["points"], new["points"], reason])
        entry.mark = new
    for _, name, before, after, reason in changes:
        how = f"from {before or 'no mark'} to {after or 'no mark'}"
        what, how = ("decided", after or "no mark") if before == after else ("changed", how)
        say(f"{what}: {printable(name)}: {how} ({printable(reason)})")
    if changes:
        table = [[shown_time(time.time()), *map(as_text, change)] for change in changes]
        text = csv_text(table) if log.exists() else "\ufeff" + csv_text([TITLES, *table])
        with log.open("a", encoding="utf-8", newline="") as file:
            file.write(text)
