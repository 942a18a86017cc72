"""Creates and removes all that the check has on the host: folders, cgroups and processes.

Nothing is ever mounted in the host's mount namespace. So to the host, a root is a plain folder.
"""

import contextlib
import os
import re
import shlex
import signal
import subprocess
import tempfile
import time
import uuid
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

from tinykv.console import Failure
from tinykv.process import output_of

from .check import Skipped

PREFIX = "tinykv-instructions-"
CGROUPS = Path("/sys/fs/cgroup")
MOUNTS = Path("/proc/self/mountinfo")
# If this command is killed, the kernel kills all processes below it, and drops their mounts.
UNSHARE = ("unshare", "--mount", "--propagation=private", "--pid", "--fork", "--kill-child")


@contextlib.contextmanager
def uninterrupted() -> Iterator[None]:
    """Delays Ctrl-C and its like, so that a second one does not stop a removal halfway."""
    old = signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGINT, signal.SIGTERM, signal.SIGHUP})
    try:
        yield
    finally:
        signal.pthread_sigmask(signal.SIG_SETMASK, old)


@contextlib.contextmanager
def folder(parent: Path) -> Iterator[Path]:
    """Provides a new folder, and deletes it afterwards."""
    path = Path(tempfile.mkdtemp(prefix=PREFIX, dir=parent)).resolve()
    try:
        yield path
    finally:
        with uninterrupted():
            # rm itself cannot recognize a bind mount from the same file system.
            if mounted := [point for point in mount_points() if point.is_relative_to(path)]:
                raise Failure(f"{path} is not deleted, because {mounted[0]} is mounted")
            output_of(["rm", "-rf", "--one-file-system", path])


def mount_points() -> list[Path]:
    """Returns the places where this process sees a mount."""
    names = [line.split(b" ")[4] for line in MOUNTS.read_bytes().splitlines()]
    plain = [re.sub(rb"\\(\d{3})", lambda code: bytes([int(code[1], 8)]), one) for one in names]
    return [Path(os.fsdecode(name)) for name in plain]


@contextlib.contextmanager
def cgroups() -> Iterator[dict[str, Path]]:
    """Provides a new cgroup in each hierarchy, by its controllers. Version 2 has the key ""."""
    groups: dict[str, Path] = {}
    name = PREFIX + uuid.uuid4().hex[:8]
    try:
        for line in Path("/proc/self/cgroup").read_text().splitlines():
            _, controllers, own = line.split(":", 2)
            top = CGROUPS / (controllers.removeprefix("name=") or "unified")
            if (CGROUPS / "cgroup.controllers").exists() and not controllers:
                # In version 2, a group with processes gives no controllers to its children.
                top, own = CGROUPS, os.path.dirname(own)
            if not top.exists():
                continue
            group = groups[controllers] = top / own.lstrip("/") / name
            try:
                group.mkdir()
            except OSError as error:
                raise Skipped(f"this machine refuses a new cgroup: {error}") from error
            for file in ("cpuset.cpus", "cpuset.mems") if controllers == "cpuset" else ():
                (group / file).write_text((group.parent / file).read_text())
        if "" not in groups:
            raise Skipped("this machine has not mounted the cgroups of version 2")
        yield groups
    finally:
        with uninterrupted():
            for group in groups.values():
                remove_cgroup(group)


def remove_cgroup(group: Path) -> None:
    """Waits until the killed processes of a cgroup are gone, and removes it with its children."""
    for _ in range(1200):
        for child, _, _ in os.walk(group, topdown=False):
            with contextlib.suppress(OSError):
                os.rmdir(child)
        if not group.exists():
            return
        time.sleep(0.1)
    raise Failure(f"{group} is not removed, because its processes do not end")


def joining(groups: dict[str, Path]) -> list[str]:
    """Returns the words that run a command in these cgroups."""
    moves = "".join(f"echo 0 >{shlex.quote(str(one))}/cgroup.procs; " for one in groups.values())
    return ["sh", "-ec", f'{moves}exec "$@"', "sh"]


@contextlib.contextmanager
def process(words: Sequence[str | Path], **options: Any) -> Iterator[subprocess.Popen[str]]:
    """Starts a program, and kills it afterwards. It also ends if the check itself is killed."""
    options = {"stdin": subprocess.DEVNULL, "text": True, "start_new_session": True, **options}
    with subprocess.Popen(["setpriv", "--pdeathsig", "KILL", *words], **options) as child:
        try:
            yield child
        finally:
            child.kill()
