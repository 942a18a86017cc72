"""./tinykv build: configures a preset if necessary, and compiles it."""

from __future__ import annotations

import contextlib
import fcntl
import os
import re
import shlex
import shutil
from collections.abc import Iterator, Sequence
from pathlib import Path

from . import (
    build_failure,
    compiler_errors,
    dates,
    machine,
    packages,
    prefixes,
    setup,
    solution,
    toolchain,
)
from .console import Failure, MachineFault, Step, UsageError, did_you_mean, say
from .files import write_atomically
from .flags import Parser
from .process import capture, cores, follow
from .workspace import Workspace, shown

PRESETS = {
    "release": "optimised, with checks; up, test and bench use it",
    "debug": "not optimised, for a debugger",
    "asan": "AddressSanitizer and UndefinedBehaviorSanitizer",
    "tsan": "ThreadSanitizer, without the parts that need gRPC",
    "nogrpc": "like release, but only the engine and part 2a; needs no gRPC",
}

# Maps the name of each program in bin/ to its target.
BIN = {
    "tinykv-server": "stage4-server",
    "tinyscheduler-server": "tinyscheduler-server",
    "tinykv-ctl": "tinykv-ctl",
}

# Ninja prints "[12/80] Building …" before each step. All other lines are compiler output.
PROGRESS = re.compile(r"^\[(\d+)/(\d+)\] ")
OBJECT = re.compile(r"Building CXX object (.+)")
WARNING = re.compile(r"\S.*: warning: ")  # Quoted source lines begin with a space.

# CI sets this variable to 1. -Werror would change the flags, so CI could not use the compiler cache
# of an ordinary build. ccache repeats the warnings of each result.
FAIL_ON_WARNINGS = "TINYKV_FAIL_ON_WARNINGS"
# In a hand-out, students' files get TINYKV_DOUBTFUL_WARNINGS of common/cmake/build_time.cmake.
DOUBTFUL = re.compile(r"\[-W(array-bounds|maybe-uninitialized|stringop-over(flow|read))=?\]$")

# Each build of the preset debug writes this script for gdb into its folder.
PRINTERS = "printers.py"

# CMake, Ninja, protoc or ccache fails if the path of the tree has one of these characters.
IMPOSSIBLE_IN_PATH = re.compile(r'["#$:;<>\\|\x00-\x1f]')
# Ninja 1.11 misreads these in the compiler's list of headers. ccache makes those paths relative.
NEEDS_CCACHE_IN_PATH = re.compile(r"[&'*?^`]")

# With ccache, the compiler knows the sources by their paths from build/PRESET.
FROM_BUILD_FOLDER = re.compile(r"(?<![\w./-])\.\./\.\./(?=\w)")


def command(workspace: Workspace, parser: Parser, words: Sequence[str]) -> int:
    """Runs ./tinykv build with the flags in `words`."""
    presets = "\n".join(f"  {name:<8} {text}" for name, text in PRESETS.items())
    parser.epilog = f"presets:\n{presets}\n\nThe programs are in build/PRESET/bin."
    parser.add_argument(
        "preset", nargs="?", default="release", metavar="PRESET", type=preset, help="see below"
    )
    parser.add_argument(
        "--editor", action="store_true", help="only write the files that clangd needs; takes a minute"
    )
    parser.add_argument(
        "--target",
        action="append",
        default=[],
        metavar="NAME",
        help="compile only this target; may be repeated",
    )
    parser.add_argument(
        "--bin", action="store_true", help="put the servers into bin/, with the original TinyKV's names"
    )
    solution.add_flag(workspace, parser)
    options = parser.parse(words)
    if options.solution:
        if options.editor or options.bin:
            parser.error("--solution works without --editor and --bin")
        # Some unit tests expect our design, so the default is not to build everything.
        targets = options.target or list(BIN.values())
        if solution.needs_sandbox(options):
            words = ["./tinykv", "build", options.preset, *(f"--target={one}" for one in targets)]
            return solution.run_in_sandbox(workspace, options.solution, words)
        tree = solution.prepared(workspace, options.solution)
        build(tree, options.preset, targets)
        say(f"the programs are in {shown(tree.build(options.preset) / 'bin')}")
    elif options.editor:
        prepare_editor(workspace)
    elif options.bin:
        fill_bin(workspace, options.preset)
    else:
        build(workspace, options.preset, options.target)
    return 0


def preset(word: str) -> str:
    """Parses the name of a preset."""
    if word not in PRESETS:
        guess = did_you_mean(word, list(PRESETS))
        raise UsageError(f"unknown preset '{word}'{guess} (presets: {', '.join(PRESETS)})")
    return word


def build(workspace: Workspace, preset: str, targets: Sequence[str] = (), name: str = "") -> None:
    """Installs missing packages and compiles `targets` of a preset, by default all.

    The output calls them `name`, or else lists them.
    Errors: CompileError for the user's code, MachineFault, and Failure if neither is certain.
    """
    if not is_configured(workspace, preset):
        toolchain.ensure()  # The installation of the packages takes minutes.
    setup.ensure(packages_for(preset))
    if (found := NEEDS_CCACHE_IN_PATH.search(str(workspace.root))) and not shutil.which("ccache"):
        say(
            f"every build starts over, because the path {workspace.root} contains {found[0]!r};"
            " install ccache, or move the folder"
        )
    configure(workspace, preset)
    folder = workspace.build(preset)
    with locked(folder), machine.explaining(folder):
        if preset == "debug":
            write_atomically(folder / PRINTERS, toolchain.script_for_printers())
        dates.touch_changed_files(workspace, folder)
        before = dates.times_of_saves(workspace)
        try:
            compile_targets(workspace, preset, targets, name)
        finally:
            if saves := dates.times_of_saves(workspace) - before:
                dates.backdate_objects(folder, min(saves))


@contextlib.contextmanager
def locked(folder: Path) -> Iterator[None]:
    """Waits for another build in the folder, because the two would spoil each other's files."""
    with contextlib.ExitStack() as stack:
        with contextlib.suppress(OSError):  # Some file systems have no locks.
            descriptor = os.open(folder, os.O_RDONLY)
            stack.callback(os.close, descriptor)
            try:
                fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
            except BlockingIOError:
                say(f"waiting for another build in {shown(folder)}")
                fcntl.flock(descriptor, fcntl.LOCK_EX)
        yield


def check_path(root: Path) -> None:
    """Refuses a folder in which the build cannot work. Errors: MachineFault."""
    path = str(root)
    if found := IMPOSSIBLE_IN_PATH.search(path):
        fault = repr(found[0])
    elif path.count("[") != path.count("]"):
        fault = "a square bracket without its partner"
    else:
        return
    raise MachineFault(
        f"the build tools cannot work in {path}, because this path contains {fault};"
        " rename or move the folder"
    )


def packages_for(preset: str) -> dict[str, str]:
    """Returns the packages that a preset needs."""
    return packages.WITHOUT_GRPC if preset == "nogrpc" else packages.BUILD


def fill_bin(workspace: Workspace, preset: str) -> None:
    """Builds the programs of BIN, and links to them in bin/."""
    build(workspace, preset, list(BIN.values()))
    (workspace.root / "bin").mkdir(exist_ok=True)
    for name, target in BIN.items():
        link = workspace.root / "bin" / name
        link.unlink(missing_ok=True)
        link.symlink_to(Path("..") / workspace.program(preset, target).relative_to(workspace.root))


def prepare_editor(workspace: Workspace) -> None:
    """Writes the compile command of each file, and generated headers, to build/lint.

    The other presets compile several files at once, so clangd and clang-tidy cannot use them.
    """
    build(workspace, "lint", ["generated_headers"])


def configure(workspace: Workspace, preset: str) -> None:
    """Runs cmake if the preset is new, the presets have changed, or the checkout was moved.

    Ninja notices all other changes itself.
    """
    check_path(workspace.root)
    check_tools()
    folder = workspace.build(preset)
    with machine.explaining(folder):
        folder.mkdir(parents=True, exist_ok=True)
        dates.repair_future(workspace, folder)
        if not is_configured(workspace, preset):
            run_cmake(workspace, preset)
            dates.repair_future(workspace, folder)  # Only now are all inputs of CMake known.


def check_tools() -> None:
    """Raises a MachineFault if a tool is missing."""
    if shutil.which("cmake") is None:
        toolchain.check()
    if shutil.which("ninja") is None:
        raise MachineFault(
            'ninja is missing. Install it, or see "Without root or apt" in docs/book/setup.md. '
            "If you have made that environment, activate it",
            command='eval "$(~/.local/bin/micromamba shell activate -s bash ~/tinykv-env)"',
        )


def run_cmake(workspace: Workspace, preset: str) -> None:
    """Configures a preset from the beginning. Errors: Failure, usually a MachineFault."""
    command = [toolchain.cmake(), "--fresh", "--preset", preset]
    if preset.startswith("fuzz"):
        command += toolchain.flags_for_clang()
    if unwanted := [str(prefix) for prefix in prefixes.unwanted()]:
        command.append(f"-DCMAKE_IGNORE_PREFIX_PATH={';'.join(unwanted)}")
    with Step(f"configuring {preset}"):
        status, output = capture(command, cwd=workspace.root, env={"PATH": prefixes.search_path()})
        if status != 0:
            build_failure.check_machine(workspace, workspace.build(preset), output)
            message = f"cmake could not configure the preset {preset}; see above. "
            if unwanted:
                message += (
                    f"The libraries of conda or Homebrew in {' and '.join(unwanted)} are not "
                    'used; see "Without root or apt" in docs/book/setup.md. '
                )
            raise MachineFault(
                f"{message}If you have changed a CMake file, undo that. If a tool or a library is "
                "missing, run",
                output,
                command=f"{shlex.quote(str(workspace.root / 'tinykv'))} setup",
            )
    stamp(workspace, preset).touch()


def update_plan(workspace: Workspace, preset: str) -> None:
    """Lets ninja run cmake again if a CMakeLists.txt has changed, so that ctest knows all tests."""
    command = ["ninja", "-C", workspace.build(preset), "build.ninja"]
    status, output = capture(command, env={"PATH": prefixes.search_path()})
    if status != 0:
        raise Failure(f"cmake could not configure the preset {preset}; see above", output)


def is_configured(workspace: Workspace, preset: str) -> bool:
    """Returns whether ninja can build the preset without a new run of cmake."""
    done = stamp(workspace, preset)
    cache = workspace.build(preset) / "CMakeCache.txt"
    if not done.exists() or not cache.exists():
        return False
    if done.stat().st_mtime < (workspace.root / "CMakePresets.json").stat().st_mtime:
        return False
    return f"CMAKE_HOME_DIRECTORY:INTERNAL={workspace.root}\n" in cache.read_text()


def stamp(workspace: Workspace, preset: str) -> Path:
    """Returns the path of an empty file that exists after cmake has succeeded."""
    return workspace.build(preset) / ".configured"


def relative(text: str, root: Path) -> str:
    """Returns `text` with paths relative to the root."""
    return FROM_BUILD_FOLDER.sub("", text.replace(f"{root}/", ""))


def compile_targets(
    workspace: Workspace, preset: str, targets: Sequence[str], name: str = ""
) -> None:
    """Runs ninja. Errors: those of build()."""
    folder = workspace.build(preset)
    command = [toolchain.cmake(), "--build", folder, "--parallel", str(cores())]
    if targets:
        command += ["--target", *targets]
    lines: list[str] = []
    said: list[str] = []
    steps = 0
    with Step(f"building {name or ' and '.join(targets) or preset}") as step:

        def on_line(line: str) -> None:
            nonlocal steps
            lines.append(line)
            if match := PROGRESS.match(line):
                steps += 1
                # Steps take from milliseconds to a minute, so they give no estimate of the rest.
                step.progress(f"{match[1]}/{match[2]}")
            elif line != "ninja: no work to do.":
                said.append(relative(line, workspace.root))

        environment = {"NINJA_STATUS": "[%f/%t] ", **cache_settings(workspace)}
        environment["PATH"] = prefixes.search_path()
        environment["LANGUAGE"] = "C"  # A translated compiler would not call an error "error".
        kills = machine.oom_kills()
        if follow(command, on_line, cwd=workspace.root, env=environment) != 0:
            raise build_failure.of_build(workspace, folder, said, machine.oom_kills() - kills)
        warned = objects_with_warnings(workspace, lines)
        if warned and os.environ.get(FAIL_ON_WARNINGS) == "1":
            for file in warned:
                (folder / file).unlink()  # Otherwise, the next build would succeed.
            message = f"the compiler has warned, and {FAIL_ON_WARNINGS} is set; see above"
            raise Failure(message, "\n".join(said))
        step.result("up to date" if steps == 0 else f"{steps} steps")
    for line in said:  # Warnings of cmake or the linker.
        print(line)
    for sentence in compiler_errors.about_warnings(workspace, "\n".join(said)):
        say(sentence)


def objects_with_warnings(workspace: Workspace, lines: Sequence[str]) -> set[str]:
    """Returns the objects for which ninja's output has a warning, except for code of protoc."""
    found = set()
    current = ""
    for line in lines:
        if PROGRESS.match(line):
            step = OBJECT.search(line)
            current = step[1] if step and "_proto.dir/" not in line else ""
        elif current and WARNING.match(line):
            if not (workspace.is_handout and DOUBTFUL.search(line)):
                found.add(current)
    return found


def cache_settings(workspace: Workspace) -> dict[str, str]:
    """Returns variables that let ccache share results between copies of the tree."""
    return {"CCACHE_BASEDIR": str(workspace.root), "CCACHE_NOHASHDIR": "1"}
