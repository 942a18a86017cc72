"""The results of ./tinykv grade."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field

from . import verdicts
from .points import OpenHole, Part


@dataclass(frozen=True)
class Function:
    """A function that the student writes. It has no `hole` at the open level."""

    name: str
    file: str
    line: int
    last_line: int
    hole: str | None = None
    # Such a function runs before almost every failure, so it says little about this one.
    is_routine: bool = False


@dataclass(frozen=True)
class TaskResult:
    """The result of one task."""

    task: str
    part: str
    title: str
    verdict: str
    points: int
    max_points: int
    sentence: str = ""
    seed: int | None = None  # The seed that failed.
    seeds: int = 0  # The number of seeds that were started.
    seconds: float = 0.0
    failed_after: float | None = None  # The seconds until the first failure, without shrinking.
    peak_memory_mb: float = 0.0
    program: str = ""
    shrunk: bool = True  # Whether the program is as small as possible.
    events: Sequence[str] = ()
    stack: Sequence[str] = ()  # "FILE:LINE  FUNCTION", innermost first.
    printed: str = ""  # The end of the task's output, or the report of a sanitizer.
    advice: Sequence[str] = ()  # Possible causes that the stack does not show.
    replay: str | None = None  # The command that repeats the failure.
    note: str = ""  # Further information from the task.
    remark: str = ""  # A broken promise that costs no points.
    promise: str = ""  # The promise that the failure breaks, with its place.
    draws: bool = False  # Whether the replay command can draw the run with --trace.
    trace: str | None = None  # The page with the drawing.
    progress: str = ""  # A task that is not started says here what passes already.
    prints: str | None = None  # With --prints: all that the code has printed.
    exceeded: bool = False  # Whether one of the limits in limits.py has ended the task.
    example: verdicts.Example | None = None  # A replay needs this to find the failure.
    # Only the failure that the report explains in full has the next two; see replay.py.
    functions: Sequence[Function] = ()  # The student's functions that ran last, newest first.
    is_printed_by_example: bool = False  # Whether `printed` has only the prints of the example.


@dataclass(frozen=True)
class NextStep:
    """The advice with which a report ends, and the task, the chapter and the hole that it names."""

    lines: Sequence[str]
    task: str | None = None
    chapter: str | None = None
    hole: OpenHole | None = None


@dataclass(frozen=True)
class Report:
    """The results of all requested tasks, in the order of the manifest."""

    preset: str
    seed_base: int
    parts: Sequence[Part]
    tasks: Sequence[TaskResult]
    errors: Sequence[str] = ()  # Contradictions between the graders and the manifest.
    # The first compiler errors of each program.
    compiler_output: dict[str, str] = field(default_factory=dict)
    order: Sequence[str] = ()  # The names of the tasks in the order of the book.
    next_step: NextStep | None = None

    @property
    def points(self) -> int:
        """The points that were earned."""
        return sum(task.points for task in self.tasks)

    @property
    def max_points(self) -> int:
        """The points that could be earned."""
        return sum(task.max_points for task in self.tasks)

    @property
    def passed(self) -> bool:
        """Whether all tasks have passed."""
        return not self.errors and all(task.verdict == verdicts.PASSED for task in self.tasks)

    def tasks_of(self, part: Part) -> list[TaskResult]:
        """Returns the results of one part."""
        return [task for task in self.tasks if task.part == part.id]
