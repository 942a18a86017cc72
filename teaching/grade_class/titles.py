"""Decides what each column of a roster means, by its title.

An export of another system may have a title that is also ours. Such a column must change no mark.
"""

import re
import unicodedata
from collections.abc import Iterator, Mapping, Sequence
from itertools import pairwise

# The titles of each kind of column, in lower case and without accents or punctuation. If several
# columns match, the earlier pattern wins.
TITLES = {
    "url": (
        r".*\b(repo|repository|git|github|gitlab|clone) (url|link)",
        r"url|((git|github|gitlab|student) )?(repo|repository)",
        r"git|github|gitlab|link",
    ),
    "id": (
        r"(student|user|sis|sis user) ?(id|number|no|nr)|id number|sid|matr\w*",
        r"id",
        r"login|user ?name",
    ),
    "first": (r"(first|given) ?name|vorname|prenom",),
    "last": (r"(last|family|sur) ?name|nachname",),
    "name": (r"((full|student) ?)?name|nom|nombre", r"student"),
    "email": (r"e ?mail( address)?",),
    "login": (r"sis login id", r"login|user ?name"),
    "canvas": (r"canvas( user)? id",),
    "moodle": (r"identifier",),
    "team": (r"team", r"team (name|id)"),
    "deadline": (r"(extended |individual |personal |new )?deadline",),
    "commit": (r"commit( id| hash| sha)?",),
    "override": (r"over ?rr?ides?( mark| points)?",),
    "reason": (r"override reason|reason for( the)? override", r"reason"),
}
DECIDING = ("team", "deadline", "commit", "override")  # These kinds and the url can change a mark.

# A system, the title of its column, and the titles by which we recognise its export. The number is
# the column's distance to the right of the first of these.
EXPORTS = (
    ("Canvas", "override grade", ("override grade",), 0),  # A letter for the whole course.
    ("Classroom 50", "override", ("submission tag",), 4),
    ("Classroom 50", "commit", ("submitted at", "max score"), 2),  # The last one, even if late.
    ("grade-class", "commit", ("processor seconds",), -1),
    ("grade-class", "deadline", ("points before penalty",), -2),  # It may be that of the class.
)


def plain(title: str) -> str:
    """Returns a title in the form of TITLES."""
    letters = re.sub(r"[^ -~]", "", unicodedata.normalize("NFKD", title.lower()))
    return " ".join(re.findall(r"[a-z0-9@]+", letters))


def foreign(names: Sequence[str]) -> dict[int, str]:
    """Returns the system that has written a column, by position. `names` are plain titles."""
    # Gradescope gives the scores of an assignment its title, which may be anything.
    pairs = enumerate(pairwise(names))
    found = {at: "Gradescope" for at, (one, after) in pairs if after == f"{one} max points"}
    for system, title, signs, distance in EXPORTS:
        if {title, *signs} <= set(names):
            # The instructor may have added a column with the same title, which moves this one away.
            usual = names.index(signs[0]) + distance
            same = [at for at, name in enumerate(names) if name == title]
            found[min((abs(at - usual), -at * distance, at) for at in same)[-1]] = system
    return found


def matching(titles: Sequence[str]) -> dict[str, list[int]]:
    """Returns the positions that may have each kind of column, the best one first."""
    names = list(map(plain, titles))
    others = foreign(names)
    own = [(at, name) for at, name in enumerate(names) if at not in others]
    found = {
        kind: [at for pattern in patterns for at, name in own if re.fullmatch(pattern, name)]
        for kind, patterns in TITLES.items()
    }
    # The manual says to add a column url. The export may have links of its own.
    found["url"] = sorted(dict.fromkeys(found["url"]), key=lambda at: titles[at] != "url")
    for begin in (["student", "id"], ["lastname", "firstname", "id"]):  # Canvas has exported this.
        if names[: len(begin)] == begin and "section" in names:
            found["canvas"].append(len(begin) - 1)
    return {kind: places for kind, places in found.items() if places}


def check(titles: Sequence[str], places: Mapping[str, Sequence[int]]) -> None:
    """Raises a ValueError if it is not clear which column decides."""
    for kind in ("deadline", "commit", "override"):
        if len(found := places.get(kind, ())) > 1:
            which = " and ".join(repr(titles[at]) for at in found[:3])
            raise ValueError(f"it has several columns for the {kind}, {which}; keep one")


def remarks(
    titles: Sequence[str], places: Mapping[str, Sequence[int]], filled: set[int], has_urls: bool
) -> Iterator[str]:
    """Yields a sentence for each `filled` column that may not count as the instructor expects."""
    names = list(map(plain, titles))
    others = foreign(names)
    kinds = ("url", *DECIDING) if has_urls else ("override",)
    for at in sorted(filled & others.keys()):
        for kind in (kind for kind in kinds if kind in names[at].split()):
            why = f"the column {titles[at]!r} is ignored, because {others[at]} writes it"
            if kind in places:
                yield f"{why}; column number {places[kind][0] + 1} counts as {kind!r}"
            else:
                yield f"{why}; for your own, add a column {kind!r}"
    for kind in (kind for kind in kinds if kind in places):
        first, *rest = places[kind]
        if first in filled and kind != "url" and names[first] != kind:
            yield f"the column {titles[first]!r} counts as {kind!r}; rename it if it is not for us"
        for at in (at for at in rest if at in filled):
            yield f"the column {titles[at]!r} is ignored, because {titles[first]!r} is the {kind}"
    if not has_urls:
        for at in (places[kind][0] for kind in ("deadline", "commit") if kind in places):
            if at in filled:
                yield f"the column {titles[at]!r} counts only in the roster with the repositories"
