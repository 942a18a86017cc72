"""Runs real servers on free ports, and tinykv-ctl. Benchmarks and tests share this module.

with ExitStack() as stack:  # It kills the servers.
    cluster = Cluster(programs, folder, stack)
    cluster.start_default()
    cluster.wait_until_settled()
    cluster.stores[0].kill()
    cluster.ctl.insist("put", "a", "1")
"""

import json
import os
import re
import subprocess
import tempfile
import time
from collections.abc import Callable, Sequence
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from tinykv import build
from tinykv.cluster import leader, plans, scheduled, server
from tinykv.cluster.address import Address
from tinykv.console import Failure, UsageError
from tinykv.flags import Parser
from tinykv.ports import HOST, free_ports
from tinykv.workspace import Workspace

CTL = "tinykv-ctl"
NODES = 3
CLUSTER_ID = 1
PROGRAMS = (plans.SERVERS[plans.TRANSACTIONS], scheduled.PROGRAM, CTL)  # of the default cluster

# The longest time to wait for something that usually takes a second or two.
WAIT_SECONDS_MAX = 120.0
POLL_SECONDS = 0.05

Json = dict[str, Any]


def add_programs_flag(parser: Parser) -> None:
    """Adds the flag whose value find_programs() takes."""
    text = f"use the servers, {CTL} and any load generator in DIR instead of building them"
    parser.add_argument("--programs", type=Path, metavar="DIR", help=text)


def find_programs(workspace: Workspace, folder: Path | None, names: Sequence[str]) -> Path:
    """Returns the folder with these programs. Builds them unless the user has named a folder."""
    if folder is not None:
        return checked_folder("--programs", folder, names)
    build.build(workspace, "release", names)
    return workspace.program("release", CTL).parent


def checked_folder(flag: str, folder: Path, programs: Sequence[str]) -> Path:
    """Returns the absolute path of a folder. Errors: UsageError if it lacks one of `programs`."""
    if missing := [name for name in programs if not (folder / name).is_file()]:
        raise UsageError(f"{flag} {folder}: the folder lacks {', '.join(missing)}")
    return folder.absolute()


def wait_for[T](
    what: str,
    find: Callable[[], T | None],
    details: Callable[[], str] = str,
    poll_seconds: float = POLL_SECONDS,
) -> T:
    """Calls `find` until it returns a true value, and returns this value. Errors: Failure."""
    deadline = time.monotonic() + WAIT_SECONDS_MAX
    while not (found := find()):
        if time.monotonic() > deadline:
            failure = Failure(f"waited {WAIT_SECONDS_MAX:.0f} s in vain until {what}", details())
            failure.add_note(failure.details)  # The traceback of a test shows only notes.
            raise failure
        time.sleep(poll_seconds)
    return found


def free_addresses(count: int) -> list[Address]:
    """Returns consecutive addresses that are free at the moment."""
    first = free_ports(count)
    return [Address(HOST, port) for port in range(first, first + count)]


def temporary_folder(state: Path, stack: ExitStack) -> Path:
    """Creates a folder below `state`, which `stack` removes."""
    state.mkdir(parents=True, exist_ok=True)
    return Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="bench-", dir=state)))


class Server:
    """A store or a scheduler. Its `program`, `flags` and `env` may change before each start."""

    def __init__(self, program: Path, data: Path, flags: Sequence[object]) -> None:
        listen, raw, self.status = free_addresses(3)
        self.address = str(listen)
        self.raw_address = str(raw)  # A scheduler uses it if its raw port has the offset 1.
        self.program = program
        self.name = data.name
        self.data = data
        self.flags = ["--data", data, "--listen", self.address, "--status-listen", self.status]
        self.flags += flags
        self.env: dict[str, str] = {}  # The server also inherits the variables of this process.
        self.log_file = data.with_suffix(".log")
        self.process: subprocess.Popen[bytes] | None = None
        self._log_begin = 0

    @property
    def pid(self) -> int:
        """The id of the process, or 0 before the start and after kill() or stop()."""
        return process.pid if (process := self.process) else 0

    def spawn(self, **options: Any) -> None:
        """Starts the process without waiting. `options` are arguments of Popen."""
        self._log_begin = server.prepare_log(self.log_file)
        with self.log_file.open("ab") as log:
            usual = {"stdin": subprocess.DEVNULL, "stdout": log, "stderr": log}
            options = {**usual, "env": os.environ | self.env, "start_new_session": True, **options}
            self.process = subprocess.Popen([self.program, *map(str, self.flags)], **options)

    def start(self) -> None:
        """Returns when the server has opened its data and printed its address, or has ended."""
        self.spawn()
        wait_for(
            f"{self.name} listens",
            lambda: self._has_ended() or re.search(r"(?m)^\S+:\d+$", self._output()),
            self._output,
        )

    def kill(self) -> None:
        """Kills the process with SIGKILL, if there is one."""
        if self.process:
            self.process.kill()
            self.process.wait()
            self.process = None

    def stop(self) -> None:
        """Stops the process with SIGTERM. Errors: Failure unless it soon exits with status 0."""
        assert self.process is not None
        self.process.terminate()
        try:
            if self.process.wait(server.STOP_SECONDS_MAX) != 0:
                self.check()
        except subprocess.TimeoutExpired as late:
            message = f"{self.name} did not end within {late.timeout:.0f} s of SIGTERM"
            raise Failure(message, server.tail(self.log_file)) from None
        self.process = None

    def check(self) -> None:
        """Raises a Failure if the process has ended by itself."""
        if self.process and self._has_ended():
            reason = server.last_words(self.program.name, self._output(), self.process.returncode)
            raise Failure(f"{self.name}: {reason}", reason.details)

    def report(self) -> Json:
        """Returns this process's answer to GET /status, or {} if it has none yet."""
        answer = server.ask(self.status, list(map(str, self.flags))) if self.process else None
        return answer if answer and answer.get("pid") == self.pid else {}

    def _has_ended(self) -> bool:
        return self.process is None or self.process.poll() is not None

    def _output(self) -> str:
        return server.log_since(self.log_file, self._log_begin)


@dataclass
class Ctl:
    """Runs tinykv-ctl. Each method that waits raises a Failure after WAIT_SECONDS_MAX."""

    program: Path
    addresses: Callable[[], str]  # Returns the stores, separated by commas.
    check: Callable[[], object] = str  # Raises a Failure if waiting is pointless.
    logs: Callable[[], str] = str  # Returns further details for a timeout.
    flags: Sequence[str] = ()
    cwd: Path | None = None
    poll_seconds: float = POLL_SECONDS
    last: subprocess.CompletedProcess[Any] | None = None

    def command(self, *words: object) -> list[str]:
        """Returns a command line. It names all stores, unless `words` have an --address."""
        address = [] if "--address" in words else ["--address", self.addresses()]
        return [str(self.program), *address, *self.flags, *map(str, words)]

    def __call__(self, *words: object, typed: str = "") -> subprocess.CompletedProcess[str]:
        """Runs a command once, with `typed` as its input. The command may fail."""
        self.last = done = subprocess.run(
            self.command(*words), cwd=self.cwd, input=typed, capture_output=True, text=True
        )
        return done

    def must(self, *words: object, typed: str = "") -> str:
        """Runs a command once, and returns its output. It must succeed."""
        done = self(*words, typed=typed)
        assert done.returncode == 0, done
        return done.stdout

    def spawn(self, *words: object, **options: Any) -> subprocess.Popen[Any]:
        """Starts a command with three pipes for text. `options` are arguments of Popen."""
        pipes = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.PIPE)
        options = {**pipes, "text": True, "cwd": self.cwd, **options}
        return subprocess.Popen(self.command(*words), **options)

    def until[T](self, what: str, find: Callable[[], T | None]) -> T:
        """Works like wait_for(), but notices crashes, and shows the last command at a timeout."""

        def checked() -> T | None:
            self.check()
            return find()

        return wait_for(
            what, checked, lambda: f"{self.logs()}\n{self.last or ''}", self.poll_seconds
        )

    def insist(self, *words: object, typed: str = "") -> str:
        """Repeats a command until it succeeds, and returns its output."""
        return self.until(
            f"{CTL} {' '.join(map(str, words))} succeeds",
            lambda: None if (done := self(*words, typed=typed)).returncode else done,
        ).stdout

    def objects(self, *words: object) -> list[Json]:
        """Repeats a command until it succeeds, and returns what it prints with --json."""
        return [json.loads(line) for line in self.insist("--json", *words).splitlines()]

    def timestamp(self) -> int:
        """Returns a new timestamp."""
        return int(self.objects("tso")[0]["timestamp"])

    def regions(self) -> list[Json]:
        """Returns all regions."""
        return [one for one in self.objects("region", "list") if "region" in one]

    def region_of(self, key: str) -> Json:
        """Returns the region of a key as soon as it has a leader."""

        def led() -> Json:
            region = self.objects("region", "show", "--key", key)[0]
            return region if leader_address(region) else {}

        return self.until(f"the region of {key} has a leader", led)

    def split(self, *keys: str) -> None:
        """Waits until a region begins at each key. A split may succeed after its deadline."""
        for key in keys:

            def is_split(key: str = key) -> bool:
                if not (found := any(one["start"] == key for one in self.regions())):
                    self("region", "split", self.region_of(key)["region"], key)
                return found

            self.until(f"a region is split at {key}", is_split)


def leader_address(region: Json) -> str:
    """Returns the address of the store that leads a region, or ""."""
    return next((one["address"] for one in region["peers"] if one["store"] == region["leader"]), "")


class Cluster:
    """The servers of a new cluster. The methods that add servers do not start them."""

    server_type = Server

    def __init__(self, programs: Path, folder: Path, stack: ExitStack) -> None:
        """Takes the folder of the programs, and one for data and logs. `stack` kills servers."""
        self.programs = programs
        self.folder = folder
        self.stack = stack
        self.servers: list[Server] = []
        self.schedulers: list[Server] = []
        self.stores: list[Server] = []
        self.ctl = Ctl(programs / CTL, self.addresses, self.check, self._logs)

    def addresses(self) -> str:
        """Returns the addresses of all stores, separated by commas."""
        return ",".join(store.address for store in self.stores)

    def add_server(self, name: str, program: str, *flags: object) -> Server:
        """Adds a server that has only its folder, its addresses and `flags`."""
        added = self.server_type(self.programs / program, self.folder / name, flags)
        self.servers.append(added)
        self.stack.callback(added.kill)
        return added

    def add_members(self, role: str, program: str, count: int, *flags: object) -> list[Server]:
        """Adds a new group of servers that know each other's numbers and addresses."""
        members = [self.add_server(f"{role}-{n + 1}", program, *flags) for n in range(count)]
        for number, member in enumerate(members, 1):
            member.flags += [*member_flags(number, members), "--cluster.new", "true"]
            member.flags += ["--cluster.id", CLUSTER_ID] if count > 1 else []
        return members

    def add_schedulers(self, count: int, *flags: object) -> list[Server]:
        """Adds the members of the scheduler."""
        self.schedulers += self.add_members("scheduler", scheduled.PROGRAM, count, *flags)
        return self.schedulers

    def add_store(self, *flags: object, stage: int = plans.TRANSACTIONS) -> Server:
        """Adds a store that registers with the scheduler."""
        store = self.add_server(f"store-{len(self.stores) + 1}", plans.SERVERS[stage], *flags)
        store.flags += ["--cluster.scheduler", ",".join(one.address for one in self.schedulers)]
        self.stores.append(store)
        return store

    def start(self, *servers: Server) -> None:
        """Starts servers at the same time, and waits until they serve. Errors: Failure."""
        for one in servers:
            one.spawn()
        self.ctl.until("all servers serve", lambda: all(s.report().get("serving") for s in servers))

    def start_default(self, *flags: object) -> None:
        """Starts a scheduler, and three stores with `flags`."""
        self.start(*self.add_schedulers(1))
        self.start(*(self.add_store(*flags) for _ in range(NODES)))

    def start_static(self, program: str, *flags: object, count: int = NODES) -> int:
        """Starts stores without a scheduler. Returns the number of their leader, from 1."""
        self.stores += self.add_members("store", program, count, *flags)
        self.start(*self.stores)
        return self.ctl.until("a leader is elected", self.leader)

    def leader(self) -> int:
        """Returns the id of the store that leads the first region, or 0 unless all agree."""
        return leader.agreed([store.report() for store in self.stores])

    def leader_of(self, key: str) -> Server:
        """Returns the store that leads the region of a key, as soon as there is one."""
        address = leader_address(self.ctl.region_of(key))
        return next(store for store in self.stores if store.address == address)

    def wait_until_settled(self) -> None:
        """Returns when a new cluster has all its copies and features."""
        self.ctl.until("doctor finds nothing", lambda: not self.ctl.objects("doctor"))

    def check(self) -> None:
        """Raises a Failure if a server has ended by itself."""
        for one in self.servers:
            one.check()

    def _logs(self) -> str:
        return "\n".join(f"{one.name}:\n{server.tail(one.log_file)}" for one in self.servers)


def member_flags(number: int, members: Sequence[Server]) -> list[str]:
    """Returns the flags that make a server the member `number` of a group, counted from 1."""
    addresses = ",".join(f"{n}={member.address}" for n, member in enumerate(members, 1))
    return ["--cluster.store-id", str(number), "--cluster.stores", addresses]


def pids_of(servers: Sequence[Server]) -> list[int]:
    """Returns the process ids of those servers that run."""
    return [one.pid for one in servers if one.pid]
