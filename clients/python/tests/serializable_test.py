"""Tests what the check of the reads covers, and the reservations and leases that go with it."""

import asyncio
import itertools
import random
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
import tinykv_client as tkv
from tinykv_client._channels import Code, Failure
from tinykv_client._keys import Range
from tinykv_client._serializable import merged

from .tools import (
    Network,
    commits,
    locked_keys,
    lose_answer,
    lose_request,
    rival,
    split,
    wait_until,
)


def test_merged_ranges_have_the_same_keys():
    draw, bounds = random.Random(1), [b"", b"a", b"a\0", b"b", b"c", b"d"]
    for _ in range(500):
        ranges = [Range(*draw.choices(bounds, k=2)) for _ in range(3)]
        result = merged(ranges)
        assert all(b"" < one.end < two.start for one, two in itertools.pairwise(result))
        for key in bounds:
            assert any(key in one for one in ranges) == any(key in one for one in result)


@pytest.mark.parametrize("bounds", ["", "ce"])
def test_exactly_the_keys_that_were_read_are_protected(db, address, bounds):
    def reset(txn):
        txn.delete_range(prefix="")
        txn.put("b", "old")
        txn.put("d", "old")

    def has_conflict(read, key):
        db.run(reset)
        txn = db.transaction()
        read(txn)
        txn.put("z", "1")
        db.delete(key) if key == "d" else db.put(key, "new")
        return not commits(txn)

    split(address, *bounds)
    for read, protected in [
        (lambda txn: (txn.get("a"), txn.get_many(["d", "e"])), "ade"),
        (lambda txn: list(txn.scan()), "abcde"),
        (lambda txn: list(txn.scan("b", "e", limit=3, reverse=True)), "bcd"),
        (lambda txn: list(txn.scan(limit=2)), "abcd"),
        (lambda txn: next(txn.scan()), "ab"),
        (lambda txn: next(txn.scan(reverse=True)), "de"),
        (lambda txn: (txn.scan(), list(txn.scan(limit=0)), list(txn.scan("e", "a"))), ""),
        (lambda txn: txn.delete_range("c", "e"), "cd"),
    ]:
        assert "".join(key for key in "abcde" if has_conflict(read, key)) == protected


def test_the_check_reaches_the_last_of_many_keys_after_a_split(db, address):
    keys = [b"k%04d" % number for number in range(5000)]
    db.run(lambda txn: [txn.put(key, "") for key in keys])
    readers = [db.transaction() for _ in range(3)]
    list(readers[0].scan(prefix="k"))
    readers[1].get_many(keys)
    readers[2].get_many(keys[:-1])
    split(address, "k0100")
    db.delete(keys[-1])
    for number, txn in enumerate(readers):
        txn.put(f"z{number}", "1")
    assert list(map(commits, readers)) == [False, False, True]


def test_a_scan_ends_with_its_transaction(db):
    db.run(lambda txn: (txn.put("a", "1"), txn.put("b", "1")))
    with db.transaction() as txn:
        begun, untouched = txn.scan(), txn.scan()
        next(begun)
        txn.put("c", "1")
    pytest.raises(tkv.ClosedError, next, begun)
    pytest.raises(tkv.ClosedError, next, untouched)
    assert len(list(db.run(tkv.Transaction.scan))) == 3  # It has written nothing.


def test_readers_and_small_transactions_need_no_further_call(db):
    db.put("a", "0")
    network = Network(db)
    all_three = [db.transaction() for _ in range(3)]
    network.calls.clear()
    for txn, keys in zip(all_three, ["b", "c", ""], strict=True):
        txn.get("a")
        for key in keys:
            txn.put(key, "1")
        txn.commit()
    assert network.calls == ["KvGet", "KvPrewrite", "KvGet", "KvPrewrite", "KvGet"]


def test_of_two_that_meet_each_others_locks_the_older_one_commits(connect, address):
    split(address, "m")
    both, have_locks = [], threading.Barrier(2, timeout=60)
    for read, written in ("az", "za"):
        db = connect(isolation="serializable", lock_ttl=60, timeout=240)
        Network(db).once("KvCheckReads", lambda send: (have_locks.wait(), send())[1])
        both.append(db.transaction())
        both[-1].get(read)
        both[-1].put(written, "1")
    with ThreadPoolExecutor(2) as pool:
        assert list(pool.map(commits, both)) == [True, False]


def test_nothing_is_committed_without_the_check(db, connect, address):
    def lack_the_call(_send):
        raise Failure("the test", Code.UNIMPLEMENTED, "")

    split(address, "m")
    for rule, kind, text in [
        (lack_the_call, tkv.RefusedError, 'isolation="snapshot"'),
        (lose_answer, tkv.UnavailableError, "gave up"),
    ]:
        with connect(timeout=1) as writer, pytest.raises(kind, match=text):
            Network(writer).rules["KvCheckReads"] = rule
            writer.run(lambda txn: (txn.get("z"), txn.put("a", "1")))
        assert (locked_keys(address), db.get("a")) == ([], None)


def test_a_commit_with_a_lost_answer_is_not_checked_again(db, connect):
    other = connect()
    Network(db).once("KvPrewrite", lambda send: (send(), other.put("z", "2"), lose_request(send)))
    with db.transaction() as txn:
        txn.put("a", txn.get("z") or "1")
    assert dict(db.snapshot(txn.commit_timestamp).scan()) == {b"a": b"1"}


@pytest.mark.parametrize("level, target", [("serializable", "zz"), ("snapshot", "n")])
def test_a_slow_transaction_does_not_starve(connect, address, level, target):
    def write(key):
        while not stop.wait(0.01):
            others.run(lambda txn: txn.add(key, wait=60) if key == "a" else txn.put(key, "1"))
            has_written.set()

    def copy(txn):
        txn.put(target, repr(list(txn.scan("a", "z"))))
        if "KvReserve" in network.calls:
            attempts.append(txn)
        else:
            rival(others.put, "n", "2")  # It must fail, however slow the writers are.
        time.sleep(0.2)

    split(address, "m")
    db, others = connect(isolation=level, timeout=60), connect(timeout=60)
    network, attempts = Network(db), []
    stop, has_written = threading.Event(), threading.Event()
    with ThreadPoolExecutor(2) as pool:
        writers = pool.map(write, "an")
        try:
            db.run(copy)
            has_written.clear()
            assert has_written.wait(60)
        finally:
            stop.set()
        list(writers)
    assert 0 < len(attempts) < 10


@pytest.mark.parametrize("level", ["snapshot", "serializable"])
def test_a_conflict_inside_the_function_leads_to_a_reservation(connect, level):
    def reset(txn):
        txn.put("k", "0")
        if "KvReserve" not in network.calls:
            rival(others.put, "k", "5")
        return txn.add("k")

    db, others = connect(isolation=level), connect()
    network = Network(db)
    assert db.run(reset) == 1


def test_an_error_after_a_mix_of_old_and_new_data_is_a_conflict(db):
    def append(txn, rivals):
        if rivals:
            db.run(append, rivals.pop())
        number = txn.add("last")
        txn.put(f"log/{number}", txn.get(f"log/{number - 1}") + b"x")

    with pytest.raises(TypeError):
        db.run(append, [])
    db.put("log/0", "")
    db.run(append, [[]])
    assert db.get("log/2") == b"xx"


def test_a_lease_does_not_overwrite_other_data(db):
    db.put("card/holder", "kept")
    with pytest.raises(ValueError, match="is no lease"):
        db.lease("card").acquire()
    assert db.get("card/holder") == b"kept"


@pytest.mark.parametrize("level, bounds", [("snapshot", "m"), ("serializable", "")])
def test_only_the_holder_of_a_lease_commits(connect, address, level, bounds):
    def begin(lease, key):
        txn = db.transaction()
        txn.require(lease)
        txn.put(key, "1")
        return txn

    split(address, *bounds)
    db = connect(isolation=level)
    first, second = db.lease("leader", ttl=600), db.lease("leader", ttl=600)
    assert first.acquire() and not second.acquire()
    one, two, late = (begin(first, key) for key in "xyz")
    first.renew()
    second.release()
    assert first.acquire() and commits(one) and commits(two)
    db.put("leader/expiry", str(db.snapshot().timestamp >> 18))  # The time is over.
    pytest.raises(tkv.LeaseLostError, first.renew).match("has expired")
    assert second.acquire() and not commits(late)
    with pytest.raises(tkv.LeaseLostError), db.transaction() as txn:
        txn.put("z", "1")
        pytest.raises(tkv.LeaseLostError, txn.require, first)
    second.release()
    assert db.lease("leader", ttl=0.1).acquire()
    wait_until(first.acquire)
    assert db.get("z") is None


@pytest.mark.filterwarnings("ignore:coroutine .* was never awaited")
async def test_asyncio_has_the_same_calls(db, async_db, address):
    async def book(txn, lease, guest):
        await txn.require(lease)
        if len([pair async for pair in txn.scan(prefix="room/")]) < 3:
            txn.put(f"room/{guest}", "")
            await asyncio.gather(txn.add("count"), txn.add("count", 10))

    split(address, "m")
    lease = async_db.lease("leader", ttl=600)
    assert await lease.acquire()
    await asyncio.gather(*(async_db.run_with("serializable", book, lease, n) for n in range(8)))
    await lease.renew()
    await lease.release()
    with pytest.raises(TypeError, match="require.. was not awaited"):
        async with async_db.transaction() as txn:
            txn.require(lease)
            await txn.add("count")
    async with async_db.transaction(isolation="serializable") as txn:
        assert txn.isolation == "serializable"
        await txn.delete_range(prefix="room/")
    assert dict(db.snapshot().scan()) == {b"count": b"33"}
