"""Tests transactions that meet each other."""

import asyncio
import gc
import itertools
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
import tinykv_client as tkv
from tinykv_client import _messages as pb

from .tools import (
    Network,
    commits,
    locked_keys,
    lose_answer,
    lose_request,
    rival,
    split,
    wait_until,
    write_both,
)


def test_the_second_writer_of_a_key_has_a_conflict(db):
    for prepare in (lambda txn: txn.put("a", "late"), lambda txn: txn.lock("a")):
        txn = db.transaction()
        prepare(txn)
        txn.put("b", "late")
        db.put("a", "first")
        assert pytest.raises(tkv.ConflictError, txn.commit).value.key == b"a"
    assert dict(db.snapshot().scan()) == {b"a": b"first"}


@pytest.mark.parametrize("read", [tkv.Transaction.get, tkv.Transaction.get_for_update])
def test_threads_lose_no_increment(db, connect, address, read):
    def increment(txn, keys):
        for key in keys:
            txn.put(key, str(int(read(txn, key) or 0) + 1))

    split(address, "m")
    databases = [db, connect()]
    orders = ["za", *["az"] * 8]
    with ThreadPoolExecutor(6) as pool:
        list(pool.map(lambda n: databases[n % 2].run(increment, orders[n % 9]), range(90)))
    assert db.snapshot().get_many(["a", "z"]) == {b"a": b"90", b"z": b"90"}


def test_run_ends_after_its_timeout(db, connect):
    def always_loses(txn):
        txn.put("a", "lost")
        rival(db.put, "a", "won")

    with pytest.raises(tkv.ConflictError, match="gave up"):
        connect(timeout=2).run(always_loses)


def test_run_repeats_a_function_that_fails_because_it_has_lost_a_lock(db, connect):
    def overwrite(txn):
        txn.get_for_update("a")
        write_both(txn)

    def compare(txn):
        first = txn.get_for_update("a")
        if first is None:
            rival(db.run, overwrite)
        assert txn.get_for_update("z") == first

    silent = connect(lock_ttl=0.1)
    Network(silent).rules["KvTxnHeartBeat"] = lose_request
    silent.run(lambda txn: (compare(txn), txn.rollback()))


def test_get_for_update_reads_the_newest_value_unless_the_key_was_written(db):
    first, second = db.transaction(), db.transaction()
    second.put("a", "from the snapshot")
    db.put("a", "newest")
    pytest.raises(tkv.ConflictError, second.get_for_update, "a")
    assert (first.get_for_update("a"), first.get("a")) == (b"newest", None)
    with pytest.raises(tkv.LockTimeoutError), db.transaction() as third:
        third.put("b", "1")
        pytest.raises(tkv.LockTimeoutError, third.get_for_update, "a", wait=0)
    first.rollback()
    with db.transaction() as txn:
        txn.put("a", "free at once")
    assert db.get("b") is None


def test_many_keys_are_locked_with_few_requests(db, connect, address):
    def grant_one(send):  # A store may lock only some of the keys.
        response = pb.LockResponse.FromString(send())
        response.ClearField("more")
        return response.SerializeToString()

    txn, network = db.transaction(), Network(db)
    db.run(write_both)
    db.put("b", "")
    split(address, "m")  # The client still has the old route.
    txn.put("own", "1")
    network.once("KvLock", lose_answer)
    found = txn.get_many_for_update(iter(["z", "missing", "own", "b", "a", b"z"]))
    assert list(found.items()) == [(b"z", b"new"), (b"own", b"1"), (b"b", b""), (b"a", b"new")]
    pytest.raises(tkv.LockTimeoutError, connect().transaction().get_for_update, "missing", wait=0)
    txn.delete("a")
    network.calls.clear()
    assert txn.get_many_for_update([]) == txn.get_many_for_update(["a"]) == {}
    assert txn.get_many_for_update(f"k{number}" for number in range(300)) == {}
    assert network.calls.count("KvLock") == 2
    assert not pb.LockRequest.FromString(network.last_requests["KvLock"]).is_repeatable
    txn.commit()
    network.rules["KvLock"] = grant_one
    assert db.run(lambda txn: txn.get_many_for_update(["z", "own"])) == {b"z": b"new", b"own": b"1"}
    assert pb.LockRequest.FromString(network.last_requests["KvLock"]).is_repeatable


@pytest.mark.parametrize("isolation", ["snapshot", "serializable"])
def test_read_and_lock_has_the_values_and_conflicts_of_two_calls(db, isolation):
    def outcome(read_and_lock, changed, written):
        db.run(write_both, "old")
        txn = db.transaction(isolation=isolation)
        db.put(changed, "new")
        txn.put(written, "own")
        try:
            found = read_and_lock(txn, ["missing", "a"], ["z", "absent"])
        except tkv.ConflictError:
            return None
        return list(found.items()), commits(txn)

    def two_calls(txn, read, locked):
        return {**txn.get_many(read), **txn.get_many_for_update(locked)}

    for keys in itertools.product(["a", "z", "changed"], ["a", "z", "written"]):
        assert outcome(tkv.Transaction.read_and_lock, *keys) == outcome(two_calls, *keys), keys


def test_read_and_lock_sends_both_requests_before_an_answer(db, async_db):
    def meet(send):
        both.wait()
        return send()

    db.run(write_both, "old")
    txn, network, both = db.transaction(), Network(db), threading.Barrier(2, timeout=60)
    db.delete("z")
    network.once("KvLock", meet)
    network.once("KvBatchGet", meet)
    assert txn.read_and_lock(["a", "z"], ["z"]) == {b"a": b"old"}
    assert not network.rules
    pytest.raises(tkv.LockTimeoutError, db.transaction().read_and_lock, ["a"], ["z"], wait=0)
    txn.commit()
    assert asyncio.run(async_db.run(lambda txn: txn.read_and_lock(["a"], ["z"]))) == {b"a": b"old"}


def test_a_failure_at_one_key_releases_the_others(db, connect, address):
    async def roll_back_meanwhile():
        async with tkv.AsyncDatabase(address, lock_ttl=600) as other, other.transaction() as txn:
            # A new database must look up its regions first.
            await asyncio.gather(txn.get_many_for_update(free), txn.rollback())

    split(address, "m")
    free, writer, owner = ["a", "n", "o"], connect(lock_ttl=600), db.transaction()
    problem = pb.KeyProblem(abort="any text", refusal=tkv.Refusal.BAD_REQUEST.value)
    refusal = pb.LockResponse(error=problem)
    owner.get_for_update("taken")
    pytest.raises(tkv.ClosedError, asyncio.run, roll_back_meanwhile())
    for kind, key in [
        (tkv.LockTimeoutError, "taken"),
        (tkv.ConflictError, "written"),
        (tkv.RefusedError, "z"),
    ]:
        txn = writer.transaction()
        txn.put("written", "from the snapshot")
        db.put("written", "newest")
        txn.get_for_update("n")
        if kind is tkv.RefusedError:
            Network(writer).once("KvLock", lambda _send: refusal.SerializeToString())
        pytest.raises(kind, txn.get_many_for_update, [*free, key], wait=0)
        pytest.raises(kind, txn.commit)
        assert db.run(lambda txn: txn.get_many_for_update(free, wait=30)) == {}


async def test_tasks_that_lock_all_keys_at_once_need_one_attempt(db, address):
    async def increment(other, keys):
        async with other.transaction() as txn:
            found = await txn.get_many_for_update(list(keys), wait=60)
            for key in keys:
                txn.put(key, str(int(found.get(key, 0)) + 1))

    split(address, "m")
    async with tkv.AsyncDatabase(address, isolation="serializable", lock_ttl=600) as other:
        await asyncio.gather(*(increment(other, keys) for keys in ["ab", "zba", "z"] * 6))
    assert dict(db.snapshot().scan()) == {b"a": b"12", b"b": b"12", b"z": b"12"}


def test_a_deadlock_ends_one_transaction(db):
    def take(txn, key):
        try:
            txn.get_many_for_update([key.upper(), key], wait=60)
            return txn.commit() > 0
        except tkv.DeadlockError as error:
            assert error.key == key.encode()
            return False

    first, second = db.transaction(), db.transaction()
    first.get_for_update("a")
    second.get_for_update("b")
    with ThreadPoolExecutor(2) as pool:
        assert sorted(pool.map(take, (first, second), "ba")) == [False, True]


def test_locks_live_as_long_as_their_transaction(db, connect):
    owner = connect(lock_ttl=3)
    kept, dropped = owner.transaction(), owner.transaction()
    kept.get_for_update("a")
    dropped.get_for_update("b")
    del dropped
    gc.collect()
    db.run(lambda txn: txn.get_for_update("b", wait=60))
    pytest.raises(tkv.LockTimeoutError, db.transaction().get_for_update, "a", wait=3)
    kept.put("a", "1")
    kept.commit()


def test_readers_pass_a_slow_commit_which_stays_alive(db, connect, address):
    split(address, "m")
    db.run(write_both, "old")
    writer, may_commit = connect(lock_ttl=3), threading.Event()
    network = Network(writer)
    network.once("KvCommit", lambda send: may_commit.wait(60) and send())
    stream = db.watch()
    with ThreadPoolExecutor(1) as pool, writer.transaction() as txn:
        write_both(txn)
        commit = pool.submit(txn.commit)
        try:
            wait_until(lambda: "KvCommit" in network.calls)
            time.sleep(4)
            assert db.get("z") == b"old"
            assert dict(db.snapshot().scan()) == {b"a": b"old", b"z": b"old"}
            assert stream.poll() is None
            during = db.snapshot()
            assert during.get_many(["a", "z"]) == {b"a": b"old", b"z": b"old"}
        finally:
            may_commit.set()
        assert commit.result() > during.timestamp
    assert (during.get("z"), db.get("z")) == (b"old", b"new")
    assert next(stream) == tkv.Commit(txn.commit_timestamp, {b"a": b"new", b"z": b"new"})


@pytest.mark.parametrize("rule, value", [(lose_request, None), (lose_answer, b"new")])
def test_others_end_the_locks_of_a_dead_client(db, connect, address, rule, value):
    split(address, "m", "n")
    many = [f"z{number}" for number in range(50)]
    dead = connect(timeout=1, lock_ttl=0.1)
    Network(dead).once("KvCommit", rule, then=lose_request)
    with pytest.raises(tkv.OutcomeUnknownError), dead.transaction() as txn:
        for key in ["a", "m1", "m2", *many]:
            txn.put(key, "new")
    assert "m1" in locked_keys(address)
    assert db.get("m1") == value
    db.put("m2", "later")
    assert [found for _, found in db.snapshot().scan("z")] == ([value] * 50 if value else [])
    assert locked_keys(address) == []
