"""./tinykv cost: grades a solution, measures it, and prints its rungs."""

from __future__ import annotations

import argparse
import contextlib
import json
import sys
from collections.abc import Sequence
from pathlib import Path

from .. import solution
from ..console import BOLD, Failure, UsageError, colour, did_you_mean, say
from ..flags import Parser
from ..grade import points, report, verdicts
from ..grade.grader import Options, grade
from ..workspace import Workspace
from . import ladders
from .ladders import RUNGS, Ladder
from .measure import Measured, measure

HELP = """\
A ladder is a workload in the simulation, with limits for its costs. It gives no points.
docs/book/cost.md explains the ladders. Exits 0 if each one was measured, and has reached the rung
of --at-least."""


def command(workspace: Workspace, parser: Parser, words: Sequence[str]) -> int:
    """Runs ./tinykv cost with the flags in `words`."""
    known = ladders.load(workspace, points.load(workspace))
    read = parse(workspace, parser, words, known)
    to_stdout = read.json == Path("-")
    if read.json and not to_stdout:
        read.json.write_text("")  # If the command fails, no old result remains.
    with contextlib.redirect_stdout(sys.stderr) if to_stdout else contextlib.nullcontext():
        chosen = named(known, read.ladders) or finished(workspace, known)
        tree = solution.prepared(workspace, read.solution)
        needed = dict.fromkeys(task.part for one in chosen for task in one.needs(points.load(tree)))
        graded = None if read.unchecked else grade(tree, Options(list(needed)), quiet=False)
        results = measure(tree, chosen, graded)
        show(results)
    text = json.dumps({one.ladder.id: one.as_json() for one in results}, indent=2) + "\n"
    if to_stdout:
        print(text, end="")
    elif read.json:
        read.json.write_text(text, encoding="utf-8")
    lowest = RUNGS.index(read.at_least or RUNGS[0])
    return 0 if all(one.values and (one.rung or 0) >= lowest for one in results) else 1


def parse(
    workspace: Workspace, parser: Parser, words: Sequence[str], known: Sequence[Ladder]
) -> argparse.Namespace:
    """Returns the flags. Errors: UsageError."""
    parser.epilog = HELP
    flag = parser.add_argument
    names = ", ".join(one.id for one in known) or "none is released yet"
    flag("ladders", nargs="*", metavar="LADDER", help=f"{names} (default: all without open holes)")
    flag("--unchecked", action="store_true", help="skip the tasks; shows figures, but no rung")
    flag("--at-least", choices=RUNGS, metavar="RUNG", help=", ".join(RUNGS))
    flag("--json", type=Path, metavar="FILE", help="write the figures as JSON; - is stdout")
    solution.add_flag(workspace, parser)
    read = parser.parse(words, is_mixed=True)
    if read.unchecked and read.at_least:
        parser.error("--unchecked gives no rung, so it cannot be combined with --at-least")
    return read


def named(known: Sequence[Ladder], words: Sequence[str]) -> list[Ladder]:
    """Returns the ladders with these names, or of these parts or stages. Errors: UsageError."""
    names = {one.id: (one.id, one.part, one.part[0]) for one in known}
    for word in words:
        if not any(word in own for own in names.values()):
            there = f"ladders: {', '.join(names)}" if names else "none is released yet"
            raise UsageError(f"no ladder '{word}'{did_you_mean(word, list(names))} ({there})")
    return [one for one in known if set(names[one.id]) & set(words)]


def finished(workspace: Workspace, known: Sequence[Ladder]) -> list[Ladder]:
    """Returns the ladders without open holes, and names the others. Errors: Failure."""
    if not known:
        raise Failure("no part of this hand-out has a ladder yet; the first one is part 2a")
    manifest = points.load(workspace)
    holes = {one.id: points.first_open_hole(workspace, one.needs(manifest)) for one in known}
    for name, hole in holes.items():
        if hole:
            say(f"{name}: not started; the hole {hole.id} is open, at {hole.file}:{hole.line}")
    if all(holes.values()):
        raise Failure("only a finished part can be measured; ./tinykv grade shows what is left")
    return [one for one in known if not holes[one.id]]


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
