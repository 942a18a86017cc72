"""Runs git."""

from __future__ import annotations

import contextlib
import os
import shlex
import shutil
import subprocess
import sys
from pathlib import Path

from . import packages, setup

# Git sets these variables for its hooks. They would make git() use the wrong repository.
VARIABLES = {"GIT_DIR", "GIT_WORK_TREE", "GIT_INDEX_FILE", "GIT_PREFIX"}


def advice_for_missing(root: Path, name: str) -> str:
    """Says how a student gets a deleted file back. A command has a line of its own."""
    begin = f"{name} is missing"
    # This commit has the file, unless it has deleted it.
    last = git(root, "rev-list", "-1", "HEAD", "--", name).stdout[:10]
    for commit in (last, f"{last}~") if last else ():
        if git(root, "cat-file", "-e", f"{commit}:./{name}").returncode == 0:
            words = ["git", "-C", str(root), "restore", "--source", commit, "--", name]
            return f"{begin}. To get its last committed version back, run:\n  {shlex.join(words)}"
    return f"{begin}, and git has no version of it. Copy it from the hand-out that you have got"


def git(
    root: Path, *words: str, text: str = "", **variables: str
) -> subprocess.CompletedProcess[str]:
    """Runs git in a folder, with `text` as its input and additional environment variables."""
    if shutil.which("git") is None:
        with contextlib.redirect_stdout(sys.stderr):  # The command may print JSON.
            setup.ensure(packages.GIT)
    environment = {key: value for key, value in os.environ.items() if key not in VARIABLES}
    return subprocess.run(
        ["git", *words],
        cwd=root,
        env={**environment, "LC_ALL": "C", **variables},
        input=text,
        capture_output=True,
        encoding="utf-8",
        errors="surrogateescape",
        check=False,
    )
