"""Runs the servers of a stage on a data folder, with the flags that the first releases had."""

import re
from contextlib import ExitStack
from pathlib import Path

from tests import harness
from tests.cluster.cluster import Server


class Servers(harness.Cluster):
    """A store and a scheduler, which have not started yet. The end of a `with` block kills them."""

    server_type = Server

    def __init__(self, programs: Path, folder: Path) -> None:
        super().__init__(programs, folder, ExitStack())
        self.scheduler = self.add_server("scheduler", "tinyscheduler-server")
        self.scheduler.flags += harness.member_flags(1, [self.scheduler])
        self.store = self.add_server("store", "stage4-server")
        self.stores.append(self.store)
        self.ctl.cwd, self.ctl.flags, self.ctl.poll_seconds = folder, ["--deadline=1m"], 0.1

    def __enter__(self) -> Servers:
        return self

    def __exit__(self, *_: object) -> None:
        self.stack.close()

    def add_server(self, name: str, program: str, *flags: object) -> harness.Server:
        """Adds a server, with a proxy in its environment at which nothing listens."""
        added = super().add_server(name, program, *flags)
        proxy = f"http://{harness.free_addresses(1)[0]}"
        added.env = {"http_proxy": proxy, "no_proxy": "none.invalid", "NO_PROXY": "none.invalid"}
        return added

    def start_stage(self, stage: int, *first_start: str) -> None:
        """Starts the store of a stage, and its scheduler. Returns when they serve."""
        if stage == 2:
            self.store.flags += [*harness.member_flags(1, [self.store]), *first_start]
        if stage >= 3:
            self.scheduler.restart(*first_start)
            self.ctl.insist("--address", self.scheduler.address, "tso")
            self.store.flags += ["--cluster.scheduler", self.scheduler.address]
        self.store.program = self.programs / f"stage{stage}-server"
        self.store.start()
        self.ctl.insist("scan", "zzz")

    def wait_for_highest_level(self) -> None:
        """Returns when the cluster uses its highest format level."""

        def is_reached() -> bool:
            done = self.ctl("doctor")
            return done.returncode in (0, 1) and "format level" not in done.stdout

        self.ctl.until("the format level is the highest", is_reached)

    def has_logged(self, pattern: str) -> bool:
        """Returns whether a server has logged this."""
        return any(re.search(pattern, log.read_text()) for log in self.folder.glob("*.log"))

    def wait_for_log(self, pattern: str) -> None:
        """Returns when a server has logged this."""
        self.ctl.until(f"a server logs '{pattern}'", lambda: self.has_logged(pattern))
