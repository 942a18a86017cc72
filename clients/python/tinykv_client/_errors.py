"""The exceptions of the client."""

import enum

from . import _messages as pb


class Refusal(enum.Enum):
    """The kind of a RefusedError."""

    UNKNOWN = pb.REFUSAL_NO_REFUSAL  # The original TinyKV names no kind.
    BAD_REQUEST = pb.REFUSAL_BAD_REQUEST  # For example, a key is too long.
    WRONG_STATE = pb.REFUSAL_WRONG_STATE  # For example, the old versions are gone.
    OUT_OF_RESOURCES = pb.REFUSAL_OUT_OF_RESOURCES
    STORE_FAILURE = pb.REFUSAL_STORE_FAILURE
    # The status of gRPC tells the last two.
    UNSUPPORTED = -1  # The server lacks the call.
    ACCESS_DENIED = -2

    @classmethod
    def _missing_(cls, _value: object) -> Refusal:
        return cls.UNKNOWN


# A store refuses in these ways only before it writes.
WITHOUT_EFFECT = (Refusal.BAD_REQUEST, Refusal.WRONG_STATE)


class Error(Exception):
    """The base of all errors. Except after an OutcomeUnknownError, nothing was written."""


class OutcomeUnknownError(Error):
    """The write may have been done, or may still be. Repeat it only if twice does no harm."""


class ConflictError(Error):
    """Another transaction was first. A new transaction may succeed.

    `key` is the key that both wanted, if the store has named it.
    """

    _is_overtaken = False  # The other transaction has committed, and does not just hold a lock.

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
    """The request was refused, for example because a key is too long. `code` is a Refusal."""

    def __init__(self, *args: object, code: Refusal = Refusal.UNKNOWN) -> None:
        super().__init__(*args)
        self.code = code


class AccessDeniedError(RefusedError):
    """The user is unknown, or lacks the role for this request."""


class LeaseLostError(Error):
    """The caller does not hold the lease: it has expired, was released, or has another holder."""


class JobFinishedError(Error):
    """Another transaction has finished this job of a queue, so this one cannot commit."""


class ClosedError(Error):
    """The database is closed, or the transaction has ended."""


class UnfinishedWorkWarning(RuntimeWarning):
    """The function of run() has ended its transaction after a conflict, so it is not retried."""
