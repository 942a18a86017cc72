"""Reads from /proc what a process has used."""

import contextlib
import os
import re
from collections import Counter, defaultdict
from collections.abc import Collection, Iterable, Iterator, Sequence
from pathlib import Path

from tinykv.process import stat_fields


def field(pid: int, file: str, name: str) -> int:
    """Returns the number after `name` in a file that has lines such as "name: 12"."""
    return int(Path(f"/proc/{pid}/{file}").read_text().split(f"\n{name}:")[1].split()[0])


def bytes_written(pid: int) -> int:
    """Returns the bytes that the process has written to files, even if it has deleted them."""
    return field(pid, "io", "write_bytes")


def peak_memory_bytes(pid: int) -> int:
    """Returns the largest resident size so far."""
    return field(pid, "status", "VmHWM") * 1024


def families(heads: Collection[int]) -> Iterator[tuple[int, int, Sequence[str]]]:
    """Yields the head, the id and the fields of /proc/ID/stat for processes and their children."""
    for pid in (int(name) for name in os.listdir("/proc") if name.isdigit()):
        with contextlib.suppress(OSError):
            fields = stat_fields(pid)
            if (head := pid if pid in heads else int(fields[1])) in heads:
                yield head, pid, fields


def seconds_by_family(pids: Iterable[int]) -> dict[int, float]:
    """Returns the processor time of each process with its children, also those that have ended."""
    ticks = dict.fromkeys(pids, 0)
    for head, _, fields in families(ticks):
        ticks[head] += sum(map(int, fields[11:15]))
    return {pid: count / os.sysconf("SC_CLK_TCK") for pid, count in ticks.items()}


def switches_by_thread(pids: Collection[int]) -> Counter[Path]:
    """Returns how often each running thread of processes and their children left its processor."""
    switches: Counter[Path] = Counter()
    for _, pid, _ in families(pids):
        for status in Path(f"/proc/{pid}/task").glob("*/status"):
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):
                counts = re.findall(r"voluntary_ctxt_switches:\s*(\d+)", status.read_text())
                switches[status] = sum(map(int, counts))
    return switches


def thread_seconds(pids: Iterable[int]) -> dict[str, float]:
    """Returns the processor time of the running threads of some processes, by their names."""
    seconds: dict[str, float] = defaultdict(float)
    for stat in (path for pid in pids for path in Path(f"/proc/{pid}/task").glob("*/stat")):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            name, _, numbers = stat.read_text().partition("(")[2].rpartition(")")
            seconds[name] += sum(map(int, numbers.split()[11:13])) / os.sysconf("SC_CLK_TCK")
    return seconds
