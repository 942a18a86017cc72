"""Describes a command of ./tinykv. Each top-level folder lists its own in its commands.py."""

import enum
from collections.abc import Callable, Sequence
from dataclasses import dataclass

from .flags import Parser
from .workspace import Workspace

# It adds its flags to the parser, parses the words, runs the command, and returns the exit status.
type Run = Callable[[Workspace, Parser, Sequence[str]], int]


class Group(enum.Enum):
    """The readers of the help, in its order. The values are its headings."""

    STUDENTS = "For students: take the course"
    USERS = "For users: run the database"
    INSTRUCTORS = "For instructors: teach the course"
    CONTRIBUTORS = "For contributors: build and test"


@dataclass(frozen=True)
class Command:
    """One command. `load` names a lazy import, so only the command that runs is imported."""

    group: Group
    summary: str
    load: Callable[[], Run]
