"""Gives some files to run-clang-tidy, which reads them on all cores."""

import json
import os
import re
import shlex
import tempfile
from collections.abc import Callable, Collection, Sequence
from functools import cache
from pathlib import Path

from tinykv import cpp_text
from tinykv.console import Failure
from tinykv.process import cores, follow, output_of
from tinykv.text import read_text
from tinykv.workspace import Workspace

VERSION = 22
CLANG_TIDY = f"clang-tidy-{VERSION}"

# The compile commands are for g++, so clang must ignore warning options that it does not know. Only
# clang checks the lock annotations. Debian's Asio must be told that clang supports coroutines. All
# files need the same level of optimization as the precompiled headers.
EXTRA_ARGUMENTS = (
    *("-Wno-error", "-Wno-unknown-warning-option", "-Wno-#warnings", "-Wthread-safety"),
    "-Wno-deprecated-declarations",  # RapidCheck's headers have some, and g++ reports our own.
    *("-DASIO_HAS_CO_AWAIT=1", "-DASIO_HAS_STD_COROUTINE=1", "-O0"),
)

# A file that includes most of these headers takes a fifth of the time if they are precompiled.
PRECOMPILED = """\
cstdint algorithm atomic chrono deque filesystem functional future map memory optional set sstream
string unordered_map variant vector absl/container/btree_map.h absl/container/flat_hash_map.h
absl/functional/any_invocable.h absl/status/statusor.h asio/co_spawn.hpp asio/detached.hpp
asio/use_awaitable.hpp nlohmann/json.hpp grpcpp/grpcpp.h gtest/gtest.h rapidcheck.h
rapidcheck/gtest.h proto/kvextpb.pb.h proto/kvrpcpb.pb.h proto/raft_cmdpb.pb.h
proto/raft_serverpb.pb.h""".split()

# run-clang-tidy prints such a line before the output for each file.
PROGRESS = re.compile(r"\[ *(\d+/\d+)\]\[[\d.]+s\] ")
FINDING = re.compile(r"^(/[^:\n]+):(\d+):\d+: (?:warning|error): ", re.MULTILINE)


def analyse(
    workspace: Workspace, names: Collection[str], progress: Callable[[str], None]
) -> list[str]:
    """Returns the findings in these files. Each begins with a path. Errors: Failure.

    It reads a header through one source that includes it.
    """
    commands = compile_commands(workspace.build("lint"))
    files = [workspace.root / name for name in names]
    # The rule "every .cc is built" reports the other files.
    if not (sources := sources_for(workspace.root, files, commands)):
        return []
    # Generated headers count as system headers, whose findings are never reported.
    headers = "|".join(re.escape(str(file)) for file in files if file.suffix == ".h")
    lines: list[str] = []

    def on_line(line: str) -> None:
        if match := PROGRESS.match(line):
            progress(match[1])
        else:
            lines.append(line)

    with tempfile.TemporaryDirectory(dir=workspace.build("lint")) as folder:
        arguments = [*EXTRA_ARGUMENTS, f"--gcc-install-dir={gcc_folder()}"]
        arguments += precompile(commands.values(), arguments, Path(folder))
        command = [f"run-{CLANG_TIDY}", f"-clang-tidy-binary={CLANG_TIDY}", "-quiet"]
        command += [
            f"-j={cores()}",
            f"-p={workspace.build('lint')}",
            f"-header-filter=^({headers})$",
        ]
        command += [f"-extra-arg={argument}" for argument in arguments]
        command += [f"^{re.escape(str(source))}$" for source in sources]
        status = follow(command, on_line, cwd=workspace.root, env={"PYTHONUNBUFFERED": "1"})
    output = "\n".join(lines)
    findings = findings_in(output, workspace.root)
    if status != 0 and (not findings or "terminated by signal" in output):
        raise Failure(f"{CLANG_TIDY} has failed; see above", output)
    return sorted(set(findings))  # Several sources may report the same header.


def precompile(commands: Collection[str], arguments: Sequence[str], folder: Path) -> list[str]:
    """Compiles PRECOMPILED into `folder`. Returns the arguments that make clang use it."""
    # A test of a service has the flags for all these headers.
    if not (fitting := [one for one in commands if "_test.cc" in one and "/proto/gen" in one]):
        return []
    words = shlex.split(min(fitting, key=len))
    header, compiled = folder / "headers.h", folder / "headers.pch"
    header.write_text("".join(f"#include <{name}>\n" for name in PRECOMPILED), encoding="utf-8")
    flags = [*words[1 : words.index("-o")], *arguments, "-fpch-instantiate-templates"]
    output_of([f"clang++-{VERSION}", *flags, "-xc++-header", header, "-o", compiled])
    return ["-include-pch", str(compiled)]


def sources_for(root: Path, files: Sequence[Path], compiled: Collection[Path]) -> list[Path]:
    """Returns the compiled ones of `files`, and a source for each header that these lack."""

    @cache
    def included_by(file: Path) -> list[Path]:
        text = read_text(file, "replace") if file.is_file() else ""
        return [root / name for _, name in cpp_text.includes(text)]

    def closure(source: Path) -> set[Path]:
        found, waiting = {source}, [source]
        while waiting:
            new = set(included_by(waiting.pop())) - found
            found |= new
            waiting += new
        return found

    chosen = [file for file in files if file in compiled]
    headers = {file for file in files if file.suffix == ".h"}.difference(*map(closure, chosen))
    for source in sorted(compiled):
        if headers and (covered := headers & closure(source)):
            headers -= covered
            chosen.append(source)
    return chosen


def findings_in(output: str, root: Path) -> list[str]:
    """Splits the output of clang-tidy. A finding is a message with the lines that explain it."""
    output = re.sub(r"(?m)^\d+ (warning|error).* generated\.\n?", "", output)
    begins = [match.start() for match in FINDING.finditer(output)]
    pieces = [output[begin:end] for begin, end in zip(begins, [*begins[1:], None], strict=False)]
    return [piece.rstrip().replace(f"{root}{os.sep}", "") for piece in pieces]


def gcc_folder() -> Path:
    """Returns the folder of the g++ headers, so that clang uses the same standard library."""
    return Path(output_of(["g++", "-print-libgcc-file-name"])).parent


def compile_commands(folder: Path) -> dict[Path, str]:
    """Returns the compile command of each source of a build folder."""
    file = folder / "compile_commands.json"
    if not file.exists():
        raise Failure(f"{file} is missing; cmake writes it")
    return {Path(entry["file"]): entry["command"] for entry in json.loads(file.read_text())}
