"""Collects the work of a student for each deadline, and decides whether it replaces kept work.

What was collected after its deadline is final. Before the deadline, newer work replaces it, and
older work counts beside it. Without a deadline, the present files count. A source that cannot be
read replaces nothing.
"""

import copy
import os
import tempfile
import time
from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path

from tinykv.classroom import autograde
from tinykv.classroom.archives import ARCHIVE, Files
from tinykv.console import Failure, MachineFault
from tinykv.grade.report import printable
from tinykv.workspace import Workspace

from .deadlines import Policy, shown_time
from .history import History
from .ledger import Collection, Entry, Ledger, Version
from .roster import Student
from .slots import NO_DEADLINE, Slot, candidates, counting, end_of, is_final, slots_of

UNCHECKED = "the deadline was not checked, because this is no repository"
HEADS_MAX = 100
UPLOAD = "upload"  # This stands for the head of a source that is no repository.


@dataclass
class Collected:
    """The result of a collection. `remarks` are for the instructor."""

    student: Student
    entry: Entry
    slots: list[Slot]
    trouble: str = ""
    remarks: list[str] = field(default_factory=list)
    late_upload: str = ""  # The digest of the present upload, if Canvas marks it as late.

    def candidates(self) -> list[tuple[int, Version]]:
        """Returns the different versions that may count, each with its number of late days."""
        return candidates(self.entry, self.slots)

    def collections_with(self, version: Version, late_days: int) -> list[Collection]:
        """Returns the collections by which a candidate counts."""
        kept = [one for days, one in counting(self.entry, self.slots) if days == late_days]
        return [one for one in kept if any(map(version.is_like, one.versions))]

    def notes_on(self, version: Version) -> list[str]:
        """Returns what is true of the source if this version counts."""
        if version.commit:
            return self.entry.history_notes.get(f"{self.slots[0].due} {version.commit}", [])
        is_late = version.upload == self.late_upload != ""
        return [UNCHECKED] * bool(self.slots[0].end) + ["Canvas marks it as late"] * is_late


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
                source = Source(self, student, slots, Path(folder), began)
                self._take(result, source, entry, is_asked)
                head = source.history.head if source.history else UPLOAD
            except (Failure, OSError) as error:
                result.trouble = printable(str(error))
                if result.candidates():
                    result.remarks.append(f"the kept work counts, but now {result.trouble}")
        if head in result.entry.seen or len(result.entry.seen) < HEADS_MAX:
            result.entry.seen[head] = began
        own = [slot.key for slot in slots if not slot.late_days][-1]
        if (kept := result.entry.collections.get(own)) and kept.trouble:
            result.trouble = kept.trouble
        return result

    def _take(self, result: Collected, source: Source, before: Entry, is_asked: bool) -> None:
        """Collects for each slot. `before` is the entry of the last run. Errors: Failure."""
        entry, slots = result.entry, result.slots
        entry.last_commit = source.last_commit
        refused = []
        for slot in slots if source.history else slots_of_upload(slots, before, is_asked):
            refused += self._settle(entry, source, slot, is_asked)
            source.note_doubts(entry, slot, before)
        if is_asked and slots[0].end:  # The instructor has rejected all work that was kept.
            current = {slot.key for slot in slots if source.history or not slot.late_days}
            kept = entry.collections.items()
            entry.collections = {k: one for k, one in kept if k in current or not end_of(k)}
        versions = [version for _, version in result.candidates()]
        for old, new in refused:
            if not new.versions or not all(any(map(v.is_like, versions)) for v in new.versions):
                result.remarks.append(f"{old}. With --collect, it would be {described(new)}")
                break
        if source.history and not result.student.commit:
            due, notes = slots[0].due, source.history.notes
            entry.history_notes = {f"{due} {v.commit}": notes(v.commit, due) for v in versions}
        elif result.student.is_marked_late:
            result.late_upload = source.offer(slots[0]).versions[0].upload

    def _settle(
        self, entry: Entry, source: Source, slot: Slot, is_asked: bool
    ) -> list[tuple[str, Collection]]:
        """Keeps or replaces the collection for one slot. Returns what stays despite an offer."""
        collections = entry.collections
        source.complete(entry, slot)
        kept = collections.get(slot.key)
        if kept is None or slot.key == NO_DEADLINE:
            collections[slot.key] = source.offer(slot)
            return []
        stays = is_final(slot, kept.at) and not is_asked
        new = source.offer(slot, kept.versions if stays else ())
        is_same = is_like(new, kept)
        if not stays and (is_asked or kept.source != new.source or source.is_newer(new, kept)):
            note = f"this replaces {described(kept)}, collected at {shown_time(kept.at)}"
            collections[slot.key] = replace(new, replaces=kept.replaces if is_same else note)
            return []
        staying = f"what was collected {'at' if stays else 'by'} {shown_time(kept.at)} stays"
        kept.at = kept.at if stays else new.at
        if not stays and new.versions:  # The student may have gone back on purpose.
            kept.versions += [v for v in new.versions if not any(map(v.is_like, kept.versions))]
            return []
        return [] if is_same else [(f"{staying}: {described(kept)}", new)]


def slots_of_upload(slots: Sequence[Slot], entry: Entry, is_asked: bool) -> list[Slot]:
    """Returns the slots that take an upload. It has no time, and so no late days."""
    in_time = [slot for slot in slots if not slot.late_days]
    own = entry.collections.get(in_time[-1].key)
    # Earlier versions kept only the slot of an extension. The others would take a late upload.
    is_closed = own and is_final(in_time[-1], own.at) and min(entry.collections) == in_time[-1].key
    return in_time[-1:] if is_closed and not is_asked else in_time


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
        self, collector: Collector, student: Student, slots: list[Slot], scratch: Path, now: float
    ) -> None:
        if not student.source:
            raise Failure("the roster names no repository")
        self._collector, self._student, self._scratch = collector, student, scratch
        self._began, self._due = now, slots[0].due or 0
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
        elif student.commit:
            raise Failure("the roster names a commit, but this is no repository")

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

    def note_doubts(self, entry: Entry, slot: Slot, before: Entry) -> None:
        """Adds to a collection of this run why its commits may be younger than they claim."""
        kept, history = entry.collections[slot.key], self.history
        if not history or not slot.due or kept.at != self._began:
            return
        for version in (one for one in kept.versions if one.commit in self._versions):
            commit, signs = version.commit, history.false_date(version.commit, slot.due)
            had = [c for c in before.collections.values() if any(map(version.is_like, c.versions))]
            first = min([self._began, *(one.at for one in had)])
            for head, at in entry.seen.items():
                if slot.due < at < first and (what := absence(history, head, commit)):
                    collected = f"it was collected at {shown_time(first)}"
                    signs.append((at, f"at {shown_time(at)}, {what}, and {collected}"))
            if signs:
                kept.made_after[commit], sign = max(signs)
                is_late = slot.late_days and history.time_of(commit) > self._due
                when = f"within late day {slot.late_days}" if is_late else "in time"
                kept.doubts[commit] = f"commit {commit[:10]} is dated {when}, but {sign}"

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


def absence(history: History, head: str, commit: str) -> str:
    """Returns how a collection that has seen `head` has missed a commit, or returns ""."""
    if not head:
        return "nothing could be collected"
    if head == UPLOAD or history.follows(head, commit):
        return ""
    if history.has(head):
        return "the default branch lacked it"
    return f"the default branch ended in {head[:10]}, which has been removed since"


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
