"""Runs programs in copies of the checkout, which start with the objects of its release build.

Ninja uses an object again only if its compile command is the same, and that command contains the
path of the tree. Therefore, a program that runs in a copy sees the copy at the path of the
checkout. This needs a mount namespace, and thus root. Without root, the first build of a copy
compiles everything.
"""

from __future__ import annotations

import shutil
from collections.abc import Sequence
from pathlib import Path

from tinykv.console import Failure, Step
from tinykv.files import listed
from tinykv.process import can_mount
from tinykv.workspace import Workspace, shown

PRESET = "release"

# Programs take most of the space of a build. A copy links only those that it needs.
WITHOUT_PROGRAMS = shutil.ignore_patterns("bin")

# Mounts the folder $1 at the path $2, then runs the other arguments as a command in $2.
IN_PLACE = 'mount --bind "$1" "$2" && cd "$2" && shift 2 && exec "$@"'


def create(workspace: Workspace, copy: Path) -> bool:
    """Copies the checkout and its release build. Returns False if nothing was copied.

    This happens if the copy exists already, if there is no such build, or if can_mount() is false.
    All files keep their times, which ninja compares. Errors: Failure, such as for a full disk.
    """
    if copy.exists() or not can_mount() or not workspace.build(PRESET).exists():
        return False
    draft = copy.with_name(f"{copy.name}.new")
    with Step(f"copying the {PRESET} build to {shown(copy)}"):
        shutil.rmtree(draft, ignore_errors=True)
        try:
            copy_files(workspace, Workspace(draft))
        except OSError as error:
            shutil.rmtree(draft, ignore_errors=True)
            raise Failure(f"cannot create {shown(copy)}: {reason(error)}") from error
        draft.rename(copy)
    return True


def copy_files(source: Workspace, target: Workspace) -> None:
    """Copies the files of the project, and the objects and libraries of the release build."""
    shutil.copytree(source.build(PRESET), target.build(PRESET), ignore=WITHOUT_PROGRAMS)
    for name in listed(source):
        (target.root / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy2(source.root / name, target.root / name)


def reason(error: OSError) -> str:
    """Returns the text of an error. copytree() lists all failed files, of which one is enough."""
    return error.args[0][0][2] if isinstance(error, shutil.Error) else str(error)


def command(workspace: Workspace, copy: Path, words: Sequence[str]) -> list[str]:
    """Returns a command that runs `words` in a copy. Start the command in the folder of the copy.

    `words` must not contain absolute paths of the checkout. Without root, they miss the copy.
    """
    if not can_mount():
        return list(words)
    return ["unshare", "--mount", "sh", "-c", IN_PLACE, "sh", str(copy), str(workspace.root), *words]
