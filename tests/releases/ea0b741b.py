"""This program was written against the Python client of ea0b741b. Never change it to make it pass.

test_released.py runs it with today's package, on the data of that release. Its argument is the
address of the scheduler.
"""

import asyncio
import sys
from contextlib import contextmanager
from datetime import timedelta

import tinykv_client
from tinykv_client import AsyncDatabase, Commit, Database, Swap, Tls, Transaction

ERROR_BASES = {
    "AccessDeniedError": "RefusedError",
    "ClosedError": "Error",
    "ConflictError": "Error",
    "DeadlockError": "ConflictError",
    "LockTimeoutError": "UnavailableError",
    "OutcomeUnknownError": "Error",
    "RefusedError": "Error",
    "UnavailableError": "Error",
}


@contextmanager
def raises(kind):
    try:
        yield
    except kind:
        return
    raise AssertionError(f"there was no {kind.__name__}")


def read_behind_async_locks(db):
    """This client commits in two phases, but it must end the async commits of other clients."""
    assert dict(db.snapshot().scan(prefix="late/")) == {
        b"late/complete": b"new",
        b"late/half-committed": b"new",
        b"late/no-primary": b"old",
        b"late/no-secondary": b"old",
    }


def move(txn: Transaction, payer, payee, *, coins):
    left = int(txn.get_for_update(payer, wait=30)) - coins
    txn.put(payer, str(left))
    txn.put(payee, str(int(txn.get(payee)) + coins))
    return left


def use_transactions(db):
    with db.transaction() as txn:
        txn.put("coins/ann", "100")
        txn.put(b"coins/bob", b"100")
    assert db.run(move, "coins/ann", "coins/bob", coins=10) == 90
    now = db.snapshot()
    now.keep()
    assert now.timestamp > txn.commit_timestamp
    assert now.get_many(["coins/bob", "coins/cy"]) == {b"coins/bob": b"110"}
    assert list(now.scan("coins/", "coins0", limit=1, reverse=True)) == [(b"coins/bob", b"110")]
    assert db.snapshot(at=txn.commit_timestamp).get("coins/ann") == b"100"
    assert db.snapshot(at=timedelta(0)).timestamp > 0

    stream = db.watch(prefix="coins/", after=txn.commit_timestamp)
    commit = next(stream)
    assert isinstance(commit, Commit)
    assert commit.changes == {b"coins/ann": b"90", b"coins/bob": b"110"}
    assert stream.timestamp >= commit.timestamp
    db.delete("coins/bob")
    assert stream.poll(timeout=60).changes == {b"coins/bob": None}


def meet_errors(db):
    for name, base in ERROR_BASES.items():
        assert issubclass(getattr(tinykv_client, name), getattr(tinykv_client, base))
    loser = db.transaction()
    loser.lock("seat")
    loser.delete("ticket")
    db.put("seat", "ann")
    with raises(tinykv_client.ConflictError):
        loser.commit()
    holder = db.transaction()
    assert holder.get_for_update("seat") == b"ann"
    with raises(tinykv_client.LockTimeoutError):
        db.transaction().get_for_update("seat", wait=0.1)
    holder.rollback()
    with raises(tinykv_client.ClosedError):
        holder.put("seat", "bob")


def use_raw_keys(raw):
    raw.put("python/a", "杭州", ttl=3600)
    assert raw.get("python/a") == "杭州".encode()
    assert raw.ttl("python/a") > 0
    assert raw.compare_and_swap("python/b", None, "ann", ttl=3600)
    lost = raw.compare_and_swap("python/b", None, "bob")
    assert isinstance(lost, Swap)
    assert (lost.is_swapped, lost.previous) == (False, b"ann")
    raw.delete("python/a")
    assert list(raw.scan(prefix="python/", limit=5)) == [(b"python/b", b"ann")]


async def use_asyncio(address):
    async def count(txn):
        txn.put("visits", str(int(await txn.get_for_update("visits", wait=30)) + 1))

    async with AsyncDatabase(address, timeout=60) as db:
        stream = await db.watch(prefix="visits")
        async with db.transaction() as txn:
            txn.put("visits", "0")
        await asyncio.gather(*(db.run(count) for _ in range(3)))
        assert await db.get("visits") == b"3"
        snapshot = await db.snapshot()
        assert [pair async for pair in snapshot.scan(prefix="visits")] == [(b"visits", b"3")]
        assert (await anext(stream)).changes == {b"visits": b"0"}
        assert await db.raw.get("python/b") == b"ann"


def main(address):
    assert Tls(ca="ca.pem", certificate="user.pem", key="user.key").ca == "ca.pem"
    with Database([address], timeout=60, lock_ttl=30, tls=None, token=None) as db:
        read_behind_async_locks(db)
        use_transactions(db)
        meet_errors(db)
        use_raw_keys(db.raw)
    asyncio.run(use_asyncio(address))
    print("all checks hold")


if __name__ == "__main__":
    main(sys.argv[1])
