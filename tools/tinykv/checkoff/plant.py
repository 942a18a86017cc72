"""Searches for a bug that a task finds and that fits on one page.

This changes the sources and runs them, so it is started in a copy of the tree: in a kit.
"""

from __future__ import annotations

import contextlib
import json
import random
import re
import subprocess
import sys
from collections.abc import Iterator, Sequence
from dataclasses import asdict, dataclass

from .. import cpp_text
from ..classroom import inside
from ..grade import points, verdicts
from ..grade.grader import Options, grade
from ..grade.result import TaskResult
from ..mutations import Body, mutate
from ..workspace import Workspace, here

FILE = "tools/tinykv/checkoff/plant.py"
PROGRAM = "import sys; sys.path[0] = 'tools'; from tinykv.checkoff.plant import main; main()"
FORMATTER = "clang-format-16"
STYLE = "{BasedOnStyle: Google, ColumnLimit: 100, SortIncludes: Never}"

ATTEMPTS_MAX = 20
FUNCTION_LINES = range(6, 41)  # In a shorter function, one could guess the line.
EXAMPLE_LINES_MAX = 22
TASK_SECONDS_MAX = 4  # Slower tasks simulate whole clusters, and their examples are too long.


@dataclass(frozen=True)
class Planted:
    """A function with a bug, and how a task has failed. `right` is the function without the bug."""

    file: str
    function: str
    contract: str
    right: str
    wrong: str
    task: str
    title: str
    sentence: str
    example: str


def main() -> None:
    """Takes PART CHOICE FILE…. Prints a signed Planted as JSON, or null if it finds none."""
    secret = inside.protected_secret()
    part, choice, *files = sys.argv[1:]
    with contextlib.redirect_stdout(sys.stderr):
        planted = plant(here(), part, choice, files)
    text = json.dumps(planted and asdict(planted))
    sys.stdout.buffer.write(inside.signed(text.encode(), secret))


def plant(workspace: Workspace, part: str, choice: str, files: Sequence[str]) -> Planted | None:
    """Tries the bugs in these files, in an order that `choice` determines."""
    originals = {name: (workspace.root / name).read_text("utf-8-sig", "replace") for name in files}
    texts = {name: formatted(text) for name, text in originals.items()}
    for name, text in texts.items():
        (workspace.root / name).write_text(text, encoding="utf-8")
    tasks = quick_tasks_that_pass(workspace, part)
    for name, function, begin, end, new in candidates(texts, choice) if tasks else ():
        text, stop = texts[name], end_of(texts[name], function)
        start = len("".join(text.splitlines(keepends=True)[: function.first_line - 1]))
        right, wrong = (
            formatted(text[start:stop]),
            formatted(text[start:begin] + new + text[end:stop]),
        )
        (workspace.root / name).write_text(text[:start] + wrong + text[stop:], encoding="utf-8")
        try:
            failed = first_failure(workspace, tasks)
        finally:
            (workspace.root / name).write_text(text, encoding="utf-8")
        if failed:
            about = (failed.task, failed.title, failed.sentence, failed.program.strip())
            contract = contract_of(workspace, name, originals[name], function.name)
            return Planted(name, function.name, contract, right, wrong, *about)
    return None


def formatted(code: str) -> str:
    """Returns code in one format, without comments and empty lines. They could betray a change."""
    plain = cpp_text.LITERAL.sub(lambda m: " " if m[0].startswith("/") else m[0], code)
    words = [FORMATTER, f"--style={STYLE}"]
    done = subprocess.run(words, input=plain, capture_output=True, encoding="utf-8", check=True)
    return re.sub(r"\n\s*\n", "\n", done.stdout).lstrip("\n")


def end_of(text: str, function: cpp_text.Function) -> int:
    """Returns the position after the last line of a function."""
    return len("".join(text.splitlines(keepends=True)[: function.last_line]))


def candidates(
    texts: dict[str, str], choice: str
) -> Iterator[tuple[str, cpp_text.Function, int, int, str]]:
    """Yields some bugs, each as a file, a function, and a range with its new text."""
    found = []
    for name, text in texts.items():
        for function in cpp_text.functions(text):
            if function.length in FUNCTION_LINES:
                # The rewriter does not understand all of C++. Other functions remain.
                with contextlib.suppress(IndexError, KeyError, StopIteration, ValueError):
                    mutations = mutate(text, [Body("", function, is_hole=True)], 0)[1]
                    found += [(name, function, *one.edit) for one in mutations if one.edit]
    random.Random(choice).shuffle(found)
    yield from found[:ATTEMPTS_MAX]


def quick_tasks_that_pass(workspace: Workspace, part: str) -> list[str]:
    """Returns the quick tasks of a part that the code passes without a bug, the quickest first."""
    tasks = points.load(workspace).chosen([part], ())
    tasks = [one for one in tasks if not points.runs_real_servers(one.id)]
    quick = [one.id for one in tasks if one.usual_seconds <= TASK_SECONDS_MAX]
    results = grade(workspace, Options(only=quick)).tasks if quick else []
    passed = [one for one in results if one.verdict == verdicts.PASSED]
    return [task for task in quick if any(one.task == task for one in passed)]


def first_failure(workspace: Workspace, tasks: Sequence[str]) -> TaskResult | None:
    """Returns the first failure with a small example. A crash would give the line away."""
    for task in tasks:
        (result,) = grade(workspace, Options(only=[task])).tasks
        if result.verdict in (verdicts.WRONG, verdicts.STUCK):
            lines = f"{result.sentence}\n{result.program}".strip().splitlines()
            if (
                result.seed is not None
                and sum(1 + len(one) // 110 for one in lines) <= EXAMPLE_LINES_MAX
            ):
                return result
        elif result.verdict != verdicts.PASSED:
            break
    return None


def contract_of(workspace: Workspace, name: str, source: str, function: str) -> str:
    """Returns the comment above a function, in its `source` or in a header next to it, or ""."""
    scope, _, short = function.rpartition("::")
    places = [(source, function)]
    for header in sorted((workspace.root / name).parent.glob("*.h")):
        text = header.read_text("utf-8", "replace")
        if begin := re.search(rf"^class {re.escape(scope)}\b[^;]*?\{{" if scope else "", text, re.M):
            places.append((text[begin.end() :], short))
    for text, word in places:
        head = rf"(?:[^/;{{\n]+\n)?[^/;{{\n]*\b{re.escape(word)}\("
        if found := re.search(rf"((?:^ *//(?! ----).*\n)+){head}", text, re.MULTILINE):
            return " ".join(re.sub(r"(?m)^ *//", "", found[1]).split())
    return ""
