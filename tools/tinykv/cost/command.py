"""./tinykv cost: grades a solution, measures it, and prints its rungs."""

import argparse
import contextlib
import json
import sys
from collections.abc import Sequence
from pathlib import Path

from .. import build, solution
from ..console import Failure, UsageError, did_you_mean, say
from ..flags import Parser
from ..grade import points
from ..grade.grader import SLOWNESS, Options, grade
from ..workspace import Workspace
from . import ladders
from .ladders import RUNGS, Ladder
from .measure import measure
from .table import show

HELP = """\
A ladder is a workload in the simulation, with limits for its costs. It gives no points.
docs/book/cost.md explains the ladders. Exits 0 if each one was measured, and has reached the rung
of --at-least."""


def command(workspace: Workspace, parser: Parser, words: Sequence[str]) -> int:
    """Runs ./tinykv cost with the flags in `words`."""
    manifest = points.load(workspace)
    known = ladders.load(workspace, manifest)
    read = parse(workspace, parser, words, known)
    to_stdout = read.json == Path("-")
    if solution.needs_sandbox(read):
        # The sandbox cannot open the file of --json, and prints JSON. The last flag counts.
        words = ["./tinykv", "cost", *solution.without_flag(words), *["--json=-"] * bool(read.json)]
        is_file = read.json and not to_stdout
        with read.json.open("w") if is_file else contextlib.nullcontext() as file:
            return solution.run_in_sandbox(workspace, read.solution, words, stdout=file)
    if read.json and not to_stdout:
        read.json.write_text("")  # If the command fails, no old result remains.
    with contextlib.redirect_stdout(sys.stderr) if to_stdout else contextlib.nullcontext():
        asked = named(known, read.ladders)
        chosen = finished(workspace, manifest, asked or known)
        tree = solution.prepared(workspace, read.solution)
        needed = dict.fromkeys(task.part for one in chosen for task in one.needs(manifest))
        options = Options(list(needed), preset=read.preset)
        graded = None if read.unchecked else grade(tree, options, quiet=False)
        results = measure(tree, chosen, graded, preset=read.preset)
        show(results)
    text = json.dumps({one.ladder.id: one.as_json() for one in results}, indent=2) + "\n"
    if to_stdout:
        print(text, end="")
    elif read.json:
        read.json.write_text(text, encoding="utf-8")
    lowest = RUNGS.index(read.at_least or RUNGS[0])
    has_reached = all(one.values and (one.rung or 0) >= lowest for one in results)
    return 0 if has_reached and len(chosen) >= len(asked) else 1


def parse(
    workspace: Workspace, parser: Parser, words: Sequence[str], known: Sequence[Ladder]
) -> argparse.Namespace:
    """Returns the flags. Errors: UsageError."""
    parser.epilog = HELP
    flag = parser.add_argument
    names = ", ".join(one.id for one in known) or "none is released yet"
    about = f"{names} (default: all without open holes)"
    flag("ladders", nargs="*", type=str.lower, metavar="LADDER", help=about)
    flag("--preset", default="release", type=build.preset, help="as for ./tinykv grade")
    flag("--unchecked", action="store_true", help="skip the tasks; shows figures, but no rung")
    flag("--at-least", choices=RUNGS, metavar="RUNG", help=", ".join(RUNGS))
    flag("--json", type=Path, metavar="FILE", help="write the figures as JSON; - is stdout")
    solution.add_flag(workspace, parser)
    read = parser.parse(words, is_mixed=True)
    if read.preset not in SLOWNESS:
        parser.error(f"the preset {read.preset} has no graders")
    if read.unchecked and read.at_least:
        parser.error("--unchecked gives no rung, so it cannot be combined with --at-least")
    return read


def named(known: Sequence[Ladder], words: Sequence[str]) -> list[Ladder]:
    """Returns the ladders with these names, or of these parts or stages. Errors: UsageError."""
    names = {one.id: (one.id, one.part, one.part[0]) for one in known}
    for word in words:
        if not any(word in own for own in names.values()):
            there = f"released so far: {', '.join(names)}" if names else "none is released yet"
            raise UsageError(f"no ladder '{word}'{did_you_mean(word, list(names))} ({there})")
    return [one for one in known if set(names[one.id]) & set(words)]


def finished(
    workspace: Workspace, manifest: points.Manifest, known: Sequence[Ladder]
) -> list[Ladder]:
    """Returns the ladders without open holes, and names the others. Errors: Failure."""
    if not known:
        raise Failure("no part of this hand-out has a ladder yet; the first one is part 2a")
    holes = {one.id: points.first_open_hole(workspace, one.needs(manifest)) for one in known}
    for name, hole in holes.items():
        if hole:
            say(f"{name}: not started; the hole {hole.id} is open, at {hole.file}:{hole.line}")
    if all(holes.values()):
        raise Failure("only a finished part can be measured; ./tinykv grade shows what is left")
    return [one for one in known if not holes[one.id]]
