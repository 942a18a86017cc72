"""Checks the keys and ranges of callers, and converts keys to the bounds of regions."""

from dataclasses import dataclass
from typing import Any

from ._errors import Refusal, RefusedError

Data = bytes | bytearray | memoryview | str
Pair = tuple[bytes, bytes]

# No setting lets a store accept more. It would drop a much larger request without an answer.
_KEY_BYTES_MAX = 32 << 10
_VALUE_BYTES_MAX = 128 << 20

_GROUP_BYTES = 8
_FULL_GROUP = 0xFF
_QUOTED_BYTES_MAX = 80
_QUOTED_TUPLE_MAX = 256


def as_bytes(data: Data, what: str = "a value", bytes_max: int = _VALUE_BYTES_MAX) -> bytes:
    """Returns a copy that cannot change. Text is encoded as UTF-8."""
    if type(data) is not bytes:
        if not isinstance(data, Data):
            advice = "; pack() makes a key from parts" if isinstance(data, tuple) else ""
            raise TypeError(f"{what} must be bytes or str, not {type(data).__name__}{advice}")
        data = data.encode() if isinstance(data, str) else bytes(data)
    if len(data) > bytes_max:
        text = f"{what} has {len(data)} bytes; no cluster accepts more than {bytes_max}"
        raise RefusedError(text, code=Refusal.BAD_REQUEST)
    return data


def as_key(data: Data) -> bytes:
    key = as_bytes(data, "a key", _KEY_BYTES_MAX)
    if not key:
        raise ValueError("a key must not be empty")
    return key


def quote(key: bytes) -> str:
    """Returns a key for a message."""
    from ._tuples import tuple_text  # That module imports this one.

    if len(key) <= _KEY_BYTES_MAX and (text := tuple_text(key)):
        half = _QUOTED_TUPLE_MAX // 2
        return text if len(text) <= _QUOTED_TUPLE_MAX else f"{text[:half]}...{text[-half:]}"
    return repr(key[:_QUOTED_BYTES_MAX])[1:] + "..." * (len(key) > _QUOTED_BYTES_MAX)


class KeyDict[V](dict[bytes, V]):
    """A dict whose keys are bytes. A lookup also finds a key that is given as str."""

    def __contains__(self, key: object) -> bool:
        return super().__contains__(self._stored(key))

    def __getitem__(self, key: Data) -> V:
        return super().__getitem__(self._stored(key))

    def __setitem__(self, key: Data, value: V) -> None:
        super().__setitem__(self._stored(key), value)

    def __delitem__(self, key: Data) -> None:
        super().__delitem__(self._stored(key))

    def get(self, key: Data, default: Any = None, /) -> V | Any:
        """Returns the value, or `default` if the key is missing."""
        return super().get(self._stored(key), default)

    def pop(self, key: Data, /, *default: Any) -> V | Any:
        """Removes a key, and returns its value."""
        return super().pop(self._stored(key), *default)

    def setdefault(self, key: Data, default: Any = None, /) -> V | Any:
        """Returns the value, after setting it to `default` if the key is missing."""
        return super().setdefault(self._stored(key), default)

    def copy(self) -> KeyDict[V]:
        """Returns a shallow copy."""
        return KeyDict(self)

    def _stored(self, key: object) -> Any:
        if isinstance(key, bytearray | memoryview):
            return bytes(key)
        return key.encode() if isinstance(key, str) and super().__contains__(key.encode()) else key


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

    @staticmethod
    def of_key(key: bytes) -> Range:
        return Range(key, key + b"\0")

    def __contains__(self, key: bytes) -> bool:
        return self.start <= key and (not self.end or key < self.end)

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
        text = f"the region bound {quote(bound)} is not the key of a transaction"
        raise RefusedError(text, code=Refusal.WRONG_STATE)
    return key


def just_before(key: bytes) -> bytes:
    """Returns a bound that lies in the same region as the last keys before `key`."""
    bound = encode(key)
    return bound[:-1] + bytes([bound[-1] - 1])
