"""Remembers which tasks of a hand-out have passed, and when. The next step depends on this."""

import contextlib
import json
from collections.abc import Mapping

from ..files import files_of_student, write_atomically
from ..workspace import Workspace

# This is only advice for the student. No points depend on it.
FILE = "build/passed-tasks.json"
# This folder has an empty file for each task, which is touched whenever the task passes.
TIMES = "build/passed-tasks"


def remember(workspace: Workspace, news: Mapping[str, bool]) -> dict[str, bool]:
    """Adds `news` to the file. Returns whether each task has passed when it was last graded."""
    file = workspace.root / FILE
    try:
        old = json.loads(file.read_text(encoding="utf-8"))
    except (OSError, ValueError):
        old = {}
    known = {**(old if isinstance(old, dict) else {}), **news}
    with contextlib.suppress(OSError):
        write_atomically(file, json.dumps(known, indent=2) + "\n")
        (workspace.root / TIMES).mkdir(exist_ok=True)
        for task in filter(news.get, news):
            (workspace.root / TIMES / task).touch()
    return known


def changed_since_pass(workspace: Workspace, task: str) -> list[str]:
    """Returns the student's files that were saved after a task last passed, the newest first."""
    mark = workspace.root / TIMES / task
    if not mark.exists():
        return []
    files = {name: workspace.root / name for name in files_of_student(workspace)}
    times = {name: file.stat().st_mtime_ns for name, file in files.items() if file.exists()}
    changed = [name for name in times if times[name] > mark.stat().st_mtime_ns]
    return sorted(changed, key=times.__getitem__, reverse=True)
