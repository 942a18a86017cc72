"""Chooses the one next step with which a report ends.

A compiler error comes first, then the first failure, then the first open hole, and then whatever
follows the graded tasks. "First" always means the order of the book.
"""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace

from ..workspace import Workspace
from . import causes, points, progress, traps, verdicts
from .book import Order
from .playable import SEED_TASKS, TASKS
from .points import Manifest, Task
from .report import error_place
from .result import NextStep, Report, TaskResult

# The playground can show the steps of a failure with these verdicts. It would hang in a loop.
WITH_STEPS = (verdicts.WRONG, verdicts.STUCK, verdicts.CRASHED)
FILES_SHOWN_MAX = 3


def advised(
    workspace: Workspace,
    manifest: Manifest,
    report: Report,
    passed: Mapping[str, bool],
    explain: Callable[[TaskResult], TaskResult] = lambda failure: failure,
) -> Report:
    """Returns the report with the order of the book and with its next step.

    `passed` says whether each task has passed when it was last graded with all its seeds.
    `explain` adds details to the first failure.
    """
    if not workspace.is_handout and report.passed:
        return report
    order = Order(workspace, manifest)
    report = replace(report, order=[task.id for task in order.tasks(manifest.tasks)])
    if groups := causes.groups(report):
        first = groups[0][0]
        tasks = [explain(one) if one is first else one for one in report.tasks]
        report = replace(report, tasks=tasks)
    adviser = Adviser(workspace, manifest, order, report)
    return replace(report, next_step=adviser.step(passed))


class Adviser:
    """Knows the verdicts of one grading, and the holes that are still open."""

    def __init__(
        self, workspace: Workspace, manifest: Manifest, order: Order, report: Report
    ) -> None:
        self._workspace = workspace
        self._order = order
        self._report = report
        self._tasks = {task.id: task for task in order.tasks(manifest.tasks)}
        self._open = points.open_holes(workspace)
        self._preset = "" if report.preset == "release" else f" --preset {report.preset}"

    def step(self, passed: Mapping[str, bool]) -> NextStep | None:
        """Returns the next step, or None if there is no advice to give."""
        if output := next(iter(self._report.compiler_output.values()), None):
            place = error_place(output)
            what = f"the compiler error at {place}" if place else "the error of the build"
            return NextStep([f"Next step: repair {what}"])
        if groups := causes.groups(self._report):
            return self._repair(groups[0])
        waiting = {one.task for one in self._report.tasks if one.verdict == verdicts.NOT_STARTED}
        if waiting:
            tasks = [task for task in self._tasks.values() if task.id in waiting]
            return self._fill(tasks, passed) or self._find_hole(tasks[0])
        return self._go_on(passed) if self._workspace.is_handout else None

    def _repair(self, group: Sequence[TaskResult]) -> NextStep:
        """Leads to the first of the failures that have one message."""
        result = group[0]
        if result.verdict == verdicts.NOT_RUN:
            return NextStep([f"Next step: find out why {result.task} was not run; see above"])
        task = self._tasks[result.task]
        # The run has reached no open hole, so the newest code that it may have run is in the last
        # hole that is filled. A task for a whole system has a chapter of its own.
        filled = [hole for hole in self._order.holes([task]) if hole not in self._open]
        newest = filled[-1] if filled and not task.after else None
        chapter = self._chapter_of_functions(task, result)
        chapter = chapter or points.chapter_of(self._workspace, task, newest)
        lines = [next_task(task, chapter), "Repair its failure, which is shown above."]
        if changed := progress.changed_since_pass(self._workspace, task.id):
            more = len(changed) - FILES_SHOWN_MAX
            lines[-1] += " It has passed before, and since then you have changed:"
            lines += [f"  {name}" for name in changed[:FILES_SHOWN_MAX]]
            lines += [f"  and {more} more"] if more > 0 else []
        elif result.functions:
            lines[-1] += " Look first at your functions that ran last."
        elif chapter and newest:
            lines[-1] += " Look first at your code for this chapter."
        lines.append(self._look_at(group))
        return NextStep(lines, task.id, chapter)

    def _chapter_of_functions(self, task: Task, result: TaskResult) -> str | None:
        """Returns the chapter of the newest named function, if possible not a routine one."""
        functions = sorted(result.functions, key=lambda one: one.is_routine)
        hole = next((one.hole for one in functions if one.hole), None)
        return points.chapter_of(self._workspace, task, hole) if hole else None

    def _look_at(self, group: Sequence[TaskResult]) -> str:
        """Returns a line with the command that shows a failure best."""
        first = group[0]
        has_playground = (self._workspace.root / "graders/raft/play").is_dir()
        for one in group if has_playground else ():
            if one.task in TASKS and one.verdict in WITH_STEPS and not one.exceeded:
                has_seed = one.task in SEED_TASKS and one.seed is not None
                seed = f" --seed {one.seed}" if has_seed else ""
                return f"See it step by step: ./tinykv play {one.task}{seed}{self._preset}"
        is_unclear = causes.is_unexplained_crash(first) and traps.EMPTY_CALLBACK not in first.advice
        if is_unclear and self._report.preset in ("release", "debug"):
            again = (first.replay or "").removesuffix(self._preset)
            return f"Let the sanitizers look for the cause: {again} --preset asan"
        if first.draws and not first.trace:
            return f"See it as a drawing: {first.replay} --trace"
        return f"Repeat it: {first.replay}"

    def _fill(self, tasks: Sequence[Task], passed: Mapping[str, bool]) -> NextStep | None:
        """Leads to the first open hole that these tasks need, if there is one."""
        holes = [self._open[hole] for hole in self._order.holes(tasks) if hole in self._open]
        if not holes:
            return None
        hole = holes[0]
        task = next(task for task in tasks if hole.id in task.holes)
        chapter = points.chapter_of(self._workspace, task, hole.id)
        needed = self._order.holes(self._tasks.values())
        has_begun = any(passed.values()) or any(one not in self._open for one in needed)
        verb = "Continue" if has_begun else "Begin"
        line = f"{verb} with the hole {hole.id}: {hole.file}:{hole.line}"
        return NextStep([next_task(task, chapter), line], task.id, chapter, hole)

    def _is_waiting(self, task: Task) -> bool:
        """Returns whether a task needs a hole that is open."""
        return not self._open.keys().isdisjoint(task.holes)

    def _find_hole(self, task: Task) -> NextStep:
        """Leads to a task that has reached a hole which the sources do not seem to have."""
        sentence = next(one.sentence for one in self._report.tasks if one.task == task.id)
        chapter = points.chapter_of(self._workspace, task, None)
        lines = [next_task(task, chapter), f"It has stopped because {sentence}."]
        return NextStep(lines, task.id, chapter)

    def _go_on(self, passed: Mapping[str, bool]) -> NextStep:
        """Leads to the rest of the graded parts, or else to the next part that is not complete."""
        graded = [part.id for part in self._report.parts]
        left = [task for task in self._tasks.values() if not passed.get(task.id)]
        if not left:
            return NextStep(["Next step: commit your work. Every task of your tree has passed."])
        rest = [task for task in left if task.part in graded]
        later = [task for task in left if task.part > max(graded, default="")]
        task = (rest or later or left)[0]
        repeated = [one for one in rest if one.id in {result.task for result in self._report.tasks}]
        if repeated:
            step = self._grade(repeated[0], "Run all its seeds", f"--only {repeated[0].id}")
        else:
            of_part = [one for one in left if one.part == task.part and self._is_waiting(task)]
            why = "It needs no more code, so grade its part"
            step = self._fill(of_part, passed) or self._grade(task, why, task.part)
        if rest or not graded:
            return step
        return replace(step, lines=[self._summary(graded[-1]), *step.lines])

    def _summary(self, part: str) -> str:
        """Returns a line about a part whose tasks have all passed, now or with earlier code."""
        seeds = {result.task: result.seeds for result in self._report.tasks}
        tasks = [task for task in self._tasks.values() if task.part == part]
        if all(task.id in seeds and seeds[task.id] >= (task.seeds or 0) for task in tasks):
            return f"Part {part} is complete."
        again = f"./tinykv grade {part}{self._preset}"
        return f"The rest of part {part} has passed earlier. To check it again: {again}"

    def _grade(self, task: Task, what: str, words: str) -> NextStep:
        """Leads to a task whose holes are filled, but which has not passed yet."""
        chapter = points.chapter_of(self._workspace, task, None)
        if not task.after and (chapter is None or chapter.endswith("/index.md")):
            newest = next(reversed(self._order.holes([task])), None)
            chapter = points.chapter_of(self._workspace, task, newest)
        lines = [next_task(task, chapter), f"{what}: ./tinykv grade {words}{self._preset}"]
        return NextStep(lines, task.id, chapter)


def next_task(task: Task, chapter: str | None) -> str:
    """Returns the line that names a task and the chapter to read now."""
    return f"Next task: {task.id}, in {chapter}" if chapter else f"Next task: {task.id}"
