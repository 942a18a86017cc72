"""Tests that an application can inspect and mock the classes for asyncio."""

import asyncio
import inspect
from unittest import mock

import pytest
import tinykv_client as tkv

# All other public methods take an await.
PLAIN = {
    tkv.AsyncChangeStream: [],
    tkv.AsyncDatabase: ["lease", "transaction"],
    tkv.AsyncExpiringKeys: ["scan"],
    tkv.AsyncLease: [],
    tkv.AsyncQueue: ["scan"],
    tkv.AsyncRawKeys: ["scan"],
    tkv.AsyncSnapshot: ["scan", "scan_keys"],
    tkv.AsyncTransaction: ["delete", "lock", "put", "scan", "scan_keys"],
}


@pytest.mark.filterwarnings("ignore:.*asyncio.iscoroutinefunction")
@pytest.mark.parametrize("kind", PLAIN)
def test_methods_that_take_an_await_are_coroutine_functions(kind):
    names = [name for name, _ in inspect.getmembers(kind, callable) if name[0] != "_"]
    for owner in (kind, object.__new__(kind), mock.create_autospec(kind), mock.Mock(spec=kind)):
        for is_async in (inspect.iscoroutinefunction, asyncio.iscoroutinefunction):
            if isinstance(owner, mock.Mock):
                plain = [n for n in names if not isinstance(getattr(owner, n), mock.AsyncMock)]
            else:
                plain = [n for n in names if not is_async(getattr(owner, n))]
            assert plain == PLAIN[kind]


def test_a_mock_of_a_transaction_is_awaited_and_checks_its_arguments():
    txn = mock.create_autospec(tkv.AsyncTransaction, instance=True)
    txn.get_for_update.return_value = b"1"
    assert asyncio.run(txn.get_for_update("k", wait=1)) == b"1"
    asyncio.run(txn.rollback())
    txn.get_for_update.assert_awaited_once_with(key="k", wait=1)
    txn.rollback.assert_awaited_once_with()
    with pytest.raises(TypeError, match="key"):
        asyncio.run(txn.get_for_update())


@pytest.mark.parametrize("autospec", [None, True])
async def test_a_method_of_a_real_transaction_can_be_patched(async_db, autospec):
    async with async_db.transaction() as txn:
        for owner in (tkv.AsyncTransaction, txn):
            with mock.patch.object(owner, "get_for_update", autospec=autospec) as patched:
                patched.return_value = b"patched"
                assert await txn.get_for_update("k") == b"patched"
        assert await txn.get_for_update("k") is None
