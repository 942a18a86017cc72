"""Runs tinykv-ctl and curl for many threads, and keeps a log of all commands."""

import json
import shlex
import subprocess
import tempfile
import threading
import time
from collections.abc import Callable, Generator, Sequence
from pathlib import Path
from typing import Any, TypeVar

from tinykv.console import Failure, say
from tinykv.soak.verdicts import Verdict

from .tasks import Cancelled, Missed, Tasks

Json = dict[str, Any]
Result = TypeVar("Result")

COMMANDS_SUCCEED = "no command fails without a reason"

# docs/limits.md recommends this deadline during a load of gigabytes. Loads must not need it.
PATIENT = ("--deadline", "1m")
OUTAGES = ("UNAVAILABLE", "DEADLINE_EXCEEDED")
ATTEMPTS_MAX = 4
RETRY_PAUSE_SECONDS = 3.0
PIPE_BYTES = 1 << 20


class CommandFailed(Failure):
    """A program has ended with an error. `code` is that of tinykv-ctl --json, or ""."""

    def __init__(self, message: str, code: str) -> None:
        super().__init__(message)
        self.code = code


class Commands:
    """Runs programs. It is thread-safe."""

    def __init__(self, ctl: Path, log: Path, tasks: Tasks) -> None:
        self._count = 0
        self._excused: list[str] = []  # The errors that the manual allows.
        self._unexcused: list[str] = []
        self._ctl = ctl
        self._log = log
        self._tasks = tasks
        self._lock = threading.Lock()
        self._running: dict[subprocess.Popen[bytes], tuple[str, float]] = {}

    def ctl(self, address: str, *words: str) -> list[str]:
        """Returns a command line of tinykv-ctl."""
        return [str(self._ctl), "--address", address, *words]

    def lines(self, command: Sequence[str], typed: bytes = b"") -> Generator[bytes]:
        """Yields the output of a program. Closing the generator kills the program.

        Errors: CommandFailed after the last line, if the exit status is not 0.
        """
        words = command[3:] if command[1] == "--address" else command[1:]
        name = shlex.join([Path(command[0]).name, *(word[:100] for word in words)])
        begin = time.monotonic()
        with tempfile.TemporaryFile() as stdin, tempfile.TemporaryFile() as stderr:
            stdin.write(typed)
            stdin.seek(0)
            with self._lock:
                if self._tasks.cancelled.is_set():
                    raise Cancelled
                # Ctrl-C goes only to this script, which then kills the program.
                child = subprocess.Popen(
                    command,
                    stdin=stdin,
                    stdout=subprocess.PIPE,
                    stderr=stderr,
                    bufsize=PIPE_BYTES,
                    start_new_session=True,
                )
                self._running[child] = name, begin
                self._count += 1
            assert child.stdout is not None
            error: Json = {}
            try:
                for line in child.stdout:
                    if line.startswith(b"{") and b'"error":' in line[:200]:
                        error = error or json.loads(line)
                    else:
                        yield line
                child.wait()
            finally:
                child.kill()
                child.stdout.close()
                stderr.seek(0)
                said = f"{stderr.read().decode(errors='replace')}{error.get('error', '')}".strip()
                self._ended(child, said)
        if child.returncode != 0:
            message = f"{name} ended with status {child.returncode}: {said[-2000:]}"
            raise CommandFailed(message, error.get("code", ""))

    def objects(self, address: str, *words: str) -> list[Json]:
        """Runs tinykv-ctl once, and returns the objects that it prints. Errors: CommandFailed."""
        return [json.loads(line) for line in self.lines(self.ctl(address, "--json", *words))]

    def insist(
        self,
        attempt: Callable[[], Result],
        is_excused: Callable[[CommandFailed], bool] = lambda _error: False,
    ) -> Result:
        """Repeats a command until it succeeds, so that the run can find other faults, too.

        Each error is noted for the verdict. Errors: Missed after ATTEMPTS_MAX attempts.
        """
        attempts = 0
        while True:
            try:
                return attempt()
            except CommandFailed as error:
                self._tasks.pause(RETRY_PAUSE_SECONDS)
                if is_excused(error):
                    self._excused.append(str(error))
                else:
                    self._unexcused.append(str(error))
                    say(f"unexpected error: {error}")
                attempts += 1
                if attempts == ATTEMPTS_MAX:
                    raise Missed(COMMANDS_SUCCEED, error) from error

    def verdict(self) -> Verdict:
        """Returns whether all errors so far were allowed."""
        figures = (
            f"of {self._count} commands, {len(self._excused)} had an error that is allowed while "
            f"a store is down, and {len(self._unexcused)} had another"
        )
        if self._unexcused:
            figures += f"; the first: {self._unexcused[0]}"
        return Verdict(COMMANDS_SUCCEED, not self._unexcused, figures)

    def check(self, seconds_max: float) -> None:
        """Raises a Failure if a command hangs. Only change streams run without an end."""
        with self._lock:
            for name, begin in self._running.values():
                if " watch " not in name and time.monotonic() - begin > seconds_max:
                    hang = Failure(f"{name} still runs after {seconds_max:.0f} s")
                    raise Missed(COMMANDS_SUCCEED, hang)

    def cancel(self) -> None:
        """Kills all programs, and waits until the threads have ended."""
        with self._lock:
            self._tasks.cancelled.set()
            for child in self._running:
                child.kill()
        self._tasks.join()

    def _ended(self, child: subprocess.Popen[bytes], said: str) -> None:
        status = child.wait()
        with self._lock:
            name, begin = self._running.pop(child)
            with open(self._log, "a", encoding="utf-8") as log:
                now = time.strftime("%FT%TZ", time.gmtime())
                print(
                    f"{now} status {status} after {time.monotonic() - begin:.1f} s:", name, file=log
                )
                if said:
                    print(said, file=log)
