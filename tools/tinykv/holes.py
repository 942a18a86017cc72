"""Finds the holes of the course: function bodies of the reference solution that students write.

    // >>> SOLUTION 1-raw-get: ask a reader, and tell an absent key from an empty value
    ...the whole body of one function...
    // <<< SOLUTION

These two comments are the marks of the hole. In the hand-out, the body becomes

    // HOLE 1-raw-get: ask a reader, and tell an absent key from an empty value
    YourCodeHere("1-raw-get");

YourCodeHere() never returns, so the function compiles whatever its result type is.
"""

from __future__ import annotations

import re
from collections.abc import Container, Iterator
from dataclasses import dataclass

from . import cpp_text

LINES_MAX = 60

MARK = re.compile(r"//\s*(?:>>>|<<<)|//.*\bSOLUTION\b")
BEGIN = re.compile(r"(?P<indent> *)// >>> SOLUTION (?P<id>\S+): (?P<hint>\S.*)")
END = re.compile(r"(?P<indent> *)// <<< SOLUTION")
ID = re.compile(r"(?:[1-4][A-C]?|4[DE])-[a-z0-9]+(?:-[a-z0-9]+)*")

# A group can elect leaders while these holes are open (stage2-raftkv/raft/skipped_holes.h). Each
# has the result that its function then returns, if it has one.
SKIPPABLE = {
    "2A-propose": "",
    "2A-append-send": "",
    "2A-progress": "false",
    "2A-commit": "false",
    "2A-append": "",
    "2A-append-response": "",
    "2A-heartbeat-response": "",
}
SKIP_INCLUDE = '#include "stage2-raftkv/raft/skipped_holes.h"'


@dataclass(frozen=True)
class Hole:
    """A function body that students write.

    `first_line` and `last_line` are the lines of its `>>> SOLUTION` and `<<< SOLUTION` comments,
    counted from 1.
    """

    id: str
    hint: str
    indent: str
    first_line: int
    last_line: int

    @property
    def part(self) -> str:
        """The part of the course, such as 1 or 2b."""
        return part_of(self.id)


@dataclass(frozen=True)
class Malformed:
    """An invalid mark or hole, with the error message."""

    line: int
    message: str


def part_of(id_: str) -> str:
    """Returns the part to which the name of a hole belongs."""
    return id_.partition("-")[0].lower()


def find(text: str) -> tuple[list[Hole], list[Malformed]]:
    """Returns the valid holes of a file in order, and the errors."""
    if not MARK.search(text):
        return [], []  # Most files have no holes, and it takes long to find all functions.
    holes: list[Hole] = []
    wrong: list[Malformed] = []
    code = cpp_text.code_of(text).splitlines()
    functions = list(cpp_text.functions(text))
    for found in regions(text.splitlines()):
        if isinstance(found, Malformed):
            wrong.append(found)
            continue
        region = code[found.first_line : found.last_line - 1]
        is_body = any(fills(found, function, code) for function in functions)
        if why := complaint(found, region) or (None if is_body else "is not a whole function body"):
            wrong.append(Malformed(found.first_line, f"hole {found.id} {why}"))
        else:
            holes.append(found)
    return holes, wrong


def regions(lines: list[str]) -> Iterator[Hole | Malformed]:
    """Returns a hole for each pair of marks, and an error for each mark without a partner."""
    opened: tuple[int, re.Match] | None = None
    for number, line in enumerate(lines, start=1):
        if not MARK.search(line):
            continue
        begin, end = BEGIN.fullmatch(line), END.fullmatch(line)
        if begin and opened:
            yield Malformed(number, f"hole {begin['id']} begins inside hole {opened[1]['id']}")
        elif begin:
            opened = (number, begin)
        elif end and opened:
            first, mark = opened
            opened = None
            if mark["indent"] != end["indent"]:
                yield Malformed(number, f"hole {mark['id']} ends in a different column")
            else:
                yield Hole(mark["id"], mark["hint"], mark["indent"], first, number)
        elif end:
            yield Malformed(number, "this hole has no beginning")
        else:
            yield Malformed(
                number,
                "a mark must be '// >>> SOLUTION ID: HINT' or '// <<< SOLUTION' on its own line",
            )
    if opened:
        yield Malformed(opened[0], f"hole {opened[1]['id']} does not end")


def complaint(hole: Hole, code: list[str]) -> str | None:
    """Returns the error of a hole, or None. `code` is its text without comments and literals."""
    text = "\n".join(code).strip()
    if not ID.fullmatch(hole.id):
        return "needs a name like 2A-vote: the part, a dash, and words in lower case with dashes"
    if len(code) > LINES_MAX:
        return f"has {len(code)} lines; at most {LINES_MAX}"
    if not text:
        return "contains no code"
    if any(line.lstrip().startswith("#") for line in code):
        return "contains a preprocessor line"
    if not balanced(text) or text[-1] not in ";}":
        return "is not a sequence of whole statements"
    if any(line.strip() and not line.startswith(hole.indent) for line in code):
        return "has code to the left of its marks"
    return None


def fills(hole: Hole, function: cpp_text.Function, code: list[str]) -> bool:
    """Returns whether a function contains nothing but this hole."""
    if not function.first_line < hole.first_line < hole.last_line < function.last_line:
        return False
    before = "".join(code[function.first_line - 1 : hole.first_line - 1]).rstrip()
    after = "".join(code[hole.last_line : function.last_line]).strip()
    return before.endswith("{") and ";" not in before and after == "}"


def balanced(text: str) -> bool:
    """Returns whether the code closes exactly the brackets that it opens."""
    closing = {")": "(", "]": "[", "}": "{"}
    opened: list[str] = []
    for mark in re.findall(r"[()\[\]{}]", text):
        if mark not in closing:
            opened.append(mark)
        elif not opened or opened.pop() != closing[mark]:
            return False
    return not opened


def cut(text: str) -> str:
    """Returns the text with YourCodeHere() in each hole. REQUIRES: find() reports no errors."""
    lines = text.splitlines(keepends=True)
    for hole in reversed(find(text)[0]):
        condition = f'if (!SkipsHole("{hole.id}")) ' if hole.id in SKIPPABLE else ""
        stub = [f"// HOLE {hole.id}: {hole.hint}", f'{condition}YourCodeHere("{hole.id}");']
        if result := SKIPPABLE.get(hole.id):
            stub.append(f"return {result};")
        lines[hole.first_line - 1 : hole.last_line] = [f"{hole.indent}{line}\n" for line in stub]
    return "".join(lines)


def filled(text: str, only: Container[str] | None = None) -> str:
    """Returns the text without the marks of its holes, or of those with an id in `only`.

    REQUIRES: find() reports no errors.
    """
    chosen = [hole for hole in find(text)[0] if only is None or hole.id in only]
    marks = {line for hole in chosen for line in (hole.first_line, hole.last_line)}
    lines = enumerate(text.splitlines(keepends=True), start=1)
    return "".join(line for number, line in lines if number not in marks)


def switched(text: str) -> str:
    """Puts a SwitchedHole() before each solution. REQUIRES: find() reports no errors."""
    lines = text.splitlines(keepends=True)
    for hole in reversed(find(text)[0]):
        begin, end = hole.first_line - 1, hole.last_line
        solution = lines[begin + 1 : end - 1]
        switch = [f'SwitchedHole("{hole.id}");']
        if hole.id in SKIPPABLE:
            is_skipped = f'IsOpenHole("{hole.id}") && SkipsHole("{hole.id}")'
            switch.insert(0, f"if ({is_skipped}) return {SKIPPABLE[hole.id]};")
        lines[begin:end] = [*(f"{hole.indent}{line}\n" for line in switch), *solution]
    return "".join(lines)
