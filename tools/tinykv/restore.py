"""./tinykv restore: opens one hole of a student's tree again, and keeps a copy of the old code.

A filled hole leaves no mark in its file. So each hand-out lists its holes in STUBS, and this module
finds the function by its name and its parameters. It needs no git history.
"""

import itertools
import json
import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import asdict, dataclass
from pathlib import Path

from . import cpp_text
from .console import Failure, UsageError, say
from .files import files_of_student, present
from .flags import Parser
from .git import advice_for_missing
from .grade import points
from .text import decoded, encoding_of
from .workspace import STUBS, Workspace, shown

# A stub needs the header of each function that it calls.
INCLUDES = {
    "YourCodeHere": '#include "common/base/your_code_here.h"',
    "SkipsHole": '#include "stage2-raftkv/raft/skipped_holes.h"',
}

# An exercise has either such a comment or the call, but only a hole has both.
HOLE = re.compile(r'// (?:HOLE|TASK) (?P<id>\S+): .*\bYourCodeHere\("(?P=id)"\);', re.DOTALL)

HELP = """\
example: ./tinykv restore 2A-tick

Only the body of the hole's function changes. A copy of the whole file, as it was before, is kept
in .tinykv/restored."""


@dataclass(frozen=True)
class Stub:
    """An open hole. `head` has its function's name and parameters, without any spaces."""

    file: str
    head: str
    body: str

    @property
    def name(self) -> str:
        """The name of the function, with its class."""
        return self.head.partition("(")[0]


@dataclass(frozen=True)
class Body:
    """The place of the text between a function's braces."""

    file: str
    head: str
    begin: int
    end: int


def command(workspace: Workspace, parser: Parser, words: Sequence[str]) -> int:
    """Runs ./tinykv restore with the flags in `words`."""
    parser.epilog = HELP
    parser.add_argument("hole", metavar="HOLE", help="the name of a hole, such as 2A-tick")
    hole = parser.parse(words).hole
    stub = stub_of(workspace, hole)
    names = [name for name in files_of_student(workspace) if (workspace.root / name).is_file()]
    texts = {name: read(workspace.root / name) for name in names}
    try:
        body = body_of(stub, texts)
    except Failure:
        if stub.file in texts:
            raise
        raise Failure(advice_for_missing(workspace.root, stub.file)) from None
    text = texts[body.file]
    if statements(text[body.begin : body.end]) == statements(stub.body):
        line = cpp_text.line_of(text, text.index("YourCodeHere", body.begin))
        say(f"the hole {hole} is open already: {body.file}:{line}")
        return 0
    file = workspace.root / body.file
    copy = keep_copy(workspace, hole, file)
    opened = with_stub(text, body, stub)
    file.write_bytes(opened.encode(encoding_of(file.read_bytes()), "surrogateescape"))
    line = cpp_text.line_of(opened, opened.index(f'YourCodeHere("{hole}")'))
    say(f"the hole {hole} is open again: {body.file}:{line}")
    say(f"your code is kept in {copy.relative_to(workspace.root)}, a copy of the file as it was")
    return 0


def stubs_text(texts: Mapping[str, str]) -> str:
    """Returns the content of STUBS for the files of a new hand-out."""
    stubs = {}
    for name, text in sorted(texts.items()):
        if name.endswith((".h", ".cc")) and HOLE.search(text):
            for body in bodies(name, text):
                if match := HOLE.search(text, body.begin, body.end):
                    stubs[match["id"]] = asdict(Stub(name, body.head, text[body.begin : body.end]))
    return json.dumps(stubs, indent=2) + "\n"


def stub_of(workspace: Workspace, hole: str) -> Stub:
    """Returns a hole as the hand-out had it. Errors: UsageError, Failure."""
    try:
        listed = json.loads((workspace.root / STUBS).read_text(encoding="utf-8"))
        stubs = {id_: Stub(**one) for id_, one in listed.items()}
    except (OSError, ValueError, TypeError, AttributeError) as error:
        raise Failure(f"{STUBS} is missing or damaged; take it from the hand-out") from error
    if hole in stubs:
        return stubs[hole]
    if any(hole in task.holes for task in points.load(workspace).tasks):
        raise UsageError(
            f"this tree has no hole {hole}. If you mean the class of an exercise, take its files "
            "from an earlier commit: git restore --source COMMIT FILE"
        )
    guess = points.closest(hole, list(stubs))
    hint = f"; did you mean '{guess}'?" if guess else ""
    raise UsageError(f"this tree has no hole '{hole}'{hint}")


def read(file: Path) -> str:
    """Returns the text of a file. It keeps the line ends, and bytes that are not UTF-8."""
    return decoded(file.read_bytes(), shown(file), "surrogateescape", newline="")


def bodies(file: str, text: str) -> Iterator[Body]:
    """Yields the bodies of all functions in a file."""
    code = cpp_text.code_of(text)
    for function in cpp_text.functions(text):
        short = re.escape(function.name.rpartition(":")[2])
        begin = max(code.rfind(mark, 0, function.body - 1) for mark in ";{}") + 1
        name = re.compile(rf"(?:\w+\s*::\s*)*\b{short}\s*\(.*", re.DOTALL)
        head = name.search(code, begin, function.body - 1)
        end = closing_brace(code, function.body)
        if head and end is not None:
            yield Body(file, "".join(head[0].split()), function.body, end)


def closing_brace(code: str, begin: int) -> int | None:
    """Returns the position of the brace that closes the block which begins at `begin`."""
    depth = 1
    for match in re.compile("[{}]").finditer(code, begin):
        depth += 1 if match[0] == "{" else -1
        if depth == 0:
            return match.start()
    return None


def body_of(stub: Stub, texts: Mapping[str, str]) -> Body:
    """Finds the function of a hole, which may have moved to another file. Errors: Failure."""
    short = stub.name.rpartition(":")[2]
    texts = {name: text for name, text in texts.items() if short in text}
    found = [body for name, text in texts.items() for body in bodies(name, text)]
    named = [body for body in found if body.head.partition("(")[0] == stub.name]
    same = [body for body in named if body.head == stub.head]
    # In another file, a function without a class and with other parameters is another function.
    chosen = (
        [body for body in same if body.file == stub.file]
        or same
        or [body for body in named if body.file == stub.file or "::" in stub.name]
    )
    # If a brace is missing, a body seems to include the functions after it.
    file = chosen[0].file if chosen else stub.file
    code = cpp_text.code_of(texts.get(file, ""))
    if closing_brace(f"{code}}}", 0) != len(code):
        raise Failure(f"the braces in {file} do not match; repair them first. Nothing has changed")
    if not chosen:
        raise Failure(
            f"cannot find the function {stub.name}, which was in {stub.file}. Write it again with "
            f"an empty body, and repeat your command. To see its earlier versions, run:\n"
            f"  git log -p -- {stub.file}"
        )
    if len(chosen) > 1:
        places = [f"{one.file}:{cpp_text.line_of(texts[one.file], one.begin)}" for one in chosen]
        raise Failure(f"{stub.name} is at {' and '.join(places)}; rename all but the hole's own")
    return chosen[0]


def statements(body: str) -> str:
    """Returns the code of a body without comments, literals and spaces."""
    return "".join(cpp_text.code_of(body).split())


def keep_copy(workspace: Workspace, hole: str, file: Path) -> Path:
    """Copies a file to a name that no earlier copy has, and returns that path."""
    folder = workspace.state / "restored"
    folder.mkdir(parents=True, exist_ok=True)
    names = (folder / f"{hole}-{number}{file.suffix}" for number in itertools.count(1))
    copy = next(name for name in names if not present(name))
    copy.write_bytes(file.read_bytes())
    return copy


def with_stub(text: str, body: Body, stub: Stub) -> str:
    """Returns a file's text with the stub in place of a body, and with the stub's includes."""
    newline = "\r\n" if "\r\n" in text else "\n"
    text = text[: body.begin] + stub.body.replace("\n", newline) + text[body.end :]
    lacking = [line for call, line in INCLUDES.items() if call in stub.body and line not in text]
    # An include must not come before the line that marks the file as the student's.
    before = re.search(r"^(?:#\s*include|namespace)\b", text, re.MULTILINE)
    at = before.start() if before else text.find("\n") + 1
    return text[:at] + "".join(line + newline for line in lacking) + text[at:]
