"""Puts many planted bugs into one tree, each behind a switch, so that one build serves them all.

This works for a bug that changes only the bodies of functions in .cc files. Such a function gets
one branch for each of its bugs, and one with its right body.
"""

from __future__ import annotations

import re
import tempfile
from collections import defaultdict
from collections.abc import Mapping, Sequence
from pathlib import Path

from .. import cpp_text
from ..handout.tree import File, Tree, write_tree
from .generated import SWITCH, SWITCH_IN_TREE, including_switch
from .patches import Mutant, apply

SUSPENDS = re.compile(r"\bco_(?:await|return|yield)\b")


def with_bugs(
    reference: Mapping[str, File], mutants: Sequence[Mutant]
) -> tuple[Tree, dict[Mutant, int]]:
    """Returns the files that must change, and the bugs that they hold, each with its number."""
    numbers: dict[Mutant, int] = {}
    branches: dict[str, dict[int, str]] = defaultdict(lambda: defaultdict(str))
    for number, mutant in enumerate(mutants):
        if bodies := wrong_bodies(reference, mutant):
            numbers[mutant] = number
            for (name, at), body in bodies.items():
                branches[name][at] += f"if (::tinykv::mutant::IsOn({number})) {{{body}}} else "
    tree = {SWITCH_IN_TREE: reference[SWITCH]} if SWITCH in reference else {}
    for name, there in branches.items():
        pieces = pieces_of(reference[name].content.decode())
        for at, wrong in there.items():
            pieces[at] = f"{wrong}{{{pieces[at]}}}"
        tree[name] = File(including_switch("".join(pieces)).encode(), reference[name].mode)
    return tree, numbers


def wrong_bodies(reference: Mapping[str, File], mutant: Mutant) -> dict[tuple[str, int], str]:
    """Returns the bodies that a bug changes, by file and piece. Empty if it changes more."""
    names = mutant.files
    if mutant.is_right or not all(name.endswith(".cc") and name in reference for name in names):
        return {}
    found = {}
    with tempfile.TemporaryDirectory(prefix="tinykv-bug-") as folder:
        write_tree({name: reference[name] for name in names}, Path(folder))
        if apply(Path(folder), mutant.patch) or not all(Path(folder, n).exists() for n in names):
            return {}
        for name in names:
            right = pieces_of(reference[name].content.decode())
            wrong = pieces_of(Path(folder, name).read_text(encoding="utf-8"))
            if right[::2] != wrong[::2]:
                return {}
            for at in range(1, len(right), 2):
                # All branches of a function must be part of a coroutine, or none.
                if bool(SUSPENDS.search(right[at])) != bool(SUSPENDS.search(wrong[at])):
                    return {}
                if right[at] != wrong[at]:
                    found[name, at] = wrong[at]
    return found


def pieces_of(text: str) -> list[str]:
    """Splits a file. The pieces with odd numbers are the bodies of functions, without braces."""
    code = cpp_text.code_of(text).splitlines(keepends=True)
    cuts = [0]
    for function in cpp_text.functions(text):
        head = "".join(code[: function.last_line])
        if "constexpr" not in code[function.first_line - 1]:
            cuts += [function.body, head.rindex("}")]
    return [text[begin:end] for begin, end in zip(cuts, [*cuts[1:], len(text)], strict=True)]
