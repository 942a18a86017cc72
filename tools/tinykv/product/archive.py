"""Makes an archive of programs that runs without further packages, for ./tinykv package.

It has all shared libraries of the programs except those of glibc. So it runs on every Linux whose
glibc is at least as new as that of the machine that has made it.
"""

from __future__ import annotations

import platform
import re
import shutil
import tarfile
import tempfile
from collections.abc import Mapping
from pathlib import Path

from ..process import output_of

# A library of glibc works only with the system's own loader.
GLIBC = re.compile(r"(ld-linux[\w-]*|lib(c|m|dl|rt|pthread|resolv))\.so")

# The programs contain code of these packages, so the archive has their licenses, too.
STATIC = (
    "libabsl-dev",
    "libasio-dev",
    "libcli11-dev",
    "libgrpc-dev",
    "libprotobuf-dev",
    "nlohmann-json3-dev",
)


def make(programs: Mapping[str, Path], documents: list[Path], version: str, folder: Path) -> Path:
    """Writes the archive into `folder`, and returns its path. `programs` maps names to files."""
    name = f"tinykv-{version}-linux-{platform.machine()}"
    with tempfile.TemporaryDirectory(prefix="tinykv-archive-") as scratch:
        root = Path(scratch) / name
        for part in ("bin", "lib", "licenses"):
            (root / part).mkdir(parents=True)
        for document in documents:
            shutil.copy(document, root)
        for program, built in programs.items():
            copy = shutil.copy(built, root / "bin" / program)
            output_of(["strip", "--strip-debug", copy])
            # Unlike a RUNPATH, an RPATH also holds for the libraries that libraries need.
            output_of(["patchelf", "--force-rpath", "--set-rpath", "$ORIGIN/../lib", copy])
        libraries = {found for built in programs.values() for found in libraries_of(built)}
        for library in libraries:
            shutil.copy(library, root / "lib")
        for package in {*map(package_of, libraries), *STATIC}:
            shutil.copy(Path("/usr/share/doc", package, "copyright"), root / "licenses" / package)
        archive = folder / f"{name}.tar.gz"
        with tarfile.open(archive, "w:gz") as tar:
            tar.add(root, name, filter=without_owner)
    return archive


def libraries_of(program: Path) -> list[Path]:
    """Returns the shared libraries that a program loads, except those of glibc."""
    found = map(Path, re.findall(r"=> (/\S+)", output_of(["ldd", program])))
    return [path for path in found if not GLIBC.match(path.name)]


def package_of(library: Path) -> str:
    """Returns the Debian package of a library."""
    # Packages list a file under /lib or under /usr/lib, which are the same folder.
    pattern = f"*/{library.parent.name}/{library.resolve().name}"
    return output_of(["dpkg-query", "--search", pattern]).partition(":")[0]


def without_owner(member: tarfile.TarInfo) -> tarfile.TarInfo:
    """Returns a member of the archive without the account that has made it."""
    member.uid = member.gid = 0
    member.uname = member.gname = "root"
    return member
