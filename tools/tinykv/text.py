"""Turns the bytes of a user's file into text. It is UTF-8, unless a byte order mark says otherwise.

The compiler accepts any bytes in a comment. So code that only searches a C++ file passes
errors="replace", and all other callers refuse bad bytes.
"""

import codecs
import io
from pathlib import Path

from .console import Failure
from .workspace import shown

# The first mark that fits counts, because that of UTF-32 begins like that of UTF-16.
MARKS = {
    codecs.BOM_UTF8: "utf-8-sig",
    codecs.BOM_UTF32_LE: "utf-32",
    codecs.BOM_UTF32_BE: "utf-32",
    codecs.BOM_UTF16_LE: "utf-16",
    codecs.BOM_UTF16_BE: "utf-16",
}


def encoding_of(content: bytes) -> str:
    """Returns the name of the codec that reads and writes a file with this beginning."""
    return next((name for mark, name in MARKS.items() if content.startswith(mark)), "utf-8")


def decoded(content: bytes, name: str, errors: str = "strict", newline: str | None = None) -> str:
    """Returns the text of the file `name`. `errors` and `newline` are as for open().

    Errors: Failure that names the line.
    """
    try:
        text = io.TextIOWrapper(io.BytesIO(content), encoding_of(content), errors, newline).read()
    except UnicodeDecodeError as error:
        line = error.object[: error.start].count(b"\n") + 1
        cause = f"line {line} is not in {error.encoding.upper()}"
        raise Failure(f"{name}: {cause}; save the file as UTF-8") from None
    if errors == "strict" and "\0" in text:  # UTF-16 without a mark may be valid UTF-8.
        raise Failure(f"{name} has zero bytes, so it is no text; save the file as UTF-8")
    return text


def read_text(file: Path, errors: str = "strict") -> str:
    """Returns the text of a file, with plain line ends. Errors: Failure; OSError."""
    return decoded(file.read_bytes(), shown(file), errors)


def for_compiler(content: bytes, name: str, errors: str = "strict") -> bytes:
    """Converts UTF-16 and UTF-32, which neither the compiler nor git can read. Errors: Failure."""
    is_narrow = encoding_of(content).startswith("utf-8")
    return content if is_narrow else decoded(content, name, errors).encode()
