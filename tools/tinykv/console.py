"""Prints results to stdout, problems to stderr, and the progress of long work."""

from __future__ import annotations

import difflib
import os
import shutil
import sys
import time
from collections.abc import Iterable


class Failure(Exception):
    """An expected failure of a command.

    The message is one line that names the problem and the remedy. `details`, such as compiler
    output or the end of a log, are printed above it.
    """

    exit_code = 1

    def __init__(self, message: str, details: str = "") -> None:
        super().__init__(message)
        self.details = details


class UsageError(Failure):
    """The command line is invalid."""

    exit_code = 2


class MachineFault(Failure):
    """The cause is this machine, and not the user's code, so no task may get a verdict for it.

    `command` repairs the problem or shows it. It gets a line of its own, so that it can be pasted.
    """

    def __init__(self, message: str, details: str = "", *, command: str = "") -> None:
        super().__init__(f"{message}:\n  {command}" if command else message, details)


def say(line: str = "") -> None:
    """Prints one line of a result."""
    print(line, flush=True)


def warn(line: str) -> None:
    """Prints one line to stderr."""
    sys.stdout.flush()
    print(f"tinykv: {line}", file=sys.stderr, flush=True)


def report(failure: Failure) -> None:
    """Prints the details of a failure, then its message."""
    sys.stdout.flush()
    if failure.details:
        print(failure.details.rstrip("\n"), file=sys.stderr)
    print(f"{colour('tinykv:', RED, sys.stderr)} {failure}", file=sys.stderr, flush=True)


def did_you_mean(word: str, known: Iterable[str]) -> str:
    """Returns a suggestion to append to an error message, or "" if no known word is similar."""
    near = difflib.get_close_matches(word, list(known), n=1, cutoff=0.5)
    return f"; did you mean '{near[0]}'?" if near else ""


BOLD, RED, GREEN = "1", "31", "32"


def colour(text: str, code: str, stream=None) -> str:
    """Returns `text` in a colour if `stream` (by default stdout) is a terminal with colours."""
    stream = stream or sys.stdout
    if not stream.isatty() or os.environ.get("NO_COLOR") or os.environ.get("TERM") == "dumb":
        return text
    return f"\033[{code}m{text}\033[0m"


def duration(seconds: float) -> str:
    """Formats a duration: 0.4 s, 12 s, 3 min 5 s."""
    if seconds < 10:
        return f"{seconds:.1f} s"
    whole = round(seconds)
    return f"{whole} s" if whole < 100 else f"{whole // 60} min {whole % 60} s"


class Step:
    """Prints the beginning and the end of a long piece of work.

    On a terminal, a single line shows the progress and is replaced by the result. A log gets a line
    with the progress from time to time.

        with Step("building release") as step:
            step.progress("12/80")
    """

    LOG_INTERVAL_SECONDS = 60

    def __init__(self, title: str) -> None:
        self._title = title
        self._live = sys.stdout.isatty()
        self._begin = self._logged = time.monotonic()
        self._result = "done"

    def __enter__(self) -> "Step":
        if self._live:
            self.progress("")
        else:
            say(f"{self._title} …")
        return self

    def progress(self, text: str) -> None:
        """Shows the progress."""
        if self._live:
            width = shutil.get_terminal_size().columns - 1
            line = f"{self._title} … {text}"[:width]
            print(f"\r\033[K{line}", end="", flush=True)
        elif (now := time.monotonic()) >= self._logged + self.LOG_INTERVAL_SECONDS:
            self._logged = now
            say(f"{self._title} … {text} after {duration(now - self._begin)}")

    def say(self, line: str) -> None:
        """Prints a line that stays. On a terminal, it replaces the line with the progress."""
        say(f"\r\033[K{line}" if self._live else line)

    def result(self, text: str) -> None:
        """Sets the text of the closing line, which is "done" by default."""
        self._result = text

    def __exit__(self, kind, _value, _traceback) -> None:
        if self._live:
            print("\r\033[K", end="")
        if kind is not None:
            return  # The exception explains what has happened.
        elapsed = duration(time.monotonic() - self._begin)
        say(f"{self._title}: {self._result} in {elapsed}")
