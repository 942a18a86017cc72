"""Puts a second solution in the place of ours; see teaching/second-solutions/README.md."""

import posixpath
import re
from collections.abc import Iterator
from pathlib import Path, PurePosixPath

from tinykv import bug_file, holes
from tinykv.bug_file import diff_of
from tinykv.console import Failure
from tinykv.solution import ABOUT
from tinykv.text import read_text
from tinykv.workspace import shown

from ..handout import open_classes, trim

BODY, EDITS = ".body", "edits.txt"
REPLACES = re.compile(r"^Replaces:(.*)$", re.MULTILINE)


def diff(root: Path, folder: Path) -> str:
    """Returns the solution in `folder` as a diff against the checkout `root`. Errors: Failure."""
    changes = Changes(root)
    for exercise in " ".join(REPLACES.findall(read_text(folder / ABOUT))).split():
        changes.drop_helpers_of(exercise)
    files = sorted(file for file in folder.rglob("*") if file.is_file() and file != folder / ABOUT)
    for file in files:
        name = file.relative_to(folder).as_posix()
        if name == EDITS:
            changes.edit(file)
        elif file.suffix == BODY:
            changes.fill(posixpath.dirname(name), file.stem, read_text(file))
        else:
            changes.texts[name] = read_text(file)
    for name in [name for name in changes.texts if re.search(r"/own/[^/]+\.cc$", name)]:
        changes.compile_too(name)
    return "".join(changes.diffs())


class Changes:
    """The new `texts` of some files of a checkout. Errors of all methods: Failure."""

    def __init__(self, root: Path) -> None:
        self._root = root
        self.texts: dict[str, str] = {}

    def drop_helpers_of(self, exercise: str) -> None:
        """Takes away what a hand-out of the open level lacks for an exercise."""
        classes = open_classes.load(self._text(open_classes.MANIFEST))
        one = next((one for one in classes if one.id == exercise), None)
        if one is None:
            raise Failure(f"{open_classes.MANIFEST} has no exercise {exercise}")
        for name in one.trimmed:
            for function in one.dropped:
                self.texts[name] = open_classes.without(self._text(name), function)
        for name in (name for name in one.removed if name.endswith(".cc")):
            cmake, word = self._listed(name)
            self.texts[cmake] = trim.without_word(self._text(cmake), word)

    def edit(self, file: Path) -> None:
        """Makes the replacements in a file, which are written like those of a planted bug."""
        lines = read_text(file).split("\n")
        _, *sections = bug_file.sections(lines, 1, lambda line: line.startswith(bug_file.FILE))
        replacements = tuple(bug_file.parse_replacement(shown(file), *one) for one in sections)
        changes = bug_file.Bug("", shown(file), 1, "", replacements).changes(self._text)
        self.texts |= {name: text for name, (_, text) in changes.items()}

    def fill(self, folder: str, hole: str, body: str) -> None:
        """Replaces our solution of a hole that is in a source of `folder`."""
        for file in sorted((self._root / folder).glob("*.cc")):
            name = f"{folder}/{file.name}"
            text = self._text(name)
            if found := [one for one in holes.find(text)[0] if one.id == hole]:
                lines = text.splitlines(keepends=True)
                lines[found[0].first_line : found[0].last_line - 1] = [body]
                self.texts[name] = "".join(lines)
                return
        raise Failure(f"no source in {folder} has the hole {hole}")

    def compile_too(self, name: str) -> None:
        """Adds a source in a folder own/ to the target of a changed source next to that folder."""
        folder = PurePosixPath(name).parents[1]
        near = [n for n in self.texts if PurePosixPath(n).parent == folder and n.endswith(".cc")]
        if not near:
            raise Failure(f"the solution has {name}, but changes no source in {folder}")
        cmake, word = self._listed(near[0])
        added = posixpath.relpath(name, posixpath.dirname(cmake))
        self.texts[cmake] = self._text(cmake).replace(f" {word}", f" {added} {word}", 1)

    def diffs(self) -> Iterator[str]:
        """Yields the change of each file, as git diff prints it."""
        for name, text in sorted(self.texts.items()):
            if (self._root / name).is_file():
                yield diff_of(name, read_text(self._root / name), text)
            else:
                new = "new file mode 100644\n--- /dev/null\n"
                yield diff_of(name, "", text).replace(f"--- a/{name}\n", new, 1)

    def _listed(self, name: str) -> tuple[str, str]:
        """Returns the CMakeLists.txt that builds a source, and the source's name there."""
        for folder in PurePosixPath(name).parents:
            if (self._root / folder / trim.CMAKE).is_file():
                return str(folder / trim.CMAKE), posixpath.relpath(name, folder)
        raise Failure(f"no {trim.CMAKE} builds {name}")

    def _text(self, name: str) -> str:
        if name not in self.texts and not (self._root / name).is_file():
            raise Failure(f"there is no file {name}")
        return self.texts[name] if name in self.texts else read_text(self._root / name)
