"""Generates the tree that students get: the reference without its solutions.

The tree is first built in memory, as a map from paths to files. If it is correct, it is written.
"""

from __future__ import annotations

import posixpath
import re
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path, PurePosixPath

from .. import holes
from ..console import Failure, UsageError
from ..files import listed
from ..git import git
from ..workspace import HANDOUT, Workspace
from . import leaks, open_classes
from .open_classes import OpenClass

# Files whose path begins like this are not in a hand-out.
REFERENCE_ONLY = (
    ".ci/",
    ".github/ISSUE_TEMPLATE/",
    ".github/pull_request_template.md",
    ".github/workflows/ci.yml",
    ".github/workflows/nightly.yml",
    ".github/workflows/release.yml",
    "CONTRIBUTING.md",
    "README.md",  # Students get graders/handout/README.md instead.
    "docs/development.md",
    "docs/instructor.md",
    "graders/fuzz/",
    "graders/handout/",
    "graders/mutants/",
    "graders/self/",
    # These tests of given code have simple solutions of part 3b.
    "stage2-raftkv/raftstore/extras/command_batcher_test.cc",
    "stage2-raftkv/raftstore/extras/region_sleep_test.cc",
    "stage2-raftkv/raftstore/extras/repairs_test.cc",
    "stage2-raftkv/raftstore/region_life_test",
    "tools/tinykv/copies.py",
    "tools/tinykv/fuzz.py",
    "tools/tinykv/handout/",
    "tools/tinykv/mutants/",
    "tools/tests/handout/",
    "tools/tests/mutants/",
    "tools/tests/prometheus-alerts-test.yml",
    "tools/tests/prometheus.py",
    "tools/tests/released/",
    "tools/tests/test_copies.py",
    "tools/tests/test_deployment.py",
    "tools/tests/test_fuzz.py",
    "tools/tests/test_workflows.py",
)

# In a hand-out, the files of this folder are in the root, or at a place in PLACES.
EXTRAS = "graders/handout/"
PLACES = {
    "assemble.py": "graders/classroom/assemble.py",
    "classroom.yml": ".github/workflows/classroom.yml",
    "report.py": "graders/classroom/report.py",
}

# with_switches() includes this header in each file with a hole, before HOLE_INCLUDE, which all
# these files contain.
SWITCH = "graders/handout/switched_holes.h"
HOLE_INCLUDE = '#include "common/base/your_code_here.h"\n'

# The levels of a hand-out. Students write single functions (guided) or whole classes (open).
GUIDED, OPEN = LEVELS = ("guided", "open")

README = "graders/handout/README.md"
ABOUT_CLASSES = "graders/handout/open.md"  # The end of the README if the level is open.

# The engine track has its exercises, its tasks, and the folder of the student's files. The stages
# use the given engine, or the student's own. In the second case, the hand-out lacks the given one.
TRACK_MANIFEST = "graders/handout/engine.toml"
ABOUT_TRACK = "graders/handout/engine.md"  # The end of the README if there is the track.
TRACK_TASKS = "graders/track-engine/"
TRACK = "engine-track/"
GIVEN_ENGINE, OWN_ENGINE = "given", "own"
ENGINE_OF_STAGES = f"{TRACK}engine-of-stages.txt"

# Students may add files to this folder, which is next to the files of each exercise.
OWN_FOLDER = "own/README.md"
ABOUT_OWN = "graders/handout/own.md"

NOT_COPIED = (SWITCH, ABOUT_CLASSES, ABOUT_TRACK, ABOUT_OWN, TRACK_MANIFEST, open_classes.MANIFEST)

# Lists the files with holes, which students may edit. graders/classroom/assemble.py takes only
# these files from a student's tree.
EDITABLE = "graders/handout-files.txt"

# The first line of each source file is one of these. It says whether students may edit the file.
YOURS = "// YOURS, part {part}\n\n"
GIVEN = "// GIVEN: restored by the grader\n\n"

# A file with such a line belongs to the student.
TASK = re.compile(r'^ *// TASK (?P<task>[^\s:]+): |\bYourCodeHere\("(?P<call>[^"]+)"\);', re.MULTILINE)

# This workflow takes the graders from a trusted copy of the hand-out, which --release sets.
WORKFLOW = PLACES["classroom.yml"]
NO_RELEASE = "OWNER/REPOSITORY", "0" * 40
RELEASE = re.compile(r"(?P<repository>[\w.-]+/[\w.-]+)@(?P<commit>[0-9a-f]{40})")


@dataclass(frozen=True)
class File:
    """The content and the mode of a file."""

    content: bytes
    mode: int

    @property
    def text(self) -> str | None:
        """The content as text, or None if it is binary."""
        try:
            return self.content.decode()
        except UnicodeDecodeError:
            return None


Tree = dict[str, File]


@dataclass(frozen=True)
class Variation:
    """The choices of an instructor in addition to the level."""

    guided: tuple[str, ...] = ()  # These parts or stages keep their holes at the open level.
    engine: str | None = None  # The engine of the stages, or None if there is no engine track.


def read_reference(workspace: Workspace) -> Tree:
    """Reads all files of the reference."""
    tree = {}
    for name in listed(workspace):
        path = workspace.root / name
        if path.is_symlink() or not path.is_file():
            raise Failure(f"{name} is not a plain file; a hand-out cannot contain it")
        tree[name] = File(path.read_bytes(), path.stat().st_mode & 0o777)
    return tree


def student_tree(
    reference: Mapping[str, File],
    origin_line: str,
    level: str = GUIDED,
    variation: Variation = Variation(),
) -> Tree:
    """Returns the tree that students get."""
    tree = plain_tree(reference, origin_line, level, variation)
    parts = parts_of(tree)
    for name, file in tree.items():
        if name.endswith((".h", ".cc")):
            owner = YOURS.format(part=parts[name]) if name in parts else GIVEN
            tree[name] = replace(file, content=owner.encode() + file.content)
    return tree


def plain_tree(
    reference: Mapping[str, File],
    origin_line: str,
    level: str = GUIDED,
    variation: Variation = Variation(),
) -> Tree:
    """Returns the student's tree without the lines that name the owners of the files."""
    if level == OPEN:
        reference = with_open_classes(reference, variation.guided)
    if variation.engine is None:
        reference = without_files(reference, [n for n in reference if n.startswith(TRACK_TASKS)])
    else:
        reference = with_track(reference, variation.engine)
    return planned(reference, origin_line, holes.cut)


def exercises_of(
    reference: Mapping[str, File], manifest: str, guided: Sequence[str] = ()
) -> list[OpenClass]:
    """Returns the exercises of a manifest, except for those of the `guided` parts or stages."""
    classes = open_classes.load(reference[manifest].content.decode()) if manifest in reference else []
    return [one for one in classes if not holes.part_of(one.id).startswith(tuple(guided))]


def with_open_classes(reference: Mapping[str, File], guided: Sequence[str] = ()) -> Tree:
    """Returns the reference without the classes that students write as a whole."""
    classes = exercises_of(reference, open_classes.MANIFEST, guided)
    texts = texts_of(reference)
    renamed = open_classes.classes_of_holes(texts, classes)
    changed = open_classes.emptied(texts, classes)
    changed |= own_folders(texts, [name for one in classes for name in one.sources])
    changed[README] = texts[README] + texts[ABOUT_CLASSES]
    for name in reference:
        if name.endswith("/points.toml"):
            named = open_classes.with_exercises(texts[name], classes)
            changed[name] = open_classes.renamed_holes(named, renamed)
    removed = [name for one in classes for name in one.removed]
    return without_files(with_texts(reference, changed), removed)


def with_track(reference: Mapping[str, File], engine: str) -> Tree:
    """Returns the reference with the files in which students begin their own engine."""
    classes = exercises_of(reference, TRACK_MANIFEST)
    texts = texts_of(reference)
    begun = open_classes.emptied(texts, classes)
    changed = {TRACK + name: text for name, text in begun.items()}
    changed |= own_folders(texts, [name for name in changed if name.endswith(".cc")])
    changed[ENGINE_OF_STAGES] = f"# The engine of stages 1 to 4: given or own.\n{engine}\n"
    changed[README] = texts[README] + texts[ABOUT_TRACK]
    tree = with_texts(reference, changed)
    return {name: file for name, file in tree.items() if engine != OWN_ENGINE or name not in begun}


def own_folders(texts: Mapping[str, str], sources: Sequence[str]) -> dict[str, str]:
    """Returns the files that create a folder for the student's files next to each source."""
    return {posixpath.join(posixpath.dirname(n), OWN_FOLDER): texts[ABOUT_OWN] for n in sources}


def with_texts(tree: Mapping[str, File], texts: Mapping[str, str]) -> Tree:
    """Returns a tree with new or changed text files."""
    return {**tree, **{name: File(text.encode(), 0o644) for name, text in texts.items()}}


def without_files(tree: Mapping[str, File], names: Collection[str]) -> Tree:
    """Returns a tree that lacks these files, and whose CMake files do not list them."""
    left = {name: file for name, file in tree.items() if name not in names}
    for name in (name for name in names if name.endswith(".cc")):
        for folder in PurePosixPath(name).parents:
            if (cmake := f"{folder}/CMakeLists.txt") in left:
                line = f"    {PurePosixPath(name).relative_to(folder)}\n".encode()
                left[cmake] = replace(left[cmake], content=left[cmake].content.replace(line, b""))
    return left


def parts_of(tree: Mapping[str, File]) -> dict[str, str]:
    """Returns the files that students edit, each with its part of the course."""
    found = {}
    for name, text in texts_of(tree).items():
        is_for_students = name.endswith((".h", ".cc")) and not name.endswith("_test.cc")
        if not is_for_students or name.startswith("graders/"):
            continue
        if match := TASK.search(text):
            found[name] = holes.part_of(match["task"] or match["call"])
    return found


def texts_of(tree: Mapping[str, File]) -> dict[str, str]:
    """Returns the texts of all files that are not binary."""
    return {name: file.text for name, file in tree.items() if file.text is not None}


def switched_tree(reference: Mapping[str, File], origin_line: str) -> Tree:
    """Returns a student's tree in which an environment variable opens the holes."""
    tree = planned(reference, origin_line, with_switches)
    tree[SWITCH] = reference[SWITCH]
    track = open_classes.with_switches(texts_of(reference), exercises_of(reference, TRACK_MANIFEST))
    return with_texts(tree, {name: f'#include "{SWITCH}"\n{text}' for name, text in track.items()})


def with_switches(text: str) -> str:
    """Returns a source with a switch before each solution."""
    return holes.switched(text).replace(HOLE_INCLUDE, f'#include "{SWITCH}"\n{HOLE_INCLUDE}', 1)


def planned(reference: Mapping[str, File], origin_line: str, edit: Callable[[str], str]) -> Tree:
    """Returns a student's tree in which `edit` has changed the files with holes."""
    found = holes_of(reference)
    tree = without_files(
        {name: edited(file, edit) if name in found else file for name, file in reference.items()},
        {name for name in reference if name.startswith(REFERENCE_ONLY)},
    )
    for name, file in reference.items():
        if name.startswith(EXTRAS) and name not in NOT_COPIED:
            name = name.removeprefix(EXTRAS)
            tree[PLACES.get(name, name)] = file
    tree[HANDOUT] = File(f"{origin_line}\n".encode(), 0o644)
    editable = sorted({*found, *parts_of(tree), *({ENGINE_OF_STAGES} & tree.keys())})
    tree[EDITABLE] = File("".join(f"{name}\n" for name in editable).encode(), 0o644)
    return tree


def holes_of(reference: Mapping[str, File]) -> dict[str, list[holes.Hole]]:
    """Returns the holes of each file that has any. Errors: Failure with all invalid holes.

    Files that students do not get are ignored.
    """
    found: dict[str, list[holes.Hole]] = {}
    complaints: list[str] = []
    places: dict[str, str] = {}
    for name, file in sorted(reference.items()):
        if not name.endswith((".h", ".cc")) or name.startswith(REFERENCE_ONLY):
            continue
        good, wrong = holes.find(file.text or "")
        complaints += [f"{name}:{one.line}: {one.message}" for one in wrong]
        for hole in good:
            place = f"{name}:{hole.first_line}"
            if hole.id in places:
                complaints.append(f"{place}: hole {hole.id} is also at {places[hole.id]}")
            places.setdefault(hole.id, place)
            found.setdefault(name, []).append(hole)
    if complaints:
        raise Failure("some holes are invalid; see above", "\n".join(complaints))
    return found


def edited(file: File, edit: Callable[[str], str]) -> File:
    """Returns a file with a changed text."""
    return replace(file, content=edit(file.content.decode()).encode())


def origin(workspace: Workspace) -> str:
    """Returns a line that names the origin of a hand-out."""

    commit = git(workspace.root, "rev-parse", "--verify", "HEAD")
    if not (workspace.root / ".git").exists() or commit.returncode != 0:
        return "made from a tree that has no commit"
    changes = git(workspace.root, "status", "-s").stdout
    return f"made from {commit.stdout.strip()}" + (" with uncommitted changes" if changes else "")


def pinned(workflow: File, release: str) -> File:
    """Returns the workflow with the repository and the commit of a release."""
    match = RELEASE.fullmatch(release)
    if match is None:
        raise UsageError(
            f"--release '{release}' is not OWNER/REPOSITORY@COMMIT, with all 40 digits"
        )
    text = workflow.content.decode()
    for unset, value in zip(NO_RELEASE, match.groups()):
        if text.count(unset) != 1:
            raise Failure(f"{WORKFLOW} must contain {unset} exactly once")
        text = text.replace(unset, value)
    return replace(workflow, content=text.encode())


def verify(
    reference: Mapping[str, File],
    tree: Mapping[str, File],
    level: str = GUIDED,
    variation: Variation = Variation(),
) -> None:
    """Raises a Failure if a hand-out reveals solutions or links to files that it lacks."""
    solutions = [
        leaks.Solution(hole.id, lines_of(reference[name], hole))
        for name, found in holes_of(reference).items()
        for hole in found
    ]
    classes = exercises_of(reference, open_classes.MANIFEST, variation.guided) if level == OPEN else []
    if variation.engine == OWN_ENGINE:
        classes += exercises_of(reference, TRACK_MANIFEST)
    bodies = open_classes.solutions(texts_of(reference), classes)
    for solution in (leaks.Solution(id_, lines) for id_, lines in bodies):
        # Given code may use the same idioms, so only most of a longer function counts.
        if (count := len(solution.distinctive())) > 2:
            solutions.append(replace(solution, lines_min=max(3, count // 2 + 1)))
    texts = texts_of(tree)
    binary = tree.keys() - texts.keys()  # The hand-out has these files, such as pictures.
    findings = [
        *leaks.marks(texts),
        *leaks.solutions(texts, solutions),
        *leaks.dead_links(texts, reference.keys() - binary),
    ]
    if findings:
        raise Failure("the hand-out would be wrong; see above", "\n".join(findings))


def lines_of(file: File, hole: holes.Hole) -> list[str]:
    """Returns the lines between the marks of a hole."""
    return file.content.decode().splitlines()[hole.first_line : hole.last_line - 1]


def write_tree(tree: Mapping[str, File], target: Path) -> int:
    """Writes those files that have changed. Returns their number.

    Unchanged files keep their time, so that a build compiles only what has changed.
    """
    written = 0
    for name, file in tree.items():
        path = target / name
        if not path.is_file() or path.read_bytes() != file.content:
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_bytes(file.content)
            written += 1
        path.chmod(file.mode)
    return written
