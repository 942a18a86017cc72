"""Reads the tour "Raft in twenty minutes" for page/tour.js.

Its commands are in tour.txt, and its narration is a page of the book. A comment of the script may
have one of these keys, and continues in lines that begin with "#   ":

  step      begins a step, whose text is the paragraph of the page that has this title in bold
  watch     says what to look at during the step
  predict   begins a step that asks this question
  right, wrong, why   are an answer that the reader can choose, and the explanation
"""

import re
from pathlib import Path
from typing import Any

from ..workspace import Workspace

NAME = "tour"
SCRIPT = Path(__file__).parent / "tour.txt"
CHAPTER = "docs/book/stage2/tour.md"

NOTE = re.compile(r"# (?P<key>step|watch|predict|right|wrong|why): (?P<text>.*)")
PARAGRAPH = re.compile(r"\*\*(?P<title>[^*]+)\.\*\* (?P<text>.*)")


def narration_of(page: str) -> dict[str, dict[str, str]]:
    """Returns the paragraphs that have a bold title, each with the heading above it as its part."""
    found, part = {}, ""
    for block in page.split("\n\n"):
        text = " ".join(block.split())
        if text.startswith("## "):
            part = text.removeprefix("## ")
        elif match := PARAGRAPH.fullmatch(text):
            found[match["title"]] = {"part": part, "text": match["text"]}
    return found


def tour_of(workspace: Workspace) -> dict[str, Any]:
    """Returns the commands as "lines", and the "steps". Each step runs the lines up to its "end".

    If a student has changed or deleted the page, the steps only lose their narration.
    """
    page = workspace.root / CHAPTER
    narration = narration_of(page.read_text("utf-8", "replace") if page.exists() else "")
    lines: list[str] = []
    steps: list[dict[str, Any]] = []
    for line in SCRIPT.read_text(encoding="utf-8").replace("\n#   ", " ").splitlines():
        note = NOTE.fullmatch(line)
        key, text = note.groups() if note else ("", "")
        if key == "step":
            steps.append({"title": text, "part": "", "text": "", **narration.get(text, {})})
        elif key == "predict":
            steps.append({"title": "Predict", "part": steps[-1]["part"], "text": text})
        elif key in ("right", "wrong"):
            steps[-1].setdefault("answers", []).append({"text": text, "isRight": key == "right"})
        elif key:
            steps[-1][key] = text
        elif line and not line.startswith("#"):
            lines.append(line)
        if steps:
            steps[-1]["end"] = len(lines)
    return {"lines": lines, "steps": steps}
