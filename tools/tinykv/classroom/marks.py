"""Computes marks from the report of a grading.

A student's code may have written that report. So only its known verdicts count, and the points and
weights come from the release.
"""

import json
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

from .. import course
from ..flags import SEED_MAX
from ..grade import points, verdicts
from ..grade.points import Task
from ..grade.report import printable
from ..workspace import Workspace

SENTENCE_LENGTH_MAX = 1000
FLAG_LENGTH_MAX = 200


@dataclass(frozen=True)
class Mark:
    """The result of one task. `sentence` is one line, which a student's code may have written."""

    task: Task
    weight: float
    verdict: str = verdicts.NOT_RUN
    sentence: str = ""
    seed: int | None = None

    @property
    def max_points(self) -> float:
        """The weighted points of the task."""
        return self.task.points * self.weight

    @property
    def points(self) -> float:
        """The weighted points that were earned."""
        return self.max_points if self.verdict == verdicts.PASSED else 0

    @property
    def has_failed(self) -> bool:
        """Whether the student has begun the task, and it has not passed."""
        return self.verdict not in (verdicts.PASSED, verdicts.NOT_STARTED)

    @property
    def replay(self) -> str:
        """The command that repeats the task."""
        seed = "" if self.seed is None else f" --seed {self.seed}"
        return f"./tinykv grade --only {self.task.id}{seed}"


def entries_of(report: bytes) -> dict[str, dict[str, Any]] | None:
    """Returns the entry of each task in the JSON of ./tinykv grade, or None if it is invalid."""
    try:
        tasks = json.loads(report)["tasks"]
        return {str(one["task"]): {**one, "verdict": str(one["verdict"])} for one in tasks}
    except (ValueError, KeyError, TypeError, RecursionError):
        return None


def flags_of(report: bytes) -> list[str]:
    """Returns the signs of a forgery that a report names, each as one line."""
    try:
        flags = [str(one) for one in json.loads(report)["flags"]]
    except (ValueError, KeyError, TypeError, RecursionError):
        return []
    return [f"flagged: {printable(' '.join(one.split())[:FLAG_LENGTH_MAX])}" for one in flags]


def marks_of(release: Workspace, parts: Sequence[str], report: bytes) -> list[Mark]:
    """Returns the marks of these parts, by default all, even if the report lacks them."""
    entries = entries_of(report) or {}
    weight = course.of(release).weight
    marks = []
    for task in points.load(release).chosen(parts, ()):
        entry = entries.get(task.id, {})
        verdict, seed = entry.get("verdict"), entry.get("seed")
        marks.append(
            Mark(
                task,
                weight(task.part),
                verdict if verdict in verdicts.ALL else verdicts.NOT_RUN,
                printable(" ".join(str(entry.get("sentence", "")).split())[:SENTENCE_LENGTH_MAX]),
                seed if type(seed) is int and 0 <= seed <= SEED_MAX else None,
            )
        )
    return marks


def total(marks: Sequence[Mark]) -> tuple[float, float]:
    """Returns the earned and the possible points."""
    return rounded(sum(one.points for one in marks)), rounded(sum(one.max_points for one in marks))


def rounded(number: float) -> float:
    """Returns a number with at most two decimals. A whole number is printed without any."""
    near = round(float(number), 2)
    return int(near) if near.is_integer() else near
