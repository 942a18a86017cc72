"""The servers of a soak: stores and schedulers that can be killed, paused and restarted."""

from __future__ import annotations

import dataclasses
import os
import re
import shutil
import signal
import subprocess
from collections.abc import Callable, Mapping
from pathlib import Path

from ..cluster import group, server
from ..cluster.server import Plan
from ..console import Failure
from ..process import memory_bytes


class Server:
    """A store or a scheduler. Its process ends only if the soak kills or stops it."""

    def __init__(
        self, plan: Plan, host: int, on_start: Callable[[int], None] = lambda _pid: None
    ) -> None:
        """`host` is its number in the network. `on_start` gets the pid of each process."""
        self.host = host
        self.id = 0  # In the cluster, according to the last report of the server; 0 if unknown.
        self.data = Path(group.pairs(plan.flags)["--data"])
        self.address = group.pairs(plan.flags)["--listen"]
        self.starts = 0
        self._plan = plan
        self._on_start = on_start
        self._child: subprocess.Popen | None = None
        self._log_begin = 0

    @property
    def name(self) -> str:
        """The name to print, such as store-1."""
        return self._plan.name

    def start(self, **more: str) -> None:
        """Starts the process without waiting. The argument `new="true"` adds --cluster.new."""
        flags = {f"--cluster.{key}": value for key, value in more.items()}
        plan = dataclasses.replace(self._plan, flags=[*self._plan.flags, *group.words(flags)])
        self._log_begin = server.prepare_log(plan.log)
        self._child = server.spawn(plan)
        self.starts += 1
        self._on_start(self.pid)

    @property
    def pid(self) -> int:
        """The pid, or 0 if there is no process."""
        return child.pid if (child := self._child) else 0

    def check(self) -> None:
        """Raises a Failure if the process has ended by itself."""
        if self._child is not None and self._child.poll() is not None:
            raise server.ended(self._plan, self._child, self._log_begin)

    def kill(self) -> None:
        """Kills the process with kill -9."""
        if self._child is not None:
            self._child.kill()
            self._child.wait()
            self._child = None

    def stop(self) -> None:
        """Stops the process, and checks that it exits with status 0."""
        assert self._child is not None
        self._child.terminate()
        try:
            status = self._child.wait(timeout=server.STOP_SECONDS_MAX)
        except subprocess.TimeoutExpired:
            raise Failure(
                f"{self.name} did not end within {server.STOP_SECONDS_MAX:.0f} s of SIGTERM",
                server.tail(self._plan.log),
            ) from None
        if status != 0:
            raise server.ended(self._plan, self._child, self._log_begin)
        self._child = None

    def signal(self, number: signal.Signals) -> None:
        """Sends SIGSTOP or SIGCONT."""
        os.kill(self.pid, number)

    def wipe(self) -> None:
        """Deletes the data. If there is a scheduler, the next process gets another id."""
        shutil.rmtree(self.data)
        self.id = 0

    def report(self) -> dict | None:
        """Returns the answer to GET /status, or None."""
        answer = server.ask(self._plan.status_address) if self._child else None
        if not answer or answer.get("pid") != self.pid:
            return None
        self.id = answer.get("store", {}).get("id", 0)
        return answer

    def cluster(self) -> dict | None:
        """Returns the cluster as the dashboard shows it, if this is the leading scheduler."""
        page = server.ask_json(self._plan.status_address.reachable, "GET", "/cluster")
        return (page or {}).get("cluster")

    def log(self) -> str:
        """Returns what the processes of this server have logged."""
        return self._plan.log.read_text(encoding="utf-8", errors="replace")

    def merged_regions(self) -> set[str]:
        """Returns the ids of the regions that merges have created here, according to the log."""
        return set(re.findall(r"merged two regions.*into\D+(\d+)", self.log()))

    def memory_bytes(self) -> int:
        """Returns the resident memory of the process, or 0."""
        return memory_bytes(self.pid)

    def disk_bytes(self) -> int:
        """Returns the size of the data on disk."""
        return disk_bytes(self.data)


def disk_bytes(data: Path) -> int:
    """Returns the space that the files of a running server take."""
    total = 0
    for folder, _, names in os.walk(data):
        for name in names:
            try:
                total += os.stat(os.path.join(folder, name)).st_blocks * 512
            except FileNotFoundError:
                pass  # The file was deleted in the meantime.
    return total
