"""A lease consists of two ordinary keys.

    NAME/holder    the holder's id and label; a commit that requires the lease checks this key
    NAME/expiry    the end, in milliseconds since 1970 by the timestamps of the cluster

A renewal writes only the second key, so it causes no conflict for the holder's transactions. Every
change of the lease writes that key, so the changes need only snapshot isolation.
"""

import os
import socket
import uuid

from ._cluster import checked_seconds
from ._errors import LeaseLostError
from ._keys import Data, Range, as_key, quote
from ._runner import Runner, poll
from ._runtime import LOGICAL_BITS
from ._transaction import Txn

DEFAULT_LEASE_TTL = 10.0

_WAIT_SECONDS = 3600


class Candidate:
    """One possible holder. Methods with `txn` are bodies of transactions. Thread-safety: safe."""

    def __init__(self, name: Data, ttl: float, label: str | None) -> None:
        if not isinstance(label, str | None):
            raise TypeError(f"label must be a str, not {type(label).__name__}")
        self._label = label
        self._host = socket.gethostname()
        self._name = as_key(name)
        self._holder_key = self._name + b"/holder"
        self._expiry_key = self._name + b"/expiry"
        self._ttl_ms = int(checked_seconds("ttl", ttl, 0.1) * 1000)
        self._random = uuid.uuid4().hex
        self._entered: dict[int, object] = {}  # by process; it admits one with statement at a time

    async def enter(self, runner: Runner) -> None:
        async def attempt() -> bool:
            is_next = self._entered.setdefault(os.getpid(), caller) is caller
            return is_next and await runner.run(self.acquire)

        caller = object()
        try:
            while not await poll(runner, attempt, _WAIT_SECONDS):
                pass
        except BaseException:
            if self._entered.get(os.getpid()) is caller:
                del self._entered[os.getpid()]
            raise

    async def leave(self, runner: Runner, error: BaseException | None) -> None:
        async def check_and_release(txn: Txn) -> None:
            await self._check_held(txn)
            await self.release(txn)

        try:
            await runner.run(check_and_release if error is None else self.release)
        finally:
            self._entered.pop(os.getpid(), None)

    async def holder(self, txn: Txn) -> str | None:
        holder = await self._holder_in(txn)
        # A record from before 1.1.0 has only an id.
        return None if holder is None else holder.decode().split(" ", 1)[-1]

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
        label = f"{self._host}:{os.getpid()}" if self._label is None else self._label
        return f"{self._random}-{os.getpid()} {label}".encode()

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
