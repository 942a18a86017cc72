"""Checks the files that were added after the commit RELEASE: ./tinykv lint --new.

Python files get ruff, and all but tests get mypy. C++ files get clang-tidy, but only if their code
is not known as clean, because it is slow. Older files are exempt, also after a move.
"""

import hashlib
import io
import re
import subprocess
import tarfile
from collections.abc import Sequence
from functools import partial

from tinykv import build, cpp_text, install
from tinykv.console import Failure, Step
from tinykv.files import cache_folder, listed
from tinykv.git import git
from tinykv.process import capture
from tinykv.text import read_text
from tinykv.workspace import Workspace

from tests.clients import own_client

from . import clang_tidy
from .checks import Check, sources
from .imports import TESTS, module_of

# This does not move with later releases, so that a file that has passed the checks keeps them.
RELEASE = "30b629e"

# ./tinykv lint --new has passed at this commit. docs/internals/testing.md says when to move it.
CLEAN = "99b556ac"

# If this file differs from that of CLEAN in more than comments, any file may have a new finding.
SETTINGS = ".clang-tidy"

PYTHON_TOOLS = (
    *("ruff==0.17.9", "mypy==2.5.0"),
    # mypy needs the types of what our client for Python imports.
    *("types-grpcio==1.86.1.20261226", "types-protobuf==7.37.0.20261227", own_client.PYTEST),
)


def checks(workspace: Workspace, *, rereads: bool) -> list[Check]:
    """Returns the checks of the new files. With `rereads`, no C++ file is known as clean."""
    added = added_since(workspace, RELEASE)
    cpp = sorted(set(added) & set(sources(workspace)))
    python = [name for name in added if name.endswith(".py")]
    # mypy would call the files of tools/packaging/ packaging.*, so it gets the names of modules.
    modules = [module_of(name) for name in python if not TESTS.match(name)]
    modules = [f"--module={name.removesuffix('.__init__')}" for name in modules]
    ruff = ["ruff", "check", f"--cache-dir={cache_folder() / 'ruff'}"]
    mypy = ["mypy", f"--cache-dir={cache_folder() / 'mypy'}"]
    return [
        Check("ruff", lambda: run_python_tool(workspace, ruff, python)),
        Check("mypy", lambda: run_python_tool(workspace, mypy, modules)),
        Check("clang-tidy", lambda: analyse(workspace, cpp, rereads), clang_tidy.CLANG_TIDY),
    ]


def run_python_tool(workspace: Workspace, command: list[str], inputs: list[str]) -> list[str]:
    """Runs one of PYTHON_TOOLS. Returns its output if it has findings."""
    if not inputs:
        return []
    python = install.tools_from_pypi(workspace, "linters", PYTHON_TOOLS)
    status, output = capture([python, "-m", *command, *inputs], cwd=workspace.root)
    return [output] if status != 0 else []


def analyse(workspace: Workspace, names: Sequence[str], rereads: bool) -> list[str]:
    """Returns the findings of clang-tidy. Remembers the other files for all checkouts."""
    settings = read_text(workspace.root / SETTINGS, "replace")
    digests = {
        name: digest_of(read_text(workspace.root / name, "replace"), settings) for name in names
    }
    memory = cache_folder() / f"{clang_tidy.CLANG_TIDY}.txt"
    if not rereads:
        clean = digests_at(workspace, CLEAN)
        clean.update(memory.read_text(encoding="ascii").split() if memory.exists() else ())
        digests = {name: digest for name, digest in digests.items() if digest not in clean}
    if not digests:
        return []
    build.prepare_editor(workspace)  # clang-tidy needs the same files as an editor.
    with Step(f"clang-tidy on {len(digests)} files") as step:
        findings = clang_tidy.analyse(workspace, digests, step.progress)
    # An error of the compiler hides other findings, and may be in another file than its cause.
    if not any("[clang-diagnostic-error]" in finding for finding in findings):
        faulty = {finding.partition(":")[0] for finding in findings}
        memory.parent.mkdir(parents=True, exist_ok=True)
        with memory.open("a", encoding="ascii") as file:
            file.writelines(f"{digest}\n" for name, digest in digests.items() if name not in faulty)
    return findings


def digest_of(text: str, settings: str) -> str:
    """Returns a digest of C++ code and of SETTINGS. Includes, comments and spaces do not count."""

    def without_comment(match: re.Match[str]) -> str:
        return "" if match[0].startswith("/") and "NOLINT" not in match[0] else match[0]

    code = re.sub(r"(?m)^#include .*", "", cpp_text.LITERAL.sub(without_comment, text))
    words = [*re.sub(r"(?m)^ *#.*", "", settings).split(), *code.split()]
    return hashlib.sha256("".join(words).encode()).hexdigest()


def digests_at(workspace: Workspace, commit: str) -> set[str]:
    """Returns the digests of the C++ files of a commit, or none if it is lost, as by a rebase."""
    if git(workspace.root, "cat-file", "-e", f"{commit}^{{commit}}").returncode != 0:
        return set()
    archive = subprocess.check_output(["git", "archive", commit], cwd=workspace.root)
    with tarfile.open(fileobj=io.BytesIO(archive)) as tar:
        files = {one.name: tar.extractfile(one) for one in tar if one.isfile()}
        texts = {name: file.read().decode(errors="replace") for name, file in files.items() if file}
    code = [text for name, text in texts.items() if name.endswith((".h", ".cc"))]
    return {digest_of(text, texts[SETTINGS]) for text in code}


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
