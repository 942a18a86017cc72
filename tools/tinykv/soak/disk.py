"""Provides a disk for one server, which can be filled."""

from __future__ import annotations

import os
import subprocess
from pathlib import Path

from ..console import Failure

# The value of raft.disk_reserve for each store in a soak; see docs/example-config.toml.
RESERVE_BYTES = 128 << 20

# The free space of a "full" disk. It is less than half of the reserve, so a store also rejects
# entries from its leader, but it is not 0, because flushes and compactions need some space.
FREE_BYTES_WHEN_FULL = RESERVE_BYTES * 3 // 8
# A scheduler uses most of the reserve for its records. With this free space, it cannot save any.
SCHEDULER_FREE_BYTES_WHEN_FULL = 10 << 20


class OwnDisk:
    """A file system in memory, mounted at `folder`, for the data of one store or scheduler.

    It seems to be as large as the free space of the disk below. Otherwise, the scheduler would move
    all regions to the larger disks of the other stores. To fill it, it is made smaller.
    """

    def __init__(self, folder: Path, store: int) -> None:
        self.folder = folder
        self.store = store
        folder.mkdir(parents=True)
        found = os.statvfs(folder)
        self._size = found.f_bavail * found.f_frsize
        self._mount(f"size={self._size},mode=700")

    def _mount(self, options: str) -> None:
        command = ["mount", "-t", "tmpfs", "-o", options, "tinykv-soak", self.folder]
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        if done.returncode != 0:
            raise Failure(f"cannot mount a disk at {self.folder}: {done.stderr.strip()}")

    def fill(self, free_bytes: int = FREE_BYTES_WHEN_FULL) -> None:
        """Fills the disk. By default, a store then rejects writes and entries from its leader."""
        found = os.statvfs(self.folder)
        used = (found.f_blocks - found.f_bfree) * found.f_frsize
        self._mount(f"remount,size={used + free_bytes}")

    def clear(self) -> None:
        """Frees the space."""
        self._mount(f"remount,size={self._size}")

    def close(self) -> None:
        """Unmounts the disk and discards its data."""
        unmount(self.folder)


def unmount(folder: Path) -> None:
    """Unmounts a disk if there is one at this path."""
    if folder.is_mount():
        subprocess.run(["umount", "--lazy", folder], capture_output=True, check=False)
