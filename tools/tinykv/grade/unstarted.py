"""Finds the holes that a student has not touched. A task that needs one is not run.

Only files that are exactly as they were handed out count. After any change, the graders decide.
"""

import json
from collections.abc import Mapping, Sequence

from ..holes import part_of
from ..ignored import digest_of
from ..workspace import Workspace
from .points import Task
from .student_code import LATER_PARTS

# This file of a hand-out has the first digest and the holes of each file that students edit.
BLANKS = "graders/handout-blanks.json"


def blanks_text(files: Mapping[str, tuple[bytes, Sequence[str]]]) -> str:
    """Returns the content of BLANKS for files with their contents and their holes."""
    blanks = {name: [digest_of(content), holes] for name, (content, holes) in files.items()}
    return json.dumps(blanks, indent=1, sort_keys=True) + "\n"


class Untouched:
    """Knows in which `parts` the student has written nothing, and which `holes` are empty."""

    def __init__(self, workspace: Workspace) -> None:
        holes: set[str] = set()
        touched: set[str] = set()
        later: set[str | None] = set()
        try:
            for name, (digest, there) in json.loads((workspace.root / BLANKS).read_bytes()).items():
                file = workspace.root / name
                has_own = any(one.name != "README.md" for one in file.parent.glob("own/*"))
                holes.update(there)
                if has_own or digest_of(file.read_bytes()) != digest:
                    touched.update(there)
                    later.add(LATER_PARTS.get(name))
        except OSError, ValueError, TypeError, AttributeError:
            holes = set()  # Without the list, or with a missing source, all tasks run.
        self.holes = holes - touched
        self.parts = set(map(part_of, holes)) - set(map(part_of, touched)) - later

    def hole_of(self, task: Task) -> str | None:
        """Returns an empty hole that keeps a task from passing, if there is one."""
        # A whole system may miss most holes by chance, but it does nothing without Raft.
        needed = (hole for hole in task.holes if not task.after or part_of(hole) == "2a")
        return next((hole for hole in needed if hole in self.holes), None)
