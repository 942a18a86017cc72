"""Runs the servers of a stage on a data folder, with the flags that the first releases had."""

import os
import re
import subprocess
import time
from collections.abc import Callable
from pathlib import Path

from tinykv.ports import free_ports

SECONDS_MAX = 120


def alone(address: str) -> list[str]:
    """Returns the flags of the only member of a Raft group."""
    return ["--cluster.store-id", "1", "--cluster.stores", f"1={address}"]


class Servers:
    """Starts programs from the folder `programs`. The end of a `with` block kills them."""

    def __init__(self, programs: Path, folder: Path) -> None:
        self.programs, self.folder = programs, folder
        first = free_ports(4)
        self.store, self.scheduler, *self.status = (f"127.0.0.1:{first + i}" for i in range(4))
        self.children: list[subprocess.Popen[bytes]] = []
        self.environment: dict[str, str] = {}  # of the servers, in addition to ours

    def __enter__(self) -> Servers:
        return self

    def __exit__(self, *_: object) -> None:
        for child in self.children:
            child.kill()
            child.wait()

    def start(self, program: str, *words: str) -> None:
        """Starts a program, with a proxy in its environment at which nothing listens."""
        environment = {name: os.environ[name] for name in os.environ if name.lower() != "no_proxy"}
        environment["http_proxy"] = f"http://127.0.0.1:{free_ports(1)}"
        environment |= self.environment
        with (self.folder / "log").open("a") as log:
            command = [self.programs / program, *words]
            child = subprocess.Popen(
                command, cwd=self.folder, env=environment, stdout=log, stderr=log
            )
        self.children.append(child)

    def start_scheduler(self, *flags: str) -> None:
        """Starts the scheduler. Returns when it serves."""
        words = ["--data", "scheduler", "--listen", self.scheduler]
        words += ["--status-listen", self.status[1], *alone(self.scheduler), *flags]
        self.start("tinyscheduler-server", *words)
        self.wait_until("--address", self.scheduler, "tso")

    def start_stage(self, stage: int, *first_start: str) -> None:
        """Starts the store of a stage, and its scheduler. Returns when they serve."""
        words = ["--data", "store", "--listen", self.store, "--status-listen", self.status[0]]
        if stage == 2:
            words += [*alone(self.store), *first_start]
        if stage >= 3:
            self.start_scheduler(*first_start)
            words += ["--cluster.scheduler", self.scheduler]
        self.start(f"stage{stage}-server", *words)
        self.wait_until("--address", self.store, "scan", "zzz")

    def wait_until(self, *words: str) -> None:
        """Returns when tinykv-ctl succeeds with these words."""
        command = [self.programs / "tinykv-ctl", *words]
        self.wait_for(
            lambda: subprocess.run(command, capture_output=True, check=False).returncode == 0
        )

    def wait_for_highest_level(self) -> None:
        """Returns when the cluster uses its highest format level."""

        def is_reached() -> bool:
            status, output = self.ctl("doctor")
            return status in (0, 1) and "format level" not in output

        self.wait_for(is_reached)

    def wait_for_log(self, pattern: str) -> None:
        """Returns when a server has logged this."""
        self.wait_for(lambda: re.search(pattern, (self.folder / "log").read_text()))

    def wait_for(self, holds: Callable[[], object]) -> None:
        """Returns when the condition holds. Fails if a server ends before."""
        deadline = time.monotonic() + SECONDS_MAX
        while not holds():
            has_ended = any(child.poll() is not None for child in self.children)
            is_over = has_ended or time.monotonic() > deadline
            assert not is_over, (self.folder / "log").read_text()
            time.sleep(0.1)

    def ctl_command(self, *words: str) -> list[str | Path]:
        """Returns the command line of tinykv-ctl for these servers."""
        return [self.programs / "tinykv-ctl", "--address", self.store, "--deadline=1m", *words]

    def ctl(self, *words: str, typed: str = "") -> tuple[int, str]:
        """Returns the exit status and the output of tinykv-ctl."""
        command = self.ctl_command(*words)
        done = subprocess.run(
            command, cwd=self.folder, input=typed, capture_output=True, text=True, check=False
        )
        return done.returncode, done.stdout
