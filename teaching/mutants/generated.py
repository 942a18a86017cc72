"""./tinykv mutants --generate: builds the mutants of all exercises at once, and grades each."""

import re
import threading
from collections.abc import Iterator, Mapping, Sequence
from concurrent.futures import as_completed
from dataclasses import dataclass
from pathlib import Path

from tinykv import holes, switches
from tinykv.console import Failure, Step, UsageError, did_you_mean
from tinykv.grade import grader, verdicts
from tinykv.grade.points import Manifest, Task
from tinykv.mutations import Mutation, mutate
from tinykv.process import thread_pool
from tinykv.workspace import Workspace, shown

from ..handout.tree import File, Tree, texts_of
from .exercises import bodies_of
from .trial_tree import Broken, Found, TrialTree

INTEGER_CONSTANT = re.compile(r"\bconstexpr (?:u?int(?:\d+_t)?|size_t) (k\w+)")

# Each file has its own range of numbers, so that a change of one hole recompiles one file.
MUTANTS_PER_FILE = 512

# A mutant may loop forever. It is too slow after five times the time of the reference, plus some
# seconds.
SLOWNESS_MAX = 5
EXTRA_SECONDS = 3

# Most mutants fail at one of the first seeds. So a task that is not quick also has a short run.
QUICK_SECONDS = 0.5
SHORT_RUN_DIVISOR = 20


@dataclass(frozen=True)
class Generated:
    """A mutant in a file."""

    file: str
    mutation: Mutation

    @property
    def part(self) -> str:
        """The part of its exercise."""
        return holes.part_of(self.mutation.hole)


@dataclass(frozen=True)
class Baseline:
    """A run of a task without mutants. Byte n of `reached` says whether mutant n would matter."""

    task: Task
    seconds: float
    reached: bytes


@dataclass(frozen=True)
class Fate:
    """The result for one mutant. `kill` is None if it has survived."""

    mutant: Generated
    is_reached: bool  # Whether it matters in a task of its own part.
    kill: Found | None = None


def generate(reference: Mapping[str, File]) -> tuple[Tree, list[Generated]]:
    """Returns a tree with all mutants, and the list of them."""
    tree = dict(reference)
    mutants = []
    texts = texts_of(reference)
    given = (text for name, text in texts.items() if not name.startswith(("graders/", "tools/")))
    constants = {name for text in given for name in INTEGER_CONSTANT.findall(text)}
    for position, (name, bodies) in enumerate(bodies_of(reference).items()):
        text, mutations = mutate(texts[name], bodies, position * MUTANTS_PER_FILE, constants)
        if len(mutations) > MUTANTS_PER_FILE:
            raise Failure(f"{name} has more than {MUTANTS_PER_FILE} mutants; divide it")
        tree[name] = File((switches.INCLUDE + text).encode(), reference[name].mode)
        mutants += [Generated(name, mutation) for mutation in mutations]
    return tree, mutants


def select(mutants: Sequence[Generated], words: Sequence[str]) -> list[Generated]:
    """Returns the mutants of these stages, parts or holes, or all. Errors: UsageError."""

    def names(mutant: Generated) -> set[str]:
        return {mutant.part[0], mutant.part, mutant.mutation.hole.lower()}

    known = {name for mutant in mutants for name in names(mutant)}
    wanted = {word.lower() for word in words}
    for word in sorted(wanted - known):
        raise UsageError(f"'{word}' is no stage, part or hole{did_you_mean(word, known)}")
    return [mutant for mutant in mutants if not wanted or wanted & names(mutant)]


def quick_runs_first(
    times: Mapping[Task, float], options: grader.Options
) -> list[tuple[float, Task, range]]:
    """Takes the seconds of some tasks. Returns their runs, each with its seconds and its seeds."""
    runs = []
    for task, seconds in times.items():
        seeds = options.seeds_of(task)
        runs.append((seconds, task, seeds))
        if seconds > QUICK_SECONDS and (few := len(seeds) // SHORT_RUN_DIVISOR):
            runs.append((seconds / SHORT_RUN_DIVISOR, task, seeds[:few]))
    return sorted(runs, key=lambda run: run[0])


class GeneratedTrials:
    """Grades mutants in one copy of the tree, below `folder`."""

    def __init__(
        self, workspace: Workspace, folder: Path, tree: Tree, manifest: Manifest, seeds: int | None
    ) -> None:
        self._stop = threading.Event()
        self._tree = TrialTree(workspace, folder / "generated", tree, folder / "logs", self._stop)
        self._programs = {part.id: part.program for part in manifest.parts}
        self._options = grader.Options(seeds=seeds)
        self._baselines: list[Baseline] = []

    def prepare(self, tasks: Sequence[Task], mutants: Sequence[Generated], jobs: int) -> None:
        """Builds the tasks, and finds out which mutants matter in each. Errors: Failure."""
        size = 1 + max((one.mutation.number for one in mutants), default=0)
        self._tree.restore()
        with Step(f"building all mutants in {shown(self._tree.root)}"):
            try:
                self._tree.build("generated", sorted({self._programs[t.part] for t in tasks}))
            except Broken as broken:
                raise Failure(f"the tree with the mutants does not build: {broken}") from broken
        with Step(f"running {len(tasks)} tasks without mutants"):
            with thread_pool(jobs, self._stop) as pool:
                self._baselines = list(pool.map(lambda task: self._baseline(task, size), tasks))

    def is_reached(self, mutant: Generated) -> bool:
        """Returns whether a mutant matters in a task of its own part."""
        return any(one.task.part == mutant.part for one in self._reaching(mutant))

    def run(self, mutants: Sequence[Generated], jobs: int, own_part: bool) -> Iterator[Fate]:
        """Yields the fate of each mutant as soon as it is known."""
        with thread_pool(jobs, self._stop) as pool:
            for future in as_completed([pool.submit(self._try, one, own_part) for one in mutants]):
                yield future.result()

    def _baseline(self, task: Task, map_size: int) -> Baseline:
        name = f"build/{task.id}.map"
        file = self._tree.root / name
        file.write_bytes(bytes(map_size))
        seeds, limit = self._options.seeds_of(task), self._options.limit_seconds(task)
        found = self._run(task, seeds, f"TINYKV_MUTANT_MAP={name}", limit)
        if found.verdict != verdicts.PASSED:
            raise Failure(f"{task.id} does not pass without mutants: {found.sentence}")
        return Baseline(task, found.seconds, file.read_bytes())

    def _reaching(self, mutant: Generated) -> list[Baseline]:
        return [one for one in self._baselines if one.reached[mutant.mutation.number]]

    def _try(self, mutant: Generated, own_part: bool) -> Fate:
        """Runs the tasks in which the mutant matters: first those of its part, and quick ones."""
        times = {one.task: one.seconds for one in self._reaching(mutant)}
        runs = quick_runs_first(times, self._options)
        own = [run for run in runs if run[1].part == mutant.part]
        others = [] if own_part else [run for run in runs if run[1].part != mutant.part]
        for seconds, task, seeds in own + others:
            limit = seconds * SLOWNESS_MAX + EXTRA_SECONDS
            found = self._run(task, seeds, switches.turning_on(mutant.mutation.number), limit)
            if found.is_kill:
                return Fate(mutant, self.is_reached(mutant), found)
        return Fate(mutant, self.is_reached(mutant))

    def _run(self, task: Task, seeds: range, variable: str, limit_seconds: float) -> Found:
        return self._tree.run_task(self._programs[task.part], task, seeds, variable, limit_seconds)
