"""Sends the single requests of transactions to a real store, which tinykv-dev runs in memory."""

import itertools
import json
import os
import subprocess
import time
from base64 import b64decode, b64encode
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from database.dev.command import PROGRAM
from tests.clients import own_client
from tinykv import build, install
from tinykv.console import Failure
from tinykv.workspace import Workspace

Call = Callable[..., dict[str, Any]]  # Takes the name of a method, and the fields of its request.
LOGICAL_BITS = 18
TIMESTAMP_MAX = 1000  # in a question


class NoClient(Failure):
    """gRPC for Python cannot be installed."""


@contextmanager
def running(workspace: Workspace) -> Iterator[Call]:
    """Runs an empty store. Errors: NoClient; Failure."""
    try:
        python = own_client.interpreter_of(workspace, "exam")
        pip: install.Command = [python, "-m", "pip", "install", "--only-binary", ":all:"]
        install.run([*pip, *own_client.NEWEST_LIBRARIES], workspace.root, downloads=True)
    except install.Unavailable as error:
        raise NoClient(f"cannot install gRPC for Python: {error}") from error
    build.build(workspace, "release", [PROGRAM])
    with started([workspace.program("release", PROGRAM)]) as server:
        words = [python, Path(__file__).with_name("store_driver.py"), server(None)["address"]]
        with started(words, {"PYTHONPATH": str(own_client.source(workspace))}) as driver:
            yield lambda method, **fields: driver([method, fields])


@contextmanager
def started(
    words: install.Command, env: Mapping[str, str] | None = None
) -> Iterator[Callable[[object], dict[str, Any]]]:
    """Runs a program. Yields a function that sends a line of JSON, if any, and reads one."""
    pipe, variables = subprocess.PIPE, {**os.environ, **(env or {})}
    with subprocess.Popen(words, stdin=pipe, stdout=pipe, text=True, env=variables) as child:

        def exchange(request: object) -> dict[str, Any]:
            assert child.stdout
            if request is not None:
                print(json.dumps(request), file=child.stdin, flush=True)
            if not (line := child.stdout.readline()):
                raise Failure(f"{words[0]} has ended without an answer; see above")
            return dict(json.loads(line))

        try:
            yield exchange
        finally:
            child.kill()


def error_of(response: Mapping[str, Any]) -> str:
    """Returns the kind of a response's error, such as "locked", or ""."""
    if "region_error" in response:
        raise Failure(f"the store has refused a request: {response['region_error']}")
    error = response.get("error") or response.get("errors", [{}])[0]
    return str(next(iter(error), ""))


class Store:
    """The store as one question sees it. Timestamps are small numbers of milliseconds.

    Each object has its own keys and timestamps, so questions do not disturb one another.
    """

    numbers = itertools.count()

    def __init__(self, call: Call) -> None:
        self.call, self.number = call, next(self.numbers)
        # The store refuses timestamps that are very old, or in the future.
        self.zero_ms = int(time.time() * 1000) - TIMESTAMP_MAX

    def time(self, timestamp: int) -> int:
        return (self.zero_ms + timestamp) << LOGICAL_BITS | self.number

    def key(self, name: str) -> str:
        return b64encode(f"{self.number}/{name}".encode()).decode()

    def get(self, key: str, at: int) -> str:
        response = self.call("KV_GET", key=self.key(key), version=self.time(at))
        return error_of(response) or b64decode(response.get("value", "")).decode() or "not found"

    def prewrite(
        self, start: int, primary: str, writes: Mapping[str, int | None], ttl: int = 3000
    ) -> str:
        """Locks keys. The value None deletes a key."""
        mutations = [
            {"key": self.key(key), "op": "Del"}
            if value is None
            else {"key": self.key(key), "value": b64encode(b"%d" % value).decode()}
            for key, value in writes.items()
        ]
        fields = {"primary_lock": self.key(primary), "start_version": self.time(start)}
        response = self.call("KV_PREWRITE", mutations=mutations, lock_ttl=ttl, **fields)
        return error_of(response) or "OK"

    def commit(self, start: int, at: int, *keys: str) -> str:
        fields = {"start_version": self.time(start), "commit_version": self.time(at)}
        return error_of(self.call("KV_COMMIT", keys=[*map(self.key, keys)], **fields)) or "OK"

    def roll_back(self, start: int, *keys: str) -> None:
        self.call("KV_BATCH_ROLLBACK", keys=[*map(self.key, keys)], start_version=self.time(start))

    def resolve(self, start: int, primary: str, ttl: int, now: int) -> str:
        """Sends a status check, and resolves the locks if it can. Returns the check's answer."""
        fields = {"lock_ts": self.time(start), "current_ts": self.time(now), "met_lock_ttl": ttl}
        status = self.call("KV_CHECK_TXN_STATUS", primary_key=self.key(primary), **fields)
        if error := error_of(status):
            return error
        if "lock_ttl" in status:
            return "running"
        at = int(status.get("commit_version", 0))
        self.call("KV_RESOLVE_LOCK", start_version=self.time(start), commit_version=at)
        return f"committed at {(at >> LOGICAL_BITS) - self.zero_ms}" if at else "rolled back"
