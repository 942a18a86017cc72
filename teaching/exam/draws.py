"""Draws random scenarios until one makes a good question."""

from collections.abc import Callable, Mapping
from typing import Any

from tinykv.console import Failure

ATTEMPTS_MAX = 5000


def first[T](attempt: Callable[[], T | None]) -> T:
    """Repeats `attempt` until it returns something. Errors: Failure.

    One verdict is often much rarer than the other. So a caller draws the verdict beforehand, and
    lets its attempts look for a scenario that has it.
    """
    for _ in range(ATTEMPTS_MAX):
        if (found := attempt()) is not None:
            return found
    raise Failure(f"none of {ATTEMPTS_MAX} random scenarios suits a question; try another seed")


def resembles(one: Mapping[str, Any], other: Mapping[str, Any]) -> bool:
    """Returns whether a table has the same verdicts in two scenarios, or the opposite in all rows.

    A scenario's "shapes" lists the verdicts of each of its tables. Tables with few possible shapes
    are not listed, because a student who could exclude two of these would know too much.
    """
    pairs = zip(one.get("shapes", []), other.get("shapes", []), strict=True)
    return any(shape in (known, [not verdict for verdict in known]) for shape, known in pairs)
