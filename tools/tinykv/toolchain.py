"""Finds the compiler and CMake of a build, and checks their versions.

The packages of Debian and Ubuntu are too old, so both may be anywhere. tools/toolchain.sh installs
them.
"""

import os
import re
import shlex
import shutil
import subprocess
import sys
from pathlib import Path

from . import prefixes
from .console import MachineFault
from .process import capture, version_of

GCC = 16
CMAKE = (4, 4)
INSTALLER = Path(__file__).parents[1] / "toolchain.sh"


def compiler() -> list[str]:
    """Returns the command of the compiler that CMake chooses, or [] if there is none."""
    for name in (os.environ.get("CXX", "").strip(), "c++", "g++"):
        for words in ([name], name.split()):  # CXX may have a path with spaces, or flags.
            if name and (found := shutil.which(words[0], path=prefixes.search_path())):
                return [found, *words[1:]]
    return []


def cmake(name: str = "cmake") -> str:
    """Returns the path of cmake, or of another program that comes with it.

    That of conda or Homebrew counts if the system's is too old. The build ignores their libraries.
    """
    first = shutil.which(name, path=prefixes.search_path()) or name
    if not (others := [str(prefix / "bin" / name) for prefix in prefixes.unwanted()]):
        return first
    return next((one for one in (first, *others) if version_of(one, "--version") >= CMAKE), first)


def ensure() -> None:
    """Works like check(), but on a terminal it first offers to install what is missing."""
    if sys.stdin.isatty() and sys.stderr.isatty() and (fault_of_compiler() or fault_of_cmake()):
        if subprocess.call(["/bin/sh", INSTALLER, "--offer"]) == 0:
            os.environ["PATH"] = f"{Path.home()}/tinykv-toolchain/bin:{os.environ['PATH']}"
    check()


def check() -> None:
    """Raises a MachineFault if the compiler or CMake is missing or too old."""
    if faults := [fault for fault in (fault_of_compiler(), fault_of_cmake()) if fault]:
        raise MachineFault(
            f"the build needs g++ {GCC} and CMake {dotted(CMAKE)} or later, but "
            f"{', and '.join(faults)}. If you have newer ones, put them first in PATH; see "
            '"Compiler, CMake and Python" in docs/book/setup.md. To install them in your home '
            "folder, run",
            command=f"sh {shlex.quote(str(INSTALLER))}",
        )


def fault_of_compiler() -> str:
    """Returns what is wrong with the compiler, or "". CMake judges all others than g++."""
    if not (command := compiler()):
        return "there is no g++"
    # Without -nostdinc, this would need the headers of glibc, which may not be installed yet.
    macros = capture([*command, "-nostdinc", "-dM", "-E", "-xc++", os.devnull])[1]
    version = re.search(r"#define __GNUC__ (\d+)", macros)
    if version is None or "__clang__" in macros or int(version[1]) >= GCC:
        return ""
    ignored = [str(prefix) for prefix in prefixes.unwanted() if (prefix / "bin/g++").exists()]
    note = f" (the build does not use the g++ of {' or '.join(ignored)})" if ignored else ""
    return f"{command[0]} is g++ {version[1]}{note}"


def fault_of_cmake() -> str:
    """Returns what is wrong with CMake, or ""."""
    if shutil.which(program := cmake()) is None:
        return "there is no cmake"
    version = version_of(program, "--version")
    return f"{program} is CMake {dotted(version)}" if () < version < CMAKE else ""


def dotted(version: tuple[int, ...]) -> str:
    """Returns a version as text."""
    return ".".join(map(str, version))


def flags_for_clang() -> list[str]:
    """Returns flags of cmake that give clang the standard library of g++, not the system's."""
    gcc = shutil.which("g++", path=prefixes.search_path()) or "g++"
    folder, library = (
        Path(capture([gcc, f"-print-file-name={name}"])[1]).resolve().parent
        for name in ("libgcc.a", "libstdc++.so")
    )
    return [
        f"-DCMAKE_CXX_FLAGS_INIT={shlex.quote(f'--gcc-install-dir={folder}')}",
        f"-DCMAKE_BUILD_RPATH={library}",
    ]


def script_for_printers() -> str:
    """Returns a script that lets gdb show the contents of strings and containers.

    GCC comes with such printers, but gdb finds only those of the system's own GCC.
    """
    command = compiler() or ["c++"]
    # The compiler looks for this name in its folder PREFIX/lib/gcc/TARGET/VERSION.
    status, share = capture([*command, "-print-file-name=../../../../share"])
    found = sorted(Path(share).glob("gcc-*/python/libstdcxx")) if status == 0 else []
    if not found:
        return ""
    return (
        f"import sys\nsys.path.insert(0, {str(found[-1].parent.resolve())!r})\n"
        "from libstdcxx.v6 import register_libstdcxx_printers\n"
        "register_libstdcxx_printers(None)\n"
    )
