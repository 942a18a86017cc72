"""Computes keys and values from the seed and their index, so that nothing has to store them."""

import base64
import bisect
import random
from dataclasses import dataclass
from enum import Enum

from tinykv.soak.verdicts import MIB

# One change stream reads all keys that begin with DATA. Ranges are destroyed only below SCRATCH.
DATA = b"data/"
SCRATCH = b"scratch/"

TRANSACTION_KEYS = 100_000
# A load of these sends tens of thousands of keys in one request, also in a small run.
TINY_BATCH_KEYS = 100_000
# `load` sorts a file in parts of 64 MiB, so a full batch has two of them.
BATCH_BYTES_MAX = 80 * MIB
# A small run has smaller batches, so that faults can occur between them.
BATCHES_MIN = 16

# Values are parts of a random text in base64, so no compression saves more than a quarter.
TEXT_BYTES = 8 * MIB
INCOMPRESSIBLE_SHARE = 6 / 8

# A long key has this many equal bytes before its number, and as many random ones after it.
PADDING_BYTES = 2000
DIGITS = 10
WORD = 1 << 64
GOLDEN_RATIO = 0x9E3779B97F4A7C15  # Its multiples are spread evenly below WORD.

ESCAPES = {byte: f"\\x{byte:02x}" for byte in range(256) if not 0x20 <= byte < 0x7F}
ESCAPES[ord("\\")] = "\\\\"


def escape(key: bytes) -> str:
    """Returns a key as tinykv-ctl reads and prints it."""
    return key.decode("latin-1").translate(ESCAPES)


def unescape(text: str) -> bytes:
    """Returns the key that tinykv-ctl has printed."""
    return text.encode("ascii").decode("unicode_escape").encode("latin-1")


def end_of(prefix: bytes) -> bytes:
    """Returns the first key after all keys with a prefix. REQUIRES: it ends with a slash."""
    return prefix[:-1] + b"0"


class Keys(Enum):
    """The form of keys."""

    ASCENDING = "consecutive decimal numbers"
    RANDOM = "eight bytes of any value, written in random order"
    LONG = "a number in the middle of almost 4 KiB"


@dataclass(frozen=True, eq=False)
class Shape:
    """A set of similar pairs. Its keys have the same order as their indexes."""

    name: str
    prefix: bytes
    keys: Keys
    count: int
    value_bytes: int
    batch_count: int
    text: bytes
    salt: int
    is_raw: bool = False

    def key(self, index: int) -> bytes:
        """Returns the key with this index."""
        if self.keys is Keys.ASCENDING:
            return b"%s%0*d" % (self.prefix, DIGITS, index)
        if self.keys is Keys.RANDOM:
            gap = WORD // self.count
            return self.prefix + (index * gap + self._draw(index, 0, gap)).to_bytes(8, "big")
        tail = self._part(index, 0, PADDING_BYTES)
        return b"%s%s%0*d%s" % (self.prefix, b"-" * PADDING_BYTES, DIGITS, index, tail)

    def value(self, index: int, version: int) -> bytes:
        """Returns a value of the key with this index. Versions begin at 1."""
        return self._part(index, version, self.value_bytes)

    def index_of(self, key: bytes) -> int | None:
        """Returns the index of a key, or None if the shape lacks it."""
        rest = key[len(self.prefix) :]
        if self.keys is Keys.RANDOM:
            index = int.from_bytes(rest, "big") // (WORD // self.count)
        else:
            digits = rest.lstrip(b"-")[:DIGITS]
            index = int(digits) if digits.isdigit() else self.count
        return index if index < self.count and self.key(index) == key else None

    def between(self, start: bytes, end: bytes) -> range:
        """Returns the indexes of the keys from `start` to before `end`, which may be empty."""
        indexes = range(self.count)
        stop = bisect.bisect_left(indexes, end, key=self.key) if end else self.count
        return range(bisect.bisect_left(indexes, start, key=self.key), stop)

    def batch(self, number: int) -> range:
        """Returns the indexes that are written together. Random keys cover the whole range."""
        if self.keys is Keys.RANDOM:
            return range(number, self.count, self.batch_count)
        size = self.count // self.batch_count
        return range(number * size, (number + 1) * size)

    def batch_of(self, index: int) -> int:
        """Returns the number of the batch that has an index."""
        if self.keys is Keys.RANDOM:
            return index % self.batch_count
        return index // (self.count // self.batch_count)

    @property
    def pair_bytes(self) -> int:
        """The size of a key and its value."""
        return len(self.key(0)) + self.value_bytes

    @property
    def stored_bytes_min(self) -> float:
        """The least disk space that a pair needs."""
        tail_bytes = PADDING_BYTES if self.keys is Keys.LONG else 0
        return (self.value_bytes + tail_bytes) * INCOMPRESSIBLE_SHARE

    def _draw(self, index: int, version: int, limit: int) -> int:
        return (self.salt + version * self.count + index) * GOLDEN_RATIO % WORD * limit // WORD

    def _part(self, index: int, version: int, size: int) -> bytes:
        begin = self._draw(index, version, len(self.text) - size)
        return self.text[begin : begin + size]


def make_shapes(seed: int, data_bytes: int) -> dict[str, Shape]:
    """Returns all shapes by name. At least `data_bytes` of them are never deleted."""
    source = random.Random(f"shapes {seed}")
    text = base64.b64encode(source.randbytes(int(TEXT_BYTES * INCOMPRESSIBLE_SHARE)))
    batch_bytes = min(BATCH_BYTES_MAX, data_bytes // BATCHES_MIN)
    shapes = {}

    def add(name: str, keys: Keys, value_bytes: int, total_bytes: float, batches: int = 0) -> None:
        prefix = SCRATCH if name in ("scratch", "raw") else DATA + name.encode() + b"/"
        pair_bytes = value_bytes + (2 * PADDING_BYTES if keys is Keys.LONG else 0)
        batches = batches or int(total_bytes // batch_bytes) + 1
        count = -int(-total_bytes // (pair_bytes * batches)) * batches
        salt = source.randrange(WORD)
        is_raw = name == "raw"
        shapes[name] = Shape(name, prefix, keys, count, value_bytes, batches, text, salt, is_raw)

    add("ascending", Keys.ASCENDING, 8192, 0.30 * data_bytes)
    add("random", Keys.RANDOM, 4096, 0.20 * data_bytes)
    add("long", Keys.LONG, 4096, 0.10 * data_bytes)
    add("huge", Keys.ASCENDING, MIB, 0.35 * data_bytes)
    tiny_batches = 1 + data_bytes // (1024 * MIB)
    add("tiny", Keys.RANDOM, 1, tiny_batches * TINY_BATCH_KEYS, tiny_batches)
    add("transaction", Keys.ASCENDING, 16, 16 * TRANSACTION_KEYS, batches=1)
    # These are overwritten and deleted: by loads and `delete --end`, or by small transactions.
    add("queue", Keys.ASCENDING, 1024, 0.01 * data_bytes, batches=2)
    add("churn", Keys.RANDOM, 200, 200 * 400, batches=8)
    # The first raw keys are equal to those of the scratch range, whose deletion must leave them.
    add("scratch", Keys.ASCENDING, 2048, 0.01 * data_bytes, batches=4)
    add("raw", Keys.ASCENDING, 2048, 0.05 * data_bytes, batches=4)
    return shapes
