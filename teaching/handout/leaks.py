"""Finds what a hand-out must not contain: parts of solutions, and links to files that it lacks."""

from __future__ import annotations

import posixpath
import re
from collections import defaultdict
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import PurePosixPath

from tinykv import holes
from tinykv.cpp_text import line_of

# Shorter lines, such as "co_return response;", may occur anywhere, so they reveal no solution.
DISTINCTIVE_LENGTH = 30

# Files in this folder are not searched for MARKS, because ./tinykv and its tests contain such text.
SPEAKS_OF_MARKS = "tools/"

MARKS = re.compile(r"^[ \t]*//.*(?:>>>|<<<) *SOLUTION\b", re.MULTILINE)
LINK = re.compile(r"\]\((?!\w+:)(?P<path>[^)#\s]+)(?:#[^)\s]*)?\)")


@dataclass(frozen=True)
class Solution:
    """The lines between the marks of a hole."""

    hole: str
    lines: Sequence[str]
    lines_min: int = 2  # A C++ file reveals the solution if it has this many of its long lines.

    def distinctive(self) -> dict[str, re.Pattern]:
        """Returns the long lines as patterns that also match if the line breaks differ."""
        found = {" ".join(line.split()) for line in self.lines}
        return {
            line: re.compile(r"\s+".join(map(re.escape, line.split(" "))))
            for line in sorted(found)
            if len(line) >= DISTINCTIVE_LENGTH
        }


def is_code(name: str) -> bool:
    """Returns whether a file is C++."""
    return name.endswith((".h", ".cc"))


def marks(texts: Mapping[str, str]) -> Iterator[str]:
    """Reports marks of holes that were not cut out."""
    for name, text in texts.items():
        if is_code(name):
            found, wrong = holes.find(text)
            lines = [hole.first_line for hole in found] + [one.line for one in wrong]
        elif not name.startswith(SPEAKS_OF_MARKS):
            lines = [line_of(text, match.end()) for match in MARKS.finditer(text)]
        else:
            lines = []
        yield from (f"{name}:{line}: the mark of a solution" for line in lines)


def solutions(texts: Mapping[str, str], all_solutions: Sequence[Solution]) -> Iterator[str]:
    """Reports places that reveal a solution.

    A single line may be an idiom that given code uses too. In C++, a finding therefore needs two
    different lines of a hole in one file, or the only line of the hole. Other files quote code on
    purpose. There, one line is enough, unless given code contains it.
    """
    flat = {name: " ".join(text.split()) for name, text in texts.items()}
    files_with: dict[str, list[str]] = defaultdict(list)
    for name, text in flat.items():
        for word in set(text.split(" ")):
            files_with[word].append(name)

    def files_of(line: str) -> list[str]:
        # The first and the last word may be parts of longer ones.
        few = min((files_with[word] for word in line.split(" ")[1:-1]), key=len, default=flat)
        return [name for name in few if line in flat[name]]

    for solution in all_solutions:
        patterns = solution.distinctive()
        suspects = sorted({name for line in patterns for name in files_of(line)})
        places = {name: occurrences(patterns, texts[name]) for name in suspects}
        given = {line for name, found in places.items() if is_code(name) for line in found}
        for name, found in places.items():
            if is_code(name) and len(found) < min(solution.lines_min, len(patterns)):
                continue
            for line, match in found.items():
                if is_code(name) or line not in given:
                    where = f"{name}:{line_of(texts[name], match.start())}"
                    yield f"{where}: a line of the solution of {solution.hole}: {line}"


def occurrences(patterns: Mapping[str, re.Pattern], text: str) -> dict[str, re.Match]:
    """Returns the first place of each of these lines in a text."""
    return {line: match for line, pattern in patterns.items() if (match := pattern.search(text))}


def dead_links(texts: Mapping[str, str], reference: Collection[str]) -> Iterator[str]:
    """Reports links in Markdown to files that only the reference has."""
    left_out = with_folders(reference) - with_folders(texts)
    for name, text in texts.items():
        if not name.endswith(".md"):
            continue
        for match in LINK.finditer(text):
            to = posixpath.normpath(posixpath.join(posixpath.dirname(name), match["path"]))
            if to in left_out:
                yield f"{name}:{line_of(text, match.start())}: links to {to}, which the hand-out lacks"


def with_folders(names: Collection[str]) -> set[str]:
    """Returns the files and their folders."""
    paths = map(PurePosixPath, names)
    return {str(place) for path in paths for place in (path, *path.parents)}
