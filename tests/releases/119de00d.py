"""This program was written against the Python client of 119de00d. Never change it to make it pass.

test_released.py runs it with today's package, on the data of that release. Its argument is the
address of the scheduler. It uses what was new in this release, and reads the stored locks.
"""

import asyncio
import sys
from datetime import timedelta

from tinykv_client import (
    AsyncDatabase,
    AsyncExpiringKeys,
    AsyncQueue,
    Database,
    ExpiringKeys,
    Queue,
    UnfinishedWorkWarning,
)


def read_behind_async_locks(db):
    """This client commits in two phases, but it must end the async commits of other clients."""
    assert dict(db.snapshot().scan(prefix="late/")) == {
        b"late/complete": b"new",
        b"late/half-committed": b"new",
        b"late/no-primary": b"old",
        b"late/no-secondary": b"old",
    }


def use_the_ids_of_jobs(db):
    queue = Queue(db, "reminders")
    job_id = db.run(lambda txn: queue.submit(txn, "call", delay=3600))
    now = db.snapshot()
    assert queue.get(now, job_id).due - now.time > timedelta(minutes=30)
    db.run(queue.postpone, job_id, 0)
    with queue.take(wait=30) as job:
        assert (job.id, job.payload) == (job_id, b"call")
        db.run(queue.finish, job.id)
    assert queue.get(db.snapshot(), job_id) is None


def use_the_time_to_live(db):
    sessions = ExpiringKeys(db, "sessions")
    db.run(lambda txn: sessions.put(txn, "token", "ann", ttl=3600))
    assert 1800 < sessions.ttl(db.snapshot(), "token") <= 3600
    assert sessions.ttl(db.snapshot(), "other") is None


async def use_asyncio(address, cluster_id):
    async with AsyncDatabase(address, timeout=60) as db:
        assert await db.cluster_id() == cluster_id
        mail, sessions = AsyncQueue(db, "mail"), AsyncExpiringKeys(db, "sessions")
        job_id = await db.run(mail.submit, "hello")
        async with await mail.take(wait=30):
            await db.run(mail.finish, job_id)
        assert await mail.get(await db.snapshot(), job_id) is None
        assert await sessions.ttl(await db.snapshot(), "token") > 1800


def main(address):
    assert issubclass(UnfinishedWorkWarning, RuntimeWarning)
    with Database(address, timeout=60) as db:
        read_behind_async_locks(db)
        use_the_ids_of_jobs(db)
        use_the_time_to_live(db)
        cluster_id = db.cluster_id()
    asyncio.run(use_asyncio(address, cluster_id))
    print("all checks hold")


if __name__ == "__main__":
    main(sys.argv[1])
