"""Finds what a sandbox needs of the host besides /usr: Python, the compiler, CMake and libraries.

Each may be anywhere, behind links, a wrapper or a shim. The folder in which one is installed may be
a home folder, so the sandbox gets only parts of it.
"""

import functools
import os
import re
import shutil
import sys
import sysconfig
import tempfile
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from .. import prefixes, setup, toolchain
from ..process import capture

SYSTEM = (
    *("/usr", "/bin", "/sbin", "/lib", "/lib64", "/var/lib/dpkg"),
    *("/etc/localtime", "/sys/devices/system/cpu"),
    *("/etc/alternatives", "/etc/ld.so.cache", "/etc/hosts", "/etc/nsswitch.conf"),
)

# In the sandbox, this folder has a link to each tool, and is first in PATH.
PROGRAMS = Path("/tools")

# An installed compiler or library has its code in these folders.
CODE = ("bin", "include", "lib", "lib64", "libexec")

# The kernel gives up after this many links in a path.
LINKS_MAX = 40


@dataclass
class View:
    """The files and folders that a sandbox can read, the links to them, and its variables."""

    paths: set[Path] = field(default_factory=set)
    links: dict[Path, Path] = field(default_factory=dict)
    variables: dict[str, str] = field(default_factory=dict)

    def add(self, name: str | Path) -> None:
        """Adds a file or a folder, if it exists, with each link on the way to it."""
        if not os.path.exists(name):
            return
        place, rest = Path("/"), list(Path(name).absolute().parts[1:])
        for _ in range(LINKS_MAX):
            while rest and not (place / rest[0]).is_symlink():
                place = Path(os.path.normpath(place / rest.pop(0)))
            if not rest:
                self.paths.add(place)
                return
            link = place / rest.pop(0)
            self.links[link] = link.readlink()
            rest[:0] = self.links[link].parts

    def add_programs(self, files: Sequence[str | Path]) -> None:
        """Adds programs or modules, and the shared libraries that they load."""
        libraries = re.findall(r"(/.*) \(0x", capture(["ldd", *files])[1])
        for name in {*files, *libraries}:
            self.add(name)

    def add_command(self, name: str, file: str | Path) -> None:
        """Adds a program, and puts it into PATH."""
        self.add_programs([file])
        self.links[PROGRAMS / name] = Path(file).absolute()

    def flags(self) -> list[str]:
        """Returns the flags of bubblewrap."""
        mounts = [Path(name) for name in SYSTEM]
        for path in sorted(self.paths):
            if not is_below(path, mounts):
                mounts.append(path)
        links = {link: to for link, to in self.links.items() if not is_below(link, mounts)}
        above = {folder for path in (*mounts, *links) for folder in path.parents[:-1]}
        # By default, only root may enter the parents of a mount.
        words = [word for folder in sorted(above) for word in ("--dir", str(folder))]
        for path in mounts:
            words += ["--ro-bind-try", str(path), str(path)]
        for link, target in links.items():
            words += ["--symlink", str(target), str(link)]
        for name, value in self.variables.items():
            words += ["--setenv", name, value]
        return words


def is_below(path: Path, folders: Iterable[Path]) -> bool:
    """Returns whether a path is one of these folders, or inside of one."""
    return any(path.is_relative_to(folder) for folder in folders)


def flags(more: Sequence[Path] = ()) -> tuple[str, ...]:
    """Returns the flags of bubblewrap that show the system, the tools of a build, and `more`."""
    variables = (os.environ.get(name, "") for name in ("PATH", "CXX", "LD_LIBRARY_PATH"))
    return flags_for(tuple(more), *variables)


@functools.cache
def flags_for(more: tuple[Path, ...], *_variables: str) -> tuple[str, ...]:
    """Works like flags(). The search starts several programs, so it runs once for each setting."""
    view = View()
    for path in more:
        view.add(path)
    add_python(view)
    add_compiler(view)
    add_cmake(view)
    for name in ("ninja", "ccache", "mold", "ld.mold", "pkg-config", "ar", "ranlib", "readelf"):
        if found := shutil.which(name, path=prefixes.search_path()):
            view.add_command(name, found)
    folders = [PROGRAMS, *add_libraries(view), "/usr/local/bin", "/usr/bin"]
    view.variables["PATH"] = os.pathsep.join(map(str, folders))
    # The loader finds only those files in these folders that were added above.
    if loaded := [one for one in prefixes.folders_in("LD_LIBRARY_PATH") if os.path.isabs(one)]:
        view.variables["LD_LIBRARY_PATH"] = os.pathsep.join(loaded)
    return tuple(view.flags())


def python() -> Path:
    """Returns the running interpreter, without its virtual environment."""
    return Path(getattr(sys, "_base_executable", sys.executable)).resolve()


def add_python(view: View) -> None:
    """Adds the interpreter and its standard library."""
    view.add_command("python3", python())
    bases = {"installed_base": sys.base_prefix, "platbase": sys.base_exec_prefix}
    for name in ("stdlib", "platstdlib"):
        folder = Path(sysconfig.get_path(name, vars=bases))
        view.add(folder)
    view.add_programs(list(folder.glob("lib-dynload/*.so")))


def add_compiler(view: View) -> None:
    """Adds the compiler. If that is a wrapper, only its output tells where GCC is."""
    if not (command := toolchain.compiler()):
        return
    for name in ("c++", "g++"):
        view.add_command(name, command[0])
    said = capture([*command, "-v", "-E", "-xc++", os.devnull], env={"LC_ALL": "C"})[1]
    if target := re.search(r"(?m)^Target: (.+)", said):
        for driver in re.findall(r"(?m)^COLLECT_GCC=(/.+)", said):
            view.add_programs([driver])
        for proper in re.findall(r'(?m)^ "?(/.+?/cc1plus)\b', said):
            # This is PREFIX/libexec/gcc/TARGET/VERSION/cc1plus.
            view.add_programs([proper])
            for prefix in Path(proper).parents[4:5]:
                for folder in (*CODE, target[1]):
                    view.add(prefix / folder)


def add_cmake(view: View) -> None:
    """Adds CMake and its modules. Only CMake itself knows where they are."""
    if shutil.which(toolchain.cmake()) is None:
        return
    with tempfile.NamedTemporaryFile("w", prefix="tinykv-", suffix=".cmake") as script:
        script.write('message("program=${CMAKE_COMMAND}\\nmodules=${CMAKE_ROOT}")')
        script.flush()
        said = capture([toolchain.cmake(), "-P", script.name])[1]
    if found := re.search(r"program=(.+)\nmodules=(.+)", said):
        view.add_command("cmake", found[1])
        view.add(found[2])


def add_libraries(view: View) -> list[Path]:
    """Adds the libraries if they are not the system's. Returns the folders of their programs."""
    plugin = shutil.which("grpc_cpp_plugin", path=prefixes.search_path())
    if plugin is None or not setup.has_own_libraries():
        return []
    prefix = Path(plugin).parents[1]
    # The share of a home folder has private files.
    for folder in (*CODE, "share") if prefixes.is_managed(prefix) else CODE:
        view.add(prefix / folder)
    return [Path(plugin).parent]
