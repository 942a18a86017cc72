"""Runs other programs."""

from __future__ import annotations

import contextlib
import math
import os
import re
import shutil
import subprocess
import threading
from collections.abc import Callable, Iterator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from functools import cache
from pathlib import Path

from . import cgroup
from .console import Failure


def cores() -> int:
    """Returns how many programs to run at a time: one per core, at most one per 2 GiB."""
    if chosen := os.environ.get("TINYKV_JOBS"):
        if not re.fullmatch(r"[1-9][0-9]{0,3}", chosen):
            raise Failure(f"TINYKV_JOBS must be a number from 1 to 9999, and not '{chosen}'")
        return int(chosen)
    usable = min(len(os.sched_getaffinity(0)), cgroup.limits().cores)
    return max(1, min(math.ceil(usable), round(machine_memory_bytes() / (2 << 30))))


def machine_memory_bytes() -> float:
    """Returns the memory of this machine, or of this container if that has less."""
    whole = os.sysconf("SC_PAGE_SIZE") * os.sysconf("SC_PHYS_PAGES")
    return min(whole, cgroup.limits().memory_bytes)


@contextlib.contextmanager
def thread_pool(threads: int, stop: threading.Event) -> Iterator[ThreadPoolExecutor]:
    """Provides threads that run programs. An exception sets `stop`, which ends the programs."""
    with ThreadPoolExecutor(threads) as pool:
        try:
            yield pool
        except BaseException:
            stop.set()
            pool.shutdown(wait=True, cancel_futures=True)
            raise


def follow(
    command: Sequence[str | Path],
    on_line: Callable[[str], None],
    *,
    cwd: Path | None = None,
    env: Mapping[str, str] | None = None,
) -> int:
    """Runs a command and passes each line of its output to `on_line`. Returns its exit status.

    An exception, such as Ctrl-C, ends the program.
    """
    with subprocess.Popen(
        [str(word) for word in command],
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        cwd=cwd,
        env=None if env is None else {**os.environ, **env},
        encoding="utf-8",
        errors="replace",
    ) as child:
        try:
            assert child.stdout is not None
            for line in child.stdout:
                on_line(line.rstrip("\n"))
            return child.wait()
        except BaseException:
            child.terminate()
            raise


def capture(
    command: Sequence[str | Path], *, cwd: Path | None = None, env: Mapping[str, str] | None = None
) -> tuple[int, str]:
    """Runs a command. Returns its exit status and its output."""
    lines: list[str] = []
    status = follow(command, lines.append, cwd=cwd, env=env)
    return status, "\n".join(lines)


def stdout_or_nothing(command: Sequence[str], cwd: Path | None = None) -> str:
    """Returns the untranslated output of a tool, or "" if it is missing or takes a minute."""
    env = {**os.environ, "LC_ALL": "C"}
    try:
        done = subprocess.run(command, capture_output=True, timeout=60, cwd=cwd, env=env)
    except (OSError, subprocess.TimeoutExpired):
        return ""
    return done.stdout.decode(errors="replace")


def version_of(*command: str | Path) -> tuple[int, ...]:
    """Returns the version that a command prints, or () if the program is missing."""
    if shutil.which(command[0]) is None:
        return ()
    status, text = capture(command, cwd=Path("/"))  # In a module, go would switch its version.
    match = re.search(r"(\d+)\.(\d+)\.?(\d*)", text)
    return tuple(int(part or 0) for part in match.groups()) if match and status == 0 else ()


def memory_bytes(pid: int) -> int:
    """Returns the resident memory of a process, or 0 if it has ended."""
    try:
        pages = Path(f"/proc/{pid}/statm").read_text(encoding="ascii").split()[1]
    except (OSError, IndexError):
        return 0
    return int(pages) * os.sysconf("SC_PAGE_SIZE")


def stat_fields(pid: int) -> list[str]:
    """Returns the fields of /proc/PID/stat from number 3 on; see proc(5). Errors: OSError."""
    stat = Path(f"/proc/{pid}/stat").read_text(encoding="utf-8", errors="replace")
    return stat[stat.rindex(")") + 2 :].split()


def processor_seconds(pid: int) -> float:
    """Returns the processor time that a running process has used."""
    fields = stat_fields(pid)
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


@cache
def can_mount() -> bool:
    """Returns whether this process may create mount namespaces, by trying it."""
    trial = ["unshare", "--mount", "mount", "--bind", "/tmp", "/tmp"]
    return subprocess.run(trial, capture_output=True, check=False).returncode == 0


def output_of(words: Sequence[str | Path], folder: Path | None = None) -> str:
    """Runs a program and returns its output. Errors: Failure with the output."""
    status, output = capture(words, cwd=folder)
    if status != 0:
        raise Failure(f"{words[0]} ended with status {status}; see above", output)
    return output
