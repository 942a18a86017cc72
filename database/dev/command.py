"""./tinykv dev: builds the program tinykv-dev, and runs it in the foreground."""

from __future__ import annotations

import contextlib
import os
import sys
from collections.abc import Sequence

from tinykv import build
from tinykv.flags import Parser
from tinykv.workspace import Workspace

PROGRAM = "tinykv-dev"

FLAGS = """The most important flags (tinykv-dev -h lists all):
  --raw          store only raw keys, as stage 3 does
  --stores N     number of stores (default: 1)
  --memory SIZE  memory for the data (default: 1GiB)
  --port N       port of the first store (default: a free one)

When the cluster is ready, it prints its addresses in one line of JSON. Ctrl-C ends it."""


def command(workspace: Workspace, parser: Parser, words: Sequence[str]) -> int:
    """Runs ./tinykv dev. The program gets the flags in `words`, and checks them."""
    parser.usage = f"{parser.prog} [FLAGS]"
    parser.epilog = FLAGS
    parser.parse_known_args(words)  # This handles -h.
    # Callers read the addresses from the first line of standard output.
    with contextlib.redirect_stdout(sys.stderr):
        build.build(workspace, "release", [PROGRAM])
    # The program replaces this process, so that every signal reaches it, even SIGKILL.
    program = workspace.program("release", PROGRAM)
    os.execv(program, [program, *words])
