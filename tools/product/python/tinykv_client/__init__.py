"""A client for TinyKV, for threads and for asyncio. README.md in this folder is its manual.

    with Database("127.0.0.1:2379") as db:
        with db.transaction() as txn:
            txn.put("city", "Suzhou")
        print(db.get("city"))

Failures of background work are warnings of the logger tinykv_client.

The protocol is written once, as coroutines. _runtime.py explains how threads run them.
"""

from ._asyncio_api import (
    AsyncChangeStream,
    AsyncDatabase,
    AsyncRawKeys,
    AsyncSnapshot,
    AsyncTransaction,
)
from ._blocking_api import ChangeStream, Database, RawKeys, Snapshot, Transaction
from ._changes import Commit
from ._channels import Tls
from ._errors import (
    AccessDeniedError,
    ClosedError,
    ConflictError,
    DeadlockError,
    Error,
    LockTimeoutError,
    OutcomeUnknownError,
    RefusedError,
    UnavailableError,
)
from ._raw import Swap

__all__ = [
    "AccessDeniedError",
    "AsyncChangeStream",
    "AsyncDatabase",
    "AsyncRawKeys",
    "AsyncSnapshot",
    "AsyncTransaction",
    "ChangeStream",
    "ClosedError",
    "Commit",
    "ConflictError",
    "Database",
    "DeadlockError",
    "Error",
    "LockTimeoutError",
    "OutcomeUnknownError",
    "RawKeys",
    "RefusedError",
    "Snapshot",
    "Swap",
    "Tls",
    "Transaction",
    "UnavailableError",
]

# Tracebacks and help() then show the names that users import.
for _name in __all__:
    globals()[_name].__module__ = __name__
