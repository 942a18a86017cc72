"""Recognizes a task that has failed because of the machine. Such a task gets no verdict."""

import os
import shlex
import signal
import tempfile
from pathlib import Path

from .. import machine
from ..console import MachineFault
from ..machine import MIB
from . import points, verdicts
from .limits import Limits
from .task_process import Ended

# A server refuses writes if its disk has less free space than raft.disk_reserve, 256 MiB.
SERVERS_BYTES_MIN = 300 * MIB

# The system's loader ends with this status if it lacks a library of the program.
NOT_LOADED = 127


def check_failure(task: str, verdict: str, ended: Ended, limits: Limits, oom_kills: int) -> None:
    """Raises a MachineFault if the machine may have caused a verdict.

    `oom_kills` counts the processes that the kernel has killed for lack of memory during the task.
    """
    if verdict not in verdicts.FAILURES or ended.excess:
        return
    has_servers = points.runs_real_servers(task)
    if verdict == verdicts.CRASHED:
        check_not_killed(f"the task {task}", ended, limits)
    if has_servers and oom_kills:
        raise killed(f"a process during the task {task}")
    machine.check_space(Path(tempfile.gettempdir()), SERVERS_BYTES_MIN if has_servers else MIB)


def check_listing(program: Path, ended: Ended, limits: Limits) -> None:
    """Raises a MachineFault if the machine has kept a program from listing its tasks."""
    check_not_killed(program.name, ended, limits)
    if ended.status == NOT_LOADED:
        raise built_anew(program, "a library is missing or has changed", ended.stderr)


def check_not_killed(what: str, ended: Ended, limits: Limits) -> None:
    """Raises a MachineFault if another program has killed a process that kept its limits."""
    is_modest = ended.peak_memory_mb * MIB <= limits.memory_bytes or limits.keeps_runs
    if ended.status == -signal.SIGKILL and not ended.over_limit and is_modest:
        raise killed(what)


def killed(what: str) -> MachineFault:
    """Returns the advice after a SIGKILL."""
    return MachineFault(
        f"the system has killed {what}, probably because this machine has run out of memory. "
        "Close other programs, and repeat your command. To run one task at a time, first run",
        command="export TINYKV_JOBS=1",
    )


def not_started(program: Path, error: OSError) -> MachineFault:
    """Returns the advice for a program that was built, but cannot be started."""
    if error.errno in machine.EXHAUSTED:
        return MachineFault(
            f"{program.name} cannot be started: {error.strerror}. Close other programs, and repeat "
            "your command. To see your limits, run",
            command="ulimit -a",
        )
    if os.statvfs(machine.existing(program)).f_flag & os.ST_NOEXEC:
        return MachineFault(
            f"the file system of {program} runs no programs. Work in a copy of your folder on "
            "another one. To see how this one is mounted, run",
            command=f"findmnt --target {shlex.quote(str(program))}",
        )
    if fault := machine.fault_of(error):
        return fault
    if not error.filename:  # There is no folder for temporary files.
        message = f"{error.strerror}. To see whether a disk is full, run"
        return MachineFault(message, command="df -h")
    return built_anew(program, str(error.strerror))


def built_anew(program: Path, why: str, details: str = "") -> MachineFault:
    """Returns the advice for a program that is damaged, or no longer fits the system."""
    return MachineFault(
        f"{program.name} cannot be started: {why}. To build it anew, run this, and repeat your "
        "command",
        details,
        command=f"rm -rf {shlex.quote(str(program.parents[1]))}",
    )
