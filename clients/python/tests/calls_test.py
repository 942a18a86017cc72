"""Tests that no public call silently does less than it says."""

import inspect
import itertools
import math
import pickle
import threading
import time
import uuid
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime, timedelta, timezone
from pathlib import Path

import pytest
import tinykv_client as tkv
from tinykv_client import _messages as pb
from tinykv_client import pack, pack_prefix, unpack
from tinykv_client._channels import Code, Failure
from tinykv_client._keys import quote

from .tools import Network, ctl, locked_keys, lose_request, split, wait_until


def test_each_public_call_has_a_docstring():
    public = [getattr(tkv, name) for name in tkv.__all__]
    members = [
        member.fget if isinstance(member, property) else member
        for kind in public
        for name, member in inspect.getmembers(kind)
        if not name.startswith("_") and (inspect.isfunction(member) or isinstance(member, property))
    ]
    assert tkv.AsyncTransaction.add in members
    assert [one.__qualname__ for one in public + members if not one.__doc__] == []


def test_tuple_keys_keep_their_order_and_their_format():
    parts = [None, False, True, -(2**1000), -256, -255, -1, 0, 1, 255, 256, 2**64]
    parts += [-math.inf, -1.5, 0.0, 5e-324, math.inf, b"", b"\0", b"\0\x01", b"\0\xff", b"\xff"]
    parts += ["", "a", "a\0", "ab", "苏", uuid.UUID(int=0), uuid.UUID(int=2**127)]
    parts += [datetime(year, 1, 1, 0, 0, 0, 1, UTC) for year in (1, 1969, 1970, 9999)]
    parts += [(), (None,), (None, None), (0,), (b"\0",), ("a",), ("a", 1), ((),), ((), 1), ((1,),)]
    tuples = [(first, *rest) for first in parts for rest in [(), *zip(parts, strict=True)]]
    keys = [pack(*one) for one in tuples]
    assert keys == sorted(set(keys))
    assert repr(list(map(unpack, keys))) == repr(tuples)
    assert {sum(key.startswith(pack(part)) for key in keys) for part in parts} == {len(parts) + 1}
    assert pack(-0.0) == pack(0.0)
    zoned = datetime(1970, 1, 1, 8, 0, 0, 1, timezone(timedelta(hours=8)))
    assert pack(zoned, (None, ())) == bytes.fromhex("088000000000000001 0901090000")
    for key in (b"text", b"\x03\x81\0", b"\x08" + bytes(8), b"\x09" * 4000):
        pytest.raises(ValueError, unpack, key)
    for key in (pack(part)[:-1] for part in parts[1:]):
        pytest.raises(ValueError, unpack, key)
    pytest.raises(ValueError, pack, math.nan)
    pytest.raises(ValueError, pack, datetime(2000, 1, 1))
    pytest.raises(TypeError, pack, ["a", 1])


def test_tuple_keys_are_those_of_the_shared_vectors():
    vectors = Path(__file__).parents[3] / "common/base/tuple_vectors.txt"
    lines = [line for line in vectors.read_text("utf-8").splitlines() if not line.startswith("#")]
    assert lines
    for digits, text in (line.split("\t") for line in lines):
        key = bytes.fromhex(digits)
        if text == "no tuple":
            pytest.raises(ValueError, unpack, key)
            assert quote(key) == repr(key)[1:]
        else:
            assert (pack(*unpack(key)), quote(key)) == (key, text)


def test_a_prefix_can_end_inside_a_text():
    texts = ["", "a", "a\0", "a\0\x01", "a\x01", "an", "ann", "b", "苏", "苏州"]
    for start, text in itertools.product(texts, texts):
        assert pack(1, text, 2).startswith(pack_prefix(1, start)) == text.startswith(start)
    for parts in [(), ("a", 1)]:
        pytest.raises(TypeError, pack_prefix, *parts)


def test_the_time_of_a_snapshot_is_that_of_its_timestamp(db):
    snapshot = db.snapshot()
    assert round(snapshot.time.timestamp() * 1000) == snapshot.timestamp >> 18
    assert snapshot.time.tzinfo is UTC


def test_a_write_beside_an_own_lock_names_its_owner(db):
    with db.transaction() as txn:
        txn.get_for_update("a")
        other = db.transaction()
        other.put("a", "1")
        pytest.raises(tkv.ConflictError, other.commit).match(f"by transaction {txn.timestamp} of")


def test_many_idle_streams_share_their_requests(db, monkeypatch):
    class Paused(Exception):
        pass

    async def sleep(seconds):
        all_wait.wait()
        pauses.append(seconds)
        if len(pauses) > len(streams):  # Each stream has begun its first pause.
            all_wait.wait()
            raise Paused
        all_wait.wait()

    for count, expected in [(40, 0.2), (1, 0.05)]:
        streams, pauses = [db.watch() for _ in range(count)], []
        all_wait = threading.Barrier(count, timeout=60)
        monkeypatch.setattr(db._connection.cluster().blocking, "sleep", sleep)
        with ThreadPoolExecutor(count) as pool:
            list(pool.map(lambda stream: pytest.raises(Paused, stream.poll, 600), streams))
        assert pauses[count:] == [pytest.approx(expected)] * count


def test_results_find_keys_in_both_forms(db):
    stream = db.watch()
    db.put("ä", "1")
    results = [reader.get_many(["ä", "b"]) for reader in (db.snapshot(), db.transaction())]
    for found in [*results, next(stream).changes, pickle.loads(pickle.dumps(results[0]))]:
        assert found == {"ä".encode(): b"1"} and "ä" in found and "b" not in found
        assert found["ä"] == found.get("ä".encode()) == found.copy().get("ä") == found.pop("ä")


def test_add_accepts_only_counters(db):
    add = tkv.Transaction.add
    assert (db.run(add, "n"), db.run(add, "n", -13), db.get("n")) == (1, -12, b"-12")
    for value in ("", " 1", "+1", "1_0", "1\n", "1.0", str(2**63)):
        db.put("n", value)
        pytest.raises(ValueError, db.run, add, "n", -1).match("is no counter")
    db.put("n", f"-00{2**63}")
    pytest.raises(OverflowError, db.run, add, "n", -1)
    assert db.run(add, "n", 2**63 - 1) == -1


def expected_after(calls, level, newest):
    """Models calls on a key whose snapshot has 1. Returns the final value, or "conflict"."""
    value, is_held, is_written, needs_snapshot = newest, False, False, False
    for call in calls:
        if call in ("scan", "delete_range") or (call == "get" and not is_written):
            needs_snapshot |= level == "serializable"
        is_held |= call in ("get_for_update", "add")
        is_written |= call in ("put", "delete", "delete_range", "add")
        needs_snapshot |= call == "lock" or (is_written and not is_held)
        results = {"put": 7, "delete": None, "delete_range": None, "add": (value or 0) + 1}
        value = results.get(call, value)
    return "conflict" if needs_snapshot and newest != 1 else value


@pytest.mark.parametrize("level", ["snapshot", "serializable"])
def test_each_order_of_two_calls_on_one_key(db, level):
    names = ["get", "scan", "put", "delete", "delete_range", "lock", "get_for_update", "add"]
    for *calls, newest in itertools.product(names, names, (1, 3)):
        db.put("k", "1")
        try:
            with db.transaction(isolation=level) as txn:
                if newest != 1:
                    db.put("k", str(newest))
                for call in calls:
                    more = {"put": ["7"], "delete_range": [""]}.get(call, [])
                    result = getattr(txn, call)("k", *more)
                    if call == "scan":
                        list(result)
                txn.put("another", "1")
            found = (value := db.get("k")) and int(value)
        except tkv.ConflictError:
            found = "conflict"
        assert found == expected_after(calls, level, newest), (calls, newest)


def test_delete_range_includes_keys_that_the_snapshot_lacks(db):
    with db.transaction(isolation="snapshot") as txn:
        db.put("a1", "newer")
        txn.get_for_update("a1")
        txn.put("a2", "own")
        txn.add("b")
        txn.delete_range(prefix="a")
        txn.put("a3", "later")
    assert dict(db.snapshot().scan()) == {b"a3": b"later", b"b": b"1"}


def test_a_conflict_of_two_locks_names_no_change(db):
    late = db.transaction()
    late.lock("a")
    db.run(tkv.Transaction.lock, "a")
    pytest.raises(tkv.ConflictError, late.commit).match("was locked .* locks exclude each other")


def test_wrong_arguments_are_refused(db):
    def generator(txn):
        yield txn.put("a", "1")

    txn = db.transaction()
    of_keys = [db.get, db.delete, db.lease, db.watch, db.raw.get, db.raw.delete, db.raw.ttl]
    of_keys += [db.raw.scan, txn.get, txn.scan, txn.delete, txn.delete_range, txn.lock, txn.add]
    others = [txn.get_for_update, txn.get_many, txn.require, db.run, db.snapshot, db.watch().poll]
    others.append(txn.get_many_for_update)
    for call, wrong in itertools.product([*of_keys, *others, unpack], [True, ("a", 1), object()]):
        pytest.raises(TypeError, call, wrong)
    for kind, call in [
        (TypeError, lambda: db.run(generator)),
        (TypeError, lambda: db.run_with(print, print)),
        (TypeError, lambda: txn.add("a", 1.5)),
        (ValueError, lambda: txn.add("a", wait=-1)),
        (TypeError, lambda: txn.get_many_for_update("ab")),
        (ValueError, lambda: txn.get_many_for_update(["a", ""])),
        (TypeError, lambda: txn.read_and_lock("ab", ["c"])),
        (ValueError, lambda: txn.read_and_lock(["a"], [""])),
        (ValueError, lambda: txn.delete_range()),
        (ValueError, lambda: txn.delete_range("a")),
        (ValueError, lambda: db.snapshot(at=int(time.time()))),
        (ValueError, lambda: txn.delete_range("z", "a")),
        (ValueError, lambda: db.lease("a", ttl=0)),
        (ValueError, lambda: db.transaction(isolation="")),
        (ValueError, lambda: tkv.AsyncDatabase(isolation="serialisable")),
    ]:
        pytest.raises(kind, call)
    assert txn.commit() == txn.timestamp


def test_refusals_have_codes(db, address):
    def code_of(*call):
        return pickle.loads(pickle.dumps(pytest.raises(tkv.RefusedError, *call).value)).code

    network, long, old = Network(db), "k" * 5000, db.snapshot()
    for put in (db.put, db.raw.put):
        assert code_of(put, "a", bytes(300 << 20)) is tkv.Refusal.BAD_REQUEST
    assert not {"KvPrewrite", "RawPut"} & set(network.calls)
    for call in [(db.put, long, ""), (db.raw.put, long, ""), (db.get, long * 7)]:
        assert code_of(*call) is tkv.Refusal.BAD_REQUEST
    assert db.get(long) is None  # A store with a higher limit could have accepted it.
    assert code_of(db.run, lambda txn: (txn.add("a"), txn.add(long))) is tkv.Refusal.BAD_REQUEST
    assert locked_keys(address) == []
    ctl(address, "gc", "run", "--before", "0s")
    assert code_of(old.get, "a") is tkv.Refusal.WRONG_STATE
    for refusal, text, kind in [
        (pb.REFUSAL_STORE_FAILURE, "any text", tkv.OutcomeUnknownError),
        (99, "a later store", tkv.OutcomeUnknownError),
        (pb.REFUSAL_BAD_REQUEST, "it is unknown whether the write was done", tkv.RefusedError),
    ]:
        answer = pb.RawPutResponse(error=text, refusal=refusal).SerializeToString()
        network.once("RawPut", lambda _send, answer=answer: answer)
        pytest.raises(kind, db.raw.put, "a", "1")


def test_a_slow_prewrite_has_heartbeats_and_its_repetition_a_new_ttl(connect):
    def last_ttl():
        return pb.PrewriteRequest.FromString(network.last_requests["KvPrewrite"]).lock_ttl

    def hang(send):
        ttls.append(last_ttl())
        wait_until(lambda: network.calls.count("KvTxnHeartBeat") > 1)
        lose_request(send)

    db = connect(lock_ttl=0.1)
    db.get("a")
    network, ttls = Network(db), []
    network.once("KvPrewrite", hang)
    db.put("a", "1")
    assert ttls[0] < last_ttl()


def test_a_wait_for_a_slow_commit_may_be_longer_than_the_timeout(db, connect, address):
    def wait_meanwhile(send):
        waiter = connect(timeout=1)
        Network(waiter)  # It gives each attempt enough time.
        began = time.monotonic()
        pytest.raises(tkv.LockTimeoutError, waiter.transaction().get_for_update, "a", wait=1.5)
        assert time.monotonic() - began >= 1.5
        return send()

    split(address, "m")
    Network(db).once("KvCommit", wait_meanwhile)
    db.run(lambda txn: (txn.put("a", "1"), txn.put("z", "1")))


def test_each_call_gives_up_while_the_stores_hang(connect):
    def hang(address, path, body, timeout):
        if "Scheduler" in path:
            return send(address, path, body, 60)
        assert timeout <= 0.3
        time.sleep(timeout)
        raise Failure(address, Code.DEADLINE_EXCEEDED, "")

    db = connect(timeout=0.3, isolation="serializable")
    channels, lease = db._connection.cluster().channels, db.lease("a")
    send, channels.call = channels.call, hang
    reads = [lease.acquire, lease.renew, lease.release, lambda: db.watch().poll(600)]
    reads += [lambda: db.raw.get("a"), lambda: db.raw.ttl("a"), lambda: list(db.raw.scan())]
    bodies = [lambda txn: txn.get("a"), lambda txn: txn.get_many(["a"])]
    bodies += [lambda txn: txn.delete_range("a", ""), lambda txn: txn.add("a", wait=600)]
    bodies += [lambda txn: txn.require(lease), lambda txn: list(txn.scan())]
    writes = [lambda: db.put("a", ""), lambda: db.raw.put("a", ""), lambda: db.raw.delete("a")]
    writes += [lambda: db.raw.compare_and_swap("a", None, "")]
    with ThreadPoolExecutor(20) as pool:
        failed = [*map(pool.submit, reads), *(pool.submit(db.run, body) for body in bodies)]
        unknown = list(map(pool.submit, writes))
        assert {type(call.exception(60)) for call in failed} == {tkv.UnavailableError}
        assert {type(call.exception(60)) for call in unknown} == {tkv.OutcomeUnknownError}
