"""Reads C++ as text: blanks comments and literals, and finds functions by their braces.

This is a heuristic for code that clang-format has formatted. tests/test_cpp_text.py shows its
limits.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field, replace

# Matches comments and literals, which may contain braces and quotes. Numbers come first, because
# the quotes in 1'000'000 do not begin a literal.
LITERAL = re.compile(
    r"""
      \b\d[\w'.]*
    | (?:u8|[uUL])?R"(?P<mark>[^()\\\s]{0,16})\((?:.|\n)*?\)(?P=mark)"
    | //(?:\\\n|[^\n])*
    | /\*(?:.|\n)*?\*/
    | "(?:\\.|[^"\\\n])*"
    | '(?:\\.|[^'\\\n])+'
    """,
    re.VERBOSE,
)
DIRECTIVE = re.compile(r"^[ \t]*#(?:\\\n|[^\n])*", re.MULTILINE)
INCLUDE = re.compile(r'^[ \t]*#[ \t]*include[ \t]+"([^"]+)"', re.MULTILINE)

BRACES = re.compile(r"[{}();]")
ACCESS = re.compile(r"\b(?:public|private|protected)\s*:(?!:)")
TEMPLATE = re.compile(r"\btemplate\s*<")
TYPE = re.compile(r"(?:typedef\s+|static\s+|inline\s+)*(?:class|struct|union)\b")
AFTER_PARAMETERS = r"(?:const|noexcept|override|final|mutable|&|\s)*"
ENDS_LIKE_A_FUNCTION = re.compile(rf"\){AFTER_PARAMETERS}$")
INITIALIZER_LIST = re.compile(rf"\){AFTER_PARAMETERS}:(?!:)")
ENDS_LIKE_A_MEMBER = re.compile(r"(?:\w|>)\s*$")
ENDS_LIKE_A_QUALIFIER = re.compile(r"\b(?:const|noexcept|override|final|mutable|try)\s*$")
MACRO = re.compile(r"[A-Z][A-Z0-9_]+")
UNNAMED_NAMESPACE = re.compile(r"\s*namespace\s*\{")
NAME = re.compile(r"(operator\s*\S+?|[\w:~]+)\s*\(([^()]*)")


@dataclass(frozen=True)
class Function:
    """A function with a body.

    It begins at `first_line`, and its closing brace is in `last_line`. Lines are counted from 1.
    """

    name: str
    first_line: int
    last_line: int
    is_local: bool  # Whether it is in an unnamed namespace.
    body: int = field(default=0, compare=False)  # The position after its opening brace.

    @property
    def length(self) -> int:
        """The number of its lines."""
        return self.last_line - self.first_line + 1


@dataclass(frozen=True)
class Brace:
    """An open brace. Its head is the text between the last statement and the brace."""

    kind: str  # "scope" (namespace, class), "function", "part" (of a head) or "other".
    head_begin: int
    position: int = 0


def blank(match: re.Match) -> str:
    """Replaces a match by spaces, so that all positions stay the same."""
    return re.sub(r"[^\n]", " ", match[0])


def code_of(text: str) -> str:
    """Returns the text with blanks in place of comments and literals."""
    return LITERAL.sub(lambda m: m[0] if m[0][0].isdigit() else blank(m), text)


def comments(text: str) -> list[tuple[int, str]]:
    """Returns the blocks of // comments, each with its first line and without the slashes."""
    found = []
    for match in LITERAL.finditer(text):
        if match[0].startswith("//"):
            column = match.start() - text.rfind("\n", 0, match.start()) - 1
            found.append((line_of(text, match.start()), column, match[0]))
    return blocks(text, found)


def blocks(text: str, found: Iterable[tuple[int, int, str]]) -> list[tuple[int, str]]:
    """Joins comments on consecutive lines. `found` has the line, column and text of each.

    A comment after code begins a new block.
    """
    lines = text.split("\n")
    joined: list[tuple[int, str]] = []
    last = (-1, -1)
    for line, column, comment in found:
        words = comment.lstrip("/#").strip()
        if last == (line - 1, column) and not lines[line - 1][:column].strip():
            first_line, before = joined.pop()
            joined.append((first_line, f"{before} {words}"))
        else:
            joined.append((line, words))
        last = (line, column)
    return joined


def includes(text: str) -> list[tuple[int, str]]:
    """Returns the quoted includes with their lines."""
    return [(line_of(text, match.start()), match[1]) for match in INCLUDE.finditer(text)]


def line_of(text: str, position: int) -> int:
    """Returns the line of a character, counted from 1."""
    return text.count("\n", 0, position) + 1


def functions(text: str) -> Iterator[Function]:
    """Returns all functions with bodies. A lambda is part of the function that contains it."""
    code = DIRECTIVE.sub(blank, code_of(text))
    open_braces: list[Brace] = []
    head_begin = 0
    parentheses = 0  # The number of open parentheses in the head.
    for match in BRACES.finditer(code):
        at, mark = match.start(), match[0]
        in_scope = not open_braces or open_braces[-1].kind == "scope"
        if mark == "{":
            kind = "other"
            if in_scope:
                kind = "part" if parentheses > 0 else kind_of(code[head_begin:at])
            open_braces.append(Brace(kind, head_begin, at))
            if kind == "scope":
                head_begin = at + 1
        elif mark == "}":
            closed = open_braces.pop() if open_braces else Brace("scope", 0)
            if closed.kind == "function":
                scope = code[open_braces[-1].head_begin : closed.head_begin] if open_braces else ""
                is_local = UNNAMED_NAMESPACE.match(scope) is not None
                function = function_at(code, closed.head_begin, at, is_local)
                yield replace(function, body=closed.position + 1)
            if closed.kind != "part":
                head_begin, parentheses = at + 1, 0
        elif in_scope and mark == ";" and parentheses == 0:
            head_begin = at + 1
        elif in_scope and mark in "()":
            parentheses = max(0, parentheses + (1 if mark == "(" else -1))


def kind_of(head: str) -> str:
    """Returns the kind of a brace from the text between the last statement and the brace."""
    head = without_templates(ACCESS.sub(" ", head)).strip()
    # code_of() has blanked the literal in `extern "C" {`, so only `extern` remains.
    if re.search(r"\bnamespace\b", head) or head == "extern":
        return "scope"
    if TYPE.match(head) and not ENDS_LIKE_A_FUNCTION.search(head):
        return "scope"
    if "(" not in head or head.endswith(("=", ",")):
        return "other"
    if INITIALIZER_LIST.search(head) and ENDS_LIKE_A_MEMBER.search(head):
        if not ENDS_LIKE_A_QUALIFIER.search(head):
            return "part"  # For example, Foo() : a_(1), b_{2} {}.
    return "function"


def without_templates(head: str) -> str:
    """Returns the head without template<…>, because the `class` in it does not define a class."""
    while match := TEMPLATE.search(head):
        end, depth = match.end(), 1
        while end < len(head) and depth > 0:
            depth += {"<": 1, ">": -1}.get(head[end], 0)
            end += 1
        head = head[: match.start()] + head[end:]
    return head


def function_at(code: str, head_begin: int, end: int, is_local: bool) -> Function:
    """Returns the function whose head begins after `head_begin` and whose body ends at `end`."""
    head = code[head_begin : code.index("{", head_begin)]
    if access := list(ACCESS.finditer(head)):
        head_begin += access[-1].end()
        head = head[access[-1].end() :]
    head_begin += len(head) - len(head.lstrip())
    name = NAME.search(without_templates(head))
    return Function(name_of(name), line_of(code, head_begin), line_of(code, end), is_local)


def name_of(match: re.Match | None) -> str:
    """Returns the name of a function, such as TEST(Suite, Case) for a test."""
    if match is None:
        return "a function"
    if MACRO.fullmatch(match[1]):
        return f"{match[1]}({' '.join(match[2].split())})"
    return match[1]
