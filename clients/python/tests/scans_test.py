"""Compares reads with a model, at stores that end them early and at stores that cannot."""

from random import Random
from typing import Any
from unittest import mock

import pytest
from tinykv_client import _messages as pb
from tinykv_client._blocking_api import items_of
from tinykv_client._keys import Range
from tinykv_client._runtime import finish
from tinykv_client._transaction import Txn

KEYS = [b"%03d" % number for number in range(600)]


class Store:
    """The router of a cluster with one region. An old store ignores partial_ok and key_only."""

    def __init__(self, draw: Random, is_old: bool) -> None:
        self.data = {key: b"stored" for key in KEYS if draw.random() < 0.3}
        self._draw = draw
        self._is_old = is_old

    async def call(self, _job: object, _method: object, request: Any, _key: bytes) -> Any:
        response = pb.ScanResponse()
        keys = Range(request.start_key, request.end_key)
        for key in sorted(filter(keys.__contains__, KEYS), reverse=request.reverse):
            if key in self.data and len(response.pairs) < request.limit:
                value = b"" if request.key_only and not self._is_old else self.data[key]
                response.pairs.extend([pb.KvPair(key=key, value=value)])
            is_full = len(response.pairs) == request.limit
            if request.partial_ok and not self._is_old and (is_full or self._draw.random() < 0.1):
                response.resume_key = key if request.reverse else key + b"\0"
                break
        return response, mock.Mock(start=b"", end=b"")


@pytest.mark.parametrize("is_old", [False, True])
@pytest.mark.parametrize("seed", range(5))
def test_a_scan_shows_the_writes_before_its_call(seed: int, is_old: bool) -> None:
    draw = Random(seed)
    store = Store(draw, is_old)
    cluster = mock.Mock(router=store, job=lambda _: mock.Mock(began=0.0, timeout=20.0))
    txn = Txn(cluster, mock.Mock(), 9, 0.0, "snapshot")
    model = dict(store.data)

    def write(count: int) -> None:
        for key in draw.sample(KEYS, count):
            if draw.random() < 0.3:
                txn.delete(key)
                model.pop(key, None)
            else:
                model[key] = draw.randbytes(2)
                txn.put(key, model[key])

    for _ in range(12):
        keys = Range(draw.choice([b"", *KEYS[::50]]), draw.choice([b"", b"", b"300", b"599"]))
        limit, reverse = draw.choice([None, None, 1, 70]), draw.random() < 0.5
        expected = sorted((pair for pair in model.items() if pair[0] in keys), reverse=reverse)
        assert finish(txn.count(keys)) == len(expected)
        pairs = items_of(txn.scan(keys, limit, reverse))
        only_keys = items_of(txn.scan_keys(keys, limit, reverse))
        write(draw.choice([0, 3, 100]))
        found = []
        for pair in pairs:
            found.append(pair)
            if draw.random() < 0.1:
                write(2)
                txn.scan(keys, 1, False)
        assert found == expected[:limit]
        assert list(only_keys) == [key for key, _ in found]
