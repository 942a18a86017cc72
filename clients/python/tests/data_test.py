"""Tests what reads return, on clusters without faults."""

import pickle
import random
import socket
import time
from datetime import UTC, datetime, timedelta

import pytest
import tinykv_client as tkv
from tinykv_client import _backlog, _keys

from .tools import ctl, locked_keys, split


def random_key(draw):
    return bytes(draw.choices(b"\x00am\xff", k=draw.choice([1, 2, 3, 8, 9])))


def expected_scan(model, start, end, prefix, limit, reverse=False):
    pairs = [
        (key, value)
        for key, value in sorted(model.items(), reverse=reverse)
        if key >= (start or b"") and (not end or key < end) and key.startswith(prefix or b"")
    ]
    return pairs[:limit]


def random_scan(draw):
    start, end = (draw.choice([None, random_key(draw)]) for _ in range(2))
    prefix = draw.choice([None, None, random_key(draw)[:2]])
    return {"start": start, "end": end, "prefix": prefix, "limit": draw.choice([None, 0, 1, 70])}


def test_bounds_keep_the_order_of_keys():
    draw = random.Random(1)
    keys = sorted({random_key(draw) for _ in range(500)})
    bounds = [_keys.encode(key) for key in keys]
    assert bounds == sorted(bounds)
    assert [_keys.decode(bound) for bound in bounds] == keys
    for before, key, bound in zip(bounds, keys[1:], bounds[1:], strict=False):
        assert before <= _keys.just_before(key) < bound


def test_transactions_read_like_a_dict_while_regions_split(db, address):
    draw, model = random.Random(2), {}
    for bound in ("m", "a", "aaaaaaaa", "mm"):
        with db.transaction() as txn:
            for step in range(300):
                key = random_key(draw)
                if draw.random() < 0.3:
                    key = draw.choice([key, *model])
                    txn.delete(key)
                    model.pop(key, None)
                else:
                    model[key] = draw.randbytes(draw.choice([0, 3, 300]))
                    txn.put(key, model[key])
                if step == 150:
                    split(address, bound)
                if step % 10 == 0:
                    scan = random_scan(draw) | {"reverse": draw.random() < 0.5}
                    assert list(txn.scan(**scan)) == expected_scan(model, **scan), scan
                    keys = [random_key(draw) for _ in range(20)]
                    assert txn.get_many(keys) == {key: model[key] for key in keys if key in model}
                    assert txn.get(keys[0]) == model.get(keys[0])
        assert list(db.snapshot().scan(reverse=True)) == sorted(model.items(), reverse=True)


@pytest.mark.parametrize(
    "stage", [4, pytest.param(3, marks=pytest.mark.tinykv("--raw", "true"))], ids=str
)
def test_raw_keys_read_like_a_dict(db, address, stage):
    draw, model = random.Random(3), {}
    if stage == 4:
        db.put("a", "not raw" * 100)
    for bound in ("m", "a"):
        for _ in range(150):
            key = random_key(draw)
            model[key] = draw.randbytes(draw.choice([0, 3]))
            db.raw.put(key, model[key])
        db.raw.delete(key)
        del model[key]
        assert db.raw.get(key) is None
        split(address, bound)
        for _ in range(30):
            scan = random_scan(draw)
            assert list(db.raw.scan(**scan)) == expected_scan(model, **scan), scan
    swap = db.raw.compare_and_swap
    assert swap("lease", None, "ann", ttl=1000) == tkv.Swap(True, None)
    assert swap("lease", None, "bob") == tkv.Swap(False, b"ann")
    assert 900 < db.raw.ttl("lease") <= 1000
    assert swap("lease", "ann", None) and not swap("lease", "", "bob")
    assert db.raw.ttl("lease") is None
    if stage == 3:
        pytest.raises(tkv.RefusedError, db.get, "a")


@pytest.mark.tinykv("--region-bytes", "1MiB")
def test_a_large_transaction_leaves_no_locks(connect, address):
    pairs = {b"%06d" % number: b"v" * 100 for number in range(20_000)}
    pairs[b"large"] = b"x" * (8 << 20)
    with connect() as writer, writer.transaction() as txn:
        for key, value in pairs.items():
            txn.put(key, value)
    assert locked_keys(address) == []
    snapshot = connect().snapshot()
    assert dict(snapshot.scan()) == pairs
    assert snapshot.get_many(pairs) == pairs


def test_snapshots_show_the_past(db, address):
    with db.transaction() as txn:
        txn.put("städte", "old")
    time.sleep(0.2)
    db.put("städte", "new")
    moment = datetime.fromtimestamp((txn.commit_timestamp >> 18) / 1000 + 0.002, UTC)
    assert db.snapshot(txn.commit_timestamp - 1).get("städte") is None
    assert db.snapshot(txn.commit_timestamp).get("städte") == b"old"
    assert db.snapshot(moment).get("städte") == b"old"
    assert db.snapshot(datetime.now()).get("städte") == b"new"
    assert db.snapshot(timedelta(minutes=1)).get("städte") is None
    for future in (timedelta(seconds=-5), datetime.now() + timedelta(hours=1), 2**63):
        pytest.raises(ValueError, db.snapshot, future)
    old = db.snapshot(txn.commit_timestamp)
    old.keep()
    ctl(address, "gc", "run", "--before", "0s")
    pytest.raises(tkv.RefusedError, old.keep)
    pytest.raises(tkv.RefusedError, old.get, "städte")


def test_a_stream_has_each_commit_once_and_in_order(db, address, monkeypatch):
    monkeypatch.setattr(_backlog, "_MEMORY_BYTES_MAX", 1000)
    stream, expected = db.watch(prefix="k"), []
    assert stream.poll() is None
    for number in range(20):
        if number == 10:
            split(address, "k5")
        with db.transaction() as txn:
            txn.put(f"k{number % 3}", "")
            txn.delete("k9")
            txn.put("other", "1")
        changes = {b"k%d" % (number % 3): b"", b"k9": None}
        expected.append(tkv.Commit(txn.commit_timestamp, changes))
    assert [next(stream) for _ in range(7)] == expected[:7]
    resumed = db.watch(prefix="k", after=stream.timestamp)
    for one in (stream, resumed):
        assert [one.poll() for _ in range(14)] == [*expected[7:], None]


def test_an_exception_or_a_rollback_writes_nothing(db):
    with pytest.raises(StopIteration):
        db.run(lambda txn: (txn.put("a", "1"), next(txn.scan("b"))))
    with db.transaction() as txn:
        txn.put("a", "2")
        txn.rollback()
    assert db.get("a") is None
    pytest.raises(tkv.ClosedError, txn.put, "a", "3")
    pytest.raises(tkv.ClosedError, txn.commit)
    snapshot = db.snapshot()
    db.close()
    pytest.raises(tkv.ClosedError, db.get, "a")
    pytest.raises(tkv.ClosedError, snapshot.get, "a")


def test_bad_input_is_refused_and_writes_nothing(db):
    async def body(txn):
        txn.put("a", "1")

    for kind, call in [
        (TypeError, lambda: db.put("a", 1)),
        (TypeError, lambda: db.put("a", None)),
        (TypeError, lambda: db.snapshot().get_many("abc")),
        (TypeError, lambda: db.run(body)),
        (TypeError, lambda: db.raw.put("a", "1", ttl=0.5)),
        (ValueError, lambda: db.put("", "1")),
        (ValueError, lambda: db.snapshot().scan(limit=-1)),
        (ValueError, lambda: tkv.Database("http://127.0.0.1:1")),
        (ValueError, lambda: tkv.Database([])),
        (ValueError, lambda: tkv.Database(timeout=float("nan"))),
        (ValueError, lambda: tkv.Database(token="two\nlines")),
        (ValueError, lambda: tkv.Database(tls=tkv.Tls(__file__))),
        (tkv.RefusedError, lambda: db.put("a" * 5000, "1")),
        (tkv.RefusedError, lambda: db.put("a", bytes(9 << 20))),
        (tkv.RefusedError, lambda: db.put("a", bytes(17 << 20))),
        (tkv.RefusedError, lambda: db.raw.put("a" * 5000, "1")),
        (tkv.RefusedError, lambda: db.snapshot().get_many(["a", "b" * 40_000])),
    ]:
        pytest.raises(kind, call)
    assert list(db.snapshot().scan()) == list(db.raw.scan()) == []


def test_an_address_without_a_server_is_named():
    with socket.socket() as unused:
        unused.bind(("127.0.0.1", 0))
        address = f"127.0.0.1:{unused.getsockname()[1]}"
        with pytest.raises(tkv.UnavailableError, match=f"cannot connect to {address}"):
            tkv.Database(address, timeout=600).get("a")


def test_errors_can_pass_between_processes():
    copy = pickle.loads(pickle.dumps(tkv.DeadlockError("text", b"key")))
    assert (type(copy), str(copy), copy.key) == (tkv.DeadlockError, "text", b"key")


def test_the_messages_leave_their_names_to_other_packages():
    from google.protobuf import descriptor_pool

    pytest.raises(KeyError, descriptor_pool.Default().FindMessageTypeByName, "kvrpcpb.Context")
