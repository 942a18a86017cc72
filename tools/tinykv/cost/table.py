"""Prints the figures of the ladders for people."""

from collections.abc import Sequence

from ..console import BOLD, colour, say
from ..grade import report, verdicts
from .ladders import RUNGS
from .measure import Measured


def show(results: Sequence[Measured]) -> None:
    """Prints the table of each ladder, and explains each failure once."""
    for result in results:
        say(f"\n{colour(result.ladder.id, BOLD)}: {result.ladder.title}")
        if failure := result.failure:
            say(f"  Not measured, because of {failure.task}: {failure.verdict}.")
        else:
            say("\n".join(table_of(result)))
    for failure in {one.failure.task: one.failure for one in results if one.failure}.values():
        if failure.verdict != verdicts.NOT_STARTED:
            say("\n".join(["", *report.story(failure)]))


def table_of(result: Measured) -> list[str]:
    """Returns the figures of a ladder, and its conclusion."""
    ladder = result.ladder
    width = max(len(one.unit) for one in ladder.figures)
    titles = ("yours", "reference", "bound", *RUNGS[1:])
    lines = [f"  {'':<{width}}" + "".join(f"{title:>10}" for title in titles)]
    for one in ladder.figures:
        numbers = (result.values[one.id], one.reference, result.bounds.get(one.id))
        cells = ["-" if number is None else f"{number:.3f}" for number in numbers]
        cells += [f"{limit:g}" for limit in one.rungs]
        lines.append(f"  {one.unit:<{width}}" + "".join(f"{cell:>10}" for cell in cells))
    return [*lines, f"  {conclusion(result)}"]


def conclusion(result: Measured) -> str:
    """Returns the rung and the score, and what the next rung needs."""
    score = f"{result.ladder.score(result.values):.3f} times the reference's cost"
    if result.rung is None:
        return f"No rung, because the tasks have not run; {score}."
    text = f"Rung {colour(RUNGS[result.rung], BOLD)}; {score}."
    if result.rung + 1 == len(RUNGS):
        return text
    limits = {one.id: one.rungs[result.rung] for one in result.ladder.figures}
    high = [name for name, limit in limits.items() if result.values[name] > limit]
    return f"{text} For {RUNGS[result.rung + 1]}, lower: {', '.join(high)}."
