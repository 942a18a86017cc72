"""Connects a run() with the calls that its function makes beside its transaction.

A write of such a call stays if the attempt fails, and the next attempt would repeat it. So only one
attempt of a run() may make such writes. And the function may base its writes on whatever it has
read, so its other reads count as reads of its transaction.

A context variable names the attempts, so it also reaches the tasks that a function starts.
"""

from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass, field

from ._errors import Error, OutcomeUnknownError
from ._keys import Range


@dataclass(eq=False)
class Run:
    """One call of run()."""

    has_ended: bool = False
    attempts: list[Attempt] = field(default_factory=list)  # only those that have tried to write


@dataclass(eq=False)
class Attempt:
    """One call of the function. `reads` are those of its transaction, while these are checked."""

    run: Run
    reads: list[Range] | None
    writes: int = 0  # beside its transaction; they have taken effect, or still may


# The innermost attempt comes last.
ATTEMPTS: ContextVar[tuple[Attempt, ...]] = ContextVar("tinykv_attempts", default=())


def enter(attempt: Attempt) -> None:
    ATTEMPTS.set((*(one for one in ATTEMPTS.get() if not one.run.has_ended), attempt))


def leave(run: Run) -> None:
    """Undoes enter(). It may be called again, because an interrupt can skip a call."""
    ATTEMPTS.set(tuple(one for one in ATTEMPTS.get() if one.run is not run))


def note_reads(attempts: Iterable[Attempt], ranges: list[Range]) -> None:
    for attempt in attempts:
        if (reads := attempt.reads) is not None and not attempt.run.has_ended:
            reads += ranges


@contextmanager
def separate_write(attempts: tuple[Attempt, ...]) -> Iterator[None]:
    """Surrounds a write that the functions of `attempts` make beside their transactions."""
    if any(other.writes for one in attempts for other in one.run.attempts if other is not one):
        raise RuntimeError(
            "the function of run() has written beside its transaction before a conflict, with a"
            " nested run(), db.put() or the like, and this attempt would write again; that first"
            " write stays. Write through the function's own transaction instead"
        )
    for attempt in attempts:
        if attempt not in attempt.run.attempts:
            attempt.run.attempts.append(attempt)
        attempt.writes += 1
    try:
        yield
    except Error as error:
        for attempt in () if isinstance(error, OutcomeUnknownError) else attempts:
            attempt.writes -= 1
        raise
