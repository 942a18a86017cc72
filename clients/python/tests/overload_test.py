"""Tests what the client does while a store says that it is overloaded."""

import pytest
import tinykv_client as tkv
from tinykv_client import _messages as pb

from .tools import Network, rival, split


def refuse(_send):
    busy = pb.RegionError(message="server is busy: it is overloaded")
    busy.server_is_busy.backoff_ms = 100
    return pb.PrewriteResponse(region_error=busy).SerializeToString()


@pytest.mark.parametrize("bounds", ["", "m"])
def test_a_refused_commit_only_waits_and_is_never_unknown(db, connect, address, bounds):
    split(address, *bounds)
    client = connect(timeout=2, lock_ttl=0.6)
    list(client.snapshot().scan())
    network = Network(client)
    network.rules["KvPrewrite"] = refuse
    with pytest.raises(tkv.UnavailableError, match="overloaded"):
        client.run(lambda txn: (txn.put("a", "1"), txn.put("z", "1")))
    assert set(network.calls) <= {"Tso", "GetMembers", "KvPrewrite"}
    assert network.calls.count("KvPrewrite") <= 8 * (1 + len(bounds))
    assert not list(db.snapshot().scan())


def test_a_store_learns_how_long_the_client_waits(connect):
    client = connect(timeout=8)
    network = Network(client)
    network.once("KvPrewrite", refuse)
    client.put("a", "1")
    request = pb.PrewriteRequest.FromString(network.last_requests["KvPrewrite"])
    assert 0 < request.context.timeout_ms <= 2000
    assert request.context.region_id
    assert client.get("a") == b"1"


def test_a_transaction_goes_on_without_a_reservation_that_the_store_refuses(db, connect):
    def overwrite(txn):
        txn.put("k", "own")
        if len(attempts) < 7:
            attempts.append(txn)
            rival(db.put, "k", "other")

    crowded = pb.RangesResponse(error=pb.KeyProblem(retryable="too many"))
    client, attempts = connect(), []
    network = Network(client)
    network.rules["KvReserve"] = lambda _send: crowded.SerializeToString()
    client.run(overwrite)
    assert db.get("k") == b"own"
    assert 1 <= network.calls.count("KvReserve") <= 2  # The second call ends the reservation.
