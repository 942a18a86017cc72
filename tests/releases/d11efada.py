"""This program was written against the Python client of d11efada. Never change it to make it pass.

test_released.py runs it with today's package, on the data of that release. Its argument is the
address of the scheduler. It uses what was new in this release.
"""

import asyncio
import sys
from contextlib import suppress
from datetime import UTC, datetime

from tinykv_client import (
    AsyncDatabase,
    AsyncExpiringKeys,
    AsyncQueue,
    Database,
    ExpiringKeys,
    JobFinishedError,
    Queue,
    pack,
    pack_prefix,
    unpack,
)


def use_tuple_keys(db):
    parts = (datetime(2027, 1, 1, tzinfo=UTC), ("nested", 1))
    assert unpack(pack(*parts)) == parts
    for name in ("east", "west"):
        db.put(pack("wing", name), "free")
    now = db.snapshot()
    assert [unpack(key)[1] for key, _ in now.scan(prefix=pack_prefix("wing", "ea"))] == ["east"]
    assert now.time > parts[0].replace(year=2020)


def use_locks_and_leases(db):
    db.put("price", "3")
    found = db.run(lambda txn: txn.read_and_lock(["price"], ["stock"]))
    assert dict(found) == {b"price": b"3"}
    with db.lease("printer", ttl=600, label="ann"):
        assert db.lease("printer").holder() == "ann"
        assert not db.lease("printer").acquire(wait=0.1)
    assert db.lease("printer").holder() is None


def use_a_queue(db):
    queue = Queue(db, "orders")
    first = db.run(queue.submit, "tea")
    db.run(lambda txn: queue.submit(txn, "later", delay=3600))
    job = queue.take(wait=30, claim=600)
    assert (job.id, job.payload, job.attempts) == (first, b"tea", 1)
    assert queue.take() is None
    db.run(queue.postpone, job, 0)
    job = queue.take(wait=30)
    assert job.attempts == 2
    db.run(queue.finish, job)
    with suppress(JobFinishedError):
        db.run(queue.finish, job)
        raise AssertionError("a job was finished twice")
    assert [left.payload for left in queue.scan(db.snapshot())] == [b"later"]


def use_expiring_keys(db):
    sessions = ExpiringKeys(db, "sessions")
    db.run(lambda txn: sessions.put(txn, "token", "ann", ttl=600))
    sessions.sweep()
    assert sessions.get(db.snapshot(), "token") == b"ann"
    assert list(sessions.scan(db.snapshot(), prefix="t")) == [(b"token", b"ann")]


async def use_asyncio(address):
    async with AsyncDatabase(address, timeout=60, isolation="serializable") as db:
        mail, sessions = AsyncQueue(db, "mail"), AsyncExpiringKeys(db, "sessions")
        await db.run(mail.submit, "hello")
        await db.run(mail.finish, await mail.take(wait=30))
        await db.run(sessions.delete, "token")
        assert await sessions.get(await db.snapshot(), "token") is None


def main(address):
    with Database(address, timeout=60, isolation="serializable") as db:
        use_tuple_keys(db)
        use_locks_and_leases(db)
        use_a_queue(db)
        use_expiring_keys(db)
    asyncio.run(use_asyncio(address))
    print("all checks hold")


if __name__ == "__main__":
    main(sys.argv[1])
