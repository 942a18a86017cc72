"""Writes the checkoff of a class: a sheet for each student of the gradebook, and the key."""

import hmac
import json
import secrets
import shutil
import tempfile
import threading
import time
from collections.abc import Iterator, Mapping, Sequence
from concurrent.futures import as_completed
from dataclasses import asdict, dataclass, replace
from pathlib import Path

from tinykv.checkoff import bugs, pages, plant
from tinykv.checkoff.command import add_part, ensure_formatter, planted_in_copy, sources_of
from tinykv.checkoff.pages import Planted
from tinykv.checkoff.plant import Request
from tinykv.classroom import autograde, layout, sandbox
from tinykv.classroom import kit as kits
from tinykv.classroom.kit import Kit
from tinykv.console import Failure, say, warn
from tinykv.files import present, write_atomically
from tinykv.flags import Parser, seed, whole_number
from tinykv.grade.report import printable
from tinykv.process import thread_pool
from tinykv.text import read_text
from tinykv.workspace import Workspace, shown

from ..handout.tree import TRACK
from .command import first_seed, reserved
from .gradebook import file_name
from .grading import counting_files
from .identities import listing
from .ledger import Ledger
from .roster import Student

HELP = """\
example: ./tinykv checkoff 2a --release ../handout --out ../marks-2a

Run ./tinykv grade-class first. For each student, this plants one bug in the code that was graded,
and writes checkoff/PART/sheets.html and key.html into the folder of --out. Each student gets the
same bug again, unless other code counts. docs/teach/marks.md explains how to hold the checkoff."""


@dataclass(frozen=True)
class Sheet:
    """The bug of one student, with the digest of the files and the secret choice behind it."""

    digest: str
    choice: str
    planted: Planted
    is_own: bool

    @property
    def origin(self) -> str:
        """Says whose code the sheet shows."""
        return pages.OWN if self.is_own else pages.OURS


def command(ours: Workspace, parser: Parser, words: Sequence[str]) -> int:
    """Runs ./tinykv checkoff for a class."""
    add_part(parser)
    parser.epilog = HELP
    flag = parser.add_argument
    flag("--release", type=Path, required=True, metavar="DIR", help="your hand-out repository")
    flag("--out", type=Path, required=True, metavar="DIR", help="the folder of grade-class")
    flag("--seed", type=seed, metavar="N", help="choose other bugs (default: a secret seed)")
    jobs = whole_number("--jobs", 1, 1024)
    flag("--jobs", type=jobs, default=1, metavar="N", help="students at a time (default: 1)")
    read = parser.parse(words)
    release = Workspace(read.release.resolve())
    if not release.is_handout or not (release.root / plant.FILE).is_file():
        parser.error(f"--release {read.release} is no hand-out, or needs handout --update")
    sources_of(release, read.part, ())
    if not (read.out / "results" / "ledger").is_dir():
        parser.error(f"--out {read.out} has no marks; run ./tinykv grade-class first")
    ensure_formatter()
    with reserved(read.out):
        ledger, folder = Ledger(read.out / "results"), read.out / "checkoff" / read.part
        students = students_of(ledger, read.part)
        assign_sheet_ids(students, ledger)
        (folder / "bugs").mkdir(parents=True, exist_ok=True)
        # The feedback and the certificates reveal the first seed of the grading.
        file = folder / "seed.txt"
        before = read_text(file, "replace").strip() if present(file) else ""
        secret = first_seed(file, read.seed)
        if before and read.seed is not None and before != str(secret):
            warn(f"this is another seed; --seed {printable(before)} would go back")
        maker = Maker(ours, release, read.part, ledger, folder)
        sheets = maker.sheets(students, secret, read.jobs)
        publish(sheets, read.part, folder)
    return 0


def students_of(ledger: Ledger, part: str) -> list[Student]:
    """Returns the students of the last gradebook, by name. Errors: Failure."""
    marks = {id_: one.mark for id_, one in ledger.entries.items() if "name" in one.mark}
    if not any(part in ledger.run(mark["run"]).parts for mark in marks.values() if mark.get("run")):
        raise Failure(f"part {part} was not graded in this folder; run ./tinykv grade-class first")
    found = [Student(id_, mark["name"], "") for id_, mark in marks.items()]
    return sorted(found, key=lambda one: (one.name.casefold(), one.id))


def assign_sheet_ids(students: Sequence[Student], ledger: Ledger) -> None:
    """Gives each student an id of their own that stays, so that a printed sheet stays, too."""
    for one in (one for one in students if not ledger.entries[one.id].sheet_id):
        id_ = one.id
        while any(entry.sheet_id == id_ for entry in ledger.entries.values()):
            id_ += " (later)"
        ledger.entries[one.id].sheet_id = id_
    ledger.save()


class Maker:
    """Makes the sheets of one part, and keeps each in `folder` as soon as it exists."""

    def __init__(
        self, ours: Workspace, release: Workspace, part: str, ledger: Ledger, folder: Path
    ) -> None:
        self._ours, self._release, self._part = ours, release, part
        self._ledger, self._folder = ledger, folder
        self._limits = autograde.limits_for(release, [part])
        self._given = sources_of(release, part, layout.editable_files(release))
        self._stop = threading.Event()
        self._choices: dict[Student, str] = {}
        self._sheets: dict[Student, Sheet] = {}

    def sheets(self, students: Sequence[Student], secret: int, jobs: int) -> dict[Student, Sheet]:
        """Returns the kept sheets, and makes the missing ones. Errors: Failure."""
        groups: dict[str, list[Student]] = {}  # Students with the same files share one build.
        for one in students:
            id_ = self._ledger.entries[one.id].sheet_id
            choice = hmac.new(str(secret).encode(), id_.encode(), "sha256").hexdigest()[:16]
            self._choices[one], kept = choice, self._kept(one)
            if kept and (kept.digest, kept.choice) == (self._digest(one), choice):
                self._sheets[one] = kept
            else:
                groups.setdefault(self._digest(one), []).append(one)
        say(f"{len(self._sheets)} of {len(students)} students have their sheet already")
        for group, found in self._in_sandboxes(groups, jobs) if any(groups) else ():
            self._keep(group, found, is_own=True)
        if rest := [one for one in students if one not in self._sheets]:
            names = [name.removeprefix(TRACK) for name in self._given]
            request = Request(self._part, [self._choices[one] for one in rest], names)
            self._keep(rest, planted_in_copy(self._ours, request), is_own=False)
        if names := [one.name for one in students if one not in self._sheets]:
            raise Failure(f"no task has found a bug for {listing(names)}; try another --seed")
        return {one: self._sheets[one] for one in students}

    def _digest(self, student: Student) -> str:
        return self._ledger.entries[student.id].mark.get("digest", "")

    def _file(self, student: Student) -> Path:
        first = replace(student, id=self._ledger.entries[student.id].sheet_id)
        return self._folder / "bugs" / f"{file_name(first)}.json"

    def _kept(self, student: Student) -> Sheet | None:
        """Returns the sheet of an earlier run. Errors: Failure."""
        try:
            fields = json.loads(self._file(student).read_bytes())
            return Sheet(**{**fields, "planted": Planted(**fields["planted"])})
        except FileNotFoundError:
            return None
        except (ValueError, KeyError, TypeError):
            raise Failure(f"{shown(self._file(student))} is damaged; delete it") from None

    def _keep(
        self, group: Sequence[Student], found: Sequence[Planted | None], is_own: bool
    ) -> None:
        for student, planted in zip(group, found, strict=False):
            if planted:
                sheet = Sheet(self._digest(student), self._choices[student], planted, is_own)
                write_atomically(self._file(student), json.dumps(asdict(sheet), indent=1))
                self._sheets[student] = sheet
                where = "their own code" if is_own else "our solution"
                say(f"  {printable(student.name)}: a bug in {where}")

    def _in_sandboxes(
        self, groups: Mapping[str, Sequence[Student]], jobs: int
    ) -> Iterator[tuple[Sequence[Student], Sequence[Planted | None]]]:
        """Yields each group with its bugs, as soon as they are found."""
        with kits.reserved(self._release), thread_pool(jobs, self._stop) as pool:
            kit = autograde.checked_kit(self._release, [self._part], self._limits)
            futures = {pool.submit(self._search, kit, *one): one[1] for one in groups.items()}
            for future in as_completed(futures):
                yield futures[future], future.result()

    def _search(self, kit: Kit, digest: str, group: Sequence[Student]) -> list[Planted | None]:
        """Searches in the code of a group. Several threads may call this."""
        files = counting_files(self._release, self._ledger, digest)
        if not (names := sources_of(self._release, self._part, files)):
            return []
        texts = [read_text(self._release.root / name, "replace") for name in self._given]
        given = {bugs.digest_of(body) for text in texts for _, body in bugs.bodies_in(text)}
        request = Request(self._part, [self._choices[one] for one in group], names, sorted(given))
        secret = secrets.token_bytes(32)
        with tempfile.TemporaryDirectory(prefix="tinykv-class-") as folder:
            tree = autograde.write_files(Path(folder, "solution"), files)
            ran = sandbox.run(kit, tree, request.words, self._limits, self._stop, secret)
        if (found := plant.answers_in(ran.stdout, secret)) is None:
            last = ran.stderr.decode(errors="replace").strip().rpartition("\n")[2][:200]
            names = [one.name for one in group]
            warn(f"{listing(names)}: the search has failed: {printable(ran.trouble or last)}")
        return found or []


def publish(sheets: Mapping[Student, Sheet], part: str, folder: Path) -> None:
    """Writes the sheets and the key. Keeps other versions, which may be printed or edited."""
    papers, keys = [], []
    for one, sheet in sheets.items():
        name = one.name if one.id == one.name else f"{one.name} ({one.id})"
        papers.append(pages.sheet(name, part, sheet.planted, sheet.origin))
        keys.append(pages.key(name, sheet.planted, sheet.origin))
    title = f"Checkoff {part}: the key"
    texts = {
        folder / "sheets.html": pages.page(f"Checkoff {part}", papers),
        folder / "key.html": pages.page(title, [f"<h1>{title}</h1>", pages.SCALE, *keys]),
    }
    there = [file for file in texts if present(file)]
    if any(file.read_bytes() != texts[file].encode() for file in there):
        kept = tempfile.mkdtemp(prefix=time.strftime("earlier-%Y-%m-%d-%H%M%S-"), dir=folder)
        for file in there:
            shutil.copy2(file, kept)
        warn(f"the sheets or the key have changed; the earlier ones are in {shown(Path(kept))}")
    for file, text in texts.items():
        write_atomically(file, text)
    if others := [one.name for one, sheet in sheets.items() if not sheet.is_own]:
        warn(f"the sheets of {listing(others)} show our solution: no bug was planted in theirs")
    if unusual := [one.name for one, sheet in sheets.items() if sheet.planted.unfairness]:
        warn(f"the sheets of {listing(unusual)} may be easier or harder; key.html says why")
    say(f"print {shown(folder / 'sheets.html')}; the answers are in key.html next to it")
