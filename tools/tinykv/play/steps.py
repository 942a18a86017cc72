"""Records the shrunk failure of a task that has scenes (graders/raft/scene.h), step by step."""

import json
from typing import Any

from ..build import relative
from ..console import Failure
from ..grade import points
from ..grade.grader import Options
from ..grade.verdicts import CRASHED, PASSED
from .core import MARK, PRINTED_SHOWN, Core, Run, reason_of


def recorded(core: Core, task: str, seed: int | None) -> dict[str, Any] | None:
    """Returns the first failure of a task for page/recording.js, or None if the task passes.

    Errors: Failure if the failure has no steps, or does not repeat.
    """
    options = Options(preset=core.preset, seed=seed)
    listed = points.load(core.workspace).chosen([], [task])[0]
    seeds = options.seeds_of(listed)
    request = f"{task} {seeds[0]} {len(seeds)}".encode()
    run = core.run("record", request, seconds=round(options.limit_seconds(listed)))
    # graders/raft/play/recorder.h describes the lines. A process that dies may cut the last one.
    lines = [json.loads(line) for line in run.answer.split("\n")[:-1]]
    if not lines:
        raise Failure(f"cannot record {task}: {run.answer or reason_of(run.status)}")
    finding, *later = lines
    if finding.get("verdict") == PASSED:
        return None
    has_died = "status" in finding
    if has_died:
        finding |= {"verdict": CRASHED, "sentence": reason_of(finding.pop("status"))}
    finding["sentence"] = relative(finding["sentence"], core.workspace.root)
    told = f"{finding['verdict']}: {finding['sentence']}"
    steps = steps_of(later, run)
    if {"is_repeated": False} in later:
        raise Failure("your code does something else when the same seed runs again", told)
    if not steps:
        raise Failure(f"this failure has no steps: {told}")
    if not has_died and run.status != 0:
        raise Failure(f"cannot record {task}: {reason_of(run.status)}", told)
    if has_died:
        finding["stack"], steps[-1]["printed"] = core.last_words(MARK.split(run.printed)[-1])
    return {"recording": task, **finding, "steps": steps}


def steps_of(lines: list[dict[str, Any]], run: Run) -> list[dict[str, Any]]:
    """Joins the text, the picture and the output of each step."""
    parts = MARK.split(run.printed)
    printed = dict(zip(parts[1::2], parts[2::2], strict=True))
    steps: list[dict[str, Any]] = []
    for line in lines:
        if "text" in line:
            steps.append({**line, "printed": printed.get(str(len(steps) + 1), "")[:PRINTED_SHOWN]})
        elif "frame" in line:
            steps[-1] |= line
    return steps
