"""Makes stack traces readable: FILE(+OFFSET)[ADDRESS] becomes a line and a function.

graders/task/crash_stack.h prints such traces. The reports of sanitizers get the same form.
"""

from __future__ import annotations

import os
import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

from ..process import stdout_or_nothing

# The student's last print may lack the end of its line, so these two may begin within a line.
HEADER = re.compile(r"\*\*\* SIG\w+: stack:$", re.MULTILINE)
PROGRAM = re.compile(r"\*\*\* the program:\n(.*?)(?=^\*\*\* SIG|\Z)", re.MULTILINE | re.DOTALL)
# common/server/crash_report.cc prints these lines. A frame with "+" is in the server's program.
SERVER_HEADER = re.compile(r"\*\*\* crashed with SIG\w+ in the thread .*; stack:$", re.MULTILINE)
SERVER_FRAME = re.compile(r"^ +#\d+ \+0x([0-9a-f]+) ", re.MULTILINE)
# A program with fixed addresses, as with the preset asan, may lack the part in round brackets.
RAW_FRAME = re.compile(
    r"^(?P<file>.+?)(?:\((?P<symbol>[^()+]*)\+0x(?P<offset>[0-9a-f]+)\))?"
    r"\[0x(?P<address>[0-9a-f]+)\]$"
)
SANITIZER_FRAME = re.compile(r"^ +#\d+ 0x[0-9a-f]+ +(?:in )?(?P<function>.*?) *(?P<place>\S+)$")
RESOLVED = re.compile(
    r"^(?: \(inlined by\) )?(?P<function>.*) at (?P<file>.*?):(?P<line>\d+)"
    r"(?: \(discriminator \d+\))?$"
)

# Compilers record some paths relative to build/PRESET. Any folder at this depth resolves them.
COMPILED_IN = "build/preset"

# The functions in these files occur in every trace and explain nothing.
MACHINERY = (
    "common/server/crash_report.cc",
    "common/server/signal_stack.h",
    "graders/task/crash_stack.cc",
    "graders/task/finding.cc",
    "graders/task/function_trail.cc",
    "graders/task/grader_main.cc",
)

# The number of the frame that received the signal. Frames 0 and 1 are the handler and the kernel's
# trampoline. Frame 2 has the address of the failed instruction. All others have return addresses.
# These come after the call, so by_program() subtracts 1 to find the line of the call.
STRUCK = 2

FRAMES_MAX = 24


@dataclass(frozen=True)
class RawFrame:
    """A printed line of a trace. `offset` is None if the offset is relative to a symbol."""

    number: int
    file: str
    offset: int | None
    address: int


def readable(text: str, root: Path) -> list[str]:
    """Returns the frames in our own source, innermost first: "FILE:LINE  FUNCTION".

    `text` is what a program printed to stderr. The result is empty if it contains no trace.
    """
    match = HEADER.search(text)
    if match is None:
        return []
    frames = raw_frames(text[match.end() :].splitlines()[1:])
    found: list[str] = []
    for program, offsets in by_program(frames, root):
        found += resolved(program, offsets, root)
    return shortened(found)


def of_server(log: str, program: Path, root: Path) -> list[str]:
    """Works like readable(), but for the log of a server."""
    match = SERVER_HEADER.search(log)
    offsets = [int(one, 16) for one in SERVER_FRAME.findall(log, match.end())] if match else []
    return shortened(resolved(program, offsets, root)) if offsets else []


def shortened(found: list[str]) -> list[str]:
    """Returns the innermost frames, and the number of those left out."""
    if len(found) > FRAMES_MAX:
        found[FRAMES_MAX:] = [f"… and {len(found) - FRAMES_MAX} frames more"]
    return found


def program_in(text: str) -> str:
    """Returns the random program that the process executed when it died, or ""."""
    match = PROGRAM.search(text)
    return match[1] if match else ""


def with_own_frames(report: str, root: Path) -> str:
    """Returns a sanitizer's report without frames of libraries and without shadow bytes."""
    lines = []
    for line in PROGRAM.sub("", report).splitlines():
        if line.startswith("Shadow bytes around"):
            break
        match = SANITIZER_FRAME.match(line)
        place = match["place"].split(":") if match else []
        file = own_source(found_from(root, place[0]), root) if match else None
        if match is None:
            lines.append(line)
        elif file and len(place) > 1:
            lines.append(f"    {file}:{place[1]}  {short_name(match['function'])}")
    return "\n".join(lines)


def found_from(root: Path, file: str) -> str:
    """Returns the full path of a file in a sanitizer's report.

    It is relative to the root, or to the folder of the compiler if ccache has run that.
    """
    in_root = Path(os.path.normpath(root / file))
    is_in_root = not file.startswith("..") and in_root.is_file()
    return str(in_root if is_in_root else root / COMPILED_IN / file)


def raw_frames(lines: Sequence[str]) -> list[RawFrame]:
    """Returns the frames at the beginning of these lines."""
    found = []
    for number, line in enumerate(lines):
        match = RAW_FRAME.match(line)
        if match is None and not line.endswith("]"):
            break
        if match:
            offset = None if match["symbol"] else int(match["offset"] or match["address"], 16)
            found.append(RawFrame(number, match["file"], offset, int(match["address"], 16)))
    return found


def by_program(frames: Sequence[RawFrame], root: Path) -> Iterator[tuple[Path, list[int]]]:
    """Returns the offsets to look up, for each of our programs in the trace."""
    for name in dict.fromkeys(frame.file for frame in frames):
        path = root / name
        own = [frame for frame in frames if frame.file == name]
        bases = [frame.address - frame.offset for frame in own if frame.offset is not None]
        if bases and path.is_relative_to(root) and path.is_file():
            yield path, [
                frame.address - bases[0] - (0 if frame.number == STRUCK else 1) for frame in own
            ]


def resolved(program: Path, offsets: Sequence[int], root: Path) -> list[str]:
    """Translates the offsets of a program with a single call of addr2line."""
    command = ["addr2line", "-C", "-f", "-i", "-p", "-e", str(program), *map(hex, offsets)]
    found = []
    for line in stdout_or_nothing(command, root).splitlines():
        match = RESOLVED.match(line)
        place = own_source(match["file"], root) if match else None
        if match and place and not is_standard(match["function"]):
            found.append(f"{place}:{match['line']}  {short_name(match['function'])}")
    return found


def is_standard(function: str) -> bool:
    """Returns whether a function is in std or absl. addr2line may place it in its user's file."""
    while (shorter := re.sub(r"<[^<>]*>", "", function)) != function:
        function = shorter
    return re.match(r"(?:std|absl)::[\w:~]+\(", function) is not None


def own_source(file: str, root: Path) -> str | None:
    """Returns the path relative to the root if it is our own source and explains the crash."""
    path = Path(os.path.normpath(root / file))
    if not path.is_relative_to(root):
        return None
    name = str(path.relative_to(root))
    return None if name in MACHINERY or name.startswith("build/") else name


NAMESPACES = re.compile(r"\b(?:tinykv|grading|std::__cxx11|std::__debug|absl::debian\d+)::")
ANONYMOUS = "(anonymous namespace)::"
STRING = re.compile(
    r"std::basic_string(?P<view>_view)?<char, std::char_traits<char>(?:, std::allocator<char>)? ?>"
)
CLONE = re.compile(r" \[clone [^\]]*\]")
# An arrow or the name of an operator is one token, because its brackets have no partners.
TOKEN = re.compile(r"operator(?:\(\)|<=>|<<=?|>>=?|->\*?|<=?|>=?)|->|.")

# Longer arguments of templates and functions are left out.
ARGUMENTS_LENGTH_MAX = {"<": 24, "(": 32}
CLOSING = {"<": ">", "(": ")"}
NAME_LENGTH_MAX = 90


def short_name(function: str) -> str:
    """Returns a demangled name without our namespaces and without long arguments."""
    name = CLONE.sub("", function).replace(ANONYMOUS, "")
    name = re.sub(r"\bstd::__cxx11::", "std::", name)
    name = STRING.sub(lambda match: "std::string" + (match["view"] or ""), name)
    name = without_long_arguments(NAMESPACES.sub("", name))
    return name if len(name) <= NAME_LENGTH_MAX else f"{name[: NAME_LENGTH_MAX - 1]}…"


def without_long_arguments(name: str) -> str:
    """Replaces long outermost lists of arguments, in <> and in (), by "…"."""
    pieces: list[str] = []  # Each is a token, or a whole list.
    depth = 0
    for token in TOKEN.findall(name):
        pieces.append(pieces.pop() + token if depth else token)
        depth = max(0, depth + {"<": 1, "(": 1, ">": -1, ")": -1}.get(token, 0))
    return "".join(
        f"{one[0]}…{CLOSING[one[0]]}"
        if one[0] in CLOSING and len(one) > ARGUMENTS_LENGTH_MAX[one[0]]
        else one
        for one in pieces
    )
