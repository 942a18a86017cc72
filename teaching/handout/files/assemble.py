#!/usr/bin/env python3
"""Creates the tree that is graded: the trusted release with a student's solutions.

    python3 -I RELEASE/graders/classroom/assemble.py STUDENT GRADED

Run it from the release, never from the student's tree. From STUDENT, it copies only the contents
of the files that RELEASE/graders/handout-files.txt lists, and the C++ files in the release's
folders named own. It refuses symbolic links, pipes and files that are too large. For these, it
keeps the release's own file, whose holes are open. GRADED must not exist yet.

The program prints names that a student chose only if they are plain, because a runner may execute
lines of its log as commands.
"""
from __future__ import annotations

import os
import re
import shutil
import stat
import sys
from pathlib import Path, PurePosixPath

LIST = "graders/handout-files.txt"
BYTES_MAX = 1 << 20
OWN_FILES_MAX = 100
PLAIN = re.compile(r"\w[\w.-]*", re.ASCII)

# A workflow names the commit before its own, so these lines differ from those of the release.
PIN = re.compile(rb"^  RELEASE_(?:REPOSITORY|COMMIT): .*", re.MULTILINE)

# These folders at the root of a release are not part of it, and are neither copied nor compared.
IGNORED = {".cache", ".git", ".github", ".tinykv", "__pycache__", "build"}
SOURCES = (".h", ".hpp", ".cc", ".cpp")


class Refused(Exception):
    """Explains why a student's file is not used."""


def main(words: list[str]) -> int:
    """Runs the program and returns its exit status."""
    if len(words) != 2:
        sys.exit("usage: python3 -I RELEASE/graders/classroom/assemble.py STUDENT GRADED")
    student, graded = map(Path, words)
    release = Path(__file__).resolve().parents[2]
    if not student.is_dir():
        sys.exit(f"assemble: no folder {student}")
    if os.path.lexists(graded):
        sys.exit(f"assemble: {graded} is there already")
    if graded.resolve().is_relative_to(release):
        sys.exit("assemble: the graded tree must be outside of the release")
    editable = editable_files(release)
    copy_release(release, graded)
    for name in editable:
        try:
            (graded / name).write_bytes(read(student, name))
            print(f"assemble: {name}: the student's")
        except Refused as why:
            print(f"assemble: {name}: the release's, since the student's {why}")
    copy_added_files(release, student, graded)
    for name in changed_in_vain(release, student, editable):
        print(f"assemble: {name}: the release's; the student's differs and does not count")
    return 0


def copy_added_files(release: Path, student: Path, graded: Path) -> None:
    """Copies the student's own C++ files, and names those that are ignored."""
    copied = 0
    has_own_folders = any(release.glob("*/*/own")) or any(release.glob("*/*/*/own"))
    for name in added_files(release, student):
        path = PurePosixPath(name)
        is_plain = all(PLAIN.fullmatch(part) for part in path.parts)
        try:
            if not is_plain:
                name = re.sub(r"[^\w./-]", "?", name, flags=re.ASCII)
                raise Refused("has other characters in its name than letters, digits and _.-")
            if path.suffix not in SOURCES:
                raise Refused("is no C++ file")
            if path.parent.name != "own" or not (release / path.parent).is_dir():
                more = "" if has_own_folders else "; this level takes only the hand-out's files"
                raise Refused(f"is not in a folder own/ of the release{more}")
            if copied == OWN_FILES_MAX:
                raise Refused(f"comes after {OWN_FILES_MAX} others")
            (graded / name).write_bytes(read(student, name))
            copied += 1
            print(f"assemble: {name}: the student's")
        except Refused as why:
            print(f"assemble: {name}: ignored, since this added file {why}")


def added_files(release: Path, student: Path) -> list[str]:
    """Returns the files of the student that the release lacks."""
    added = []
    for folder, folders, names in os.walk(student):
        folders[:] = sorted(set(folders) - IGNORED)
        for name in sorted(names):
            path = (Path(folder) / name).relative_to(student)
            if not os.path.lexists(release / path) and name != ".git":
                added.append(path.as_posix())
    return added


def editable_files(release: Path) -> list[str]:
    """Returns the names on the release's list. Exits if one is not a file of the release."""
    names = (release / LIST).read_text(encoding="utf-8").split("\n")
    names = [name for name in names if name]
    for name in names:
        path = PurePosixPath(name)
        if path.is_absolute() or ".." in path.parts or not (release / name).is_file():
            sys.exit(f"assemble: {LIST} names {name}, which is not a file of the release")
    if not names:
        sys.exit(f"assemble: {LIST} names no files")
    return names


def copy_release(release: Path, graded: Path) -> None:
    """Copies the release without its history and build results."""
    shutil.copytree(
        release,
        graded,
        symlinks=True,
        ignore=lambda folder, _: IGNORED if Path(folder) == release else {"__pycache__"},
    )


def changed_in_vain(release: Path, student: Path, editable: list[str]) -> list[str]:
    """Returns the files that the student has changed although they are not on the list."""
    changed = []
    for folder, folders, names in os.walk(release):
        folders[:] = sorted(set(folders) - IGNORED)
        for name in sorted(names):
            path = (Path(folder) / name).relative_to(release).as_posix()
            if path not in editable and not same(release / path, student, path):
                changed.append(path)
    return changed


def same(trusted: Path, student: Path, name: str) -> bool:
    """Returns whether the student has left a file as it is, or has not handed it in."""
    try:
        contents = (read(student, name), as_saved_on_linux(trusted.read_bytes()))
        return PIN.sub(b"", contents[0]) == PIN.sub(b"", contents[1])
    except Refused:
        return not os.path.lexists(student / name)


def as_saved_on_linux(content: bytes) -> bytes:
    """Returns a text without the byte order mark of UTF-8, and with plain line ends."""
    return content.removeprefix(b"\xef\xbb\xbf").replace(b"\r\n", b"\n")


def read(root: Path, name: str) -> bytes:
    """Returns the content of a regular file below `root`. Refuses links, even among its folders."""
    *folders, last = PurePosixPath(name).parts
    opened: list[int] = []

    def step(part: str | Path, flags: int) -> int:
        at = opened[-1] if opened else None
        opened.append(os.open(part, flags | os.O_RDONLY | os.O_CLOEXEC, dir_fd=at))
        return opened[-1]

    try:
        step(root, os.O_DIRECTORY)
        for folder in folders:
            step(folder, os.O_DIRECTORY | os.O_NOFOLLOW)
        file = step(last, os.O_NOFOLLOW | os.O_NONBLOCK)
        if not stat.S_ISREG(os.fstat(file).st_mode):
            raise Refused("is no plain file")
        return as_saved_on_linux(read_all(file))
    except FileNotFoundError:
        raise Refused("is missing") from None
    except OSError:
        raise Refused("cannot be read or is a symbolic link") from None
    finally:
        for descriptor in reversed(opened):
            os.close(descriptor)


def read_all(file: int) -> bytes:
    """Returns the content of an open file. Refuses files that are too large."""
    content = b""
    while piece := os.read(file, BYTES_MAX):
        content += piece
        if len(content) > BYTES_MAX:
            raise Refused(f"has more than {BYTES_MAX} bytes")
    return content


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
