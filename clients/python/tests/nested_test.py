"""Tests the calls that the function of a run() makes beside its transaction."""

import asyncio

import pytest
import tinykv_client as tkv

from .tools import rival


def charge(db, number):
    db.run(lambda txn: txn.put("charges", number))


def charge_in_with(db, number):
    with db.transaction() as txn:
        txn.put("charges", number)


WRITES = [
    charge,
    charge_in_with,
    lambda db, number: db.put("charges", number),
    lambda db, number: db.raw.put("charges", number),
    lambda db, number: db.run(lambda txn: charge(db, number)),
]


@pytest.mark.parametrize("write", WRITES)
def test_a_retry_does_not_repeat_a_write(db, connect, write):
    def body(txn):
        attempts.append(txn)
        write(other, str(len(attempts)))
        txn.put("k", "own")
        rival(db.put, "k", "rival")

    attempts, other = [], connect()
    pytest.raises(RuntimeError, db.run, body).match("that first write stays")
    assert (db.get("charges") or db.raw.get("charges"), db.get("k")) == (b"1", b"rival")


async def test_a_retry_does_not_repeat_the_write_of_a_task(db, async_db):
    async def body(txn):
        await asyncio.gather(async_db.run(lambda inner: inner.add("charges")))
        txn.put("charges", "0")

    with pytest.raises(RuntimeError, match="that first write stays"):
        await async_db.run(body)
    await async_db.put("later", "1")
    assert (db.get("charges"), db.get("later")) == (b"1", b"1")


def test_each_attempt_may_renew_a_lease_or_fail_to_write(db):
    def body(txn):
        attempts.append(lease.acquire())
        pytest.raises(tkv.RefusedError, db.put, "k" * 5000, "")
        txn.put("k", "own")
        if len(attempts) == 1:
            rival(db.put, "k", "rival")

    attempts, lease = [], db.lease("leader", ttl=600)
    db.run(body)
    assert attempts == [True, True]


@pytest.mark.parametrize("is_nested", [False, True])
def test_the_commit_checks_the_other_reads_of_its_function(db, is_nested):
    def copy(txn):
        value = db.run(tkv.Transaction.get, "source") if is_nested else db.get("source")
        if value == b"old":
            rival(db.put, "source", "new")
        txn.put("copy", value)

    db.put("source", "old")
    db.run(copy)
    assert db.get("copy") == b"new"


def count_with_put(db):
    db.put("hits", str(int(db.get("hits") or 0) + 1))


def count_and_read(db):
    db.run(tkv.Transaction.add, "hits")
    db.get("hits")


def scan_all(db):
    db.run(lambda txn: list(txn.scan()))


def scan_and_count(db):
    scan_all(db)
    count_with_put(db)


@pytest.mark.parametrize("commits_itself", [False, True])
@pytest.mark.parametrize("count", [count_with_put, count_and_read, scan_and_count])
def test_the_commit_checks_no_key_that_its_function_has_changed(db, count, commits_itself):
    def body(txn):
        count(db)
        txn.put("order", "1")
        if commits_itself:
            txn.commit()

    db.run(body)
    db.run(lambda txn: (db.run(body), txn.put("outer", "1")))
    assert (db.get("hits"), db.get("order"), db.get("outer")) == (b"2", b"1", b"1")


@pytest.mark.parametrize("key", ["a", "hits\0"])
def test_the_commit_checks_the_keys_around_one_that_its_function_has_changed(db, key):
    def body(txn):
        scan_and_count(db)
        rival(db.put, key, "rival")
        txn.put("order", "1")
        txn.commit()

    pytest.raises(RuntimeError, db.run, body).match("that first write stays")
    assert db.get("order") is None


def test_the_commit_checks_no_key_of_a_lease_that_its_function_has_acquired(db):
    def body(txn):
        scan_all(db)
        attempts.append(lease.acquire())
        txn.put("k", "own")

    attempts, lease = [], db.lease("leader", ttl=600)
    db.run(body)
    assert attempts == [True]
