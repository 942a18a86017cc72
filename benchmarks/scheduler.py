"""./tinykv bench tso and scheduler: start the scheduler that tinykv-bench measures."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Sequence
from pathlib import Path

from tests.harness import temporary_folder
from .cluster import Programs, start_tinykv

# The scheduler of these benchmarks has three members. The data and the logs are in a temporary
# folder below `state`. The members and the folder are always removed.


def measure_timestamps(
    state: Path, programs: Programs, words: Sequence[str], call: Callable[[list], int]
) -> int:
    """Starts a scheduler and passes a command line of tinykv-bench to `call`. Returns its result."""
    with contextlib.ExitStack() as stack:
        scheduler = start_tinykv(programs.server, temporary_folder(state, stack), stack)
        flags = ["--address", str(scheduler.address), "--pids", ",".join(map(str, scheduler.pids))]
        return call([programs.bench, "tso", *words, *flags])


def measure_reports(
    state: Path, programs: Programs, words: Sequence[str], call: Callable[[list], int]
) -> int:
    """Does the same for the benchmark of the reports of regions."""
    with contextlib.ExitStack() as stack:
        scheduler = start_tinykv(programs.server, temporary_folder(state, stack), stack)
        flags = ["--address", str(scheduler.address), "--pids", ",".join(map(str, scheduler.pids))]
        return call([programs.bench, "scheduler", *words, *flags])
