"""Reads the files of a submission into memory, from folders and archives and within limits.

A student has chosen the names and the sizes. So nothing is unpacked to a disk here.
"""

import bz2
import gzip
import hashlib
import io
import lzma
import os
import re
import stat
import struct
import tarfile
import zipfile
import zlib
from collections.abc import Callable
from functools import partial
from pathlib import Path, PurePosixPath
from typing import IO, Any

from ..console import Failure
from ..files import SOURCES
from ..grade.report import printable

# Larger files become files of this size. The release's assemble.py refuses and names them.
FILE_BYTES_MAX = (1 << 20) + 1
FILES_MAX = 20_000
TREE_BYTES_MAX = 256 << 20
UNPACKED_BYTES_MAX = 4 << 30
ENTRIES_MAX = 200_000
INNER_BYTES_MAX = 64 << 20  # This limits an archive within an archive or a repository.
ARCHIVES_MAX = 20
DEPTH_MAX = 100

LFS_POINTER = b"version https://git-lfs.github.com/spec/"
ARCHIVE = re.compile(r"(?i)(\.tar)?\.(zip|tar|gz|tgz|bz2|tbz2?|xz|txz|zst|7z|rar)$")
COMPRESSIONS: dict[bytes, Callable[[IO[bytes]], Any]] = {
    b"\x1f\x8b": gzip.open,
    b"BZh": bz2.open,
    b"\xfd7zXZ": lzma.open,
}
DAMAGE = (zipfile.BadZipFile, tarfile.TarError, zlib.error, lzma.LZMAError, EOFError, OSError)

# These never count, and may be large. A student may give the name build to the outermost folder.
SKIPPED = re.compile(
    r"""(^|/)(\.cache|\.git|\.tinykv|\.?venv|__MACOSX|__pycache__|cmake-build-[^/]*)/
      | (^|/)(\._[^/]*|\.DS_Store|Thumbs\.db)$
      | /build/ | ^build/(release|debug|asan|tsan|nogrpc|lint|kit)/
      | ^build/(?!$|.*(/|HANDOUT|\.(h|hpp|cc|cpp|txt))$)""",
    re.VERBOSE,
)


class Refused(Failure):
    """A submission exceeds a limit or leaves its folder, so no part of it is used."""


class Files:
    """The files of one submission, by their relative paths. Errors of all methods: Failure."""

    def __init__(self) -> None:
        self.contents: dict[str, bytes] = {}
        self.notes: list[str] = []
        # The archives that are not opened yet. None stands for one that is too large.
        self.archives: dict[str, Path | bytes | None] = {}
        self._bytes = self._entries = self._unpacked = self._opened = 0

    def digest(self) -> str:
        """Returns a text that changes with the name and the content of each file."""
        digest = hashlib.sha256()
        for name, content in sorted(self.contents.items()):
            digest.update(os.fsencode(f"{name}\0{len(content)}\0") + content)
        return digest.hexdigest()

    def add(self, name: str, size: int, read: Callable[[int], bytes]) -> None:
        """Adds a file, unless it never counts. `read` returns that many of its bytes."""
        if SKIPPED.search(name):
            return
        if name.count("/") > DEPTH_MAX or "\0" in name:
            raise Refused(f"the name {name[:200]!r} is too long or invalid")
        if ARCHIVE.search(name):
            inner = self.archives[name] = read(size) if size <= INNER_BYTES_MAX else None
            self._bytes, self.contents[name] = self._bytes + len(inner or b""), b""
        else:
            self.contents[name] = read(size) if size < FILE_BYTES_MAX else bytes(FILE_BYTES_MAX)
            self._bytes += len(self.contents[name])
        content = self.contents[name] if name.endswith(SOURCES) else self.archives.get(name)
        if isinstance(content, bytes) and content.startswith(LFS_POINTER):
            self.notes.append(f"{printable(name)}: this is a pointer of Git LFS, and not the file")
        if len(self.contents) > FILES_MAX or self._bytes > TREE_BYTES_MAX:
            raise Refused(f"it has more than {FILES_MAX} files or {TREE_BYTES_MAX >> 20} MiB")

    def add_link(self, name: str) -> None:
        """Names a source that is a symbolic link or a device. Such a file is never read."""
        if name.endswith(SOURCES) and not SKIPPED.search(name):
            self.notes.append(f"{printable(name)}: ignored, since it is a link or no plain file")

    def add_path(self, path: Path, name: str = "") -> None:
        """Adds a folder or a file. Without a name, it is the whole submission."""
        if path.is_dir():
            for folder, folders, files in os.walk(path, onerror=refuse_unreadable):
                prefix = PurePosixPath(name, os.path.relpath(folder, path))
                folders[:] = sorted(n for n in folders if not SKIPPED.search(f"{prefix / n}/"))
                for one in sorted(files):
                    self._add_file(Path(folder, one), str(prefix / one))
        elif name or path.name.endswith(SOURCES):
            self._add_file(path.resolve(), name or path.name)
        else:
            self._unpack(path, "")

    def _add_file(self, file: Path, name: str) -> None:
        about = file.lstat()
        if not stat.S_ISREG(about.st_mode):
            self.add_link(name)
        elif ARCHIVE.search(name) and not SKIPPED.search(name):
            self.archives[name], self.contents[name] = file, b""
        else:
            self.add(name, about.st_size, lambda _: file.read_bytes())

    def open_archives(self) -> None:
        """Replaces each archive by a folder with its files. A note names each damaged one."""
        waiting, self.archives = self.archives, {}
        for name, archive in waiting.items():
            if archive is None:
                limit = f"{INNER_BYTES_MAX >> 20} MiB"
                raise Refused(f"the inner archive {printable(name)} has more than {limit}")
            del self.contents[name]
            before = set(self.contents)
            try:
                self._unpack(archive, f"{name}/")
            except Refused:
                raise
            except Failure as failure:
                self.contents = {one: self.contents[one] for one in before}
                self.notes.append(f"{printable(name)}: {failure}")

    def _unpack(self, archive: Path | bytes, prefix: str) -> None:
        """Adds the files of an archive. Its content decides its format, and not its name."""
        self._opened += 1
        if self._opened > ARCHIVES_MAX:
            raise Refused(f"it has more than {ARCHIVES_MAX} archives")
        with archive.open("rb") if isinstance(archive, Path) else io.BytesIO(archive) as file:
            head = file.read(262)
            file.seek(0)
            opens = [one for magic, one in COMPRESSIONS.items() if head.startswith(magic)]
            is_tar = bool(opens) or head.endswith(b"ustar")
            try:
                if is_tar:
                    self._unpack_tar(opens[0](file) if opens else file, prefix)
                elif head.startswith(b"PK") or zipfile.is_zipfile(file):
                    self._unpack_zip(file, prefix)
                else:
                    what = "is neither a zip nor a tar file" if head else "is empty"
                    raise Failure(f"the archive cannot be read: it {what}; use ./tinykv submit")
            except (*DAMAGE, RuntimeError, ValueError, OverflowError, struct.error) as error:
                why = "it has a password" if "password" in str(error) else printable(str(error))
                kind = "tar" if is_tar else "zip"
                raise Failure(f"the {kind} file cannot be read: {why[:200]}") from error

    def _unpack_zip(self, file: IO[bytes], prefix: str) -> None:
        def read(entry: zipfile.ZipInfo, size: int) -> bytes:
            with archive.open(entry) as opened:
                return opened.read(size)

        with zipfile.ZipFile(file) as archive:
            for entry in archive.infolist():
                name = prefix + relative(entry.filename)
                self._count(0 if SKIPPED.search(name) else entry.file_size)
                if stat.S_ISLNK(entry.external_attr >> 16):
                    self.add_link(name)
                elif not entry.filename.endswith(("/", "\\")):
                    self.add(name, entry.file_size, partial(read, entry))

    def _unpack_tar(self, file: IO[bytes], prefix: str) -> None:
        def read(entry: tarfile.TarInfo, size: int) -> bytes:
            opened = archive.extractfile(entry)
            return opened.read(size) if opened else b""

        bounded: Any = Bounded(file)
        with tarfile.open(fileobj=bounded, mode="r:") as archive:
            for entry in archive:
                name = prefix + relative(entry.name)
                self._count(entry.size)  # Even a skipped file must be decompressed.
                if entry.isfile():
                    self.add(name, entry.size, partial(read, entry))
                elif entry.islnk() and prefix + relative(entry.linkname) in self.contents:
                    content = self.contents[prefix + relative(entry.linkname)]
                    self.add(name, len(content), io.BytesIO(content).read)
                elif not entry.isdir():
                    self.add_link(name)
        file.read(1 << 20)  # The decompressor compares its checksum at the end.

    def _count(self, size: int) -> None:
        self._entries, self._unpacked = self._entries + 1, self._unpacked + max(size, 0)
        if self._entries > ENTRIES_MAX or self._unpacked > UNPACKED_BYTES_MAX:
            limit = f"{ENTRIES_MAX} files or {UNPACKED_BYTES_MAX >> 30} GiB"
            raise Refused(f"the archive unpacks to more than {limit}; use ./tinykv submit")


class Bounded:
    """A stream that refuses long reads. The module tarfile reads a header of any size at once."""

    def __init__(self, stream: IO[bytes]) -> None:
        self.seek, self.tell, self._stream = stream.seek, stream.tell, stream

    def read(self, size: int) -> bytes:
        """Returns the next bytes."""
        if not 0 <= size <= INNER_BYTES_MAX:
            raise Refused(f"a header of the tar file has more than {INNER_BYTES_MAX >> 20} MiB")
        return self._stream.read(size)


def relative(name: str) -> str:
    """Returns the plain path of an entry. Errors: Refused if it leaves its folder."""
    path = PurePosixPath(name.replace("\\", "/"))  # Some programs on Windows write backslashes.
    is_outside = path.is_absolute() or ".." in path.parts or re.match(r"[A-Za-z]:/", str(path))
    if is_outside and str(path) != "/":  # Dropbox adds an entry for the root.
        raise Refused(f"the name {name[:200]!r} leads out of the submission")
    return str(path)


def refuse_unreadable(error: OSError) -> None:
    """Reports a folder that cannot be listed, so that its files do not just seem to be missing."""
    raise Failure(f"{printable(str(error.filename))}: {error.strerror}")
