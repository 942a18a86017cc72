"""Writes the checkoff of a class: a sheet for each graded student, and the key."""

from __future__ import annotations

import hmac
import json
import secrets
import tempfile
import threading
import tomllib
from collections.abc import Sequence
from dataclasses import asdict, dataclass
from pathlib import Path

from .. import setup
from ..checkoff import pages, plant
from ..checkoff.command import planted_in_copy, planted_of, sources_of
from ..checkoff.plant import Planted
from ..classroom import autograde, inside, sandbox
from ..classroom import kit as kits
from ..console import Failure, say, warn
from ..files import write_atomically
from ..flags import Parser, whole_number
from ..grade.report import printable
from ..handout.tree import TRACK, read_reference
from ..holes import part_of
from ..mutants.exercises import bodies_of
from ..mutants.promises import PROMISES
from ..process import thread_pool
from ..workspace import Workspace, shown
from .gradebook import file_name
from .grading import counting_files
from .ledger import Ledger
from .roster import Student

HELP = """\
example: ./tinykv checkoff 2a --release ../handout --out ../marks-2a

Run ./tinykv grade-class first. For each student, this plants one bug in the code that was graded,
and writes checkoff/PART/sheets.html and key.html into the folder of --out. Each student gets the
same bug again, unless other code counts. docs/marks.md explains how to hold the checkoff."""


@dataclass(frozen=True)
class Sheet:
    """The bug of one student. `digest` names the student's files."""

    digest: str
    planted: Planted
    is_own: bool


def command(ours: Workspace, parser: Parser, words: Sequence[str]) -> int:
    """Runs ./tinykv checkoff for a class."""
    parser.epilog = HELP
    flag = parser.add_argument
    flag("--release", type=Path, required=True, metavar="DIR", help="your hand-out repository")
    flag("--out", type=Path, required=True, metavar="DIR", help="the folder of grade-class")
    jobs = whole_number("--jobs", 1, 1024)
    flag("--jobs", type=jobs, default=1, metavar="N", help="students at a time (default: 1)")
    read = parser.parse(words)
    release = Workspace(read.release.resolve())
    if not release.is_handout or not (release.root / plant.FILE).is_file():
        parser.error(f"--release {read.release} is no hand-out, or needs handout --update")
    sources_of(release, read.part, ())
    if not (read.out / "grades.csv").is_file():
        parser.error(f"--out {read.out} has no marks; run ./tinykv grade-class first")
    setup.ensure({plant.FORMATTER: "formats the students' functions"})
    maker = Maker(ours, release, read.part, read.out)
    students = maker.students()
    say(f"planting a bug for each of {len(students)} students …")
    with kits.reserved(release), thread_pool(read.jobs, maker.stop) as pool:
        sheets = dict(zip(students, pool.map(maker.sheet_of, students), strict=True))
    maker.write(sheets)
    return 0


class Maker:
    """Makes the sheets of one part. Several threads may call sheet_of()."""

    def __init__(self, ours: Workspace, release: Workspace, part: str, out: Path) -> None:
        self.stop = threading.Event()
        self._ours, self._release, self._part = ours, release, part
        self._ledger, self._folder = Ledger(out / "results"), out / "checkoff" / part
        self._secret = (out / "seed-base.txt").read_bytes().strip()
        self._limits = autograde.limits_for(release, [part])
        self._kit: kits.Kit | None = None
        self._lock = threading.Lock()
        self._bodies = bodies_of(read_reference(ours))

    def students(self) -> list[Student]:
        """Returns the students of the last gradebook, by name. Errors: Failure."""
        marks = {id_: one.mark for id_, one in self._ledger.entries.items() if "name" in one.mark}
        runs = [self._ledger.run(mark["run"]) for mark in marks.values() if mark.get("run")]
        if not any(self._part in run.parts for run in runs):
            raise Failure(f"part {self._part} was not graded in this folder")
        found = [Student(id_, mark["name"], "") for id_, mark in marks.items()]
        return sorted(found, key=lambda one: (one.name.casefold(), one.id))

    def sheet_of(self, student: Student) -> Sheet:
        """Returns the kept sheet of a student, or makes one. Errors: Failure."""
        digest = self._ledger.entries[student.id].mark.get("digest", "")
        file = self._folder / "bugs" / f"{file_name(student)}.json"
        if file.is_file() and (kept := json.loads(file.read_bytes()))["digest"] == digest:
            return Sheet(digest, Planted(**kept["planted"]), kept["is_own"])
        choice = hmac.new(self._secret, student.id.encode(), "sha256").hexdigest()
        own = self._in_sandbox(student, digest, choice)
        sheet = Sheet(digest, own or self._in_reference(choice), own is not None)
        file.parent.mkdir(parents=True, exist_ok=True)
        write_atomically(file, json.dumps(asdict(sheet), indent=1))
        where = "own code" if own else "our solution, because the own code allows no bug"
        say(f"  {printable(student.name)}: {where}")
        return sheet

    def _in_sandbox(self, student: Student, digest: str, choice: str) -> Planted | None:
        files = counting_files(self._release, self._ledger, digest)
        if not (names := sources_of(self._release, self._part, files)):
            return None
        with self._lock:
            self._kit = self._kit or autograde.checked_kit(
                self._release, [self._part], self._limits
            )
        secret, words = secrets.token_bytes(32), ["-c", plant.PROGRAM, self._part, choice, *names]
        with tempfile.TemporaryDirectory(prefix="tinykv-class-") as folder:
            tree = autograde.write_files(Path(folder, "solution"), files)
            ran = sandbox.run(self._kit, tree, words, self._limits, self.stop, secret)
        if ran.trouble or (output := inside.verified(ran.stdout, secret)) is None:
            last = ran.stderr.decode(errors="replace").strip().rpartition("\n")[2]
            warn(printable(f"{student.name}: the search has failed: {ran.trouble or last[:300]}"))
            return None
        return planted_of(output)

    def _in_reference(self, choice: str) -> Planted:
        files = [
            name
            for name, bodies in self._bodies.items()
            if name.endswith(".cc") and any(part_of(one.exercise) == self._part for one in bodies)
        ]
        if planted := planted_in_copy(self._ours, self._part, choice, files):
            return planted
        raise Failure(f"no quick task of part {self._part} finds a bug that fits on a page")

    def _promises(self, planted: Planted) -> list[str]:
        """Returns what the failed task checks in the exercise that has a function of this name."""
        table = self._ours.root / PROMISES / f"{self._part}.toml"
        sections = tomllib.loads(table.read_text(encoding="utf-8")) if table.is_file() else {}
        bodies = self._bodies.get(planted.file.removeprefix(TRACK), [])
        names = [
            one.exercise for one in bodies if one.is_hole and one.function.name == planted.function
        ]
        rows = sections.get(names[0], {}) if names else {}
        return [promise for promise, row in rows.items() if row[0] == planted.task]

    def write(self, sheets: dict[Student, Sheet]) -> None:
        """Writes the sheets and the key."""
        names = {
            one: one.name if one.id == one.name else f"{one.name} ({one.id})" for one in sheets
        }
        papers = [pages.sheet(names[o], self._part, s.planted, s.is_own) for o, s in sheets.items()]
        keys = [
            pages.key(names[one], sheet.planted, sheet.is_own, self._promises(sheet.planted))
            for one, sheet in sheets.items()
        ]
        title = f"Checkoff for part {self._part}"
        write_atomically(self._folder / "sheets.html", pages.page(title, papers))
        head = f"<h1>{title}: the key</h1>{pages.SCALE}"
        write_atomically(self._folder / "key.html", pages.page(f"{title}: the key", [head, *keys]))
        say(f"print {shown(self._folder / 'sheets.html')}; the answers are in key.html next to it")
