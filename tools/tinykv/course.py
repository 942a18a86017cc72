"""Reads and writes course.toml, which says what a hand-out contains and what counts for marks."""

import json
import math
import re
import tomllib
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, fields, replace
from pathlib import Path
from typing import Any

from .console import Failure, did_you_mean
from .text import read_text
from .workspace import Workspace, shown

FILE = "course.toml"

# A hand-out has these keys in a file of their own. A student's ./tinykv update reads the new FILE
# with the old tools, which refuse a key that they do not know.
NAMES = ("name", "institution", "instructor")
NAMES_FILE = ".course-names.toml"
NAME = re.compile(r"[^\x00-\x1f\x7f]{0,100}")

# Students write single functions (guided) or whole classes (open).
GUIDED, OPEN = LEVELS = ("guided", "open")
TRACKS = ("engine",)


@dataclass(frozen=True)
class Course:
    """The choices of an instructor. Wherever a part is named, a stage means all its parts."""

    level: str = GUIDED
    guided: tuple[str, ...] = ()  # These parts keep their holes at the open level.
    tracks: tuple[str, ...] = ()
    own_engine: bool = False  # The stages use the student's engine, and the given one is missing.
    through: str = ""  # The last part that is released. If it is empty, all are.
    solved: tuple[str, ...] = ()  # Students get the solutions of these parts.
    weights: Mapping[str, float] = field(default_factory=dict)  # Factors for the points of parts.
    name: str = ""  # Certificates and the page of the class show the NAMES.
    institution: str = ""
    instructor: str = ""

    def is_released(self, part: str) -> bool:
        """Returns whether students have got a part. A track is released as a whole."""
        return not part[0].isdigit() or part[: len(self.through)] <= self.through

    def is_graded(self, part: str) -> bool:
        """Returns whether students must solve a part."""
        return self.is_released(part) and not part.startswith(self.solved)

    def weight(self, part: str) -> float:
        """Returns the factor for the points of a part."""
        return self.weights.get(part, self.weights.get(part[0], 1))

    def check(self, parts: Sequence[str]) -> None:
        """Compares the choices with each other and with all parts. Errors: ValueError."""
        named = {"guided": self.guided, "solved": self.solved, "weights": tuple(self.weights)}
        for key, words in {**named, "through": (self.through,)}.items():
            for word in filter(None, words):
                if not any(word in (part, part[0]) for part in parts):
                    raise ValueError(
                        f"{key}: no part or stage '{word}' (parts: {', '.join(parts)})"
                    )
        if self.through and not self.through[0].isdigit():
            raise ValueError("through must name a part of a stage; a track is released as a whole")
        if self.guided and self.level != OPEN:
            raise ValueError("guided requires the level open")
        if self.own_engine and "engine" not in self.tracks:
            raise ValueError("own_engine requires the track engine")

    def check_update(self, new: Course, graded: Sequence[str]) -> None:
        """Raises a Failure if `new` would take away the exercises of the `graded` parts."""
        for word in self.solved:
            if not word.startswith(new.solved):
                raise Failure(f"students have the solution of {word}, so it must remain solved")
        for part in (part for part in graded if not part.startswith(new.solved)):
            if not new.is_released(part) or (part.startswith("e") and not new.tracks):
                remedy = f"--through {self.through or 4}" if part[0].isdigit() else "--track engine"
                raise Failure(f"part {part} is released, and cannot be taken back; add {remedy}")
            if self.is_open(part) != new.is_open(part):
                raise Failure(f"students work on part {part}, so its level cannot change")

    def is_open(self, part: str) -> bool:
        """Returns whether students design whole classes in a part of a stage."""
        return self.level == OPEN and part[0] in "234" and not part.startswith(self.guided)

    def text(self) -> str:
        """Returns the content of course.toml."""
        keys = [one.name for one in fields(self) if one.name not in ("weights", *NAMES)]
        lines = [
            "# This hand-out was made with these settings. Only the instructor changes them,",
            "# except that you may shorten `solved` on the branch of your final project.",
        ]
        lines += [f"{key} = {json.dumps(getattr(self, key))}" for key in keys]
        lines += ["", "[weights]", *(f"{part} = {by}" for part, by in self.weights.items())]
        return "\n".join(lines) + "\n"

    def names(self) -> dict[str, Any]:
        """Returns those of the NAMES that the instructor has given."""
        return {key: getattr(self, key) for key in NAMES if getattr(self, key)}

    def files(self) -> dict[str, str]:
        """Returns the names and the contents of the files from which of() reads this course."""
        names = self.names().items()
        text = "".join(f"{key} = {json.dumps(name, ensure_ascii=False)}\n" for key, name in names)
        return {FILE: self.text()} | ({NAMES_FILE: text} if text else {})


def of(workspace: Workspace) -> Course:
    """Returns the course of a hand-out. All other trees have everything. Errors: Failure."""
    file, names = workspace.root / FILE, workspace.root / NAMES_FILE
    course = read(file) if workspace.is_handout and file.exists() else Course()
    return replace(course, **read(names).names()) if names.exists() else course


def read(file: Path) -> Course:
    """Reads a file with the keys of Course. Errors: Failure that names the mistake."""
    return parse(read_text(file), shown(file))


def parse(text: str, name: str = FILE) -> Course:
    """Works like read() for the text of a file."""
    try:
        return Course(**{key: value_of(key, value) for key, value in tomllib.loads(text).items()})
    except ValueError as error:
        raise Failure(f"{name}: {error}") from error


def value_of(key: str, value: Any) -> Any:
    """Returns a value of the file with the type that Course has. Errors: ValueError."""
    if key == "level" and value in LEVELS or key == "own_engine" and isinstance(value, bool):
        return value
    if key in NAMES and isinstance(value, str) and NAME.fullmatch(value):
        return value.strip()
    if key == "through" and type(value) in (str, int):
        return str(value).strip().lower()
    if key in ("guided", "solved", "tracks") and isinstance(value, list):
        words = tuple(str(word).strip().lower() for word in value)
        if all(words) and (key != "tracks" or set(words) <= set(TRACKS)):
            return words
    if key == "weights" and isinstance(value, dict):
        if all(type(by) in (int, float) and 0 <= by < math.inf for by in value.values()):
            return {part.lower(): by for part, by in value.items()}
    wanted = {
        "level": '"guided" or "open"',
        "own_engine": "true or false",
        "through": 'a part or a stage, such as "2a"',
        "guided": 'a list of parts or stages, such as ["3", "4d"]',
        "solved": 'a list of parts or stages, such as ["1", "2a"]',
        "tracks": '[] or ["engine"]',
        "weights": "a table with a number of at least 0 for each part or stage",
        **dict.fromkeys(NAMES, "one line of text with at most 100 characters"),
    }
    if key not in wanted:
        raise ValueError(f"unknown key '{key}'{did_you_mean(key, wanted)}")
    raise ValueError(f"{key} must be {wanted[key]}")
