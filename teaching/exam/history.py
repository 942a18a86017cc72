"""Draws the question about linearizability, and answers it by trying all orders."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from itertools import combinations, permutations
from random import Random

from .draws import first
from .pages import Values, either, spaced, table, tables

TIME_MAX = 30
NEVER = 99  # A put without an answer ends after all other requests.
Results = dict[str, int]  # The result of each get, by its name.


@dataclass(frozen=True)
class Request:
    """A put of `value`, or a get if that is None."""

    name: str
    start: int
    end: int
    value: int | None = None


def orders(requests: Sequence[Request], initial: int) -> Iterator[tuple[str, Results]]:
    """Yields each order that agrees with the times, and what the gets return in it."""
    for order in permutations(requests):
        if all(one.start < later.end for one, later in combinations(order, 2)):
            value, results = initial, {}
            for one in order:
                if one.value is None:
                    results[one.name] = value
                else:
                    value = one.value
            yield spaced(one.name for one in order), results


def drawn_requests(random: Random, values: Sequence[int]) -> list[Request] | None:
    """Returns the puts P, Q and R, and the gets G, H and A to D. No two times are equal."""
    free, spans = set(range(1, TIME_MAX)), []
    for lengths in [range(7, 17)] * 3 + [range(1, 4)] * 6:
        fitting = [(at, at + n) for at in sorted(free) for n in lengths if at + n in free]
        if not fitting:
            return None
        spans.append(random.choice(fitting))
        free -= set(spans[-1])
    if min(end for _, end in spans[5:]) < min(spans[:3])[0]:
        return None  # A get before all puts needs no thought.
    if random.random() < 0.7:
        spans[0] = (spans[0][0], NEVER)
    puts = zip("PQR", sorted(spans[:3]), values, strict=True)
    gets = zip("GHABCD", [*sorted(spans[3:5]), *spans[5:]], strict=True)
    return [Request(n, *span, v) for n, span, v in puts] + [Request(n, *span) for n, span in gets]


def pictured(requests: Sequence[Request], results: Mapping[str, int]) -> Values:
    """Returns a history as a table and as bars."""
    rows, bars = [], ["time".ljust(15) + "".join(f"{at:<10}" for at in range(0, TIME_MAX + 1, 5))]
    for one in requests:
        what = f"get x → {results[one.name]}" if one.value is None else f"put x = {one.value}"
        rows.append([f"{one.name}: {what}", one.start, "never" if one.end == NEVER else one.end])
        bar = "-- no answer" if one.end == NEVER else "-" * (2 * (one.end - one.start) - 1) + "|"
        bars.append(f"{one.name}: {what}".ljust(15 + 2 * one.start) + "|" + bar)
    return {
        "history": table(["request", "sent at", "answered at"], *rows),
        "bars": "\n".join(f"    {bar}" for bar in bars),
    }


def attempt(random: Random, is_linearizable: bool) -> Values | None:
    """Returns the question, unless its history is dull, or has no variant with this verdict."""
    initial, *values = random.sample(range(1, 10), 4)
    if (requests := drawn_requests(random, values)) is None:
        return None
    known = requests[:5]
    pairs = {(got["G"], got["H"]): order for order, got in orders(known, initial)}
    real = random.choice(sorted(pairs))
    # Each result of the variant is possible by itself, so a student must consider both together.
    mixed = sorted({(g, h) for g, _ in pairs for _, h in pairs} - {real})
    variants = [pair for pair in mixed if (pair in pairs) == is_linearizable]
    if not variants:
        return None
    g, h = random.choice(variants)
    rows, counts, narrowed = [], [], 0
    for get in requests[5:]:
        found = list(orders([*known, get], initial))
        possible = {got[get.name]: order for order, got in found if (got["G"], got["H"]) == real}
        narrowed += len(possible) < len({got[get.name] for _, got in found})
        counts.append(len(possible))
        why = "; ".join(f"{value}: {possible[value]}" for value in sorted(possible))
        rows.append([get.name, get.start, get.end, either(sorted(possible)), why])
    if narrowed < 2 or len({row[3] for row in rows}) < 3:
        return None
    return {
        **pictured(known, dict(zip("GH", real, strict=True))),
        **{"initial": initial, "g": g, "h": h, "order": pairs.get((g, h), "")},
        "others": either(sorted(other for one, other in pairs if one == g)),
        "verdict": "$why_linearizable" if is_linearizable else "$why_not_linearizable",
        "shapes": [counts],
        **tables(["further get", "sent at", "answered at"], ["all possible results"], rows),
    }


def question(random: Random) -> Values:
    """Asks whether a history is linearizable, and what four further gets may return."""
    is_linearizable = random.choice([True, False])
    return first(lambda: attempt(random, is_linearizable))
