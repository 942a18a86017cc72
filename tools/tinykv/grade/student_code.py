"""Finds the functions that a student writes in one part, in the sources and in a grader program."""

import json
import os
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from pathlib import Path, PurePosixPath

from .. import cpp_text, holes
from ..files import files_of_student
from ..process import stdout_or_nothing
from ..text import read_text
from ..workspace import STUBS, Workspace
from . import points
from .result import Function

# A hand-out has this line at the beginning of each file that students edit.
OWNER = re.compile(r"^// YOURS, part (\w+)", re.MULTILINE)
# At the open level, these files also have the code of a later part.
LATER_PARTS = {"stage4-txn/txn/commands.cc": "4c"}
# The graders call functions with such a body all the time, to look at the student's objects.
ACCESSOR = re.compile(r"\s*return\s+[\w.>*-]+(?:\(\))?\s*;\s*}")
# The head of a const member function ends like this.
CONST = re.compile(r"\)\s*const\b[\w\s&]*\{\Z")


def functions_of(workspace: Workspace, part: str) -> list[Function]:
    """Returns the functions of a part's holes, and those in the files of its open exercises.

    A helper in the file of a hole is left out, because the hole's function stands for it.
    """
    if not workspace.is_handout:
        texts = points.sources(workspace)
        return [one for name in texts for one in marked(name, texts[name], part)]
    files = {name: workspace.root / name for name in files_of_student(workspace)}
    files = {name: file for name, file in files.items() if file.is_file()}
    texts = {name: read_text(file, "replace") for name, file in files.items()}
    stubs = stubs_of(workspace)
    found = []
    for name, text in texts.items():
        there = {function: hole for (file, function), hole in stubs.items() if file == name}
        if there:
            found += [
                function_of(name, text, one, there[one.name])
                for one in cpp_text.functions(text)
                if holes.part_of(there.get(one.name, "")) == part
            ]
        elif part in parts_of(name, texts) or part == LATER_PARTS.get(name):
            found += without_accessors(name, text)
    return found


def function_of(name: str, text: str, one: cpp_text.Function, hole: str | None) -> Function:
    """Describes a function. A const one is routine, because the graders use it to see the state."""
    is_const = CONST.search(text, 0, one.body) is not None
    return Function(one.name, name, one.first_line, one.last_line, hole, is_routine=is_const)


def marked(name: str, text: str, part: str) -> Iterator[Function]:
    """Yields the functions of a file of the reference that have a hole of this part."""
    if f"SOLUTION {part.upper()}-" not in text:
        return
    lines = text.split("\n")
    for one in cpp_text.functions(text):
        mark = points.MARK.search("\n".join(lines[one.first_line - 1 : one.last_line]))
        if mark and mark[1] and holes.part_of(mark[1]) == part:
            yield function_of(name, text, one, mark[1])


def stubs_of(workspace: Workspace) -> dict[tuple[str, str], str]:
    """Returns the holes of a hand-out, by the file and the name of their function."""
    try:
        stubs = json.loads((workspace.root / STUBS).read_text(encoding="utf-8"))
        return {(one["file"], one["head"].partition("(")[0]): id_ for id_, one in stubs.items()}
    except (OSError, ValueError, TypeError, KeyError, AttributeError):
        return {}  # All functions of the student's files count then.


def parts_of(name: str, texts: Mapping[str, str]) -> set[str]:
    """Returns the parts to which a file may belong. One without a mark follows its neighbours."""
    if owner := OWNER.search(texts[name]):
        return {owner[1]}
    folder = PurePosixPath(name.partition("/own/")[0] if "/own/" in name else os.path.dirname(name))
    near = (OWNER.search(texts[one]) for one in texts if PurePosixPath(one).parent == folder)
    return {match[1] for match in near if match}


def without_accessors(name: str, text: str) -> list[Function]:
    """Returns the functions of a file, except those that only return a member."""
    code = cpp_text.code_of(text)
    return [
        function_of(name, text, one, None)
        for one in cpp_text.functions(text)
        if not ACCESSOR.match(code, one.body)
    ]


def addresses_of(functions: Sequence[Function], program: Path) -> list[list[int]]:
    """Returns for each function where the code of its lines begins, in all its inlined copies.

    The lists are empty if readelf is missing or cannot read the program.
    """
    command = ["readelf", "--wide", "--debug-dump=decodedline", str(program)]
    return addresses_in(stdout_or_nothing(command), functions)


def addresses_in(table: str, functions: Sequence[Function]) -> list[list[int]]:
    """Works like addresses_of(), with the output of readelf."""
    numbers = {
        (one.file, line): number
        for number, one in enumerate(functions)
        for line in range(one.line, one.last_line + 1)
    }
    rows = rows_of(table, {one.file for one in functions})
    # Several rows may have one address. The last of them describes the instruction.
    owners = {at: numbers[file, line] for file, line, at in rows if (file, line) in numbers}
    found: list[list[int]] = [[] for _ in functions]
    for address, number in owners.items():
        found[number].append(address)
    return found


def rows_of(table: str, files: Iterable[str]) -> Iterator[tuple[str, int, int]]:
    """Yields the file, the line and the address of each row of readelf that is about `files`.

    A row has only the last part of a path. The whole path is in an earlier heading.
    """
    files = sorted(files)
    names = tuple({PurePosixPath(file).name for file in files})
    current: dict[str, str | None] = {}
    is_discarded = False  # The linker moves unused copies of a function to the address 0.
    for row in table.split("\n"):
        if row.endswith((":", ":[++]")):
            path = row.removesuffix("[++]").removesuffix(":").removeprefix("CU: ")
            if path.endswith(names):
                same = (file for file in files if f"/{path}".endswith(f"/{file}"))
                current[PurePosixPath(path).name] = next(same, None)
        elif is_discarded or (" 0 " in row and row.split()[2:3] == ["0"]):
            is_discarded = " - " not in row  # A dash in place of the line ends a sequence.
        elif row.startswith(names):
            name, line, address, *_ = [*row.split(), "", ""]
            if (file := current.get(name)) and line.isdigit() and address.startswith("0x"):
                yield file, int(line), int(address, 16)
