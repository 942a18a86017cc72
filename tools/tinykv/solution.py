"""Handles the flag --solution, which builds the product with other code in place of the holes.

A solution is named by a text: the absolute path of a hand-out or a patch, or names from
teaching/second-solutions such as top-raft+top-txn. The empty text stands for the code of the
checkout itself.

A hand-out or a patch may be a stranger's code. A command then runs itself again in a sandbox,
without --solution, in the copy of the checkout that has this code.
"""

import argparse
import contextlib
import hashlib
import os
import re
import shlex
import sys
from collections.abc import Sequence
from pathlib import Path
from typing import IO

from .console import UsageError, did_you_mean
from .flags import Parser
from .workspace import Workspace, shown

SECOND_SOLUTIONS = "teaching/second-solutions"
ABOUT = "about.txt"  # The folder of each second solution has this file.
LAST_STAGE = 4


def add_flag(workspace: Workspace, parser: Parser) -> None:
    """Adds --solution. In a hand-out, the flag only explains where it works."""
    about = (
        "use the files of the student's hand-out in DIR, in a copy of this checkout; "
        f"also a patch, or names from {SECOND_SOLUTIONS} such as top-raft+top-txn"
    )
    parser.add_argument(
        "--solution",
        type=lambda word: parse(workspace, word),
        metavar="DIR",
        help=argparse.SUPPRESS if workspace.is_handout else about,
    )
    about = "with --solution: run the code with your own rights; only for your own code"
    about = argparse.SUPPRESS if workspace.is_handout else about
    parser.add_argument("--no-sandbox", action="store_true", help=about)


def parse(workspace: Workspace, word: str) -> str:
    """Returns the solution that the user means. Errors: UsageError."""
    if workspace.is_handout:
        raise UsageError(
            "--solution works only in a checkout of the course, because a hand-out lacks the "
            f"database; there, add --solution {shlex.quote(str(workspace.root))} --no-sandbox"
        )
    known = sorted(one.parent.name for one in workspace.root.glob(f"{SECOND_SOLUTIONS}/*/{ABOUT}"))
    path = Path(os.path.realpath(os.path.expanduser(word)))
    if word and (path.is_file() or Workspace(path).is_handout):
        return str(path)
    if set(word.split("+")) <= set(known):
        return "+".join(sorted(set(word.split("+"))))
    if word and path.is_dir():
        around = [*path.parents, *sorted(file.parent for file in path.glob("*/HANDOUT"))]
        near = [folder for folder in around if Workspace(folder).is_handout]
        remedy = f"did you mean {text_of(str(near[0]))}?" if near else "./tinykv start creates one"
        raise UsageError(f"--solution {shlex.quote(word)}: this folder is no hand-out; {remedy}")
    raise UsageError(
        f"--solution {shlex.quote(word)}: no such folder, patch or name in {SECOND_SOLUTIONS}"
        + (did_you_mean(word, known) or f", which has {', '.join(known)}")
    )


def text_of(solution: str) -> str:
    """Returns the value of --solution as a user would type it."""
    return shlex.quote(shown(Path(solution)))


def flags_of(solution: str) -> str:
    """Returns the flags that run a solution outside of a sandbox."""
    return f"--solution {text_of(solution)}{' --no-sandbox' * os.path.isabs(solution)}"


def described(solution: str) -> str:
    """Returns a phrase for a message."""
    return f"the solution {text_of(solution)}" if solution else "the code of this checkout"


def name_of(solution: str) -> str:
    """Returns a plain name for a folder. Different solutions have different names."""
    path = Path(solution)
    if not path.is_absolute():
        return solution.replace("+", "-")
    name = re.sub(r"\W+", "-", path.stem, flags=re.ASCII).strip("-")[:40] or "solution"
    return f"{name}-{hashlib.sha256(os.fsencode(solution)).hexdigest()[:8]}"


def state_of(workspace: Workspace, solution: str) -> Path:
    """Returns the folder for the data and the logs of servers."""
    return workspace.state / "solutions" / name_of(solution) if solution else workspace.state


def tree_of(workspace: Workspace, solution: str) -> Workspace:
    """Returns the tree in which a solution is built."""
    return Workspace(workspace.build("solutions") / name_of(solution)) if solution else workspace


def prepared(workspace: Workspace, solution: str | None, stage: int = LAST_STAGE) -> Workspace:
    """Creates or updates the tree of a solution, and returns it. Errors: Failure.

    The solution must be complete up to `stage`.
    """
    if not solution:
        return workspace
    from teaching import solution_tree  # Hand-outs lack this module.

    tree = tree_of(workspace, solution)
    solution_tree.write(workspace, solution, stage, tree)
    return tree


def needs_sandbox(options: argparse.Namespace) -> bool:
    """Returns whether the flags name code that is not ours, and the user has not vouched for it."""
    return os.path.isabs(options.solution or "") and not options.no_sandbox


def without_flag(words: Sequence[str]) -> list[str]:
    """Returns the words of a command without --solution and its value."""
    parser = Parser()
    parser.add_argument("--solution")
    return parser.parse_known_args(words)[1]


def run_in_sandbox(
    workspace: Workspace,
    solution: str,
    words: Sequence[str],
    stage: int = LAST_STAGE,
    stdout: IO[str] | None = None,
) -> int:
    """Runs a command in the root of the solution's tree, in a sandbox. Errors: Failure."""
    with contextlib.redirect_stdout(sys.stderr):  # The command may print JSON.
        tree = prepared(workspace, solution, stage)
    from teaching import sandboxed  # Hand-outs lack this module.

    return sandboxed.run(workspace, tree.root, words, stdout=stdout)
