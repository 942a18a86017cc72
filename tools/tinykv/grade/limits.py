"""Limits what the processes of a task may use, so that a mistake cannot take the machine down.

A Meter reads /proc while the task runs. The kernel's own limits would not do: sanitizers reserve
terabytes of addresses, and a failed allocation does not show where the student's code was.
"""

import math
import os
import resource
import time
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from .. import process
from ..console import duration

MIB = 1 << 20

# A loop can take some GiB of memory in a second. Only the checks that read many files are rarer.
POLL_SECONDS = 0.05
SLOW_POLL_SECONDS = 0.25

# The last run of a search frees all its states. It gets the time of one more run for so many bytes.
KEPT_BYTES_PER_RUN_LIMIT = 128 * MIB


@dataclass(frozen=True)
class Limits:
    """The resources of a task and its servers. graders/task/run_start.h says what a run is."""

    run_seconds: float = math.inf  # The processor time of one run.
    busy_seconds: float = math.inf  # The processor time of a further thread that never waits.
    memory_bytes: int = 1024 * MIB  # For each process.
    keeps_runs: bool = False  # If set, `memory_bytes` limits only what one run adds.
    run_output_bytes: int = 256 * MIB  # The prints of one run, and its writes to files.
    disk_bytes: int = 1024 * MIB  # For the temporary folder, and for each file anywhere.
    files: int = 10_000
    descriptors: int = 4096  # For each process. This must be a power of two.
    threads: int = 4096

    def total_memory_bytes(self) -> int:
        """Returns the limit for a task with all its runs and servers."""
        there = memory_for_tasks()
        if self.keeps_runs:
            return int(there)
        return int(min(there, max(self.memory_bytes * 3 / 2, there * 2 / 3)))


@dataclass(frozen=True)
class Excess:
    """A limit that the process `pid` has exceeded. `what` continues a sentence about it."""

    pid: int
    what: str
    is_time: bool = False
    thread: int | None = None  # The thread to blame, if it is known.


def memory_for_tasks() -> float:
    """Returns three quarters of the machine's memory."""
    # The sandbox of a class hides its cgroup, but sets this limit to three quarters of its memory.
    return min(process.machine_memory_bytes() * 3 / 4, own_limits(resource.RLIMIT_DATA)[0])


def own_limits(kind: int) -> list[float]:
    """Returns the kernel's soft and hard limit for this process."""
    return [math.inf if one == resource.RLIM_INFINITY else one for one in resource.getrlimit(kind)]


def tasks_at_once(limits: Limits) -> int:
    """Returns how many tasks may run in parallel. One mistake often takes all to their limit."""
    return max(1, min(process.cores(), int(memory_for_tasks() // limits.memory_bytes)))


def restrict(pid: int, limits: Limits) -> None:
    """Lets the kernel limit the size of each file, and prevents core dumps."""
    # With 0 instead of 1, the kernel would still pipe a dump to a program such as Ubuntu's apport.
    core = int(min(1, own_limits(resource.RLIMIT_CORE)[1]))
    size = int(min(limits.disk_bytes, own_limits(resource.RLIMIT_FSIZE)[0]))
    with suppress(ProcessLookupError):  # It has ended already.
        resource.prlimit(pid, resource.RLIMIT_CORE, (core, core))
        resource.prlimit(pid, resource.RLIMIT_FSIZE, (size, size))


class Meter:
    """Compares a process group with its limits. `pid` leads the group, and is the grader."""

    def __init__(self, pid: int, limits: Limits, scratch: Path, cwd: Path) -> None:
        self._pid, self._limits, self._scratch, self._cwd = pid, limits, scratch, cwd
        self._total_memory_bytes = limits.total_memory_bytes()
        self._members = [pid]
        self._next_poll = self._next_slow_poll = 0.0
        self._reported = 0
        self._run_began = (0.0, 0)  # The processor time and the output before the current run.
        self._kept_bytes = 0
        self._names_max = len(os.listdir(cwd)) + limits.files
        self._waits: dict[int, tuple[int, float]] = {}  # A thread's waits, and its time by then.

    def excess(self, reported: int, printed: int) -> Excess | None:
        """Returns a limit that is exceeded. The arguments count the bytes from the pipes."""
        now = time.monotonic()
        if now < self._next_poll:
            return None
        self._next_poll = now + POLL_SECONDS
        found = self._of_run(reported, printed) or self._of_processes()
        if found is None and now >= self._next_slow_poll:
            self._members = members_of(self._pid)
            found = self._of_scratch() or self._of_threads()
            self._next_slow_poll = time.monotonic() + SLOW_POLL_SECONDS
        if found:  # The caller may ask again at once.
            self._next_poll = self._next_slow_poll = 0.0
        return found

    def _of_processes(self) -> Excess | None:
        limits = self._limits
        states = {pid: numbers_in(f"{pid}/status") for pid in self._members}
        memory = {pid: memory_in(state) for pid, state in states.items()}
        largest = max(memory, key=memory.__getitem__)
        if memory[largest] - self._kept_bytes > limits.memory_bytes:
            return Excess(largest, f"needed more than {limits.memory_bytes // MIB} MiB of memory")
        if sum(memory.values()) > self._total_memory_bytes:
            size = self._total_memory_bytes // MIB
            return Excess(largest, f"took the task beyond {size} MiB, its share of this machine")
        threads = {pid: state.get("Threads", 0) for pid, state in states.items()}
        if sum(threads.values()) > limits.threads:
            what = f"had more than {limits.threads} threads"
            return Excess(max(threads, key=threads.__getitem__), what)
        for pid, state in states.items():
            if state.get("FDSize", 0) > limits.descriptors and has_files(pid, limits.descriptors):
                return Excess(pid, f"had more than {limits.descriptors} open files")
        return None

    def _of_run(self, reported: int, printed: int) -> Excess | None:
        pid, limits = self._pid, self._limits
        # The kernel's count includes files, but a grader with a key hides it.
        output = max(printed, numbers_in(f"{pid}/task/{pid}/io").get("wchar", 0))
        try:
            now = (process.processor_seconds(pid), output)
        except OSError:  # If /proc is mounted with hidepid, it hides a grader with a key.
            return None
        if reported != self._reported:
            self._reported, self._run_began = reported, now
            self._kept_bytes = memory_of(pid) if limits.keeps_runs else 0
        seconds = now[0] - self._run_began[0]
        seconds_max = limits.run_seconds * (1 + self._kept_bytes // KEPT_BYTES_PER_RUN_LIMIT)
        if seconds > seconds_max:
            what = f"used {duration(seconds_max)} of processor time for a single run"
            return Excess(pid, what, is_time=True)
        if output - self._run_began[1] > limits.run_output_bytes:
            size = limits.run_output_bytes // MIB
            return Excess(pid, f"printed or wrote more than {size} MiB in a single run")
        # All tasks share this folder, so only one that is in a long run gets the blame.
        if seconds > SLOW_POLL_SECONDS and len(os.listdir(self._cwd)) > self._names_max:
            return Excess(pid, f"created more than {limits.files} files in your folder")
        return None

    def _of_scratch(self) -> Excess | None:
        limits = self._limits
        files, size = content_of(self._scratch, limits.files + 1)
        if files > limits.files:
            what = f"created more than {limits.files} files"
        elif size > limits.disk_bytes:
            what = f"filled more than {limits.disk_bytes // MIB} MiB with files"
        else:
            return None
        return Excess(max(self._members, key=written_by), what)

    def _of_threads(self) -> Excess | None:
        """Finds an endless loop in a server or a client, which does not report its runs."""
        if self._limits.busy_seconds == math.inf:
            return None
        for pid in self._members:
            for thread, seconds in running_threads(pid).items():
                waits = numbers_in(f"{pid}/task/{thread}/status").get("voluntary_ctxt_switches")
                if waits is None or thread == self._pid:
                    continue
                before = self._waits.get(thread)
                if before is None or before[0] != waits:
                    self._waits[thread] = (waits, seconds)
                elif seconds - before[1] > self._limits.busy_seconds:
                    what = f"computed for {duration(self._limits.busy_seconds)} without a pause"
                    return Excess(pid, what, is_time=True, thread=thread)
        return None


def members_of(group: int) -> list[int]:
    """Returns the processes of a group, beginning with its leader."""
    found = [group]
    for pid in map(int, filter(str.isdigit, os.listdir("/proc"))):
        with suppress(OSError):  # The process has ended.
            if pid != group and os.getpgid(pid) == group:
                found.append(pid)
    return found


def numbers_in(name: str) -> dict[str, int]:
    """Returns the lines "NAME: NUMBER" of a file in /proc, or nothing if it cannot be read."""
    try:
        lines = Path("/proc", name).read_text(encoding="utf-8", errors="replace").splitlines()
    except OSError:
        return {}
    pairs = (line.split() for line in lines)
    return {one[0][:-1]: int(one[1]) for one in pairs if len(one) > 1 and one[1].isdecimal()}


def memory_in(status: dict[str, int]) -> int:
    """Returns the bytes of memory and swap space in the status of a process."""
    return (status.get("VmRSS", 0) + status.get("VmSwap", 0)) << 10


def memory_of(pid: int) -> int:
    """Returns the bytes of memory and swap space that a process uses now."""
    return memory_in(numbers_in(f"{pid}/status"))


def has_files(pid: int, count: int) -> bool:
    """Returns whether a process with room for more than `count` open files really has more.

    The kernel doubles this room when it is full, but a process also inherits it from its parent.
    """
    try:
        return len(os.listdir(f"/proc/{pid}/fd")) > count
    except PermissionError:  # A grader with a key hides its files.
        return numbers_in(f"{pid}/status").get("FDSize", 0) > numbers_in("self/status")["FDSize"]
    except FileNotFoundError:  # It has ended.
        return False


def written_by(pid: int) -> int:
    """Returns how many bytes a process has written."""
    return numbers_in(f"{pid}/io").get("wchar", 0)


def running_threads(pid: int) -> dict[int, float]:
    """Returns the threads of a process that do not wait, each with its processor time."""
    found = {}
    with suppress(OSError):  # The process has ended.
        for thread in os.listdir(f"/proc/{pid}/task"):
            with suppress(OSError):
                stat = Path(f"/proc/{pid}/task/{thread}/stat").read_bytes()
                fields = stat.rpartition(b")")[2].split()  # See proc(5).
                if fields[:1] == [b"R"]:
                    ticks = int(fields[11]) + int(fields[12])
                    found[int(thread)] = ticks / os.sysconf("SC_CLK_TCK")
    return found


def content_of(folder: Path, files_max: int) -> tuple[int, int]:
    """Returns the number and the bytes of the files below a folder. Stops at `files_max`."""
    files = size = 0
    waiting = [str(folder)]
    while waiting:
        with suppress(OSError), os.scandir(waiting.pop()) as entries:  # The task deletes files.
            for entry in entries:
                files += 1
                with suppress(OSError):
                    size += entry.stat(follow_symlinks=False).st_blocks * 512
                if files >= files_max:
                    return files, size
                if entry.is_dir(follow_symlinks=False):
                    waiting.append(entry.path)
    return files, size
