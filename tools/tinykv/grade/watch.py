"""./tinykv grade --watch: grades again whenever a source file is saved."""

from __future__ import annotations

import contextlib
import time
from collections.abc import Callable
from typing import NoReturn

from ..console import Failure, UsageError, report, say
from ..files import listed
from ..workspace import Workspace

POLL_SECONDS = 0.3


def times(workspace: Workspace) -> dict[str, int]:
    """Returns when each source was changed. Editors keep their own files under hidden names."""
    found = {}
    for name in listed(workspace, [".h", ".hpp", ".cc", ".cpp", ".txt"]):
        with contextlib.suppress(FileNotFoundError):  # An editor is replacing the file.
            if "/." not in f"/{name}":
                found[name] = (workspace.root / name).stat().st_mtime_ns
    return found


def watch(
    workspace: Workspace, grade: Callable[[], object], sleep: Callable[[float], None] = time.sleep
) -> NoReturn:
    """Calls `grade` now and after each change, also after one that happens during a call."""
    while True:
        graded = times(workspace)
        try:
            grade()
        except UsageError:
            raise
        except Failure as failure:
            report(failure)
        say("waiting for you to save a file; Ctrl-C ends this")
        while times(workspace) == graded:
            sleep(POLL_SECONDS)
        sleep(POLL_SECONDS)  # An editor may save several files.
        say()
