"""Connects a run() with the calls that its function makes beside its transaction.

A write of such a call stays if the attempt fails, and the next attempt would repeat it. So only one
attempt of a run() may make such writes. And the function may base its writes on whatever it has
read, so its other reads count as reads of its transaction. The keys that it commits itself are left
out, because its transaction would always have a conflict there.

A context variable names the attempts, so it also reaches the tasks that a function starts.
"""

from bisect import bisect_left
from collections.abc import Iterable, Iterator
from concurrent.futures import Future
from contextlib import AbstractContextManager, contextmanager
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
    other_reads: list[Range] = field(default_factory=list)
    changed_keys: set[bytes] = field(default_factory=set)  # by `writes`, apart from raw ones
    in_pools: dict[Future[object], object] = field(default_factory=dict)  # calls and arguments

    def hand_over_reads(self) -> None:
        """Completes `reads`. Later calls of the function are not noted."""
        if self.reads is not None and self.other_reads:
            keys = sorted(self.changed_keys)
            self.reads += [part for one in self.other_reads for part in _without(one, keys)]
        self.reads = None


# The innermost attempt comes last.
ATTEMPTS: ContextVar[tuple[Attempt, ...]] = ContextVar("tinykv_attempts", default=())


def enter(attempt: Attempt) -> None:
    ATTEMPTS.set((*(one for one in ATTEMPTS.get() if not one.run.has_ended), attempt))


def leave(run: Run) -> None:
    """Undoes enter(). It may be called again, because an interrupt can skip a call."""
    ATTEMPTS.set(tuple(one for one in ATTEMPTS.get() if one.run is not run))


def note_reads(attempts: Iterable[Attempt], ranges: list[Range]) -> None:
    for attempt in attempts:
        if attempt.reads is not None and not attempt.run.has_ended:
            attempt.other_reads += ranges


def repeatable_writes() -> AbstractContextManager[object]:
    """Surrounds calls that each attempt may repeat. Only the keys that they change are noted."""
    checked = (one for one in ATTEMPTS.get() if one.reads is not None)
    return ATTEMPTS.set(tuple(Attempt(Run(), [], changed_keys=one.changed_keys) for one in checked))


@contextmanager
def separate_write(attempts: tuple[Attempt, ...], keys: Iterable[bytes] = ()) -> Iterator[None]:
    """Surrounds a write that the functions of `attempts` make beside their transactions.

    It changes `keys`, which a raw write lacks.
    """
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
    has_failed = False
    try:
        yield
    except Error as error:
        has_failed = not isinstance(error, OutcomeUnknownError)
        raise
    finally:
        for attempt in attempts:
            if has_failed:
                attempt.writes -= 1
            elif attempt.reads is not None:
                attempt.changed_keys.update(keys)


def _without(whole: Range, sorted_keys: list[bytes]) -> Iterator[Range]:
    """Returns the parts of a range that lie between the keys. Some may be empty."""
    start = whole.start
    end = bisect_left(sorted_keys, whole.end) if whole.end else len(sorted_keys)
    for key in sorted_keys[bisect_left(sorted_keys, start) : end]:
        yield Range(start, key)
        start = key + b"\0"
    yield Range(start, whole.end)
