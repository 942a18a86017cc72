"""A server of another cluster has got an address that the client knows."""

import pytest
import tinykv_client as tkv
from tinykv_client.pytest_plugin import tinykv_address as other_address  # noqa: F401

from .tools import ctl


def divert(db, service, target, calls_max=None):
    """Sends the first calls of a service to `target` instead, or all of them."""
    channels = db._connection.cluster().channels
    call, diverted = channels.call, []

    def send(address, path, body, timeout):
        if path.startswith(service) and len(diverted) != calls_max:
            diverted.append(path)
            address = target
        return call(address, path, body, timeout)

    channels.call = send


def test_a_foreign_store_counts_as_unreachable(connect, other_address):  # noqa: F811
    db = connect(timeout=1)
    db.put("name", "own")
    divert(db, "/tinykvpb.", other_address)
    for call in (db.get, db.delete, db.raw.get, db.raw.delete):
        with pytest.raises(tkv.UnavailableError, match="belongs to cluster"):
            call("name")


def test_it_finds_its_own_scheduler_after_a_foreign_one(db, other_address):  # noqa: F811
    before = db.snapshot().timestamp
    [member] = ctl(other_address, "scheduler", "members")
    divert(db, "/schedulerpb.", member["address"], calls_max=2)
    assert db.snapshot().timestamp > before
