"""./tinykv handout: writes the tree that students get, updates it, or checks it."""

from __future__ import annotations

import argparse
import re
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path

from tinykv import course as courses
from tinykv.console import Failure, UsageError, say
from tinykv.course import Course
from tinykv.flags import Parser, seed, seed_count
from tinykv.grade import points
from tinykv.gtest_report import show
from tinykv.workspace import EDITABLE, Workspace, shown

from . import check, hole_check, repository, tree, walk

USAGE = """\
./tinykv handout DIR [COURSE FLAGS] [--release OWNER/REPOSITORY@COMMIT]
       ./tinykv handout --update DIR [COURSE FLAGS]
       ./tinykv handout --check [--only PROOF] [--seeds N] [--json FILE]
       ./tinykv handout --check-cluster
       ./tinykv handout --walk [COURSE FLAGS] [--chapters] [--seeds N] [--seed-base N]"""

ABOUT_THE_COURSE = """\
--course FILE    reads all these settings, the course's name and the weights of the parts; see
                 docs/teach/adapting.md. The other flags override it. The hand-out keeps them
--level guided   students write functions that have a contract (default)
--level open     in stages 2 to 4, students write whole classes, and choose their state, private
                 functions and files; teaching/handout/files/open.toml lists the exercises
--guided PARTS   with --level open: these parts or stages keep their holes, such as 3,4d
--track engine   adds the parts e1 to e6, in which students write the storage engine
--own-engine     the stages use the student's engine, and the tree lacks the given one, which is
                 the solution of the track. Recommended with --track engine
--through PART   releases the course up to this part or stage, such as 1 or 2a (default: all)
--solved PARTS   students get the solutions of these parts or stages, such as 1,2. They are
                 added to those that a hand-out has solved already"""

HELP = f"""\
DIR gets the student's tree. It has no solutions and nothing that is only for instructors.

{ABOUT_THE_COURSE}

--update merges the current version into a hand-out repository, or into your own tree if you learn
alone. It keeps all changes there, and all settings that no flag changes. If the workflows name a
release, they get the new one. The folder .github/ stays as it is.

--check generates hand-outs in build/handout-check, builds and grades them, and proves
  handout   with all holes open, it builds without warnings, keeps the house rules and
            scores 0 points
  open      the same for --level open
  track     the same for --track engine
  engine    the same for --track engine --own-engine
  stages    the same for --through 1, 2 and 3
  ablation  with only one hole open, exactly the tasks that name it are not started
  filling   with only one hole filled, exactly the tasks that need no other hole pass
  constants no task passes if the bodies of its part are empty or return a constant
Exits 0 only if all of this holds.

--json FILE gets {{"holds": …, "findings": […], "runs": [{{"proof", "hole", "constant", "open",
"tasks": [{{"task", "verdict", "expected"}}]}}]}}.

--check-cluster proves that the default cluster runs every hole of stages 2 to 4. It builds the
servers with a marker in each hole, in build/cluster-check, and names each hole that never ran.

--walk takes the course in its order, in a hand-out in build/walk. It writes our solution of one
part after the other, and grades each part with all its seeds while all later holes are open. With
--track, it walks through the track. With --chapters, it fills the holes in the order of the book,
and grades each task as soon as the book says that it can pass."""


def command(workspace: Workspace, parser: Parser, words: Sequence[str]) -> int:
    """Runs ./tinykv handout with the flags in `words`."""
    parser.usage, parser.epilog = USAGE, HELP
    flag = parser.add_argument
    flag("folder", nargs="?", type=Path, metavar="DIR", help="a new or empty folder")
    add_course_flags(parser)
    flag(
        "--release",
        metavar="OWNER/REPOSITORY@COMMIT",
        help="the trusted hand-out from which the workflow of this one takes its graders",
    )
    flag("--update", action="store_true", help="see below")
    flag("--check", action="store_true", help="see below")
    flag("--only", choices=check.PROOFS, help="with --check: run only this proof")
    flag(
        "--seeds",
        type=seed_count,
        metavar="N",
        help=f"seeds per task (default: {check.SEEDS} with --check, and all with --walk)",
    )
    flag("--json", type=Path, metavar="FILE", help="with --check: write the findings as JSON")
    flag("--check-cluster", action="store_true", help="see below")
    flag("--walk", action="store_true", help="see below")
    flag("--chapters", action="store_true", help="with --walk: see below")
    flag("--seed-base", type=seed, metavar="N", help="with --walk: the first seed (default: 1)")
    read = parser.parse(words)
    if read.walk:
        return run_walk(workspace, parser, read)
    if read.chapters or read.seed_base is not None:
        parser.error("--chapters and --seed-base require --walk")
    if read.check_cluster:
        if len(words) > 1:
            parser.error("--check-cluster takes no other arguments")
        return hole_check.run(workspace)
    if read.check == (read.folder is not None):
        parser.error("either DIR or --check is required")
    if read.check and (read.release or read.update):
        parser.error(f"{'--release' if read.release else '--update'} requires DIR")
    if read.update and read.release:
        parser.error("--update pins the release itself; name its repository with --repository")
    if read.repository and not read.update:
        parser.error("--repository requires --update")
    if read.check:
        return check.run(workspace, read.only, read.seeds or check.SEEDS, read.json)
    if not read.update:
        course = chosen_course(workspace, parser, read, Course())
        write(workspace, read.folder, read.release, course)
        return 0
    if not Workspace(read.folder).is_handout:
        raise Failure(f"{shown(read.folder)} is no hand-out; ./tinykv start creates one")
    old = courses.of(Workspace(read.folder))
    course = chosen_course(workspace, parser, read, old)
    old.check_update(course, [part.id for part in points.load(Workspace(read.folder)).parts])
    new = tree.released_tree(workspace, course)
    repository.update(workspace, read.folder, new, read.repository)
    return 0


def run_walk(workspace: Workspace, parser: Parser, read: argparse.Namespace) -> int:
    """Runs ./tinykv handout --walk."""
    others = ("folder", "release", "repository", "update", "check", "check_cluster", "only", "json")
    if any(getattr(read, name) for name in others):
        parser.error("--walk takes only the flags of a course, --chapters, --seeds and --seed-base")
    course = chosen_course(workspace, parser, read, Course())
    if read.chapters and (course.level != courses.GUIDED or course.tracks):
        parser.error("--chapters needs the level guided, and no track")
    given = {"--seeds": read.seeds, "--seed-base": read.seed_base}
    flags = [f"{flag}={value}" for flag, value in given.items() if value is not None]
    total = walk.run(workspace, course, by_chapters=read.chapters, flags=flags)
    show(total)
    return 1 if total.failed else 0


def add_course_flags(parser: Parser) -> None:
    """Adds the flags that describe a course."""
    flag = parser.add_argument
    flag("--course", type=Path, metavar="FILE", help="see below")
    flag("--level", choices=courses.LEVELS, help="see below")
    flag("--guided", type=parts_in, metavar="PARTS", help="see below")
    flag("--track", choices=courses.TRACKS, help="see below")
    flag("--own-engine", action="store_const", const=True, help="see below")
    flag("--through", type=str.lower, metavar="PART", help="see below")
    flag("--solved", type=parts_in, action="extend", metavar="PARTS", help="see below")
    flag(
        "--repository",
        type=repository_name,
        metavar="OWNER/REPOSITORY",
        help="where you publish the hand-out; its workflows take their graders from there",
    )


def parts_in(text: str) -> tuple[str, ...]:
    """Parses a list of parts or stages, such as "3,4d"."""
    return tuple(text.lower().replace(",", " ").split())


def repository_name(text: str) -> str:
    """Parses the name of a repository. GitLab allows groups within groups."""
    if not re.fullmatch(r"\w[\w.-]*(?:/[\w.-]+)+", text, re.ASCII):
        raise UsageError(f"--repository '{text}' is not OWNER/REPOSITORY")
    return text


def chosen_course(
    workspace: Workspace, parser: Parser, read: argparse.Namespace, default: Course
) -> Course:
    """Returns the course of --course, or the default, with the changes of the other flags.

    What the default has solved stays solved, because students have seen it.
    """
    course = courses.read(read.course) if read.course else default
    flags = {
        key: getattr(read, key) for key in ("level", "guided", "own_engine", "through", "solved")
    }
    flags["tracks"] = read.track and (read.track,)
    course = replace(course, **{key: value for key, value in flags.items() if value is not None})
    course = replace(course, solved=tuple(dict.fromkeys([*default.solved, *course.solved])))
    try:
        if course != Course():
            course.check([part.id for part in points.load(workspace).parts])
    except ValueError as error:
        parser.error(str(error))
    return course


def write(workspace: Workspace, target: Path, release: str | None, course: Course) -> tree.Tree:
    """Writes the student's tree to a new or empty folder.

    Returns the tree with the templates of its workflows, which it writes only for a `release`.
    """
    if target.exists() and (not target.is_dir() or any(target.iterdir())):
        raise Failure(f"{shown(target)} exists; a hand-out needs a new or empty folder")
    whole = tree.released_tree(workspace, course)
    student = tree.with_release(whole, release)
    tree.write_tree(student, target)
    editable = len(student[EDITABLE].content.split())
    say(f"{shown(target)}: {len(student)} files, of which students edit {editable}")
    return whole
