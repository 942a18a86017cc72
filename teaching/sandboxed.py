"""./tinykv sandbox: runs a command or a shell on a copy of a student's tree, in the sandbox.

--solution uses it, too. Unlike a grading, it keeps the build for the next command. The student's
code can write anything into the copy, such as links, so nothing outside of the sandbox may use it.
"""

import argparse
import os
import subprocess
import tempfile
from collections.abc import Sequence
from pathlib import Path
from typing import IO

from tinykv import packages, setup
from tinykv.classroom import sandbox
from tinykv.console import warn
from tinykv.files import make_private_folder
from tinykv.flags import Parser
from tinykv.process import output_of
from tinykv.solution import name_of
from tinykv.workspace import Workspace, shown

HELP = """\
example: ./tinykv sandbox ../team ./tinykv project sessions --bugs

The command sees neither your files nor the network, and cannot change DIR. Each call copies DIR
anew into a folder below build/sandboxes, and keeps only build/ and .tinykv/ there."""

# Replaces the sources by those of the archive, with their exact times for Ninja.
SCRIPT = """set -e
find . -mindepth 1 -maxdepth 1 ! -name build ! -name .tinykv -exec rm -rf {} +
tar -xf /tree.tar --no-same-owner
"$@" || exit"""

# The sandbox does not control the terminal, so its shell has no job control.
SHELL = ("env", "PS1=sandbox$ ", "sh", "+m")


def command(workspace: Workspace, parser: Parser, words: Sequence[str]) -> int:
    """Runs ./tinykv sandbox with the flags in `words`."""
    parser.epilog = HELP
    parser.add_argument("tree", type=Path, metavar="DIR", help="a student's tree")
    about = "runs in the root of the copy (default: a shell)"
    parser.add_argument("words", nargs=argparse.REMAINDER, metavar="COMMAND", help=about)
    read = parser.parse(words)
    if not read.tree.is_dir():
        parser.error(f"{read.tree}: no such folder")
    return run(workspace, read.tree, read.words or SHELL)


def copy_of(checkout: Workspace, tree: Path) -> Path:
    """Returns the folder of the copy. It has the same path in the sandbox."""
    return checkout.build("sandboxes") / name_of(str(tree.resolve()))


def run(
    checkout: Workspace,
    tree: Path,
    words: Sequence[str],
    readable: Sequence[Path] = (),
    stdout: IO[str] | None = None,
) -> int:
    """Runs a command that may also read the paths in `readable`, and returns its status.

    All of its processes end with it. Errors: Failure.
    """
    setup.ensure(packages.BUILD)
    sandbox.check()
    copy = copy_of(checkout, tree)
    make_private_folder(copy.parent)
    copy.mkdir(exist_ok=True)
    if os.geteuid() == 0 and copy.stat().st_uid == 0:
        os.chown(copy, sandbox.unused_user(), -1)
    warn(f"this runs in a sandbox, on a copy in {shown(copy)}")
    with tempfile.TemporaryDirectory(prefix="tinykv-sandbox-") as folder:
        archive = Path(folder, "tree.tar")
        left_out = [f"--exclude=./{name}" for name in (".git", ".tinykv", "build")]
        output_of(["tar", "--format=posix", *left_out, "-cf", archive, "."], tree)
        archive.chmod(0o644)  # In a sandbox, another user reads it.
        limits = sandbox.Limits(seconds=0)
        mounts = ["--bind", str(copy), str(copy), "--ro-bind", str(archive), "/tree.tar"]
        begin = sandbox.working_in(copy, mounts, limits, copy.stat().st_uid, readable)
        script = ["sh", "-c", SCRIPT, "sh", *words]
        return subprocess.run([*begin, *script], stdout=stdout, check=False).returncode
