"""Remembers which tasks of a hand-out have passed, so that the next task is not one of them."""

from __future__ import annotations

import contextlib
import json
from collections.abc import Mapping

from ..files import write_atomically
from ..workspace import Workspace

# This is only advice for the student. No points depend on it.
FILE = "build/passed-tasks.json"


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
    return known
