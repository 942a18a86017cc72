"""Runs a cluster for one test: a scheduler and three stores on free ports."""

from __future__ import annotations

import contextlib
import json
import subprocess
import time
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import TypeVar

from ... import build
from ..bench.cluster import NODES, free_addresses, launch
from ...cluster import group, plans, scheduled, security, server
from ...console import Failure, UsageError
from ...flags import Parser
from ...workspace import Workspace
from .driver import Driver

# The first stage that serves each mode.
STAGES = {"raw": 3, "txn": 4}

CTL = "tinykv-ctl"
PROGRAMS = [*(plans.SERVERS[stage] for stage in STAGES.values()), scheduled.PROGRAM, CTL]

# The longest time to wait for something that usually takes a second or two.
WAIT_SECONDS_MAX = 90.0
POLL_SECONDS = 0.05

T = TypeVar("T")


def add_programs_flag(parser: Parser) -> None:
    """Adds the flag whose value find_programs() takes."""
    text = f"use the servers and {CTL} in DIR instead of building them"
    parser.add_argument("--programs", type=Path, metavar="DIR", help=text)


def find_programs(workspace: Workspace, folder: Path | None) -> Path:
    """Returns the folder with PROGRAMS. Builds them unless the user has named a folder."""
    if folder is None:
        build.build(workspace, "release", PROGRAMS)
        return workspace.program("release", CTL).parent
    if missing := [name for name in PROGRAMS if not (folder / name).is_file()]:
        raise UsageError(f"--programs {folder}: the folder lacks {', '.join(missing)}")
    return folder.absolute()


def wait_for(what: str, find: Callable[[], T]) -> T:
    """Calls `find` until it returns a true value, and returns this value."""
    deadline = time.monotonic() + WAIT_SECONDS_MAX
    while not (found := find()):
        if time.monotonic() > deadline:
            raise Failure(f"waited {WAIT_SECONDS_MAX:.0f} s in vain until {what}")
        time.sleep(POLL_SECONDS)
    return found


class Arena:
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
    ) -> None:
        """Starts the servers from the folder `programs`. Their data and logs are in `folder`.

        With `raw_port`, the cluster has transactions, and the drivers use its port for raw keys.
        """
        stage = stage or STAGES["txn" if raw_port else mode]
        self.mode = mode
        self.folder = folder
        self.certificates = folder / "tls" if tls else None
        self._programs = programs
        self._stack = stack
        self._drivers = 0
        addresses = free_addresses(2 * NODES + 1 + scheduled.STATUS_PORT_OFFSET)
        self.address = str(addresses[2 * NODES + raw_port])
        stores = group.Group(
            "store",
            programs / plans.SERVERS[stage],
            None,
            folder / "data",
            folder,
            addresses[0],
            addresses[NODES],
            protection=security.create(self.certificates, stage) if tls else {},
        )
        scheduler, *store_plans = scheduled.plans(stores, addresses[2 * NODES], 1, NODES)
        self._stores = {group.pairs(plan.flags)["--listen"]: plan for plan in store_plans}
        self._running: dict[str, tuple[server.Plan, subprocess.Popen, int]] = {}
        self._start([scheduled.with_raw_port(scheduler) if raw_port else scheduler])
        self._start(store_plans)
        self.wait_until_healthy()

    @property
    def stores(self) -> list[str]:
        """The addresses of the stores."""
        return list(self._stores)

    @property
    def pids(self) -> list[int]:
        """The process ids of the running servers."""
        return [child.pid for _, child, _ in self._running.values()]

    def connect(self, program: Sequence[str | Path], *more: str) -> Driver:
        """Starts a driver, and returns when it is connected."""
        self._drivers += 1
        certificates = [self.certificates] if self.certificates else []
        command = [*program, self.mode, self.address, *certificates, *more]
        driver = Driver(command, self.folder / f"driver-{self._drivers}.log")
        self._stack.callback(driver.kill)
        driver.receive()
        return driver

    def regions(self) -> list[dict]:
        """Returns the regions that the stores report."""
        return [line for line in self._ctl("region", "list") if "region" in line]

    def wait_until_healthy(self) -> None:
        """Returns when each region has a leader, and a peer with data on each store."""

        def is_healthy(region: dict) -> bool:
            peers = [peer for peer in region["peers"] if not peer["missing"]]
            return region["leader"] != 0 and len(peers) == NODES

        def all_are_healthy() -> bool:
            self.check_servers()
            regions = self.regions()
            return bool(regions) and all(map(is_healthy, regions))

        wait_for("each region has a leader and three peers", all_are_healthy)

    def split(self, key: str) -> None:
        """Returns when a region begins at `key`."""

        def is_split() -> bool:
            region = self._region_of(key)
            if region and region["start"] != key:
                self._ctl("region", "split", str(region["region"]), key)
            return region.get("start") == key

        wait_for(f"a region is split at {key}", is_split)
        self.wait_until_healthy()

    def kill_leader(self, key: str) -> None:
        """Kills the store that leads the region of `key`, with SIGKILL."""

        def leading_address() -> str | None:
            region = self._region_of(key)
            leaders = [peer for peer in region.get("peers", []) if peer["store"] == region["leader"]]
            return leaders[0]["address"] if leaders else None

        plan = self._stores[wait_for(f"the region of {key} has a leader", leading_address)]
        _, child, _ = self._running.pop(plan.name)
        child.kill()
        child.wait()

    def restart(self) -> None:
        """Starts the stores that were killed, and returns when the cluster is healthy."""
        self._start([plan for plan in self._stores.values() if plan.name not in self._running])
        self.wait_until_healthy()

    def check_servers(self) -> None:
        """Raises a Failure if a server has ended by itself."""
        for plan, child, log_begin in self._running.values():
            if child.poll() is not None:
                raise server.ended(plan, child, log_begin)

    def _start(self, wanted: Sequence[server.Plan]) -> None:
        self._running |= {started[0].name: started for started in launch(wanted, self._stack)}

    def _region_of(self, key: str) -> dict:
        """Returns the region of a key, or {} if the stores cannot name it at the moment."""
        lines = self._ctl("region", "show", "--key", key)
        return next((line for line in lines if "region" in line), {})

    def _ctl(self, *words: str) -> list[dict]:
        """Runs tinykv-ctl, and returns the objects that it prints. Errors are left out."""
        flags = ["--address", ",".join(self._stores), "--json"]
        if self.certificates:
            files = {"ca": "ca.crt", "certificate": "admin.crt", "key": "admin.key"}
            flags += [f"--tls-{flag}={self.certificates / name}" for flag, name in files.items()]
        with open(self.folder / "ctl.log", "ab") as errors:
            command = [self._programs / CTL, *flags, *words]
            done = subprocess.run(command, stdout=subprocess.PIPE, stderr=errors, check=False)
        return [json.loads(line) for line in done.stdout.splitlines()]
