"""Runs the tasks of the ladders, and reads their figures (graders/task/cost.h)."""

import json
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from ..grade import points, verdicts
from ..grade.grader import Grader, Options
from ..grade.guard import Guard
from ..grade.points import Manifest
from ..grade.result import Report, TaskResult
from ..workspace import Workspace
from . import ladders
from .ladders import RUNGS, Ladder


@dataclass(frozen=True)
class Measured:
    """The figures of a ladder, or the task that has prevented them."""

    ladder: Ladder
    values: Mapping[str, float] = field(default_factory=dict)
    bounds: Mapping[str, float] = field(default_factory=dict)
    failure: TaskResult | None = None
    is_checked: bool = True  # Whether the solution is known to be correct.

    @property
    def rung(self) -> int | None:
        """The index in RUNGS. Only a correct solution has one."""
        return self.ladder.rung(self.values) if self.values and self.is_checked else None

    def as_json(self) -> dict[str, Any]:
        """Returns the object that docs/book/cost.md describes."""
        figures = {
            one.id: {
                "value": self.values.get(one.id),
                "reference": one.reference,
                "bound": self.bounds.get(one.id),
            }
            for one in self.ladder.figures
        }
        return {
            "rung": None if self.rung is None else RUNGS[self.rung],
            "score": self.ladder.score(self.values) if self.values else None,
            "failed": self.failure.task if self.failure else None,
            "figures": figures,
        }


def measure(
    workspace: Workspace,
    chosen: Sequence[Ladder],
    graded: Report | None,
    guard: Guard | None = None,
    preset: str = Options.preset,
) -> list[Measured]:
    """Measures each ladder whose tasks have passed in `graded`. Without a report, measures all.

    Errors: Failure for an invalid manifest.
    """
    manifest = points.load(workspace)
    failed = [one for one in (graded.tasks if graded else ()) if one.verdict != verdicts.PASSED]
    failures = {ladder.id: [one for one in failed if one.part in ladder.after] for ladder in chosen}
    tasks = tuple(ladder.task for ladder in chosen if not failures[ladder.id])
    grader = Grader(workspace, Options(preset=preset, guard=guard), Manifest(manifest.parts, tasks))
    if not graded:
        grader.prepare([part for part in manifest.parts if part.id in {t.part for t in tasks}])
    flags = "--unchecked" if preset == Options.preset else f"--unchecked --preset {preset}"
    results = {
        one.task: replace(one, replay=f"./tinykv cost {name_of(one)} {flags}", draws=False)
        for one in (grader.run(tasks, "measuring the costs") if tasks else ())
    }
    return [
        Measured(ladder, failure=failures[ladder.id][0])
        if failures[ladder.id]
        else replace(read(ladder, results[ladder.task.id]), is_checked=graded is not None)
        for ladder in chosen
    ]


def name_of(result: TaskResult) -> str:
    """Returns the ladder of a task."""
    return result.task.removeprefix(points.COST_PREFIX)


def read(ladder: Ladder, result: TaskResult) -> Measured:
    """Returns the figures in the note of a task."""
    if result.verdict != verdicts.PASSED:
        return Measured(ladder, failure=result)
    values, bounds = {}, {}
    try:
        sheet = json.loads(result.note)
        for one in ladder.figures:
            cost = sheet[one.id]
            if not cost.get("bound", 0) <= cost["amount"] < 2**64 or cost["units"] < 1:
                raise ValueError(f"{one.id} is out of range")
            values[one.id] = round(cost["amount"] / (cost["units"] * one.scale), 3)
            if "bound" in cost:
                bounds[one.id] = round(cost["bound"] / (cost["units"] * one.scale), 3)
    except (ValueError, KeyError, TypeError, AttributeError, RecursionError) as error:
        sentence = f"It reports impossible figures ({error})."
        return Measured(ladder, failure=replace(result, verdict=verdicts.WRONG, sentence=sentence))
    return Measured(ladder, values, bounds)


def covered(workspace: Workspace, parts: Sequence[str]) -> list[Ladder]:
    """Returns the ladders that need no other parts than these. Errors: Failure."""
    manifest = points.load(workspace)
    tasks = set(manifest.chosen(parts, ()))
    return [one for one in ladders.load(workspace, manifest) if set(one.needs(manifest)) <= tasks]
