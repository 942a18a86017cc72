"""Puts many bugs into one program, each behind a switch of switch.h.

./tinykv checkoff and ./tinykv mutants use this, so that they need one build for all their bugs.
"""

from collections.abc import Collection
from dataclasses import dataclass

HEADER = "tools/tinykv/switch.h"
INCLUDE = f'#include "{HEADER}"\n'
CALL = "::tinykv::mutant::"


@dataclass(frozen=True)
class Switch:
    """Bug `number` replaces the `right` body of a function, which begins at `place` of its file."""

    number: int
    place: int
    right: str
    wrong: str


def switched(text: str, switches: Collection[Switch], marker: str = "") -> str:
    """Returns a file in which a function has a branch for each of its bugs.

    `marker` precedes each branch. Its {} becomes the number of the bug, or "none".
    """
    for place, right in sorted({(one.place, one.right) for one in switches}, reverse=True):
        there = {one.number: one.wrong for one in switches if one.place == place}
        # The right body comes first. If it cannot be repeated, the compiler blames the copies.
        cases = [("none", " && ".join(f"!{CALL}IsOn({number})" for number in there), right)]
        cases += [(str(n), f"{CALL}IsOn({n})", wrong) for n, wrong in there.items()]
        chain = [f"{marker.format(n)}if ({when}) {{{code}}} else " for n, when, code in cases]
        chain.append(f"{marker.format('none')}std::abort();")
        text = "".join([text[:place], *chain, text[place + len(right) :]])
    return INCLUDE + text if switches else text


def turning_on(*numbers: int) -> str:
    """Returns the environment variable that turns bugs on. With -1, all bugs are off."""
    return f"TINYKV_MUTANT={' '.join(map(str, numbers))}"
