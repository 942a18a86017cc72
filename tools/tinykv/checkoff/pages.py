"""Writes the sheet that a student gets, and the key for the instructor."""

import difflib
import hashlib
import textwrap
from collections.abc import Sequence
from dataclasses import dataclass
from html import escape

from ..grade.report import printable
from . import fairness

# With STYLE, so many rows of this width fit on A4 or US Letter, besides the fixed text. The first
# page has the function and the failure. The second has the other contracts and the answers.
ROWS_MAX = 58
OTHER_ROWS_MAX = 38
COLUMNS = 98
NAME_LENGTH_MAX = 60
INDENT = " " * 4

STYLE = """
@page { margin: 10mm }
body { font: 9pt/1.25 sans-serif; color: #111; background: #fff; max-width: 190mm; margin: auto;
  overflow-wrap: anywhere }
h1 { font-size: 12pt; margin: 0 0 2pt } h2 { font-size: 9pt; margin: 5pt 0 1pt }
p { margin: 2pt 0 }
pre { font: 9pt/10.5pt monospace; margin: 0; white-space: pre-wrap }
.sheet + .sheet, .back { break-before: page }
.key { break-inside: avoid; border-top: .5pt solid #999; margin-top: 6pt }
.answer { border-bottom: .5pt solid #999; height: 8mm; line-height: 12mm; margin: 0 }
"""
SCALE = """<h2>Scale</h2>
<p><b>3:</b> names the line or its neighbour, repairs it, and explains the failure.
<p><b>2:</b> names the line and repairs it, but the explanation is missing or wrong.
<p><b>1:</b> explains in their own words what the function fails to do, but misses the line.
<p><b>0:</b> none of these. Accept any repair that restores the promise, not only the original."""
# Each question has this number of lines for its answer.
QUESTIONS = {
    "1. The bug is in or next to line": 1,
    "2. The right code is": 3,
    "3. The bug causes this failure because": 7,
}
OTHERS = "Contracts of other functions (the right code need not call all of them)"
OWN = "your own code"
OURS = "the course's solution, because no suitable bug could be planted in your code"


@dataclass(frozen=True)
class Planted:
    """A function with a bug, and how a task has failed. `right` is the function without the bug.

    `others` has the contracts of other functions.
    """

    file: str
    function: str
    contract: str
    right: str
    wrong: str
    task: str
    title: str
    sentence: str
    example: str
    others: str = ""

    @property
    def unfairness(self) -> list[str]:
        """The reasons why this sheet is easier or harder than usual."""
        of_failure = fairness.of_failure(self.right, self.wrong, self.sentence, self.example)
        return fairness.of_code(self.right, self.wrong) + of_failure

    @property
    def label(self) -> str:
        """Four digits that show which key belongs to a sheet."""
        return f"{int(hashlib.sha256(self.wrong.encode()).hexdigest(), 16) % 10_000:04}"


def wrapped(text: str, indent: str = "") -> list[str]:
    """Returns the printed rows of a text."""
    lines = map(printable, text.strip("\n").split("\n"))
    return [row for one in lines for row in textwrap.wrap(one, COLUMNS, subsequent_indent=indent)]


def listing(needed: Sequence[str], further: Sequence[str]) -> str:
    """Returns the needed contracts and as many further ones as fit, in alphabetical order."""
    texts = list(needed)
    for one in further:
        if len(wrapped("\n".join([*texts, one]), INDENT)) <= OTHER_ROWS_MAX:
            texts.append(one)
    return "\n".join(sorted(texts))


def blocks(planted: Planted) -> list[tuple[str, list[str]]]:
    """Returns the headings of a sheet, each with its rows."""
    numbered = enumerate(planted.wrong.splitlines(), start=1)
    code = wrapped("\n".join(f"{number:3}  {line}" for number, line in numbered), " " * 9)
    found = [
        ("What the function must do", wrapped(planted.contract)),
        (f"The function, from {printable(planted.file)[-80:]}", code),
        (f"The failure of the task {printable(planted.task)}", wrapped(planted.sentence)),
        ("The example that fails", wrapped(planted.example, " " * 6)),
        (OTHERS, wrapped(planted.others, INDENT)),
    ]
    return [(heading, rows) for heading, rows in found if rows]


def fits(planted: Planted) -> bool:
    """Returns whether a sheet has two pages, and shows a change."""
    rows = {heading: len(rows) for heading, rows in blocks(planted)}
    has_room = rows.pop(OTHERS, 0) <= OTHER_ROWS_MAX and sum(rows.values()) <= ROWS_MAX
    return has_room and planted.right != planted.wrong


def instruction(origin: str) -> str:
    """Returns the first paragraph of a sheet. `origin` is OWN or OURS."""
    return (
        f"This function is from {origin}. We have formatted it, removed its comments, and planted "
        "one bug: a small piece is changed or missing. Find it in ten minutes."
    )


def page(title: str, sections: Sequence[str]) -> str:
    """Returns a page that needs no other file."""
    head = f'<!doctype html>\n<html lang="en"><meta charset="utf-8"><title>{escape(title)}</title>'
    return "\n".join([head, f"<style>{STYLE}</style>", *sections, "</html>\n"])


def as_html(rows: Sequence[str]) -> str:
    """Returns rows as preformatted text."""
    return "<pre>{}</pre>".format(escape("\n".join(rows)))


def sheet(name: str, part: str, planted: Planted, origin: str) -> str:
    """Returns two printed pages. The second has the other contracts, and room for the answers."""
    title = f"Checkoff {part}, sheet {planted.label}: {printable(name)[:NAME_LENGTH_MAX]}"
    shown = {one: f"<h2>{escape(one)}</h2>{as_html(rows)}" for one, rows in blocks(planted)}
    others = shown.pop(OTHERS, "")
    lines = [line for one, count in QUESTIONS.items() for line in (one, *[""] * (count - 1))]
    return "\n".join(
        [
            f'<section class="sheet"><h1>{escape(title)}</h1><p>{escape(instruction(origin))}</p>',
            *shown.values(),
            f'<h2 class="back">{escape(title)}, page 2</h2>{others}<h2>Your answer</h2>',
            *(f'<p class="answer">{line}</p>' for line in lines),
            "</section>",
        ]
    )


def answer(planted: Planted) -> list[str]:
    """Returns the place of the bug, followed by the wrong and the right lines."""
    wrong, right = planted.wrong.splitlines(), planted.right.splitlines()
    steps = difflib.SequenceMatcher(None, wrong, right, autojunk=False).get_opcodes()
    changes = [step for step in steps if step[0] != "equal"]
    begin, end, first, last = changes[0][1], changes[-1][2], changes[0][3], changes[-1][4]
    place = f"line {begin + 1}" if begin + 1 == end else f"lines {begin + 1} to {end}"
    lines = [
        f"{planted.function}: {place if begin < end else f'code is missing after line {begin}'}",
        *(f"wrong: {line}" for line in wrong[begin:end]),
        *(f"right: {line}" for line in right[first:last]),
    ]
    return list(map(printable, lines))


def key(name: str, planted: Planted, origin: str) -> str:
    """Returns the answer to one sheet."""
    place, *lines = answer(planted)
    texts = [
        f"The broken promise, in the words of {planted.task} ({planted.title}): {planted.sentence}",
        *([f"The function's contract: {planted.contract[:2000]}"] if planted.contract else []),
        *([] if origin == OWN else ["This is our solution: no bug was planted in the student's."]),
        *(f"This sheet may be {reason}." for reason in planted.unfairness),
    ]
    title = f"{printable(name)}, sheet {planted.label}: {place}"
    paragraphs = "".join(f"<p>{escape(printable(text))}</p>" for text in texts)
    return f'<section class="key"><h2>{escape(title)}</h2>{as_html(lines)}\n{paragraphs}</section>'
