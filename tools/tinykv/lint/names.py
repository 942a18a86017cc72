"""The house rule on names in unnamed namespaces.

A unity build compiles several files of a target together. If local functions of two files have the
same name, they silently become overloads, so a call may choose the wrong one.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from pathlib import Path

from .. import cpp_text
from ..workspace import Workspace

# A call such as tinykv_test(NAME SOURCES a_test.cc DEPENDS …). The group begins with the sources.
TARGET = re.compile(r"\b(?:tinykv_(?:library|program|server|test)|lsm_layer)\([^)]*?\bSOURCES\s([^)]*)")

# Each file with this ending has its own named namespace, so its local names cannot clash.
TASK = "_task.cc"

# These match only outside of classes, because clang-format indents the members of a class.
CONSTANT = re.compile(r"^(?:static |inline )?const(?:expr)?\b[^=;{}()]*?\b(k[A-Z]\w*)", re.MULTILINE)
STATIC_FUNCTION = re.compile(r"^static\b[^=;{}()]*?\b(\w+)\(", re.MULTILINE)


def separate_names(root: Path, sources: Iterable) -> Iterator[str]:
    """Reports local functions and constants that have the same name in two files of a target.

    In a hand-out, CMake compiles each file of the students alone.
    """
    if Workspace(root).is_handout:
        return
    by_path = {str(source.path): source for source in sources}
    for folder in sorted({parent for source in by_path.values() for parent in source.path.parents}):
        for words in arguments_of_targets(root / folder / "CMakeLists.txt"):
            names = [word for word in words if word.endswith(".cc")]
            paths = [str(folder / name) for name in names if not name.endswith(TASK)]
            yield from repeated([by_path[path] for path in paths if path in by_path])


def arguments_of_targets(cmake_file: Path) -> Iterator[list[str]]:
    """Returns the arguments after SOURCES for each target of a CMakeLists.txt."""
    if cmake_file.is_file():
        text = re.sub(r"#[^\n]*", "", cmake_file.read_text(encoding="utf-8"))
        for match in TARGET.finditer(text):
            yield match[1].split()


def repeated(sources: Iterable) -> Iterator[str]:
    """Reports the names that several of the files define."""
    places: dict[str, str] = {}
    for source in sources:
        for name, line in local_names(source).items():
            if name in places:
                yield (
                    f"{source.path}:{line}: {name} is also at {places[name]}, in the same target; "
                    "rename or share one of them"
                )
            places.setdefault(name, f"{source.path}:{line}")


def local_names(source) -> dict[str, int]:
    """Returns the functions and constants that only this file can use, with their first lines."""
    found = {
        function.name: function.first_line
        for function in reversed(list(cpp_text.functions(source.text)))
        if function.is_local and not function.name.startswith("operator")
    }
    for pattern in (CONSTANT, STATIC_FUNCTION):
        for match in pattern.finditer(source.code):
            found[match[1]] = cpp_text.line_of(source.code, match.start())
    return found
