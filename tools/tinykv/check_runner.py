"""Runs test programs and Python modules of tests side by side, each in a process of its own."""

import contextlib
import math
import os
import pickle
import signal
import subprocess
import sys
import threading
import time
import unittest
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from . import gtest_report, timing
from .console import duration, say
from .gtest_report import FailedCase, Program, Tally
from .process import cores, thread_pool
from .workspace import shown

POLL_SECONDS = 0.05
# After an interrupt, a check gets this time to end the servers that it has started.
CLEAN_UP_SECONDS = 10

# A check in the background gets only the processor time that the others leave, so it may take
# several times as long.
BACKGROUND = ("nice", "-n", "19")
BACKGROUND_SLOWNESS = 4

MODULE_SECONDS_MAX = 3600


@dataclass(frozen=True)
class Check:
    """A program to run. The folder `results` gets its reports and its log."""

    name: str
    command: Sequence[str]
    cwd: Path
    results: Path
    limit_seconds: float
    env: Mapping[str, str] = field(default_factory=dict)


def module_check(name: str, tools: Path, results: Path) -> Check:
    """Returns a check that runs the tests of a Python module below the folder `tools`."""
    command = [sys.executable, "-m", __name__, name, str(results / f"{name}.tally")]
    return Check(name, command, tools, results, MODULE_SECONDS_MAX)


@contextlib.contextmanager
def started(
    checks: Sequence[Check], *, in_background: bool = False
) -> Iterator[Callable[[], Tally]]:
    """Begins to run checks, one on each core. Provides a function that waits for their counts.

    Only checks that do not depend on real time may run `in_background`.
    """
    stop = threading.Event()
    with thread_pool(cores(), stop) as pool:
        futures = [pool.submit(run_one, check, in_background, stop) for check in checks]

        def wait() -> Tally:
            total = Tally()
            for future in futures:
                total.add(future.result())
            return total

        yield wait


def run(checks: Sequence[Check]) -> Tally:
    """Runs checks, one on each core, and counts their cases."""
    with started(checks) as wait:
        return wait()


def run_one(check: Check, in_background: bool, stop: threading.Event) -> Tally:
    """Runs a check, prints a line about it, and counts its cases."""
    log, begin = check.results / f"{check.name}.log", time.monotonic()
    command = [*(BACKGROUND if in_background else ()), *check.command]
    limit_seconds = check.limit_seconds * (BACKGROUND_SLOWNESS if in_background else 1)
    try:
        with log.open("wb") as output, subprocess.Popen(
            command,
            stdin=subprocess.DEVNULL,
            stdout=output,
            stderr=output,
            cwd=check.cwd,
            env={**os.environ, **check.env},
        ) as child:
            failure, processor_seconds = wait_for(child, limit_seconds, stop)
    except OSError as error:
        failure, processor_seconds = f"it cannot be started: {error}", 0.0
    seconds = time.monotonic() - begin
    timing.record(timing.CHECK, check.name, seconds, processor_seconds)
    counted = count(check, failure, log)
    where = f"; its output is in {shown(log)}" if counted.failed else ""
    say(f"  {check.name}: {counted} in {duration(seconds)}{where}")
    return counted


def wait_for(
    child: subprocess.Popen[bytes], limit_seconds: float, stop: threading.Event
) -> tuple[str, float]:
    """Waits for the end of a process. Returns why it has failed, or "", and its processor time."""
    deadline = time.monotonic() + limit_seconds
    is_late, kill_at = False, math.inf
    # Unlike child.poll(), wait4() reports the processor time.
    while not (ended := os.wait4(child.pid, os.WNOHANG))[0]:
        now = time.monotonic()
        if now > kill_at:
            os.kill(child.pid, signal.SIGKILL)
        elif kill_at == math.inf and (now > deadline or stop.is_set()):
            is_late, kill_at = now > deadline, now + CLEAN_UP_SECONDS
            if is_late:  # Ctrl-C has already reached the check, as it is in our process group.
                os.kill(child.pid, signal.SIGINT)
        time.sleep(POLL_SECONDS)
    status = child.returncode = os.waitstatus_to_exitcode(ended[1])
    if is_late:
        failure = f"it did not end within {duration(limit_seconds)}"
    elif status < 0:
        failure = f"it was ended by a signal: {signal.strsignal(-status)}"
    else:
        failure = f"it ended with status {status}" if status else ""
    return failure, ended[2].ru_utime + ended[2].ru_stime


def count(check: Check, failure: str, log: Path) -> Tally:
    """Counts the cases of a check that has ended."""
    report = check.results / f"{check.name}.tally"
    if not failure and report.exists():
        counted: Tally = pickle.loads(report.read_bytes())
        return counted
    output = log.read_text(encoding="utf-8", errors="replace") if log.exists() else ""
    program = Program(check.name, not failure, failure, output)
    return gtest_report.tally([program], check.results)


def run_module(name: str) -> Tally:
    """Runs the tests of one Python module in this process."""
    result = unittest.TestResult()
    result.buffer = True
    unittest.defaultTestLoader.loadTestsFromName(name).run(result)
    failed = [FailedCase(str(case), text) for case, text in [*result.failures, *result.errors]]
    skipped = [f"{case}: {why}" for case, why in result.skipped]
    return Tally(result.testsRun - len(failed) - len(skipped), failed, skipped)


if __name__ == "__main__":
    Path(sys.argv[2]).write_bytes(pickle.dumps(run_module(sys.argv[1])))
