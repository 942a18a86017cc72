"""Builds the graders, runs each task in its own process, and counts the points.

A task earns points only if its process reports a complete pass and exits normally.
"""

from __future__ import annotations

import contextlib
import io
import threading
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path

from .. import build, compiler_errors, machine
from ..build import relative
from ..build_failure import CompileError
from ..console import Failure, MachineFault, Step, UsageError, did_you_mean, say
from ..gtest_report import MARKS, excerpt
from ..process import thread_pool
from ..workspace import Workspace
from . import (
    advice,
    disturbance,
    live,
    points,
    progress,
    replay,
    stack,
    task_process,
    traps,
    verdicts,
)
from .book import Order
from .causes import is_unexplained_crash
from .guard import Guard, Key
from .limits import Limits, tasks_at_once
from .points import Manifest, Part, Task
from .report import first_error, first_errors, wrapped
from .result import Report, TaskResult
from .unstarted import Untouched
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
    prints: bool = False  # Keep all that the code prints.
    strict: bool = False  # A remark makes its task fail.
    # Selects among the seeds of each task. A task without any is left out.
    select: Callable[[range], range] = lambda seeds: seeds
    guard: Guard | None = None  # Set this if the code may try to forge its results.
    command: str = "./tinykv grade"  # The command that repeats a failure begins like this.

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

    def limits(self, task: Task | None = None) -> Limits:
        """Returns the other limits of a task, or those that are the same for all tasks."""
        # AddressSanitizer surrounds each object with unused bytes, and keeps freed memory.
        limits = Limits(memory_bytes=Limits.memory_bytes * (2 if self.preset == "asan" else 1))
        seconds = (task or Task).run_seconds * SLOWNESS[self.preset]
        if task and points.runs_real_servers(task.id):  # Its clients work as long as it waits.
            return replace(limits, busy_seconds=seconds)
        # A search keeps many copies of the student's objects, which may be larger than ours.
        is_search = task is not None and task.id.endswith("-search")
        return replace(limits, run_seconds=seconds, keeps_runs=is_search)


@dataclass(frozen=True)
class Runner:
    """Runs tasks in the folder `root` within the limits of `options`, until `stop` is set."""

    root: Path
    stop: threading.Event
    options: Options = Options()

    def run(
        self,
        program: Sequence[str | Path],
        task: Task,
        seeds: range,
        limit_seconds: float | None = None,
        flags: Sequence[str | Path] = (),
        key: Key | None = None,
        on_seeds: task_process.OnSeeds | None = None,
    ) -> tuple[Judgement, task_process.Ended]:
        """Runs and judges a task. `program` is the command that starts its grader.

        `limit_seconds` replaces the usual time limit. Errors: those of task_process.run().
        """
        limit_seconds = limit_seconds or self.options.limit_seconds(task)
        words = ["--task", task.id, "--seed-base", str(seeds[0]), "--seeds", str(len(seeds))]
        ended = task_process.run(
            [*program, *words, *flags, *(["--strict"] if self.options.strict else [])],
            cwd=self.root,
            limit_seconds=limit_seconds,
            stop=self.stop,
            key_for=key.message_for if key else None,
            all_prints=self.options.prints,
            limits=self.options.limits(task),
            on_seeds=on_seeds,
        )
        least = task.least_in(seeds)
        return verdicts.judge(ended, seeds, limit_seconds, least, task.least_file), ended


def grade(
    workspace: Workspace, options: Options, *, quiet: bool = True, hooks: live.Hooks | None = None
) -> Report:
    """Builds the graders and runs the tasks. Unless `quiet`, prints the progress.

    With `hooks`, it begins with a quick pass and prints each verdict at once; see live.py.
    Errors: UsageError for an unknown part or task, Failure for an invalid manifest, MachineFault.
    """
    manifest = points.load(workspace)
    tasks = [one for one in manifest.chosen(options.parts, options.only) if options.seeds_of(one)]
    parts = [part for part in manifest.parts if part.id in [task.part for task in tasks]]
    check_single_run(options, tasks)
    with_grpc = [part.id for part in parts if part.id != "2a" and not part.id.startswith("e")]
    if options.preset == "nogrpc" and with_grpc:
        raise UsageError(f"part {with_grpc[0]} needs gRPC; with nogrpc, name 2a or e1 to e6")
    with contextlib.redirect_stdout(io.StringIO()) if quiet else contextlib.nullcontext():
        explain_holes(manifest, options)
        grader = Grader(workspace, options, manifest)
        needed = grader.spare(parts, tasks) if workspace.is_handout else parts
        grader.prepare(needed)
        results = grader.run_live(tasks, hooks) if hooks else grader.run(tasks)
    report = Report(
        preset=options.preset,
        seed_base=options.seed_base if options.seed is None else options.seed,
        parts=parts,
        tasks=results,
        errors=grader.errors,
        compiler_output=grader.compiler_output,
    )
    passed = news_of(options, tasks, results)
    if workspace.is_handout and not options.strict:
        passed = progress.remember(workspace, passed)
    report = advice.advised(workspace, manifest, report, passed, grader.explained)
    if hooks and not needed and (step := report.next_step):
        part = next((one for one in parts if step.task in manifest.tasks_of(one.program)), parts[0])
        ahead = f"Compile while you read: ./tinykv build {options.preset} --target {part.program}"
        report = replace(report, next_step=replace(step, lines=[*step.lines, ahead]))
    return report


def check_single_run(options: Options, tasks: Sequence[Task]) -> None:
    """Raises a UsageError if a flag that shows one run would get several."""
    if options.only and len(tasks) > len(options.only):
        if options.trace or options.history or options.prints:
            raise UsageError(
                f"--trace, --history and --prints take one task, but these are {len(tasks)}; "
                f"name only one, such as --only {tasks[0].id}"
            )
    if options.prints and any(len(options.seeds_of(task)) > 1 for task in tasks):
        raise UsageError("--prints shows the run of one seed: add --seed N, such as --seed 1")


def explain_holes(manifest: Manifest, options: Options) -> None:
    """Says which tasks are graded for each hole that the user has named."""
    for word in dict.fromkeys(options.only):
        names = [task.id for task in manifest.named(word, options.parts)]
        if names != [word]:
            say(f"the hole {word} is needed by:")
            say("\n".join(wrapped([", ".join(names)], "  ")))


def news_of(
    options: Options, tasks: Sequence[Task], results: Sequence[TaskResult]
) -> dict[str, bool]:
    """Returns whether each task has passed. Omits passes with fewer seeds than usual."""
    return {
        task.id: result.verdict == verdicts.PASSED
        for task, result in zip(tasks, results)
        if result.verdict != verdicts.PASSED or len(options.seeds_of(task)) >= (task.seeds or 1)
    }


def title_of(tasks: Sequence[Task]) -> str:
    """Returns the line with which a grading begins."""
    return f"grading {len(tasks)} task{'s' if len(tasks) != 1 else ''}"


def outcome_of(results: Sequence[TaskResult]) -> str:
    """Returns the words with which a grading ends."""
    return f"{sum(result.verdict == verdicts.PASSED for result in results)} passed"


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
        self._explained: dict[str, TaskResult] = {}
        self._stop = threading.Event()

    def spare(self, parts: Sequence[Part], tasks: Sequence[Task]) -> list[Part]:
        """Judges a student's tasks that need no run. Returns the parts that prepare() needs."""
        options, untouched = self._options, Untouched(self._workspace)
        if options.preset == "debug":  # The student will load the part's program into a debugger.
            return list(parts)
        must_run = options.seed is not None or options.trace or options.history or options.prints
        needed = []
        for part in parts:
            holes = {one.id: untouched.hole_of(one) for one in tasks if one.part == part.id}
            holes = dict.fromkeys(holes) if must_run else holes
            has_holes = any(not one.after for one in tasks if one.part == part.id)
            if not all(holes.values()) or (has_holes and part.id not in untouched.parts):
                needed.append(part)
                holes = {id_: hole for id_, hole in holes.items() if id_ not in part.first_tasks}
                # A guard accepts only the programs of its first build.
                if not part.first_tasks or options.guard or not all(holes.values()):
                    continue
                self._programs[part.id] = part.first_program
            for id_, hole in holes.items():
                sentence = f"the hole {hole} is not filled yet"
                self._refused[id_] = Judgement(verdicts.NOT_STARTED, sentence)
        return needed

    def prepare(self, parts: Sequence[Part]) -> None:
        """Builds the programs of these parts, and compares their tasks with the manifest."""
        # A program that runs could change the sources of the next one, so build all of them first.
        built = list(filter(self._build, dict.fromkeys(self._programs[one.id] for one in parts)))
        if self._options.guard and built:
            self._options.guard.note_build(self._workspace, self._options.preset, built)
        for program in built:
            self._compare(program)

    def run(self, tasks: Sequence[Task], title: str = "") -> list[TaskResult]:
        """Runs several tasks in parallel."""
        total = len(tasks)
        threads = tasks_at_once(self._options.limits())
        with Step(title or title_of(tasks)) as step, thread_pool(threads, self._stop) as pool:
            futures = [pool.submit(self._result, task) for task in tasks]
            results = []
            for number, (task, future) in enumerate(zip(tasks, futures)):
                step.progress(f"{number}/{total} {task.id}")
                results.append(future.result())
            step.result(outcome_of(results))
        return results

    def run_live(self, tasks: Sequence[Task], hooks: live.Hooks) -> list[TaskResult]:
        """Returns the same results as run(), but finds and prints failures early."""
        seeds = {task.id: len(self._options.seeds_of(task)) for task in tasks}
        jobs = [live.Job(task, seeds[task.id], is_quick=False) for task in tasks]
        if len(tasks) > 1:  # A single task keeps no other one waiting.
            ordered = Order(self._workspace, self._manifest).tasks(tasks)
            jobs = [live.first_job(task, seeds[task.id]) for task in ordered]
        session = live.Session(jobs, self.compiler_output, hooks, self.explained)
        threads = tasks_at_once(self._options.limits())
        with Step(title_of(tasks)) as step:
            found = session.run(self._result, threads, self._stop, step)
            results = [found[task.id] for task in tasks]
            step.result(outcome_of(results))
        return results

    def explained(self, failure: TaskResult) -> TaskResult:
        """Returns a failure with what its replay shows. Code under a guard runs only once."""
        if self._options.guard or failure.seed is None:
            return failure
        if failure.task not in self._explained:
            self._explained[failure.task] = self._replayed(failure, failure.seed)
        return self._explained[failure.task]

    def _replayed(self, failure: TaskResult, seed: int) -> TaskResult:
        """Runs the seed of a failure again."""
        task = next(task for task in self._manifest.tasks if task.id == failure.task)
        path = self._workspace.program(self._options.preset, self._programs[task.part])
        command = [path, *(["--no-shrink"] if self._options.prints else [])]
        runner = Runner(self._workspace.root, self._stop, replace(self._options, prints=True))
        rerun = partial(runner.run, command, task, range(seed, seed + 1), None)
        return replay.explained(self._workspace, path, failure, rerun)

    def _refuse(self, program: str, verdict: str, sentence: str) -> None:
        """Gives all tasks of a program the same verdict without running them."""
        for task in self._manifest.tasks:
            if self._programs[task.part] == program:
                self._refused[task.id] = Judgement(verdict, sentence)

    def _build(self, program: str) -> bool:
        """Builds a program. Returns False if it does not compile. Errors: Failure."""
        try:
            build.build(self._workspace, self._options.preset, [program])
            return True
        except CompileError as failure:
            whole = relative(failure.details or str(failure), self._workspace.root)
            output = first_errors(whole)
            hints = compiler_errors.about_first_error(self._workspace, whole)
            self.compiler_output[program] = "\n\n".join([output, *hints])
            sentence = f"{program} could not be built: {first_error(output)}"
            self._refuse(program, verdicts.NOT_BUILT, sentence)
            return False

    def _compare(self, program: str) -> None:
        """Refuses tasks that the program lacks, and reports tasks that the manifest lacks."""
        wanted = self._manifest.tasks_of(program)
        try:
            there = self._listed(program)
        except MachineFault:
            raise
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
        path = self._workspace.program(self._options.preset, program)
        try:
            ended = task_process.run(
                [path, "--list"],
                cwd=self._workspace.root,
                limit_seconds=limit,
                stop=self._stop,
                result_flag=None,
                limits=self._options.limits(),
            )
        except OSError as error:
            raise Failure(self._why_not_started(path, error)) from error
        if ended.over_limit or ended.status != 0:
            disturbance.check_listing(path, ended, self._options.limits())
            why = "does not end" if ended.over_limit else verdicts.crash(ended)
            why = verdicts.excess(ended) if ended.excess else why
            last = ended.stderr.strip().splitlines()[-1:]
            raise Failure(" ".join([f"{program} --list fails: {why}", *last]))
        return ended.stdout.split()

    def _why_not_started(self, program: Path, error: OSError) -> str:
        """Raises a MachineFault, unless code under a guard may have damaged the program."""
        if not self._options.guard or error.errno in (*machine.EXHAUSTED, *machine.NO_SPACE):
            raise disturbance.not_started(program, error) from error
        return f"{program.name} cannot be started: {error.strerror or error}."

    def _result(self, task: Task, on_seeds: task_process.OnSeeds | None = None) -> TaskResult:
        """Runs a task, unless it was refused. Errors: MachineFault, and those of `on_seeds`."""
        result = TaskResult(
            task.id, task.part, task.title, verdicts.NOT_RUN, points=0, max_points=task.points
        )
        if task.id in self._refused:
            return self._judged(result, self._refused[task.id])
        seeds = self._options.seeds_of(task)
        program = self._programs[task.part]
        trace, history = self._trace_file(task), self._options.history
        path, guard = self._workspace.program(self._options.preset, program), self._options.guard
        key = guard.key_for(path, task.id, seeds) if guard else None
        flags = [
            *(("--trace", trace) if trace else ()),
            *(("--history", history.absolute()) if history else ()),
            # The prints of hundreds of smaller runs would hide those of the seed.
            *(("--no-shrink",) if self._options.prints else ()),
        ]
        runner = Runner(self._workspace.root, self._stop, self._options)
        kills = machine.oom_kills()
        try:
            judgement, ended = runner.run(
                [path], task, seeds, flags=flags, key=key, on_seeds=on_seeds
            )
        except OSError as error:
            sentence = self._why_not_started(path, error)
            return self._judged(result, Judgement(verdicts.NOT_RUN, sentence))
        limits, kills = self._options.limits(task), machine.oom_kills() - kills
        disturbance.check_failure(task.id, judgement.verdict, ended, limits, kills)
        if guard and key and judgement.verdict == verdicts.PASSED and judgement.key != key.secret:
            guard.flags.append(f"the pass of {task.id} was not reported by its grader")
            judgement = Judgement(verdicts.NOT_RUN, "It reports a pass without the grader's key.")
        root = self._workspace.root
        result = replace(
            self._judged(result, judgement),
            seconds=round(ended.seconds, 3),
            peak_memory_mb=round(ended.peak_memory_mb, 1),
            trace=relative(str(trace), root) if trace and trace.exists() else None,
            prints=all_prints(ended) if self._options.prints else None,
        )
        if judgement.verdict in (verdicts.PASSED, verdicts.NOT_STARTED):
            return result
        if is_unexplained_crash(result):
            result = replace(result, advice=traps.about_assertion(ended.stderr))
        return replace(
            result,
            stack=stack_of(ended, root) if judgement.verdict in WITH_STACK else [],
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
            promise=judgement.promise,
            seed=judgement.seed,
            seeds=judgement.seeds,
            program=relative(judgement.program, root),
            shrunk=judgement.shrunk and not self._options.prints,
            failed_after=judgement.failed_after and round(judgement.failed_after, 3),
            events=[relative(event, root) for event in judgement.events],
            replay=None if passed else self._replay(result.task, judgement.seed),
            draws=judgement.draws,
            note=judgement.note,
            remark=judgement.remark,
            progress=judgement.progress,
            exceeded=judgement.exceeded,
            example=judgement.example,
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
        words = [self._options.command, "--only", task]
        if seed is not None:
            words += ["--seed", str(seed)]
        if self._options.strict:
            words.append("--strict")
        if self._options.preset != Options.preset:
            words += ["--preset", self._options.preset]
        return " ".join(words)


def stack_of(ended: task_process.Ended, root: Path) -> list[str]:
    """Returns the stack of the grader, or of the server that has exceeded a limit."""
    if ended.server:
        return stack.of_server(ended.server.log, ended.server.program, root)
    return stack.readable(ended.stderr, root)


def all_prints(ended: task_process.Ended) -> str:
    """Returns what the code of a task has printed, without the report of a crash."""
    text = ended.stderr
    found = [mark.search(text) for mark in (MARKS, stack.PROGRAM, stack.HEADER)]
    if ends := [text.rfind("\n", 0, match.start()) + 1 for match in found if match]:
        text = text[: min(ends)]
    limit = task_process.ALL_PRINTS_BYTES_MAX >> 20
    note = f"… the beginning is missing: only the last {limit} MiB are kept\n"
    return note + text if ended.is_cut else text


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
