"""Starts and watches the servers of a soak, whatever its load is."""

import time
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from typing import Any

from ..console import Failure
from .health import PEERS_MIN, leading_schedulers, what_is_missing
from .servers import Server

# The longest time to wait until all stores work again.
WHOLE_SECONDS_MAX = 180.0

POLL_SECONDS = 0.1
# One round of checks takes at most this long, unless the whole machine was asleep or paused.
STEP_SECONDS_MAX = 10.0

Report = dict[str, Any] | None  # A server's answer to GET /status, if it has one.


def wait_until(missing: Callable[[], str], seconds_max: float, pause: Callable[[], None]) -> None:
    """Calls `pause` until `missing` returns "". Errors: Failure after `seconds_max`."""
    waited, before = 0.0, time.monotonic()
    while why := missing():
        now = time.monotonic()
        # Do not count the time during which the machine has slept or was paused.
        waited += min(now - before, STEP_SECONDS_MAX)
        before = now
        if waited > seconds_max:
            raise Failure(f"after {seconds_max:.0f} s: {why}")
        pause()


@dataclass
class Cluster:
    """Stores and schedulers. Each method that waits raises a Failure as soon as check() does."""

    stores: dict[int, Server]
    schedulers: dict[int, Server]  # Empty if there are none. The regions then never change.
    begin: float = field(default_factory=time.monotonic, kw_only=True)
    whole_seconds_max: float = field(default=WHOLE_SECONDS_MAX, kw_only=True)

    def now(self) -> float:
        """Returns the seconds since the start."""
        return time.monotonic() - self.begin

    @property
    def servers(self) -> list[Server]:
        """All servers. The schedulers are first, because new stores need them."""
        return [*self.schedulers.values(), *self.stores.values()]

    def reports(self, stores: Iterable[int]) -> list[Report]:
        """Returns the stores' answers to GET /status."""
        return [self.stores[number].report() for number in stores]

    def start(self) -> None:
        """Starts a new cluster. A new store needs a scheduler that leads."""
        for scheduler in self.schedulers.values():
            scheduler.start(new="true")
        if self.schedulers:
            self.leading_scheduler()
        for store in self.stores.values():
            store.start(**({} if self.schedulers else {"new": "true"}))

    def check(self) -> None:
        """Raises a Failure if a server has ended by itself. A subclass also checks its load."""
        for server in self.servers:
            server.check()

    def tick(self) -> None:
        """Checks the cluster, and pauses."""
        self.check()
        time.sleep(POLL_SECONDS)

    def run_for(self, seconds: float) -> None:
        """Lets the load run for some time."""
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            self.tick()

    def wait_until(self, missing: Callable[[], str], seconds_max: float) -> None:
        """Waits until `missing` returns "". Errors: Failure after `seconds_max`."""
        wait_until(missing, seconds_max, self.tick)

    def wait_whole(self) -> list[Report]:
        """Waits until all servers serve, and all regions have a leader and peers that keep up.

        Returns the reports of the stores that show this.
        """
        reports: list[Report] = []

        def missing() -> str:
            reports[:] = self.reports(self.stores)
            return self._missing_in(reports)

        if self.schedulers:
            self.leading_scheduler()
        self.wait_until(missing, self.whole_seconds_max)
        return reports

    def leading_scheduler(self) -> Server:
        """Waits until all schedulers work, and returns the one that leads."""
        leading: set[int] = set()

        def missing() -> str:
            reports = [scheduler.report() for scheduler in self.schedulers.values()]
            names = [scheduler.name for scheduler in self.schedulers.values()]
            leading.clear()
            leading.update(leading_schedulers(reports))
            trouble = what_is_missing(reports, names, min(PEERS_MIN, len(names)))
            return trouble or ("" if len(leading) == 1 else f"{len(leading)} schedulers lead")

        self.wait_until(missing, self.whole_seconds_max)
        return self.schedulers[leading.pop()]

    def _missing_in(self, reports: list[Report]) -> str:
        """Returns why the stores with these reports do not all work, or ""."""
        names = [store.name for store in self.stores.values()]
        return what_is_missing(reports, names, min(PEERS_MIN, len(names)))
