"""An attempt of a raw write arrives late, and must not overwrite a newer value."""

from collections.abc import Callable

import pytest
from tinykv_client import Database, OutcomeUnknownError

from .tools import Network, lose_answer, lose_request

Send = Callable[[], bytes]

WRITES: dict[str, Callable[[Database], object]] = {
    "RawPut": lambda db: db.raw.put("key", "late"),
    "RawPutWithTTL": lambda db: db.raw.put("key", "late", ttl=100),
    "RawDelete": lambda db: db.raw.delete("key"),
    "RawCompareAndSwap": lambda db: db.raw.compare_and_swap("key", "kept", "late"),
}


def holding(held: list[Send], end: Callable[[Send], None] = lose_request) -> Callable[[Send], None]:
    """Returns a rule that keeps a request instead of sending it."""

    def rule(send: Send) -> None:
        held.append(send)
        end(send)

    return rule


@pytest.mark.parametrize("name", WRITES)
def test_it_is_refused_after_its_retry(db: Database, name: str) -> None:
    db.raw.put("key", "kept")
    held: list[Send] = []
    Network(db).once(name, holding(held))
    WRITES[name](db)
    db.raw.put("key", "kept")
    held[0]()
    assert db.raw.get("key") == b"kept"


@pytest.mark.parametrize("name", WRITES)
def test_a_retry_has_no_second_effect(db: Database, address: str, name: str) -> None:
    def overwrite_and_lose_answer(send: Send) -> None:
        send()
        with Database(address) as other:
            assert other.raw.get("key") != b"kept"
            other.raw.put("key", "kept")
        lose_answer(lambda: b"")

    db.raw.put("key", "kept")
    Network(db).once(name, overwrite_and_lose_answer)
    WRITES[name](db)
    assert db.raw.get("key") == b"kept"


def test_it_is_refused_after_an_interrupt(db: Database) -> None:
    def interrupt(_send: Send) -> None:
        raise KeyboardInterrupt

    db.raw.put("key", "first")
    held: list[Send] = []
    Network(db).once("RawPut", holding(held, interrupt))
    pytest.raises(KeyboardInterrupt, db.raw.put, "key", "late")
    db.raw.put("key", "kept")
    held[0]()
    assert db.raw.get("key") == b"kept"


def test_it_is_refused_after_its_timeout_without_help_from_its_client(
    db: Database, address: str
) -> None:
    held: list[Send] = []
    with Database(address, timeout=2) as failing:
        failing.raw.put("key", "first")
        Network(failing).once("RawPut", holding(held), then=lose_request)
        pytest.raises(OutcomeUnknownError, failing.raw.put, "key", "late")
        db.raw.put("key", "kept")
        held[0]()
    assert db.raw.get("key") == b"kept"
