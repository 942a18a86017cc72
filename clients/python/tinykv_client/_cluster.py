"""Holds what the transactions of a database share, and handles exit and fork."""

import atexit
import itertools
import math
import os
import weakref
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass
from typing import Literal, get_args

from ._asyncio_runtime import AsyncioRuntime
from ._batches import Keys, send_all, split
from ._channels import Channels, Tls, is_address
from ._errors import ClosedError, Error, Refusal, RefusedError
from ._heartbeats import Heartbeats
from ._job import ATTEMPT_SECONDS, Job
from ._locks import Locks
from ._router import Router
from ._runtime import BlockingRuntime, Runtime, finish
from ._scheduler import Scheduler
from ._turns import Turns
from ._workers import LOG, Workers

Isolation = Literal["snapshot", "serializable"]

DEFAULT_ADDRESS = "127.0.0.1:2379"  # A second address could be that of another cluster.
DEFAULT_TIMEOUT = 20.0
DEFAULT_LOCK_TTL = 3.0

_SECONDS_MAX = 86_400
_HELPERS_MAX = 64
_WAITING_STARTS_MAX = 100_000
_CLEANERS_MAX = 16
_WAITING_CLEANUPS_MAX = 10_000


def checked_seconds(name: str, seconds: float, lowest: float, highest: int = _SECONDS_MAX) -> float:
    if isinstance(seconds, bool) or not isinstance(seconds, int | float):
        raise TypeError(f"{name} must be a number of seconds, not {type(seconds).__name__}")
    if math.isnan(seconds) or not lowest <= seconds <= highest:
        raise ValueError(f"{name} must be from {lowest} to {highest} seconds, not {seconds}")
    return seconds


def checked_isolation(isolation: Isolation) -> Isolation:
    if isolation not in get_args(Isolation):
        kind = ValueError if isinstance(isolation, str) else TypeError
        raise kind(f'isolation must be "snapshot" or "serializable", not {isolation!r}')
    return isolation


@dataclass(frozen=True)
class Options:
    """The arguments of a database, after their checks."""

    seeds: Sequence[str]
    timeout: float
    lock_ttl: float
    tls: Tls | None
    token: str | None
    isolation: Isolation

    @staticmethod
    def of(
        address: str | Sequence[str],
        timeout: float,
        lock_ttl: float,
        tls: Tls | None,
        token: str | None,
        isolation: Isolation,
    ) -> Options:
        words = address.split(",") if isinstance(address, str) else address
        if not isinstance(words, Sequence) or not all(isinstance(word, str) for word in words):
            raise TypeError(f"address must be a str or a list of them, not {address!r}")
        seeds = list(dict.fromkeys(word.strip() for word in words))
        if not seeds or not all(map(is_address, seeds)):
            raise ValueError(f"address must be HOST:PORT, or several with commas, not {address!r}")
        timeout = checked_seconds("timeout", timeout, 0.01)
        lock_ttl = checked_seconds("lock_ttl", lock_ttl, 0.1)
        return Options(seeds, timeout, lock_ttl, tls, token, checked_isolation(isolation))


class Cluster:
    """The connections, caches and threads of a database in one process. Thread-safety: safe."""

    def __init__(self, options: Options) -> None:
        self.options = options
        self.channels = Channels(options.tls, options.token)
        self._helpers = Workers("calls", _HELPERS_MAX)
        self._starter = Workers("starts", 1, _WAITING_STARTS_MAX)
        self._cleaners = Workers("cleanup", _CLEANERS_MAX, _WAITING_CLEANUPS_MAX)
        self._cleaned_batches = 0
        self.blocking = BlockingRuntime(self.channels, self._helpers)
        self.asyncio = AsyncioRuntime(self.channels, self._helpers, self._starter)
        self.scheduler = Scheduler(options.seeds, self.channels)
        self.router = Router(options.seeds, self.scheduler, self.channels)
        self.heartbeats = Heartbeats(self.router, self.blocking, options.lock_ttl)
        self.locks = Locks(self.router, self.scheduler, self.heartbeats.has)
        self.turns = Turns()
        self.lanes = Turns()  # Transactions wait here before they ask for their first locks.
        self.lane_numbers = itertools.count()
        self.polling_streams: set[object] = set()
        self.has_encoded_bounds = False  # Raw requests find this out.
        self.is_inherited = False  # It belongs to the parent of this process.
        _OPEN.add(self)

    def job(self, runtime: Runtime) -> Job:
        if self.is_inherited:
            raise ClosedError("this transaction or reader belongs to the process before the fork")
        return Job(runtime, self.options.timeout)

    async def end_locks(self, job: Job, batches: Sequence[Keys], start: int, commit: int) -> None:
        """Commits the locks of a transaction, or rolls them back if `commit` is 0."""

        async def send(own: Job, keys: Keys) -> None:
            await self.locks.end(own, keys, start, commit)
            self._cleaned_batches += 1

        await send_all(self.router, job, batches, send)

    async def roll_back(self, job: Job, keys: Keys, start: int) -> None:
        """Removes pessimistic locks. Skips the keys that are too long to have one."""
        while keys:
            try:
                return await self.end_locks(job, await split(self.router, job, keys), start, 0)
            except RefusedError as error:
                if error.code is not Refusal.BAD_REQUEST:
                    raise
                # The store refuses the whole request, and only the store knows its limit.
                longest = max(map(len, keys))
                keys = [key for key in keys if len(key) < longest]

    def clean_up(self, start: int, work: Callable[[Job], Awaitable[None]]) -> None:
        """Ends the locks of a transaction in the background. If this fails, other clients do it."""

        async def run() -> None:
            try:
                await work(self.job(self.blocking))
            except Error as error:
                if not self.is_inherited:
                    LOG.warning("transaction %d may have left locks to others: %s", start, error)

        if not self._cleaners.submit(lambda: finish(run())):
            LOG.warning("transaction %d leaves its locks to others: no thread is free", start)

    def wait_for_cleanup(self) -> bool:
        """Blocks until the background work has ended. Returns False if it makes no progress."""
        before = -1
        while before != self._cleaned_batches:
            before = self._cleaned_batches
            if self._cleaners.wait_until_idle(ATTEMPT_SECONDS):
                return True
        return False

    def close(self) -> None:
        try:
            self.wait_for_cleanup()
        finally:
            self.heartbeats.close()
            self.channels.close()
            self._helpers.end_idle_threads()
            self._starter.end_idle_threads()
            self._cleaners.end_idle_threads()


class Connection:
    """Provides the Cluster of this process. Thread-safety: safe."""

    def __init__(self, options: Options) -> None:
        self._cluster = Cluster(options)
        self._is_closed = False

    def cluster(self) -> Cluster:
        if self._is_closed:
            raise ClosedError("the database is closed")
        if self._cluster.is_inherited:
            cluster = Cluster(self._cluster.options)
            cluster.scheduler.known_id = self._cluster.scheduler.known_id
            self._cluster = cluster
        return self._cluster

    def close(self) -> None:
        self._is_closed = True
        if not self._cluster.is_inherited:
            self._cluster.close()


_OPEN: weakref.WeakSet[Cluster] = weakref.WeakSet()
# Their threads are gone, and their sockets are the parent's. So they are never used or freed.
_INHERITED: list[Cluster] = []


def _before_exit() -> None:
    for cluster in list(_OPEN):
        if not cluster.wait_for_cleanup():
            LOG.warning("the program may leave locks to others: the stores do not answer")


def _after_fork() -> None:
    for cluster in list(_OPEN):
        cluster.is_inherited = True
        # Unlike threads, the greenlets of gevent continue in the child.
        cluster.channels.is_closed = True
        cluster.heartbeats.forget_all()
        _INHERITED.append(cluster)
    _OPEN.clear()


atexit.register(_before_exit)
if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_after_fork)
