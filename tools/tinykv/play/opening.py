"""Finds what the page shows first: a file, a script of the graders, or the failure of a task."""

import json
from pathlib import Path

from ..console import Failure, Step, UsageError, did_you_mean
from ..grade.grader import Options, grade
from ..grade.playable import SCENE_TASKS, SEARCH_TASK, TASKS, TRACE_TASKS
from ..grade.verdicts import PASSED
from ..text import read_text
from ..workspace import Workspace
from . import steps, tour
from .core import Core, Run, reason_of
from .server import SCRIPT_BYTES_MAX
from .shelf import scripts_of

SEARCH_SECONDS_MAX = 600
TRACE_BYTES_MAX = 64 << 20


class Passes(Failure):
    """The task has no failure."""

    def __init__(self, task: str, seed: int | None = None) -> None:
        how = "" if seed is None else f" with seed {seed}"
        super().__init__(f"{task} passes{how}, so there is no failure to open")


def text_of(workspace: Workspace, word: str) -> str:
    """Returns the text of a file or of a named script. Errors: UsageError, Failure."""
    path = Path(word)
    if path.is_file():
        bytes_max = TRACE_BYTES_MAX if path.suffix == ".html" else SCRIPT_BYTES_MAX
        if path.stat().st_size > bytes_max:
            raise Failure(f"{word} is too large; the limit is {bytes_max >> 10} KiB")
        return read_text(path)
    named = {name: text for task in scripts_of(workspace).values() for name, text in task.items()}
    named[tour.NAME] = tour.SCRIPT.read_text(encoding="utf-8")
    if word not in named:
        guess = did_you_mean(word, [*named, *TASKS])
        raise UsageError(f"'{word}' is no file, no script and no task of part 2a{guess}")
    return named[word]


def failure_of(core: Core, task: str, seed: int | None) -> tuple[str, str]:
    """Runs one of TASKS. Returns a name and a text for its failure. Errors: Passes, Failure."""
    if task in TRACE_TASKS:
        return task, failed_trace(core, task, seed)
    with Step(f"running {task}"):
        if task in SCENE_TASKS:
            return task, failed_steps(core, task, seed)
        return (task, failed_search(core)) if task == SEARCH_TASK else failed_script(core, task)


def failed_script(core: Core, task: str) -> tuple[str, str]:
    """Returns the name and the text of the script that the report of a task explains.

    This is the shortest script with the verdict of the first one that fails. A script that only
    reaches an open hole counts if no other one fails.
    """
    waiting = []
    failed: list[tuple[str, int, str, str]] = []
    for name, text in scripts_of(core.workspace)[task].items():
        run = core.run("check", text.encode())
        if run.status != 0 and not run.answer.startswith("not started: "):
            failed.append((*verdict_and_length(text, run), name, text))
            if run.status != 1:  # The process has died, and might do so for each other script.
                break
        # Like the task, skip the scripts that need a hole of part 3a.
        elif run.status != 0 and "the hole 3A-members" not in run.answer:
            waiting.append((name, text))
    if failed:
        alike = [one for one in failed if one[0] == failed[0][0]]
        return min(alike, key=lambda one: one[1])[2:]
    if waiting:
        return waiting[0]
    raise Passes(task)


def verdict_and_length(script: str, run: Run) -> tuple[str, int]:
    """Returns the verdict of a failed check, and the number of commands that a report shows."""
    answer = run.answer.splitlines()
    # The answer begins with the script up to a marked line, unless the core has thrown or died.
    shown = next((i + 1 for i, line in enumerate(answer) if line.startswith("> ")), 0)
    lines = answer[:shown] or script.splitlines()
    verdict = "".join(answer[shown:]).partition(":")[0]
    return verdict, sum(1 for line in lines if line.partition("#")[0].strip())


def failed_search(core: Core) -> str:
    """Returns the script with the fewest steps to the finding of the search."""
    run = core.run("search", seconds=SEARCH_SECONDS_MAX)
    if run.status == 0:
        return run.answer
    if run.answer == "passed\n":
        raise Passes(SEARCH_TASK)
    raise Failure(f"this failure has no steps: {run.answer.strip() or reason_of(run.status)}")


def failed_steps(core: Core, task: str, seed: int | None) -> str:
    """Returns the recording of the shrunk failure of a task that has scenes."""
    recording = steps.recorded(core, task, seed)
    if recording is None:
        raise Passes(task, seed)
    return json.dumps(recording, separators=(",", ":"))


def failed_trace(core: Core, task: str, seed: int | None) -> str:
    """Returns the trace of the shrunk failure of a simulation."""
    options = Options(only=[task], preset=core.preset, seed=seed, trace=True)
    result = grade(core.workspace, options, quiet=False).tasks[0]
    if result.verdict == PASSED:
        raise Passes(task, seed)
    if result.trace is None:
        raise Failure(f"this failure has no trace: {result.verdict}: {result.sentence}")
    return text_of(core.workspace, str(core.workspace.root / result.trace))
