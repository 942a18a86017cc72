"""Corrects the dates of files, by which ninja decides what to compile.

A wrong date makes ninja miss a change, or run CMake again and again.
"""

import contextlib
import hashlib
import json
import os
import shlex
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

from . import prefixes, setup
from .console import MachineFault, say
from .files import IGNORED, SOURCES, files_of_student, write_atomically
from .process import capture
from .workspace import Workspace

# The build reads files with these suffixes.
INPUTS = (*SOURCES, ".txt", ".cmake", ".json", ".proto", ".html", ".js", ".css", ".toml")

# This file of a build folder has the digests of the student's files when the last build began.
SEEN = ".student-files.json"


def repair_future(workspace: Workspace, folder: Path) -> None:
    """Leaves no file of the build in `folder` dated ahead of the clock. Errors: MachineFault.

    Such dates come from a clock that went back, or from an archive of another time zone.
    """
    outputs = dict(dated(folder.resolve()))
    inputs = {path: ns for path, ns in dated(workspace.root) if path.endswith(INPUTS)}
    inputs |= {path: ns for path, ns in inputs_of_cmake(folder) if path not in outputs}
    with tempfile.TemporaryFile(dir=folder) as file:  # A file server has a clock of its own.
        now = os.fstat(file.fileno()).st_mtime_ns
    for path in (path for path, ns in outputs.items() if ns > now):
        os.utime(path, (1, 1), follow_symlinks=False)  # It may be older than any of its inputs.
    if not (early := sorted(path for path, ns in inputs.items() if ns > now)):
        return
    for path in early:
        if not Path(path).is_relative_to(workspace.root):
            raise MachineFault(
                f"the clock of this machine is wrong: it says {time.ctime(now / 1e9)}, but {path} "
                f"is from {time.ctime(inputs[path] / 1e9)}. Set it, for example with",
                command=setup.as_root("timedatectl set-ntp true"),
            )
    for path in early:
        try:
            os.utime(path, ns=(now, now))
        except OSError as error:
            raise MachineFault(
                f"{path} is dated in the future, so the build cannot tell what has changed, and "
                f"the date cannot be set ({error.strerror}). To correct all such dates, run",
                command=setup.as_root(
                    f"find {shlex.quote(str(workspace.root))} -newermt now -exec touch -h {{}} +"
                ),
            ) from error
    more = f" and {len(early) - 1} more files were" if early[1:] else " was"
    say(f"{os.path.relpath(early[0], workspace.root)}{more} dated in the future; this is corrected")


def dated(top: str | Path) -> Iterator[tuple[str, int]]:
    """Yields each file below a folder with the time of its last write. Skips IGNORED folders."""
    with contextlib.suppress(OSError), os.scandir(top) as entries:
        for entry in entries:
            with contextlib.suppress(OSError):  # An editor is replacing the file.
                if not entry.is_dir(follow_symlinks=False):
                    yield entry.path, entry.stat(follow_symlinks=False).st_mtime_ns
                elif entry.name not in IGNORED:
                    yield from dated(entry.path)


def inputs_of_cmake(folder: Path) -> Iterator[tuple[str, int]]:
    """Yields the files that CMake has read, with their times. Some belong to the system."""
    if not (folder / "build.ninja").exists():
        return
    query = ["ninja", "-t", "query", "build.ninja"]
    for line in capture(query, cwd=folder, env={"PATH": prefixes.search_path()})[1].splitlines():
        if line.startswith("    "):  # Each path is indented, and "| " marks an implicit input.
            path = os.path.realpath(folder / line.strip().removeprefix("| "))
            with contextlib.suppress(OSError):  # Some inputs are targets, and no files.
                yield path, os.stat(path).st_mtime_ns


def touch_changed_files(workspace: Workspace, folder: Path) -> None:
    """Makes ninja notice the student's files that have changed, but are older than the last build.

    mv, cp -p and unzip keep the date of an old file. A clock that went back has the same effect.
    """
    before: dict[str, str] = {}
    built = 0
    with contextlib.suppress(FileNotFoundError, ValueError):  # There was no complete build yet.
        before = json.loads((folder / SEEN).read_bytes())
        built = (folder / ".ninja_log").stat().st_mtime_ns
    now = {}
    for name in files_of_student(workspace):
        file = workspace.root / name
        with contextlib.suppress(FileNotFoundError):  # An editor is replacing the file.
            now[name] = hashlib.sha256(file.read_bytes()).hexdigest()
            if now[name] != before.get(name) and file.stat().st_mtime_ns <= built:
                os.utime(file)
    if now != before:
        write_atomically(folder / SEEN, json.dumps(now))


def times_of_saves(workspace: Workspace) -> set[int]:
    """Returns when the student's files were last written."""
    found = set()
    for name in files_of_student(workspace):
        with contextlib.suppress(OSError):  # An editor is replacing the file.
            found.add((workspace.root / name).stat().st_mtime_ns)
    return found


def backdate_objects(folder: Path, saved_ns: int) -> None:
    """Makes all objects older than a file that was saved during the build.

    The compiler may have read that file before the save. But it wrote its object afterwards, so
    ninja would take the object for up to date, and the student's change would be lost.
    """
    for file in folder.rglob("*.o"):
        with contextlib.suppress(OSError):
            if file.stat().st_mtime_ns >= saved_ns:
                os.utime(file, ns=(saved_ns - 1, saved_ns - 1))
