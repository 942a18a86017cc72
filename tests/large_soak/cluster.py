"""Runs a scheduler and stores of stage 4 with the default settings, on free ports."""

import json
import math
import re
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path

from tinykv.cluster import plans, scheduled
from tinykv.cluster.address import Address
from tinykv.cluster.server import Plan
from tinykv.soak.cluster import Cluster
from tinykv.soak.servers import Server

from ..harness import free_addresses
from .commands import PATIENT, CommandFailed, Commands, Json
from .tasks import goal

NO_CRASH = "no server has crashed"

# After its restart, a store may need this time to serve again.
RECOVERY_SECONDS = 10.0

STALL = re.compile(r'^(\S+) .* problem="(.*)" remedy=".*" cause="?stalled"?$', re.MULTILINE)


def stalls_in(log: str) -> list[str]:
    """Returns the time and text of each finding in a scheduler's log with the cause `stalled`."""
    return [f"{at} {problem}" for at, problem in STALL.findall(log)]


@dataclass
class DefaultCluster(Cluster):
    """A cluster with one scheduler. Only the main thread may start and end its servers."""

    folder: Path
    programs: Path
    commands: Commands
    on_start: Callable[[int], None]  # It gets the pid of each process.
    check_load: Callable[[], None]
    store_flags: Sequence[str] = ()
    whole_since: float = -math.inf  # The time of the last restart; infinite during a fault.

    @property
    def address(self) -> str:
        """All stores that were ever added, separated by commas."""
        return ",".join(store.address for store in list(self.stores.values()))

    def running_store(self) -> Server:
        """Returns a store that is not down."""
        return next(store for store in list(self.stores.values()) if store.pid)

    def add_scheduler(self) -> None:
        """Adds the scheduler, without starting it."""
        listen, status = free_addresses(2)
        flags = ["--listen", str(listen), "--cluster.store-id", "1"]
        flags += ["--cluster.stores", f"1={listen}"]
        self.schedulers[1] = self._server("scheduler", 1, scheduled.PROGRAM, status, flags)

    def add_store(self) -> Server:
        """Adds the next store, without starting it."""
        number, (listen, status) = len(self.stores) + 1, free_addresses(2)
        flags = ["--listen", str(listen), "--cluster.scheduler", self.schedulers[1].address]
        program = plans.SERVERS[plans.TRANSACTIONS]
        store = self._server("store", number, program, status, [*flags, *self.store_flags])
        self.stores[number] = store
        return store

    def kill_store(self, number: int) -> None:
        """Kills a store with kill -9."""
        self.check()  # The kill must not hide a crash.
        self.whole_since = math.inf
        self.stores[number].kill()

    def restart_store(self, number: int) -> None:
        """Starts a store that was killed, without waiting."""
        self.whole_since = time.monotonic()
        self.stores[number].start()

    def watch_faults(self) -> Callable[[], bool]:
        """Returns a function that says whether a store has been down since this call."""
        begin = time.monotonic()
        return lambda: self.whole_since + RECOVERY_SECONDS > begin

    def check(self) -> None:
        """Raises a Failure if a server has ended by itself, or if the load has failed."""
        with goal(NO_CRASH):  # A crash explains the failures of the load, so it comes first.
            super().check()
        self.check_load()

    def stop(self) -> None:
        """Stops all servers in order, and checks their exit status."""
        self.check()
        with goal(NO_CRASH):
            for server in reversed(self.servers):  # Stores need the scheduler to stop.
                server.stop()

    def ask(self, *words: str) -> list[Json]:
        """Runs a command that must succeed, and returns the objects that it prints."""
        return self.commands.insist(lambda: self.commands.objects(self.address, *PATIENT, *words))

    def timestamp(self) -> int:
        """Returns a new timestamp."""
        return int(self.ask("tso")[0]["timestamp"])

    def findings(self) -> list[Json]:
        """Returns the problems and the notes of `tinykv-ctl doctor`."""
        found: list[Json] = []
        try:
            for line in self.commands.lines(self.commands.ctl(self.address, "--json", "doctor")):
                found.append(json.loads(line))
        except CommandFailed as error:
            if not any("problem" in finding for finding in found):
                found.append({"problem": str(error)})
        return found

    def logged_stalls(self) -> list[str]:
        """Returns the findings with the cause `stalled` that the scheduler has ever logged."""
        return stalls_in(self.schedulers[1].log())

    def what_is_not_ready(self) -> str:
        """Returns why a new cluster does not have all its features yet, or ""."""
        for finding in self.findings():
            if "problem" in finding or "format level" in finding["note"]:
                return str(finding.get("problem") or finding["note"])
        return ""

    def _server(
        self, role: str, number: int, program: str, status: Address, flags: Sequence[str]
    ) -> Server:
        data = self.folder / f"{role}-{number}"
        flags = ["--data", str(data), "--status-listen", str(status), *flags]
        log = data.with_suffix(".log")
        plan = Plan(self.programs / program, flags, status, log, number, role=role)
        return Server(plan, number, self.on_start)
