"""Joins sources into batches for clang-tidy, which spends most of its time on system headers.

A batch contains the text of its sources, and does not include them. Several checks and warnings
look only at the main file, and others treat an included file as a header.
"""

import bisect
import itertools
import re
import shlex
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from functools import cache
from pathlib import Path

from tinykv import cpp_text
from tinykv.text import read_text

# This bounds the memory of a run.
SOURCES_MAX = 16

# After an #undef, readability-duplicate-include forgets the includes that it has seen.
SEPARATOR = b"\n#undef TINYKV_NEXT_SOURCE\n"

# Matches the name that a formatted line declares outside of classes and functions.
DECLARATION = re.compile(
    r"^(?!namespace|using [\w:]+;|[A-Z_]+\()(?=\w)[^=({;\n]*?"
    r"(?<![:\w])(\w+)(?: final)?(?: [={:]|[({;\[])",
    re.MULTILINE,
)
USING = re.compile(r"^ *using [\w:]+::(\w+);", re.MULTILINE)


@dataclass(frozen=True)
class Source:
    """A file to analyse. `closure` has the file and the headers of the project that it includes."""

    path: Path
    flags: tuple[str, ...]
    closure: frozenset[Path]


def flags_of(command: str) -> tuple[str, ...]:
    """Returns a compile command of CMake without the compiler, the object and the source."""
    words = shlex.split(command)
    return tuple(words[1 : words.index("-o")])


def plan(sources: Sequence[Source]) -> list[list[Source]]:
    """Returns batches of sources that have equal flags and probably compile together."""

    @cache
    def declared(file: Path) -> set[str]:
        return set(DECLARATION.findall(code_of(file)))

    alone = [[source] for source in sources if may_have_unused_using(source.path)]
    # A batch has its sources, the names that only one of them knows, and all names.
    shared: list[tuple[list[Source], set[str], set[str]]] = []
    for source in (source for source in sources if [source] not in alone):
        public = set[str]().union(*map(declared, source.closure - {source.path}))
        private = declared(source.path) - public
        for batch, taken, known in shared:
            fits = len(batch) < SOURCES_MAX and batch[0].flags == source.flags
            if fits and private.isdisjoint(known) and public.isdisjoint(taken):
                batch.append(source)
                taken |= private
                known |= private | public
                break
        else:
            shared.append(([source], private, private | public))
    return sorted([*alone, *(batch for batch, _, _ in shared)], key=len, reverse=True)


def code_of(file: Path) -> str:
    """Returns the text of a file without comments and literals."""
    return cpp_text.code_of(read_text(file, "replace"))


def may_have_unused_using(file: Path) -> bool:
    """Returns whether a using-declaration looks unused. In a batch, a later source could use it."""
    code = code_of(file)
    rest = USING.sub("", code)
    return not all(re.search(rf"(?<![:.\w])(?<!->){name}\b", rest) for name in USING.findall(code))


def split(batch: Sequence[Source], suspects: Sequence[Source]) -> list[list[Source]]:
    """Returns two smaller batches. If possible, one has exactly the `suspects`."""
    first = list(suspects if 0 < len(suspects) < len(batch) else batch[: len(batch) // 2])
    return [first, [source for source in batch if source not in first]]


def write(texts: Mapping[Path, bytes], file: Path) -> None:
    """Writes the texts of some sources into one file."""
    file.write_bytes(b"".join(text + SEPARATOR for text in texts.values()))


def located(output: str, texts: Mapping[Path, bytes], file: Path) -> str:
    """Replaces each line number of a file from write() by the source and its line number."""
    lengths = ((text + SEPARATOR).count(b"\n") for text in texts.values())
    before = [0, *itertools.accumulate(lengths)][:-1]
    paths = list(texts)

    def place(match: re.Match[str]) -> str:
        index = bisect.bisect_left(before, int(match[1])) - 1
        return f"{paths[index]}:{int(match[1]) - before[index]}"

    return re.sub(rf"{re.escape(str(file))}:(\d+)", place, output)
