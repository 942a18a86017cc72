"""Groups the failures of a grading that have the same message.

The grader cannot know the cause of a failure. But one mistake often ends several tasks with the
same message, and then it is enough to read one of them.
"""

import re
from collections.abc import Hashable

from . import verdicts
from .result import Report, TaskResult

# These verdicts need an explanation. Compiler errors are shown for each program instead.
FAILED = set(verdicts.ALL) - {verdicts.PASSED, verdicts.NOT_STARTED, verdicts.NOT_BUILT}

# A sentence that begins like this names the cause of a crash, so a sanitizer would not help.
EXPLAINED_CRASHES = ("a check failed at ", "an exception was thrown: ")

# A search or a script adds in brackets how it has found the failure.
ADDITION = re.compile(r" \([^()]*\)$")
NUMBER = re.compile(r"\d+")


def groups(report: Report) -> list[list[TaskResult]]:
    """Returns the failed tasks in the order of the book, with one list for each message."""
    ranks = {task: rank for rank, task in enumerate(report.order)}
    found: dict[Hashable, list[TaskResult]] = {}
    for task in sorted(report.tasks, key=lambda task: ranks.get(task.task, len(ranks))):
        if task.verdict in FAILED:
            found.setdefault((task.verdict, message_of(task)), []).append(task)
    return list(found.values())


def message_of(task: TaskResult) -> str:
    """Returns what must be equal for two failures to count as the same."""
    if task.verdict in (verdicts.WRONG, verdicts.STUCK):
        return NUMBER.sub("N", ADDITION.sub("", task.sentence))
    if task.verdict == verdicts.TOO_SLOW or task.exceeded or is_unexplained_crash(task):
        # "It died of SIGSEGV" says nothing about the place. Without a stack, it stands alone.
        return task.stack[0] if task.stack else task.task
    return task.sentence


def is_unexplained_crash(task: TaskResult) -> bool:
    """Returns whether a task has crashed, and not in a check, with an exception or at a limit."""
    is_explained = task.exceeded or task.sentence.startswith(EXPLAINED_CRASHES)
    return task.verdict == verdicts.CRASHED and not is_explained
