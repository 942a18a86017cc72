"""A queue is a timetable of jobs. A worker claims a job by moving it into the future."""

from __future__ import annotations

import random
from collections.abc import AsyncIterator, Coroutine, Iterator
from dataclasses import dataclass, field, replace
from typing import Any

from ._asyncio_api import AsyncDatabase, AsyncSnapshot, AsyncTransaction, async_items_of
from ._blocking_api import Database, Snapshot, Transaction, expected, items_of
from ._coroutines import coroutine_function
from ._errors import JobFinishedError
from ._keys import Data, as_bytes
from ._reads import Reader
from ._runner import Runner, poll
from ._runtime import finish
from ._timetables import Converted, DueEntries, Entry, Timetable, milliseconds, now_of
from ._transaction import Txn
from ._tuples import pack, split_first

DEFAULT_CLAIM = 30.0

# Workers that all chose the oldest job would have conflicts. So each one chooses among several.
# Their number doubles after a conflict, and shrinks after a claim, down to 1 for a single worker.
_CHOICES_MAX = 256
_CHOICES_AFTER_CLAIM = 0.95

_RANDOM = random.SystemRandom()


@dataclass(frozen=True)
class Job:
    """A job of a queue. `attempts` counts how often a worker has taken it, including this time."""

    id: str
    payload: bytes
    attempts: int
    _queue: bytes = field(default=b"", repr=False)


class _Jobs:
    """Implements both kinds of queues. The value of an entry is pack(attempts) + payload."""

    def __init__(self, runner: Runner, name: Data) -> None:
        self._runner = runner
        self._table = Timetable("tinykv.queue", name)

    async def submit(self, txn: Txn, payload: Data, delay: float) -> str:
        due = now_of(txn) + milliseconds("delay", delay, 0)
        job = f"{txn.timestamp:016x}-{next(txn.numbers):08x}"
        self._table.write(txn, Entry(job.encode(), due, pack(0) + as_bytes(payload)), None)
        return job

    async def take(self, wait: float, claim: float) -> Job | None:
        claim_ms = milliseconds("claim", claim, 0.1)
        return await poll(self._runner, lambda: self._take_now(claim_ms), wait)

    async def finish(self, txn: Txn, job: Job) -> None:
        self._table.remove(txn, await self._entry_of(txn, job, "finish"))

    async def postpone(self, txn: Txn, job: Job, delay: float) -> None:
        due = now_of(txn) + milliseconds("delay", delay, 0)
        old = await self._entry_of(txn, job, "postpone")
        self._table.write(txn, replace(old, due=due), old)

    def scan(self, reader: Reader) -> Converted[Job]:
        return self._table.scan(reader, b"", self._job_in)

    async def _take_now(self, claim_ms: int) -> Job | None:
        due = DueEntries(self._runner.cluster(), self._table)
        memory, is_retry = due.memory, False

        async def claim(txn: Txn) -> Job | None:
            nonlocal is_retry
            if is_retry:
                memory.choices = min(2 * memory.choices, _CHOICES_MAX)
            is_retry = True
            if not (places := await due.first(txn, round(memory.choices))):
                return None
            old = await self._table.read(txn, self._table.entry_at(_RANDOM.choice(places)).key)
            if old is None:
                raise ValueError("a job is missing; only the queue may change its own keys")
            attempts, payload = split_first(old.value)
            claimed = Entry(old.key, now_of(txn) + claim_ms, pack(attempts + 1) + payload)
            self._table.write(txn, claimed, old)
            return self._job_in(claimed)

        job = await self._runner.run(claim)
        memory.choices = max(memory.choices * _CHOICES_AFTER_CLAIM, 1)
        return job

    async def _entry_of(self, txn: Txn, job: Job, call: str) -> Entry:
        if expected(Job, job)._queue != self._table.index:
            raise ValueError(f"job {job.id} is not from this queue")
        if (entry := await self._table.read(txn, job.id.encode())) is None:
            error = JobFinishedError(f"job {job.id} is already finished")
            await txn.fail(error, call)  # The caller must not commit, even if it catches this.
            raise error
        return entry

    def _job_in(self, entry: Entry) -> Job:
        attempts, payload = split_first(entry.value)
        return Job(entry.key.decode(), payload, attempts, self._table.index)


class Queue:
    """Jobs that workers take, and that stay until a transaction finishes them.

    Threads can share it. It works at both isolation levels. All queues with the same name are one
    queue, whose keys begin with pack("tinykv.queue").
    """

    def __init__(self, db: Database, name: Data) -> None:
        self._jobs = _Jobs(expected(Database, db)._runner(), name)

    def submit(self, txn: Transaction, payload: Data, *, delay: float = 0) -> str:
        """Adds a job when `txn` commits, and returns its id. It sends no request.

        The job is due `delay` seconds after the beginning of `txn`.
        """
        return finish(self._jobs.submit(expected(Transaction, txn)._txn, payload, delay))

    def take(self, *, wait: float = 0, claim: float = DEFAULT_CLAIM) -> Job | None:
        """Claims one of the oldest due jobs. Returns None if there is none within `wait` seconds.

        It runs a transaction of its own, so call it outside yours. The job is due again `claim`
        seconds after that transaction has begun, unless it is finished by then.
        """
        return finish(self._jobs.take(wait, claim))

    def finish(self, txn: Transaction, job: Job) -> None:
        """Removes a job when `txn` commits. Write the job's results in the same transaction.

        Only one transaction can finish a job, whether or not the claim of its worker has expired.
        Any other raises JobFinishedError, and cannot commit.
        """
        finish(self._jobs.finish(expected(Transaction, txn)._txn, job))

    def postpone(self, txn: Transaction, job: Job, delay: float) -> None:
        """Makes a job due `delay` seconds after the beginning of `txn`. Raises as finish() does.

        A worker uses it to extend its claim, or to have a failed job tried again sooner or later.
        It also works after the claim has expired, and then replaces that of any other worker.
        """
        finish(self._jobs.postpone(expected(Transaction, txn)._txn, job, delay))

    def scan(self, reader: Snapshot) -> Iterator[Job]:
        """Returns all unfinished jobs that a snapshot or a transaction sees, and claims none.

        Unlike take(), it steps over all jobs that were finished recently.
        """
        return items_of(self._jobs.scan(expected(Snapshot, reader)._reader))


class AsyncQueue:
    """A Queue for asyncio. If the await of a call that writes is forgotten, the commit fails."""

    def __init__(self, db: AsyncDatabase, name: Data) -> None:
        self._jobs = _Jobs(expected(AsyncDatabase, db)._runner(), name)

    @coroutine_function
    def submit(
        self, txn: AsyncTransaction, payload: Data, *, delay: float = 0
    ) -> Coroutine[Any, Any, str]:
        """Adds a job when `txn` commits, and returns its id. Queue.submit() has the details."""
        own = expected(AsyncTransaction, txn)._txn
        return txn._before_commit("submit", lambda: self._jobs.submit(own, payload, delay))

    async def take(self, *, wait: float = 0, claim: float = DEFAULT_CLAIM) -> Job | None:
        """Claims one of the oldest due jobs, or returns None. Queue.take() has the details."""
        return await self._jobs.take(wait, claim)

    @coroutine_function
    def finish(self, txn: AsyncTransaction, job: Job) -> Coroutine[Any, Any, None]:
        """Removes a job when `txn` commits. Queue.finish() has the details."""
        own = expected(AsyncTransaction, txn)._txn
        return txn._before_commit("finish", lambda: self._jobs.finish(own, job))

    @coroutine_function
    def postpone(self, txn: AsyncTransaction, job: Job, delay: float) -> Coroutine[Any, Any, None]:
        """Makes a job due after `delay` seconds. Queue.postpone() has the details."""
        own = expected(AsyncTransaction, txn)._txn
        return txn._before_commit("postpone", lambda: self._jobs.postpone(own, job, delay))

    def scan(self, reader: AsyncSnapshot) -> AsyncIterator[Job]:
        """Returns all unfinished jobs, for `async for`. Queue.scan() has the details."""
        return async_items_of(self._jobs.scan(expected(AsyncSnapshot, reader)._reader))
