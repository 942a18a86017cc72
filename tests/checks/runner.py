"""Runs checks in parallel lanes, keeps their logs and results, and prints them as a table."""

import contextlib
import enum
import json
import os
import platform
import re
import shutil
import signal
import subprocess
import time
from collections.abc import Mapping, Sequence
from dataclasses import asdict, dataclass, field
from pathlib import Path

from tinykv.console import GREEN, RED, colour, duration, say
from tinykv.files import write_atomically
from tinykv.workspace import shown

POLL_SECONDS = 0.1
PROGRESS_SECONDS = 60
# An interrupted check gets this time to end the servers that it has started.
CLEAN_UP_SECONDS = 30

# Many commands end with the numbers of their test cases. Any other command counts as one case.
COUNTS = re.compile(r"(\d+) passed, (\d+) failed(?:, \d+ skipped)?")
EXCERPT_LINES = 60
COLUMNS_MAX = 240


class Lane(enum.Enum):
    """The checks of one lane run one after the other, and beside those of the other lanes."""

    MAIN = enum.auto()
    WAITING = enum.auto()  # These checks mostly wait for real servers.
    BACKGROUND = enum.auto()  # These do not depend on real time, and get the lowest priority.


@dataclass(frozen=True)
class Check:
    """A command for the shell, which runs in the root of the checkout."""

    name: str
    command: str
    lane: Lane = Lane.MAIN
    after: Sequence[str] = ()  # It starts when these checks have passed.
    tools: Sequence[str] = ()  # It fails unless these programs are in PATH.
    minutes_max: float = 240
    # These are installed before any check begins. An installation may upgrade the system's headers,
    # and would then make the compiler cache useless.
    packages: Mapping[str, str] = field(default_factory=dict)


@dataclass(frozen=True)
class Result:
    """The numbers of test cases of a check, and its times in seconds."""

    passed: int
    failed: int
    wall: float = 0
    processor: float = 0


@dataclass
class Record:
    """The results so far. They hold only for the files with the digest `tree`."""

    tree: str
    seed: int
    results: dict[str, Result] = field(default_factory=dict)

    @staticmethod
    def load(file: Path) -> Record | None:
        """Returns the saved record, or None if there is no valid one."""
        try:
            saved = json.loads(file.read_text(encoding="utf-8"))
            results = {name: Result(**one) for name, one in saved["results"].items()}
            return Record(saved["tree"], saved["seed"], results)
        except FileNotFoundError, ValueError, KeyError, TypeError:
            return None


@dataclass
class Running:
    """A check that has started."""

    check: Check
    process: subprocess.Popen[bytes]
    begin: float = field(default_factory=time.monotonic)

    def signal(self, number: int) -> None:
        """Sends a signal to all processes of the check."""
        with contextlib.suppress(ProcessLookupError, PermissionError):
            os.killpg(self.process.pid, number)

    def stop(self) -> None:
        """Interrupts the check as Ctrl-C would, and kills what is left of it."""
        self.signal(signal.SIGINT)
        with contextlib.suppress(subprocess.TimeoutExpired):
            self.process.wait(CLEAN_UP_SECONDS)
        self.signal(signal.SIGKILL)
        self.process.wait()


class Runner:
    """Runs checks in `root`. The folder `output` gets a log for each, and the record."""

    RECORD = "results.json"

    def __init__(self, root: Path, output: Path, record: Record, env: Mapping[str, str]) -> None:
        self._root = root
        self._output = output
        self._record = record
        self._env = {**os.environ, **env}
        self._running: dict[Lane, Running] = {}

    def run(self, checks: Sequence[Check]) -> int:
        """Runs the checks that have not passed yet, and reports all. Returns the exit status.

        REQUIRES: each check comes later than those that it waits for.
        """
        self._output.mkdir(parents=True, exist_ok=True)
        results, begin = self._record.results, time.monotonic()
        waiting = [one for one in checks if one.name not in results or results[one.name].failed]
        for check in waiting:
            results.pop(check.name, None)
        if len(waiting) < len(checks):
            say(f"{len(checks) - len(waiting)} checks have already passed on these files")
        next_progress = begin + PROGRESS_SECONDS
        try:
            while waiting or self._running:
                waiting = self._start_some(waiting)
                time.sleep(POLL_SECONDS)
                for running in list(self._running.values()):
                    self._poll(running)
                if time.monotonic() > next_progress:
                    next_progress += PROGRESS_SECONDS
                    self._show_progress(checks, time.monotonic() - begin)
        finally:
            for running in self._running.values():
                running.stop()
        return self._report(checks, time.monotonic() - begin)

    def _log(self, check: Check) -> Path:
        return self._output / f"{check.name}.log"

    def _lines(self, check: Check) -> list[str]:
        return self._log(check).read_text(encoding="utf-8", errors="replace").splitlines() or [""]

    def _start_some(self, waiting: Sequence[Check]) -> list[Check]:
        """Starts the first check of each free lane that is ready. Returns the others."""
        results, left = self._record.results, []
        for check in waiting:
            if check.lane in self._running or not results.keys() >= set(check.after):
                left.append(check)
            elif failed := [name for name in check.after if results[name].failed]:
                self._refuse(check, f"it needs the check {failed[0]}, which has failed")
            elif missing := [name for name in check.tools if not shutil.which(name)]:
                self._refuse(check, f"it needs {' and '.join(missing)} in PATH")
            else:
                self._start(check)
        return left

    def _refuse(self, check: Check, reason: str) -> None:
        self._log(check).write_text(f"{reason}\n", encoding="utf-8")
        self._finish(check, Result(0, 1))

    def _start(self, check: Check) -> None:
        say(f"{check.name}: started; its output goes to {shown(self._log(check))}")
        priority = ["nice", "-n", "19"] if check.lane is Lane.BACKGROUND else []
        with self._log(check).open("wb") as log:
            process = subprocess.Popen(
                [*priority, "sh", "-ec", check.command],
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                cwd=self._root,
                env=self._env,
                process_group=0,
            )
        self._running[check.lane] = Running(check, process)

    def _poll(self, running: Running) -> None:
        """Records the result of a check if it has ended or has run out of time."""
        check, wall = running.check, time.monotonic() - running.begin
        # Unlike Popen.poll(), wait4() reports the processor time.
        pid, status, usage = os.wait4(running.process.pid, os.WNOHANG)
        if pid:
            running.process.returncode = os.waitstatus_to_exitcode(status)
            counts = COUNTS.fullmatch(self._lines(check)[-1])
            passed, failed = map(int, counts.groups()) if counts else (int(status == 0), 0)
            processor = usage.ru_utime + usage.ru_stime
            result = Result(passed, max(failed, int(status != 0)), wall, processor)
        elif wall > check.minutes_max * 60:
            running.stop()
            with self._log(check).open("a", encoding="utf-8") as log:
                print(f"it did not end within {check.minutes_max:g} minutes", file=log)
            result = Result(0, 1, wall)
        else:
            return
        del self._running[check.lane]
        self._finish(check, result)

    def _finish(self, check: Check, result: Result) -> None:
        self._record.results[check.name] = result
        say(f"{check.name}: {verdict_of(result)} in {duration(result.wall)}")
        write_atomically(self._output / self.RECORD, json.dumps(asdict(self._record), indent=1))

    def _show_progress(self, checks: Sequence[Check], seconds: float) -> None:
        done = sum(check.name in self._record.results for check in checks)
        say(f"{done} of {len(checks)} checks have ended after {duration(seconds)}")
        for running in self._running.values():
            say(f"  {running.check.name}: {self._lines(running.check)[-1].strip()[:100]}")

    def _report(self, checks: Sequence[Check], seconds: float) -> int:
        """Prints the failures and the table last, because CI may keep only the end of a log."""
        results = {check.name: self._record.results[check.name] for check in checks}
        for check in checks:
            if results[check.name].failed:
                say(f"\n== {check.name} has failed: {check.command}")
                for line in excerpt_of(self._lines(check)):
                    say(line[:COLUMNS_MAX])
        say("")
        for check in (one for one in checks if results[one.name].failed):
            for line in [line for line in self._lines(check) if line.startswith("FAILED ")][:5]:
                say(f"{check.name}: {line}"[:COLUMNS_MAX])
        width = max(map(len, ["check", *results]))
        say(f"{'check':<{width}}  result  passed  failed  wall s  processor s")
        for name, one in results.items():
            numbers = f"{one.passed:6}  {one.failed:6}  {one.wall:6.0f}  {one.processor:11.0f}"
            say(f"{name:<{width}}  {verdict_of(one)}  {numbers}")
        free = shutil.disk_usage(self._root).free / 2**30
        say(f"{duration(seconds)} on {processors()}; {free:.0f} GiB of disk space are free")
        failed = sum(one.failed for one in results.values())
        say(f"{sum(one.passed for one in results.values())} passed, {failed} failed")
        return 1 if failed else 0


def verdict_of(result: Result) -> str:
    """Returns "passed" or "FAILED"."""
    return colour("FAILED", RED) if result.failed else colour("passed", GREEN)


def excerpt_of(lines: Sequence[str]) -> Sequence[str]:
    """Returns the failed test cases if the output lists them, and otherwise its end."""
    first = next((n for n, line in enumerate(lines) if line.startswith("FAILED ")), None)
    return lines[-EXCERPT_LINES:] if first is None else lines[first : first + EXCERPT_LINES]


def processors() -> str:
    """Returns the number and the name of this machine's processors."""
    names = re.findall(r"model name\s*: (.*)", Path("/proc/cpuinfo").read_text(encoding="utf-8"))
    return f"{os.process_cpu_count()} cores of {names[0] if names else platform.machine()}"
