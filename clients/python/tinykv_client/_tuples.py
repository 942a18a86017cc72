"""Turns tuples into keys that have the same order, and back.

docs/formats/tuple-keys.md describes the format.
Applications have stored such keys, so this format must never change.
"""

import contextlib
import math
import struct
from datetime import UTC, datetime, timedelta
from typing import Any
from uuid import UUID

from ._keys import as_bytes, quote

Part = bool | int | float | bytes | str | UUID | datetime | tuple[Any, ...] | None

EPOCH = datetime(1970, 1, 1, tzinfo=UTC)

_NONE, _BOOL, _INT, _FLOAT, _BYTES, _STR, _UUID, _TIME, _TUPLE = (bytes([n]) for n in range(1, 10))
_TUPLE_END = b"\0"
_END = b"\0\x01"
_ZERO = b"\0\xff"
_HIGH_BIT = 0x80
_MICROSECOND = timedelta(microseconds=1)


def pack(*parts: Part) -> bytes:
    """Returns a key that sorts like the tuple of its parts, as in `pack("booking", 7, "ann")`.

    A scan with `prefix=pack("booking", 7)` finds exactly the keys that begin with these parts.
    Parts of different types sort by type: None, bool, int, float, bytes, str, UUID, datetime,
    tuple. A datetime needs a time zone, and unpack() returns it in UTC.
    """
    return b"".join(map(_packed, parts))


def pack_prefix(*parts: Part) -> bytes:
    """Returns a prefix for a scan, in which the last part is only the beginning of a str or bytes.

    `pack_prefix("name", "an")` finds `pack("name", "ann")`, which `pack("name", "an")` does not.
    """
    if not parts or not isinstance(parts[-1], bytes | str):
        raise TypeError("the last argument of pack_prefix() must be bytes or str")
    return pack(*parts).removesuffix(_END)


def unpack(key: bytes) -> tuple[Any, ...]:
    """Returns the parts of a key. Raises ValueError unless pack() has made it."""
    key = as_bytes(key, "a key")
    if (parts := _unpacked(key)) is None:
        raise ValueError(f"key {quote(key)} was not made by pack()")
    return parts


def tuple_text(key: bytes) -> str | None:
    """Returns a key as tinykv-ctl reads and prints it, or None if that does not show a tuple."""
    with contextlib.suppress(RecursionError):
        if key.strip(b"\0\1\2") and (parts := _unpacked(key)):
            return "\\" + _text(parts)
    return None


def _text(part: Part) -> str:
    if isinstance(part, tuple):
        return f"({', '.join(map(_text, part))})"
    if isinstance(part, bytes):
        return f'b"{"".join(map(_escaped, part))}"'
    if isinstance(part, str):
        pieces = (
            c if c.isprintable() and not c.isascii() else "".join(map(_escaped, c.encode()))
            for c in part
        )
        return f'"{"".join(pieces)}"'
    if isinstance(part, datetime):
        return part.isoformat().removesuffix("+00:00") + "Z"
    return str(part)


def _escaped(byte: int) -> str:
    if byte in b'"\\':
        return "\\" + chr(byte)
    return chr(byte) if ord(" ") <= byte <= ord("~") else f"\\x{byte:02x}"


def _unpacked(key: bytes) -> tuple[Any, ...] | None:
    rest, parts = key, []
    with contextlib.suppress(ValueError, IndexError, OverflowError, RecursionError, struct.error):
        while rest:
            part, rest = split_first(rest)
            parts.append(part)
        if pack(*parts) == key:
            return tuple(parts)
    return None


def split_first(data: bytes) -> tuple[Any, bytes]:
    """Returns the part at the start of `data`, and the bytes after it."""
    part, size = _first_part(data[:1], data[1:])
    return part, data[1 + size :]


def _flipped(data: bytes) -> bytes:
    return bytes(byte ^ 0xFF for byte in data)


def _packed(part: Part) -> bytes:
    if part is None:
        return _NONE
    if isinstance(part, bool):
        return _BOOL + bytes([part])
    if isinstance(part, int):
        if (size := (part.bit_length() + 7) // 8) >= _HIGH_BIT:
            raise ValueError(f"an int in a key must fit into {_HIGH_BIT - 1} bytes")
        data = bytes([_HIGH_BIT + size]) + abs(part).to_bytes(size, "big")
        return _INT + (_flipped(data) if part < 0 else data)
    if isinstance(part, float):
        if math.isnan(part):
            raise ValueError("NaN has no place in the order of keys")
        data = struct.pack(">d", -abs(part))
        return _FLOAT + (_flipped(data) if part < 0 else data)
    if isinstance(part, bytes | str):
        kind = _STR if isinstance(part, str) else _BYTES
        return kind + as_bytes(part).replace(b"\0", _ZERO) + _END
    if isinstance(part, UUID):
        return _UUID + part.bytes
    if isinstance(part, datetime):
        if part.utcoffset() is None:
            raise ValueError("a datetime in a key needs a time zone, such as timezone.utc")
        return _TIME + (2**63 + (part - EPOCH) // _MICROSECOND).to_bytes(8, "big")
    if isinstance(part, tuple):
        return _TUPLE + pack(*part) + _TUPLE_END
    kinds = "None, bool, int, float, bytes, str, UUID, datetime or tuple"
    raise TypeError(f"each argument of pack() must be {kinds}, not {type(part).__name__}")


def _first_part(kind: bytes, data: bytes) -> tuple[Part, int]:
    """Returns the part at the start of `data`, and its size there."""
    if kind in (_BYTES, _STR):
        size = data.index(_END)
        text = data[:size].replace(_ZERO, b"\0")
        return text.decode() if kind == _STR else text, size + len(_END)
    if kind in (_INT, _FLOAT):
        sign, data = (1, data) if data[0] & _HIGH_BIT else (-1, _flipped(data[:_HIGH_BIT]))
        if kind == _FLOAT:
            return sign * abs(struct.unpack_from(">d", data)[0]), 8
        size = 1 + data[0] - _HIGH_BIT
        return sign * int.from_bytes(data[1:size], "big"), size
    if kind == _UUID:
        return UUID(bytes=data[:16]), 16
    if kind == _TIME:
        return EPOCH + (int.from_bytes(data[:8], "big") - 2**63) * _MICROSECOND, 8
    if kind == _TUPLE:
        parts, rest = [], data
        while rest[0] != _TUPLE_END[0]:
            part, rest = split_first(rest)
            parts.append(part)
        return tuple(parts), len(data) - len(rest) + len(_TUPLE_END)
    return (bool(data[0]), 1) if kind == _BOOL else (None, 0)
