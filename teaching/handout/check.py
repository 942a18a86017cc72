"""./tinykv handout --check: proves that the hand-out works and that its tasks name the right holes.

Each variant of the hand-out has some open holes, and the reference solution in the others. It is
graded like a student's tree. Tasks that name an open hole must be "not started", others "passed".

The student's hand-out has all holes open, and exists at two levels. All other variants use a second
tree, which is built once. There, a switch before each solution can open the hole
(teaching/handout/files/switched_holes.h).

A task that never reaches a hole runs the same way whether the hole is open or not. So each task runs
once with all holes filled, and then only for the holes that it has reached or names.

In both trees, another switch makes bodies return a constant (constants.py). Then no task may pass.
"""

from __future__ import annotations

import itertools
import json as json_library
import os
import sys
import tempfile
from collections.abc import Collection, Iterator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from pathlib import Path

from tinykv import packages, setup
from tinykv.console import GREEN, RED, Failure, Step, colour, say
from tinykv.course import OPEN, Course
from tinykv.grade import points, verdicts
from tinykv.grade.points import Task
from tinykv.grade.verdicts import NOT_STARTED, PASSED
from tinykv.holes import part_of
from tinykv.process import follow
from tinykv.workspace import Workspace, shown

from .. import copies
from . import open_classes
from .constants import CONSTANT, CONSTANT_HOLES, CONSTANTS, with_constants
from .tree import (
    TRACK_MANIFEST,
    Tree,
    exercises_of,
    holes_of,
    lay_out,
    origin,
    plain_tree,
    read_reference,
    student_tree,
    switched_tree,
    verify,
)

lazy from tests.lint.checks import quick_checks, run_checks

PROOFS = {
    "handout": "with all holes open, it builds without warnings, keeps the house rules and scores 0",
    "open": "the same for --level open, where students write whole classes",
    "track": "the same for --track engine",
    "engine": "the same for --track engine --own-engine",
    "stages": "the same for --through 1, 2 and 3",
    "ablation": "with one hole open, exactly the tasks that name it are not started",
    "filling": "with one hole filled, exactly the tasks that need no other hole pass",
    "constants": "no task passes if the bodies of its part are empty or return a constant",
}

# The proofs in which all holes are open, with their hand-outs. Each recompiles little of the last.
LEVELS = {
    "handout": [Course()],
    "stages": [Course(through=stage) for stage in "321"],
    "track": [Course(tracks=("engine",))],
    "open": [Course(OPEN)],
    "engine": [Course(tracks=("engine",), own_engine=True)],
}
# These hand-outs are also graded with constant bodies. The others have no further exercises.
WITH_CONSTANTS = ("handout", "track", "open")

# This environment variable contains the ids of the open holes, separated by commas.
OPEN_HOLES = "TINYKV_OPEN_HOLES"
# This one names the folder in which a run records the holes that it reaches.
REACHED_HOLES = "TINYKV_REACHED_HOLES"
INSPECT = (
    "import sys; sys.path[0] = 'tools'; from tinykv.grade.inspection import findings; "
    "from tinykv.workspace import here; sys.exit('; '.join(findings(here(), 'release')) or 0)"
)
SEEDS = 8  # The number of seeds for each task.

SIGNS = "+ passed, o not started, . not in its program, ! neither, ? not as expected"
FAILED = "failed"  # Stands for each of verdicts.FAILURES.
# The task is not part of the proof, such as a task of the engine for a hole of a stage.
NOT_IN_IT = "not in its program"


@dataclass(frozen=True)
class Variant:
    """A hand-out to grade. `hole` is the only open hole, or the only filled one.

    With a `constant`, the open holes return it. `hole` is then the only part that is not solved.
    """

    proof: str
    hole: str | None
    open: frozenset[str]
    course: Course = field(default_factory=Course)
    constant: str | None = None

    @property
    def level(self) -> str | None:
        """Its hand-out in LEVELS, or None for the tree with the switches."""
        if self.hole is not None:
            return None
        return next(proof for proof, courses in LEVELS.items() if self.course in courses)

    @property
    def environment(self) -> dict[str, str]:
        """The variables that set its switches."""
        names = ",".join(sorted(self.open))
        if self.constant:
            return {CONSTANT_HOLES: names, CONSTANT: self.constant}
        return {} if self.level else {OPEN_HOLES: names}

    @property
    def log(self) -> str:
        """The name of its log."""
        where = [self.level or self.course.level, self.constant] if self.constant else []
        return "-".join(filter(None, (self.proof, self.hole, *where)))

    def expected(self, task: Task) -> str:
        """Returns the verdict that a task must have."""
        if self.constant:
            return FAILED
        return NOT_STARTED if self.open & set(task.holes) else PASSED

    def has(self, task: Task) -> bool:
        """Returns whether a task is part of the proof."""
        is_of_track = task.part.startswith("e")
        if self.hole is not None and self.constant:
            return task.part == self.hole
        if self.hole is not None:
            # Which holes a whole system reaches depends on its timing.
            return is_of_track == is_exercise_of_track(self.hole) and not task.after
        return is_of_track == bool(self.course.tracks) and self.course.is_released(task.part)

    @property
    def title(self) -> str:
        """The name of the variant in findings."""
        return self.heading.replace("constants", f"the constant '{self.constant}'", 1)

    @property
    def heading(self) -> str:
        """The name of its step. Variants that differ only in their constant share one."""
        if self.constant:
            where = f"part {self.hole}" if self.hole else "all parts"
            if self.course != Course():
                where += f" of the {'track' if self.course.tracks else 'open level'}"
            return f"constants in {where}"
        return {
            "handout": "all holes open",
            "open": "all classes open",
            "track": "the engine track open",
            "engine": "the engine track open, without the given engine",
            "stages": f"all holes open, through stage {self.course.through}",
            "ablation": f"only {self.hole} open",
            "filling": f"only {self.hole} filled",
        }[self.proof]


@dataclass
class Graded:
    """The verdicts of a variant."""

    variant: Variant
    verdicts: Mapping[str, str]
    findings: list[str] = field(default_factory=list)


def run(workspace: Workspace, only: str | None, seeds: int, json: Path | None) -> int:
    """Runs all proofs or `only` one, and prints the result. Returns the exit status."""
    reference = read_reference(workspace)
    holes = [hole.id for found in holes_of(reference).values() for hole in found]
    track = [one.id for one in exercises_of(reference, TRACK_MANIFEST)]
    holes += track
    tasks = points.load(workspace).tasks
    findings = [*manifest_findings(holes, tasks)]
    if findings:
        raise Failure(f"{points.MANIFEST} and the holes disagree; see above", "\n".join(findings))
    classes = [one.id for one in exercises_of(reference, open_classes.MANIFEST)]
    wanted = [one for one in variants(holes, classes) if only in (None, one.proof)]
    wanted = [one for one in wanted if track or not one.course.tracks]
    wanted = [one for one in wanted if one.course.through < tasks[-1].part[0] or one.proof != "stages"]
    graded = prove(Bench(workspace, reference), wanted, tasks, seeds)
    findings += [finding for one in graded for finding in one.findings]
    show(tasks, graded, findings)
    if json is not None:
        report = json_library.dumps(as_json(tasks, graded, findings), indent=1)
        json.write_text(report + "\n", encoding="utf-8")
    return 1 if findings else 0


def manifest_findings(holes: Collection[str], tasks: Sequence[Task]) -> Iterator[str]:
    """Reports holes without a task, and tasks that name no hole or an unknown one."""
    named = {hole for task in tasks for hole in task.holes}
    yield from (f"no task names the hole {hole}" for hole in holes if hole not in named)
    for task in tasks:
        if not task.holes:
            yield f"task {task.id} names no hole, so it always passes"
        for hole in task.holes:
            if hole not in holes:
                yield f"task {task.id} names the unknown hole {hole}"


def is_exercise_of_track(hole: str) -> bool:
    """Returns whether a hole is in the engine. The stages do not need these: they have ours."""
    return hole.startswith("E")


def variants(holes: Sequence[str], classes: Sequence[str]) -> list[Variant]:
    """Returns the hand-outs for all proofs. `classes` are the exercises of the open level."""
    every = frozenset(holes)
    wanted = []
    for proof, courses in LEVELS.items():
        wanted += [Variant(proof, None, every, course) for course in courses]
        if proof in WITH_CONSTANTS:
            wanted += constant_variants(None, every.union(classes), courses[0])
    for part in dict.fromkeys(map(part_of, sorted(holes))):
        guided = frozenset(hole for hole in holes if part_of(hole) == part)
        wanted += constant_variants(part, guided, Course())
        if whole := [one for one in classes if part_of(one) == part]:
            wanted += constant_variants(part, guided.union(whole), Course(OPEN))
    for hole in holes:
        others = {one for one in holes if is_exercise_of_track(one) == is_exercise_of_track(hole)}
        wanted.append(Variant("filling", hole, frozenset(others - {hole})))
    return wanted + [Variant("ablation", hole, frozenset([hole])) for hole in holes]


def constant_variants(part: str | None, holes: frozenset[str], course: Course) -> list[Variant]:
    """Returns a hand-out for each constant."""
    return [Variant("constants", part, holes, course, constant) for constant in CONSTANTS]


def prove(
    bench: Bench, wanted: Sequence[Variant], tasks: Sequence[Task], seeds: int
) -> list[Graded]:
    """Grades the variants, and records everything that is not as expected."""
    graded = []
    # The constants of one hand-out run together, because tasks with real servers mostly wait.
    for _, group in itertools.groupby(wanted, lambda one: (one.heading, one.course)):
        together = list(group)
        troubles = bench.prepare(together[0])
        with Step(together[0].heading) as step, ThreadPoolExecutor(len(together)) as pool:
            results = list(pool.map(lambda one: bench.grade(one, tasks, seeds), together))
            results[0].findings += troubles
            for one in results:
                one.findings += wrong_verdicts(one, tasks)
            findings = [finding for one in results for finding in one.findings]
            step.result(counted(findings) if findings else "as expected")
        graded += results
    return graded


def wrong_verdicts(graded: Graded, tasks: Sequence[Task]) -> list[str]:
    """Reports the tasks whose verdict is not as expected."""
    found = []
    for task in filter(graded.variant.has, tasks):
        verdict = graded.verdicts.get(task.id, "not run")
        expected = graded.variant.expected(task)
        if expected != (FAILED if verdict in verdicts.FAILURES else verdict):
            found.append(f"{graded.variant.title}: {task.id} is {verdict}, should be {expected}")
    return found


class Bench:
    """The student's hand-out, and a second tree in which each hole has a switch.

    Only changed files are written, so that a build compiles only what has changed. The hand-out is
    built without the first lines that name the owners of the files. These would move all other
    lines, so the compiler cache would be useless. A third tree has them, and is not built.
    """

    def __init__(self, workspace: Workspace, reference: Tree) -> None:
        self._checkout = workspace
        self._folder = workspace.root / "build" / "handout-check"
        self._handout = Workspace(self._folder / "tree")
        self._released = Workspace(self._folder / "released")
        self._switched = Workspace(self._folder / "switched")
        self._reference = reference
        self._origin = origin(workspace)
        self._course: Course | None = None  # That of the hand-out that is built.
        self._is_switched_ready = False
        self._reached: dict[str, set[str] | None] = {}

    def prepare(self, variant: Variant) -> list[str]:
        """Creates the tree for a variant. Returns the problems that it finds."""
        if variant.level:
            if variant.course == self._course:
                return []
            self._course = variant.course
            self._lay_out(plain_tree(self._reference, self._origin, variant.course), self._handout)
            lay_out(student_tree(self._reference, self._origin, variant.course), self._released)
            return self._troubles_of_the_handout(variant)
        if self._is_switched_ready:
            return []
        self._lay_out(switched_tree(self._reference, self._origin), self._switched)
        self._is_switched_ready = True
        with Step("building the hand-out with a switch at each hole"):
            words = build_command([part.program for part in points.load(self._checkout).parts])
            built = self._tinykv(self._switched, "build-switched", words) == 0
        log = self._log("build-switched")
        if not built:
            return [f"the hand-out with switches does not build; see {log}"]
        return self._flags(self._switched, "flags-switched")

    def _flags(self, tree: Workspace, log: str) -> list[str]:
        """Reports if our own code in the students' files is taken for a forgery."""
        is_flagged = self._logged(tree, log, [sys.executable, "-c", INSPECT]) != 0
        return [f"honest code is flagged; see {self._log(log)}"] if is_flagged else []

    def _lay_out(self, tree: Tree, workspace: Workspace) -> None:
        """Writes a tree that will be built."""
        if copies.create(self._checkout, workspace.root):
            # Make ninja run CMake again, which must notice that the copy is now a hand-out.
            (workspace.root / "CMakeLists.txt").touch()
        lay_out(with_constants(tree, self._reference), workspace)

    def _troubles_of_the_handout(self, variant: Variant) -> list[str]:
        """Returns all problems of the hand-out except for its points."""
        setup.ensure(packages.BUILD)
        setup.ensure_linters()
        found = []
        # Build everything (no targets) at the guided level. Otherwise, leave out tests of given code.
        graders = [part.program for part in points.load(self._handout).parts]
        stages = [f"{folder.name}/all" for folder in self._handout.root.glob("stage?-*")]
        targets = {"open": [*stages, *graders], "engine": ["grade-1"], "constants": graders}
        log = f"build-{variant.level}{variant.course.through}"
        with Step(f"building the hand-out with {variant.title}"):
            if self._tinykv(self._handout, log, build_command(targets.get(variant.proof, []))) != 0:
                found.append(f"the hand-out does not build; see {self._log(log)}")
        found += self._flags(self._handout, f"flags-{variant.level}{variant.course.through}")
        for case in run_checks(quick_checks(self._released)).failed:
            found += case.message.splitlines()
        for name in ("handout", "mutants"):
            if self._tinykv(self._handout, "hidden", [name, "-h"]) == 0:
                found.append(f"the hand-out has the command {name}")
        try:
            verify(self._reference, variant.course)
        except Failure as failure:
            found.append(failure.details)
        return found

    def grade(self, variant: Variant, tasks: Sequence[Task], seeds: int) -> Graded:
        """Grades a variant with the ./tinykv of its tree."""
        spared = {task.id: NOT_IN_IT for task in tasks if not variant.has(task)}
        if variant.proof == "ablation":
            others = [one for one in filter(variant.has, tasks) if variant.hole not in one.holes]
            for task in others:
                reached = self._holes_reached_by(task, seeds)
                if reached is not None and variant.hole not in reached:
                    spared[task.id] = PASSED
        if len(spared) == len(tasks):
            return Graded(variant, spared)
        name = variant.log
        tree = self._handout if variant.level else self._switched
        file = f"build/grade-{name}.json"
        report = tree.root / file
        report.unlink(missing_ok=True)
        # A constant must fail with the seeds that give the points. The first failure ends a task.
        words = ["grade", *([] if variant.constant else ["--seeds", str(seeds)]), "--json", file]
        if spared:
            for task in tasks:
                words += [] if task.id in spared else ["--only", task.id]
        status = self._tinykv(tree, name, words, variant.environment)
        try:
            found = json_library.loads(report.read_text(encoding="utf-8"))
            judged = {task["task"]: task["verdict"] for task in found["tasks"]}
        except (OSError, ValueError, KeyError):
            log = self._log(name)
            return Graded(variant, {}, [f"{variant.title}: no report of the graders; see {log}"])
        graded = Graded(variant, judged | spared)
        if (status == 0) != all(task["verdict"] == PASSED for task in found["tasks"]):
            graded.findings.append(f"{variant.title}: ./tinykv grade exits with {status}")
        if variant.proof in LEVELS and found["points"] != 0:
            graded.findings.append(f"{variant.title}: {found['points']} points, should be 0")
        return graded

    def _holes_reached_by(self, task: Task, seeds: int) -> set[str] | None:
        """Returns the holes that a task reaches if all are filled.

        Returns None if the task then fails, or does not record the holes that it names.
        """
        if task.id not in self._reached:
            words = ["grade", "--seeds", str(seeds), "--only", task.id]
            # A copy may hide the checkout, so the folder must be outside of it.
            with tempfile.TemporaryDirectory(prefix="tinykv-holes-") as folder:
                log = f"reached-{task.id}"
                status = self._tinykv(self._switched, log, words, {REACHED_HOLES: folder})
                reached = set(os.listdir(folder))
            self._reached[task.id] = reached if status == 0 and reached >= set(task.holes) else None
        return self._reached[task.id]

    def _log(self, name: str) -> str:
        return shown(self._folder / f"{name}.log")

    def _tinykv(
        self, tree: Workspace, log: str, words: Sequence[str], env: Mapping[str, str] | None = None
    ) -> int:
        """Runs the ./tinykv of a tree. Returns its exit status."""
        return self._logged(tree, log, ["./tinykv", *words], env)

    def _logged(
        self,
        tree: Workspace,
        log: str,
        command: Sequence[str],
        env: Mapping[str, str] | None = None,
    ) -> int:
        """Runs a program in a tree and writes its output to a log. Returns its exit status."""
        command = copies.command(self._checkout, tree.root, command)
        with (self._folder / f"{log}.log").open("w", encoding="utf-8") as file:
            return follow(command, lambda line: print(line, file=file), cwd=tree.root, env=env)


def build_command(targets: Sequence[str]) -> list[str]:
    """Returns the words after ./tinykv that build `targets`, or everything if there are none."""
    return ["build", *(word for target in targets for word in ("--target", target))]


def counted(findings: Sequence[str]) -> str:
    """Returns the number of findings as text."""
    return "1 finding" if len(findings) == 1 else f"{len(findings)} findings"


def show(tasks: Sequence[Task], graded: Sequence[Graded], findings: Sequence[str]) -> None:
    """Prints the tables and the findings."""
    for proof in PROOFS:
        if rows := table(proof, tasks, graded):
            say("\n".join(["", *rows]))
    say()
    for finding in findings:
        say(finding)
    verdict = "the hand-out is correct" if not findings else counted(findings)
    say(colour(verdict, RED if findings else GREEN))


def table(proof: str, tasks: Sequence[Task], graded: Sequence[Graded]) -> list[str]:
    """Returns a table of tasks and runs. SIGNS explains its cells."""
    runs = [one for one in graded if one.variant.proof == proof]
    if not runs:
        return []
    if proof == "constants":  # A table of so many runs would only repeat the findings.
        count = sum(run.variant.has(task) for run in runs for task in tasks)
        return [f"{proof}: {PROOFS[proof]}  ({count} runs of tasks)"]
    width = max(len(task.id) for task in tasks)
    lines = [f"{proof}: {PROOFS[proof]}  ({SIGNS})"]
    if proof not in LEVELS:
        lines += [f"  {number:>2} {run.variant.hole}" for number, run in enumerate(runs, start=1)]
    heads = "".join(f"{number:>3} " for number in range(1, len(runs) + 1))
    lines.append(f"  {'':<{width}}{heads}" if proof not in LEVELS else "")
    for task in (task for task in tasks if any(one.variant.has(task) for one in runs)):
        cells = "".join(f"  {cell(one, task)}" for one in runs)
        lines.append(f"  {task.id:<{width}}{cells}".rstrip())
    return lines


def cell(graded: Graded, task: Task) -> str:
    """Returns a verdict as two characters."""
    verdict = graded.verdicts.get(task.id, "not run")
    sign = {PASSED: "+", NOT_STARTED: "o", NOT_IN_IT: "."}.get(verdict, "!")
    return sign + ("?" if wrong_verdicts(graded, [task]) else " ")


def as_json(tasks: Sequence[Task], graded: Sequence[Graded], findings: Sequence[str]) -> dict:
    """Returns the content of the JSON file."""
    return {
        "holds": not findings,
        "findings": list(findings),
        "runs": [
            {
                "proof": one.variant.proof,
                "hole": one.variant.hole,
                "constant": one.variant.constant,
                "open": sorted(one.variant.open),
                "tasks": [
                    {
                        "task": task.id,
                        "verdict": one.verdicts.get(task.id, "not run"),
                        "expected": one.variant.expected(task),
                    }
                    for task in filter(one.variant.has, tasks)
                ],
            }
            for one in graded
        ],
    }
