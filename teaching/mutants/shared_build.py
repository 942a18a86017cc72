"""Puts many planted bugs into one tree, each behind a switch, so that one build serves them all.

This works for a bug that changes only the bodies of functions in .cc files. Such a function gets
one branch for each of its bugs, and one with its right body. A right variant is treated like a bug.
"""

import re
from collections import defaultdict
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from functools import lru_cache

from tinykv import cpp_text
from tinykv.bug_file import Reader
from tinykv.console import Failure
from tinykv.switches import Switch, switched

from ..handout.tree import File, Tree
from .patches import Mutant

SUSPENDS = re.compile(r"\bco_(?:await|return|yield)\b")


@dataclass(frozen=True)
class Shared:
    """The switch of a bug or a variant, and the functions that it changes, by file and piece."""

    number: int
    functions: frozenset[tuple[str, int]]


def with_bugs(
    reference: Mapping[str, File], mutants: Sequence[Mutant]
) -> tuple[Tree, dict[Mutant, Shared]]:
    """Returns the files that must change, and the bugs and variants that they hold."""

    def read(name: str) -> str | None:
        return reference[name].text if name in reference else None

    shared: dict[Mutant, Shared] = {}
    switches: dict[str, list[Switch]] = defaultdict(list)
    for number, mutant in enumerate(mutants):
        try:
            texts = {} if mutant.is_whole_solution else mutant.changed_texts(read)
        except Failure:
            continue  # Its own build reports that it does not apply.
        if len(texts) == len(mutant.files) and (bodies := wrong_bodies(read, texts)):
            shared[mutant] = Shared(number, frozenset(bodies))
            for (name, at), body in bodies.items():
                pieces = pieces_of(reference[name].content.decode())
                switches[name].append(Switch(number, len("".join(pieces[:at])), pieces[at], body))
    tree = {}
    for name, there in switches.items():
        text = switched(reference[name].content.decode(), there)
        tree[name] = File(text.encode(), reference[name].mode)
    return tree, shared


def wrong_bodies(read: Reader, texts: Mapping[str, str]) -> dict[tuple[str, int], str]:
    """Takes the files of a bug. Returns the bodies that it changes, by file and piece.

    The result is empty if the bug changes more than bodies.
    """
    found = {}
    for name, text in texts.items():
        if not name.endswith(".cc") or (original := read(name)) is None:
            return {}
        right, wrong = pieces_of(original), pieces_of(text)
        if right[::2] != wrong[::2]:
            return {}
        for at in range(1, len(right), 2):
            if right[at] != wrong[at]:
                # All branches of a function must be part of a coroutine, or none.
                if bool(SUSPENDS.search(right[at])) != bool(SUSPENDS.search(wrong[at])):
                    return {}
                found[name, at] = wrong[at]
    return found


@lru_cache  # Many bugs change the same file.
def pieces_of(text: str) -> Sequence[str]:
    """Splits a file. The pieces with odd numbers are the bodies of functions, without braces."""
    code = cpp_text.code_of(text).splitlines(keepends=True)
    cuts = [0]
    for function in cpp_text.functions(text):
        head = "".join(code[: function.last_line])
        if "constexpr" not in code[function.first_line - 1]:
            cuts += [function.body, head.rindex("}")]
    return [text[begin:end] for begin, end in zip(cuts, [*cuts[1:], len(text)], strict=True)]
