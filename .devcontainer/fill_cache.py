"""Compiles the graders of a new hand-out for the Dockerfile: python3 fill_cache.py [PART…]."""

import json
import shutil
import sys
from collections.abc import Sequence
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "tools"))

from tinykv import build, course
from tinykv.console import Failure
from tinykv.grade import points
from tinykv.workspace import STUBS, Workspace, here


def refuse_solutions(workspace: Workspace) -> None:
    """Raises a Failure unless all holes are open, because the image may become public."""
    remedy = "build the image in a new hand-out without solved parts"
    if not workspace.is_handout or course.of(workspace).solved:
        raise Failure(f"this tree has solutions; {remedy}")
    for hole, stub in json.loads((workspace.root / STUBS).read_bytes()).items():
        if stub["body"].encode() not in (workspace.root / stub["file"]).read_bytes():
            raise Failure(f"the hole {hole} is not open; {remedy}")


def fill_cache(workspace: Workspace, parts: Sequence[str]) -> None:
    """Compiles the graders of these parts, by default all. Errors: Failure."""
    refuse_solutions(workspace)
    manifest = points.load(workspace)
    wanted = {task.part for task in manifest.chosen(parts, ())}
    chosen = [part for part in manifest.parts if part.id in wanted]
    programs = sorted({name for part in chosen for name in (part.program, part.first_program)})
    # Files that are compiled already would not reach the cache.
    shutil.rmtree(workspace.build("release"), ignore_errors=True)
    build.build(workspace, "release", programs)


if __name__ == "__main__":
    try:
        fill_cache(here(), sys.argv[1:])
    except Failure as failure:
        sys.exit(f"{failure.details}\n{failure}".strip())
