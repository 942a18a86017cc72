"""Finds the submissions of a class, and gets the files of each from a folder, a zip file or git."""

from __future__ import annotations

import os
import signal
import subprocess
import unicodedata
import zipfile
import zlib
from dataclasses import dataclass, replace
from datetime import datetime
from pathlib import Path, PurePosixPath

from ..console import Failure
from ..files import walked
from ..git import git
from ..grade.report import printable
from ..workspace import Workspace, shown
from . import roster
from .roster import Student

# Larger files become files of this size. The release's assemble.py refuses and names them.
FILE_BYTES_MAX = (1 << 20) + 1
FILES_MAX = 20_000
TREE_BYTES_MAX = 256 << 20
CLONE_BYTES_MAX = 1 << 30
CLONE_SECONDS_MAX = 300

# These folders never count, and may be large.
SKIPPED = {".cache", ".git", ".tinykv", "__MACOSX", "__pycache__", "build"}


@dataclass(frozen=True)
class Fetched:
    """The files of a submission. `version` is the commit, if there is one."""

    folder: Path
    version: str = ""
    notes: tuple[str, ...] = ()


def students_of(source: Path) -> tuple[list[Student], list[str]]:
    """Returns the students of a folder or a roster, and the names in the folder that are none."""
    if not source.is_dir():
        students = roster.read(source)
        local = {one: source.resolve().parent / one.source for one in students if one.source}
        local = {one: path for one, path in local.items() if os.path.exists(path)}
        return [replace(one, source=str(local.get(one, one.source))) for one in students], []
    if Workspace(source).is_handout:
        raise Failure(f"{shown(source)} is one tree; name the folder that has all submissions")
    students, others = [], []
    for path in sorted(source.resolve().iterdir()):
        is_zip = path.suffix.lower() == ".zip" and path.is_file()
        name = os.fsencode(path.stem if is_zip else path.name).decode(errors="replace")
        name = unicodedata.normalize("NFC", name)
        if name.startswith(".") or name in SKIPPED or not (is_zip or path.is_dir()):
            others.append(path.name)
        elif any(one.id == name for one in students):
            raise Failure(f"{shown(source)} has two submissions of {name!r}; remove one")
        else:
            students.append(Student(name, name, str(path)))
    if not students:
        raise Failure(f"{shown(source)} has neither folders nor zip files")
    return students, others


def fetch(source: str, deadline: datetime | None, scratch: Path) -> Fetched:
    """Gets the files of a submission, if necessary into `scratch`. Errors: Failure."""
    if not source:
        raise Failure("the roster names no repository")
    path = Path(source)
    is_bare = os.path.isfile(path / "HEAD") and os.path.isdir(path / "objects")
    if not os.path.exists(path) or is_bare:
        return cloned(source, deadline, scratch)
    checkouts = [one.parent for one in (*path.glob(".git"), *path.glob("*/.git"))]
    if checkouts and deadline:
        fetched = cloned(str(checkouts[0]), deadline, scratch)
        return replace(fetched, notes=(*fetched.notes, *differences(fetched.folder, checkouts[0])))
    notes = ("the deadline was not checked, because this is no repository",) if deadline else ()
    return Fetched(path if path.is_dir() else unpacked(path, scratch / "files"), notes=notes)


def differences(committed: Path, checkout: Path) -> list[str]:
    """Names the sources of a checkout that differ from the commit that counts."""

    def content(file: Path) -> bytes | None:
        if not file.is_file() or file.is_symlink():
            return None
        with file.open("rb") as opened:
            return opened.read(FILE_BYTES_MAX).replace(b"\r\n", b"\n")

    names = [name for name in sorted(walked(checkout)) if name.endswith((".h", ".cc"))]
    changed = [name for name in names if content(checkout / name) != content(committed / name)]
    return [
        f"{printable(name)}: the folder has another version than the commit" for name in changed
    ]


class Writer:
    """Writes files with names that a student has chosen, within limits."""

    def __init__(self, root: Path) -> None:
        self._root, self._files, self._bytes = root, 0, 0
        root.mkdir()

    @staticmethod
    def wants(name: str) -> bool:
        """Returns whether a file may count."""
        return SKIPPED.isdisjoint(PurePosixPath(name).parts)

    def write(self, name: str, content: bytes) -> None:
        """Writes a file. Errors: Failure."""
        path = PurePosixPath(name)
        if path.is_absolute() or ".." in path.parts:
            raise Failure(f"the name {name!r} leads out of the submission")
        self._files, self._bytes = self._files + 1, self._bytes + len(content)
        if self._files > FILES_MAX or self._bytes > TREE_BYTES_MAX:
            raise Failure(f"it has more than {FILES_MAX} files or {TREE_BYTES_MAX >> 20} MiB")
        (self._root / path).parent.mkdir(parents=True, exist_ok=True)
        (self._root / path).write_bytes(content)


def unpacked(file: Path, folder: Path) -> Path:
    """Unpacks a zip file. A symbolic link becomes a file with its target. Errors: Failure."""
    writer = Writer(folder)
    try:
        with zipfile.ZipFile(file) as archive:
            for entry in archive.infolist():
                name = entry.filename.replace("\\", "/")  # Some programs on Windows write these.
                if not name.endswith("/") and writer.wants(name):
                    with archive.open(entry) as opened:
                        writer.write(name, opened.read(FILE_BYTES_MAX))
    except (zipfile.BadZipFile, zlib.error, EOFError, RuntimeError, ValueError) as error:
        raise Failure(f"the zip file cannot be read: {error}") from error
    return folder


def cloned(source: str, deadline: datetime | None, scratch: Path) -> Fetched:
    """Gets the last commit of the default branch before the deadline. Errors: Failure."""
    clone = scratch / "clone"
    download(source, clone)
    before = [f"--before={int(deadline.timestamp())} +0000"] if deadline else []
    commit = git(clone, "rev-list", "-1", "--first-parent", *before, "HEAD").stdout.strip()
    if not commit:
        raise Failure(f"its default branch has no commit{' before the deadline' if before else ''}")
    late = int(git(clone, "rev-list", "--count", f"{commit}..HEAD").stdout)
    writer = Writer(scratch / "files")
    # A checkout would obey the student's attributes, and write files of any size.
    reading = ["git", "-C", str(clone), "cat-file", "--batch"]
    with subprocess.Popen(reading, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as reader:
        assert reader.stdin and reader.stdout
        for line in filter(
            None, git(clone, "ls-tree", "-r", "-l", "-z", commit).stdout.split("\0")
        ):
            about, name = line.split("\t", 1)
            _, kind, blob, size = about.split()
            if kind != "blob" or not writer.wants(name):
                continue
            if int(size) >= FILE_BYTES_MAX:
                writer.write(name, bytes(FILE_BYTES_MAX))
                continue
            reader.stdin.write(f"{blob}\n".encode())
            reader.stdin.flush()
            reader.stdout.readline()
            writer.write(name, reader.stdout.read(int(size) + 1)[:-1])
    notes = [f"commits after the deadline, which do not count: {late}"] if late else []
    for branch in git(
        clone, "branch", "--no-merged=HEAD", "--format=%(refname:short)"
    ).stdout.split():
        notes.append(f"the branch {printable(branch)} is not merged, and does not count")
    return Fetched(scratch / "files", commit, tuple(notes))


def download(source: str, clone: Path) -> None:
    """Clones a repository without asking questions. Errors: Failure."""
    words = ["prlimit", f"--fsize={CLONE_BYTES_MAX}", "git", "clone", "--quiet", "--bare"]
    words += ["--no-local", "--no-tags", "--", source, str(clone)]
    variables = {"GIT_TERMINAL_PROMPT": "0", "GIT_ALLOW_PROTOCOL": "file:git:http:https:ssh"}
    with subprocess.Popen(
        words,
        env={**os.environ, **variables},
        stdin=subprocess.DEVNULL,
        stderr=subprocess.PIPE,
        start_new_session=True,  # Without a terminal, ssh cannot ask for a password.
    ) as child:
        try:
            said = child.communicate(timeout=CLONE_SECONDS_MAX)[1].decode(errors="replace")
        except subprocess.TimeoutExpired:
            os.killpg(child.pid, signal.SIGKILL)
            raise Failure(f"git clone took more than {CLONE_SECONDS_MAX} s") from None
    if child.returncode != 0:
        raise Failure(f"git clone has failed: {' '.join(said.split())[:300]}")
