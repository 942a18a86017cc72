"""Writes a student's certificate, and compares one with a new grading of the student's code."""

import json
import re
from collections.abc import Sequence
from dataclasses import asdict, dataclass
from html import escape, unescape
from pathlib import Path

from ..console import Failure, say
from ..flags import SEED_MAX
from ..grade.report import printable
from ..text import decoded
from ..workspace import shown
from .marks import Mark, total

BYTES_MAX = 1 << 20
CLAIMS = re.compile(r'<meta name="tinykv-certificate" content="([^"]*)">')

STYLE = """
@page { margin: 18mm }
body { font: 12pt/1.4 Georgia, serif; color: #111; background: #fff; max-width: 170mm; margin: auto;
  padding: 10mm; border: 3pt double #345; box-sizing: border-box; overflow-wrap: anywhere }
h1, h2, .center { text-align: center } h1 { letter-spacing: .1em; font-weight: normal }
h2 { font-size: 22pt; margin: .3em 0 }
table { width: 100%; border-collapse: collapse; font-size: 10.5pt; line-height: 1.2 }
th, td { padding: .15em .4em; text-align: left; border-bottom: .5pt solid #999 }
th:first-child, td:first-child { white-space: nowrap }
th:last-child, td:last-child { text-align: right; white-space: nowrap }
footer { font-size: 8.5pt; margin-top: 2em } code { font-family: monospace }
"""
# A check compares whole pages, so a change of STYLE would make all earlier certificates invalid.
# Only pages with names add this. It is tighter, so that all parts still fit on one sheet.
STYLE_WITH_NAMES = """
@page { margin: 10mm } body { padding: 4mm 10mm } h1 { margin: 0 } footer { margin-top: 1em }
th, td { padding: .05em .4em }
.signature { width: 90mm; margin: 15mm auto 0; border-top: .5pt solid; text-align: center }
"""


@dataclass(frozen=True)
class Claims:
    """All that a certificate says. `parts` has the id, title, points and maximum of each part.

    There are no parts if the instructor has set the mark, because it does not follow from them.
    """

    name: str
    title: str
    date: str
    parts: Sequence[tuple[str, str, float, float]]
    mark: str  # This includes late days and the instructor's decisions, so no grading can check it.
    commit: str
    digest: str
    seed: int
    release: str
    course: str = ""
    institution: str = ""
    instructor: str = ""


def page_of(claims: Claims) -> str:
    """Returns a page that needs no other file, and prints on one sheet."""
    rows = [
        f"<tr><td>{escape(id_)}<td>{escape(title)}<td>{points:g} of {most:g}"
        for id_, title, points, most in claims.parts
    ]
    origin = {"Commit": claims.commit, "Files": claims.digest, "Hand-out": claims.release}
    titles = "<table><tr><th>Part<th>Subject<th>Points from the graders"
    # Without names, the page is that of earlier versions, so each can check the other's pages.
    optional = ("course", "institution", "instructor")
    stated = {key: value for key, value in asdict(claims).items() if value or key not in optional}
    style = STYLE + (STYLE_WITH_NAMES if stated.keys() & optional else "")
    names = "<br>".join(escape(one) for one in (claims.course, claims.institution) if one)
    heading = f'<p class="center">{names}</p>' if names else ""
    signature = f'<p class="signature">{escape(claims.instructor)}, instructor</p>'
    footer = f"{signature if claims.instructor else ''}<footer><p>"
    table = [titles, *rows, f"</table>{footer}"]
    unexplained = f'<p class="center">The instructor has set this mark.</p>{footer}'
    checked = "points" if rows else "files"
    lines = [
        '<!doctype html>\n<html lang="en"><meta charset="utf-8">',
        f'<meta name="tinykv-certificate" content="{escape(json.dumps(stated))}">',
        f"<title>Certificate for {escape(claims.name)}</title><style>{style}</style>",
        f"{heading}<h1>Certificate</h1><h2>{escape(claims.name)}</h2>",
        f'<p class="center">has completed <b>{escape(claims.title)}</b><br>',
        f"with a mark of {escape(claims.mark)} points, graded on {escape(claims.date)}.</p>",
        *(table if rows else [unexplained]),
        *(f"{what}: <code>{escape(text)}</code><br>" for what, text in origin.items() if text),
        f"First seed: <code>{claims.seed}</code></p>",
        f"<p>To check the {checked}, run this in the hand-out, with this page and the student's "
        "code:",
        "<br><code>./tinykv autograde CODE --certificate PAGE.html</code></p></footer></html>",
    ]
    return "\n".join(lines) + "\n"


def read(file: Path) -> Claims:
    """Returns what a certificate says. Errors: Failure if it is none, or its text was changed."""
    with file.open("rb") as opened:
        text = decoded(opened.read(BYTES_MAX), shown(file), "replace")
    try:
        claims = Claims(**json.loads(unescape(CLAIMS.findall(text)[0])))
        is_same = page_of(claims).split() == text.split()
        is_same &= type(claims.seed) is int and 0 <= claims.seed <= SEED_MAX
    except (IndexError, ValueError, TypeError, AttributeError, RecursionError):
        raise Failure(f"{shown(file)} is no certificate; use the HTML file, not a PDF") from None
    if not is_same:
        raise Failure(f"{shown(file)} was changed after it was written")
    return claims


def check_code(claims: Claims, digest: str) -> None:
    """Raises a Failure unless `digest` is that of the files for which a certificate was written."""
    if digest != claims.digest:
        commits = {"of the code": claims.commit, "of the hand-out": claims.release}
        advice = [f"; check out commit {one} {what}" for what, one in commits.items() if one]
        raise Failure(printable(f"the certificate is for other files{''.join(advice)}"))


def confirms(claims: Claims, marks: Sequence[Mark]) -> bool:
    """Compares each part of a certificate with a new grading. Returns whether all fit."""
    is_right = True
    for id_, _, points, most in claims.parts:
        earned, possible = total([mark for mark in marks if mark.task.part == id_])
        is_right &= earned >= points and possible == most
        says = f"the certificate says {points:g} of {most:g}"
        say(f"part {id_}: {says}, and the code earns {earned} of {possible}")
    say(f"the code {'confirms' if is_right else 'does not confirm'} the points of the certificate")
    say("only the instructor can confirm the name and the final mark")
    return is_right
