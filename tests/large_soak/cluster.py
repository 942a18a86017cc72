"""Runs a scheduler and stores of stage 4 with the default settings, on free ports."""

import json
import math
import re
import time
from collections.abc import Callable, Sequence
from contextlib import ExitStack
from pathlib import Path

from tinykv.cluster import plans
from tinykv.soak.health import what_is_missing

from .. import harness
from .commands import PATIENT, CommandFailed, Commands, Json
from .tasks import goal

NO_CRASH = "no server has crashed"
STORE_PROGRAM = plans.SERVERS[plans.TRANSACTIONS]

# After its restart, a store may need this time to serve again.
RECOVERY_SECONDS = 10.0

STALL = re.compile(r'^(\S+) .* problem="(.*)" remedy=".*" cause="?stalled"?$', re.MULTILINE)


def stalls_in(log: str) -> list[str]:
    """Returns the time and text of each finding in a scheduler's log with the cause `stalled`."""
    return [f"{at} {problem}" for at, problem in STALL.findall(log)]


class Cluster(harness.Cluster):
    """The servers of a cluster. Only the main thread may start and end them."""

    def __init__(
        self,
        folder: Path,
        programs: Path,
        commands: Commands,
        on_start: Callable[[int], None],
        store_flags: Sequence[str] = (),
    ) -> None:
        """Starts nothing yet. `on_start` gets the pid of each process."""
        super().__init__(programs, folder, ExitStack())
        self.kills = 0
        self._whole_since = -math.inf  # The time of the last restart; infinite during a fault.
        self._commands = commands
        self._on_start = on_start
        self._store_flags = store_flags

    @property
    def address(self) -> str:
        """All stores that were ever started, separated by commas."""
        return self.addresses()

    def start_scheduler(self) -> None:
        """Starts the scheduler without waiting."""
        self._spawn(*self.add_schedulers(1))

    def start_store(self, number: int) -> None:
        """Starts the next new store, or one that was killed, without waiting."""
        if number <= len(self.stores):
            self._whole_since = time.monotonic()
        else:
            self.add_store(*self._store_flags)
        self._spawn(self.stores[number - 1])

    def kill_store(self, number: int) -> None:
        """Kills a store with kill -9."""
        self.check()  # The kill must not hide a crash.
        self._whole_since = math.inf
        self.kills += 1
        self.stores[number - 1].kill()

    def watch_faults(self) -> Callable[[], bool]:
        """Returns a function that says whether a store has been down since this call."""
        begin = time.monotonic()
        return lambda: self._whole_since + RECOVERY_SECONDS > begin

    def check(self) -> None:
        """Raises a Failure if a server has ended by itself."""
        with goal(NO_CRASH):
            super().check()

    def stop(self) -> None:
        """Stops all servers in order, and checks their exit status."""
        self.check()
        with goal(NO_CRASH):
            for server in self.stores + self.schedulers:  # Stores need the scheduler to stop.
                server.stop()

    def silent_server(self) -> str:
        """Returns which server does not serve yet, or ""."""
        for server in self.servers:
            if not server.report().get("serving"):
                return f"{server.name} does not serve"
        return ""

    def what_is_missing(self) -> str:
        """Returns why the cluster could not lose a store now, or ""."""
        stores = self.stores
        return what_is_missing([one.report() for one in stores], [one.name for one in stores])

    def ask(self, *words: str) -> list[Json]:
        """Runs a command that must succeed, and returns the objects that it prints."""
        return self._commands.insist(lambda: self._commands.objects(self.address, *PATIENT, *words))

    def timestamp(self) -> int:
        """Returns a new timestamp."""
        return int(self.ask("tso")[0]["timestamp"])

    def findings(self) -> list[Json]:
        """Returns the problems and the notes of `tinykv-ctl doctor`."""
        found: list[Json] = []
        try:
            for line in self._commands.lines(self._commands.ctl(self.address, "--json", "doctor")):
                found.append(json.loads(line))
        except CommandFailed as error:
            if not any("problem" in finding for finding in found):
                found.append({"problem": str(error)})
        return found

    def logged_stalls(self) -> list[str]:
        """Returns the findings with the cause `stalled` that the scheduler has ever logged."""
        return stalls_in(self.schedulers[0].log_file.read_text(errors="replace"))

    def what_is_not_ready(self) -> str:
        """Returns why a new cluster does not have all its features yet, or ""."""
        for finding in self.findings():
            if "problem" in finding or "format level" in finding["note"]:
                return str(finding.get("problem") or finding["note"])
        return ""

    def _spawn(self, server: harness.Server) -> None:
        server.spawn()
        self._on_start(server.pid)
