"""Accepts a pass only from the grader that was built, for the task that it was given.

A student's code runs in the grader's process, and may write to the result pipe. So each process
gets a key, which graders/task/report_key.h hides until the task has passed.
"""

import os
import secrets
from collections.abc import Sequence
from dataclasses import dataclass, field
from pathlib import Path

from ..workspace import Workspace
from . import inspection


@dataclass(frozen=True)
class Key:
    """The secret for one run of a task."""

    program: tuple[int, ...]
    order: str
    secret: str = field(default_factory=lambda: secrets.token_hex(16))

    def message_for(self, pid: int) -> bytes:
        """Returns what a new process gets. An earlier task may have replaced its program."""
        is_same = identity(Path(f"/proc/{pid}/exe")) == self.program
        return f"{self.order} {self.secret}".encode() if is_same else b""


class Guard:
    """Watches one grading. `flags` describe what looks like an attempt to forge a result."""

    def __init__(self) -> None:
        self.flags: list[str] = []
        self._programs: dict[Path, tuple[int, ...]] | None = None

    def note_build(self, workspace: Workspace, preset: str, programs: Sequence[str]) -> None:
        """Inspects the build. Only the first call counts, because no student's code has run."""
        if self._programs is None:
            paths = [workspace.program(preset, name) for name in programs]
            self._programs = {path: identity(path) for path in paths}
            self.flags += inspection.findings(workspace, preset)

    def key_for(self, program: Path, task: str, seeds: range) -> Key:
        """Returns a new key."""
        return Key((self._programs or {}).get(program, ()), f"{task} {seeds[0]} {len(seeds)}")


def identity(file: Path) -> tuple[int, ...]:
    """Returns numbers that change if a file is written or replaced. Users cannot set a ctime."""
    try:
        found = os.stat(file)
    except OSError:
        return (0,)
    return found.st_dev, found.st_ino, found.st_ctime_ns
