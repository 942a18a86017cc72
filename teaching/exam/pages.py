"""Turns the text of an exam into the paper and the key. docs/teach/exams.md has the format."""

import hashlib
import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from html import escape
from string import Template, ascii_lowercase
from typing import Any

from tinykv.checkoff.pages import as_html, page

Values = dict[str, object]  # The value of each $name in a question.

# This adds to the style of the checkoff.
STYLE = """<style>
@page { margin: 14mm; @bottom-right { font: 9pt sans-serif;
  content: "page " counter(page) " of " counter(pages) } }
body { font-size: 10pt; overflow-wrap: normal }
h1 { font-size: 16pt; margin-bottom: 8pt } h2 { font-size: 12pt; margin: 0 0 4pt }
h2 small { float: right; font-weight: normal }
.name { display: inline-block; width: 70mm; margin-right: 4mm; border-bottom: .5pt solid #777 }
p, ul, pre, table { margin: 5pt 0 } ul { padding-left: 16pt } li { margin: 2pt 0 }
table { border-collapse: collapse; break-inside: avoid }
td, th { border: .5pt solid #777; padding: 2pt 5pt; text-align: left; min-width: 10pt }
table:has(.blank) { width: 99% } .blank { height: 10mm; min-width: 22mm }
.blank + .blank:last-child { width: 55% }
tr:has(.blank) td:not(.blank) { white-space: nowrap; width: 1% }
.part { break-inside: avoid; margin-top: 9pt }
.model { border-left: 2pt solid #777; padding-left: 7pt }
.model td:not(:first-child, :last-child) { white-space: nowrap }
</style>"""


@dataclass(frozen=True)
class Exam:
    """Two pages of HTML. Both show the label, which does not reveal the seed."""

    label: str
    paper: str
    key: str


def spaced(items: Iterable[object]) -> str:
    """Returns a text such as "1 1 2"."""
    return " ".join(map(str, items))


def listed(items: Iterable[object], word: str = "and") -> str:
    """Returns a text such as "1, 2 and 3"."""
    texts = [*map(str, items)]
    return f"{', '.join(texts[:-1])} {word} {texts[-1]}" if texts[1:] else "".join(texts)


def either(items: Iterable[object]) -> str:
    """Returns a text such as "1, 2 or 3"."""
    return listed(items, "or")


def table(*rows: Sequence[object]) -> str:
    """Returns a table in the format of the exam's text. The first row has the headings."""
    return "\n".join("| " + " | ".join(map(str, row)) + " |" for row in rows)


def tables(
    given: Sequence[str], asked: Sequence[str], rows: Sequence[Sequence[object]], prefix: str = ""
) -> Values:
    """Returns a table to fill in, and its solution. A row may end with a reason for the key."""
    headings = [*given, *asked]
    blank = [[*row[: len(given)], *[""] * len(asked)] for row in rows]
    return {
        f"{prefix}blank": table(headings, *blank),
        f"{prefix}solved": table([*headings, "why"][: len(rows[0])], *rows),
    }


def inline(text: str) -> str:
    """Returns HTML for a text with `code` and **bold** words."""
    with_code = re.sub(r"`([^`]+)`", r"<code>\1</code>", escape(text.strip(), quote=False))
    return re.sub(r"\*\*([^*]+)\*\*", r"<b>\1</b>", with_code)


def block(text: str) -> str:
    """Returns HTML for a table, a list, an indented drawing, or a paragraph."""
    if text.startswith("|"):
        head, *body = ([*map(inline, row.split("|")[1:-1])] for row in text.splitlines())
        empty = '<td class="blank">' if all(row[-1] == "" for row in body) else "<td>"
        rows = ["".join(f"<td>{cell}" if cell else empty for cell in row) for row in body]
        return "\n<tr>".join(["<table>", "<th>".join(["", *head]), *rows]) + "</table>"
    if text.startswith("- "):
        return "\n<li>".join(["<ul>", *map(inline, text[2:].split("\n- "))]) + "</ul>"
    return as_html(text.splitlines()) if text.startswith("    ") else f"<p>{inline(text)}</p>"


def html(text: str) -> str:
    """Returns HTML for blocks with empty lines between them."""
    return "\n".join(map(block, re.split(r"\n{2,}", text.strip("\n"))))


def points_of(*parts: Mapping[str, Any]) -> int:
    """Returns the sum of the points in the rubrics."""
    return sum(points for part in parts for points, _ in part["rubric"])


def sections(question: Mapping[str, Any], values: Values) -> tuple[str, str]:
    """Returns a question as it is on the paper, and in the key."""
    reasons = {f"why_{name}": text for name, text in question.get("reasons", {}).items()}

    def filled(text: str) -> str:
        for _ in range(3):  # A table names reasons, and a reason names values.
            text = Template(text).substitute(values, **reasons)
        return html(text)

    paper = key = filled(question["text"])
    for letter, part in zip(ascii_lowercase, question["part"], strict=False):
        ask = f"**({letter}) {points_of(part)} points.** {part['ask']}"
        lines = '<p class="answer"></p>' * part["lines"]
        paper += f'\n<div class="part">{filled(ask)}{lines}</div>'
        rubric = filled(table(["points", "for"], *part["rubric"]))
        model = f'<div class="model">{filled(part["answer"])}</div>'
        without_blanks = re.sub(r"\$\w*blank\b", "", ask)
        key += f'\n<div class="part">{filled(without_blanks)}{model}{rubric}</div>'
    return paper, key


def exam_of(text: Mapping[str, Any], seed: int | None, draw: Callable[[str], Values]) -> Exam:
    """Returns the exam for a seed. `draw` returns the values for a question's "numbers"."""
    omitted = {"exam": seed is None, "practice": seed is not None, None: False}
    questions = [one for one in text["question"] if not omitted[one.get("only")]]
    both = [sections(one, draw(one["numbers"]) if "numbers" in one else {}) for one in questions]
    digest = hashlib.sha256("".join(paper for paper, _ in both).encode()).hexdigest()
    label = "practice" if seed is None else digest[:4]
    points = [points_of(*one["part"]) for one in questions]
    names = [f"{number}. {one['title']}" for number, one in enumerate(questions, start=1)]
    rows = [[name, most, ""] for name, most in zip(names, points, strict=True)]
    marks = table(["question", "points", "earned"], *rows, ["sum", sum(points), ""])

    def document(title: str, cover: str, corner: str, bodies: Iterable[str]) -> str:
        pages = [
            f'<h2 class="back">{escape(name)} ({most} points) <small>{corner}</small></h2>\n{body}'
            for name, most, body in zip(names, points, bodies, strict=True)
        ]
        return page(title, [STYLE, f"<h1>{escape(title)}</h1>", cover, *pages])

    title = f"{text['title']} ({label})"
    cover = '<p class="answer">Name:</p>' + html(text["instructions"]) + html(marks)
    origin = "" if seed is None else html(f"This is the key for the seed {seed}.")
    marking = origin + html(text["marking"])
    with_name = f'<span class="name">Name:</span>{label}'
    return Exam(
        label,
        paper=document(title, cover, with_name, (paper for paper, _ in both)),
        key=document(f"Key: {title}", marking, label, (key for _, key in both)),
    )
