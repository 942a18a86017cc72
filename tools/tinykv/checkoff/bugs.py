"""Finds the small mistakes that a student could have made.

The mistakes are generated mutants. Each gets a whole copy of its function's body, so the code that
runs is exactly the code that a sheet shows.
"""

import contextlib
import hashlib
import re
import shutil
import subprocess
from collections.abc import Collection, Iterator
from dataclasses import dataclass
from functools import cached_property

from .. import cpp_text
from ..mutations import Body, Code, mutate
from . import fairness

FORMATTER = "clang-format-16"
STYLE = (
    "{BasedOnStyle: Google, ColumnLimit: 92, BreakStringLiterals: false, SortIncludes: Never, "
    "DerivePointerAlignment: false, PointerAlignment: Left}"
)

FUNCTION_LINES = range(7, 43)  # In a shorter function, one could guess the line.
EDIT_LINES_MAX = 3

# After this line, the compiler names the bug in its errors, and reports no warnings.
MARKER = '\n# 1 "planted-bug-{}" 3\n'
BLAMED = re.compile(r"\bplanted-bug-(\d+):\d+")


@dataclass(frozen=True)
class Bug:
    """A function of a formatted file. Its `body` begins at `place`, and may become `wrong`."""

    file: str
    function: str
    place: int
    head: str
    body: str
    wrong: str

    @cached_property
    def unfairness(self) -> list[str]:
        """The reasons why this bug is easier or harder than usual, whatever its failure is."""
        return fairness.of_code(f"{self.head}{self.body}}}", f"{self.head}{self.wrong}}}")

    def shown(self) -> tuple[str, str]:
        """Returns the right and the wrong function. Their format does not betray the change."""
        return formatted(f"{self.head}{self.body}}}\n"), formatted(f"{self.head}{self.wrong}}}\n")


def without_comments(code: str) -> str:
    """Returns code with a space in place of each comment."""
    return cpp_text.LITERAL.sub(lambda one: " " if one[0].startswith("/") else one[0], code)


def formatter() -> str | None:
    """Returns the installed formatter, if there is one. Any version will do for a sheet."""
    return shutil.which(FORMATTER) or shutil.which("clang-format")


def formatted(code: str) -> str:
    """Returns code in our format, without comments and empty lines. They could betray a change."""
    words = [formatter() or FORMATTER, f"--style={STYLE}"]
    plain = re.sub(r"\n\s*\n", "\n", without_comments(code).replace("\f", " "))
    done = subprocess.run(words, input=plain, capture_output=True, encoding="utf-8", check=True)
    return done.stdout.lstrip("\n")


def bodies_in(text: str) -> Iterator[tuple[cpp_text.Function, str]]:
    """Yields each function with its body, or none if the brackets of the text do not match."""
    with contextlib.suppress(IndexError, KeyError):
        closing = Code(text).closing
        for function in cpp_text.functions(text):
            yield function, text[function.body : closing[function.body - 1]]


def digest_of(body: str) -> str:
    """Returns a name for the body of a function that does not depend on its format."""
    return hashlib.sha256("".join(without_comments(body).split()).encode()).hexdigest()[:16]


def bugs_in(file: str, text: str, given: Collection[str]) -> Iterator[Bug]:
    """Yields the bugs of a formatted file. `given` has the digests of bodies that are left out."""
    lines = text.split("\n")
    for function, body in bodies_in(text):
        is_own = digest_of(body) not in given and not cpp_text.DIRECTIVE.search(body)
        if not is_own or function.length not in FUNCTION_LINES:
            continue
        head = text[sum(len(one) + 1 for one in lines[: function.first_line - 1]) : function.body]
        try:
            mutations = mutate(text, [Body("", function, is_hole=True)], 0)[1]
        except (IndexError, KeyError, StopIteration, ValueError, RecursionError):
            continue  # The rewriter does not understand all of C++. Other functions remain.
        for begin, end, new in dict.fromkeys(one.edit for one in mutations if one.edit):
            removed = text.count("\n", begin, end) + 1
            if removed <= EDIT_LINES_MAX and function.length - removed >= FUNCTION_LINES[0] - 1:
                wrong = text[function.body : begin] + new + body[end - function.body :]
                yield Bug(file, function.name, function.body, head, body, wrong)
