"""This program was written against the Python client of 71fa1504. Never change it to make it pass.

test_released.py runs it with today's package, on the data of that release. Its argument is the
address of the scheduler. It uses what was new in this release.
"""

import asyncio
import sys
from contextlib import suppress
from uuid import UUID

from tinykv_client import (
    AsyncDatabase,
    AsyncLease,
    ConflictError,
    Database,
    KeyDict,
    Lease,
    LeaseLostError,
    pack,
    unpack,
)


def use_tuple_keys(db):
    parts = (None, True, -7, 1.5, b"\x00", "杭州", UUID(int=1))
    assert unpack(pack(*parts)) == parts
    # Applications have stored such keys, so their bytes must stay.
    stored = "010201037ef804bff80000000000000500ff000106e69dade5b79e000107"
    assert pack(*parts).hex() == stored + UUID(int=1).hex
    for floor in (10, 9, -1):
        db.put(pack("room", floor), "free")
    assert [unpack(key)[1] for key, _ in db.snapshot().scan(prefix=pack("room"))] == [-1, 9, 10]
    db.run(lambda txn: txn.delete_range(prefix=pack("room")))
    assert list(db.snapshot().scan(prefix=pack("room"))) == []


def use_isolation_levels(db):
    for isolation, commits in (("snapshot", True), ("serializable", False)):
        txn = db.transaction(isolation=isolation)
        txn.put("copy", txn.get("original") or b"")
        db.put("original", isolation)
        has_committed = False
        with suppress(ConflictError):
            txn.commit()
            has_committed = True
        assert has_committed == commits


def use_counters(db):
    assert db.run_with("snapshot", lambda txn, by: txn.add("guests", by), 5) == 5
    found = db.run(lambda txn: txn.get_many_for_update(["guests", "ghosts"]))
    assert isinstance(found, KeyDict)
    assert (found["guests"], list(found)) == (b"5", [b"guests"])


def use_leases(db):
    lease = db.lease("printer", ttl=600)
    assert isinstance(lease, Lease)
    assert lease.acquire()
    assert not db.lease("printer").acquire()
    with db.transaction() as txn:
        txn.require(lease)
        txn.put("page", "1")
    lease.renew()
    lease.release()
    with suppress(LeaseLostError):
        lease.renew()
        raise AssertionError("a released lease was renewed")


async def use_asyncio(address):
    async with AsyncDatabase(address, timeout=60, isolation="serializable") as db:
        lease = db.lease("printer", ttl=600)
        assert isinstance(lease, AsyncLease)
        assert await lease.acquire()

        async def count(txn):
            await txn.require(lease)
            return await txn.add("guests", 1)

        assert sorted(await asyncio.gather(*(db.run(count) for _ in range(3)))) == [6, 7, 8]
        await lease.release()


def main(address):
    with Database(address, timeout=60, isolation="serializable") as db:
        use_tuple_keys(db)
        use_isolation_levels(db)
        use_counters(db)
        use_leases(db)
    asyncio.run(use_asyncio(address))
    print("all checks hold")


if __name__ == "__main__":
    main(sys.argv[1])
