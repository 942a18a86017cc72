"""The house rule on names in unnamed namespaces.

A unity build compiles the files of one or more targets together. If local functions of two files
have the same name, they silently become overloads, so a call may choose the wrong one.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from pathlib import Path

from tinykv import cpp_text
from tinykv.workspace import Workspace

# A call such as tinykv_test(NAME SOURCES a_test.cc DEPENDS …). The second group begins with the sources.
TARGET = re.compile(
    r"\b(?:tinykv_(?:library|program|server|test)|lsm_layer)\(([\w-]*)[^)]*?\bSOURCES\s([^)]*)"
)
BATCHES = "common/cmake/batches.cmake"
LARGE_BATCH = re.compile(r"^ *tinykv_large_batch\((\w+)([^)]*)\)", re.MULTILINE)

# Each file with this ending has its own named namespace, so its local names cannot clash.
TASK = "_task.cc"

# These match only outside of classes, because clang-format indents the members of a class.
CONSTANT = re.compile(r"^(?:static |inline )?const(?:expr)?\b[^=;{}()]*?\b(k[A-Z]\w*)", re.MULTILINE)
STATIC_FUNCTION = re.compile(r"^static\b[^=;{}()]*?\b(\w+)\(", re.MULTILINE)


def separate_names(root: Path, sources: Iterable) -> Iterator[str]:
    """Reports local functions and constants that have the same name in two files of a batch.

    In a hand-out, CMake compiles each file of the students alone.
    """
    if Workspace(root).is_handout:
        return
    by_path = {str(source.path): source for source in sources}
    batch_of = {name: batch for batch, names in large_batches(root).items() for name in names}
    batches: dict[str, list] = {}
    for folder in sorted({parent for source in by_path.values() for parent in source.path.parents}):
        for target, words in targets_in(root / folder / "CMakeLists.txt"):
            names = [word for word in words if word.endswith(".cc")]
            paths = [str(folder / name) for name in names if not name.endswith(TASK)]
            batch = batches.setdefault(batch_of.get(target, target), [])
            batch += [by_path[path] for path in paths if path in by_path]
    for batch in batches.values():
        yield from repeated(batch)


def large_batches(root: Path) -> dict[str, list[str]]:
    """Returns the targets of each batch that has several."""
    text = (root / BATCHES).read_text(encoding="utf-8") if (root / BATCHES).is_file() else ""
    return {batch: targets.split() for batch, targets in LARGE_BATCH.findall(text)}


def targets_in(cmake_file: Path) -> list[tuple[str, list[str]]]:
    """Returns the name of each target of a CMakeLists.txt, and its arguments after SOURCES."""
    if not cmake_file.is_file():
        return []
    text = re.sub(r"#[^\n]*", "", cmake_file.read_text(encoding="utf-8"))
    return [(name, arguments.split()) for name, arguments in TARGET.findall(text)]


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
