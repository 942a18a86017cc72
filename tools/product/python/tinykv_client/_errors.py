"""The exceptions of the client."""

from __future__ import annotations


class Error(Exception):
    """The base of all errors. Except after an OutcomeUnknownError, nothing was written."""


class OutcomeUnknownError(Error):
    """The write may have been done, or may still be. Repeat it only if twice does no harm."""


class ConflictError(Error):
    """Another transaction was first. A new transaction may succeed.

    `key` is the key that both wanted, if the store has named it.
    """

    def __init__(self, message: str, key: bytes | None = None) -> None:
        super().__init__(message)
        self.key = key


class DeadlockError(ConflictError):
    """Transactions were waiting for each other's locks, and this one was rolled back."""


class UnavailableError(Error):
    """The cluster has not served the request in time."""


class LockTimeoutError(UnavailableError):
    """Another transaction has held a lock for too long."""


class RefusedError(Error):
    """A server has refused the request, for example because a key is too long."""


class AccessDeniedError(RefusedError):
    """The user is unknown, or lacks the role for this request."""


class ClosedError(Error):
    """The database is closed, or the transaction has ended."""
