"""A lease consists of two ordinary keys.

    NAME/holder    names the holder; the commit of a transaction that requires the lease checks it
    NAME/expiry    the end, in milliseconds since 1970 by the timestamps of the cluster

A renewal writes only the second key, so it causes no conflict for the holder's transactions. Every
change of the lease writes that key, so the changes need only snapshot isolation.
"""

from __future__ import annotations

import os
import uuid

from ._cluster import checked_seconds
from ._errors import LeaseLostError
from ._keys import Data, Range, as_key, quote
from ._runtime import LOGICAL_BITS
from ._transaction import Txn

DEFAULT_LEASE_TTL = 10.0


class Candidate:
    """One possible holder. Its methods are the bodies of transactions. Thread-safety: safe."""

    def __init__(self, name: Data, ttl: float) -> None:
        self._name = as_key(name)
        self._holder_key = self._name + b"/holder"
        self._expiry_key = self._name + b"/expiry"
        self._ttl_ms = int(checked_seconds("ttl", ttl, 0.1) * 1000)
        self._random = uuid.uuid4().hex

    async def acquire(self, txn: Txn) -> bool:
        holder = await self._holder_in(txn)
        if holder is None:
            txn.put(self._holder_key, self._identity())
        elif holder != self._identity():
            return False
        self._extend(txn)
        return True

    async def renew(self, txn: Txn) -> None:
        await self._check_held(txn)
        self._extend(txn)

    async def release(self, txn: Txn) -> None:
        if await txn.get(self._holder_key) == self._identity():
            txn.delete(self._holder_key)
            txn.delete(self._expiry_key)

    async def require(self, txn: Txn) -> None:
        txn.check_open()
        txn.reads.append(Range.of_key(self._holder_key))
        try:
            await self._check_held(txn)
        except BaseException as error:  # The caller must not commit, even if it catches this.
            await txn.fail(error, "require")
            raise

    def _identity(self) -> bytes:
        """A forked child is another candidate than its parent."""
        return f"{self._random}-{os.getpid()}".encode()

    def _extend(self, txn: Txn) -> None:
        txn.put(self._expiry_key, b"%d" % ((txn.timestamp >> LOGICAL_BITS) + self._ttl_ms))

    async def _check_held(self, txn: Txn) -> None:
        if (holder := await self._holder_in(txn)) != self._identity():
            state = "has another holder" if holder else "has expired, or was not acquired before"
            raise LeaseLostError(f"lease {quote(self._name)} {state}")

    async def _holder_in(self, txn: Txn) -> bytes | None:
        found = await txn.read_keys([self._holder_key, self._expiry_key])
        expiry = found.get(self._expiry_key, b"0")
        if len(found) == 1 or not expiry.isdigit():
            raise ValueError(f"{quote(self._name)} is no lease: its keys have other data")
        is_valid = txn.timestamp >> LOGICAL_BITS < int(expiry)
        return found.get(self._holder_key) if is_valid else None
