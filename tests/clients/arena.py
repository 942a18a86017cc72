"""Runs a cluster for one test: a scheduler and three stores on free ports."""

from __future__ import annotations

import contextlib
from collections.abc import Sequence
from pathlib import Path

from tinykv.cluster import group, plans, scheduled, security

from ..harness import CTL, NODES, Cluster
from .driver import Driver

# The first stage that serves each mode.
STAGES = {"raw": 3, "txn": 4}

PROGRAMS = [*(plans.SERVERS[stage] for stage in STAGES.values()), scheduled.PROGRAM, CTL]


class Arena(Cluster):
    """A new cluster, and the drivers that call it. `stack` ends all of these processes."""

    def __init__(
        self,
        programs: Path,
        mode: str,
        folder: Path,
        stack: contextlib.ExitStack,
        tls: bool = False,
        raw_port: bool = False,
        stage: int | None = None,
        store_flags: Sequence[str] = (),
        scheduler_flags: Sequence[str] = (),
    ) -> None:
        """Starts the servers from the folder `programs`. Their data and logs are in `folder`.

        With `raw_port`, the cluster has transactions, and the drivers use its port for raw keys.
        """
        super().__init__(programs, folder, stack)
        stage = stage or STAGES["txn" if raw_port else mode]
        self.mode = mode
        self.certificates = folder / "tls" if tls else None
        self._drivers = 0
        flags = []
        if self.certificates:
            flags = group.words(security.create(self.certificates, stage))
            files = {"ca": "ca.crt", "certificate": "admin.crt", "key": "admin.key"}
            self.ctl.flags = [f"--tls-{flag}={self.certificates / files[flag]}" for flag in files]
        [scheduler] = self.add_schedulers(1, *flags, *scheduler_flags)
        scheduler.flags += [scheduled.RAW_PORT_FLAG, 1] if raw_port else []
        self.address = scheduler.raw_address if raw_port else scheduler.address
        self.start(scheduler)
        self.start(*(self.add_store(*flags, *store_flags, stage=stage) for _ in range(NODES)))
        self.wait_until_healthy()

    def connect(self, program: Sequence[str | Path], *more: str) -> Driver:
        """Starts a driver, and returns when it is connected."""
        self._drivers += 1
        certificates = [self.certificates] if self.certificates else []
        command = [*program, self.mode, self.address, *certificates, *more]
        driver = Driver(command, self.folder / f"driver-{self._drivers}.log")
        self.stack.callback(driver.kill)
        driver.receive()
        return driver

    def wait_until_healthy(self) -> None:
        """Returns when each region has a leader, and a peer with data on each store."""

        def is_healthy(region: dict) -> bool:
            peers = [peer for peer in region["peers"] if not peer["missing"]]
            return region["leader"] != 0 and len(peers) == NODES

        def all_are_healthy() -> bool:
            regions = self.ctl.regions()
            return bool(regions) and all(map(is_healthy, regions))

        self.ctl.until("each region has a leader and three peers", all_are_healthy)

    def split(self, key: str) -> None:
        """Returns when a region begins at `key`."""
        self.ctl.split(key)
        self.wait_until_healthy()

    def restart(self) -> None:
        """Starts the stores that were killed, and returns when the cluster is healthy."""
        self.start(*(store for store in self.stores if not store.pid))
        self.wait_until_healthy()
