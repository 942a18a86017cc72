"""Builds and grades mutants in copies of the tree, several at a time."""

from __future__ import annotations

import json
import os
import threading
from collections.abc import Iterator, Mapping, Sequence
from concurrent.futures import as_completed
from dataclasses import replace
from pathlib import Path

from tinykv.console import Failure, Step, say
from tinykv.files import write_atomically
from tinykv.grade.grader import Options
from tinykv.grade.points import Manifest, Task, runs_real_servers
from tinykv.grade.verdicts import NOT_BUILT, NOT_RUN, PASSED, TOO_SLOW
from tinykv.process import thread_pool
from tinykv.switches import turning_on
from tinykv.workspace import Workspace, shown

from ..handout.tree import read_reference, write_tree
from . import variants
from .form import test_programs, tests_next_to, unit_tests
from .generated import quick_runs_first
from .patches import Mutant
from .report import DOES_NOT_APPLY, SURVIVED, Outcome, outcome_of, outcome_of_right
from .shared_build import Shared, with_bugs
from .trial_tree import Broken, Found, TrialTree

# Fewer bugs are built one by one, which gives each a log and a shrunk example.
SHARED_BUGS_MIN = 10


class Trials:
    """Runs mutants. `folder` contains one tree for each of the `jobs`, and the logs."""

    def __init__(
        self, workspace: Workspace, folder: Path, manifest: Manifest, jobs: int, seeds: int | None
    ) -> None:
        self._manifest = manifest
        self._tests = test_programs(workspace)
        self._seeds = seeds
        self._options = Options(seeds=seeds)
        self._stop = threading.Event()
        self._folder = folder
        self._logs = folder / "logs"
        self._reference = read_reference(workspace)
        self._trees = [
            TrialTree(workspace, folder / str(number), self._reference, self._logs, self._stop)
            for number in range(1, jobs + 1)
        ]

    def run(self, mutants: Sequence[Mutant]) -> Iterator[Outcome]:
        """Runs all mutants, and yields each outcome as soon as it is known."""
        for log in self._logs.glob("*.log"):
            log.unlink()
        del self._trees[len(mutants) :]
        self._build_reference(mutants)
        if others := [mutant for mutant in mutants if not mutant.is_variant]:
            self._check_reference(others)
        decided = set()
        for outcome in self._outcomes_in_shared_build(mutants):
            decided.add(outcome.mutant)
            yield outcome
        rest = [mutant for mutant in mutants if mutant not in decided]
        free = list(self._trees)

        def try_one(mutant: Mutant) -> Outcome:
            tree = free.pop()  # There are as many trees as threads.
            try:
                return self._try(tree, mutant)
            finally:
                free.append(tree)

        with thread_pool(len(self._trees), self._stop) as pool:
            for future in as_completed([pool.submit(try_one, mutant) for mutant in rest]):
                yield future.result()

    def _outcomes_in_shared_build(self, mutants: Sequence[Mutant]) -> Iterator[Outcome]:
        """Builds many mutants at once. Yields the variants, and the bugs that are killed."""
        changed, shared = with_bugs(self._reference, mutants)
        if len(shared) < SHARED_BUGS_MIN:
            return
        bugs = {mutant: one.number for mutant, one in shared.items() if not mutant.is_variant}
        tree = self._trees[0]
        try:
            write_tree(changed, tree.root)
            with Step(f"building {len(shared)} mutants at once"):
                tree.build("shared", self._targets(list(shared)))
            with thread_pool(len(self._trees), self._stop) as pool:
                futures = [pool.submit(self._try_switch, *one) for one in bugs.items()]
                outcomes = (future.result() for future in as_completed(futures))
                yield from filter(None, outcomes)
            yield from self._try_variants({v: one for v, one in shared.items() if v not in bugs})
        except Broken as broken:
            say(f"each bug gets its own build, because {broken}")
        finally:
            tree.restore()

    def _try_switch(self, mutant: Mutant, number: int) -> Outcome | None:
        """Turns a bug of the shared build on. Returns None unless it is killed repeatably."""
        tree, variable = self._trees[0], turning_on(number)
        found = {}
        named = {one: one.usual_seconds for one in self._manifest.tasks if one.id in mutant.tasks}
        for _, task, seeds in quick_runs_first(named, self._options):
            found[task.id] = one = self._run_switched(variable, task, seeds)
            if one.is_kill:
                alone = range(one.seed or 0, (one.seed or 0) + 1)
                if must_repeat(one) and not self._run_switched(variable, task, alone).is_kill:
                    return None
                return outcome_of(mutant, list(found.values()), ())
        for test in mutant.tests:
            found[test] = tree.run_test(test, self._seeds, variable)
            if found[test].is_kill:
                return outcome_of(mutant, list(found.values()), unit_tests(self._tests))
        return None

    def _try_variants(self, shared: Mapping[Mutant, Shared]) -> Iterator[Outcome]:
        """Grades the variants of the shared build, many of them together."""

        def run(group: variants.Group, task: Task, seed: int | None) -> Found:
            seeds = replace(self._options, seed=seed).seeds_of(task)
            return self._run_switched(turning_on(*(shared[v].number for v in group)), task, seeds)

        found: dict[Mutant, list[Found]] = {variant: [] for variant in shared}
        groups = variants.groups_of({variant: one.functions for variant, one in shared.items()})
        runs = variants.runs_of(groups, self._manifest.tasks)
        with thread_pool(len(self._trees), self._stop) as pool:
            for future in [pool.submit(variants.results, *one, run) for one in runs]:
                for variant, result in future.result().items():
                    found[variant].append(result)
        return (outcome_of_right(variant, results) for variant, results in found.items())

    def _run_switched(self, variable: str, task: Task, seeds: range) -> Found:
        """Runs a task in the shared build, with a variable that sets the switches."""
        program = next(part.program for part in self._manifest.parts if part.id == task.part)
        limit = self._options.limit_seconds(task)
        return self._trees[0].run_task(program, task, seeds, variable, limit)

    def _targets(self, mutants: Sequence[Mutant]) -> list[str]:
        """Returns the graders and the test programs that the patches need."""
        parts = self._parts(mutants)
        programs = [part.program for part in self._manifest.parts if part.id in parts]
        return list(dict.fromkeys([*programs, *tests_of(mutants)]))

    def _build_reference(self, mutants: Sequence[Mutant]) -> None:
        """Builds the graders and tests in all trees, without a bug."""
        targets = self._targets(mutants)
        for tree in self._trees:
            tree.restore()
            with Step(f"building {' and '.join(targets)} in {shown(tree.root)}"):
                try:
                    tree.build("without-bugs", targets)
                except Broken as broken:
                    raise Failure(f"the tree without bugs does not build: {broken}") from broken

    def _check_reference(self, mutants: Sequence[Mutant]) -> None:
        """Raises a Failure if the reference fails. A failure of a mutant then proves nothing.

        Tasks and tests that have passed with an unchanged reference are not run again.
        """
        parts = self._parts(mutants)
        tree, name = self._trees[0], "without-bugs"
        passed = PassedBefore(self._folder / "passed.json", tree.digest, self._seeds)
        tasks = passed.others([task.id for task in self._manifest.tasks if task.part in parts])
        tests = passed.others(tests_of(mutants))
        if not tasks and not tests:
            say("the tree without bugs has not changed since it passed")
            return
        with Step("grading the tree without bugs") as step:
            try:
                found = tree.run(name, tasks, tests, self._seeds)
            except Broken as broken:
                raise Failure(f"the tree without bugs cannot be graded: {broken}") from broken
            failed = [one for one in found if one.verdict != PASSED]
            step.result(f"{len(found) - len(failed)} of {len(found)} passed")
        if failed:
            lines = [f"{one.task}: {one.verdict}: {one.sentence}" for one in failed]
            where = shown(tree.log(name))
            raise Failure(f"the tree without bugs does not pass; see {where}", "\n".join(lines))
        passed.add([*tasks, *tests])

    def _try(self, tree: TrialTree, mutant: Mutant) -> Outcome:
        """Applies a mutant, grades it, and restores the tree."""
        tree.restore()
        try:
            complaint = mutant.apply(tree.root)
            if complaint:
                return Outcome(mutant, DOES_NOT_APPLY, complaint)
            return self._grade(tree, mutant)
        except Broken as broken:
            return Outcome(mutant, DOES_NOT_APPLY, str(broken))
        finally:
            tree.restore()

    def _grade(self, tree: TrialTree, mutant: Mutant) -> Outcome:
        """Runs the tasks and tests that the patch names, and further ones if all of them pass."""
        strict = not mutant.is_whole_solution
        found = tree.run(mutant.id, mutant.tasks, mutant.tests, self._seeds, strict)
        if mutant.is_right:
            return outcome_of_right(mutant, found)
        for run_more in (self._run_other_tasks, self._run_unit_tests):
            if not any(one.is_kill for one in found):
                found += run_more(tree, mutant)
        for one in filter(must_repeat, found):
            if not tree.fails_again(mutant.id, one):
                why = f"{one.task} has failed at seed {one.seed}, but this seed alone passes."
                return Outcome(mutant, SURVIVED, why, tuple(each.name for each in found))
        return outcome_of(mutant, found, unit_tests(self._tests))

    def _run_other_tasks(self, tree: TrialTree, mutant: Mutant) -> list[Found]:
        """Runs the tasks of the same parts that the patch does not name."""
        parts = self._parts([mutant])
        there = (task for task in self._manifest.tasks if task.part in parts)
        rest = [task.id for task in there if task.id not in mutant.tasks]
        return tree.run(mutant.id, rest, (), self._seeds)

    def _run_unit_tests(self, tree: TrialTree, mutant: Mutant) -> list[Found]:
        """Runs the unit tests next to the changed files, except those that the patch names."""
        found: list[Found] = []
        for program in tests_next_to(mutant.files, self._tests):
            if program not in mutant.tests:
                try:
                    found += tree.run(mutant.id, (), [program], self._seeds)
                except Broken as broken:
                    found.append(Found(program, NOT_BUILT, str(broken)))
        # A failure proves nothing if the tree without the bug fails too.
        if any(one.is_kill for one in found):
            tree.restore()
        for number, one in enumerate(found):
            if one.is_kill and tree.run(mutant.id, (), [one.name], self._seeds)[0].is_kill:
                why = "It fails without the bug too."
                found[number] = replace(one, verdict=NOT_RUN, sentence=why)
        return found

    def _parts(self, mutants: Sequence[Mutant]) -> set[str]:
        """Returns the parts of the tasks that the patches name."""
        named = {task for mutant in mutants for task in mutant.tasks}
        return {task.part for task in self._manifest.tasks if task.id in named}


class PassedBefore:
    """Remembers which tasks and tests the reference has passed, until it changes."""

    def __init__(self, file: Path, reference: str, seeds: int | None) -> None:
        self._file = file
        self._reference = reference
        # More seeds may find a failure, so results with different settings are stored separately.
        self._with = f"seeds={seeds} RC_PARAMS={os.environ.get('RC_PARAMS')}"
        self._passed: dict[str, list[str]] = {}
        try:
            content = json.loads(file.read_text(encoding="utf-8"))
            if content["reference"] == reference:
                self._passed = content["passed"]
        except (OSError, ValueError, KeyError):
            pass  # There is no valid file yet.

    def others(self, names: Sequence[str]) -> list[str]:
        """Returns those of `names` that have not passed yet."""
        return [name for name in names if name not in self._passed.get(self._with, [])]

    def add(self, names: Sequence[str]) -> None:
        """Adds names that have passed."""
        self._passed.setdefault(self._with, []).extend(names)
        content = {"reference": self._reference, "passed": self._passed}
        write_atomically(self._file, json.dumps(content))


def must_repeat(one: Found) -> bool:
    """Returns whether a result is a failure that depends only on the code and the seed."""
    is_simulated = one.seed is not None and not runs_real_servers(one.task)
    return one.is_kill and is_simulated and one.verdict != TOO_SLOW


def tests_of(mutants: Sequence[Mutant]) -> list[str]:
    """Returns the test programs that the patches name."""
    return list(dict.fromkeys(test for mutant in mutants for test in mutant.tests))
