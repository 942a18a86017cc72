"""Checks that the first builds of our users do not grow.

The measure is the size of the object files. It follows the compile time, but depends neither on the
speed of the machine nor on the compiler cache. It does depend on the compiler.

Usage, after a complete build: PYTHONPATH=tools python3 -m tests.build_budget
"""

import platform
import re
import shutil
import sys
from collections.abc import Mapping, Sequence

from tinykv import cli, test
from tinykv.build import BIN
from tinykv.console import Failure, say
from tinykv.grade import points
from tinykv.gtest_report import FailedCase, Tally, show
from tinykv.process import capture
from tinykv.workspace import Workspace, here

# The budgets are in MiB. They protect a user's first minutes, and must not shape the code. If a
# good design needs more, raise the budget, and say in the commit how many seconds that costs. Only
# the students' first grading must not grow.
BUDGETS = {
    "GNU 16 on x86_64": {"up": 112, "test": 196, "grade 1": 42},
}

OBJECT = re.compile(r" -o (\S+\.o) ")
NAMED_OBJECTS = 3
STAGE_OF_OBJECT = re.compile(r"(?:graders/)?stage(\d)")


def main() -> int:
    """Checks the release build of this checkout, and returns the exit status."""
    total = check(here(), [*test.quick_targets(here()), "tinykv-soak-load"])
    total.add(check_waste(here(), [part.program for part in points.load(here()).parts]))
    show(total)
    return 1 if total.failed else 0


def check(workspace: Workspace, test_targets: Sequence[str]) -> Tally:
    """Compares the release build with the budgets. REQUIRES: it is complete."""
    compiler = compiler_of(workspace)
    if compiler not in BUDGETS:
        return Tally(skipped=[f"build budget: there is none for {compiler}"])
    up = objects_of(workspace, list(BIN.values()))
    tests = objects_of(workspace, test_targets)
    after_up = {name: size for name, size in tests.items() if name not in up}
    builds = {"up": up, "test": after_up, "grade 1": objects_of(workspace, ["grade-1"])}
    total = Tally()
    for command, budget in BUDGETS[compiler].items():
        total.add(compared(command, builds[command], budget))
    return total


def check_waste(workspace: Workspace, graders: Sequence[str]) -> Tally:
    """Looks for objects that are compiled without need. REQUIRES: the release build is complete.

    The grader of a stage needs nothing of a later stage. And an object with the path of this
    checkout is of no use to another one, which shares the compiler cache.
    """
    found: dict[str, list[str]] = {}
    for grader in graders:
        stage = grader.removeprefix("grade-")[0]
        matches = filter(None, map(STAGE_OF_OBJECT.match, objects_of(workspace, [grader])))
        found[f"{grader} compiles a later stage"] = [m.string for m in matches if m[1] > stage]
    if shutil.which("ccache"):  # It gives the compiler relative paths.
        folder, path = workspace.build("release"), bytes(workspace.root) + b"/"
        found["objects contain the checkout's path"] = [
            name for name in objects_of(workspace, ["all"]) if path in (folder / name).read_bytes()
        ]
    failed = [FailedCase(what, "\n".join(names)) for what, names in found.items() if names]
    return Tally(len(found) - len(failed), failed)


def compared(command: str, objects: Mapping[str, int], budget: int) -> Tally:
    """Prints the size of the objects of a command, and returns it as a test case."""
    size = f"{sum(objects.values()) / 2**20:.1f} MiB in {len(objects)} objects"
    say(f"build budget: {command}: {size}, of {budget} MiB")
    if sum(objects.values()) <= budget * 2**20:
        return Tally(passed=1)
    largest = sorted(objects, key=objects.__getitem__, reverse=True)[:NAMED_OBJECTS]
    lines = [f"the first ./tinykv {command} compiles {size}; the budget is {budget} MiB"]
    lines += [f"{objects[name] / 2**20:.1f} MiB: {name}" for name in largest]
    return Tally(failed=[FailedCase(f"build budget: {command}", "\n".join(lines))])


def objects_of(workspace: Workspace, targets: Sequence[str]) -> dict[str, int]:
    """Returns the size of each object file that these targets need."""
    folder = workspace.build("release")
    status, commands = capture(["ninja", "-C", folder, "-t", "commands", *targets])
    names = OBJECT.findall(commands)
    if status != 0 or not names:
        raise Failure("ninja did not list the objects of the build; see above", commands[-1000:])
    return {name: (folder / name).stat().st_size for name in names}


def compiler_of(workspace: Workspace) -> str:
    """Returns the compiler of the release build, such as "GNU 16 on x86_64"."""
    files = workspace.build("release").glob("CMakeFiles/*/CMakeCXXCompiler.cmake")
    text = max(files, key=lambda file: file.stat().st_mtime).read_text(encoding="utf-8")
    name, major = re.findall(r'set\(CMAKE_CXX_COMPILER_(?:ID|VERSION) "(\w+)', text)
    return f"{name} {major} on {platform.machine()}"


if __name__ == "__main__":
    sys.exit(cli.exit_status_of(main))
