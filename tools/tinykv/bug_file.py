"""Reads and writes files of planted bugs, such as teaching/planted-bugs/2a.bugs.

A bug is a head and some replacements of text, and so is a right variant.
teaching/planted-bugs/README.md explains the format.
"""

import difflib
import io
import re
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from pathlib import PurePosixPath

from .console import Failure

SUFFIX = ".bugs"

TITLE = re.compile(r"(?P<kind>Bug|Right) (?P<id>[\w-]+): *(?P<title>\S.*)")
# A line like this is meant as a title, and must not pass as an explanation.
LIKE_A_TITLE = re.compile(r"(?:Bug|Right)(?:\b(?: *\S+)? *:| [A-Z]\d)")
FILE = "File:"
OLD, NEW, BOTH = "-", "+", " "

# written() adds context to a shorter old text, such as "}", because it would not show the place.
OLD_CHARACTERS_MIN = 20

# Takes a path from the root. Returns the text of that file, or None if there is no such file.
Reader = Callable[[str], str | None]


@dataclass(frozen=True)
class Replacement:
    """A change of one place in a source file. Each of its `lines` begins with OLD, NEW or BOTH."""

    file: str
    number: int  # The number of the line "File: …".
    lines: tuple[str, ...]

    def without(self, mark: str) -> list[str]:
        """Returns the old text if `mark` is NEW, and the new text if it is OLD."""
        return [line[1:] for line in self.lines if line[0] != mark]


@dataclass(frozen=True)
class Bug:
    """One bug of the file `origin`. Its `head` is written as in a patch, without the id."""

    id: str
    origin: str
    number: int  # The number of its first line.
    head: str
    replacements: tuple[Replacement, ...]

    @property
    def place(self) -> str:
        """The file and the line at which the bug begins."""
        return f"{self.origin}:{self.number}"

    def diff(self, read: Reader) -> str:
        """Returns the bug as git diff would print it. Errors: Failure if it does not apply."""
        return "".join(diff_of(name, *texts) for name, texts in self.changes(read).items())

    def changes(self, read: Reader) -> dict[str, tuple[str, str]]:
        """Returns the old and the new text of each changed file. Errors: those of diff()."""
        before: dict[str, str] = {}
        after: dict[str, str] = {}
        for one in self.replacements:
            text = after[one.file] if one.file in after else read(one.file)
            if text is None:
                raise Failure(f"{self.origin}:{one.number}: there is no file {one.file}")
            before.setdefault(one.file, text)
            after[one.file] = self._replaced(text, one)
        if before == after:
            raise Failure(f"{self.place}: the replacements change nothing")
        return {name: (before[name], after[name]) for name in before}

    def _replaced(self, text: str, one: Replacement) -> str:
        lines, old = text.split("\n"), one.without(NEW)
        found = places_of(old, lines)
        if len(found) == 1:
            lines[found[0] : found[0] + len(old)] = one.without(OLD)
            return "\n".join(lines)
        if found:
            numbers = ", ".join(str(at + 1) for at in found)
            raise Failure(
                f"{self.origin}:{one.number}: the old text occurs {len(found)} times in "
                f"{one.file} (lines {numbers}); add a line of context"
            )
        # Name the first line up to which the old text does not match.
        numbers_of_old = [n for n, line in enumerate(one.lines, one.number + 1) if line[0] != NEW]
        at = next(at for at in range(len(old)) if not places_of(old[: at + 1], lines))
        where = " after the lines above" if old[at] in lines else ""
        raise Failure(
            f"{self.origin}:{numbers_of_old[at]}: {one.file} has no line '{old[at]}'{where}"
        )


def places_of(part: list[str], lines: list[str]) -> list[int]:
    """Returns each index at which `lines` continue with `part`, which is not empty."""
    starts = (at for at, line in enumerate(lines) if line == part[0])
    return [at for at in starts if lines[at : at + len(part)] == part]


def diff_of(name: str, before: str, after: str) -> str:
    """Returns the difference between two texts of a file, as git diff prints it."""
    old, new = (io.StringIO(text).readlines() for text in (before, after))
    lines = difflib.unified_diff(old, new, f"a/{name}", f"b/{name}")
    no_newline = "\n\\ No newline at end of file\n"
    diff = "".join(line if line.endswith("\n") else line + no_newline for line in lines)
    return diff and f"diff --git a/{name} b/{name}\n{diff}"


def parse(origin: str, text: str) -> list[Bug]:
    """Returns the bugs in the text of the file `origin`. Errors: Failure with the line."""
    (_, preface), *bugs = sections(text.split("\n"), 1, LIKE_A_TITLE.match)
    for number, line in enumerate(preface, start=1):
        if line.strip() and not line.startswith("#"):
            raise Failure(f"{origin}:{number}: expected 'Bug ID: title', or a comment with #")
    return [parse_bug(origin, number, lines) for number, lines in bugs]


def sections(
    lines: Sequence[str], first_number: int, begins: Callable[[str], object]
) -> Iterator[tuple[int, list[str]]]:
    """Cuts before each line that `begins` a section. Yields each piece with its first number.

    The first piece has the lines before the first section. No piece ends with an empty line.
    """
    cuts = [at for at, line in enumerate(lines) if begins(line)]
    for begin, end in zip([0, *cuts], [*cuts, len(lines)], strict=True):
        piece = list(lines[begin:end])
        while piece and not piece[-1].strip():
            piece.pop()
        yield first_number + begin, piece


def parse_bug(origin: str, number: int, lines: Sequence[str]) -> Bug:
    """Parses the lines of one bug, of which the first has this `number`."""
    title = TITLE.fullmatch(lines[0])
    if title is None:
        raise Failure(f"{origin}:{number}: expected 'Bug ID: title', such as 'Bug S03: no sync'")
    (_, head), *rest = sections(lines, number, lambda line: line.startswith(FILE))
    for at, line in enumerate(head, number):
        if line.startswith((OLD, NEW)):
            raise Failure(f"{origin}:{at}: a line '{FILE} PATH' must come before the changed lines")
    if not rest:
        raise Failure(f"{origin}:{number}: the bug has no line '{FILE} PATH'")
    text = "\n".join([f"{title['kind']}: {title['title']}", *head[1:], "", ""])
    replacements = tuple(parse_replacement(origin, *section) for section in rest)
    return Bug(title["id"], origin, number, text, replacements)


def parse_replacement(origin: str, number: int, lines: Sequence[str]) -> Replacement:
    """Parses a line "File: …", which has this `number`, and the lines after it."""
    file = lines[0].removeprefix(FILE).strip()
    path = PurePosixPath(file)
    if len(file.split()) != 1 or path.is_absolute() or ".." in path.parts or str(path) != file:
        raise Failure(f"{origin}:{number}: expected one path from the root, such as lsm/db.h")
    # Editors remove the space that marks an empty line of context.
    marked = tuple(line or BOTH for line in lines[1:])
    for at, line in enumerate(marked, number + 1):
        if line[0] not in (OLD, NEW, BOTH):
            raise Failure(
                f"{origin}:{at}: expected a line that begins with '-', '+' or a space, "
                f"or '{FILE} PATH', or 'Bug ID: title'"
            )
    marks = {line[0] for line in marked}
    if marks <= {BOTH}:
        raise Failure(f"{origin}:{number}: no line with '-' or '+' follows")
    if marks == {NEW}:
        raise Failure(f"{origin}:{number}: new lines need a line of context that shows their place")
    return Replacement(file, number, marked)


def written(name: str, before: str, after: str) -> list[str]:
    """Returns the lines of replacements that turn one text of the file `name` into another."""
    lines, new = before.split("\n"), after.split("\n")
    found = []
    # Changes that are at most two lines apart form one replacement.
    for group in difflib.SequenceMatcher(None, lines, new, autojunk=False).get_grouped_opcodes(1):
        changes = [at for at, step in enumerate(group) if step[0] != "equal"]
        steps = group[changes[0] : changes[-1] + 1]
        marked = []
        for kind, old_begin, old_end, new_begin, new_end in steps:
            mark = BOTH if kind == "equal" else OLD
            marked += [mark + line for line in lines[old_begin:old_end]]
            marked += [NEW + line for line in new[new_begin:new_end] if kind != "equal"]
        # The earlier replacements have been made when this one is applied.
        current = new[: steps[0][3]] + lines[steps[0][1] :]
        found += [f"{FILE} {name}", *with_context(marked, current, steps[0][3])]
    return ["" if line == BOTH else line for line in found]


def with_context(marked: list[str], lines: list[str], begin: int) -> list[str]:
    """Adds context to a change at lines[begin] until its old text is unique and easy to find."""
    end = begin + sum(line[0] != NEW for line in marked)
    is_turn_of_above = True
    last = len(lines) - 1  # This is the empty text after the last line break.
    while begin > 0 or end < last:
        old = lines[begin:end]
        is_long = len("".join(map(str.strip, old))) >= OLD_CHARACTERS_MIN
        if is_long and marked[-1].strip() and len(places_of(old, lines)) == 1:
            break
        if begin > 0 and (is_turn_of_above or end >= last):
            begin -= 1
            marked = [BOTH + lines[begin], *marked]
        else:
            marked = [*marked, BOTH + lines[end]]
            end += 1
        is_turn_of_above = not is_turn_of_above
    return marked


def with_replacements(text: str, bug: Bug, replacements: Sequence[str]) -> str:
    """Returns the text of a file of bugs in which `bug` has other lines of replacements."""
    lines, first, last = text.split("\n"), bug.replacements[0], bug.replacements[-1]
    lines[first.number - 1 : last.number + len(last.lines)] = replacements
    return "\n".join(lines)
