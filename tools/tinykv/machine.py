"""Measures whether the machine can do its work, so that its problems are blamed on no code."""

import contextlib
import errno
import os
import re
import shlex
import tempfile
from collections.abc import Iterator
from pathlib import Path

from .cgroup import text_of
from .console import MachineFault
from .workspace import here

MIB = 1 << 20

NO_SPACE = (errno.ENOSPC, errno.EDQUOT)

# The system lacks memory, processes or descriptors.
EXHAUSTED = (errno.ENOMEM, errno.EAGAIN, errno.EMFILE, errno.ENFILE)


def check_space(folder: Path, size_bytes: int) -> None:
    """Raises a MachineFault unless a file of this size fits into a folder, which need not exist.

    A trial also finds what the free space does not show: a quota, a lack of inodes, missing rights.
    """
    folder = existing(folder)
    try:
        with tempfile.TemporaryFile(dir=folder) as file:
            os.posix_fallocate(file.fileno(), 0, size_bytes)
    except OSError as error:  # Other errors say only that the trial is impossible here.
        if fault := fault_of(OSError(error.errno, error.strerror, folder)):
            raise fault from error
        if isinstance(error, PermissionError):
            raise without_rights(folder, folder) from error


def check_rights(top: Path) -> None:
    """Raises a MachineFault if the user may not change all that is below a folder."""
    for folder, folders, files in os.walk(top):
        for path in (Path(folder, name) for name in (".", *folders, *files)):
            if not os.access(path, os.R_OK | os.W_OK) and path.exists() and not path.is_symlink():
                raise without_rights(path, top)


@contextlib.contextmanager
def explaining(folder: Path) -> Iterator[None]:
    """Turns an OSError of work in a folder into a MachineFault, if there is advice for it."""
    try:
        yield
    except OSError as error:
        if isinstance(error, PermissionError):
            check_rights(folder)  # One command then repairs all its files.
        path = error.filename or folder
        if fault := fault_of(OSError(error.errno, error.strerror, path)):
            raise fault from error
        raise


def fault_of(error: OSError) -> MachineFault | None:
    """Explains an error that is due to the disk or to the rights of a file. Else returns None."""
    path = Path(os.path.abspath(os.fsdecode(error.filename or ".")))
    place = shlex.quote(str(existing(path)))
    if error.errno in NO_SPACE:
        which = f"the disk of {path}" if error.filename else "a disk"
        return MachineFault(
            f"{which} is full, or nearly so ({error.strerror}). Free some space, and repeat your "
            "command. To see how much is left, run",
            command=f"df -h {place}" if error.filename else "df -h",
        )
    if error.errno == errno.EROFS:
        return MachineFault(
            f"{path} is on a read-only file system. Work in a copy of your folder on another one. "
            "To see how this one is mounted, run",
            command=f"findmnt --target {place}",
        )
    is_ours = path.is_relative_to(here().root)  # Other folders may rightly belong to others.
    return without_rights(path, existing(path)) if error.errno == errno.EACCES and is_ours else None


def without_rights(path: Path, top: Path) -> MachineFault:
    """Returns the advice for a file or a folder in `top` that the user may not read or write."""
    quoted = shlex.quote(str(top))
    command = f"chmod -R u+rwX {quoted}"
    if existing(path).stat().st_uid != os.getuid():
        command = f"sudo chown -R {os.getuid()} {quoted} && {command}"
    return MachineFault(
        f"you may not write to {path}, or not read it. Perhaps sudo or a container has created "
        "it. If it should be yours, take it back",
        command=command,
    )


def existing(path: Path) -> Path:
    """Returns the path, or else its nearest parent that exists."""
    return next(one for one in (path, *path.absolute().parents) if os.path.exists(one))


def oom_kills() -> int:
    """Returns how many processes the kernel has killed for lack of memory, also in containers."""
    found = re.search(r"^oom_kill (\d+)$", text_of(Path("/proc/vmstat")), re.MULTILINE)
    return int(found[1]) if found else 0
