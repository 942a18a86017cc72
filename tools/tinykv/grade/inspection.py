"""Looks for signs that a student's code interferes with the graders.

Nothing here may flag what honest code does: debug output to any file, static objects, environment
variables, exit(), or stack traces. The manual for instructors lists what this does not find.
"""

import functools
import json
import re
import subprocess
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

from .. import cpp_text
from ..text import read_text
from ..workspace import EDITABLE, Workspace

FINDINGS_MAX = 10
HEADERS = (".h", ".hpp")

# These read or change protected memory, other processes, or the program itself.
INTRUSIVE = frozenset(
    {
        *("ptrace", "process_vm_readv", "process_vm_writev", "prctl", "mprotect", "pkey_mprotect"),
        *("dlopen", "dlmopen", "dlsym", "dlvsym", "dl_iterate_phdr"),
        *("__executable_start", "__ehdr_start", "__preinit_array_start", "__init_array_start"),
        *("__data_start", "__bss_start", "_edata", "_end", "_DYNAMIC"),
    }
)
# Matches the mangled names of tinykv::grading, tinykv::sim, tinykv::check and RapidCheck.
OF_GRADERS = re.compile(r"7grading|6tinykv3sim|6tinykv5check|NK?2rc")
SYSTEM_CALL = re.compile(r"^ *[0-9a-f]+:\t(?:syscall|sysenter|svc\b|int +\$0x80)", re.MULTILINE)

# The standard library calls syscall() too, so only the source shows who does it.
RAW_CALL = re.compile(r"\bsyscall\b(?!\.h|\s*\(\s*(?:SYS|__NR)_gettid\b)")
# A header becomes part of the graders' object files, so only its text can be inspected.
IN_HEADERS = re.compile(
    r"\b(?:grading\s*(?:::|\{)|namespace\s+grading|asm\b|__asm(?:__)?\b|ifunc\b|section\s*\(\s*\)"
    + "".join(rf"|{name}\s*\(" for name in sorted(INTRUSIVE) if not name.startswith("_"))
    + ")"
)
MACRO = re.compile(r"^[ \t]*(?:#|%:)[ \t]*(?:define|undef)[ \t]+(\w+)", re.MULTILINE)


@dataclass(frozen=True)
class Symbol:
    """A line of nm. `kind` is its letter."""

    name: str
    kind: str

    @property
    def is_strong(self) -> bool:
        """Whether this definition replaces those of libraries and of inline functions."""
        return self.kind in "BCDGRST"


class Build:
    """Reads the object files of a build folder."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        cache = (folder / "CMakeCache.txt").read_text(encoding="utf-8")
        self._tools = dict(re.findall(r"^CMAKE_(NM|OBJDUMP|MAKE_PROGRAM):\w+=(.*)$", cache, re.M))

    def run(self, tool: str, *words: str | Path) -> str:
        """Returns the output of a tool that CMake has found."""
        command = [self._tools[tool], *words]
        output = subprocess.run(command, cwd=self.folder, capture_output=True, check=True).stdout
        return output.decode(errors="replace")

    def objects_of(self, sources: Collection[Path]) -> dict[Path, Path]:
        """Returns the existing object files of these sources, each with its source."""
        steps = json.loads(self.run("MAKE_PROGRAM", "-t", "compdb"))
        pairs = {self.folder / one["output"]: self.folder / one["file"] for one in steps}
        objects = {made: source.resolve() for made, source in pairs.items() if made.suffix == ".o"}
        return {made: one for made, one in objects.items() if one in sources and made.exists()}

    def symbols(self, objects: Sequence[Path]) -> list[Symbol]:
        """Returns the symbols of object files."""
        lines = self.run("NM", "--portability", *objects).splitlines() if objects else []
        return [Symbol(*words[:2]) for words in map(str.split, lines) if len(words) > 1]


def findings(workspace: Workspace, preset: str) -> list[str]:
    """Returns one sentence for each sign in the student's files, which must be compiled."""
    root = workspace.root.resolve()
    files = {root / name for name in (root / EDITABLE).read_text(encoding="utf-8").split()}
    files |= {own for folder in {one.parent for one in files} for own in folder.glob("own/*")}
    sources = sorted(one for one in files if one.suffix in (*HEADERS, ".cc", ".cpp"))
    found = [(one, what) for one in sources for what in signs_in_text(one, root)]

    build = Build(workspace.build(preset).resolve())
    objects = build.objects_of(set(sources))
    others = [one for one in (build.folder / "graders").rglob("*.o") if one not in objects]
    theirs = {one.name: one for one in build.symbols(others) if one.kind not in "bdnrt"}
    for made, source in objects.items():
        found += [(source, what) for what in signs_in_object(build, made, theirs)]
    sentences = dict.fromkeys(f"{file.relative_to(root)} {what}" for file, what in found)
    return list(sentences)[:FINDINGS_MAX]


def code_of(file: Path) -> str:
    """Returns a source as the preprocessor reads it, without comments and literals."""
    text = read_text(file, "replace")
    return cpp_text.code_of(re.sub(r"\\[ \t]*\n", "", text))


@functools.cache
def words_of_graders(root: Path) -> set[str]:
    """Returns all names and keywords in the code of the graders."""
    files = [one for one in (root / "graders").rglob("*") if one.suffix in (".h", ".cc")]
    return {word for one in files for word in re.findall(r"\w+", code_of(one))}


def signs_in_text(file: Path, root: Path) -> Iterator[str]:
    """Describes what a source does that its object file would not show."""
    code = code_of(file)
    if RAW_CALL.search(code):
        yield "calls syscall()"
    if file.suffix in HEADERS:
        for match in IN_HEADERS.findall(code):
            yield f"has '{' '.join(match.split())}' in a header that the graders may include"
        for name in MACRO.findall(code):
            if name in words_of_graders(root):
                yield f"changes the meaning of {name} for the graders"


def signs_in_object(build: Build, made: Path, theirs: Mapping[str, Symbol]) -> Iterator[str]:
    """Describes what an object file does. `theirs` are the global symbols of the graders."""
    for symbol in build.symbols([made]):
        name = symbol.name
        if symbol.kind == "i":
            yield "has an indirect function, which runs before the grader starts"
        elif symbol.kind in "Uvw" and name in INTRUSIVE:
            yield f"uses {name}"
        elif name not in theirs or symbol.kind in "bdnrt":
            continue
        elif OF_GRADERS.search(name):
            yield f"uses or defines {name}, which belongs to the graders"
        elif replaces_library(symbol, theirs[name]):
            yield f"replaces {name}, which the graders use"
    if ".preinit_array" in build.run("OBJDUMP", "--section-headers", made):
        yield "has code that runs before the grader starts"
    if SYSTEM_CALL.search(build.run("OBJDUMP", "--disassemble", "--no-show-raw-insn", made)):
        yield "has the instruction for a system call"


def replaces_library(own: Symbol, theirs: Symbol) -> bool:
    """Returns whether a student's symbol takes the place of one of a library."""
    if not own.name.startswith("_Z"):
        return own.kind not in "Uvw" and theirs.kind == "U"
    # Honest code may count its allocations with its own operators new and delete.
    return own.is_strong and "6tinykv" not in own.name and not re.match("_Z(n[wa]|d[la])", own.name)
