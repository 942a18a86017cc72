"""Measures the time of a sync, and makes the syncs of servers as slow as those of a cloud disk."""

import ctypes
import os
import statistics
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from tinykv.console import Failure
from tinykv.process import output_of

COMPILER = "cc"
SYNCS = 25
BLOCK = bytes(4096)

# This library replaces two functions of the C library, so it has no effect on programs in Go.
SOURCE = """
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static volatile struct { uint64_t count, is_fast; }* shared = MAP_FAILED;

__attribute__((constructor)) static void map_file(void) {
  const char* path = getenv("SLOW_SYNC_FILE");
  if (path == NULL) return;
  int file = open(path, O_RDWR);
  shared = mmap(NULL, sizeof *shared, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  close(file);
}

static int slowly(long call, int file) {
  if (shared != MAP_FAILED && shared->is_fast) return syscall(call, file);
  struct timespec left = {MS / 1000, MS % 1000 * 1000000};
  while (nanosleep(&left, &left) != 0) continue;
  if (shared != MAP_FAILED) __atomic_fetch_add(&shared->count, 1, __ATOMIC_RELAXED);
  return syscall(call, file);
}

int fsync(int file) { return slowly(SYS_fsync, file); }
int fdatasync(int file) { return slowly(SYS_fdatasync, file); }
"""


def sync_ms(folder: Path, library: Path | None = None) -> float:
    """Returns the median time to overwrite a block and sync it, with the function of `library`."""
    sync = ctypes.CDLL(str(library)).fdatasync if library else os.fdatasync
    times = []
    with tempfile.TemporaryFile(dir=folder) as file:
        for _ in range(SYNCS):
            begin = time.monotonic()
            os.pwrite(file.fileno(), BLOCK, 0)
            sync(file.fileno())
            times.append(1000 * (time.monotonic() - begin))
    return statistics.median(times)


class SlowSyncs:
    """A library that adds some time to each sync, and counts the syncs of each system."""

    def __init__(self, folder: Path, added_ms: int) -> None:
        """Compiles the library in `folder`."""
        self.library = folder / "slow_syncs.so"
        source = self.library.with_suffix(".c")
        source.write_text(SOURCE)
        output_of([COMPILER, f"-DMS={added_ms}", "-shared", "-fPIC", source, "-o", self.library])
        self.library.chmod(0o755)  # PostgreSQL may run as another user.

    @contextmanager
    def preloaded(self, system: str) -> Iterator[None]:
        """Gives the library to the processes that start meanwhile. Their syncs are still fast."""
        file = self._count_file(system)
        file.write_bytes(bytes(8) + b"\1" * 8)
        file.chmod(0o666)
        before = dict(os.environ)
        libraries = f"{self.library} {before.get('LD_PRELOAD', '')}"
        os.environ.update(LD_PRELOAD=libraries, SLOW_SYNC_FILE=str(file))
        try:
            yield
        finally:
            os.environ.clear()
            os.environ.update(before)

    @contextmanager
    def slowed(self) -> Iterator[None]:
        """Makes the syncs of all systems slow meanwhile."""
        self._set_fast(False)
        try:
            yield
        finally:
            self._set_fast(True)

    def check(self, system: str, least: int) -> int:
        """Returns the number of a system's slow syncs. Errors: Failure if it is below `least`."""
        count = int.from_bytes(self._count_file(system).read_bytes()[:8], sys.byteorder)
        if count < least:
            raise Failure(f"{system} has needed at least {least} syncs, but {count} were slow")
        return count

    def _set_fast(self, is_fast: bool) -> None:
        for path in self.library.parent.glob("*.syncs"):
            with path.open("r+b") as file:
                os.pwrite(file.fileno(), bytes([is_fast] * 8), 8)

    def _count_file(self, system: str) -> Path:
        return self.library.with_name(f"{system}.syncs")
