"""Writes the page that ranks a class on the cost ladders. It names no student."""

import hmac
import json
import math
import secrets
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from html import escape
from pathlib import Path

from tinykv.classroom.marks import flags_of
from tinykv.console import Failure
from tinykv.cost.ladders import RUNGS, Ladder
from tinykv.files import present, write_atomically
from tinykv.workspace import shown

from .gradebook import STYLE, Row, as_text, csv_text
from .roster import Student

PAGE = "leaderboard.html"
NAMES = "pseudonyms.csv"
KEY = "results/leaderboard-key.txt"

COLOURS = ("Amber", "Blue", "Coral", "Gold", "Green", "Indigo", "Red", "Silver", "Teal", "Violet")
ANIMALS = ("Badger", "Crane", "Falcon", "Gecko", "Heron", "Lynx", "Otter", "Owl", "Tapir", "Wren")


@dataclass(frozen=True)
class Place:
    """A row of the page."""

    name: str
    values: Mapping[str, float]
    rung: int
    score: float

    @property
    def order(self) -> tuple[int, float]:
        """Better places have lower values."""
        return -self.rung, self.score


def pseudonyms(students: Sequence[Student], out: Path) -> dict[str, str]:
    """Returns the pseudonym of each id. A team has one. Errors: Failure.

    They follow from a secret in `out`, so later runs give the same ones.
    """
    if not present(out / KEY):
        write_atomically(out / KEY, secrets.token_hex(16) + "\n")
    if not (key := (out / KEY).read_bytes().strip()):
        raise Failure(f"{shown(out / KEY)} is empty; delete it to get new pseudonyms")
    names: dict[str, str] = {}
    for student in sorted(students, key=lambda one: one.id):
        mates = [names[one.id] for one in students if one.id in names and one.is_with(student)]
        digest = hmac.digest(key, student.id.encode(errors="replace"), "sha256")
        while not mates and name_of(digest) in names.values():
            digest = hmac.digest(key, digest, "sha256")
        names[student.id] = mates[0] if mates else name_of(digest)
    return names


def name_of(digest: bytes) -> str:
    """Returns a name such as "Teal Heron 417"."""
    digits = f"{int.from_bytes(digest) % 100_000:05}"
    return f"{COLOURS[int(digits[0])]} {ANIMALS[int(digits[1])]} {digits[2:]}"


def values_of(ladder: Ladder, report: str) -> dict[str, float] | None:
    """Returns the figures in the report of a grading."""
    try:
        figures = json.loads(report)["costs"][ladder.id]["figures"]
        values = {one.id: float(figures[one.id]["value"]) for one in ladder.figures}
    except (ValueError, KeyError, TypeError, OverflowError, RecursionError):
        return None
    is_valid = all(0 <= value < math.inf for value in values.values())
    return values if is_valid else None


def places_of(ladder: Ladder, reports: Sequence[tuple[str, str]]) -> list[Place]:
    """Returns the best place of each pseudonym, the best first."""
    places = [
        Place(name, values, ladder.rung(values), ladder.score(values))
        for name, report in reports
        if (values := values_of(ladder, report))
    ]
    best: dict[str, Place] = {}
    for place in sorted(places, key=lambda place: (place.order, place.name)):
        best.setdefault(place.name, place)
    return list(best.values())


def table_of(ladder: Ladder, places: Sequence[Place]) -> list[str]:
    """Returns the section of a ladder. Equal places have the same rank."""

    def row(rank: object, place: Place) -> str:
        numbers = [place.score, *(place.values[one.id] for one in ladder.figures)]
        cells = "".join(f'<td class="number">{number:.3f}' for number in numbers)
        return f'<tr><td class="number">{rank}<th>{place.name}<td>{RUNGS[place.rung]}{cells}'

    values = {one.id: one.reference for one in ladder.figures}
    reference = Place("<i>the reference</i>", values, ladder.rung(values), 1)
    rows = [
        row("" if place is reference else 1 + sum(o.order < place.order for o in places), place)
        for place in sorted([*places, reference], key=lambda place: place.order)
    ]
    units = "".join(f"<th>{escape(one.unit)}" for one in ladder.figures)
    return [
        f"<h2>{escape(ladder.id)}: {escape(ladder.title)}</h2>",
        '<div style="overflow-x:auto"><table>',
        f"<thead><tr><th>rank<th>name<th>rung<th>score{units}</thead>",
        *rows,
        "</table></div>",
    ]


def publish(
    reports: Sequence[tuple[Row, str]], chosen: Sequence[Ladder], title: str, out: Path
) -> dict[str, str]:
    """Writes the page and the list of pseudonyms. Returns a text for each id. Errors: Failure."""
    students = [row.student for row, _ in reports]
    names = pseudonyms(students, out)
    fair = [(row, one) for row, one in reports if row.is_cleared or not flags_of(one.encode())]
    named = [(names[row.student.id], report) for row, report in fair]
    places = {ladder.id: places_of(ladder, named) for ladder in chosen}
    lines = [
        '<!doctype html>\n<html lang="en"><meta charset="utf-8">',
        '<meta name="viewport" content="width=device-width">',
        f"<title>Leaderboard</title><style>{STYLE}</style><h1>Leaderboard: {escape(title)}</h1>",
        "<p>Only correct solutions are listed. The rung counts first, and then the score: the mean "
        "cost as a multiple of the reference's. Lower is better.</p>",
        *(line for ladder in chosen for line in table_of(ladder, places[ladder.id])),
    ]
    write_atomically(out / PAGE, "\n".join([*lines, "</html>\n"]))
    table = [[as_text(one.id), as_text(one.name), names[one.id]] for one in students]
    write_atomically(out / NAMES, "\ufeff" + csv_text([["id", "name", "pseudonym"], *table]))
    return {id_: sentence_for(name, places) for id_, name in names.items()}


def sentence_for(name: str, places: Mapping[str, Sequence[Place]]) -> str:
    """Returns what the feedback says about the leaderboard."""
    rungs = [
        f"{ladder}: {next((RUNGS[one.rung] for one in own if one.name == name), 'not listed')}"
        for ladder, own in places.items()
    ]
    return f"On the leaderboard, you are {name} ({'; '.join(rungs)})."
