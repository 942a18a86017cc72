"""Reads the limits of a container or a service. The usual system calls show the whole host."""

import math
from dataclasses import dataclass
from pathlib import Path, PurePosixPath


@dataclass(frozen=True)
class Limits:
    """The resources that this process may use. Infinity stands for no limit."""

    cores: float = math.inf
    memory_bytes: float = math.inf


def limits(root: Path = Path("/")) -> Limits:
    """Returns the lowest limits of this process's cgroups and their parents, in version 1 or 2."""
    cores = memory = math.inf
    for folder in folders(root):
        for quota in (("cpu.max",), ("cpu.cfs_quota_us", "cpu.cfs_period_us")):
            numbers = [number for name in quota for number in numbers_in(folder / name)]
            if len(numbers) == 2:  # The group may run for a quota of time in each period.
                cores = min(cores, numbers[0] / numbers[1])
        for name in ("memory.max", "memory.limit_in_bytes"):
            memory = min([memory, *numbers_in(folder / name)])
    return Limits(cores, memory)


def folders(root: Path) -> list[Path]:
    """Returns the folders that may have limits. In a container, often only the top one exists."""
    found = [root / "sys/fs/cgroup"]
    for line in text_of(root / "proc/self/cgroup").splitlines():
        controllers, _, path = line.partition(":")[2].partition(":")
        group = PurePosixPath(path.lstrip("/"))
        found += [found[0] / controllers / one for one in (group, *group.parents)]
    return found


def numbers_in(file: Path) -> list[int]:
    """Returns the positive numbers in a file. Without a limit, it has "max" or -1 instead."""
    return [int(word) for word in text_of(file).split() if word.isdecimal() and int(word) > 0]


def text_of(file: Path) -> str:
    """Returns the text of a file, or "" if this system lacks or hides it."""
    try:
        return file.read_text(encoding="utf-8", errors="replace")
    except OSError:
        return ""
