"""Explains the frequent errors of beginners in one plain sentence, with the student's line.

This reads the English messages of GCC and clang as text, so its advice is never a verdict.
"""

import re
from collections.abc import Sequence

from . import cpp_text
from .compiler_rules import CONST_MOVE, MOVE, RULES, WARNINGS, Rule
from .files import files_of_student
from .text import read_text
from .workspace import Workspace

ERROR = re.compile(r"\S+: (?:fatal )?error: (?P<message>.*)")
PLACE = re.compile(r"(?P<file>[^\s:]+):(?P<line>\d+):\d+: (?P<rest>.*)")
# These lines lead from a template or a macro to its use.
USE = re.compile(r" *required from here|note: in expansion of macro|note: .* requested here$")
# GCC prints these lines before an error.
CONTEXT = re.compile(r"\S+: (?:In |At | +(?:recursively )?required )|In file included | +from ")
# A line of the source that the compiler quotes, the marks below it, or a gap between such lines.
EXCERPT = re.compile(r" *(?:\d+|\+\+\+)? \|.*|\.{3,}$")
CANDIDATE = re.compile(r"note: candidate (?:function not viable|template ignored): (.*)")
CONSTRAINT = re.compile(r"note: because .* would be invalid: (.*)")
# GCC says this of a method that would fit if its object were not const.
NEAR_MATCH = re.compile(r"\(near match\)\n(?:.*:\d+:\d+:\n)? +[•*] (passing 'const .*)")

ALIAS = re.compile(r"'[^']*' [{(]aka ('[^']*')[})]")
NOISE = re.compile(r"\b(?:std|absl|asio|debian\d+|lts_\d+|__cxx11|__1)::|\b(?:class|struct) ")


def about_first_error(workspace: Workspace, output: str) -> list[str]:
    """Returns a sentence about the first error, or nothing. Paths must begin at the root."""
    lines = [line for line in plain(output).splitlines() if not EXCERPT.match(line)]
    errors = [at for at, line in enumerate(lines) if ERROR.match(line)]
    if not errors:
        return []
    begin = first = errors[0]
    while begin > 0 and CONTEXT.match(lines[begin - 1]):
        begin -= 1
    end = next((at for at in range(first + 1, len(lines)) if begins_error(lines[at])), len(lines))
    place = place_of(workspace, lines[begin:first], lines[first:end])
    messages = [lines[first].partition("error: ")[2]]
    # Clang gives the reason in a note. With several candidates, each has another reason.
    notes = "\n".join(lines[first:end])
    if len(reasons := CANDIDATE.findall(notes)) == 1:
        messages += [*reasons, *CONSTRAINT.findall(notes)]
    messages += NEAR_MATCH.findall(notes)
    if "discards qualifiers" in messages[0]:  # GCC names the method in a note.
        messages += [line for line in lines[first:end] if " in call to '" in line]
    return explained(workspace, place, messages, (*RULES, *WARNINGS)) if place else []


def about_warnings(workspace: Workspace, output: str) -> list[str]:
    """Returns a sentence about each warning that is in WARNINGS."""
    places = [PLACE.match(line) for line in plain(output).splitlines() if ": warning: " in line]
    return [
        sentence
        for one in places
        if one and is_own(workspace, one["file"])
        for sentence in explained(
            workspace, (one["file"], int(one["line"])), [one["rest"]], WARNINGS
        )
    ]


def plain(output: str) -> str:
    """Returns the output with straight quotes, and with short and real names of types."""
    return NOISE.sub("", ALIAS.sub(r"\1", re.sub("[‘’]", "'", output)))


def begins_error(line: str) -> bool:
    """Returns whether a line begins another error or a warning."""
    return (
        bool(ERROR.match(line) or CONTEXT.match(line) and ": In " in line) or ": warning: " in line
    )


def is_own(workspace: Workspace, file: str) -> bool:
    """Returns whether a student writes this file. In a checkout, this is any source file."""
    own = files_of_student(workspace)
    return file in own if own else file.endswith(".cc")


def code_of(workspace: Workspace, file: str) -> str:
    """Returns a file without comments and literals, or "" if it cannot be read."""
    try:
        return cpp_text.code_of(read_text(workspace.root / file, "replace"))
    except OSError:
        return ""


def place_of(
    workspace: Workspace, context: Sequence[str], error: Sequence[str]
) -> tuple[str, int] | None:
    """Returns the student's file and line that have caused an error, if they are known."""
    for line in (error[0], *context, *error[1:]):
        place = PLACE.match(line)
        if place and (line == error[0] or USE.match(place["rest"])):
            if is_own(workspace, place["file"]):
                return place["file"], int(place["line"])
    return None


def explained(
    workspace: Workspace, place: tuple[str, int], messages: Sequence[str], rules: Sequence[Rule]
) -> list[str]:
    """Returns the sentence of the first rule that matches one of the messages."""
    file, line = place
    code = "".join(code_of(workspace, file).split("\n")[line - 1 : line])
    for rule in rules:
        matches = (re.search(pattern, text) for pattern in rule.patterns for text in messages)
        if (match := next(filter(None, matches), None)) is None:
            continue
        words = match.groupdict()
        if in_code := re.search(rule.code.replace("MEMBER", words.get("member", "")), code):
            sentence = rule.sentence.format_map(words | in_code.groupdict())
            is_moved = rule.sentence.endswith(MOVE) and "std::move(" in code
            return [f"{file}:{line}: {sentence}." + (f" {CONST_MOVE}" if is_moved else "")]
    return []
