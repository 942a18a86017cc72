"""Draws rows of boxes, dots and arrows along one axis, as SVG for light and dark pages."""

import textwrap
from collections.abc import Iterator
from dataclasses import dataclass, field
from html import escape

WIDTH_MAX = 640
UNIT_MAX = 56  # One unit of the axis has at most this many pixels.
MARGIN = 12
ROW_HEIGHT = 42
BOX_HEIGHT = 32
LINE_HEIGHT = 18
FONT_SIZE = 13
SMALL_FONT_SIZE = 11

# Each colour has a fill and a stroke for light pages, and the same for dark ones.
COLOURS = {
    "blue": ("#dbe4ff", "#3b5bdb", "#22305e", "#91a7ff"),
    "green": ("#d3f9d8", "#237032", "#173f22", "#69db7c"),
    "orange": ("#ffe8cc", "#b8480a", "#4f2f10", "#ffa94d"),
    "purple": ("#f3d9fa", "#9c36b5", "#43204f", "#e599f7"),
    "teal": ("#c5f6fa", "#0b7285", "#0f3d45", "#66d9e8"),
    "red": ("#ffe3e3", "#c92a2a", "#551d1d", "#ff8787"),
    "grey": ("#f1f3f5", "#59626b", "#2b2f36", "#adb5bd"),
}
PAPER_AND_INK = (("#ffffff", "#212529"), ("#14161b", "#e2e4e9"))


@dataclass
class Row:
    """A row has a label at its left, and a note at its right. `y` is the height of its middle."""

    y: float
    label: str = ""
    note: str = ""


@dataclass(frozen=True)
class Shape:
    """A shape from (x1, y1) to (x2, y2). x counts units of the axis, and y counts pixels."""

    kind: str  # "box", "dot", "text", "arrow", "line", "band" or "lane"
    x1: float
    y1: float
    x2: float
    y2: float
    text: str = ""
    colour: str = "grey"
    is_dashed: bool = False


@dataclass
class Drawing:
    """All parts of a picture. A caption is its height, its text, and whether it is a title."""

    rows: list[Row] = field(default_factory=list)
    shapes: list[Shape] = field(default_factory=list)
    captions: list[tuple[float, str, bool]] = field(default_factory=list)
    height: float = MARGIN

    def add_caption(self, text: str, is_title: bool) -> None:
        """Adds text over the whole width, below everything else."""
        for line in textwrap.wrap(text, 78 if is_title else 92):
            self.height += LINE_HEIGHT
            self.captions.append((self.height - LINE_HEIGHT / 2, line, is_title))

    def add_row(self, label: str) -> Row:
        """Adds a row below everything else."""
        self.rows.append(Row(self.height + ROW_HEIGHT / 2, label))
        self.height += ROW_HEIGHT
        return self.rows[-1]


def width_of(text: str, size: float = FONT_SIZE) -> float:
    """Estimates the pixels of the longest line of a text."""

    def ems(mark: str) -> float:
        if mark in " .,:;!'\"|()[]/-ijltfrI":
            return 0.32
        return 0.95 if mark in "@mwMW…→∞" else 0.7 if mark.isupper() else 0.56

    return size * max(sum(map(ems, line)) for line in text.split("\n"))


def style() -> str:
    """Returns the CSS. A picture has its own background, so it is readable on every page."""

    def rules(is_dark: bool) -> str:
        paper, ink = PAPER_AND_INK[is_dark]
        found = f".paper{{fill:{paper}}}text{{fill:{ink}}}.halo{{stroke:{paper}}}"
        for name, values in COLOURS.items():
            fill, stroke = values[2:] if is_dark else values[:2]
            found += f".{name}{{fill:{fill};stroke:{stroke}}}.{name}-ink{{fill:{stroke}}}"
        return found

    return (
        f"text{{font:{FONT_SIZE}px Helvetica,Arial,sans-serif}}.title{{font-weight:bold}}"
        f".small{{font-size:{SMALL_FONT_SIZE}px}}.dashed{{stroke-dasharray:4 3}}"
        ".halo{stroke-width:4px;paint-order:stroke;stroke-linejoin:round}\n"
        f"{rules(False)}\n@media(prefers-color-scheme:dark){{{rules(True)}}}"
    )


def text_at(x: float, y: float, text: str, anchor: str = "middle", classes: str = "") -> str:
    """Returns a text whose middle has the height `y`. Several lines get a smaller font."""
    lines = text.split("\n") if text else []
    classes = f"{classes} small".strip() if len(lines) > 1 else classes
    top = y + 4.5 - 6.5 * (len(lines) - 1)
    attributes = f' text-anchor="{anchor}"' + (f' class="{classes}"' if classes else "")
    return "".join(
        f'<text x="{x:.0f}" y="{top + 13 * number:.0f}"{attributes}>{escape(line, False)}</text>'
        for number, line in enumerate(lines)
    )


def parts_of(shape: Shape, x1: float, x2: float) -> tuple[str, str]:
    """Returns the outline and the text of a shape between two pixels. Errors: ValueError."""
    y1, y2, middle, text = shape.y1, shape.y2, (x1 + x2) / 2, shape.text
    paint = f'class="{shape.colour}{" dashed" if shape.is_dashed else ""}"'
    ink = f"{shape.colour}-ink halo"
    stroke = f'<path d="M{x1:.0f} {y1:.0f}L{x2:.0f} {y2:.0f}" {paint} stroke-width="1.5"/>'
    area = f'y="{y1:.0f}" height="{y2 - y1:.0f}" x="{x1 + 1:.0f}" width="{x2 - x1 - 2:.0f}" {paint}'
    match shape.kind:
        case "box":
            if width_of(text, SMALL_FONT_SIZE) > x2 - x1 - 4:
                raise ValueError(f"the text {text!r} is wider than its box")
            size = "small" if width_of(text) > x2 - x1 - 8 and "\n" not in text else ""
            box = f'<rect {area} rx="4" stroke-width="1.5"/>'
            return box, text_at(middle, (y1 + y2) / 2, text, classes=size)
        case "band":
            band = f'<rect {area} stroke-width="0" opacity="0.6"/>'
            return band, text_at(middle, y2 + 9, text, classes=ink)
        case "line":
            return stroke, text_at(x1, y2 + 9, text, classes=ink)
        case "dot":
            dot = f'<circle cx="{x1:.0f}" cy="{y1:.0f}" r="4.5" class="{shape.colour}-ink"/>'
            return dot, text_at(x1, y1 - 14 - 6 * text.count("\n"), text, classes=ink)
        case "text":
            return "", text_at(x1, y1, text, classes=ink)
        case "arrow":
            along = complex(x2 - x1, y2 - y1) / abs(complex(x2 - x1, y2 - y1))
            corners = [complex(x2, y2) + along * offset for offset in (0, -9 + 4j, -9 - 4j)]
            points = " ".join(f"{corner.real:.0f},{corner.imag:.0f}" for corner in corners)
            head = f'<polygon points="{points}" class="{shape.colour}-ink"/>'
            height = (y1 + y2) / 2 - (10 if y1 == y2 else 0)
            return stroke + head, text_at(middle, height, text, classes=f"{ink} small")
    return f'<g opacity="0.4">{stroke}</g>', ""


def as_svg(drawing: Drawing) -> str:
    """Returns the picture. Errors: ValueError if a text does not fit into its box."""
    left = MARGIN + max(width_of(row.label) for row in drawing.rows) + 10
    notes = max(width_of(row.note) for row in drawing.rows)
    units = max(max(shape.x1, shape.x2) for shape in drawing.shapes)
    unit = min(UNIT_MAX, (WIDTH_MAX - left - notes - 10 - MARGIN) / units)
    right = left + units * unit + 10
    captions = [2 * MARGIN + 1.07 * width_of(text) for _, text, _ in drawing.captions]
    width, height = round(max([right + notes + MARGIN, *captions])), round(drawing.height + MARGIN)

    def elements() -> Iterator[str]:
        yield f'<rect width="{width}" height="{height}" rx="6" class="paper"/>'
        behind = {"band": 0, "lane": 1, "line": 2}
        shapes = sorted(drawing.shapes, key=lambda shape: behind.get(shape.kind, 3))
        parts = [parts_of(one, left + one.x1 * unit, left + one.x2 * unit) for one in shapes]
        yield from (outline for outline, _ in parts)
        yield from (text for _, text in parts)
        for row in drawing.rows:
            yield text_at(left - 10, row.y, row.label, "end")
            yield text_at(right, row.y, row.note, "start")
        for y, text, is_title in drawing.captions:
            yield text_at(MARGIN, y, text, "start", "title" if is_title else "grey-ink")

    size = f'width="{width}" height="{height}" viewBox="0 0 {width} {height}"'
    lines = [f'<svg xmlns="http://www.w3.org/2000/svg" {size}>', f"<style>{style()}</style>"]
    return "\n".join([*lines, *filter(None, elements()), "</svg>\n"])
