"""Builds the graders, runs each task in its own process, and counts the points.

A task earns points only if its process reports a complete pass and exits normally.
"""

from __future__ import annotations

import contextlib
import io
import threading
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from .. import build
from ..console import Failure, Step, UsageError, did_you_mean
from ..gtest_report import MARKS, excerpt
from ..process import cores, thread_pool
from ..workspace import Workspace
from . import points, progress, stack, task_process, traps, verdicts
from .guard import Guard
from .points import Manifest, Part, Task
from .report import first_error, first_errors, is_unexplained_crash
from .result import Report, TaskResult
from .verdicts import Judgement

# The presets that can grade, with the factor for their time limits.
SLOWNESS = {"release": 1, "debug": 5, "asan": 10, "nogrpc": 1}

LIST_SECONDS_MAX = 30

# The verdicts for which a stack trace is useful.
WITH_STACK = (verdicts.CRASHED, verdicts.TOO_SLOW)


@dataclass(frozen=True)
class Options:
    """Selects the tasks and their seeds. Empty `parts` and `only` mean all tasks."""

    parts: Sequence[str] = ()
    only: Sequence[str] = ()
    preset: str = "release"
    seed: int | None = None  # Run only this seed.
    seeds: int | None = None  # Run this many seeds instead of the number in the manifest.
    seed_base: int = 1
    trace: bool = False  # Draw the last run of each task.
    history: Path | None = None  # Write what the clients of the last run have seen.
    # Selects among the seeds of each task. A task without any is left out.
    select: Callable[[range], range] = lambda seeds: seeds
    guard: Guard | None = None  # Set this if the code may try to forge its results.

    def seeds_of(self, task: Task) -> range:
        """Returns the seeds to run for a task."""
        if self.seed is not None:
            return range(self.seed, self.seed + 1)
        number = 1 if task.seeds is None else self.seeds or task.seeds
        return self.select(range(self.seed_base, self.seed_base + number))

    def limit_seconds(self, task: Task) -> float:
        """Returns the time limit of a task."""
        more = len(self.seeds_of(task)) / (task.seeds or 1)
        return task.limit_seconds * max(1.0, more) * SLOWNESS[self.preset]


def grade(workspace: Workspace, options: Options, *, quiet: bool = True) -> Report:
    """Builds the graders and runs the tasks. Unless `quiet`, prints the progress.

    Errors: UsageError for an unknown part or task, Failure for an invalid manifest.
    """
    manifest = points.load(workspace)
    tasks = [one for one in manifest.chosen(options.parts, options.only) if options.seeds_of(one)]
    parts = [part for part in manifest.parts if part.id in [task.part for task in tasks]]
    if options.only and len(tasks) > len(options.only) and (options.trace or options.history):
        raise UsageError("--trace and --history take one task: leave out the other parts")
    with_grpc = [part.id for part in parts if part.id != "2a" and not part.id.startswith("e")]
    if options.preset == "nogrpc" and with_grpc:
        raise UsageError(f"part {with_grpc[0]} needs gRPC; with nogrpc, name 2a or e1 to e6")
    with contextlib.redirect_stdout(io.StringIO()) if quiet else contextlib.nullcontext():
        grader = Grader(workspace, options, manifest)
        grader.prepare(parts)
        results = grader.run(tasks)
    not_started = [task for task in results if task.verdict == verdicts.NOT_STARTED]
    hole = points.first_open_hole(workspace, tasks) if not_started else None
    following = None
    if workspace.is_handout:
        passed = progress.remember(workspace, news_of(options, tasks, results))
        following = next_task(workspace, manifest, results, passed)
    return Report(
        preset=options.preset,
        seed_base=options.seed_base if options.seed is None else options.seed,
        parts=parts,
        tasks=results,
        errors=grader.errors,
        compiler_output=grader.compiler_output,
        first_open_hole=hole,
        next_task=following,
    )


def news_of(
    options: Options, tasks: Sequence[Task], results: Sequence[TaskResult]
) -> dict[str, bool]:
    """Returns whether each task has passed. Omits passes with fewer seeds than usual."""
    return {
        task.id: result.verdict == verdicts.PASSED
        for task, result in zip(tasks, results)
        if result.verdict != verdicts.PASSED or len(options.seeds_of(task)) >= (task.seeds or 1)
    }


def next_task(
    workspace: Workspace,
    manifest: Manifest,
    results: Sequence[TaskResult],
    passed: Mapping[str, bool],
) -> str | None:
    """Names the first task that fails, or else is not started, or else follows the graded ones.

    `passed` also has earlier runs. A task of these parts that has not passed there comes before
    the following ones, and one that has passed is skipped.
    """
    tasks = {task.id: task for task in manifest.tasks}
    left = [result for result in results if result.verdict != verdicts.PASSED]
    left.sort(key=lambda result: result.verdict == verdicts.NOT_STARTED)
    later = list(tasks)[list(tasks).index(results[-1].task) + 1 :] if results else []
    later = [id_ for id_ in later if not passed.get(id_)]
    parts = {tasks[result.task].part for result in results}
    failed = [id_ for id_ in tasks if tasks[id_].part in parts and not passed.get(id_, True)]
    for task in (tasks[id_] for id_ in [*(result.task for result in left), *failed, *later]):
        hole = points.first_open_hole(workspace, [task])
        chapter = points.chapter_of(workspace, task, hole and hole.id)
        return f"{task.id}, in {chapter}" if chapter else task.id
    return None


class Grader:
    """Grades tasks. Call prepare() first, then run()."""

    def __init__(self, workspace: Workspace, options: Options, manifest: Manifest) -> None:
        self.errors: list[str] = []
        self.compiler_output: dict[str, str] = {}
        self._workspace = workspace
        self._options = options
        self._manifest = manifest
        self._programs = {part.id: part.program for part in manifest.parts}
        self._refused: dict[str, Judgement] = {}  # The reasons why some tasks cannot run.
        self._stop = threading.Event()

    def prepare(self, parts: Sequence[Part]) -> None:
        """Builds the programs of these parts, and compares their tasks with the manifest."""
        # A program that runs could change the sources of the next one, so build all of them first.
        built = list(filter(self._build, dict.fromkeys(part.program for part in parts)))
        if self._options.guard and built:
            self._options.guard.note_build(self._workspace, self._options.preset, built)
        for program in built:
            self._compare(program)

    def run(self, tasks: Sequence[Task], title: str = "") -> list[TaskResult]:
        """Runs several tasks in parallel."""
        total = len(tasks)
        title = title or f"grading {total} task{'s' if total != 1 else ''}"
        with Step(title) as step, thread_pool(cores(), self._stop) as pool:
            futures = [pool.submit(self._result, task) for task in tasks]
            results = []
            for number, (task, future) in enumerate(zip(tasks, futures)):
                step.progress(f"{number}/{total} {task.id}")
                results.append(future.result())
            earned = sum(result.verdict == verdicts.PASSED for result in results)
            step.result(f"{earned} passed")
        return results

    def _refuse(self, program: str, verdict: str, sentence: str) -> None:
        """Gives all tasks of a program the same verdict without running them."""
        for task in self._manifest.tasks_of(program):
            self._refused[task] = Judgement(verdict, sentence)

    def _build(self, program: str) -> bool:
        """Builds a program. Returns False if it does not compile."""
        try:
            build.build(self._workspace, self._options.preset, [program])
            return True
        except Failure as failure:
            output = first_errors(failure.details or str(failure))
            output = relative(output, self._workspace.root)
            advice = traps.about_compiler_error(self._workspace.root, output)
            self.compiler_output[program] = "\n\n".join([output, *advice])
            sentence = f"{program} could not be built: {first_error(output)}"
            self._refuse(program, verdicts.NOT_BUILT, sentence)
            return False

    def _compare(self, program: str) -> None:
        """Refuses tasks that the program lacks, and reports tasks that the manifest lacks."""
        wanted = self._manifest.tasks_of(program)
        try:
            there = self._listed(program)
        except Failure as failure:
            self._refuse(program, verdicts.NOT_RUN, str(failure))
            return
        if self._workspace.is_handout:  # The student's static objects may print, too.
            there = [task for task in wanted if any(word.endswith(task) for word in there)]
        for task in wanted:
            if task not in there:
                sentence = f"{program} has no task {task}{did_you_mean(task, there)}."
                self._refused[task] = Judgement(verdicts.NOT_RUN, sentence)
        for task in dict.fromkeys(there):
            if task not in wanted and not task.startswith(points.COST_PREFIX):
                self.errors.append(f"{program} has a task {task}, which {points.MANIFEST} lacks")
            elif there.count(task) > 1:
                self.errors.append(f"{program} has two tasks {task}")

    def _listed(self, program: str) -> list[str]:
        """Returns the tasks that a program lists. Errors: Failure if it does not list them."""
        limit = LIST_SECONDS_MAX * SLOWNESS[self._options.preset]
        try:
            ended = task_process.run(
                [self._workspace.program(self._options.preset, program), "--list"],
                cwd=self._workspace.root,
                limit_seconds=limit,
                stop=self._stop,
                result_flag=None,
            )
        except OSError as error:
            raise Failure(f"{program} cannot be started: {error.strerror or error}.") from error
        if ended.over_limit or ended.status != 0:
            why = "does not end" if ended.over_limit else verdicts.crash(ended)
            last = ended.stderr.strip().splitlines()[-1:]
            raise Failure(" ".join([f"{program} --list fails: {why}", *last]))
        return ended.stdout.split()

    def _result(self, task: Task) -> TaskResult:
        """Runs a task, unless it was refused."""
        result = TaskResult(
            task.id, task.part, task.title, verdicts.NOT_RUN, points=0, max_points=task.points
        )
        if task.id in self._refused:
            return self._judged(result, self._refused[task.id])
        seeds = self._options.seeds_of(task)
        limit_seconds = self._options.limit_seconds(task)
        program = self._programs[task.part]
        trace, history = self._trace_file(task), self._options.history
        path, guard = self._workspace.program(self._options.preset, program), self._options.guard
        key = guard.key_for(path, task.id, seeds) if guard else None
        try:
            ended = task_process.run(
                [
                    *(path, "--task", task.id),
                    *("--seed-base", seeds[0], "--seeds", len(seeds)),
                    *(("--trace", trace) if trace else ()),
                    *(("--history", history.absolute()) if history else ()),
                ],
                cwd=self._workspace.root,
                limit_seconds=limit_seconds,
                stop=self._stop,
                key_for=key.message_for if key else None,
            )
        except OSError as error:
            sentence = f"{program} cannot be started: {error.strerror or error}."
            return self._judged(result, Judgement(verdicts.NOT_RUN, sentence))
        judgement = verdicts.judge(ended, seeds, limit_seconds)
        if guard and key and judgement.verdict == verdicts.PASSED and judgement.key != key.secret:
            guard.flags.append(f"the pass of {task.id} was not reported by its grader")
            judgement = Judgement(verdicts.NOT_RUN, "It reports a pass without the grader's key.")
        root = self._workspace.root
        result = replace(
            self._judged(result, judgement),
            seconds=round(ended.seconds, 3),
            peak_memory_mb=round(ended.peak_memory_mb, 1),
            trace=relative(str(trace), root) if trace and trace.exists() else None,
        )
        if judgement.verdict in (verdicts.PASSED, verdicts.NOT_STARTED):
            return result
        if is_unexplained_crash(result):
            advice = traps.about_crash(self._workspace, self._options.preset)
            result = replace(result, advice=advice)
        return replace(
            result,
            stack=stack.readable(ended.stderr, root) if judgement.verdict in WITH_STACK else [],
            printed=relative(printed(ended, root), root),
        )

    def _judged(self, result: TaskResult, judgement: Judgement) -> TaskResult:
        """Returns a result with a verdict and its explanation."""
        passed = judgement.verdict == verdicts.PASSED
        root = self._workspace.root
        return replace(
            result,
            verdict=judgement.verdict,
            points=result.max_points if passed else 0,
            sentence=relative(judgement.sentence, root),
            seed=judgement.seed,
            seeds=judgement.seeds,
            program=relative(judgement.program, root),
            shrunk=judgement.shrunk,
            failed_after=judgement.failed_after and round(judgement.failed_after, 3),
            events=[relative(event, root) for event in judgement.events],
            replay=None if passed else self._replay(result.task, judgement.seed),
            draws=judgement.draws,
            note=judgement.note,
        )

    def _trace_file(self, task: Task) -> Path | None:
        """Returns the file for a drawing, or None without --trace. Removes an old drawing."""
        if not self._options.trace:
            return None
        file = self._workspace.root / "build" / "traces" / f"{task.id}.html"
        file.parent.mkdir(parents=True, exist_ok=True)
        file.unlink(missing_ok=True)
        return file

    def _replay(self, task: str, seed: int | None) -> str:
        """Returns the command that repeats a failure."""
        words = ["./tinykv grade --only", task]
        if seed is not None:
            words += ["--seed", str(seed)]
        if self._options.preset != Options.preset:
            words += ["--preset", self._options.preset]
        return " ".join(words)


def relative(text: str, root: Path) -> str:
    """Returns `text` with paths relative to the root."""
    return text.replace(f"{root}/", "")


def printed(ended: task_process.Ended, root: Path) -> str:
    """Returns a task's output, without the parts that the report shows elsewhere."""
    stderr = ended.stderr
    if MARKS.search(stderr):
        return stack.with_own_frames(excerpt(stderr, lines_max=None), root)
    if match := stack.HEADER.search(stderr):
        stderr = stderr[: match.start()]
    stderr = stack.PROGRAM.sub("", stderr)
    texts = [text.rstrip("\n") for text in (ended.stdout, stderr)]
    return "".join(f"{text}\n" for text in texts if text)
