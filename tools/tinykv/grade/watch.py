"""./tinykv grade --watch: grades again whenever a source file is saved."""

import contextlib
import os
import time
from collections.abc import Callable, Sequence
from typing import NoReturn

from ..console import Failure, MachineFault, UsageError, report, say
from ..files import SOURCES, listed
from ..workspace import Workspace

POLL_SECONDS = 0.3


class Saved(Exception):
    """A source was saved during a grading, whose result would therefore be out of date."""


def times(workspace: Workspace, suffixes: Sequence[str] = (*SOURCES, ".txt")) -> dict[str, int]:
    """Returns when each source was changed. Editors keep their own files under hidden names."""
    found = {}
    for name in listed(workspace, suffixes):
        with contextlib.suppress(FileNotFoundError):  # An editor is replacing the file.
            if "/." not in f"/{name}":
                found[name] = (workspace.root / name).stat().st_mtime_ns
    return found


def save_check(workspace: Workspace) -> Callable[[], None]:
    """Returns a function that raises Saved once a C++ file differs from what it is now.

    Text files do not count, because the student's code may write one in every grading. The function
    looks only at the files that exist now, which is cheap. A new file matters once another uses it.
    """
    before = times(workspace, SOURCES)
    due = 0.0

    def check() -> None:
        nonlocal due
        if time.monotonic() < due:
            return
        due = time.monotonic() + POLL_SECONDS
        for name, changed in before.items():
            with contextlib.suppress(FileNotFoundError):
                if os.stat(f"{workspace.root}/{name}").st_mtime_ns != changed:
                    raise Saved(name)

    return check


def watch(
    workspace: Workspace, grade: Callable[[], object], sleep: Callable[[float], None] = time.sleep
) -> NoReturn:
    """Calls `grade` now and after each change. If it raises Saved, calls it again at once."""
    while True:
        graded = times(workspace)
        try:
            grade()
        except Saved as saved:
            say(f"you have saved {saved}, so the grading starts again\n")
            sleep(POLL_SECONDS)  # An editor may save several files.
            continue
        except (UsageError, MachineFault):
            raise
        except Failure as failure:
            report(failure)
        say("waiting for you to save a file; Ctrl-C ends this")
        while times(workspace) == graded:
            sleep(POLL_SECONDS)
        sleep(POLL_SECONDS)  # An editor may save several files.
        say()
