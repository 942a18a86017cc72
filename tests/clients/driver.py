"""Talks to a driver: a small program that calls one client library for each line that it reads.

tests/clients/README.md describes the commands.
"""

from __future__ import annotations

import contextlib
import queue
import subprocess
import threading
from collections.abc import Sequence
from pathlib import Path

from tinykv.cluster.server import tail
from tinykv.console import Failure

NONE = "-"  # Stands for a missing value or for the open end of a range.

# The clients stop retrying a request after at most 40 s.
ANSWER_SECONDS_MAX = 120.0

ENCODING = "latin-1"  # Each character is one byte.


class CallFailed(Failure):
    """The client has reported an error. If the call was a write, its outcome is unknown."""

    def __init__(self, call: str, error: str) -> None:
        super().__init__(f"{call} failed: {error[:1000]}")
        self.error = error


class Driver:
    """A running driver. It handles one command at a time."""

    def __init__(self, command: Sequence[str | Path], log: Path) -> None:
        """Starts the program. Its first answer says that it is connected."""
        self._log = log
        self._call = "connecting"
        self._answers: queue.SimpleQueue[str | None] = queue.SimpleQueue()
        with open(log, "ab") as errors:
            self._child = subprocess.Popen(
                command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=errors
            )
        self._reader = threading.Thread(target=self._read, daemon=True)
        self._reader.start()

    @property
    def pid(self) -> int:
        """The id of the process."""
        return self._child.pid

    def __call__(self, *words: object) -> list[str]:
        """Runs a command and returns the words of its answer. Errors: those of receive()."""
        self.send(*words)
        return self.receive()

    def send(self, *words: object) -> None:
        """Starts a command."""
        line = " ".join(map(str, words))
        self._call = short(line)
        with contextlib.suppress(OSError, ValueError):  # receive() reports that it has ended.
            self._child.stdin.write(f"{line}\n".encode(ENCODING))
            self._child.stdin.flush()

    def receive(self, seconds: float = ANSWER_SECONDS_MAX) -> list[str]:
        """Returns the words of the next answer.

        Errors: CallFailed if the client reports an error; Failure if it hangs or has ended.
        """
        try:
            answer = self._answers.get(timeout=seconds)
        except queue.Empty:
            message = f"{self._call} got no answer within {seconds:.0f} s"
            raise Failure(message, tail(self._log)) from None
        if answer is None:
            self._answers.put(None)
            message = f"the driver ended with status {self._child.wait()} during {self._call}"
            raise Failure(message, tail(self._log))
        verdict, *words = answer.split(" ")
        if verdict == "error":
            raise CallFailed(self._call, " ".join(words))
        return words

    def expect(self, words: Sequence[object], wanted: Sequence[str]) -> None:
        """Runs a command. Errors: Failure unless it returns `wanted`."""
        found = self(*words)
        if found != list(wanted):
            raise Failure(f"{self._call} returned {short(*found)} instead of {short(*wanted)}")

    def kill(self) -> None:
        """Ends the program. It gets no chance to clean up."""
        self._child.kill()
        self._child.wait()
        self._reader.join()
        self._child.stdout.close()
        with contextlib.suppress(OSError):
            self._child.stdin.close()

    def _read(self) -> None:
        """Queues the answers. Some libraries also print their log, which goes to the file."""
        with open(self._log, "ab", buffering=0) as log:
            for line in self._child.stdout:
                text = line.decode(ENCODING).removesuffix("\n")
                if text.partition(" ")[0] in ("ok", "error"):
                    self._answers.put(text)
                else:
                    log.write(line)
        self._answers.put(None)


def short(*words: str) -> str:
    """Returns words for a message: in quotes, with escapes, and without the end of long ones."""
    parts = " ".join(words).split(" ")
    return ascii(" ".join(part if len(part) <= 40 else f"{part[:20]}..." for part in parts[:40]))


def flat(pairs: Sequence[tuple[str, str]]) -> list[str]:
    """Returns each key followed by its value."""
    return [word for pair in pairs for word in pair]


def paired(words: Sequence[str]) -> list[tuple[str, str]]:
    """Does the inverse of flat()."""
    return list(zip(words[::2], words[1::2]))
