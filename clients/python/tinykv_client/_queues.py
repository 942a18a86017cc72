"""A queue is a timetable of jobs. A worker claims a job by moving it into the future."""

import inspect
import random
import re
from collections.abc import AsyncIterator, Coroutine, Iterator
from contextvars import ContextVar
from dataclasses import dataclass, field, replace
from datetime import datetime
from typing import Any, ClassVar, NoReturn
from weakref import WeakValueDictionary

from ._asyncio_api import AsyncDatabase, AsyncSnapshot, AsyncTransaction, async_items_of
from ._blocking_api import Database, Snapshot, Transaction, expected, items_of
from ._claims import Claim
from ._errors import Error, JobFinishedError, Refusal, RefusedError
from ._keys import Data, as_bytes, quote
from ._moments import time_of
from ._reads import Converted, Reader
from ._runner import Runner, poll
from ._runtime import LOGICAL_BITS, finish
from ._timetables import DueEntries, Entry, Timetable, milliseconds, now_of
from ._transaction import Txn
from ._tuples import pack, split_first

DEFAULT_CLAIM = 30.0

# Workers that all chose the oldest job would have conflicts. So each one chooses among several.
# Their number doubles after a conflict, and shrinks after a claim, down to 1 for a single worker.
_CHOICES_MAX = 256
_CHOICES_AFTER_CLAIM = 0.95

_RANDOM = random.SystemRandom()

_ID = re.compile(rb"[0-9a-f]{16}-[0-9a-f]{8}")

# An id does not say when its job was taken. So each thread or task remembers the timestamps of its
# last claims, by the ids of their jobs.
_LAST_TAKEN: ContextVar[dict[bytes, int]] = ContextVar("last_taken")
# This has the claims of this process for as long as their jobs exist, by queue and id.
_CLAIMS: WeakValueDictionary[tuple[bytes, bytes], Claim] = WeakValueDictionary()


@dataclass(frozen=True)
class Job:
    """A job of a queue. `attempts` counts how often a worker has taken it, including this time.

    Work on a job inside `with job:` or `async with job:`. A thread then renews its claim until the
    statement ends, so other workers get the job only if this process dies, stalls or is cut off.
    """

    id: str
    payload: bytes
    attempts: int
    _queue: bytes = field(default=b"", repr=False)
    _due: int = field(default=0, repr=False, compare=False)
    _taken_at: int = field(default=0, repr=False, compare=False)  # the timestamp of its claim
    # take() sets this on the object. It is no field, so that copies and pickles lack the database.
    _claim: ClassVar[Claim | None] = None

    @property
    def due(self) -> datetime:
        """The time from which take() could return the job, when it was read. It is in UTC."""
        return time_of(self._due << LOGICAL_BITS)

    def __enter__(self) -> Job:
        self._own_claim().enter()
        return self

    def __exit__(self, *_exception: object) -> None:
        self._own_claim().leave()

    async def __aenter__(self) -> Job:
        return self.__enter__()

    async def __aexit__(self, *_exception: object) -> None:
        self.__exit__()

    def __getstate__(self) -> dict[str, Any]:
        return {name: value for name, value in vars(self).items() if name != "_claim"}

    def _own_claim(self) -> Claim:
        if self._claim is not None:
            return self._claim
        raise ValueError(
            f"job {self.id} has no claim to keep: `with` needs the result of take() itself, and not"
            " a copy, or a result of get() or scan()"
        )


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

    def take(self, wait: float, claim: float) -> Coroutine[Any, Any, Job | None]:
        async def take() -> Job | None:
            claim_ms = milliseconds("claim", claim, 0.1)
            if job := await poll(self._runner, lambda: self._take_now(claim_ms), wait):
                _CLAIMS[job._queue, job.id.encode()] = job._own_claim()
                taken[job.id.encode()] = job._taken_at
            return job

        # This happens in the caller's task, even if wait_for() runs the coroutine in another one.
        taken = dict(list(_LAST_TAKEN.get({}).items())[-1:])  # This call may find no job.
        _LAST_TAKEN.set(taken)
        return take()

    async def get(self, reader: Reader, job: Job | Data) -> Job | None:
        entry = await self._table.read(reader, self._key_of(job))
        return None if entry is None else self._job_in(entry)

    async def finish(self, txn: Txn, job: Job | Data) -> None:
        self._table.remove(txn, await self._entry_of(txn, job, "finish"))

    async def postpone(self, txn: Txn, job: Job | Data, delay: float) -> None:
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
            job = self._job_in(claimed, txn.timestamp)
            vars(job)["_claim"] = Claim(self._runner, self._table, old.key, claim_ms, txn.began)
            return job

        job = await self._runner.run(claim)
        memory.choices = max(memory.choices * _CHOICES_AFTER_CLAIM, 1)
        return job

    async def _entry_of(self, txn: Txn, job: Job | Data, call: str) -> Entry:
        key = self._key_of(job)
        txn.check_open()
        taken_at = job._taken_at if isinstance(job, Job) else 0
        if max(taken_at, _LAST_TAKEN.get({}).get(key, 0)) > txn.timestamp:
            # The commit would have a conflict with the claim, and each retry would take a new job.
            text = (
                f"job {key.decode()} was taken after this transaction had begun, so the transaction"
                f" cannot {call} it; call take() before run() or transaction(), and not inside"
            )
            await _fail(txn, RefusedError(text, code=Refusal.BAD_REQUEST), call)
        # Without locks, a long transaction would have a conflict with a renewal in each attempt.
        claim = _CLAIMS.get((self._table.index, key))
        read = self._table.read_for_update if claim and claim.is_renewed else self._table.read
        if (entry := await read(txn, key)) is None:
            doubt = "" if isinstance(job, Job) else ", or is not from this queue"
            text = f"job {key.decode()} is already finished{doubt}"
            await _fail(txn, JobFinishedError(text), call)
        return entry

    def _key_of(self, job: Job | Data) -> bytes:
        if isinstance(job, Job):
            if job._queue != self._table.index:
                raise ValueError(f"job {job.id} is not from this queue")
            return job.id.encode()
        if not isinstance(job, Data):
            raise TypeError(f"expected Job or the id of one, not {type(job).__name__}")
        if not _ID.fullmatch(key := as_bytes(job)):
            raise ValueError(f"{quote(key)} is no id of a job; pass the result of submit()")
        return key

    def _job_in(self, entry: Entry, taken_at: int = 0) -> Job:
        attempts, payload = split_first(entry.value)
        return Job(entry.key.decode(), payload, attempts, self._table.index, entry.due, taken_at)


async def _fail(txn: Txn, error: Error, call: str) -> NoReturn:
    await txn.fail(error, call)  # The caller must not commit, even if it catches the error.
    raise error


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

        It runs a transaction of its own, so call it before yours begins. The job is due again
        after `claim` seconds, unless it is finished by then, or `with job:` renews the claim.
        """
        return finish(self._jobs.take(wait, claim))

    def get(self, reader: Snapshot, job: Job | Data) -> Job | None:
        """Looks up a job or an id in a snapshot or a transaction. Returns None if it is finished.

        It does not claim the job.
        """
        return finish(self._jobs.get(expected(Snapshot, reader)._reader, job))

    def finish(self, txn: Transaction, job: Job | Data) -> None:
        """Removes a job when `txn` commits. Write the job's results in the same transaction.

        `job` may also be an id. A job needs no claim, so this call also cancels one that waits.
        Only one transaction can finish a job. Any other raises JobFinishedError, and cannot commit.
        One that has begun before the caller took the job raises RefusedError.
        """
        finish(self._jobs.finish(expected(Transaction, txn)._txn, job))

    def postpone(self, txn: Transaction, job: Job | Data, delay: float) -> None:
        """Makes a job due `delay` seconds after the beginning of `txn`. Raises as finish() does.

        Use it to move a job that waits, or to have a failed job tried again sooner or later. `job`
        may also be an id. The new time replaces the claim of any worker.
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

    @inspect.markcoroutinefunction
    def submit(
        self, txn: AsyncTransaction, payload: Data, *, delay: float = 0
    ) -> Coroutine[Any, Any, str]:
        """Adds a job when `txn` commits, and returns its id. Queue.submit() has the details."""
        own = expected(AsyncTransaction, txn)._txn
        return txn._before_commit("submit", lambda: self._jobs.submit(own, payload, delay))

    @inspect.markcoroutinefunction
    def take(
        self, *, wait: float = 0, claim: float = DEFAULT_CLAIM
    ) -> Coroutine[Any, Any, Job | None]:
        """Claims one of the oldest due jobs, or returns None. Queue.take() has the details."""
        return self._jobs.take(wait, claim)

    async def get(self, reader: AsyncSnapshot, job: Job | Data) -> Job | None:
        """Looks up a job or an id. Returns None if it is finished. Queue.get() has the details."""
        return await self._jobs.get(expected(AsyncSnapshot, reader)._reader, job)

    @inspect.markcoroutinefunction
    def finish(self, txn: AsyncTransaction, job: Job | Data) -> Coroutine[Any, Any, None]:
        """Removes a job when `txn` commits. Queue.finish() has the details."""
        own = expected(AsyncTransaction, txn)._txn
        return txn._before_commit("finish", lambda: self._jobs.finish(own, job))

    @inspect.markcoroutinefunction
    def postpone(
        self, txn: AsyncTransaction, job: Job | Data, delay: float
    ) -> Coroutine[Any, Any, None]:
        """Makes a job due after `delay` seconds. Queue.postpone() has the details."""
        own = expected(AsyncTransaction, txn)._txn
        return txn._before_commit("postpone", lambda: self._jobs.postpone(own, job, delay))

    def scan(self, reader: AsyncSnapshot) -> AsyncIterator[Job]:
        """Returns all unfinished jobs, for `async for`. Queue.scan() has the details."""
        return async_items_of(self._jobs.scan(expected(AsyncSnapshot, reader)._reader))
