"""Compiles the Raft core to WebAssembly: once as it is, and once with the bug of each puzzle.

The search of each faulty core then finds the shortest solution of its puzzle. Ninja repeats only
the work that a change requires.
"""

import shutil
import tomllib
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

from tests.lint.names import targets_in
from tinykv import packages, setup
from tinykv.console import Failure, Step
from tinykv.process import cores, follow
from tinykv.workspace import Workspace

from ..handout.tree import File, write_tree
from ..mutants import patches

FOLDER = "teaching/play_site/browser"
REFERENCE = "reference"

# Each batch is compiled at once. The core is not here, because CMake lists its files.
BATCHES = {
    "base": [
        *(f"common/base/{name}" for name in ("check", "coding", "random", "status", "strings")),
        *("common/base/tuple", "common/base/tuple_text"),
        *("common/base/your_code_here", "graders/sim/trace", "graders/task/finding"),
    ],
    "group": [
        *(f"graders/raft/raft_{name}" for name in ("group", "invariants", "member", "search")),
        *(f"graders/raft/{name}" for name in ("message_pattern", "raft_script", "script_expect")),
        "graders/raft/script_group",
    ],
    "play": [
        *(f"graders/raft/play/{name}" for name in ("frame", "puzzle", "selector", "session")),
        *(f"graders/raft/play/{name}" for name in ("frame_parts", "look_ahead", "way_script")),
        f"{FOLDER}/browser",
    ],
}

# Each of these headers becomes an include of small_abseil.h.
ABSEIL = (
    *("container/btree_map", "container/inlined_vector", "functional/function_ref"),
    *("status/status", "status/statusor", "strings/cord"),
)
JSON_HEADERS = Path("/usr/include/nlohmann")

# A core is one script without names, debug information or paths of this machine.
RULES = """\
rule compile
  command = em++ -std=c++20 -Os -fwasm-exceptions -Iinclude -Itree -MD -MF $out.d -c $in -o $out $
    -ffile-prefix-map=tree/=
  depfile = $out.d
  deps = gcc
rule link
  command = em++ -O1 -g0 -fwasm-exceptions $in -o $out --no-entry -Wl,--strip-all -sSINGLE_FILE $
    -sMODULARIZE -sEXPORT_NAME=makeCore -sENVIRONMENT=web,node -sFILESYSTEM=0 $
    -sALLOW_MEMORY_GROWTH -sEXPORTED_FUNCTIONS=_Frame,_Solve -sEXPORTED_RUNTIME_METHODS=ccall
rule prove
  command = node $in $out
"""


@dataclass(frozen=True)
class Puzzle:
    """An entry of puzzles.toml. `bug` is the ID of a planted bug in teaching/planted-bugs."""

    name: str
    title: str
    chapter: str
    bug: str
    fault: str
    goal: str
    hint: str
    rule: str
    script: str


def puzzles_of(workspace: Workspace) -> list[Puzzle]:
    """Returns the puzzles in the order of the book."""
    text = (workspace.root / FOLDER / "puzzles.toml").read_text(encoding="utf-8")
    return [Puzzle(**fields) for fields in tomllib.loads(text)["puzzle"]]


def build(workspace: Workspace, puzzles: Sequence[Puzzle]) -> Path:
    """Returns a folder with cores/NAME.js, and with puzzles/NAME.json as prove.js writes it.

    Errors: Failure if a core does not compile, or if a puzzle has no solution.
    """
    setup.ensure(packages.WEBASSEMBLY)
    if shutil.which("em++") is None:
        raise Failure("em++ is missing; install Emscripten")
    folder = workspace.build("playground")
    lay_out(workspace, puzzles, folder)
    output: list[str] = []
    with Step("compiling the cores and solving the puzzles") as step:

        def on_line(line: str) -> None:
            output.append(line)
            step.progress(line.partition(" ")[0])

        if follow(["ninja", "-C", folder, "-j", str(cores())], on_line) != 0:
            raise Failure("the playground could not be built; see above", "\n".join(output[-60:]))
    return folder


def lay_out(workspace: Workspace, puzzles: Sequence[Puzzle], folder: Path) -> None:
    """Writes the generated files to `folder`, and links to the files that they include."""
    files = sources(workspace, puzzles)
    write_tree({name: File(text.encode(), 0o644) for name, text in files.items()}, folder)
    for name, target in {"tree": workspace.root, "include/nlohmann": JSON_HEADERS}.items():
        (folder / name).unlink(missing_ok=True)
        (folder / name).symlink_to(target)


def sources(workspace: Workspace, puzzles: Sequence[Puzzle]) -> dict[str, str]:
    """Returns build.ninja, and the generated files that it reads."""
    faulty = {puzzle.name: patched(workspace, puzzle.bug) for puzzle in puzzles}
    alone = sorted({name for changed in faulty.values() for name in changed})
    listed = dict(targets_in(workspace.root / "stage2-raftkv/CMakeLists.txt"))["stage2_raft"]
    core = [f"stage2-raftkv/{word}" for word in listed if word.endswith(".cc")]
    if strangers := set(alone) - set(core):
        raise Failure(f"the bug of a puzzle changes {min(strangers)}, which is no .cc of the core")
    batches = {name: [f"{stem}.cc" for stem in stems] for name, stems in BATCHES.items()}
    batches["core"] = [name for name in core if name not in alone]
    files = {f"{name}.cc": includes(batch) for name, batch in batches.items()}
    files |= {f"{REFERENCE}/{name}": includes([name]) for name in alone}
    for name, changed in faulty.items():
        files |= {f"{name}/{path}": text for path, text in changed.items()}
    lines = [f"build {name}.o: compile {name}" for name in files]
    for name, changed in {REFERENCE: {}, **faulty}.items():
        own = [f"{name if path in changed else REFERENCE}/{path}.o" for path in alone]
        objects = " ".join([*(f"{batch}.cc.o" for batch in batches), *own])
        lines.append(f"build cores/{name}.js: link {objects}")
    for puzzle in puzzles:
        files[f"puzzles/{puzzle.name}.txt"] = puzzle.script
        inputs = f"tree/{FOLDER}/prove.js cores/{puzzle.name}.js puzzles/{puzzle.name}.txt"
        lines.append(f"build puzzles/{puzzle.name}.json: prove {inputs}")
    files |= {f"include/absl/{name}.h": includes([f"{FOLDER}/small_abseil.h"]) for name in ABSEIL}
    return {**files, "build.ninja": RULES + "".join(f"{line}\n" for line in lines)}


def includes(names: Iterable[str]) -> str:
    """Returns a source that includes these files."""
    return "".join(f'#include "{name}"\n' for name in names)


def patched(workspace: Workspace, bug: str) -> Mapping[str, str]:
    """Returns the texts of the files that a planted bug changes. Errors: Failure."""
    planted = patches.Patches(workspace)
    if bug not in planted.files:
        raise Failure(f"{FOLDER}/puzzles.toml: there is no planted bug {bug}")
    return planted.load(bug).changed_texts(planted.read)
