"""Recognises students whose details have changed, and finds those who share one."""

import copy
import os
import re
from collections.abc import Sequence
from dataclasses import replace

from tinykv.console import say
from tinykv.grade.report import printable

from .ledger import Entry, Ledger
from .roster import Student

NAMES_SHOWN = 5


def details_of(student: Student) -> dict[str, str]:
    """Returns all that may identify a student, without the empty details."""
    details = {
        "id": student.id,
        "name": student.name,
        "email": student.email,
        "login": student.login,
        "canvas": student.canvas_id,
        "moodle": student.moodle_id,
        "account": student.account,
    }
    return {kind: text.casefold() for kind, text in details.items() if text}


def likeness(student: Student, id_: str, entry: Entry) -> tuple[int, bool]:
    """Returns how many details a student shares with an entry, and whether the id is the same."""
    earlier = {"id": id_, "account": entry.account, "name": entry.mark.get("name", "")}
    known = entry.details or {kind: text.casefold() for kind, text in earlier.items()}
    same = {kind for kind, text in details_of(student).items() if known.get(kind) == text}
    return (0 if same == {"name"} else len(same)), student.id == id_  # Namesakes are common.


def entries_of(students: Sequence[Student], ledger: Ledger) -> dict[Student, Entry]:
    """Files each entry of the ledger under the id of the most similar student, and returns them.

    A student without kept work gets that of a team mate with the same source.
    """
    old = dict(ledger.entries)
    pairs = [(likeness(one, id_, old[id_]), one, id_) for one in students for id_ in old]
    found: dict[Student, Entry] = {}
    for (count, is_same), student, id_ in sorted(pairs, key=lambda pair: pair[0], reverse=True):
        if count and student not in found and id_ in old:
            found[student] = old.pop(id_)
            if not is_same:
                say(printable(f"{student.name} had the id {id_}, and keeps that work"))
    ledger.entries = {one.id: entry for one, entry in found.items()}
    for id_, entry in old.items():
        while id_ in ledger.entries or any(one.id == id_ for one in students):
            id_ += " (earlier)"
        ledger.entries[id_] = entry
    for one in students:
        own = found.get(one, Entry())
        kept = [each for each in ledger.entries.values() if each.collections]
        mates = [each for each in kept if each.account == one.account != ""]
        if mates and not own.collections:
            work = copy.deepcopy(mates[0])
            own = replace(work, mark=own.mark, decided=own.decided, sheet_id=own.sheet_id)
        if repository_at(own.account) != repository_at(one.account):
            # The heads of another repository say nothing about this one.
            own = replace(own, seen={head: at for head, at in own.seen.items() if not head})
        found[one] = replace(own, account=one.account, details=details_of(one))
    return found


def repository_of(student: Student) -> str:
    """Returns the same text for the usual ways to name one repository."""
    is_local = os.path.exists(student.source) and not student.uploads
    return repository_at(student.source if is_local else student.account)


def repository_at(place: str) -> str:
    """Works like repository_of() for a path or an account."""
    if os.path.exists(place):
        return os.path.realpath(place).removesuffix("/.git")
    url = re.sub(r"^(?:\w+://)?(?:[^/@]*@)?(?:www\.)?", "", place.casefold())
    return re.sub(r":(?:\d+/)?", "/", url)


def shared(students: Sequence[Student]) -> dict[str, list[str]]:
    """Returns, by id, a sentence for each detail that a student shares outside of a team."""
    found: dict[str, list[str]] = {one.id: [] for one in students}
    repositories = {one: repository_of(one) for one in students}
    emails = {one: one.email.casefold() for one in students if "@" in one.email}
    for what, values in (("repository", repositories), ("email address", emails)):
        for one, value in values.items():
            same = [other for other in values if other is not one and values[other] == value != ""]
            if others := [other.name for other in same if not one.team or other.team != one.team]:
                sentence = f"has the same {what} as {listing(others)}, but no team with them"
                found[one.id].append(sentence)
    return found


def listing(names: Sequence[str]) -> str:
    """Returns the first few names for a note."""
    more = f" and {len(names) - NAMES_SHOWN} more" if len(names) > NAMES_SHOWN else ""
    return ", ".join(map(printable, names[:NAMES_SHOWN])) + more
