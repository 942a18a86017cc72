"""Defines a scenario, and what it works with."""

import contextlib
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import TextIO

from tinykv.console import Failure, say
from tinykv.workspace import Workspace

from .pages import Block, Command

OLD_RELEASE = "38c547d4"  # The upgrade begins with the packages of this commit, release 1.2.0.


class Skipped(Failure):
    """This machine refuses something that a scenario needs."""


@dataclass
class Check:
    """One run of a scenario. `cleanup` removes all that it has created when it ends."""

    workspace: Workspace
    debian: int
    scratch: Path  # All scenarios share this folder, which is deleted after the last one.
    cache: Path
    packages: dict[str, Path]  # The folders with packages, by commit. "" is the working tree.
    log: TextIO
    cleanup: contextlib.ExitStack
    typed: set[Command] = field(default_factory=set)

    def note(self, line: str) -> None:
        """Prints a line, and adds it to the log."""
        say(f"  {line}")
        print(time.strftime("%T"), line, file=self.log)

    def expect(self, holds: bool, claim: str, details: str = "") -> None:
        """Prints a claim that holds. Errors: Failure if it does not."""
        if not holds:
            raise Failure(f"this is not true: {claim}", details)
        self.note(f"ok: {claim}")


@dataclass(frozen=True)
class Scenario:
    """A part of the check. It fails unless `run` types each command of `blocks`."""

    name: str
    summary: str
    run: Callable[[Check], None]
    blocks: Sequence[Block] = ()
    debians: Sequence[int] = (12,)
    is_nightly: bool = True  # Otherwise, it runs only if the user names it.
