"""./tinykv kit: builds the graders of a release once, so that a grading compiles only the solution.

The kit is a copy of the release with its build. No code of a student takes part in this build.
Its given code has the switched faults of faults.py.
"""

import contextlib
import fcntl
import shutil
import sys
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

from .. import packages, setup
from ..console import Failure, say
from ..files import listed, make_private_folder, with_umask
from ..flags import Parser, whole_number
from ..grade import points
from ..process import follow
from ..workspace import Workspace, shown
from . import bundles, faults, newest

# This file marks a kit in which a student's code has run outside of a sandbox.
USED = "build/used"


@dataclass(frozen=True)
class Kit:
    """A built copy of `release` in `root`."""

    release: Workspace
    root: Path


def command(workspace: Workspace, parser: Parser, words: Sequence[str]) -> int:
    """Runs ./tinykv kit with the flags in `words`."""
    parser.epilog = "The kit is in build/kit. It works only at this path and with these packages."
    about = f"the parts, or {newest.NEWEST} (default: all)"
    parser.add_argument("parts", nargs="*", metavar="PART", help=about)
    parser.add_argument(
        "--gradescope",
        type=Path,
        metavar="ZIP",
        help="build nothing, but write an autograder for Gradescope that builds the kit there",
    )
    parser.add_argument(
        "--classroom50",
        type=Path,
        metavar="DIR",
        help="the same for Classroom 50; DIR is CLASSROOM/autograders/ASSIGNMENT of its repository",
    )
    parser.add_argument(
        "--minutes",
        type=whole_number("--minutes", 3, 1024),
        metavar="N",
        help="the timeout of that service (default: 10 for Gradescope, 15 for Classroom 50)",
    )
    read = parser.parse(words, is_mixed=True)
    read.parts = newest.expanded(workspace, read.parts)
    points.load(workspace).chosen(read.parts, ())
    if read.gradescope:
        bundles.write_gradescope(workspace, read.parts, read.gradescope, read.minutes)
    if read.classroom50:
        bundles.write_classroom50(workspace, read.parts, read.classroom50, read.minutes)
    if not read.gradescope and not read.classroom50:
        if read.minutes:
            parser.error("--minutes requires --gradescope or --classroom50")
        with reserved(workspace):
            say(f"the kit is ready in {shown(prepare(workspace, read.parts).root)}")
    return 0


@contextlib.contextmanager
def reserved(release: Workspace) -> Iterator[None]:
    """Waits until no other command uses the kit. A build would disturb a running grading."""
    (release.root / "build").mkdir(exist_ok=True)
    with (release.root / "build" / "kit.lock").open("w") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            say(f"waiting for another command that uses the kit of {shown(release.root)} …")
            fcntl.flock(lock, fcntl.LOCK_EX)
        yield


def prepare(release: Workspace, parts: Sequence[str]) -> Kit:
    """Creates or renews the kit for these parts, by default all. Errors: Failure."""
    manifest = points.load(release)
    wanted = {task.part for task in manifest.chosen(parts, ())}
    root = release.root.resolve() / "build" / "kit"
    setup.ensure(packages.BUILD)  # The build below has no terminal in which sudo could ask.
    if (root / USED).exists():
        shutil.rmtree(root)
    make_private_folder(root.parent)  # The kit has the secret of its faults.
    with with_umask(0o022):  # In a sandbox, another user reads the kit.
        copy(release, root, faults.for_kit(release, root))
        words = [sys.executable, "tools/main.py", "build"]
        words += [f"--target={part.program}" for part in manifest.parts if part.id in wanted]
        # A warning must not cost points, even if the instructor's environment makes it an error.
        if follow(words, say, cwd=root, env={"TINYKV_FAIL_ON_WARNINGS": "0"}) != 0:
            raise Failure(f"the release does not build in {shown(root)}; see above")
    return Kit(release, root)


def copy(release: Workspace, root: Path, changed: Mapping[str, bytes]) -> None:
    """Makes the files in `root` equal to those of the release, or to those in `changed`."""
    names = listed(release)
    for name in set(listed(Workspace(root))) - set(names):
        (root / name).unlink()
    for name in names:
        content, target = changed.get(name) or (release.root / name).read_bytes(), root / name
        if not target.is_file() or target.read_bytes() != content:
            target.parent.mkdir(parents=True, exist_ok=True)
            target.write_bytes(content)
