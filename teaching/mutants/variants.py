"""Grades right variants in the shared build. A variant takes a freedom that a contract leaves.

A bug needs only its first failure, but a variant must pass all seeds of all its tasks. So variants
that change different functions are turned on together, and are separated only after a failure.
"""

from collections.abc import Callable, Iterator, Mapping, Sequence, Set
from dataclasses import replace

from tinykv.console import Failure
from tinykv.grade.points import Task, runs_real_servers
from tinykv.grade.verdicts import PASSED

from .patches import Mutant
from .trial_tree import Found

# Each variant runs alone in the tasks of its part that take at most this long.
QUICK_SECONDS_MAX = 3

Group = Sequence[Mutant]
# Runs a task with these variants turned on: with one seed, or with all if the seed is None.
Run = Callable[[Group, Task, int | None], Found]


def groups_of(functions: Mapping[Mutant, Set[object]]) -> list[Group]:
    """Takes the functions that each variant changes. Returns groups that change none twice."""
    groups: list[list[Mutant]] = []
    for variant, changed in functions.items():
        free = (group for group in groups if all(changed.isdisjoint(functions[v]) for v in group))
        if group := next(free, None):
            group.append(variant)
        else:
            groups.append([variant])
    return list(groups)


def runs_of(groups: Sequence[Group], tasks: Sequence[Task]) -> Iterator[tuple[Group, Task]]:
    """Yields each task with the variants to turn on for it.

    One variant may hide the effect of another. So each also runs alone, in the quick tasks of its
    own part, which compare single calls with the contract.
    """
    parts = {task.id: task.part for task in tasks}
    simulated = (task for task in tasks if not runs_real_servers(task.id))
    quick = [task for task in simulated if task.usual_seconds <= QUICK_SECONDS_MAX]
    for group in groups:
        for variant in group if len(group) > 1 else ():
            own = (task for task in quick if task.part == parts[variant.tasks[0]])
            yield from (([variant], task) for task in own if task.id in variant.tasks)
        yield from ((group, task) for task in tasks if any(task.id in v.tasks for v in group))


def results(group: Group, task: Task, run: Run) -> dict[Mutant, Found]:
    """Runs a task for a group. A failure counts only for the variants that it needs."""
    found: dict[Mutant, Found] = {}
    while rest := [variant for variant in group if variant not in found]:
        result = run(rest, task, None)
        if result.verdict == PASSED:
            return found | {variant: result for variant in rest if task.id in variant.tasks}
        needed, result = narrowed(rest, result, task, run)
        if len(needed) > 1:
            together = "+".join(variant.id for variant in needed)
            result = replace(result, sentence=f"As {together}: {result.sentence}")
        found |= dict.fromkeys(needed, result)
    return found


def narrowed(group: Group, failure: Found, task: Task, run: Run) -> tuple[Group, Found]:
    """Leaves out variants while the task still fails. Returns the rest, and their failure.

    Errors: Failure if the task also fails without any variant.
    """
    # Some failures, such as too little work, appear only with all seeds.
    for seed in dict.fromkeys([failure.seed, None]):
        if run(group, task, seed).verdict != PASSED:
            break
    else:
        return group, failure
    if run([], task, seed).verdict != PASSED:
        raise Failure(f"the tree without variants does not pass {task.id}", failure.sentence)
    size = len(group)
    while size > 1:
        size = (size + 1) // 2
        for part in [group[at : at + size] for at in range(0, len(group), size)]:
            rest = [variant for variant in group if variant not in part]
            if rest and (result := run(rest, task, seed)).verdict != PASSED:
                group, failure = rest, result
    return group, failure
