"""Knows where the project keeps its files."""

from __future__ import annotations

import re
from dataclasses import dataclass
from pathlib import Path

# This file is at the root of each hand-out, the tree that students get. It names the commit from
# which the hand-out was made.
HANDOUT = "HANDOUT"

# This file of a hand-out lists the files that students may edit. The grading takes only these.
EDITABLE = "graders/handout-files.txt"
STUBS = "graders/handout-holes.json"  # A hand-out lists its holes here; see restore.py.

# A hand-out begins each C++ file with these lines. They say whether students may edit the file.
OWNER_LINES = re.compile(r"\A// (?:GIVEN:|YOURS,) .*\n\n")


@dataclass(frozen=True)
class Workspace:
    """A checkout of the project. ./tinykv keeps its own files in build/ and .tinykv/."""

    root: Path

    @property
    def is_handout(self) -> bool:
        """Whether this is a student's tree."""
        return (self.root / HANDOUT).exists()

    @property
    def tools(self) -> Path:
        """The source of ./tinykv."""
        return self.root / "tools"

    @property
    def state(self) -> Path:
        """The folder for running servers, their data and logs, and caches."""
        return self.root / ".tinykv"

    def build(self, preset: str) -> Path:
        """Returns the build folder of a preset."""
        return self.root / "build" / preset

    def program(self, preset: str, name: str) -> Path:
        """Returns the path of a program of a preset."""
        return self.build(preset) / "bin" / name


def here() -> Workspace:
    """Returns the checkout that contains this file."""
    return Workspace(Path(__file__).resolve().parents[2])


def shown(path: Path) -> str:
    """Returns a path as a user would type it: relative if it is below the current folder."""
    try:
        return str(path.relative_to(Path.cwd()))
    except (ValueError, FileNotFoundError):
        return str(path)
