"""Runs a scheduler and stores of stage 4 with the default settings, on free ports."""

from __future__ import annotations

import dataclasses
import json
import math
import time
from collections.abc import Callable, Sequence
from pathlib import Path

from ...cluster import plans, scheduled
from ...cluster.address import Address
from ...cluster.group import NUMBER_MAX, Group
from ...ports import HOST, free_ports
from ...soak.health import what_is_missing
from ...soak.servers import Server
from .commands import PATIENT, CommandFailed, Commands, Json
from .tasks import goal

NO_CRASH = "no server has crashed"
STORE_PROGRAM = plans.SERVERS[plans.TRANSACTIONS]

# After its restart, a store may need this time to serve again.
RECOVERY_SECONDS = 10.0


class Cluster:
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
        # The stores have two ports each. The scheduler has three, of which it uses two.
        port = free_ports(2 * NUMBER_MAX + 3)
        listen, status, scheduler = (Address(HOST, port + n * NUMBER_MAX) for n in range(3))
        self._group = Group("store", programs / STORE_PROGRAM, None, folder, folder, listen, status)
        [plan] = scheduled.scheduler_group(self._group, scheduler).static_plans([1], may_join=False)
        self.scheduler = Server(plan, 0, on_start)
        self.scheduler_address = str(scheduler)
        self.stores: dict[int, Server] = {}
        self.address = ""  # All stores that were ever started, separated by commas.
        self.kills = 0
        self._whole_since = -math.inf  # The time of the last restart; infinite during a fault.
        self._commands = commands
        self._on_start = on_start
        self._store_flags = store_flags

    @property
    def servers(self) -> list[Server]:
        """All servers. The scheduler is last, because stores need it until they have stopped."""
        return [*self.stores.values(), self.scheduler]

    def store_address(self, number: int) -> str:
        """Returns the address of a store."""
        return str(self._group.address(number))

    def start_store(self, number: int) -> None:
        """Starts a new store, or one that was killed."""
        if number in self.stores:
            self._whole_since = time.monotonic()
        else:
            plan = scheduled.store_plan(self._group, number, self.scheduler_address)
            plan = dataclasses.replace(plan, flags=[*plan.flags, *self._store_flags])
            self.stores[number] = Server(plan, number, self._on_start)
            self.address = ",".join(map(self.store_address, self.stores))
        self.stores[number].start()

    def kill_store(self, number: int) -> None:
        """Kills a store with kill -9."""
        self.check()  # The kill must not hide a crash.
        self._whole_since = math.inf
        self.kills += 1
        self.stores[number].kill()

    def watch_faults(self) -> Callable[[], bool]:
        """Returns a function that says whether a store has been down since this call."""
        begin = time.monotonic()
        return lambda: self._whole_since + RECOVERY_SECONDS > begin

    def check(self) -> None:
        """Raises a Failure if a server has ended by itself."""
        with goal(NO_CRASH):
            for server in self.servers:
                server.check()

    def stop(self) -> None:
        """Stops all servers in order, and checks their exit status."""
        self.check()
        with goal(NO_CRASH):
            for server in self.servers:
                server.stop()

    def close(self) -> None:
        """Kills all servers that still run."""
        for server in self.servers:
            server.kill()

    def silent_server(self) -> str:
        """Returns which server does not serve yet, or ""."""
        for server in self.servers:
            if not (server.report() or {}).get("serving"):
                return f"{server.name} does not serve"
        return ""

    def what_is_missing(self) -> str:
        """Returns why the cluster could not lose a store now, or ""."""
        stores = self.stores.values()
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

    def what_is_not_ready(self) -> str:
        """Returns why a new cluster does not have all its features yet, or ""."""
        for finding in self.findings():
            if "problem" in finding or "format level" in finding["note"]:
                return str(finding.get("problem") or finding["note"])
        return ""
