"""Tries to cause each anomaly, and compares the results with the table in docs/use/transactions.md.

The list is that of Martin Kleppmann's Hermitage (https://github.com/ept/hermitage). Each scenario
begins with a = z = 0 and two open transactions, and returns whether its anomaly has happened.
"""

import re

import pytest
import tinykv_client as tkv

from .tools import ROOT, commits, split


def write(txn, **values):
    for key, value in values.items():
        txn.put(key, str(value))


def mixed_writes(db, one, two):
    write(one, a=1)
    write(two, a=2, z=2)
    write(one, z=1)
    one.commit()
    commits(two)
    return db.get("a") != db.get("z")


def aborted_read(db, one, two):
    write(one, a=1, z=1)
    seen = two.get("a")
    db.put("z", "2")
    assert not commits(one)  # Across regions, the value of "a" has reached its store.
    return b"1" in (seen, two.get("a"), db.get("a"))


def intermediate_read(db, one, two):
    write(one, a=1, z=1)
    seen = two.get("a")
    write(one, a=2, z=2)
    one.commit()
    return b"1" in (seen, two.get("z"), db.get("z"))


def circular_reads(_db, one, two):
    write(one, a=1)
    write(two, z=2)
    seen = one.get("z")
    one.commit()
    return (seen, two.get("a")) != (b"0", b"0")


def vanishing_commit(db, one, two):
    write(one, a=1, z=1)
    write(two, a=2, z=2)
    one.commit()
    with db.transaction() as observer:
        assert observer.get("a") == b"1"
        commits(two)
        return observer.get("z") != b"1"


def changing_scan(_db, one, two):
    before = list(one.scan())
    write(two, n=2)
    two.delete("a")
    two.commit()
    return list(one.scan()) != before


def lost_update(_db, one, two):
    for txn in (one, two):
        write(txn, a=int(txn.get("a")) + 1, z=int(txn.get("z")) + 1)
    one.commit()
    return commits(two)


def read_skew(_db, one, two):
    seen = one.get("a")
    write(two, a=2, z=2)
    two.commit()
    return one.get("z") != seen


def write_skew(_db, one, two):
    for txn, key in ((one, "a"), (two, "z")):
        assert txn.get("a") == txn.get("z") == b"0"
        txn.put(key, "1")
    one.commit()
    return commits(two)


def phantom_skew(_db, one, two):
    for txn, key in ((one, "b"), (two, "y")):
        assert len(list(txn.scan())) == 2
        txn.put(key, "1")
    one.commit()
    return commits(two)


SCENARIOS = {
    "G0": mixed_writes,
    "G1a": aborted_read,
    "G1b": intermediate_read,
    "G1c": circular_reads,
    "OTV": vanishing_commit,
    "PMP": changing_scan,
    "P4": lost_update,
    "G-single": read_skew,
    "G2-item": write_skew,
    "G2": phantom_skew,
}


def verdict(db: tkv.Database, scenario):
    db.run(lambda txn: (txn.delete_range(prefix=""), write(txn, a=0, z=0)))
    return "possible" if scenario(db, db.transaction(), db.transaction()) else "prevented"


@pytest.mark.parametrize("bounds", ["", "mx"], ids=["one region", "three regions"])
def test_the_table_of_anomalies_is_true(connect, address, bounds):
    split(address, *bounds)
    levels = [connect(isolation="snapshot"), connect(isolation="serializable")]
    found = [(name, *(verdict(db, one) for db in levels)) for name, one in SCENARIOS.items()]
    page = (ROOT / "docs/use/transactions.md").read_text()
    assert found == re.findall(r"^\| (\S+) \|.*\| (p\w+) \| (p\w+) \|$", page, re.MULTILINE)
