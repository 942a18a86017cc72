"""Searches for bugs that a task finds, that fit on a sheet, and that are of like difficulty.

This changes the sources and runs them, so it is started in a copy of the tree.
"""

import contextlib
import json
import random
import sys
import threading
from collections.abc import Mapping, Sequence
from dataclasses import asdict, dataclass

from .. import build, switches
from ..build_failure import CompileError
from ..classroom import inside
from ..console import Failure, MachineFault, report
from ..grade import points, verdicts
from ..grade.grader import Runner
from ..grade.points import Task
from ..grade.report import first_error
from ..grade.verdicts import Judgement
from ..text import read_text
from ..workspace import Workspace, here
from . import bugs, pages
from .bugs import Bug
from .contracts import Contracts
from .pages import Planted

FILE = "tools/tinykv/checkoff/plant.py"
OF_MACHINE = 3  # main() ends with this status after a MachineFault.
PROGRAM = "import sys; sys.path[0] = 'tools'; from tinykv.checkoff.plant import main; main()"
PRESET = "release"

ATTEMPTS_MAX = 24  # For each sheet.
BUILDS_MAX = 4
SEEDS_MAX = 200
TASK_SECONDS_MAX = 5  # Slower tasks simulate whole clusters, which no one can follow on paper.

# A bug may loop forever. It gets some times the time of the right code, and some more.
SLOWNESS_MAX = 3
EXTRA_SECONDS = 2


@dataclass(frozen=True)
class Request:
    """Asks for one bug in `files` for each of the secret `choices`. bugs_in() explains `given`."""

    part: str
    choices: Sequence[str]
    files: Sequence[str]
    given: Sequence[str] = ()

    @property
    def words(self) -> list[str]:
        """The arguments with which Python runs main() for this request."""
        return ["-c", PROGRAM, json.dumps(asdict(self))]


def main() -> None:
    """Takes a Request as JSON. Prints a signed list with a Planted or null for each choice."""
    secret = inside.protected_secret()
    with contextlib.redirect_stdout(sys.stderr):
        try:
            found = plant(here(), Request(**json.loads(sys.argv[1])))
        except Failure as failure:
            report(failure)
            sys.exit(OF_MACHINE if isinstance(failure, MachineFault) else 1)
    text = json.dumps([one and asdict(one) for one in found])
    sys.stdout.buffer.write(inside.signed(text.encode(), secret))


def answers_in(output: bytes, secret: bytes) -> list[Planted | None] | None:
    """Returns what main() has found, or None if it has failed."""
    if (content := inside.verified(output, secret)) is None:
        return None
    return [Planted(**fields) if fields else None for fields in json.loads(content)]


def plant(workspace: Workspace, request: Request) -> list[Planted | None]:
    """Returns a bug for each choice. Prefers fair bugs, and then unused ones. Errors: Failure."""
    root = workspace.root
    sources = {name: read_text(root / name, "replace") for name in request.files}
    texts = {name: bugs.formatted(source) for name, source in sources.items()}
    every = [bug for one in sorted(texts) for bug in bugs.bugs_in(one, texts[one], request.given)]
    orders = [order_of(every, one) for one in request.choices]
    if not every:
        return [None for _ in orders]
    chosen = {number: every[number] for order in orders for number in order}
    trials = Trials(workspace, request.part, {name: Contracts(root, name) for name in texts})
    trials.build(texts, chosen)
    found: list[Planted | None] = []
    for order in orders:
        fitting = []
        for one in filter(None, map(trials.planted, order)):
            fitting.append(one)
            if not one.unfairness and one not in found:
                break
        best = min(fitting, key=lambda one: (len(one.unfairness), found.count(one)), default=None)
        found.append(best)
    return found


def order_of(every: Sequence[Bug], choice: str) -> list[int]:
    """Returns the numbers of the bugs to try for one sheet. Unfair ones come last."""
    numbers = random.Random(choice).sample(range(len(every)), len(every))
    return sorted(numbers, key=lambda number: len(every[number].unfairness))[:ATTEMPTS_MAX]


class Trials:
    """Builds the grader of a part once with all bugs, and tries each of them at most once."""

    def __init__(self, workspace: Workspace, part: str, contracts: Mapping[str, Contracts]) -> None:
        manifest = points.load(workspace)
        self._workspace, self._contracts = workspace, contracts
        self._program = next(one.program for one in manifest.parts if one.id == part)
        tasks = [one for one in manifest.chosen([part], ()) if not points.runs_real_servers(one.id)]
        self._tasks = [one for one in tasks if one.usual_seconds <= TASK_SECONDS_MAX]
        self._bugs: dict[int, Bug] = {}
        self._tried: dict[int, Planted | None] = {}
        self._right: dict[str, tuple[Judgement, float]] = {}  # The runs without a bug.

    def build(self, texts: Mapping[str, str], chosen: Mapping[int, Bug]) -> None:
        """Compiles the files with those of the bugs that compile. Errors: Failure."""
        self._bugs = dict(sorted(chosen.items()))
        for left in reversed(range(BUILDS_MAX)):
            for name in {bug.file for bug in chosen.values()}:
                there = [
                    switches.Switch(number, bug.place, bug.body, bug.wrong)
                    for number, bug in self._bugs.items()
                    if bug.file == name
                ]
                text = switches.switched(texts[name], there, bugs.MARKER)
                file = self._workspace.root / name
                if file.read_bytes() != text.encode():
                    file.write_bytes(text.encode())
            try:
                return build.build(self._workspace, PRESET, [self._program])
            except CompileError as failure:
                output = failure.details or str(failure)
                blamed = set(map(int, bugs.BLAMED.findall(output)))
                if not blamed or not left or "planted-bug-none:" in first_error(output):
                    raise Failure("the code does not compile", output) from None
                self._bugs = {n: bug for n, bug in self._bugs.items() if n not in blamed}

    def planted(self, number: int) -> Planted | None:
        """Returns a bug with its failure, if a task finds it and both fit on a sheet."""
        if number not in self._tried:
            self._tried[number] = self._try(number) if number in self._bugs else None
        return self._tried[number]

    def _try(self, number: int) -> Planted | None:
        """Returns the first failure that makes a fair sheet, or else the fairest one."""
        bug, fitting = self._bugs[number], []
        for task in self._tasks:
            if task.id not in self._right:
                self._right[task.id] = self._run(task, -1, task.limit_seconds)
            right, seconds = self._right[task.id]
            if right.verdict != verdicts.PASSED:
                continue  # The failure could be the student's own.
            failed = self._run(task, number, seconds * SLOWNESS_MAX + EXTRA_SECONDS)[0]
            # A task that has only seen too little work names no seed, and has no example.
            if failed.verdict in (verdicts.WRONG, verdicts.STUCK) and failed.seed is not None:
                planted = self._described(bug, task, failed)
                if pages.fits(planted):
                    fitting.append(planted)
                    if len(planted.unfairness) <= len(bug.unfairness):
                        break
            elif failed.verdict not in (verdicts.PASSED, verdicts.STUCK):
                break  # A crash has no small example, or names its line.
        return min(fitting, key=lambda one: len(one.unfairness), default=None)

    def _described(self, bug: Bug, task: Task, failed: Judgement) -> Planted:
        contracts, root = self._contracts[bug.file], self._workspace.root
        right, wrong = bug.shown()
        return Planted(
            *(bug.file, bug.function, contracts.of(bug.function), right, wrong),
            *(task.id, task.title),
            sentence=build.relative(failed.sentence, root),
            example=build.relative(failed.program, root),
            others=pages.listing(*contracts.around(bug.function, f"{bug.body}\n{failed.program}")),
        )

    def _run(self, task: Task, number: int, limit_seconds: float) -> tuple[Judgement, float]:
        """Runs a task with one bug. Returns the result and the seconds."""
        seeds = range(1, 1 + min(task.seeds or 1, SEEDS_MAX))
        program = self._workspace.program(PRESET, self._program)
        words = ["env", switches.turning_on(number), str(program)]
        runner = Runner(self._workspace.root, threading.Event())
        judgement, ended = runner.run(words, task, seeds, limit_seconds)
        return judgement, ended.seconds
