"""The house rule on TINYKV_PRODUCT, the switch for the folders named product/.

Hand-outs lack these folders, so other code must compile without them. The rule finds such mistakes
without a second build.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from pathlib import Path

from tinykv import cpp_text
from tinykv.files import is_of_product
from .names import targets_in
from .source import Source

MACRO = "TINYKV_PRODUCT"
KEYWORD = "WITH_PRODUCT"  # It gives the macro to a target of CMake.

CONDITIONAL = re.compile(r"\s*#\s*(?P<word>if|ifdef|ifndef|elif|else|endif)\b\s*(?P<name>\w*)")
GENERATED = re.compile(r"proto/(?P<package>\w+)(?:\.grpc)?\.pb\.h")


def switched_product(root: Path, sources: Iterable[Source]) -> Iterator[str]:
    """Reports uses of the product without the macro, and tests of the macro that cannot work."""
    for source in sources:
        if not is_of_product(str(source.path)):
            yield from unguarded_includes(root, source)
        if MACRO in source.text and (match := re.search(rf"\b{MACRO}\b", source.code)):
            place = f"{source.path}:{cpp_text.line_of(source.code, match.start())}"
            if source.path.suffix == ".h":
                yield f"{place}: a header tests {MACRO}, which only some targets get; use a .cc"
            elif not gets_macro(root, source):
                yield f"{place}: tests {MACRO}; add {KEYWORD} to each target of this file"


def unguarded_includes(root: Path, source: Source) -> Iterator[str]:
    """Reports the includes of the product that a build without the macro would read."""
    for line, included in cpp_text.includes(source.text):
        generated = GENERATED.fullmatch(included)
        is_message = generated and (root / f"database/proto/{generated['package']}.proto").exists()
        if (is_message or is_of_product(included)) and not is_guarded(source, line):
            yield (
                f"{source.path}:{line}: includes {included}, which hand-outs lack; "
                f"put it under #ifdef {MACRO}"
            )


def is_guarded(source: Source, line: int) -> bool:
    """Returns whether a line is compiled only with the macro."""
    conditions: list[tuple[str, str]] = []  # Each open one, such as ("ifdef", MACRO).
    for match in filter(None, map(CONDITIONAL.match, source.code.splitlines()[: line - 1])):
        if match["word"].startswith("if"):
            conditions.append((match["word"], match["name"]))
        elif conditions:
            word, name = conditions.pop()
            if match["word"] != "endif":
                # All later branches of an #ifndef have the macro, and those of an #ifdef lack it.
                conditions.append(("defined" if word in ("ifndef", "defined") else "else", name))
    return ("ifdef", MACRO) in conditions or ("defined", MACRO) in conditions


def gets_macro(root: Path, source: Source) -> bool:
    """Returns whether all targets that name a source have the keyword."""
    return all(
        KEYWORD in words
        for folder in source.path.parents
        for _, words in targets_in(root / folder / "CMakeLists.txt")
        if str(source.path.relative_to(folder)) in words
    )
