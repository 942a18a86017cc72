"""Checks the files that were added after the commit RELEASE: ./tinykv lint --new.

Python files get ruff, and all but tests get mypy. C++ files get clang-tidy, but only if they differ
from the commit CLEAN, because it is slow. Older files are exempt, also after a move.
"""

import re
from collections.abc import Sequence
from functools import partial
from pathlib import Path

from tinykv.console import Failure
from tinykv.files import cache_folder, listed
from tinykv.flags import Parser
from tinykv.git import git
from tests.lint import command as lint
from tests.lint.checks import Check, analyse
from tests.lint.clang_tidy import CLANG_TIDY
from tinykv.process import capture
from tinykv.workspace import Workspace

from tinykv import install
from tests.clients import own_client

# This does not move with later releases, so that a file that has passed the checks keeps them.
RELEASE = "30b629e"

# ./tinykv lint --new has passed at this commit. docs/internals/testing.md says when to move it.
CLEAN = "38c547d4"

# These files have the checks, the version and the flags of clang-tidy. If one differs from CLEAN,
# any file may have a new finding.
SETTINGS = {".clang-tidy", "tests/lint/clang_tidy.py"}

PYTHON_TOOLS = (
    *("ruff==0.17.9", "mypy==2.5.0"),
    # mypy needs the types of what our client for Python imports.
    *("types-grpcio==1.86.1.20261226", "types-protobuf==7.37.0.20261227", own_client.PYTEST),
)

# Tests are in folders such as tests/ and cluster_tests/.
TESTS = re.compile(r"[/_]tests/")

# The full names of modules begin in these folders. Users install the second one by itself.
MYPYPATH = "tools:clients/python"


def command(workspace: Workspace, parser: Parser, words: Sequence[str]) -> int:
    """Runs ./tinykv lint in a checkout, where it also has --new."""
    lint.add_flags(parser)
    about = f"run only clang-tidy, ruff and mypy, on the files added after {RELEASE}"
    parser.add_argument("--new", action="store_true", help=about)
    about = f"with --new: also give clang-tidy the files that are the same as in {CLEAN}"
    parser.add_argument("--unchanged", action="store_true", help=about)
    options = parser.parse(words)
    if options.unchanged and not options.new:
        parser.error("--unchanged needs --new")
    lint.prepare(workspace, options)
    if not options.new:
        return lint.run(workspace, lint.all_checks(workspace))
    added = added_since(workspace, RELEASE)
    changed = added if options.unchanged else not_known_as_clean(workspace, added, CLEAN)
    return lint.run(workspace, checks_of(workspace, added, changed))


def ask_git(workspace: Workspace, *command: str) -> list[str]:
    """Returns the words that git prints with -z. Errors: Failure."""
    answer = git(workspace.root, *command)
    if answer.returncode != 0:
        raise Failure(f"git {command[0]} failed: {answer.stderr.strip()}")
    return [word.strip("\n") for word in answer.stdout.split("\0")]


def added_since(workspace: Workspace, release: str) -> list[str]:
    """Returns the files that are newer than a commit. Errors: Failure."""
    if git(workspace.root, "merge-base", "--is-ancestor", release, "HEAD").returncode != 0:
        raise Failure(
            f"lint --new needs the history since commit {release}; in a shallow clone, run"
            " git fetch --unshallow"
        )
    words = partial(ask_git, workspace)
    old = set(words("ls-tree", "-r", "-z", "--name-only", release))
    # Follow the moves commit by commit, because a file may have changed a lot since its move.
    only_moves = ("-z", "--find-renames", "--diff-filter=R", "--name-status", "-l0")
    commits = words("log", "--reverse", "--topo-order", "--format=", *only_moves, f"{release}..")
    moves = [word for word in [*commits, *words("diff", *only_moves, "HEAD")] if word]
    for source, target in zip(moves[1::3], moves[2::3], strict=True):
        if source in old:
            old.remove(source)
            old.add(target)
    return [name for name in listed(workspace) if name not in old]


def not_known_as_clean(workspace: Workspace, files: list[str], clean: str) -> list[str]:
    """Returns those of `files` that differ from the commit `clean`.

    Returns all if the SETTINGS differ, or if the commit is unknown, as after a rebase.
    """
    if git(workspace.root, "cat-file", "-e", f"{clean}^{{commit}}").returncode != 0:
        return files
    same = set(ask_git(workspace, "ls-tree", "-r", "-z", "--name-only", clean))
    same -= set(ask_git(workspace, "diff", "-z", "--name-only", "--no-renames", clean, "--"))
    return [name for name in files if name not in same] if same >= SETTINGS else files


def checks_of(workspace: Workspace, files: list[str], changed: list[str]) -> list[Check]:
    """Returns the checks of the Python files in `files`, and of the C++ files in `changed`."""
    cpp = [name for name in changed if name.endswith((".h", ".cc"))]
    python = [name for name in files if name.endswith(".py")]
    typed = [name for name in python if not TESTS.search(name)]
    cache = cache_folder()
    ruff = ["ruff", "check", "--config=tools/ruff.toml", f"--cache-dir={cache / 'ruff'}"]
    mypy = ["mypy", "--strict", "--follow-imports=silent", f"--cache-dir={cache / 'mypy'}"]
    mypy += ["--explicit-package-bases", "--allow-untyped-calls", "--python-version=3.15"]
    return [
        Check("clang-tidy", lambda: analyse(workspace, cpp, only_these=True), CLANG_TIDY),
        Check("ruff", lambda: run_python_tool(workspace, ruff, python)),
        Check("mypy", lambda: run_python_tool(workspace, mypy, typed)),
    ]


def run_python_tool(workspace: Workspace, command: list[str], files: list[str]) -> list[str]:
    """Runs one of PYTHON_TOOLS. Returns its output if it has findings."""
    if not files:
        return []
    words: install.Command = [python_with_tools(), "-m", *command, *files]
    status, output = capture(words, cwd=workspace.root, env={"MYPYPATH": MYPYPATH})
    return [output] if status != 0 else []


def python_with_tools() -> Path:
    """Installs PYTHON_TOOLS in a virtual environment, and returns its interpreter."""
    try:
        interpreter = install.virtual_environment(cache_folder() / "lint-tools", "ruff")
        install.run([interpreter, "-m", "pip", "install", *PYTHON_TOOLS], Path.cwd())
    except install.Unavailable as error:
        raise Failure(f"cannot install ruff and mypy: {error}") from error
    return interpreter
