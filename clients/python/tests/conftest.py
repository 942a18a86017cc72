"""Runs *_test.py if the client is installed. Otherwise, test_package.py installs it for them."""

import asyncio
import importlib.util
import inspect
import os
import shutil

import pytest

from tinykv.workspace import here

HAS_CLIENT = importlib.util.find_spec("tinykv_client") is not None
DEV = os.environ.setdefault("TINYKV_DEV", str(here().program("release", "tinykv-dev")))

collect_ignore = ["test_package.py"] if HAS_CLIENT else []  # That file starts pytest.


class NeedsClient(pytest.Module):
    def collect(self):
        pytest.skip("test_package.py runs this file; or: pip install -e .")


def pytest_pycollect_makemodule(module_path, parent):
    if module_path.name.endswith("_test.py") and not HAS_CLIENT:
        return NeedsClient.from_parent(parent, path=module_path)
    return None


def pytest_runtest_setup(item):
    if "tinykv_address" in item.fixturenames and not shutil.which(DEV):
        pytest.skip("needs ./tinykv build")


def pytest_pyfunc_call(pyfuncitem):
    """Gives a test with `async def` an event loop of its own."""
    if inspect.iscoroutinefunction(test := pyfuncitem.obj):
        pyfuncitem.obj = lambda **fixtures: asyncio.run(test(**fixtures))


@pytest.fixture
def db(tinykv_db):
    return tinykv_db


@pytest.fixture
def async_db(address):
    from tinykv_client import AsyncDatabase

    yield (database := AsyncDatabase(address))
    asyncio.run(database.close())


@pytest.fixture
def address(tinykv_address):
    return tinykv_address


@pytest.fixture
def connect(address):
    """Opens further databases, which know nothing of each other."""
    from tinykv_client import Database

    opened = []

    def connect(**options):
        opened.append(Database(address, **options))
        return opened[-1]

    yield connect
    for database in opened:
        database.close()
