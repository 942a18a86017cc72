"""Lists the files of the project, and writes files."""

from __future__ import annotations

import contextlib
import fnmatch
import os
import stat
from collections.abc import Iterator, Sequence
from pathlib import Path

from .console import Failure
from .git import git
from .workspace import EDITABLE, Workspace, shown

# Without git, these folders are left out. Git would ignore them too.
IGNORED = {".git", ".pytest_cache", ".tinykv", "build", "__pycache__"}

# With this umask, new files and folders are closed to other accounts.
PRIVATE = 0o077

# The official grading takes C++ files with these suffixes.
SOURCES = (".h", ".hpp", ".cc", ".cpp")


def listed(workspace: Workspace, suffixes: Sequence[str] = ()) -> list[str]:
    """Returns the sorted paths of the files with one of these suffixes, by default all files.

    The paths are relative to the root. These are the files that git tracks, and new ones that it
    does not ignore. If the root is not a repository, all files below it are listed, even if it is a
    folder of another repository.
    """
    is_repository = (workspace.root / ".git").exists()
    names = asked_of_git(workspace) if is_repository else walked(workspace.root)
    return [name for name in sorted(names) if name.endswith(tuple(suffixes) or "")]


def editable_names(workspace: Workspace) -> list[str]:
    """Returns the files that a hand-out has given to the student. Other trees have none."""
    file = workspace.root / EDITABLE
    return file.read_text("utf-8", "replace").split() if file.is_file() else []


def files_of_student(workspace: Workspace) -> list[str]:
    """Returns the C++ files that a student may edit or has added. The reference has none."""
    root = workspace.root
    names = set(editable_names(workspace))
    for folder in {(root / name).parent / "own" for name in names}:
        names |= {str(file.relative_to(root)) for file in folder.rglob("*")}
    return sorted(name for name in names if name.endswith((".h", ".cc")))


def present(path: Path) -> bool:
    """Returns whether something has this name. Errors: OSError if the disk cannot tell.

    Path.exists(), is_file() and glob() take every error for a missing file. So use this function
    or matching() wherever "missing" leads to deleting or overwriting something.
    """
    try:
        path.lstat()
    except (FileNotFoundError, NotADirectoryError):
        return False
    return True


def matching(folder: Path, pattern: str) -> list[Path]:
    """Returns the entries that match a pattern, or none without the folder. Errors: OSError."""
    names = os.listdir(folder) if present(folder) else []
    return [folder / name for name in sorted(fnmatch.filter(names, pattern))]


def cache_folder() -> Path:
    """Returns the folder for results that all checkouts of this user share."""
    return Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "tinykv"


def write_atomically(path: Path, text: str) -> None:
    """Replaces a file. If the program is killed, either the old or the new text remains."""
    if path.is_symlink() or (path.exists() and not path.is_file()):
        path.write_text(text, encoding="utf-8")  # Never replace a device, such as /dev/stdout.
        return
    draft = path.with_name(f"{path.name}.new")
    draft.write_text(text, encoding="utf-8")
    os.replace(draft, path)


@contextlib.contextmanager
def with_umask(mask: int) -> Iterator[None]:
    """Sets the umask of all threads and of new programs within a block."""
    before = os.umask(mask)
    try:
        yield
    finally:
        os.umask(before)


def make_private_folder(folder: Path) -> None:
    """Creates a folder if necessary, and closes it to other accounts. Errors: Failure."""
    folder.mkdir(0o700, parents=True, exist_ok=True)
    if folder.stat().st_mode & stat.S_ISVTX:  # /tmp is such a folder.
        raise Failure(f"{shown(folder)} is a folder for all accounts; name a new one inside of it")
    folder.chmod(0o700)


def asked_of_git(workspace: Workspace) -> set[str]:
    """Returns the files that git tracks or would track and that exist."""
    answer = git(workspace.root, "ls-files", "-z", "--cached", "--others", "--exclude-standard")
    if answer.returncode != 0:
        raise Failure(f"git cannot list the files: {answer.stderr.strip()}")
    names = set(answer.stdout.split("\0")) - {""}
    return {name for name in names if os.path.lexists(workspace.root / name)}


def walked(root: Path) -> set[str]:
    """Returns all files below a folder, except those in IGNORED."""
    found = set()
    for folder, folders, names in os.walk(root):
        folders[:] = [name for name in folders if name not in IGNORED]
        found.update(str((Path(folder) / name).relative_to(root)) for name in names)
    return found
