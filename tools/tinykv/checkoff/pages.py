"""Writes the sheet that a student gets, and the key for the instructor."""

from __future__ import annotations

import difflib
from collections.abc import Sequence
from html import escape

from .plant import Planted

CONTRACT_LENGTH_MAX = 900

STYLE = """
@page { margin: 12mm }
body { font: 9.5pt/1.25 system-ui, sans-serif; color: #111; background: #fff; max-width: 186mm;
  margin: auto; overflow-wrap: anywhere }
h1 { font-size: 13pt; margin: 0 0 .3em } h2 { font-size: 10pt; margin: .7em 0 .2em }
p { margin: .25em 0 }
pre { font: 7.6pt/1.2 monospace; margin: .2em 0; white-space: pre-wrap }
.sheet + .sheet { break-before: page } .key { break-inside: avoid; border-top: .5pt solid #999 }
.answer { border-bottom: .5pt solid #999; padding-top: 5mm }
"""
SCALE = """<h2>Scale</h2>
<p><b>3:</b> names the line or its neighbour, repairs it, and explains the failure.
<p><b>2:</b> names the line and repairs it, but the explanation is missing or wrong.
<p><b>1:</b> explains which promise is broken, but misses the line.
<p><b>0:</b> neither. Accept any repair that restores the promise, not only the original code."""


def page(title: str, sections: Sequence[str]) -> str:
    """Returns a page that needs no other file."""
    head = f'<!doctype html>\n<html lang="en"><meta charset="utf-8"><title>{escape(title)}</title>'
    return "\n".join([head, f"<style>{STYLE}</style>", *sections, "</html>\n"])


def sheet(name: str, part: str, planted: Planted, is_own: bool) -> str:
    """Returns one printed page with the function and the failure."""
    lines = (f"{n:3}  {line}" for n, line in enumerate(planted.wrong.splitlines(), start=1))
    code = "\n".join(lines)
    origin = "your own code" if is_own else "the course's solution, since your code allowed no bug"
    contract = planted.contract[:CONTRACT_LENGTH_MAX]
    return "\n".join(
        [
            f'<section class="sheet"><h1>Checkoff for part {escape(part)}: {escape(name)}</h1>',
            f"<p>This function is from {origin}. We have formatted it, removed its comments, and "
            "planted one bug: a small piece is changed or missing. You have ten minutes.</p>",
            f"<h2>{escape(planted.file)}</h2>",
            f"<p>Its contract: {escape(contract)}</p>" if contract else "",
            f"<pre>{escape(code)}</pre>",
            f"<h2>Task {escape(planted.task)} fails: {escape(planted.title)}</h2>",
            f"<p>{escape(planted.sentence)}</p><pre>{escape(planted.example)}</pre>",
            '<p class="answer">1. The bug is in or next to line</p>',
            '<p class="answer">2. The right code is</p>',
            '<p class="answer">3. The bug causes this failure because</p>',
            '<p class="answer">&nbsp;</p></section>',
        ]
    )


def answer(planted: Planted) -> list[str]:
    """Returns the place of the bug, followed by the wrong and the right lines."""
    wrong, right = planted.wrong.splitlines(), planted.right.splitlines()
    steps = difflib.SequenceMatcher(None, wrong, right, autojunk=False).get_opcodes()
    changes = [step for step in steps if step[0] != "equal"]
    begin, end, first, last = changes[0][1], changes[-1][2], changes[0][3], changes[-1][4]
    place = f"line {begin + 1}" if begin < end else f"code is missing after line {begin}"
    return [
        f"{planted.function}: {place}",
        *(f"wrong: {line}" for line in wrong[begin:end]),
        *(f"right: {line}" for line in right[first:last]),
    ]


def key(name: str, planted: Planted, is_own: bool, promises: Sequence[str]) -> str:
    """Returns the answer to one sheet. The bug breaks one of `promises`, if there are any."""
    place, *lines = answer(planted)
    code = "\n".join(lines)
    related = f"<p>For this function, the task checks: {escape('; '.join(promises))}.</p>"
    return "\n".join(
        [
            f'<section class="key"><h2>{escape(name)}: {escape(place)}</h2>',
            "" if is_own else "<p>The student's code allowed no bug, so this is our solution.</p>",
            f"<pre>{escape(code)}</pre>",
            f"<p>The broken promise: {escape(planted.title)}. Here: {escape(planted.sentence)}</p>",
            f"{related if promises else ''}</section>",
        ]
    )
