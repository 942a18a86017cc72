"""Tests that db.get() saves the timestamp, and still acts like a new snapshot."""

import pytest
from tinykv_client import _scheduler

from .tools import Network, split, write_both


@pytest.fixture(autouse=True)
def members_stay_recent(monkeypatch):
    monkeypatch.setattr(_scheduler, "_MEMBERS_SECONDS_MAX", 3600)


def test_it_needs_one_request_also_at_a_pessimistic_lock(db, connect):
    db.put("a", "1")
    with connect().transaction() as txn:
        txn.add("a")
        network = Network(db)
        assert (db.get("a"), db.get("b"), network.calls) == (b"1", None, ["KvGet"] * 2)
    assert db.get("a") == b"2"


async def test_it_needs_no_timestamp_with_asyncio(async_db):
    await async_db.put("a", "1")
    async_db._connection.cluster().scheduler.timestamp = None
    assert (await async_db.get("a"), await async_db.get("b")) == (b"1", None)


@pytest.mark.parametrize("key", ["a", "z"], ids=["primary", "secondary"])
def test_it_misses_nothing_that_an_older_snapshot_sees(db, connect, address, key):
    def read_meanwhile(send):  # The writer has its commit timestamp.
        seen.extend([db.snapshot(), db.get(key)])
        return send()

    split(address, "m")
    db.put(key, "old")
    writer, seen = connect(lock_ttl=600), []
    Network(writer).once("KvCommit", read_meanwhile)
    with writer.transaction() as txn:
        write_both(txn)
    older, value = seen
    assert (older.get(key), value, db.get(key)) == (b"old", b"old", b"new")


def test_a_program_that_only_reads_asks_for_the_members_again(db, monkeypatch):
    db.put("a", "1")
    network = Network(db)
    monkeypatch.setattr(_scheduler, "_MEMBERS_SECONDS_MAX", -1)
    assert db.get("a") == b"1"
    assert "GetMembers" in network.calls
