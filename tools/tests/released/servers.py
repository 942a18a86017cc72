"""Runs the servers of a stage on a data folder, with the flags that the first releases had."""

from __future__ import annotations

import os
import subprocess
import time
from pathlib import Path

from tinykv.ports import free_ports

SECONDS_MAX = 120


class Servers:
    """Starts programs from the folder `programs`. The end of a `with` block kills them."""

    def __init__(self, programs: Path, folder: Path) -> None:
        self.programs, self.folder = programs, folder
        first = free_ports(4)
        self.store, self.scheduler, *self.status = (f"127.0.0.1:{first + i}" for i in range(4))
        self.children: list[subprocess.Popen[bytes]] = []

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
        with (self.folder / "log").open("a") as log:
            command = [self.programs / program, *words]
            child = subprocess.Popen(
                command, cwd=self.folder, env=environment, stdout=log, stderr=log
            )
        self.children.append(child)

    def start_stage(self, stage: int, *first_start: str) -> None:
        """Starts the store of a stage, and its scheduler. Returns when they serve."""
        alone = ["--cluster.store-id", "1", *first_start, "--cluster.stores"]
        words = ["--data", "store", "--listen", self.store, "--status-listen", self.status[0]]
        if stage == 2:
            words += [*alone, f"1={self.store}"]
        if stage >= 3:
            places = ["--data", "scheduler", "--listen", self.scheduler]
            places += ["--status-listen", self.status[1]]
            self.start("tinyscheduler-server", *places, *alone, f"1={self.scheduler}")
            self.wait_until("--address", self.scheduler, "tso")
            words += ["--cluster.scheduler", self.scheduler]
        self.start(f"stage{stage}-server", *words)
        self.wait_until("--address", self.store, "scan", "zzz")

    def wait_until(self, *words: str) -> None:
        """Returns when tinykv-ctl succeeds with these words."""
        deadline = time.monotonic() + SECONDS_MAX
        command = [self.programs / "tinykv-ctl", *words]
        while subprocess.run(command, capture_output=True, check=False).returncode != 0:
            has_ended = any(child.poll() is not None for child in self.children)
            is_over = has_ended or time.monotonic() > deadline
            assert not is_over, (self.folder / "log").read_text()
            time.sleep(0.1)

    def ctl(self, *words: str) -> tuple[int, str]:
        """Returns the exit status and the output of tinykv-ctl."""
        command = [self.programs / "tinykv-ctl", "--address", self.store, "--deadline=1m", *words]
        done = subprocess.run(command, cwd=self.folder, capture_output=True, text=True, check=False)
        return done.returncode, done.stdout
