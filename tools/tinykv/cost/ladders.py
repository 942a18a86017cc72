"""Reads the cost ladders from graders/*/costs.toml, and finds the rung of a solution."""

import math
import tomllib
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ..console import Failure
from ..grade.points import COST_PREFIX, Manifest, Task
from ..text import read_text
from ..workspace import Workspace, shown

FILES = "graders/*/costs.toml"

# Each correct solution stands on the first rung. The others have limits.
RUNGS = ("correct", "fair", "good", "top")


@dataclass(frozen=True)
class Figure:
    """One cost. Lower is better. `rungs` are its limits, from fair to top."""

    id: str
    unit: str
    reference: float
    rungs: Sequence[float]
    scale: int = 1  # The grader counts in units that are this much smaller.


@dataclass(frozen=True)
class Ladder:
    """A workload in the program of `part`. It counts if all tasks of the parts `after` pass."""

    id: str
    title: str
    part: str
    after: Sequence[str]
    seeds: int
    limit_seconds: float
    figures: Sequence[Figure]

    @property
    def task(self) -> Task:
        """The task that measures."""
        name = COST_PREFIX + self.id
        seconds = self.limit_seconds  # A workload has a few long runs.
        return Task(name, self.part, self.title, 0, (), seconds, self.seeds, run_seconds=seconds)

    def needs(self, manifest: Manifest) -> list[Task]:
        """Returns the tasks that must pass. Parts that students get solved have none."""
        return [task for task in manifest.tasks if task.part in self.after]

    def rung(self, values: Mapping[str, float]) -> int:
        """Returns the index of the highest rung whose limits all figures keep."""
        return min(sum(values[one.id] <= limit for limit in one.rungs) for one in self.figures)

    def score(self, values: Mapping[str, float]) -> float:
        """Returns the mean of the figures, each as a multiple of the reference's."""
        shares = [values[one.id] / one.reference for one in self.figures]
        return round(math.fsum(shares) / len(shares), 3)


def load(workspace: Workspace, manifest: Manifest) -> list[Ladder]:
    """Returns the ladders of the parts that count, in their order. Errors: Failure."""
    found: list[Ladder] = []
    for file in workspace.root.glob(FILES):
        try:
            found += map(ladder_of, tomllib.loads(read_text(file))["ladder"])
        except KeyError as error:
            raise Failure(f"{shown(file)}: {error} is missing") from error
        except (ValueError, TypeError) as error:
            raise Failure(f"{shown(file)}: {error}") from error
    return [ladder for part in manifest.parts for ladder in found if ladder.part == part.id]


def ladder_of(table: dict[str, Any]) -> Ladder:
    """Converts a table [[ladder]]. Errors: KeyError, TypeError, ValueError."""
    figures = [Figure(**one) for one in table.pop("figure")]
    for one in figures:
        if len(one.rungs) != len(RUNGS) - 1 or list(one.rungs) != sorted(one.rungs, reverse=True):
            raise ValueError(f"figure {one.id} needs three limits in 'rungs', the highest first")
        if one.reference <= 0 or one.scale <= 0:
            raise ValueError(f"figure {one.id}: 'reference' and 'scale' must be positive")
    return Ladder(**table, figures=figures)
