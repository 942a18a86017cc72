import pytest
from tinykv_client import Database

collect_ignore = ["test_package.py"]  # That file starts pytest.


@pytest.fixture
def db(tinykv_db):
    return tinykv_db


@pytest.fixture
def address(tinykv_address):
    return tinykv_address


@pytest.fixture
def connect(address):
    """Opens further databases, which know nothing of each other."""
    opened = []

    def connect(**options):
        opened.append(Database(address, **options))
        return opened[-1]

    yield connect
    for database in opened:
        database.close()
