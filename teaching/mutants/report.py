"""Reports the results of mutants: a line for each, a table, and JSON."""

from __future__ import annotations

import json
import textwrap
from collections.abc import Collection, Sequence
from dataclasses import dataclass

from tinykv.console import GREEN, RED, colour, say
from tinykv.grade.verdicts import PASSED

from .patches import Mutant
from .trial_tree import Found

# The graders kill a planted bug, or it survives. They accept a correct solution, or refuse it.
KILLED, SURVIVED = "killed", "survived"
ACCEPTED, REFUSED = "accepted", "refused"
DOES_NOT_APPLY = "does_not_apply"

BUG_COLUMNS = 60


@dataclass(frozen=True)
class Outcome:
    """The result of one mutant."""

    mutant: Mutant
    verdict: str
    sentence: str = ""
    ran: tuple[str, ...] = ()  # All tasks and test programs that were run.
    by: Found | None = None  # The first failed task.
    also: tuple[str, ...] = ()  # The other failed tasks.
    only_unit_tests: bool = False  # Whether all failed tasks are unit tests.
    seconds: float = 0.0

    @property
    def is_expected(self) -> bool:
        """Whether the patch names the failed task."""
        return self.by is not None and self.by.name in (*self.mutant.tasks, *self.mutant.tests)

    @property
    def is_good(self) -> bool:
        """Whether the graders were right. Unit tests count only if the patch names them."""
        if self.mutant.is_right:
            return self.verdict == ACCEPTED
        return self.verdict == KILLED and (self.is_expected or not self.only_unit_tests)


def outcome_of(mutant: Mutant, found: Sequence[Found], unit_tests: Collection[str]) -> Outcome:
    """Returns the outcome of a planted bug from the results of all tasks and tests."""
    ran = tuple(one.name for one in found)
    kills = [one for one in found if one.is_kill]
    if kills:
        by, *others = kills
        also = tuple(one.task for one in others)
        only_unit_tests = all(one.name in unit_tests for one in kills)
        return Outcome(mutant, KILLED, by.sentence, ran, by, also, only_unit_tests, by.seconds)
    no_verdict = [one for one in found if one.verdict != PASSED]
    sentence = " ".join(f"{one.task} is {one.verdict}. {one.sentence}" for one in no_verdict)
    seconds = round(sum(one.seconds for one in found), 3)
    return Outcome(mutant, SURVIVED, sentence.strip(), ran, seconds=seconds)


def outcome_of_right(mutant: Mutant, found: Sequence[Found]) -> Outcome:
    """Returns the outcome of a correct solution."""
    ran = tuple(dict.fromkeys(one.name for one in found))
    seconds = round(sum(one.seconds for one in found), 3)
    for one in found:
        if one.verdict != PASSED:
            return Outcome(mutant, REFUSED, one.sentence, ran, one, seconds=seconds)
    return Outcome(mutant, ACCEPTED, ran=ran, seconds=seconds)


def print_outcome(outcome: Outcome) -> None:
    """Prints one result while other mutants still run."""
    verdict = colour(outcome.verdict, GREEN if outcome.is_good else RED)
    line = f"{outcome.mutant.id}: {verdict}"
    if by := outcome.by:
        seed = "" if by.seed is None else f" at seed {by.seed}"
        line += f" by {by.task} ({by.verdict}){seed} after {by.seconds:.2f} s"
        line += "" if outcome.is_expected else ", which the patch does not name"
    say(line)
    for text in outcome.sentence.splitlines():
        say(f"    {text}")
    if outcome.also:
        say(f"    also by {', '.join(outcome.also)}")
    if outcome.only_unit_tests:
        say("    only by unit tests; a random test should find it too")
    if outcome.verdict == SURVIVED:
        say(f"    ran {', '.join(outcome.ran)}")


def print_table(outcomes: Sequence[Outcome], total: int) -> None:
    """Prints the table. Its last line is green if the graders were right about all mutants."""
    *rows, closing = table(outcomes, total)
    say("\n".join(["", *rows]))
    say(colour(closing, GREEN if all(one.is_good for one in outcomes) else RED))


def table(outcomes: Sequence[Outcome], total: int) -> list[str]:
    """Returns the lines of a table of the results, and the totals for `total` mutants."""
    heads = ("id", "verdict", "by", "seed", "seconds", "bug")
    rows = [heads, *map(cells, outcomes)]
    widths = [max(len(row[column]) for row in rows) for column in range(len(heads))]
    lines = []
    for row in rows:
        aligned = [
            text.rjust(width) if head in ("seed", "seconds") else text.ljust(width)
            for head, text, width in zip(heads, row, widths)
        ]
        lines.append("  ".join(aligned).rstrip())
    lines.append("")
    if len(outcomes) < total:
        lines.append(f"{total - len(outcomes)} of {total} have no result")
    return [*lines, closing_line(outcomes)]


def cells(outcome: Outcome) -> tuple[str, ...]:
    """Returns a row of the table. A ? marks a task that was not expected to fail."""
    by = outcome.by
    return (
        outcome.mutant.id,
        outcome.verdict + (" (unit test)" if outcome.only_unit_tests else ""),
        "" if by is None else by.task + ("" if outcome.is_expected else " ?"),
        "" if by is None or by.seed is None else str(by.seed),
        f"{outcome.seconds:.2f}",
        textwrap.shorten(outcome.mutant.bug, BUG_COLUMNS, placeholder=" …"),
    )


def closing_line(outcomes: Sequence[Outcome]) -> str:
    """Returns the totals."""
    wrong = [one.verdict == KILLED for one in outcomes if not one.mutant.is_right]
    right = [one.is_good for one in outcomes if one.mutant.is_right]
    killed = f"{sum(wrong)} of {len(wrong)} mutants killed"
    if by_unit_tests := sum(one.only_unit_tests for one in outcomes):
        killed += f" ({by_unit_tests} only by unit tests)"
    accepted = f"{sum(right)} of {len(right)} correct solutions accepted"
    return ", ".join([killed] * bool(wrong or not right) + [accepted] * bool(right))


def as_json(outcomes: Sequence[Outcome]) -> str:
    """Returns the content of the JSON file."""
    mutants = [
        {
            "id": outcome.mutant.id,
            "verdict": outcome.verdict,
            "task": outcome.by and outcome.by.task,
            "how": outcome.by and outcome.by.verdict,
            "seed": outcome.by and outcome.by.seed,
            "seconds": outcome.seconds,
            "sentence": outcome.sentence,
            "bug": outcome.mutant.bug,
            "expected": outcome.is_expected,
            "also": list(outcome.also),
            "only_unit_tests": outcome.only_unit_tests,
            "ran": list(outcome.ran),
        }
        for outcome in outcomes
        if not outcome.mutant.is_right
    ]
    variants = [
        {
            "id": outcome.mutant.id,
            "verdict": outcome.verdict,
            "task": outcome.by and outcome.by.task,
            "sentence": outcome.sentence,
            "style": outcome.mutant.bug,
            "ran": list(outcome.ran),
        }
        for outcome in outcomes
        if outcome.mutant.is_right
    ]
    content = {"mutants": mutants, "variants": variants}
    return json.dumps(content, indent=2, ensure_ascii=False) + "\n"
