"""Tests the manual's consumer of changes."""

import threading
import time

import pytest
import tinykv_client as tkv
from tinykv_client import pack
from tinykv_client.pytest_plugin import tinykv_address as other_address  # noqa: F401

from .tools import Network, code_of, collect_garbage, ctl

page = code_of("background-work.md")


class Total:
    """Counts the orders."""

    def __init__(self, db):
        self.db, self.rebuilds, self.stop = db, 0, threading.Event()

    def apply(self, txn, changes):
        txn.put("total", str(int(txn.get("total")) + len(changes)))

    def rebuild(self, txn, pairs):
        self.rebuilds += 1
        txn.put("total", str(len(list(pairs))))

    def catch_up(self):
        page.catch_up(self.db, "total", "order", self.apply, self.rebuild, self.stop)
        return int(self.db.get("total")), self.rebuilds


def order(db, numbers):
    for number in numbers:
        db.put(f"order{number}", "")


def test_it_resumes_after_quiet_hours_and_rebuilds_after_a_refusal(db, connect, address):
    def restart():
        def rebuild(txn, pairs):
            rebuilds.append(txn)
            page.copy_all(txn, pairs)

        own = connect(isolation="serializable")
        page.catch_up(own, "copy", b"order", page.copy_changes, rebuild, threading.Event())
        copies = db.snapshot().scan(prefix=pack("copy"))
        return [tkv.unpack(key)[1] for key, _ in copies], len(rebuilds)

    rebuilds = []
    assert restart() == ([], 1)
    with db.transaction() as txn:
        txn.put("order1", "")
    assert restart() == ([b"order1"], 1)
    ctl(address, "gc", "hold", "test", "--ttl", "1h")
    assert restart() == ([b"order1"], 1)
    collect_garbage(db, address, txn.commit_timestamp)  # The last commit is too old to resume from.
    db.put("order2", "")
    assert restart() == ([b"order1", b"order2"], 1)
    ctl(address, "gc", "release", "test")
    db.delete("order1")
    collect_garbage(db, address, db.snapshot().timestamp)
    assert restart() == ([b"order2"], 2)
    db.put("order3", "")
    assert restart() == ([b"order2", b"order3"], 2)


def test_it_rebuilds_in_another_cluster(db, other_address):  # noqa: F811
    order(db, range(3))
    assert Total(db).catch_up() == (3, 1)
    with tkv.Database(other_address) as other:
        for key, value in db.snapshot().scan():
            other.put(key, value)
        total = Total(other)
        assert total.catch_up() == (3, 1)
        order(other, [3])
        assert total.catch_up() == (4, 1)


def test_it_rebuilds_after_a_position_without_a_cluster(db):
    db.put(pack("position", "total"), str(db.snapshot().timestamp))
    order(db, range(3))
    assert Total(db).catch_up() == (3, 1)


def test_it_reads_a_backlog_once_although_another_process_overtakes_it(db, connect):
    class Overtaken(Total):
        def apply(self, txn, changes):
            if not other.stop.is_set():
                other.catch_up()
            super().apply(txn, changes)

    class Stopping(Total):
        def apply(self, txn, changes):
            if b"order1100" in changes:
                self.stop.set()
            super().apply(txn, changes)

    other = Stopping(connect())
    assert other.catch_up() == (0, 1)
    order(db, range(2100))
    network = Network(db)
    db.watch(prefix="order", after=int(db.get(pack("position", "total")).split(b"/")[1])).poll()
    pages = network.calls.count("KvChanges")
    assert Overtaken(db).catch_up() == (2100, 0)
    # The last request finds that nothing is new.
    assert network.calls.count("KvChanges") == 2 * pages + 1


def test_a_slow_consumer_saves_its_progress(db):
    class Slow(Total):
        def apply(self, txn, changes):
            time.sleep(1.01)
            self.stop.set()
            super().apply(txn, changes)

    assert Total(db).catch_up() == (0, 1)
    order(db, range(3))
    assert Slow(db).catch_up() == (1, 0)
    assert Total(db).catch_up() == (3, 0)


def test_follow_survives_an_exception_and_refuses_async_functions(db, caplog):
    async def later(_txn, _changes):
        pass

    def rebuild(txn, pairs):
        total.rebuild(txn, pairs)
        if total.rebuilds == 1:
            raise ZeroDivisionError
        total.stop.set()

    total = Total(db)
    with pytest.raises(TypeError, match="without async"):
        page.follow(db, "total", "order", later, rebuild, total.stop)
    page.follow(db, "total", "order", total.apply, rebuild, total.stop)
    assert (db.get("total"), "ZeroDivisionError" in caplog.text) == (b"0", True)


def test_the_position_stays_if_apply_only_returns_a_generator(db):
    def lazy(_txn, _changes):
        yield

    total = Total(db)
    total.catch_up()
    order(db, [1])
    with pytest.raises(TypeError, match="without async and yield"):
        page.catch_up(db, "total", "order", lazy, total.rebuild, total.stop)
    assert total.catch_up() == (1, 1)
