"""Tells whether the code or the machine has made a build fail.

Exit statuses cannot tell: g++ ends with 1 after an error in the code, but also if the kernel has
killed a part of it, or if the disk is full. So this module measures the machine, and looks at
which files a failed step has used and pointed to. It does not interpret the words of a message.
"""

import os
import re
import shlex
import shutil
import tempfile
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from . import ignored, machine, prefixes
from .console import Failure, MachineFault
from .files import editable_names, files_of_student
from .git import advice_for_missing
from .gtest_report import shortened
from .machine import MIB
from .process import capture
from .workspace import Workspace, shown

# A failed step deletes its output, so a full disk may have that much space again. An object or a
# program has less than the first size, and a precompiled header less than the second.
OBJECT_BYTES_MAX = 64 * MIB
OUTPUT_BYTES_MAX = 512 * MIB

FAILED = re.compile(r"FAILED: (?:\[code=\d+\] )?(?P<output>\S+)")

# Compilers begin a diagnostic with its place and its level. The assembler writes "Error", and
# does not count: it also complains about the unfinished output of a killed compiler.
ERROR_AT = re.compile(
    r"(?P<file>\S[^:]*):(?P<line>\d+):(?:\d+:)? (?P<level>(?:\w+ ){0,2}error|sorry)\b"
)
COLOUR = re.compile(r"\x1b\[[\d;]*[mK]")
OBJECT = re.compile(r"\.o\b")

# Objects and their archives begin like this.
MAGIC = (b"\x7fELF", b"!<")

# If a build fails, show only the first lines of its output, because the first error matters most.
DETAILS_LINES_MAX = 150


class CompileError(Failure):
    """The user's code does not compile or link. `details` have the output of the compiler."""


@dataclass(frozen=True)
class FailedStep:
    """A step of ninja. Its paths begin at the root, except for that of its `output`."""

    output: str
    command: str
    lines: Sequence[str]


def of_build(workspace: Workspace, folder: Path, said: Sequence[str], oom_kills: int) -> Failure:
    """Returns the failure of a build that has printed `said`, or raises a MachineFault.

    `oom_kills` counts the processes that the kernel has killed for lack of memory meanwhile.
    """
    begins = [at for at, line in enumerate(said) if FAILED.match(line)]
    # The warnings of earlier steps could fill all lines that are shown.
    details = shortened("\n".join(said[begins[0] if begins else 0 :]), DETAILS_LINES_MAX)
    steps = [step_of(said[at:end]) for at, end in zip(begins, [*begins[1:], None], strict=False)]
    machine.check_space(folder, OBJECT_BYTES_MAX)
    machine.check_rights(folder)
    if any(is_error_of_code(workspace, folder, step) for step in steps):
        message = f"the {folder.name} build in {shown(folder)} failed; see above"
        return CompileError(message, details)
    check_machine(workspace, folder, details)
    again = f"rm -rf {shlex.quote(str(folder))}"
    if any(step.output == "build.ninja" for step in steps):
        # The user has changed a CMake file, or the machine has changed.
        message = "cmake could not configure again; see above. To begin anew, run"
        return Failure(f"{message}:\n  {again}", details)
    if oom_kills or any(is_without_place(step) for step in steps):
        cause = "has run out of memory" if oom_kills else "has probably run out of memory"
        return MachineFault(
            f"the compiler has ended without finding an error in your code; this machine {cause}. "
            "Close other programs, and repeat your command. To compile one file at a time, "
            "first run",
            details,
            command="export TINYKV_JOBS=1",
        )
    return MachineFault(
        "the build has failed, but not because of your code; see above. Perhaps a tool or a "
        "library is missing or has changed, or a file of the build is damaged. To begin anew, run",
        details,
        command=f"{again} && {shlex.quote(str(workspace.root / 'tinykv'))} setup",
    )


def step_of(lines: Sequence[str]) -> FailedStep:
    """Parses what ninja prints of a failed step: its output file, its command, and its messages."""
    first = FAILED.match(lines[0])
    assert first
    plain = [COLOUR.sub("", line) for line in lines[2:]]
    return FailedStep(first["output"], "".join(lines[1:2]), plain)


def is_without_place(step: FailedStep) -> bool:
    """Returns whether a compiler has failed without pointing to any line of code."""
    return step.output.endswith((".o", ".gch")) and not any(map(ERROR_AT.match, step.lines))


def is_error_of_code(workspace: Workspace, folder: Path, step: FailedStep) -> bool:
    """Returns whether a step has failed because of what the user has written."""
    error = next(filter(None, map(ERROR_AT.match, step.lines)), None)
    if error and error["file"] in files_of_student(workspace):
        return True
    if step.output.startswith("bin/") or step.output.endswith(".so"):
        # A linker names the object that has a wrong symbol.
        return any(map(OBJECT.search, step.lines)) and not has_damaged_object(folder, step)
    if step.output.endswith((".pb.h", ".pb.cc")):
        return any(re.match(r"\S+\.proto:\d+:\d+: ", line) for line in step.lines)
    if error is None or not step.output.endswith((".o", ".gch")):
        return False
    if not (given := ignored.given_digests(workspace)):
        return True  # In a checkout, the user may have written any file.
    if lacks_library(workspace, error, given):
        return False
    source = step.command.rpartition(" -c ")[2].strip("'\" ")
    if not (workspace.root / source).is_file():
        return True
    used = {source, *ignored.users_of(workspace, [source], ())}
    if any(name not in given and not name.startswith("build/") for name in used):
        return True
    changed = [one for one in ignored.files_of(workspace) if not one.is_added]
    return bool(changed or missing_files(workspace))


def lacks_library(workspace: Workspace, error: re.Match[str], given: dict[str, str]) -> bool:
    """Returns whether the compiler has stopped where a given file includes a library's header."""
    file = workspace.root / error["file"]
    if error["level"] != "fatal error" or error["file"] not in given or not file.is_file():
        return False
    content = file.read_bytes()
    line = content.decode(errors="replace").split("\n")[int(error["line"]) - 1 :][:1]
    header = ignored.INCLUDE.match("".join(line))
    if header is None or ignored.digest_of(content) != given[error["file"]]:
        return False
    return not (workspace.root / header[1].partition("/")[0]).exists()


def has_damaged_object(folder: Path, step: FailedStep) -> bool:
    """Returns whether an input of the linker is no object, as after a crash of the machine."""
    for word in step.command.split():
        if word.endswith((".o", ".a")) and (folder / word).is_file():
            with (folder / word).open("rb") as file:
                if not file.read(4).startswith(MAGIC):
                    return True
    return False


def check_machine(workspace: Workspace, folder: Path, details: str) -> None:
    """Raises a failure if a file, a folder or the space that a build needs is missing."""
    machine.check_space(folder, OUTPUT_BYTES_MAX)
    machine.check_rights(folder)
    machine.check_space(Path(tempfile.gettempdir()), MIB)
    if missing := missing_files(workspace):
        raise Failure(advice_for_missing(workspace.root, missing[0]), details)
    for name in [*ignored.given_digests(workspace), *editable_names(workspace)]:
        if not os.access(workspace.root / name, os.R_OK):
            raise machine.without_rights(workspace.root / name, workspace.root)
    try:
        for cache in folders_of_ccache():
            machine.check_space(cache, OBJECT_BYTES_MAX)
            machine.check_rights(cache)
    except MachineFault as fault:
        raise MachineFault(
            f"the compiler cache, ccache, cannot write to {cache}. To build without it, run this, "
            "and repeat your command",
            details,
            command="export CCACHE_DISABLE=1",
        ) from fault


def missing_files(workspace: Workspace) -> list[str]:
    """Returns the files of a hand-out that the student has deleted."""
    names = [*editable_names(workspace), *ignored.given_digests(workspace)]
    return [name for name in names if not os.path.lexists(workspace.root / name)]


def folders_of_ccache() -> list[Path]:
    """Returns the folders to which ccache writes."""
    ccache = shutil.which("ccache", path=prefixes.search_path())
    if ccache is None or "CCACHE_DISABLE" in os.environ:
        return []
    answers = [capture([ccache, "--get-config", key]) for key in ("cache_dir", "temporary_dir")]
    return [Path(text) for status, text in answers if status == 0 and text.startswith("/")]
