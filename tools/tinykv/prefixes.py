"""Keeps conda and Homebrew out of the build, unless the user has asked for them.

Both put their folder first in PATH, and often have their own compiler, protoc and Abseil. CMake
would mix those with the system's libraries. docs/book/setup.md says how a user asks for one.
"""

import os
import shutil
from collections.abc import Sequence
from pathlib import Path

# Activating an environment with conda's compilers sets these variables. It saves an earlier value
# of NAME in CONDA_BACKUP_NAME.
PROGRAMS = ("CC", "CXX")
FLAGS = ("CFLAGS", "CPPFLAGS", "CXXFLAGS", "LDFLAGS")
FOLDER_LISTS = (
    *("CMAKE_PREFIX_PATH", "PKG_CONFIG_PATH", "CPATH", "C_INCLUDE_PATH", "CPLUS_INCLUDE_PATH"),
    *("LIBRARY_PATH", "LD_LIBRARY_PATH"),
)


def unwanted() -> list[Path]:
    """Returns the installations of conda and Homebrew in PATH that the build must not use."""
    folders = [Path(one) for one in folders_in("PATH") if os.path.isabs(one)]
    # The folder condabin has only the command conda, and is in PATH even without an environment.
    prefixes = dict.fromkeys(folder.parent for folder in folders if folder.name == "bin")
    return [prefix for prefix in prefixes if is_managed(prefix) and not is_wanted(prefix)]


def is_managed(prefix: Path) -> bool:
    """Returns whether conda or Homebrew installs its packages in this folder."""
    return any(os.path.isdir(prefix / name) for name in ("conda-meta", "Cellar"))


def is_wanted(prefix: Path) -> bool:
    """Returns whether a folder was made for this course, or the user has named it."""
    # environment.yml may get any name and place. No general distribution has RapidCheck.
    if all(os.path.exists(prefix / name) for name in ("include/rapidcheck.h", "bin/protoc")):
        return True
    named = [Path(folder) for folder in folders_in("CMAKE_PREFIX_PATH")]
    # conda's compilers add the environment to this list, and also its system root.
    added = sum(one.is_relative_to(prefix) and "sysroot" in one.parts for one in named)
    return named.count(prefix) > added


def search_path() -> str:
    """Returns PATH for the build. An unwanted folder supplies only what the system lacks."""
    prefixes = unwanted()
    return os.pathsep.join(sorted(folders_in("PATH"), key=lambda one: is_in(one, prefixes)))


def clean_environment() -> None:
    """Removes the unwanted folders from the variables for compilers, in this process.

    PATH stays as it is, because the user may want other programs from there, such as Go.
    """
    prefixes = unwanted()
    for name in (*PROGRAMS, *FLAGS):
        if leads_into(name, os.environ.get(name, ""), prefixes):
            earlier = os.environ.get(f"CONDA_BACKUP_{name}", "")
            assign(name, "" if leads_into(name, earlier, prefixes) else earlier)
    for name in FOLDER_LISTS:
        kept = [folder for folder in folders_in(name) if not is_in(folder, prefixes)]
        if kept != folders_in(name):
            assign(name, os.pathsep.join(kept))


def leads_into(name: str, value: str, prefixes: Sequence[Path]) -> bool:
    """Returns whether a variable has flags for these folders, or a compiler that conda has set."""
    if name in FLAGS:
        return any(f"{prefix}/{one}" in value for prefix in prefixes for one in ("include", "lib"))
    return "-conda" in Path(value).name and is_in(shutil.which(value) or "", prefixes)


def is_in(path: str, prefixes: Sequence[Path]) -> bool:
    """Returns whether a path belongs to one of these installations."""
    # conda keeps its other environments, and so perhaps ours, below its first one.
    place = Path(path)
    owner = next((one for one in (place, *place.parents) if is_managed(one)), None)
    return owner in prefixes


def folders_in(name: str) -> list[str]:
    """Returns the entries of a variable such as PATH."""
    return os.environ.get(name, "").split(os.pathsep)


def assign(name: str, value: str) -> None:
    """Sets a variable, or removes it if the value is empty."""
    if value:
        os.environ[name] = value
    else:
        del os.environ[name]
