"""./tinykv checkoff in a hand-out: writes a sheet for practice."""

import json
import secrets
import subprocess
import sys
from collections.abc import Iterable, Sequence
from dataclasses import asdict
from pathlib import Path, PurePosixPath

from .. import course, packages, setup
from ..classroom import kit, layout
from ..console import Failure, MachineFault, Step, UsageError, say
from ..files import SOURCES, files_of_student, make_private_folder, write_atomically
from ..flags import Parser, seed
from ..grade import points
from ..workspace import Workspace, shown
from . import bugs, pages, plant
from .pages import Planted
from .plant import Request

HELP = """\
example: ./tinykv checkoff 2a

The command plants one bug in a copy of your own code, and shows that function and the failure.
Find the bug without running anything. Your files stay as they are."""


def command(workspace: Workspace, parser: Parser, words: Sequence[str]) -> int:
    """Runs ./tinykv checkoff with the flags in `words`."""
    add_part(parser)
    parser.epilog = HELP
    parser.add_argument("--seed", type=seed, metavar="N", help="choose the bug (default: random)")
    parser.add_argument("--answer", action="store_true", help="show the bug of the last sheet")
    read = parser.parse(words)
    files = sources_of(workspace, read.part, files_of_student(workspace))
    sheet = workspace.root / "build" / f"checkoff-{read.part}.html"
    if read.answer:
        say("\n".join(pages.answer(last_bug(sheet.with_suffix(".json"), read.part))))
        return 0
    ensure_formatter()
    choice = secrets.randbelow(10**6) if read.seed is None else read.seed
    (planted,) = planted_in_copy(workspace, Request(read.part, [str(choice)], files))
    if not planted:
        advice = f"make more tasks pass with ./tinykv grade {read.part}, or try again"
        raise Failure(f"no task has found a planted bug in your code; {advice}")
    write_atomically(sheet.with_suffix(".json"), json.dumps(asdict(planted)))
    paper = pages.sheet("practice", read.part, planted, pages.OWN)
    write_atomically(sheet, pages.page("Checkoff", [paper]))
    say("\n".join(["", *pages.wrapped(pages.instruction(pages.OWN))]))
    for heading, rows in pages.blocks(planted):
        say("\n".join([f"\n{heading}:", *rows]))
    say(f"\nto print this, open {shown(sheet)}")
    say(f"to compare your answer: ./tinykv checkoff {read.part} --answer")
    return 0


def add_part(parser: Parser) -> None:
    """Adds the argument PART."""
    parser.add_argument("part", metavar="PART", help="a part that has exercises, such as 2a")


def last_bug(file: Path, part: str) -> Planted:
    """Returns the bug of the last practice. Errors: Failure."""
    try:
        return Planted(**json.loads(file.read_bytes()))
    except (FileNotFoundError, ValueError, TypeError):
        raise Failure(f"there is no sheet yet; run ./tinykv checkoff {part}") from None


def ensure_formatter() -> None:
    """Installs the formatter. Errors: Failure."""
    if not bugs.formatter():
        name = bugs.FORMATTER if setup.is_available(bugs.FORMATTER) else "clang-format"
        setup.ensure({name: "formats the function of a sheet"})
    if not bugs.formatter():
        raise Failure(f"{bugs.FORMATTER} is missing; install it")


def sources_of(release: Workspace, part: str, names: Iterable[str]) -> list[str]:
    """Returns those of a student's files that belong to a part. Errors: UsageError."""
    if part.startswith(course.of(release).solved):
        raise UsageError(f"part {part} is solved in this release; use one in which it is open")
    manifest = points.load(release)
    parts = list(dict.fromkeys(task.part for task in manifest.chosen([part], ())))
    if parts != [part]:
        raise UsageError(f"{part} is a stage; name one of its parts: {', '.join(parts)}")
    owners = layout.editable_files(release)
    # A student may have removed the first line of a file, which names its part.
    given = [one for one in owners if owners[one] in (part, "") and one.endswith(SOURCES)]
    if not given:
        raise UsageError(f"part {part} has no exercises; name one that has")
    own = {PurePosixPath(name).with_name("own") for name in given}
    mine = [name for name in names if name in given or PurePosixPath(name).parent in own]
    return [name for name in mine if name.endswith(SOURCES)]


def planted_in_copy(trusted: Workspace, request: Request) -> list[Planted | None]:
    """Searches in a copy of the user's own tree, without a sandbox. Errors: Failure."""
    root = trusted.root / "build" / "checkoff"
    setup.ensure(packages.BUILD)  # The search has no terminal in which sudo could ask.
    with kit.reserved(trusted), Step(f"planting a bug in a copy of the code, in {shown(root)}"):
        make_private_folder(root)
        kit.copy(trusted, root, {})
        words = [sys.executable, *request.words]
        done = subprocess.run(words, cwd=root, input=b"", capture_output=True, check=False)
        if done.returncode == plant.OF_MACHINE:
            details = done.stderr.decode(errors="replace")
            raise MachineFault("this machine has a problem; see above", details)
        if (found := plant.answers_in(done.stdout, b"")) is None:
            advice = f"see above, and try ./tinykv grade {request.part}"
            raise Failure(f"the search has failed; {advice}", done.stderr.decode(errors="replace"))
    return found
