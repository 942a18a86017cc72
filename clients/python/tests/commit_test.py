"""Tests that a commit tells the truth, whichever of its messages are lost."""

import pytest
import tinykv_client as tkv

from .tools import Network, locked_keys, lose_answer, lose_request, split, wait_until, write_both

WRITTEN = {b"a": b"new", b"z": b"new"}


def interrupt_after(send):
    send()
    raise KeyboardInterrupt


def interrupt_before(_send):
    raise KeyboardInterrupt


def data(db):
    return dict(db.snapshot().scan())


def test_a_small_transaction_needs_three_calls(db):
    db.put("a", "0")
    network = Network(db)
    db.run(lambda txn: (txn.get("a"), write_both(txn)))
    calls = [name for name in network.calls if name != "GetMembers"]
    assert calls == ["Tso", "KvGet", "KvPrewrite"]


@pytest.mark.parametrize("rule", [lose_request, lose_answer])
@pytest.mark.parametrize(
    "bounds, call", [("", "KvPrewrite"), ("m", "KvPrewrite"), ("m", "KvCommit")]
)
def test_one_lost_message_does_no_harm(db, address, bounds, call, rule):
    split(address, *bounds)
    stream = db.watch()
    data(db)
    with db.transaction() as txn:
        write_both(txn)
        Network(db).once(call, rule)
    assert (stream.poll(), stream.poll()) == (tkv.Commit(txn.commit_timestamp, WRITTEN), None)


def test_a_lost_answer_is_found_after_a_split_and_a_later_write(db, connect, address):
    def rule(send):
        send()
        connect().put("a", "2")
        split(address, "m")
        lose_request(send)

    Network(db).once("KvPrewrite", rule)
    with db.transaction() as txn:
        write_both(txn)
    assert dict(db.snapshot(txn.commit_timestamp).scan()) == WRITTEN
    assert dict(db.snapshot(txn.commit_timestamp - 1).scan()) == {}


def test_the_commit_follows_a_split_between_its_phases(db, address):
    split(address, "x")
    data(db)
    Network(db).once("KvCommit", lambda send: (split(address, "b"), send())[1])
    db.run(lambda txn: (write_both(txn), txn.put("c", "1")))
    wait_until(lambda: not locked_keys(address))
    assert data(db) == WRITTEN | {b"c": b"1"}


@pytest.mark.parametrize("bounds, call", [("", "KvPrewrite"), ("m", "KvCommit")])
def test_without_any_answer_the_outcome_is_unknown(db, connect, address, bounds, call):
    split(address, *bounds)
    writer, calls = connect(timeout=1), []
    Network(writer).once(call, lose_answer, then=lose_request)
    with pytest.raises(tkv.OutcomeUnknownError):
        writer.run(lambda txn: (calls.append(txn), txn.get_for_update("a"), write_both(txn)))
    assert (len(calls), data(db)) == (1, WRITTEN)


def test_the_primary_key_tells_the_outcome_if_all_prewrites_are_unanswered(db, connect):
    writer, late = connect(timeout=1), []
    network = Network(writer)
    network.rules["KvPrewrite"] = lambda send: lose_request(late.append(send))
    pytest.raises(tkv.UnavailableError, writer.run, write_both)
    late[0]()
    assert data(db) == {}
    network.rules["KvPrewrite"] = lose_answer
    writer.run(write_both)
    assert data(db) == WRITTEN


def test_a_commit_that_others_have_rolled_back_is_a_conflict(db, connect, address):
    def stall(send):
        db.put("a", "other")
        return send()

    split(address, "m")
    writer = connect(lock_ttl=0.1)
    network = Network(writer)
    network.rules["KvTxnHeartBeat"] = lose_request
    network.once("KvCommit", stall)
    with pytest.raises(tkv.ConflictError), writer.transaction() as txn:
        write_both(txn)
    writer.close()
    assert (locked_keys(address), data(db)) == ([], {b"a": b"other"})


def test_a_conflict_in_one_region_unlocks_the_others(db, connect, address):
    split(address, "m")
    writer = connect()
    with pytest.raises(tkv.ConflictError), writer.transaction() as txn:
        txn.get_for_update("n")
        write_both(txn)
        db.put("z", "other")
    writer.close()
    assert (locked_keys(address), data(db)) == ([], {b"z": b"other"})


@pytest.mark.parametrize(
    "call, rule, expected",
    [
        ("KvLock", interrupt_after, {}),
        ("KvCommit", interrupt_before, {}),
        ("KvCommit", interrupt_after, WRITTEN),
    ],
)
def test_an_interrupt_leaves_all_or_nothing(db, connect, address, call, rule, expected):
    split(address, "m")
    writer = connect(lock_ttl=600)
    Network(writer).once(call, rule)
    with pytest.raises(KeyboardInterrupt), writer.transaction() as txn:
        txn.get_many_for_update(["a", "b", "z"])
        write_both(txn)
    txn.rollback()
    writer.close()
    assert (locked_keys(address), data(db)) == ([], expected)


def test_raw_writes_without_an_answer_are_unknown(db, connect):
    writer = connect(timeout=1)
    network = Network(writer)
    writer.raw.put("a", "1")
    network.once("RawCompareAndSwap", lose_answer)
    pytest.raises(tkv.OutcomeUnknownError, writer.raw.compare_and_swap, "a", "1", "2")
    network.once("RawPut", lose_answer, then=lose_request)
    pytest.raises(tkv.OutcomeUnknownError, writer.raw.put, "b", "3")
    assert dict(db.raw.scan()) == {b"a": b"2", b"b": b"3"}
