"""Decides which solutions must run, and runs each of them once, however many students have it."""

import hashlib
import re
import tempfile
import threading
import time
from collections.abc import Callable, Collection, Sequence
from concurrent.futures import as_completed
from pathlib import Path, PurePosixPath

from tinykv import course, machine
from tinykv.classroom import autograde, layout, sandbox
from tinykv.classroom import kit as kits
from tinykv.classroom.autograde import Solution
from tinykv.classroom.kit import Kit
from tinykv.classroom.marks import Mark, entries_of, marks_of
from tinykv.console import Failure
from tinykv.files import listed
from tinykv.git import git
from tinykv.grade import verdicts
from tinykv.grade.report import printable
from tinykv.process import thread_pool
from tinykv.workspace import HANDOUT, Workspace

from .collection import Collected
from .ledger import Ledger, Run, Version
from .slots import is_final

# These files and these lines of a manifest change no verdict.
WITHOUT_EFFECT = re.compile(rf"\..*|docs/.*|.*\.md|LICENSE|{HANDOUT}|{re.escape(course.FILE)}")
POINTS_AND_TITLES = re.compile(rb"^(?:points|title) *=.*\n", re.MULTILINE)


def graders_of(release: Workspace) -> str:
    """Returns a digest of all that a verdict may depend on in a release."""
    digest = hashlib.sha256()
    for name in (name for name in listed(release) if not WITHOUT_EFFECT.fullmatch(name)):
        content = (release.root / name).read_bytes()
        content = POINTS_AND_TITLES.sub(b"", content) if name.endswith("/points.toml") else content
        digest.update(f"{name}\0{len(content)}\0".encode() + content)
    return digest.hexdigest()


def counting_files(release: Workspace, ledger: Ledger, digest: str) -> dict[str, bytes]:
    """Returns the kept files of a solution that a release takes."""
    editable = layout.editable_files(release)
    own = {str(PurePosixPath(name).with_name("own")) for name in editable}
    # The release may have changed since the collection. A solved part is no longer editable.
    return {
        name: content
        for name, content in ledger.files(digest).items()
        if name in editable or str(PurePosixPath(name).parent) in own
    }


class Grading:
    """One grading of a class. `parts` are the names of parts, and not of stages."""

    def __init__(
        self,
        release: Workspace,
        parts: Sequence[str],
        seed_base: int,
        limits: sandbox.Limits,
        ledger: Ledger,
    ) -> None:
        self.release, self.parts, self.ledger = release, parts, ledger
        self.graders = graders_of(release)
        self.asked: Collection[str] = ()  # The ids of the students to grade again.
        self._seed_base, self._limits = seed_base, limits
        self._new: dict[str, str] = {}  # The runs of this command, by their digests.
        self._marks: dict[str, list[Mark]] = {}
        self._stop = threading.Event()

    def marks(self, run: str) -> list[Mark]:
        """Returns the marks of a run, with today's points and weights."""
        if run not in self._marks:
            report = self.ledger.run(run).graded.report if run else ""
            self._marks[run] = marks_of(self.release, self.parts, report.encode())
        return self._marks[run]

    def is_later(self, commit: str) -> bool:
        """Returns whether the release has this commit, but an earlier one is checked out."""
        root = self.release.root
        if not commit or not (root / ".git").exists():
            return False
        return bool(git(root, "rev-list", "-1", f"HEAD..{commit}").stdout)

    def results(self, one: Collected) -> list[tuple[int, Version, str | None]]:
        """Returns the late days, the version and the run of each candidate that may be the best.

        The run is None if the version must still be graded, and empty if that is impossible.
        """
        found: list[tuple[int, Version, str | None]] = []
        for late_days, version in one.candidates():
            run = self._run_for(one, version.digest)
            found.append((late_days, version, run))
            if run is None or all(mark.verdict == verdicts.PASSED for mark in self.marks(run)):
                break
        return found

    def _run_for(self, one: Collected, digest: str) -> str | None:
        """Returns the run that counts for a student's solution. Errors: Failure."""
        if not digest:
            return ""
        own, can_run = one.entry.runs.get(digest), self.ledger.has_files(digest)
        is_asked = one.student.id in self.asked and can_run
        if own and not is_asked and self._covers(self.ledger.run(own)):
            if not can_run or self._fits(own):
                return own
            stays = is_final(one.slots[0], one.entry.graded_at)
            if stays and not self.ledger.run(own).is_disturbed:
                self._check_tasks(own, one.student.name)
                return own
        if digest in self._new:
            return self._new[digest]
        for name in self.ledger.runs_of(digest):
            # A failure may be due to a busy machine, so only a request repeats it.
            if self._fits(name) and not (is_asked and self._has_failed(name)):
                return name
        return None if can_run else ""

    def _check_tasks(self, name: str, student: str) -> None:
        """Raises a Failure if a task that is newer than a run would count as failed."""
        run = self.ledger.run(name)
        known = entries_of(run.graded.report.encode()) or {}
        added = [mark.task.id for mark in self.marks(name) if mark.task.id not in known]
        if added and run.graders != self.graders:
            raise Failure(
                f"the kept result of {printable(student)} lacks the task {added[0]} of this "
                "release; use --regrade all, or check out the earlier release"
            )

    def _covers(self, run: Run) -> bool:
        return run.seed_base == self._seed_base and set(self.parts) <= set(run.parts)

    def _fits(self, name: str) -> bool:
        """Returns whether a new run would have the same inputs, as far as they can matter."""
        run = self.ledger.run(name)
        if not self._covers(run) or run.graders != self.graders or run.is_disturbed:
            return False
        has_more = self._limits.memory_bytes > run.memory_bytes and not self._has_failed(name)
        return has_more or self._limits.memory_bytes == run.memory_bytes

    def _has_failed(self, name: str) -> bool:
        return any(mark.has_failed for mark in self.marks(name))

    def grade(
        self, students: Sequence[Collected], jobs: int, on_done: Callable[[Collected], None]
    ) -> None:
        """Grades what is missing, and calls `on_done` for each student. Errors: Failure."""
        waiting = self._finish(list(students), on_done)
        if not waiting:
            return
        with kits.reserved(self.release), thread_pool(jobs, self._stop) as pool:
            kit = autograde.checked_kit(self.release, self.parts, self._limits)
            while waiting:  # Each round grades the next version of each student.
                owners: dict[str, list[Collected]] = {}
                for one in waiting:
                    owners.setdefault(self.results(one)[-1][1].digest, []).append(one)
                futures = {pool.submit(self._run, kit, digest): digest for digest in owners}
                waiting = []
                for future in as_completed(futures):
                    self._new[futures[future]] = future.result()
                    waiting += self._finish(owners[futures[future]], on_done)
                waiting = self._finish(waiting, on_done)  # Others may have had the same version.

    def _finish(
        self, students: list[Collected], on_done: Callable[[Collected], None]
    ) -> list[Collected]:
        """Records the runs of these students. Returns those who need another one."""
        waiting = []
        for one in students:
            results = self.results(one)
            one.entry.runs |= {version.digest: run for _, version, run in results if run}
            if results and results[-1][2] is None:
                waiting.append(one)
            else:
                on_done(one)
                one.entry.graded_at = time.time()
        self.ledger.save()
        return waiting

    def _run(self, kit: Kit, digest: str) -> str:
        """Grades a solution, and returns the name of the run."""
        files = counting_files(self.release, self.ledger, digest)
        with tempfile.TemporaryDirectory(prefix="tinykv-class-") as folder:
            solution = Solution(autograde.write_files(Path(folder, "solution"), files), digest, [])
            graded = autograde.grade(
                kit, solution, self.parts, self._seed_base, self._limits, stop=self._stop
            )
            if graded.may_be_of_machine:  # No student's code can fill this disk.
                machine.check_space(Path(folder), sandbox.OUTPUT_BYTES_MAX)
        is_repository = (self.release.root / ".git").exists()
        commit = git(self.release.root, "rev-parse", "HEAD").stdout.strip() if is_repository else ""
        inputs = (self._seed_base, self._limits.memory_bytes, self._limits.seconds)
        run = Run(self.graders, commit, list(self.parts), *inputs, time.time(), graded)
        return self.ledger.add_run(digest, run)
