"""./tinykv handout: writes the tree that students get, or checks it."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

from ..console import Failure, UsageError, say
from ..flags import Parser, seed_count
from ..grade import points
from ..workspace import Workspace, shown
from . import check, tree

USAGE = """\
./tinykv handout DIR [--level guided|open] [--guided PARTS] [--track engine [--own-engine]]
                            [--release OWNER/REPOSITORY@COMMIT]
       ./tinykv handout --check [--only PROOF] [--seeds N] [--json FILE]"""

HELP = """\
DIR gets the student's tree. It has no solutions and nothing that is only for instructors.

--level guided   students write functions that have a contract (default)
--level open     in stages 2 to 4, students write whole classes, and choose their state, private
                 functions and files; graders/handout/open.toml lists the exercises
--guided PARTS   with --level open: these parts or stages keep their holes, such as 3,4d
--track engine   adds the parts e1 to e6, in which students write the storage engine
--own-engine     the stages use the student's engine, and the tree lacks the given one

--check generates hand-outs in build/handout-check, builds and grades them, and proves
  handout   with all holes open, it builds without warnings, keeps the house rules and
            scores 0 points
  open      the same for --level open
  track     the same for --track engine
  engine    the same for --track engine --own-engine
  ablation  with only one hole open, exactly the tasks that name it are not started
  filling   with only one hole filled, exactly the tasks that need no other hole pass
Exits 0 only if all of this holds.

--json FILE gets {"holds": …, "findings": […], "runs": [{"proof", "hole", "open",
"tasks": [{"task", "verdict", "expected"}]}]}."""


def command(workspace: Workspace, parser: Parser, words: Sequence[str]) -> int:
    """Runs ./tinykv handout with the flags in `words`."""
    parser.usage, parser.epilog = USAGE, HELP
    flag = parser.add_argument
    flag("folder", nargs="?", type=Path, metavar="DIR", help="a new or empty folder")
    flag("--level", choices=tree.LEVELS, default=tree.GUIDED, help="see below")
    flag("--guided", default="", metavar="PARTS", help="see below")
    flag("--track", choices=["engine"], help="see below")
    flag("--own-engine", action="store_true", help="see below")
    flag(
        "--release",
        metavar="OWNER/REPOSITORY@COMMIT",
        help="the trusted hand-out from which the workflow of this one takes its graders",
    )
    flag("--check", action="store_true", help="see below")
    flag("--only", choices=check.PROOFS, help="with --check: run only this proof")
    flag(
        "--seeds",
        type=seed_count,
        default=check.SEEDS,
        metavar="N",
        help=f"with --check: seeds per task (default: {check.SEEDS})",
    )
    flag("--json", type=Path, metavar="FILE", help="with --check: write the findings as JSON")
    read = parser.parse(words)
    if read.check == (read.folder is not None):
        parser.error("either DIR or --check is required")
    if read.check and read.release:
        parser.error("--release requires DIR")
    if read.own_engine and not read.track:
        parser.error("--own-engine requires --track engine")
    if read.guided and read.level != tree.OPEN:
        parser.error("--guided requires --level open")
    if not read.check:
        engine = tree.OWN_ENGINE if read.own_engine else tree.GIVEN_ENGINE
        variation = tree.Variation(parts_in(workspace, read.guided), read.track and engine)
        return write(workspace, read.folder, read.release, read.level, variation)
    return check.run(workspace, check.Options(read.only, read.seeds, read.json))


def parts_in(workspace: Workspace, text: str) -> tuple[str, ...]:
    """Parses a list of parts or stages, such as "3,4d". Errors: UsageError for an unknown one."""
    words = tuple(text.lower().replace(",", " ").split())
    known = [part.id for part in points.load(workspace).parts] if words else []
    for word in words:
        if not any(part.startswith(word) for part in known):
            raise UsageError(f"--guided: no part or stage '{word}' (parts: {', '.join(known)})")
    return words


def write(
    workspace: Workspace,
    target: Path,
    release: str | None,
    level: str = tree.GUIDED,
    variation: tree.Variation = tree.Variation(),
) -> int:
    """Writes the student's tree to a new or empty folder."""
    if target.exists() and (not target.is_dir() or any(target.iterdir())):
        raise Failure(f"{shown(target)} exists; a hand-out needs a new or empty folder")
    reference = tree.read_reference(workspace)
    student = tree.student_tree(reference, tree.origin(workspace), level, variation)
    if release is not None:
        student[tree.WORKFLOW] = tree.pinned(student[tree.WORKFLOW], release)
    tree.verify(reference, student, level, variation)
    tree.write_tree(student, target)
    say(f"{shown(target)}: {len(student)} files, of which students edit {len(tree.parts_of(student))}")
    if release is None:
        say(f"{tree.WORKFLOW} does not name a release yet; see docs/instructor.md")
    return 0
