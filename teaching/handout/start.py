"""./tinykv start: creates a hand-out as a git repository, for a class or to learn alone."""

import shlex
from collections.abc import Sequence
from pathlib import Path

from tinykv.build import check_path
from tinykv.cli import first_command
from tinykv.console import Failure, say, warn
from tinykv.course import Course
from tinykv.flags import Parser
from tinykv.workspace import Workspace, shown

from . import repository
from .command import ABOUT_THE_COURSE, add_course_flags, chosen_course, write


def command(workspace: Workspace, parser: Parser, words: Sequence[str]) -> int:
    """Runs ./tinykv start with the flags in `words`."""
    parser.epilog = f"{ABOUT_THE_COURSE}\n\n./tinykv handout --update DIR brings later versions."
    parser.add_argument("folder", type=Path, metavar="DIR", help="a new or empty folder")
    add_course_flags(parser)
    read = parser.parse(words)
    course = chosen_course(workspace, parser, read, Course())
    repository.create(read.folder, write(workspace, read.folder, None, course), read.repository)
    try:
        check_path(read.folder.resolve())
    except Failure as failure:  # An instructor may only want to publish the folder.
        warn(str(failure))
    first = first_command(Workspace(read.folder))
    say(f"to begin: cd {shlex.quote(shown(read.folder))} && {first}")
    return 0
