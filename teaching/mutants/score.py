"""Runs the generated mutants, and reports how many of them the graders of each part kill."""

import argparse
import json
import tomllib
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path

from tinykv.console import Failure, Step, say
from tinykv.files import write_atomically
from tinykv.grade import points
from tinykv.workspace import Workspace

from ..handout.tree import read_reference
from .generated import Fate, Generated, GeneratedTrials, generate, select

EQUIVALENT = "teaching/planted-bugs/equivalent"
KILLED_PERCENT_MIN = 99
COLUMNS = ("part", "mutants", "equivalent", "killed", "by the part", "survived", "branches")


def read_equivalent(workspace: Workspace, mutants: Sequence[Generated]) -> set[Generated]:
    """Returns the mutants that are listed as equivalent. Errors: Failure for an outdated entry."""
    known = {(one.mutation.hole, one.mutation.name): one for one in mutants}
    found = set()
    for file in sorted((workspace.root / EQUIVALENT).glob("*.toml")):
        try:
            for hole, name in listed_in(file.read_text(encoding="utf-8")):
                if (hole, name) not in known:
                    raise ValueError(f"hole {hole} has no mutant '{name}'")
                found.add(known[hole, name])
        except (OSError, ValueError) as error:
            raise Failure(f"{EQUIVALENT}/{file.name}: {error}") from error
    return found


def listed_in(text: str) -> Iterator[tuple[str, str]]:
    """Yields the exercise and the name of each mutant in a list. Errors: ValueError."""
    for hole, rows in tomllib.loads(text).items():
        if not isinstance(rows, dict):
            raise ValueError(f"'{hole}' must be in the table of its hole")
        for key, value in rows.items():
            reason, names = (key, value) if isinstance(value, list) else (value, [key])
            if not isinstance(reason, str) or not reason:
                raise ValueError(f"the mutant '{key}' of hole {hole} needs a reason")
            yield from ((hole, str(name)) for name in names)


def print_list(workspace: Workspace, words: Sequence[str]) -> int:
    """Prints the mutants of these stages, parts or holes."""
    for mutant in select(generate(read_reference(workspace))[1], words):
        say(describe(mutant))
    return 0


def run(workspace: Workspace, folder: Path, choice: argparse.Namespace) -> int:
    """Grades the mutants that the flags choose, and prints the table. Returns the exit status."""
    tree, everything = generate(read_reference(workspace))
    equivalent = read_equivalent(workspace, everything)
    mutants = select(everything, choice.ids)
    manifest = points.load(workspace)
    parts = {mutant.part for mutant in (mutants if choice.own_part else everything)}
    trials = GeneratedTrials(workspace, folder, tree, manifest, choice.seeds)
    trials.prepare([task for task in manifest.tasks if task.part in parts], everything, choice.jobs)
    fates = {mutant: Fate(mutant, trials.is_reached(mutant)) for mutant in mutants}
    tried = [mutant for mutant in mutants if (mutant in equivalent) == choice.equivalent]
    with Step(f"grading {len(tried)} mutants") as step:
        for done, fate in enumerate(trials.run(tried, choice.jobs, choice.own_part), start=1):
            fates[fate.mutant] = fate
            step.progress(f"{done}/{len(tried)}")
            if fate.kill and choice.equivalent:
                say(f"killed by {fate.kill.task}: {describe(fate.mutant)}")
            elif not fate.kill and not choice.equivalent:
                say(f"{'survived' if fate.is_reached else 'not reached'}: {describe(fate.mutant)}")
    if choice.json:
        write_atomically(choice.json, as_json(fates, equivalent))
    killed = sum(fates[mutant].kill is not None for mutant in tried)
    if choice.equivalent:
        say(f"{killed} of {len(tried)} equivalent mutants were killed")
        return 1 if killed else 0
    say("\n".join(table(list(fates.values()), equivalent)))
    say(f"{killed} of {len(tried)} mutants were killed: {percent(killed, len(tried))}")
    return 0 if killed * 100 >= len(tried) * KILLED_PERCENT_MIN else 1


def describe(mutant: Generated) -> str:
    """Returns the place and the name of a mutant."""
    return f"{mutant.file}:{mutant.mutation.line}: [{mutant.mutation.hole}] {mutant.mutation.name}"


def percent(some: int, total: int) -> str:
    """Returns a share that is rounded down, so that a missed target never looks met."""
    return f"{some * 1000 // total / 10} %" if total else "-"


def table(fates: Sequence[Fate], equivalent: set[Generated]) -> list[str]:
    """Returns the lines of a table with a row for each part, and one for all."""
    parts = sorted({fate.mutant.part for fate in fates})
    groups = {part: [fate for fate in fates if fate.mutant.part == part] for part in parts}
    rows: list[Sequence[object]] = [COLUMNS]
    for name, group in {**groups, "all": list(fates)}.items():
        real = [fate for fate in group if fate.mutant not in equivalent]
        kills = [(fate.mutant.part, fate.kill.task) for fate in real if fate.kill]
        own = sum(task.startswith(f"{part}-") for part, task in kills)
        branches = [fate.is_reached for fate in group if fate.mutant.mutation.is_branch]
        counts = (len(group), len(group) - len(real), len(kills), own, len(real) - len(kills))
        rows.append((name, *counts, f"{sum(branches)}/{len(branches)}"))
    widths = [max(len(str(cell)) for cell in column) for column in zip(*rows, strict=True)]
    return ["  ".join(f"{cell:>{w}}" for cell, w in zip(row, widths, strict=True)) for row in rows]


def as_json(fates: Mapping[Generated, Fate], equivalent: set[Generated]) -> str:
    """Returns the content of the file of --json."""
    entries = [
        {
            "file": mutant.file,
            "line": mutant.mutation.line,
            "hole": mutant.mutation.hole,
            "name": mutant.mutation.name,
            "number": mutant.mutation.number,
            "equivalent": mutant in equivalent,
            "reached": fate.is_reached,
            "task": fate.kill and fate.kill.task,
            "how": fate.kill and fate.kill.verdict,
            "seed": fate.kill and fate.kill.seed,
        }
        for mutant, fate in fates.items()
    ]
    return json.dumps({"generated": entries}, indent=1) + "\n"
