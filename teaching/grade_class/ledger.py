"""Keeps what was collected and graded in the folder results/ of --out.

    ledger/students.json  each student's versions for each deadline, their runs, and the last mark
    files/DIGEST/         the files of a solution that differ from the release
    runs/DIGEST-N.json    each grading of that solution

Files and runs are never changed or deleted, so each mark that was ever given can be explained.
"""

import json
import math
import os
import shutil
import tempfile
from dataclasses import asdict, dataclass, field
from pathlib import Path
from typing import Any

from tinykv.classroom.autograde import Graded, Solution
from tinykv.classroom.inside import CHECKS_MACHINE
from tinykv.console import Failure
from tinykv.files import matching, present, walked, write_atomically
from tinykv.workspace import shown

FORMAT = 1

# In the reports of releases up to 1.1.0, only these words show that a process was killed.
KILLED = ("Killed signal terminated program", "died of SIGKILL")


@dataclass
class Version:
    """One state of a student's work. `digest` names its files that count."""

    digest: str
    notes: list[str]
    commit: str = ""
    time: int | None = None  # The time of the commit, in seconds since 1970.
    upload: str = ""  # Without a commit, this is a digest of all files that were handed in.

    @property
    def origin(self) -> str:
        """The commit or the upload. It is empty for a result that was taken over without either."""
        return self.commit or self.upload

    def is_like(self, other: Version) -> bool:
        """Returns whether both are the same work. The digest also depends on the release."""
        if self.origin and other.origin:
            return self.origin == other.origin
        return self.digest == other.digest


@dataclass
class Collection:
    """The versions that count for one deadline. If there are none, `trouble` says why."""

    source: str
    at: float  # The time of the collection, in seconds since 1970.
    versions: list[Version]
    trouble: str = ""
    replaces: str = ""  # This note names the earlier collection.
    doubts: dict[str, str] = field(default_factory=dict)  # The signs of a false date, by commit.
    made_after: dict[str, float] = field(default_factory=dict)  # The time that each sign proves.

    def doubt(self, commit: str, due: float | None) -> str:
        """Returns the sign that a commit was made after `due`, or returns ""."""
        is_excused = due is not None and self.made_after.get(commit, math.inf) <= due
        return "" if is_excused else self.doubts.get(commit, "")


@dataclass
class Entry:
    """All that is known about a student."""

    account: str = ""  # This finds the entry again if the student's id changes.
    collections: dict[str, Collection] = field(default_factory=dict)
    runs: dict[str, str] = field(default_factory=dict)  # The run that counts for each digest.
    graded_at: float = 0  # The last time at which a command has confirmed these runs.
    # This says what the history has besides a commit. The key is the deadline and that commit.
    history_notes: dict[str, list[str]] = field(default_factory=dict)
    last_commit: int | None = None
    mark: dict[str, str] = field(default_factory=dict)  # The last gradebook had this mark.
    details: dict[str, str] = field(default_factory=dict)  # See identities.py.
    # The last time at which the default branch had each head. "" stands for a failed attempt.
    seen: dict[str, float] = field(default_factory=dict)
    # An override and its reason, with the digest, the maximum and the mark at the decision.
    decided: list[str] = field(default_factory=list)
    sheet_id: str = ""  # The id at the first checkoff. It keeps choosing the student's sheets.


@dataclass(frozen=True)
class Run:
    """One grading of a solution, with all that its verdicts depend on."""

    graders: str
    release: str
    parts: list[str]
    seed_base: int
    memory_bytes: int
    seconds: float
    at: float
    graded: Graded

    @property
    def is_disturbed(self) -> bool:
        """Whether the machine may have caused the result, so that it must not become final."""
        return bool(self.graded.trouble) or self.is_killed

    @property
    def is_killed(self) -> bool:
        """Whether the graders of an older release have given a verdict for a killed process."""
        report = self.graded.report
        return any(sign in report for sign in KILLED) and CHECKS_MACHINE not in json.loads(report)


class Ledger:
    """The contents of results/. Only one process may use it. Errors of all methods: Failure."""

    def __init__(self, root: Path) -> None:
        self.root, self._file = root, root / "ledger" / "students.json"
        self.entries: dict[str, Entry] = {}
        self.all_parts: list[str] = []  # The parts of the last command that named none.
        self.rules: dict[str, Any] = {}  # See rules.py.
        self.written: dict[str, str] = {}  # See hand_edits.py.
        self.collected_at: float = 0  # The last complete collection has begun at this time.
        self.is_new = not present(self._file)
        self._runs: dict[str, Run] = {}
        if self.is_new and matching(root / "files", "*"):
            raise damaged(self._file)
        for name in ("ledger", "files", "runs"):
            (root / name).mkdir(parents=True, exist_ok=True)
        if not self.is_new:
            try:
                self._load(json.loads(self._file.read_text(encoding="utf-8")))
            except (ValueError, KeyError, TypeError, AttributeError) as error:
                raise damaged(self._file) from error

    def _load(self, saved: Any) -> None:
        if saved["format"] != FORMAT:
            raise Failure(f"a newer ./tinykv has written {shown(self.root)}; update this checkout")
        self.all_parts = saved["all_parts"]
        self.rules, self.written = saved.get("rules", {}), saved.get("written", {})
        self.collected_at = saved.get("collected_at", 0)
        for id_, fields in saved["students"].items():
            fields.pop("notes", None)  # Earlier versions kept history_notes without their commit.
            entry = self.entries[id_] = Entry(**fields)
            for key, one in fields["collections"].items():
                versions = [Version(**version) for version in one["versions"]]
                entry.collections[key] = Collection(**{**one, "versions": versions})

    def save(self) -> None:
        """Writes the entries."""
        students = {id_: asdict(entry) for id_, entry in self.entries.items()}
        content = {"format": FORMAT, "all_parts": self.all_parts, "students": students}
        content |= {"rules": self.rules, "written": self.written, "collected_at": self.collected_at}
        write_atomically(self._file, json.dumps(content, indent=1) + "\n")

    def has_files(self, digest: str) -> bool:
        """Returns whether the files of a solution are kept."""
        return bool(digest) and (self.root / "files" / digest).is_dir()

    def keep(self, solution: Solution) -> None:
        """Copies the files of a solution. Several threads may call this."""
        with tempfile.TemporaryDirectory(dir=self.root, prefix=".new-") as draft:
            Path(draft, "files").mkdir()
            for name in walked(solution.files):  # The copies must not get the sandbox's modes.
                copy = Path(draft, "files", name)
                copy.parent.mkdir(parents=True, exist_ok=True)
                shutil.copyfile(solution.files / name, copy)
            try:
                os.rename(Path(draft, "files"), self.root / "files" / solution.digest)
            except OSError:
                if not self.has_files(solution.digest):
                    raise

    def files(self, digest: str) -> dict[str, bytes]:
        """Returns the kept files of a solution."""
        folder = self.root / "files" / digest
        names = sorted(walked(folder)) if self.has_files(digest) else []
        return {name: (folder / name).read_bytes() for name in names}

    def runs_of(self, digest: str) -> list[str]:
        """Returns the names of the runs of a solution, the newest first."""
        files = (self.root / "runs").glob(f"{digest}-*.json")
        return sorted((file.stem for file in files), reverse=True)

    def run(self, name: str) -> Run:
        """Returns a run."""
        if name not in self._runs:
            file = self.root / "runs" / f"{name}.json"
            try:
                saved = json.loads(file.read_text(encoding="utf-8"))
                self._runs[name] = Run(**{**saved, "graded": Graded(**saved["graded"])})
            except (FileNotFoundError, ValueError, KeyError, TypeError) as error:
                raise damaged(file) from error
        return self._runs[name]

    def add_run(self, digest: str, run: Run) -> str:
        """Writes a run, and returns its name."""
        name = f"{digest}-{len(self.runs_of(digest)) + 1:04}"
        write_atomically(self.root / "runs" / f"{name}.json", json.dumps(asdict(run), indent=1))
        return name


def damaged(file: Path) -> Failure:
    """Returns the error for a file that cannot be read. Grading anew could change marks."""
    return Failure(f"{shown(file)} is missing or damaged; restore it, or choose another --out")
