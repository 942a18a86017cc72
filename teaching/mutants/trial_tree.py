"""A copy of the tree in which mutants are built and graded one after the other.

The copy is kept between runs. Only changed files are written, so that a build compiles only what
has changed. After an interrupted run, restore() repairs it.
"""

from __future__ import annotations

import contextlib
import hashlib
import json
import os
import re
import subprocess
import tempfile
import threading
import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from tinykv import gtest_report
from tinykv.console import duration
from tinykv.files import listed
from tinykv.grade import task_process, verdicts
from tinykv.grade.export import STEP_SUMMARY
from tinykv.grade.grader import Options, Runner
from tinykv.grade.points import Task
from tinykv.grade.report import first_error, first_errors
from tinykv.grade.task_process import Interrupted
from tinykv.workspace import Workspace, shown

from .. import copies
from ..handout.tree import Tree, write_tree
from .patches import FOLDERS

PRESET = "release"
REPORT = "build/grade.json"

# The time limit of a test program. The limits of tasks are in the manifest.
TEST_SECONDS_MAX = 300
# The number of random inputs that RapidCheck tries for each property.
PROPERTY_RUNS = 300
# The simulation of the product must find a bug within this many seeds, of a few seconds each.
SIMULATION = "simulation_test"
SIMULATION_SEEDS = 200
SEED_SECONDS_MAX = 20
# A seed of these tests takes much longer, so they run only their usual seeds, within this time.
LOAD_TESTS = "Overload.*:Growth.*"
LOAD_SECONDS_MAX = 1800

# A cancelled program has this much time to end its child processes.
END_SECONDS_MAX = 10
POLL_SECONDS = 0.1

SENTENCE_LENGTH_MAX = 300

RUNNING_CASE = re.compile(r"^\[ RUN      \] (\S+)", re.MULTILINE)
PLACE = re.compile(r"\S+:\d+:?")


@dataclass(frozen=True)
class Found:
    """The result of one task or test program."""

    task: str  # For a test program: "PROGRAM: CASE".
    verdict: str  # One of verdicts.ALL.
    sentence: str = ""
    seed: int | None = None
    seconds: float = 0.0  # The time until the first failure, or the whole duration.

    @property
    def name(self) -> str:
        """The name of the task or of the test program."""
        return self.task.partition(":")[0]

    @property
    def is_kill(self) -> bool:
        """Whether the task or test has detected a bug."""
        return self.verdict in verdicts.FAILURES


class Broken(Exception):
    """The tree does not compile, or its graders do not run."""


class TrialTree:
    """A tree below build/mutants."""

    def __init__(
        self,
        checkout: Workspace,
        root: Path,
        reference: Tree,
        logs: Path,
        stop: threading.Event,
    ) -> None:
        self.root = root
        self._checkout = checkout
        self._workspace = Workspace(root)
        # Patches and documents do not influence the graders, so the digest must not depend on them.
        self._reference = {
            name: file
            for name, file in reference.items()
            if not name.startswith(FOLDERS) and not name.endswith((".patch", ".md"))
        }
        self._logs = logs
        self._stop = stop

    @property
    def digest(self) -> str:
        """A digest of the reference."""
        digest = hashlib.sha256()
        for name, file in sorted(self._reference.items()):
            digest.update(f"{name}\0{file.mode}\0{len(file.content)}\0".encode() + file.content)
        return digest.hexdigest()

    def restore(self) -> None:
        """Makes the tree equal to the reference. The first call creates the tree."""
        copies.create(self._checkout, self.root)
        for name in listed(self._workspace) if self.root.exists() else []:
            if name not in self._reference:
                (self.root / name).unlink()
        write_tree(self._reference, self.root)

    def run(
        self,
        name: str,
        tasks: Sequence[str],
        tests: Sequence[str],
        seeds: int | None,
        strict: bool = True,
    ) -> list[Found]:
        """Builds and runs tasks and test programs. `name` is the name of the log."""
        flags = [] if seeds is None else ["--seeds", str(seeds)]
        flags += ["--strict"] if strict else []
        found = self._grade(name, tasks, flags) if tasks else []
        if tests:
            self.build(name, tests)
        return found + [self.run_test(test, seeds) for test in tests]

    def run_task(
        self, program: str, task: Task, seeds: range, variable: str, limit_seconds: float
    ) -> Found:
        """Runs a grader that is built, with a variable that sets the switches of switch.h."""
        words = ["env", variable, f"build/{PRESET}/bin/{program}"]
        words = copies.command(self._checkout, self.root, words)
        runner = Runner(self.root, self._stop, Options(strict=True))
        judged, ended = runner.run(words, task, seeds, limit_seconds, ["--no-shrink"])
        return Found(task.id, judged.verdict, judged.sentence, judged.seed, ended.seconds)

    def fails_again(self, name: str, failure: Found) -> bool:
        """Runs only the seed of a failure, as its report tells a student to do."""
        flags = ["--seed", str(failure.seed), "--strict"]
        return self._grade(name, [failure.task], flags)[0].is_kill

    def build(self, name: str, targets: Sequence[str]) -> None:
        """Builds these targets. Errors: Broken."""
        command = ["./tinykv", "build", PRESET]
        command += [word for target in targets for word in ("--target", target)]
        begin = self.log(name).stat().st_size if self.log(name).exists() else 0
        if self._call(name, command) != 0:
            said = self.log(name).read_bytes()[begin:].decode(errors="replace")
            error = self._relative(first_error(first_errors(said)))
            raise Broken(f"{' and '.join(targets)} could not be built: {error}")

    def log(self, name: str) -> Path:
        """Returns the path of a log."""
        return self._logs / f"{name}.log"

    def _grade(self, name: str, tasks: Sequence[str], flags: Sequence[str]) -> list[Found]:
        """Runs ./tinykv grade in this tree."""
        report = self.root / REPORT
        report.unlink(missing_ok=True)
        command = ["env", "-u", STEP_SUMMARY]  # No mutant belongs in a GitHub workflow's summary.
        command += ["./tinykv", "grade", "--preset", PRESET, "--json", REPORT]
        command += [word for task in tasks for word in ("--only", task)]
        self._call(name, [*command, *flags])
        try:
            read = json.loads(report.read_text(encoding="utf-8"))["tasks"]
            found = [found_of(task) for task in read]
        except (OSError, ValueError, KeyError):
            raise Broken(f"no report of the graders; see {shown(self.log(name))}") from None
        for one in found:
            if one.verdict == verdicts.NOT_BUILT:
                raise Broken(one.sentence)
        return sorted(found, key=lambda one: tasks.index(one.task))

    def _call(self, name: str, command: Sequence[str]) -> int:
        """Runs a program in this tree and appends its output to a log. Returns its exit status."""
        with self.log(name).open("ab") as file:
            child = subprocess.Popen(
                copies.command(self._checkout, self.root, command),
                cwd=self.root,
                stdin=subprocess.DEVNULL,
                stdout=file,
                stderr=subprocess.STDOUT,
                close_fds=False,  # The program inherits the lock; see locked() in command.py.
                process_group=0,
            )
            try:
                while not self._stop.is_set():
                    with contextlib.suppress(subprocess.TimeoutExpired):
                        return child.wait(POLL_SECONDS)
                raise Interrupted
            except BaseException:
                end(child)
                raise

    def run_test(self, program: str, seeds: int | None, *variables: str) -> Found:
        """Runs a test program that is built, until the first case fails."""
        parameters = f"seed=1 max_success={seeds or PROPERTY_RUNS} noshrink=1"
        settings = [f"RC_PARAMS={os.environ.get('RC_PARAMS', parameters)}", *variables]
        if program != SIMULATION:
            return self._run_cases(program, settings, TEST_SECONDS_MAX)
        seeds = seeds or SIMULATION_SEEDS
        faults = [*settings, f"GTEST_FILTER=-{LOAD_TESTS}", f"TINYKV_TEST_SEEDS={seeds}"]
        first = self._run_cases(program, faults, TEST_SECONDS_MAX + seeds * SEED_SECONDS_MAX)
        if first.verdict != verdicts.PASSED:
            return first
        last = self._run_cases(program, [*settings, f"GTEST_FILTER={LOAD_TESTS}"], LOAD_SECONDS_MAX)
        return replace(last, seconds=first.seconds + last.seconds)

    def _run_cases(self, program: str, settings: Sequence[str], limit: int) -> Found:
        """Runs a test program for up to `limit` seconds, with `settings` in its environment."""
        with tempfile.TemporaryDirectory(dir=self._logs, ignore_cleanup_errors=True) as results:
            words = ["env", *settings, f"GTEST_OUTPUT=xml:{results}/"]
            ended = task_process.run(
                [*words, self._workspace.program(PRESET, program), "--gtest_fail_fast"],
                cwd=self.root,
                limit_seconds=limit,
                stop=self._stop,
                result_flag=None,
            )
            found = found_of_test(program, ended, Path(results), limit)
        return replace(found, sentence=self._relative(found.sentence))

    def _relative(self, text: str) -> str:
        """Returns `text` with relative paths. They may begin with this tree or the checkout."""
        return text.replace(f"{self.root}/", "").replace(f"{self._checkout.root}/", "")


def found_of(task: Mapping) -> Found:
    """Converts a task from the report of ./tinykv grade."""
    seconds = task["seconds"] if task["failed_after"] is None else task["failed_after"]
    return Found(task["task"], task["verdict"], task["sentence"], task["seed"], seconds)


def found_of_test(
    program: str, ended: task_process.Ended, results: Path, limit: int = TEST_SECONDS_MAX
) -> Found:
    """Derives the result of a test program from its exit status and its report."""

    def found(task: str, verdict: str, sentence: str = "") -> Found:
        return Found(task, verdict, sentence, None, round(ended.seconds, 3))

    begun = RUNNING_CASE.findall(ended.stdout)
    running = f"{program}: {begun[-1]}" if begun else program
    if ended.over_limit:
        given_up = f"It exceeded its time limit of {duration(limit)}."
        return found(running, verdicts.TOO_SLOW, given_up)
    reports = gtest_report.reports_of(results, program)
    ran = gtest_report.Program(program, ended.status == 0, "", ended.stderr)
    counted = gtest_report.tally([ran], results)
    if reports and counted.failed and counted.failed[0].name != program:
        case = counted.failed[0]
        return found(case.name, verdicts.WRONG, sentence_of(case.message))
    if ended.status == 0 and reports:
        nothing = counted.passed == 0
        return found(program, verdicts.NOT_RUN if nothing else verdicts.PASSED)
    if ended.status in (126, 127) and not begun:  # The program could not be started.
        return found(program, verdicts.NOT_RUN, ended.stderr.strip())
    check = [line for line in ended.stderr.splitlines() if "check failed: " in line][:1]
    return found(running, verdicts.CRASHED, " ".join([verdicts.crash(ended), *check]))


def sentence_of(message: str) -> str:
    """Returns the message of a failed case as one line without file names."""
    lines = [line.strip() for line in message.splitlines()]
    said = [line for line in lines if line and line != "Failed" and not PLACE.fullmatch(line)]
    if said and said[0].startswith("Falsifiable "):
        # RapidCheck prints the failing input first. The reason follows the call of an RC_ macro.
        calls = [number for number, line in enumerate(said) if line.startswith("RC_")]
        if calls and calls[-1] + 1 < len(said):
            said = [said[calls[-1] + 1], f"({said[0]})"]
    text = " ".join(said)
    return text if len(text) <= SENTENCE_LENGTH_MAX else text[: SENTENCE_LENGTH_MAX - 1] + "…"


def end(child: subprocess.Popen) -> None:
    """Ends a child process and its group. The child gets time to clean up."""
    if child.returncode is not None:
        return
    child.terminate()
    deadline = time.monotonic() + END_SECONDS_MAX
    while not task_process.has_ended(child.pid) and time.monotonic() < deadline:
        time.sleep(POLL_SECONDS)
    # wait() was not called for the child yet, so no other process group can have its id.
    task_process.kill_group(child.pid)
    child.wait()
