"""Checks the patches of a checkout without building them."""

from __future__ import annotations

import os
import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from pathlib import Path, PurePosixPath

from tinykv.console import Failure, did_you_mean
from tinykv.files import listed
from tinykv.grade import points
from tinykv.workspace import Workspace

from .patches import MUTANTS, PAIRS, Mutant, Patches

ID = re.compile(r"[A-Z]\d\d[a-z]?")

# These files decide whether a solution is correct. A planted bug must not change them.
UNTOUCHABLE = re.compile(r"graders/|tools/|tests/|teaching/")

TEST_PROGRAM = re.compile(r"^\s*tinykv_test\(\s*([\w-]+)([^)]*)\)", re.MULTILINE)


def test_programs(workspace: Workspace) -> dict[str, list[str]]:
    """Returns the test programs that CMake knows, each with its sources."""
    found = {}
    for name in listed(workspace, ["CMakeLists.txt"]):
        folder = PurePosixPath(name).parent
        for program, arguments in TEST_PROGRAM.findall((workspace.root / name).read_text("utf-8")):
            words = arguments.split()
            found[program] = [str(folder / word) for word in words if word.endswith(".cc")]
    return found


def unit_tests(tests: Mapping[str, Sequence[str]]) -> set[str]:
    """Returns the test programs that belong neither to the graders nor to the tools above them."""
    others = ("graders/", "tools/", "tests/", "benchmarks/", "teaching/")
    return {name for name, sources in tests.items() if not sources[0].startswith(others)}


def tests_next_to(files: Sequence[str], tests: Mapping[str, Sequence[str]]) -> list[str]:
    """Returns the test programs with a source in the same folder as one of these files."""
    folders = {os.path.dirname(file) for file in files}
    return [name for name, sources in tests.items() if folders & set(map(os.path.dirname, sources))]


def unknown_names(mutant: Mutant, tasks: Collection[str], tests: Collection[str]) -> Iterator[str]:
    """Reports tasks and tests that do not exist."""
    for task in mutant.tasks:
        if task not in tasks:
            yield f"no task '{task}'{did_you_mean(task, tasks)} (see {points.MANIFEST})"
    for test in mutant.tests:
        if test not in tests:
            yield f"no test program '{test}'{did_you_mean(test, tests)}"


def findings(workspace: Workspace) -> list[str]:
    """Returns everything that is wrong with the patches of a checkout."""
    tasks = [task.id for task in points.load(workspace).tasks]
    tests = test_programs(workspace)
    try:
        patches = Patches(workspace)
    except Failure as failure:
        return [str(failure)]
    found = []
    for id_ in patches.files:
        name = patches.place(id_)
        if not ID.fullmatch(id_) and id_ not in patches.solutions:
            found.append(f"{name}: its name is not an ID like S03 or S03b")
            continue
        try:
            mutant = patches.load(id_)
        except Failure as failure:
            found.append(str(failure))
            continue
        found += [f"{name}: {wrong}" for wrong in unknown_names(mutant, tasks, tests)]
        found += [f"{name}: {wrong}" for wrong in check_patch(workspace.root, mutant)]
    for id_ in patches.pairs:
        found += [f"{MUTANTS}/{PAIRS}: {wrong}" for wrong in check_pair(workspace, id_, patches)]
    return found


def check_patch(root: Path, mutant: Mutant) -> Iterator[str]:
    """Reports a patch that does not apply or that changes the graders."""
    for name in mutant.files:
        if UNTOUCHABLE.match(name):
            yield f"changes {name}; a mutant must not change the graders"
    if mutant.is_variant and (mutant.tests or not mutant.tasks):
        yield "a variant must name tasks, and no tests"
    if complaint := mutant.apply(root, check=True):
        yield f"{mutant.id} does not apply: {complaint.splitlines()[0]}"


def check_pair(workspace: Workspace, id_: str, patches: Patches) -> Iterator[str]:
    """Reports an invalid line of pairs.txt."""
    singles = id_.split("+")
    missing = [single for single in singles if single not in patches.files]
    if len(singles) < 2:
        yield f"'{id_}' is not a pair A+B"
    elif missing:
        yield f"{id_}: no mutant {missing[0]}{did_you_mean(missing[0], patches.files)}"
    else:
        try:
            mutant = patches.load(id_)
        except Failure:
            return  # findings() has reported the patch itself.
        if complaint := mutant.apply(workspace.root, check=True):
            yield f"{id_} does not apply: {complaint.splitlines()[0]}"
