"""Follows a change stream with `tinykv-ctl watch`, and checks each change."""

import contextlib
import json
import re
import threading

from tinykv.console import Failure

from .changes import ChangeChecker
from .clients import Clients
from .commands import OUTAGES, PATIENT, CommandFailed
from .shapes import escape, unescape

STREAM_AGREES = "the stream agrees with the model"


def reports_deletion(error: CommandFailed) -> bool:
    """Returns whether an error says clearly that a range was deleted."""
    return (
        error.code not in OUTAGES and re.search(r"\brange\b.*\bdeleted\b", str(error)) is not None
    )


class Stream:
    """A stream of the keys with a prefix, from now on. It is thread-safe."""

    def __init__(self, clients: Clients, prefix: bytes) -> None:
        """Starts a thread. REQUIRES: no write of these keys runs."""
        self.checker = ChangeChecker(clients.model, prefix, clients.model.latest)
        self.breaks = 0
        self.may_fail = False  # The owner sets this before it deletes a range of the keys.
        self.has_failed = False
        self._clients = clients
        self._prefix = prefix
        self._interrupted = threading.Event()
        self._stopped = threading.Event()
        self._thread = clients.tasks.start(STREAM_AGREES, self._run)

    def interrupt(self) -> None:
        """Ends the command soon, and continues with a new one, as a restarted consumer does."""
        self._interrupted.set()

    def lag_behind(self, timestamp: int) -> str:
        """Returns a text if the stream has not reached a timestamp, and otherwise ""."""
        complete = self.checker.complete
        return f"the stream is at {complete}, before {timestamp}" if complete < timestamp else ""

    def stop(self) -> str:
        """Lets the stream end. Returns "" when it has ended. REQUIRES: it has passed all writes."""
        self._stopped.set()
        self._interrupted.set()
        return "the stream does not end" if self._thread.is_alive() else ""

    def _run(self) -> None:
        while True:
            self._clients.commands.insist(self._watch)
            if self.has_failed:
                return
            if self._stopped.is_set():
                return self.checker.finish()
            self.breaks += 1

    def _watch(self) -> None:
        commands = self._clients.commands
        words = ["watch", escape(self._prefix), "--prefix", "--after", str(self.checker.complete)]
        command = commands.ctl(self._clients.cluster.address, "--json", *PATIENT, *words)
        try:
            with contextlib.closing(commands.lines(command)) as lines:
                for line in lines:
                    event = json.loads(line)
                    if "complete" not in event:
                        value = event["value"].encode() if "value" in event else None
                        self.checker.change(int(event["timestamp"]), unescape(event["key"]), value)
                        continue
                    self.checker.mark_complete(int(event["complete"]))
                    if self._interrupted.is_set():
                        self._interrupted.clear()
                        return
        except CommandFailed as error:
            if not reports_deletion(error):
                raise
            if not self.may_fail:
                raise Failure(f"no range of the stream was deleted, but {error}") from error
            self.has_failed = True
            return
        raise Failure("tinykv-ctl watch has ended without an error")
