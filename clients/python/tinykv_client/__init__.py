"""A client for TinyKV, for threads and for asyncio. TinyKV's docs/use/python.md is its guide.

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
    AsyncLease,
    AsyncRawKeys,
    AsyncSnapshot,
    AsyncTransaction,
)
from ._blocking_api import ChangeStream, Database, Lease, RawKeys, Snapshot, Transaction, time_limit
from ._changes import Commit
from ._channels import Tls
from ._errors import (
    AccessDeniedError,
    ClosedError,
    ConflictError,
    DeadlockError,
    Error,
    JobFinishedError,
    LeaseLostError,
    LockTimeoutError,
    OutcomeUnknownError,
    Refusal,
    RefusedError,
    UnavailableError,
    UnfinishedWorkWarning,
)
from ._expiring import AsyncExpiringKeys, ExpiringKeys
from ._keys import KeyDict
from ._queues import AsyncQueue, Job, Queue
from ._raw import Swap
from ._tuples import pack, pack_prefix, unpack

__all__ = [
    "AccessDeniedError",
    "AsyncChangeStream",
    "AsyncDatabase",
    "AsyncExpiringKeys",
    "AsyncLease",
    "AsyncQueue",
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
    "ExpiringKeys",
    "Job",
    "JobFinishedError",
    "KeyDict",
    "Lease",
    "LeaseLostError",
    "LockTimeoutError",
    "OutcomeUnknownError",
    "Queue",
    "RawKeys",
    "Refusal",
    "RefusedError",
    "Snapshot",
    "Swap",
    "Tls",
    "Transaction",
    "UnavailableError",
    "UnfinishedWorkWarning",
    "pack",
    "pack_prefix",
    "time_limit",
    "unpack",
]

# Tracebacks and help() then show the names that users import.
for _name in __all__:
    globals()[_name].__module__ = __name__
