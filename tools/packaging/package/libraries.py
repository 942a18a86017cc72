"""Finds the shared libraries that the packages and the archive must bring, and their licenses."""

import re
import shutil
from collections.abc import Iterable
from pathlib import Path

from tinykv.console import Failure
from tinykv.process import capture, output_of

# A library of glibc works only with the system's own loader.
GLIBC = re.compile(r"(ld-linux[\w-]*|lib(c|m|dl|rt|pthread|resolv|util))\.so")

# ldd prints the name of a library, and then its path or "not found".
NEEDED = re.compile(r"^\s*(\S+) => (.*?)(?: \(0x\w+\))?$", re.MULTILINE)


def loaded_by(program: Path) -> list[Path]:
    """Returns the shared libraries that a program loads, except glibc's. Errors: Failure."""
    places = dict(NEEDED.findall(output_of(["ldd", program])))
    if missing := [name for name, place in places.items() if not place.startswith("/")]:
        raise Failure(f"{program} needs {', '.join(missing)}, which this system lacks")
    found = map(Path, places.values())
    return [path for path in found if not GLIBC.match(path.name)]


def owner_of(pattern: str) -> str:
    """Returns the Debian package that has a file with this pattern, or ""."""
    status, output = capture(["dpkg-query", "--search", pattern])
    return output.partition(":")[0] if status == 0 else ""


def package_of(file: Path) -> str:
    """Returns the Debian package of a library or a program, or "" if it is from another place."""
    # Packages list a file under /lib or under /usr/lib, which are the same folder.
    path = str(file.resolve())
    return owner_of(path) or owner_of(path.removeprefix("/usr"))


def add_license(file: Path, folder: Path) -> None:
    """Copies the license of a library or a program into `folder`. Errors: Failure.

    For a library from another place, such as that of a newer GCC, it is that of Debian's version.
    """
    package = package_of(file) or owner_of(f"*/lib/*-linux-gnu/{file.name}")
    if not package:
        raise Failure(f"the license of {file} is unknown; install Debian's package of it, too")
    folder.mkdir(parents=True, exist_ok=True)
    shutil.copy(Path("/usr/share/doc", package, "copyright"), folder / package)


def copy(files: Iterable[Path], folder: Path) -> None:
    """Copies libraries into `folder`. Those that are not Debian's lose their debug information."""
    folder.mkdir(parents=True, exist_ok=True)
    for file in files:
        shutil.copyfile(file, folder / file.name)
        if not package_of(file):
            output_of(["strip", "--strip-unneeded", folder / file.name])
            point_to(folder / file.name, "$ORIGIN")


def point_to(program: Path, folder: str) -> None:
    """Lets a program look for its libraries in `folder` first, and no longer in the compiler's."""
    # Unlike a RUNPATH, an RPATH also holds for the libraries of its libraries.
    output_of(["patchelf", "--force-rpath", "--set-rpath", folder, program])
