"""Runs tinykv-soak-load, which calls the cluster, checks the answers and counts them."""

from __future__ import annotations

import contextlib
import json
import queue
import subprocess
import threading
from collections.abc import Sequence
from pathlib import Path

from ..console import Failure

PROGRAM = "tinykv-soak-load"

KEYS = 2000

# The longest time to wait until a healthy cluster has answered reads of all keys.
ANSWER_SECONDS_MAX = 300.0


class Violation(Failure):
    """The cluster has given a wrong answer."""


class Load:
    """The load program."""

    def __init__(self, command: Sequence[str | Path], log: Path) -> None:
        with open(log, "ab") as errors:
            self._child = subprocess.Popen(
                [str(word) for word in command],
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=errors,
                text=True,
                # Ctrl-C goes only to this script, which then ends the load.
                start_new_session=True,
            )
        self._log = log
        self._events: queue.SimpleQueue[dict | None] = queue.SimpleQueue()
        self.violations: list[str] = []
        self._reader = threading.Thread(target=self._read, daemon=True)
        self._reader.start()
        self._next("started")

    def _read(self) -> None:
        assert self._child.stdout is not None
        for line in self._child.stdout:
            event = json.loads(line)
            if event["event"] == "violation":
                self.violations.append(event["what"])
            else:
                self._events.put(event)
        self._events.put(None)

    def check(self) -> None:
        """Raises a Violation if the program has reported a wrong answer."""
        if self.violations:
            raise Violation(self.violations[0])

    def _next(self, name: str) -> dict:
        try:
            event = self._events.get(timeout=ANSWER_SECONDS_MAX)
        except queue.Empty:
            raise Failure(
                f"{PROGRAM} has not said '{name}' within {ANSWER_SECONDS_MAX:.0f} s"
            ) from None
        self.check()
        if event is None:
            words = self._log.read_text(encoding="utf-8", errors="replace")
            raise Failure(f"{PROGRAM} has ended with status {self._child.wait()}", words[-4000:])
        if event["event"] != name:
            raise Failure(f"{PROGRAM} reported '{event['event']}' instead of '{name}'")
        return event

    def _ask(self, command: str, name: str) -> dict:
        assert self._child.stdin is not None
        try:
            self._child.stdin.write(f"{command}\n")
            self._child.stdin.flush()
        except (BrokenPipeError, ValueError):
            pass  # _next() raises the error.
        return self._next(name)

    def counts(self) -> dict:
        """Returns the counts of this phase so far.

        Only `written` and `timestamps`, the answers with timestamps, count from the start.
        """
        return self._ask("counts", "counts")

    def end_phase(self) -> dict:
        """Returns the counts of this phase and begins the next one."""
        return self._ask("phase", "counts")

    def read_all(self) -> dict:
        """Reads and checks all keys. If a key could not be read, `error` in the result says why."""
        event = self._ask("check", "checked")
        self.check()
        return event

    def stop(self) -> None:
        """Stops all calls except those of read_all()."""
        self._ask("stop", "stopped")

    def finish(self) -> None:
        """Ends the program and checks its exit status."""
        assert self._child.stdin is not None
        self._child.stdin.close()
        status = self._child.wait(timeout=ANSWER_SECONDS_MAX)
        self._reader.join()
        self.check()
        if status != 0:
            raise Failure(f"{PROGRAM} has ended with status {status}")

    def close(self) -> None:
        """Kills the program if it still runs."""
        self._child.kill()
        self._child.wait()
        self._reader.join()
        for pipe in (self._child.stdin, self._child.stdout):
            assert pipe is not None
            with contextlib.suppress(BrokenPipeError):
                pipe.close()


def key_text(number: int) -> str:
    """Returns a key as the program writes it (load_generator/soak_values.cc)."""
    return f"soak-{number:08}"


def account_text(number: int) -> str:
    """Returns the key of an account (load_generator/bank.cc)."""
    return f"account-{number:08}"
