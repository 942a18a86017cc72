"""Tests that a slow transaction does not stop the others in vain, and that it can be seen."""

import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from tinykv_client import _serializable

from .tools import BIN, ROOT, Network, ctl, python_blocks, rival, wait_until


@pytest.fixture
def office(connect):
    return connect(timeout=60)


def reservations(address):
    return [lock for lock in ctl(address, "locks") if lock["kind"] == "reservation"]


def test_a_function_that_outlasts_any_reservation_makes_none(db, office, monkeypatch):
    def report(txn):
        attempts.append(list(txn.scan(prefix="order/")))
        if len(attempts) < 7:
            rival(db.put, "order/1", "tea")
        time.sleep(0.05)
        txn.put("total", "1")

    monkeypatch.setattr(_serializable, "_RESERVED_SECONDS_MAX", 0.05)
    network, attempts = Network(office), []
    office.run(report)
    assert len(attempts) == 7
    assert "KvReserve" not in network.calls


def test_reservations_end_if_each_conflict_is_at_another_key(db, office, address, monkeypatch):
    def report(txn):
        attempts.append(key := f"news/{len(attempts)}")
        txn.get(key)
        if len(attempts) < 9:
            rival(db.put, key, "changed")
        else:
            assert "KvReserve" in network.calls
            assert not renewals
            wait_until(lambda: not reservations(address))
        txn.put("total", "1")

    def renew(reservation, runtime):
        if len(attempts) >= 5:  # The fifth attempt has a reservation at the latest.
            renewals.append(len(attempts))
        return original(reservation, runtime)

    original = _serializable.Reservation.renew
    monkeypatch.setattr(_serializable.Reservation, "renew", renew)
    monkeypatch.setattr(_serializable, "_SECONDS_IN_VAIN_MAX", 1e-6)
    network, attempts, renewals = Network(office), [], []
    office.run(report)
    assert len(attempts) == 9


def test_locks_shows_a_reservation_and_its_waiter(db, office, address, monkeypatch):
    def report(txn):
        list(txn.scan(prefix="order/"))
        txn.put("total", "1")
        if "KvReserve" not in network.calls:
            rival(db.put, "order/1", "tea")
        elif not shown:
            writes.append(pool.submit(db.put, "order/2", "rice"))
            wait_until(lambda: any("waits" in one for one in reservations(address)))
            command = [BIN / "tinykv-ctl", "--address", address, "locks"]
            text = subprocess.run(command, capture_output=True, text=True, check=True).stdout
            shown.extend([str(txn.timestamp), *reservations(address), text.splitlines()])

    monkeypatch.setattr(_serializable, "_RESERVED_SECONDS_MIN", 5.0)
    network, shown, writes = Network(office), [], []
    with ThreadPoolExecutor(1) as pool:
        office.run(report)
        writes[0].result()
    start, listed, lines = shown
    assert (listed["key"], listed["start"], listed["transaction"]) == ("order/", start, "running")
    assert listed["ranges"][0] == {"start": "order/", "end": "order0"}
    assert [(wait["key"], wait["owner"]) for wait in listed["waits"]] == [("order/2", start)]
    assert lines[1].startswith('"order/" to "order0" and 1 more  reservation')
    assert lines[-1].startswith('"order/2"')
    wait_until(lambda: not reservations(address))


def test_the_long_report_of_the_manual_hinders_no_writer(db, office):
    def count(orders):
        return str(len(list(orders)))

    def count_slowly(orders):
        db.put("order/2", "rice")
        page["save_report"](office, count)
        counts.append(count(orders))
        return counts[-1]

    page, counts, network = {}, [], Network(office)
    exec(python_blocks(ROOT / "docs/use/transactions.md")[-1], page)
    db.put("order/1", "tea")
    page["save_report"](office, count_slowly)
    assert (counts, db.get("report/result")) == (["1"], b"2")
    assert "KvReserve" not in network.calls
