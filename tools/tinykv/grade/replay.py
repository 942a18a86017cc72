"""Runs the example of a failure once more, to learn what the student's code has done in it.

The result has the functions that ran last, the prints of the example alone, and the stack of an
exception. graders/task/replay.h describes the grader's side.
"""

import json
import tempfile
from collections import Counter
from collections.abc import Callable, Sequence
from dataclasses import replace
from pathlib import Path

from ..build import relative
from ..workspace import Workspace
from . import stack, student_code, verdicts
from .points import runs_real_servers
from .result import Function, TaskResult
from .task_process import Ended
from .verdicts import Judgement

# Runs the seed of the failure with more flags. Its stdout must go to its stderr.
Rerun = Callable[[Sequence[str]], tuple[Judgement, Ended]]

BEGIN, END = "*** the example begins\n", "*** the example ends\n"
THROW = -1  # In a trail, this stands for a `throw`.

NAMED_MAX = 4
# A hole is routine in an example if it runs at least this share as often as the busiest hole.
ROUTINE_SHARE_MIN = 0.5
# This many functions at the end of a trail are suspects, however often they have run.
NEWEST_SUSPECTS = 2
# A grader notices that something is stuck only after a timeout. If the trail is longer than this,
# its end shows the waiting, and not the mistake.
STUCK_TRAIL_MAX = 1000


def explained(workspace: Workspace, program: Path, failure: TaskResult, rerun: Rerun) -> TaskResult:
    """Returns a failure with what a replay shows. Adds nothing if the replay goes differently."""
    if runs_real_servers(failure.task) or not (failure.example or failure.stack):
        return failure
    functions = student_code.functions_of(workspace, failure.part)
    if failure.example is None:  # The process has died, so only its stack is known.
        named = in_stack(failure.stack, functions)[:1]
        return replace(failure, functions=named, stack=without_graders(failure.stack))
    request = {
        "point": failure.example.point,
        "shrinks": failure.example.shrinks,
        "functions": student_code.addresses_of(functions, program) if functions else [],
    }
    try:
        with tempfile.TemporaryDirectory(prefix="tinykv-replay-") as folder:
            file = Path(folder, "replay.json")
            file.write_text(json.dumps(request), encoding="utf-8")
            again, ended = rerun(["--replay", str(file)])
    except OSError:
        return failure
    sentence = relative(again.sentence, workspace.root)
    is_same = again.verdict == failure.verdict and sentence == failure.sentence
    if not is_same or again.example is None or again.example.point != failure.example.point:
        return failure
    return replace(
        failure,
        functions=last_of(again.example.trail, failure.verdict, functions),
        stack=without_graders(stack.readable(ended.stderr, workspace.root)),
        printed=relative(prints_of_example(ended.stderr), workspace.root),
        is_printed_by_example=True,
    )


def in_stack(frames: Sequence[str], functions: Sequence[Function]) -> list[Function]:
    """Returns those of the functions that a stack has, innermost first."""
    places = [frame.partition("  ")[0].rpartition(":") for frame in frames]
    return [
        one
        for file, _, line in places
        for one in functions
        if one.file == file and line.isdigit() and one.line <= int(line) <= one.last_line
    ]


def without_graders(frames: Sequence[str]) -> list[str]:
    """Returns a stack without the outer calls that are in the graders, except for the first one."""
    own = [at for at, frame in enumerate(frames) if not frame.startswith(("graders/", "…"))]
    return list(frames[: own[-1] + 2] if own else frames)


def prints_of_example(text: str) -> str:
    """Returns what a replay has printed during the example."""
    # The first mark is lost if the example has printed very much.
    return text.rpartition(BEGIN)[2].partition(END)[0]


def last_of(trail: Sequence[int], verdict: str, functions: Sequence[Function]) -> list[Function]:
    """Chooses the functions to name, newest first. Routine ones only fill the places left."""
    if verdict == verdicts.STUCK and len(trail) > STUCK_TRAIL_MAX:
        return []
    newest_first = list(reversed(trail))
    has_thrown = verdict == verdicts.CRASHED and THROW in trail
    if has_thrown:  # Only destructors ran after the throw.
        newest_first = newest_first[newest_first.index(THROW) :]
    ran = with_routine_holes(
        Counter(functions[one] for one in newest_first if 0 <= one < len(functions))
    )
    if has_thrown and ran:
        ran[0] = replace(ran[0], is_routine=False)  # It has thrown, or has called what threw.
    chosen = sorted(ran, key=lambda one: one.is_routine)[:NAMED_MAX]
    return [one for one in ran if one in chosen]


def with_routine_holes(runs: Counter[Function]) -> list[Function]:
    """Takes how often each function has run, newest first. Marks the busy holes as routine.

    Such a hole runs in every turn of a peer, so it would be among the last ones in every failure.
    Other functions are not compared, because each return from a helper counts as a run, too.
    """
    suspects = [one for one in runs if not one.is_routine]
    busiest = max((runs[one] for one in suspects if one.hole), default=0)
    older = [one for one in suspects[NEWEST_SUSPECTS:] if one.hole]
    busy = [one for one in older if runs[one] >= ROUTINE_SHARE_MIN * busiest]
    return [replace(one, is_routine=True) if one in busy else one for one in runs]
