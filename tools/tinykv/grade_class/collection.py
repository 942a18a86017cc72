"""Collects the work of a student for each deadline, and decides whether it replaces kept work.

What was collected after its deadline is final. Before the deadline, newer work replaces it, and
older work counts beside it. Without a deadline, the present files count. A source that cannot be
read replaces nothing.
"""

from __future__ import annotations

import copy
import os
import tempfile
import time
from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime
from pathlib import Path

from ..classroom import autograde
from ..classroom.archives import ARCHIVE, Files, MachineFault
from ..console import Failure
from ..grade.report import printable
from ..workspace import Workspace
from .deadlines import Policy, shown_time
from .history import History
from .ledger import Collection, Entry, Ledger, Version
from .roster import Student

UNCHECKED = "the deadline was not checked, because this is no repository"
NO_DEADLINE = "no deadline"
HEADS_MAX = 100
UPLOAD = "upload"  # This stands for the head of a source that is no repository.


@dataclass(frozen=True)
class Slot:
    """A deadline for which work is kept. `end` is None if any time counts."""

    key: str
    end: float | None = None
    late_days: int = 0


@dataclass
class Collected:
    """The result of a collection. `remarks` are for the instructor."""

    student: Student
    entry: Entry
    slots: list[Slot]
    trouble: str = ""
    remarks: list[str] = field(default_factory=list)

    def candidates(self) -> list[tuple[int, Version]]:
        """Returns the different versions that may count, each with its number of late days."""
        kept = self.entry.collections
        slots = self.slots
        if self.slots[0].key not in kept and self.slots[0].end:
            # The source has vanished before an extension. The earlier work was in time, too.
            earlier = [key for key in kept if key[0].isdigit() and key < self.slots[0].key]
            slots = [*(Slot(key) for key in sorted(earlier, reverse=True)), *slots]
        found: list[tuple[int, Version]] = []
        for slot in (slot for slot in slots if slot.key in kept):
            for version in kept[slot.key].versions:
                if not any(v.digest == version.digest or v.is_like(version) for _, v in found):
                    found.append((slot.late_days, version))
        return found


def slots_of(student: Student, policy: Policy) -> list[Slot]:
    """Returns the deadline of a student, followed by the late days."""
    if student.commit:
        return [Slot(f"commit {student.commit}")]
    if not (deadline := student.deadline or policy.deadline):
        return [Slot(NO_DEADLINE)]
    ends = [int(end.timestamp()) for end in policy.ends(deadline)]
    return [Slot(datetime.fromtimestamp(e, UTC).isoformat(), e, day) for day, e in enumerate(ends)]


def is_final(slot: Slot, at: float) -> bool:
    """Returns whether what was collected or graded at this time changes only on request."""
    return slot.key != NO_DEADLINE and (slot.end is None or at > slot.end)


@dataclass(frozen=True)
class Collector:
    """Collects submissions into a ledger. Several threads may use it."""

    release: Workspace
    parts: Sequence[str]
    policy: Policy
    ledger: Ledger

    def collect(self, student: Student, entry: Entry, is_asked: bool) -> Collected:
        """Returns the new entry of a student. With `is_asked`, it replaces even final work."""
        slots = slots_of(student, self.policy)
        result = Collected(student, copy.deepcopy(entry), slots)
        head, began = "", time.time()
        if not entry.seen and not entry.collections and self.ledger.collected_at:
            result.entry.seen[""] = self.ledger.collected_at  # The student was not on the list.
        with tempfile.TemporaryDirectory(prefix="tinykv-class-") as folder:
            try:
                source = Source(self, student, slots, Path(folder))
                result.entry.notes, result.entry.last_commit = source.notes, source.last_commit
                for slot in slots if source.history else slots[:1]:
                    self._settle(result, source, slot, is_asked)
                    source.note_doubts(result.entry, slot)
                head = source.history.head if source.history else UPLOAD
            except (Failure, OSError) as error:
                result.trouble = printable(str(error))
                if result.candidates():
                    result.remarks.append(f"the kept work counts, but now {result.trouble}")
        if head in result.entry.seen or len(result.entry.seen) < HEADS_MAX:
            result.entry.seen[head] = began
        first = result.entry.collections.get(slots[0].key)
        if first and first.trouble:
            result.trouble = first.trouble
        return result

    def _settle(self, result: Collected, source: Source, slot: Slot, is_asked: bool) -> None:
        """Keeps or replaces the collection for one deadline."""
        collections = result.entry.collections
        source.complete(result.entry, slot)
        kept = collections.get(slot.key)
        if kept is None or slot.key == NO_DEADLINE:
            collections[slot.key] = source.offer(slot)
            return
        stays = is_final(slot, kept.at) and not is_asked
        new = source.offer(slot, kept.versions if stays else ())
        is_same = is_like(new, kept)
        if not stays and (is_asked or kept.source != new.source or source.is_newer(new, kept)):
            note = f"this replaces {described(kept)}, collected at {shown_time(kept.at)}"
            collections[slot.key] = replace(new, replaces=kept.replaces if is_same else note)
            return
        kept.at = kept.at if stays else new.at
        if not stays and new.versions:  # The student may have gone back on purpose.
            kept.versions += [v for v in new.versions if not any(map(v.is_like, kept.versions))]
        elif not is_same and not result.remarks:
            result.remarks.append(
                f"what was collected at {shown_time(kept.at)} stays: {described(kept)}. "
                f"With --collect, it would be {described(new)}"
            )


def is_like(new: Collection, kept: Collection) -> bool:
    """Returns whether a collection has nothing that the kept one lacks."""
    if not new.versions or not kept.versions:
        return not new.versions and not kept.versions
    return all(any(map(one.is_like, kept.versions)) for one in new.versions)


def described(collection: Collection) -> str:
    """Returns a phrase for a message."""
    commits = [one.commit[:10] for one in collection.versions if one.commit]
    if commits or not collection.versions:
        return f"commit {' or '.join(commits)}" if commits else "no work"
    return f"the upload {collection.versions[0].digest[:10]}"


class Source:
    """A submission as it is now. Errors of all methods: Failure."""

    def __init__(
        self, collector: Collector, student: Student, slots: Sequence[Slot], scratch: Path
    ) -> None:
        if not student.source:
            raise Failure("the roster names no repository")
        self._collector, self._student, self._scratch = collector, student, scratch
        self._began = time.time()
        self._versions: dict[str, Version] = {}
        self._checkout: Path | None = None
        self.history: History | None = None
        self.last_commit: int | None = None
        path, end = Path(student.source), slots[-1].end
        is_bare = os.path.isfile(path / "HEAD") and os.path.isdir(path / "objects")
        is_folder = os.path.isdir(path) and not is_bare
        checkouts = [*path.glob(".git"), *sorted(path.glob("*/.git"))] if is_folder else []
        if checkouts and (end or student.commit):
            self._checkout = checkouts[0].parent
        if self._checkout or is_bare or not os.path.exists(path):
            self.history = History(str(self._checkout or student.source), scratch / "clone")
            self.last_commit = self.history.time_of(self.history.head)
            self.notes = [] if student.commit else self.history.notes(end)
        elif student.commit:
            raise Failure("the roster names a commit, but this is no repository")
        else:
            self.notes = [UNCHECKED] if end else []
            self.notes += ["Canvas marks it as late"] if student.is_marked_late else []

    def offer(self, slot: Slot, kept: Sequence[Version] = ()) -> Collection:
        """Returns the versions that count for a deadline. Commits in `kept` are not read again."""
        known = {one.commit: one for one in kept if one.commit}
        commits = [""]
        if self.history and slot.end:
            commits = self.history.tips(slot.end)
        elif self.history:
            named = self._student.commit
            commits = [self.history.find(named) if named else self.history.head]
        versions, troubles = [], ["its default branch has no commit before the deadline"]
        for commit in commits:
            try:
                versions.append(known.get(commit) or self._version(commit))
            except Failure as failure:
                if not commit or not slot.end or isinstance(failure, MachineFault):
                    raise
                troubles.insert(0, printable(str(failure)))  # A later day may still have work.
        trouble = "" if versions else troubles[0]
        return Collection(self._student.source, self._began, versions, trouble)

    def is_newer(self, new: Collection, kept: Collection) -> bool:
        """Returns whether work may replace that which was collected before the deadline."""
        if not new.versions or not kept.versions or not self.history:
            return bool(new.versions)
        one, old = new.versions[0], kept.versions[0]
        is_later = old.time is not None and (one.time or 0) >= old.time
        return is_later or any(self.history.follows(v.commit, old.commit) for v in new.versions)

    def note_doubts(self, entry: Entry, slot: Slot) -> None:
        """Adds to a collection of this run why its commits may be younger than they claim."""
        kept = entry.collections[slot.key]
        if not self.history or not slot.end or kept.at != self._began:
            return
        for commit in (one.commit for one in kept.versions if one.commit in self._versions):
            signs = [self.history.false_date(commit, slot.end)]
            for head, at in entry.seen.items():
                is_known = head not in ("", UPLOAD) and self.history.follows(head, commit)
                if at > slot.end and not is_known:
                    what = "the default branch lacked it" if head else "nothing could be collected"
                    collected = f"it was collected at {shown_time(self._began)}"
                    signs.append(f"at {shown_time(at)}, {what}, and {collected}")
            if sign := next(filter(None, signs), ""):
                kept.doubts[commit] = f"commit {commit[:10]} is dated in time, but {sign}"

    def complete(self, entry: Entry, slot: Slot) -> None:
        """Gets the files of a result that was taken over without them; see earlier.py."""
        kept = entry.collections.get(slot.key)
        old = kept.versions[0] if kept and kept.versions else None
        if not kept or not old or old.time is not None or old.upload:
            return
        if bool(old.commit) != bool(self.history):
            return
        try:
            new = self._version(old.commit)
        except Failure:
            return  # The mark stays, and the row says that the files are missing.
        if slot.end and (new.time or 0) > slot.end:
            del entry.collections[slot.key]  # That result was for a later deadline.
        elif old.commit or new.digest == old.digest:
            kept.versions = [new]
            if old.digest in entry.runs:
                entry.runs[new.digest] = entry.runs[old.digest]

    def _version(self, commit: str) -> Version:
        """Keeps the files of a commit, or without one, those of the folder or the archive."""
        if commit not in self._versions:
            files = self.history.files(commit) if self.history else self._uploaded()
            notes = differences(files, self._checkout) if self._checkout else []
            scratch, this = Path(tempfile.mkdtemp(dir=self._scratch)), self._collector
            solution = autograde.solution_of(this.release, files, scratch, this.parts)
            this.ledger.keep(solution)
            version = Version(solution.digest, [*notes, *solution.notes], commit)
            version.time = self.history.time_of(commit) if self.history else None
            version.upload = "" if self.history else files.digest()
            self._versions[commit] = version
        return self._versions[commit]

    def _uploaded(self) -> Files:
        files = Files()
        uploads = self._student.uploads or ((self._student.source, ""),)
        for path, name in uploads:
            is_whole = len(uploads) == 1 and (os.path.isdir(path) or ARCHIVE.search(path))
            files.add_path(Path(path), "" if is_whole else name)
        return files


def differences(committed: Files, checkout: Path) -> list[str]:
    """Names the sources of a checkout that differ from the commit that counts."""
    present = Files()
    try:
        present.add_path(checkout)
    except Failure as failure:
        return [f"the folder was not compared with the commit: {failure}"]
    return [
        f"{printable(name)}: the folder has another version than the commit"
        for name, content in present.contents.items()
        if name.endswith((".h", ".cc"))
        and content.replace(b"\r\n", b"\n")
        != committed.contents.get(name, b"\0").replace(b"\r\n", b"\n")
    ]
