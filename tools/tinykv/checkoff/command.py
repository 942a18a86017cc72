"""./tinykv checkoff: in a hand-out, writes a sheet for practice. Otherwise, those of a class."""

from __future__ import annotations

import json
import secrets
import subprocess
import sys
from collections.abc import Iterable, Sequence
from dataclasses import asdict
from pathlib import PurePosixPath

from .. import setup
from ..classroom import inside, kit, layout
from ..console import Failure, Step, UsageError, say
from ..files import files_of_student, write_atomically
from ..flags import Parser, seed
from ..grade import points
from ..grade.report import printable
from ..workspace import Workspace, shown
from . import pages, plant
from .plant import Planted

HELP = """\
example: ./tinykv checkoff 2a

The command plants one bug in a copy of your own code, and writes a page with that function and
the failure. Find the bug without running anything. Your files stay as they are."""


def command(workspace: Workspace, parser: Parser, words: Sequence[str]) -> int:
    """Runs ./tinykv checkoff with the flags in `words`."""
    parser.add_argument("part", metavar="PART", help="a part that has exercises, such as 2a")
    if not workspace.is_handout:
        from ..grade_class import checkoff  # Hand-outs lack this module.

        return checkoff.command(workspace, parser, words)
    parser.epilog = HELP
    parser.add_argument("--seed", type=seed, metavar="N", help="choose the bug (default: random)")
    parser.add_argument("--answer", action="store_true", help="show the bug of the last sheet")
    read = parser.parse(words)
    files = sources_of(workspace, read.part, files_of_student(workspace))
    sheet = workspace.root / "build" / f"checkoff-{read.part}.html"
    if read.answer:
        if not sheet.with_suffix(".json").is_file():
            raise Failure(f"there is no sheet yet; run ./tinykv checkoff {read.part}")
        last = Planted(**json.loads(sheet.with_suffix(".json").read_text(encoding="utf-8")))
        say("\n".join(map(printable, pages.answer(last))))
        return 0
    setup.ensure({plant.FORMATTER: "formats the function"})
    choice = secrets.randbelow(10**6) if read.seed is None else read.seed
    planted = planted_in_copy(workspace, read.part, str(choice), files)
    if not planted:
        advice = f"make more tasks pass with ./tinykv grade {read.part}, or try again"
        raise Failure(f"no task has found a planted bug in your code; {advice}")
    write_atomically(sheet.with_suffix(".json"), json.dumps(asdict(planted)))
    write_atomically(
        sheet, pages.page("Checkoff", [pages.sheet("practice", read.part, planted, True)])
    )
    say(f"open {shown(sheet)}; to compare your answer, add --answer to this command")
    return 0


def sources_of(release: Workspace, part: str, names: Iterable[str]) -> list[str]:
    """Returns those of a student's files that belong to a part. Errors: UsageError."""
    points.load(release).chosen([part], ())
    given = [name for name, owner in layout.editable_files(release).items() if owner == part]
    if not given:
        raise UsageError(f"'{part}' is no single part with exercises, such as 2a")
    own = {PurePosixPath(name).with_name("own") for name in given}
    mine = [name for name in names if name in given or PurePosixPath(name).parent in own]
    return [name for name in mine if name.endswith((".cc", ".cpp"))]


def planted_in_copy(
    trusted: Workspace, part: str, choice: str, files: Sequence[str]
) -> Planted | None:
    """Searches for a bug in a copy of the user's own tree, without a sandbox. Errors: Failure."""
    with kit.reserved(trusted):
        root = kit.prepare(trusted, [part]).root
        with Step("searching for a bug that a task finds"):
            words = [sys.executable, "-c", plant.PROGRAM, part, choice, *files]
            done = subprocess.run(words, cwd=root, input=b"", capture_output=True, check=False)
    if (output := inside.verified(done.stdout, b"")) is None:
        raise Failure("the search has failed; see above", done.stderr.decode(errors="replace"))
    return planted_of(output)


def planted_of(output: bytes) -> Planted | None:
    """Parses the verified output of plant.main()."""
    fields = json.loads(output)
    return Planted(**fields) if fields else None
