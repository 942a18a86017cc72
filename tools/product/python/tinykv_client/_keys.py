"""Checks the keys and ranges of callers, and converts keys to the bounds of regions."""

from __future__ import annotations

from dataclasses import dataclass

from ._errors import RefusedError

Data = bytes | bytearray | memoryview | str
Pair = tuple[bytes, bytes]

_GROUP_BYTES = 8
_FULL_GROUP = 0xFF
_QUOTED_BYTES_MAX = 80


def as_bytes(data: Data, what: str = "a value") -> bytes:
    """Returns a copy that cannot change. Text is encoded as UTF-8."""
    if isinstance(data, str):
        return data.encode()
    if isinstance(data, bytes | bytearray | memoryview):
        return bytes(data)
    raise TypeError(f"{what} must be bytes or str, not {type(data).__name__}")


def as_key(data: Data) -> bytes:
    key = data if type(data) is bytes else as_bytes(data, "a key")
    if not key:
        raise ValueError("a key must not be empty")
    return key


def quote(key: bytes) -> str:
    """Returns a key for a message."""
    return repr(key[:_QUOTED_BYTES_MAX])[1:] + "..." * (len(key) > _QUOTED_BYTES_MAX)


@dataclass
class Range:
    """The keys from `start` on and before `end`. An empty `end` means that there is no end."""

    start: bytes
    end: bytes

    @staticmethod
    def of(start: Data | None, end: Data | None, prefix: Data | None) -> Range:
        """Returns the keys that meet all conditions that are not None."""
        first = b"" if start is None else as_bytes(start, "start")
        ends = [b"" if end is None else as_bytes(end, "end")]
        if prefix is not None:
            common = as_bytes(prefix, "prefix")
            first = max(first, common)
            if stem := common.rstrip(b"\xff"):
                ends.append(stem[:-1] + bytes([stem[-1] + 1]))
        return Range(first, min(filter(None, ends), default=b""))

    @property
    def is_empty(self) -> bool:
        return bool(self.end) and self.end <= self.start


def encode(key: bytes) -> bytes:
    """Returns a key in the form that the bounds of regions have (proto/metapb.proto)."""
    rest = len(key) % _GROUP_BYTES
    whole = len(key) - rest
    groups = [key[at : at + _GROUP_BYTES] for at in range(0, whole, _GROUP_BYTES)]
    missing = _GROUP_BYTES - rest
    groups.append(key[whole:] + bytes(missing) + bytes([_FULL_GROUP - missing]))
    return b"\xff".join(groups)


def decode(bound: bytes) -> bytes:
    """Does the inverse of encode(). The empty bound, which is no bound, stays empty."""
    if not bound:
        return b""
    padded = b"".join(
        bound[at : at + _GROUP_BYTES] for at in range(0, len(bound), _GROUP_BYTES + 1)
    )
    key = padded[: len(padded) - (_FULL_GROUP - bound[-1])]
    if encode(key) != bound:
        raise RefusedError(f"the region bound {quote(bound)} is not the key of a transaction")
    return key


def just_before(key: bytes) -> bytes:
    """Returns a bound that lies in the same region as the last keys before `key`."""
    bound = encode(key)
    return bound[:-1] + bytes([bound[-1] - 1])
