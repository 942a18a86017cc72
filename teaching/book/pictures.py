"""Turns the descriptions in teaching/book/pictures into the SVG pictures of the book.

README.md in that folder explains the descriptions.
"""

import shlex
import sys
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from tinykv.play.core import Core
from tinykv.workspace import Workspace, here

from .drawing import BOX_HEIGHT, COLOURS, LINE_HEIGHT, ROW_HEIGHT, Drawing, Row, Shape, as_svg

DESCRIPTIONS = "teaching/book/pictures"
COLOURS_OF_TERMS = ("blue", "green", "orange", "purple", "teal", "red")

# This runs a Raft script, and returns the state at its end (graders/raft/play/frame.h).
RunScript = Callable[[bytes], dict[str, Any]]


@dataclass
class Reader:
    """Adds the lines of a description to a drawing. `rows` are those of the current panel."""

    run: RunScript
    drawing: Drawing = field(default_factory=Drawing)
    rows: list[Row] = field(default_factory=list)
    script: str = ""
    label_bottom: float = 0  # The labels of lines and bands end at this height.

    def read(self, line: str) -> None:
        """Performs one line. Errors: ValueError."""
        if line.startswith(">"):
            self.script += line[1:].strip() + "\n"
            return
        match [word.replace("\\n", "\n") for word in shlex.split(line, comments=True)]:
            case []:
                pass
            case ["panel", title]:
                self.drawing.height += 10 if self.drawing.rows else 0
                self.rows = []
                self.drawing.add_caption(title, is_title=True)
            case ["caption", text]:
                self.drawing.add_caption(text, is_title=False)
            case ["gap", pixels]:
                self.drawing.height += float(pixels)
            case ["row", label]:
                self.rows.append(self.drawing.add_row(label))
            case ["note", text]:
                self.rows[-1].note = text
            case ["logs", *words]:
                self.add_logs(words)
            case [kind, *words]:
                self.add_shape(kind, words)

    def add_shape(self, kind: str, words: list[str]) -> None:
        """Adds a shape. Its colour and the word "dashed" come last."""
        is_dashed = words[-1] == "dashed" and bool(words.pop())
        colour = words.pop() if words[-1] in COLOURS else "grey"
        count = 1 if kind in ("dot", "text", "line") else 2
        text = words.pop() if len(words) == count + 1 else ""
        if len(words) != count:
            raise ValueError(f"{kind} needs {count} places, and may have a text and a colour")
        (x1, y1), (x2, y2) = self.place(words[0]), self.place(words[-1])
        if kind == "box":
            y1, y2 = y1 - BOX_HEIGHT / 2, y2 + BOX_HEIGHT / 2
        elif kind in ("line", "band"):
            y1, y2 = self.rows[0].y - ROW_HEIGHT / 2, self.rows[-1].y + ROW_HEIGHT / 2
            if text and self.label_bottom < y2:
                self.drawing.height += LINE_HEIGHT
                self.label_bottom = self.drawing.height
        elif kind == "arrow" and y1 != y2:
            y1, y2 = self.edge(x1, y1, y2), self.edge(x2, y2, y1)
        elif kind not in ("arrow", "dot", "text", "lane"):
            raise ValueError(f"unknown command {kind}")
        self.drawing.shapes.append(Shape(kind, x1, y1, x2, y2, text, colour, is_dashed))

    def place(self, word: str) -> tuple[float, float]:
        """Returns x and y of "ROW:X", or of "X" in the last row."""
        row, _, x = word.rpartition(":")
        return float(x), self.rows[int(row) - 1 if row else -1].y

    def edge(self, x: float, y: float, towards: float) -> float:
        """Returns the height at which an arrow leaves the box at this place, or else `y`."""
        for box in self.drawing.shapes:
            if box.kind == "box" and box.x1 <= x <= box.x2 and box.y1 < y < box.y2:
                return box.y1 if towards < y else box.y2
        return y

    def add_logs(self, words: Sequence[str]) -> None:
        """Runs the script so far, and adds a row with the log of each member."""
        frame = self.run(self.script.encode())
        if wrong := frame.get("failure") or frame.get("violation"):
            raise ValueError(f"line {frame['lines']} of the script: {wrong['sentence']}")
        leaders = sorted(frame["members"], key=lambda member: member["term"])
        known = {one["peer"]: one for leader in leaders for one in leader["progress"]}
        chosen = [int(word) for word in words if word != "progress"]
        for member in frame["members"]:
            if chosen and member["id"] not in chosen:
                continue
            row = self.drawing.add_row(f"member {member['id']}")
            self.rows.append(row)
            row.note = f"{member['role']}, term {member['term']}"
            if "progress" in words and member["id"] in known:
                row.note = "match {match}, next {next}".format_map(known[member["id"]])
            self.add_shape("lane", ["0", "0.01"])  # A panel of empty logs needs a shape, too.
            if member["compacted"]:
                self.add_shape("box", ["0", str(member["compacted"]), "snapshot"])
            for entry in member["log"]:
                index, term = entry["index"], entry["term"]
                text = f"{index}@{term}\n{entry['data']}".strip()
                colour = COLOURS_OF_TERMS[(term - 1) % len(COLOURS_OF_TERMS)]
                border = ["dashed"] if index > member["commit"] else []
                self.add_shape("box", [str(index - 1), str(index), text, colour, *border])


def drawn(description: Path, run: RunScript) -> str:
    """Returns the SVG of a description. Errors: ValueError that names the file."""
    reader, where = Reader(run), str(description)
    try:
        for number, line in enumerate(description.read_text("utf-8").splitlines(), start=1):
            where = f"{description}:{number}"
            reader.read(line.strip())
        where = str(description)
        return as_svg(reader.drawing)
    except IndexError as error:
        raise ValueError(f"{where}: a row or a word is missing") from error
    except ValueError as error:
        raise ValueError(f"{where}: {error}") from error


def pictures(workspace: Workspace) -> dict[Path, Path]:
    """Returns the picture of each description."""
    folder = workspace.root / DESCRIPTIONS
    return {
        file: workspace.root / "docs/book" / file.relative_to(folder).with_suffix(".svg")
        for file in sorted(folder.rglob("*.txt"))
    }


def main(names: Sequence[str]) -> None:
    """Draws the pictures whose paths contain one of the names, or else all."""
    for description, picture in pictures(here()).items():
        if not names or any(name in str(picture) for name in names):
            try:
                picture.write_text(drawn(description, Core(here(), "release").frame), "utf-8")
            except (ValueError, OSError) as error:
                sys.exit(str(error))
            print(picture)


if __name__ == "__main__":
    main(sys.argv[1:])
