"""Records where the time of CI goes.

If the environment variable TINYKV_TIMES names a file, each stage and each check appends a line to
it: its kind, its wall and processor seconds, and its name, separated by tabs. .ci/run prints them.
"""

import contextlib
import os
import time
from collections.abc import Iterator
from pathlib import Path

# A stage, such as a build, follows the one before it. Several checks may run at the same time.
STAGE, CHECK = "stage", "check"

# Some tests run ./tinykv themselves. They must not inherit the variable.
FILE = os.environ.pop("TINYKV_TIMES", "")


def record(kind: str, name: str, wall_seconds: float, processor_seconds: float) -> None:
    """Appends a line to the file, if there is one."""
    if FILE:
        with Path(FILE).open("a", encoding="utf-8") as file:
            file.write(f"{kind}\t{wall_seconds:.0f}\t{processor_seconds:.0f}\t{name}\n")


@contextlib.contextmanager
def timed(kind: str, name: str) -> Iterator[None]:
    """Records the time of a block. It includes that of all programs that end within the block."""
    begin, used = time.monotonic(), sum(os.times()[:4])
    try:
        yield
    finally:
        record(kind, name, time.monotonic() - begin, sum(os.times()[:4]) - used)
