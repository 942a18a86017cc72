"""Runs the tasks for a person who waits: the quick ones first, with each verdict printed at once.

The *quick pass* runs each short task, and the first seeds of each long one. A long task is started
as usual, and is ended if it gets beyond these seeds. So any result that it gives is final, and a
failure is found and shrunk only once. The other tasks run afterwards, from their first seed.
"""

import threading
import time
from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import FIRST_COMPLETED, Future, wait
from dataclasses import dataclass, replace
from functools import partial

from ..console import Step
from ..process import thread_pool
from . import causes, report, verdicts
from .points import Task, runs_real_servers
from .result import TaskResult
from .task_process import OnSeeds

# A task is short if our solution needs less than this.
SHORT_SECONDS = 2

# A long task repeats the seeds of the quick pass, so these limit what the quick pass costs.
QUICK_SECONDS_MAX = 0.5
QUICK_SHARE_MAX = 0.05

# If the grading ends this soon after its first failure, only the report explains the failure.
REPORT_WAIT_SECONDS = 0.5

POLL_SECONDS = 0.1

BEFORE_FAILURE = "A first failure, for you to read while the other tasks run (Ctrl-C ends them):"
AFTER_FAILURE = "The report at the end will have this failure again, with any others."


class Unfinished(Exception):
    """A job was ended without a result, because it has begun more than `seeds_max` seeds."""


@dataclass(frozen=True)
class Job:
    """One start of a task. With `seeds_max`, it gives a result only within so many seeds."""

    task: Task
    seeds: int
    is_quick: bool
    seeds_max: int | None = None


def first_job(task: Task, seeds: int) -> Job:
    """Returns the first start of a task that must run this many seeds."""
    # The manifest gives no time for a task that takes about a second or less.
    seconds = (task.usual_seconds or 1) * seeds / (task.seeds or 1)
    if seconds < SHORT_SECONDS and not runs_real_servers(task.id):
        return Job(task, seeds, is_quick=True)
    if seeds == 1 or runs_real_servers(task.id):
        return Job(task, seeds, is_quick=False)
    share = min(QUICK_SHARE_MAX, QUICK_SECONDS_MAX / seconds)
    return Job(task, seeds, is_quick=True, seeds_max=max(1, int(seeds * share)))


@dataclass(frozen=True)
class Hooks:
    """The functions of the caller that a grading calls. An exception of theirs ends the tasks."""

    poll: Callable[[], None] = lambda: None  # This is called several times in a second.
    on_explained: Callable[[TaskResult], None] = lambda _: None


class Session:
    """Runs the jobs of one grading, and prints what becomes known.

    `jobs` has the first job of each task, in the order of the book. `errors` has the compiler's
    output for each program that does not compile. It takes the place of the first failure.
    """

    def __init__(
        self,
        jobs: Sequence[Job],
        errors: Mapping[str, str],
        hooks: Hooks,
        explained: Callable[[TaskResult], TaskResult] = lambda failure: failure,
    ) -> None:
        self._jobs = jobs
        self._errors = errors
        self._hooks = hooks
        self._explained = explained  # Adds what a replay shows to a failure.
        self._waiting = list(jobs)
        self._running: dict[Future[TaskResult], Job] = {}
        self._results: dict[str, TaskResult] = {}
        self._begun: dict[str, int] = {}  # The threads of long jobs count their seeds here.
        self._is_quick_pass = any(job.is_quick for job in jobs)
        self._failed_at: float | None = None
        self._has_explained = False

    def run(
        self,
        result_of: Callable[[Task, OnSeeds], TaskResult],
        threads: int,
        stop: threading.Event,
        step: Step,
    ) -> dict[str, TaskResult]:
        """Returns the result of each task. `result_of` runs a job, until `stop` is set."""
        ranks = {job.task.id: rank for rank, job in enumerate(self._jobs)}

        def urgency(job: Job) -> tuple[bool, bool, int]:
            # A search or a real server would keep the only thread from all other tasks.
            blocks = threads == 1 and not job.is_quick and job.task.seeds is None
            return not job.is_quick, blocks, ranks[job.task.id]

        with thread_pool(threads, stop) as pool:
            while self._waiting or self._running:
                self._hooks.poll()
                self._waiting.sort(key=urgency)
                while self._waiting and len(self._running) < threads:
                    job = self._waiting.pop(0)
                    self._running[pool.submit(result_of, job.task, partial(self._count, job))] = job
                self._explain(step)
                names = ", ".join(map(self._shown, self._running.values()))
                step.progress(f"{len(self._results)}/{len(self._jobs)} {names}")
                for future in wait(self._running, POLL_SECONDS, FIRST_COMPLETED).done:
                    self._note(self._running.pop(future), future, step)
                self._end_quick_pass(step)
        return self._results

    def _unfinished(self) -> list[Job]:
        return [*self._running.values(), *self._waiting]

    def _count(self, job: Job, seeds: int) -> None:
        """Notes how many seeds a job has begun. Errors: Unfinished."""
        if job.seeds_max and seeds > job.seeds_max:
            raise Unfinished
        if not job.is_quick and job.seeds > 1:
            self._begun[job.task.id] = seeds

    def _shown(self, job: Job) -> str:
        """Returns the name of a running job. A long one also has its progress."""
        begun = self._begun.get(job.task.id)
        return f"{job.task.id} ({begun} of {job.seeds} seeds)" if begun else job.task.id

    def _note(self, job: Job, future: Future[TaskResult], step: Step) -> None:
        """Prints a verdict, or queues a task that needs all its seeds."""
        try:
            result = future.result()
        except Unfinished:
            self._waiting.append(replace(job, is_quick=False, seeds_max=None))
            return
        self._results[job.task.id] = result
        if len(self._jobs) > 1 and result.verdict != verdicts.NOT_BUILT:
            step.say(f"  {job.task.id}: {report.coloured(result.verdict, result.verdict)}")

    def _end_quick_pass(self, step: Step) -> None:
        """Prints the quick result when the last job of the quick pass has ended."""
        left = self._unfinished()
        if not self._is_quick_pass or any(job.is_quick for job in left):
            return
        self._is_quick_pass = False
        if left and not self._errors:
            failed = sum(result.verdict in causes.FAILED for result in self._results.values())
            found = f"{failed} failed" if failed else "no failure"
            tasks = f"{len(left)} long task{'s' if left[1:] else ''}"
            step.say(f"quick result: {found} so far, and {tasks} to go")

    def _first_failure(self) -> TaskResult | None:
        """Returns the first failure in the book, unless a quick job before it may still fail."""
        undecided = {job.task.id for job in self._unfinished() if job.is_quick}
        for job in self._jobs:
            if job.task.id in undecided:
                break
            if (result := self._results.get(job.task.id)) and result.verdict in causes.FAILED:
                return result
        return None

    def _explain(self, step: Step) -> None:
        """Explains the first failure, in a frame that sets it apart from the report."""
        failure = None if self._errors else self._first_failure()
        if self._has_explained or not (failure or self._errors):
            return
        if self._failed_at is None:
            self._failed_at = time.monotonic()
            if failure:
                self._explained(failure)  # The replay uses the time of the wait, and is kept.
            return
        if time.monotonic() < self._failed_at + REPORT_WAIT_SECONDS:
            return
        self._has_explained = True
        if failure:
            self._hooks.on_explained(failure)
            lines = report.story(self._explained(failure))
        else:
            program, output = next(iter(self._errors.items()))
            lines = [f"{program} does not compile:", *report.wrapped(output.splitlines(), "  ")]
        framed = [f"| {line}".rstrip() for line in lines]
        step.say("\n".join(["", BEFORE_FAILURE, *framed, AFTER_FAILURE, ""]))
