"""Grades within a given time, for autograde --minutes.

A service gives no points to a run that exceeds its time. So the tasks share the time: each gets
its part of what is left when it starts. A task that this has cut short runs again if the others
have left more time than it had.
"""

import time
from collections.abc import Sequence
from dataclasses import dataclass, field, replace

from ..grade import points, verdicts
from ..grade.grader import Options, grade
from ..grade.guard import Guard
from ..grade.points import Task
from ..grade.result import Report, TaskResult
from ..process import cores
from ..workspace import Workspace

SECONDS_MIN = 0.1
ROUNDS_MAX = 3


@dataclass(frozen=True)
class Shares(Options):
    """Options that end all tasks in `only` before `end`, a time of the monotonic clock."""

    end: float = 0
    given: dict[str, float] = field(default_factory=dict)  # The limits of the tasks that began.

    def limit_seconds(self, task: Task) -> float:
        """Returns the limit of a task that starts now."""
        share = share_of(self.end, len(self.only) - len(self.given))
        return self.given.setdefault(task.id, min(super().limit_seconds(task), share))


def share_of(end: float, waiting: int) -> float:
    """Returns the time for each of the tasks that have not started."""
    turns = -(-max(waiting, 1) // cores())
    return max((end - time.monotonic()) / turns, SECONDS_MIN)


def grade_in_time(
    workspace: Workspace,
    seconds: float,
    seed_base: int,
    parts: Sequence[str],
    guard: Guard | None = None,
) -> Report:
    """Grades these parts, and prints the progress."""
    end = time.monotonic() + seconds
    tasks = {task.id: task for task in points.load(workspace).chosen(parts, ())}
    results: dict[str, TaskResult] = {}
    given: dict[str, float] = {}
    reports: list[Report] = []
    waiting = list(tasks)
    while waiting and len(reports) < ROUNDS_MAX:
        options = Shares(parts, waiting, seed_base=seed_base, guard=guard, end=end)
        reports.append(grade(workspace, options, quiet=False))
        results |= {result.task: result for result in reports[-1].tasks}
        given |= options.given
        slow = [id_ for id_ in tasks if results[id_].verdict == verdicts.TOO_SLOW]
        slow = [id_ for id_ in slow if not results[id_].exceeded]  # More time would not help.
        cut = [id_ for id_ in slow if given[id_] < tasks[id_].limit_seconds]
        waiting = [id_ for id_ in cut if given[id_] < share_of(end, len(cut))]
    for id_ in cut:
        why = " This service has no more time for it; try it on your machine."
        results[id_] = replace(results[id_], sentence=results[id_].sentence + why)
    # The advice of the first round may name a task that a later round has passed.
    next_step = reports[0].next_step if len(reports) == 1 else None
    return replace(reports[0], tasks=list(results.values()), next_step=next_step)
