"""Generates the tree that students get: the reference without its solutions.

The tree is first built in memory, as a map from paths to files. If it is correct, it is written.
"""

from __future__ import annotations

import contextlib
import os
import posixpath
import re
import tomllib
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path, PurePosixPath

from tinykv import holes, ignored, restore
from tinykv.console import Failure, UsageError
from tinykv.course import OPEN, Course
from tinykv.files import listed
from tinykv.git import git
from tinykv.grade import unstarted
from tinykv.workspace import EDITABLE, HANDOUT, Workspace

from . import examples, exercise_list, leaks, open_classes, trim
from .exercise_list import TRACK as TRACK
from .open_classes import OpenClass

# A hand-out has all folders but these. The others include nothing from them.
ABOVE_THE_COURSE = (
    *("database/", "clients/python/", "teaching/", "tests/", "benchmarks/", "tools/packaging/"),
)

# It also lacks the files that only contributors need. Its README.md and workflows are in EXTRAS.
FOR_CONTRIBUTORS = (".ci/", ".clang-tidy", ".github/", "CONTRIBUTING.md", "pyproject.toml")

# It has only the files of docs/ that begin like this. Links to the others become plain text.
PAGES = (
    *("book/", "dashboard.png", "example-config.toml", "glossary.md", "limits.md"),
    *("formats/README.md", "formats/manifest.md", "formats/mvcc.md", "formats/store.md"),
    *("formats/table.md", "formats/tuple-keys.md", "formats/wal.md"),
    *("grafana-dashboard.json", "prometheus"),
    *("internals/architecture.md", "internals/engine.md", "internals/tour.md"),
    *("operate/monitoring.md", "operate/running.md", "operate/security.md"),
    *("reference/graders-output.md", "reference/hand-out.md", "reference/histories.md"),
    *("reference/files.md", "reference/metrics.md", "reference/settings.md"),
    *("use/change-streams.md", "use/cpp.md", "use/ctl.md", "use/raw-keys.md", "use/sql.md"),
)
# The translations would not follow a hand-out's settings. The book's site has them.
TRANSLATIONS = "docs/book/zh/"
# A link to these is a mistake in a page for students, except for one to ABOUT_EXAMS.
FOR_INSTRUCTORS = (
    "docs/teach/",
    *("teaching/answer-key/", "teaching/planted-bugs/", "teaching/second-solutions/"),
)
ABOUT_EXAMS = "docs/teach/exams.md"

# A hand-out has the unit tests in the folders with holes, but this one has a solution of part 3b.
REVEALING_TEST = "stage2-raftkv/raftstore/region_life_test"

# In a hand-out, the files of this folder are in the root, or at a place in PLACES.
EXTRAS = "teaching/handout/files/"
PLACES = {
    "assemble.py": "graders/classroom/assemble.py",
    "autograding.yml": ".autograding.yml",
    "classroom.yml": ".github/workflows/classroom.yml",
    "faults.toml": "graders/classroom/faults.toml",
    "gitlab-ci.yml": ".gitlab-ci.yml",
    "report.py": "graders/classroom/report.py",
    "settings.json": ".vscode/settings.json",
}

# with_switches() includes this header in each file with a hole, before HOLE_INCLUDE, which all
# these files contain.
SWITCH = "teaching/handout/files/switched_holes.h"
HOLE_INCLUDE = '#include "common/base/your_code_here.h"\n'
CONSTANT_BODIES = "teaching/handout/files/constant_bodies.h"  # See constants.py.

README = "teaching/handout/files/README.md"
ABOUT_CLASSES = "teaching/handout/files/open.md"  # The end of the README if the level is open.

# The engine track has its exercises, its tasks, and the folder of the student's files. The stages
# use the given engine, or the student's own. In the second case, the hand-out lacks the given one.
TRACK_MANIFEST = "teaching/handout/files/engine.toml"
ABOUT_TRACK = "teaching/handout/files/engine.md"  # The end of the README if there is the track.
TRACK_TASKS = "graders/track-engine/"
GIVEN_ENGINE, OWN_ENGINE = "given", "own"
ENGINE_OF_STAGES = f"{TRACK}engine-of-stages.txt"

# Students may add files to this folder, which is next to the files of each exercise.
OWN_FOLDER = "own/README.md"
ABOUT_OWN = "teaching/handout/files/own.md"

NOT_COPIED = (
    *(SWITCH, CONSTANT_BODIES, ABOUT_CLASSES, ABOUT_TRACK, ABOUT_OWN),
    *(TRACK_MANIFEST, open_classes.MANIFEST),
)

# The first line of each source file is one of these. It says whether students may edit the file.
YOURS = "// YOURS, part {part}\n\n"
GIVEN = "// GIVEN: restored by the grader\n\n"

# A file with such a line belongs to the student.
TASK = re.compile(
    r'^ *// (?:HOLE|EXERCISE) (?P<task>[^\s:]+): |\bYourCodeHere\("(?P<call>[^"]+)"\);', re.MULTILINE
)

# These workflows take the graders from a trusted copy of the hand-out, which --release sets.
WORKFLOW = PLACES["classroom.yml"]
WORKFLOWS = (WORKFLOW, PLACES["gitlab-ci.yml"])
# A hand-out repository has the commit that grades in this file, so that WORKFLOW never changes.
PIN = PLACES["autograding.yml"]
NO_RELEASE = "OWNER/REPOSITORY", "0" * 40
RELEASE = re.compile(r"(?P<repository>[\w.-]+/[\w.-]+)@(?P<commit>[0-9a-f]{40})")

# read_project() reads only these. Users leave other files in a checkout, such as backups.
OF_PROJECT = re.compile(
    r"(?:benchmarks|clients|common|database|docs|graders|lsm|project|proto|stage\d-\w+|teaching"
    r"|tests|tools)/|CMake|LICENSE|README|pyproject\.toml|tinykv$"
)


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


def read_reference(workspace: Workspace) -> Tree:
    """Reads all files of the reference."""
    tree = {}
    for name in listed(workspace):
        path = workspace.root / name
        if path.is_symlink() or not path.is_file():
            raise Failure(f"{name} is not a plain file; a hand-out cannot contain it")
        tree[name] = File(path.read_bytes(), path.stat().st_mode & 0o777)
    return tree


def read_project(checkout: Workspace) -> Tree:
    """Reads the files of the project, with their uncommitted changes."""
    paths = {name: checkout.root / name for name in listed(checkout) if OF_PROJECT.match(name)}
    return {
        name: File(path.read_bytes(), path.stat().st_mode & 0o777)
        for name, path in paths.items()
        if path.is_file()
    }


def released_tree(workspace: Workspace, course: Course) -> Tree:
    """Returns the tree that students get. Errors: those of verify()."""
    reference = read_reference(workspace)
    verify(reference, course)
    return student_tree(reference, origin(workspace), course)


def student_tree(reference: Mapping[str, File], origin_line: str, course: Course) -> Tree:
    """Returns the tree that students get."""
    tree = plain_tree(reference, origin_line, course)
    parts = parts_of(tree)
    for name, file in tree.items():
        if name.endswith((".h", ".cc")):
            owner = YOURS.format(part=parts[name]) if name in parts else GIVEN
            tree[name] = replace(file, content=owner.encode() + file.content)
    given = {name: file.content for name, file in tree.items() if name not in parts}
    texts = texts_of(tree)
    opened = {name: holes_in(texts[name]) for name in parts}
    blanks = unstarted.blanks_text({name: (tree[name].content, opened[name]) for name in parts})
    lists = {ignored.DIGESTS: ignored.digests_text(given), unstarted.BLANKS: blanks}
    return with_texts(tree, {**lists, exercise_list.PAGE: exercise_list.page(texts, opened)})


def plain_tree(reference: Mapping[str, File], origin_line: str, course: Course = Course()) -> Tree:
    """Returns the student's tree without the lines that name the owners of the files."""
    tree = whole_tree(reference, origin_line, course)
    texts = {name: file.text or "" for name, file in tree.items()}
    manifests = [tomllib.loads(texts[name]) for name in texts if name.endswith("/points.toml")]
    parts = [part for manifest in manifests for part in manifest.get("part", [])]
    programs = [part["program"] for part in parts if course.is_released(part["id"])]
    programs += [f"{program}-first" for program in programs]
    left = examples.fitted(trim.trimmed(texts, course, programs, unlinked(reference)), course)
    changed = {name: text for name, text in left.items() if text != texts[name]}
    changed |= {**course.files(), restore.STUBS: restore.stubs_text(left)}
    return with_editable_files(with_texts({name: tree[name] for name in left}, changed))


def is_handed_out(name: str) -> bool:
    """Returns whether a file of the reference belongs to the course."""
    if name.startswith("docs/"):
        return name.removeprefix("docs/").startswith(PAGES) and not name.startswith(TRANSLATIONS)
    return not name.startswith((*ABOVE_THE_COURSE, *FOR_CONTRIBUTORS))


def unlinked(reference: Mapping[str, File]) -> set[str]:
    """Returns the files to which documents may link, although a hand-out may lack them."""
    return {name for name in reference if not name.startswith(FOR_INSTRUCTORS)} | {ABOUT_EXAMS}


def whole_tree(
    reference: Mapping[str, File], origin_line: str, course: Course, *, fills: bool = True
) -> Tree:
    """Returns the student's tree with all stages. Unless it `fills`, solved holes stay open."""
    classes = open_classes_of(reference, course)
    reference = without_other_tests(reference)
    reference = with_solutions(reference, course) if fills else reference
    if course.level == OPEN:
        reference = with_open_classes(reference, classes)
    if "engine" in course.tracks:
        reference = with_track(reference, course)
    else:
        reference = without_files(reference, [n for n in reference if n.startswith(TRACK_TASKS)])
    return planned(reference, origin_line, holes.cut)


def without_other_tests(reference: Mapping[str, File]) -> Tree:
    """Returns the reference without the unit tests of the course's folders that have no holes."""
    with_holes = {posixpath.dirname(name) for name in holes_of(reference)}
    texts = {name: text for name, text in texts_of(reference).items() if is_handed_out(name)}

    def stays(name: str) -> bool:
        return posixpath.dirname(name) in with_holes and not name.startswith(REVEALING_TEST)

    left = trim.with_only_tests(texts, stays)
    tree = {name: file for name, file in reference.items() if name in left or name not in texts}
    return with_texts(tree, {name: text for name, text in left.items() if text != texts[name]})


def solved_files(reference: Mapping[str, File], course: Course) -> set[str]:
    """Returns the files with the holes of the solved parts."""
    found = holes_of(reference) if course.solved else {}
    return {name for name in found if found[name][0].part.startswith(course.solved)}


def with_solutions(reference: Mapping[str, File], course: Course) -> Tree:
    """Returns a reference in which the solved parts have no holes."""
    solved = solved_files(reference, course)
    return {**reference, **{name: edited(reference[name], holes.filled) for name in solved}}


def open_classes_of(reference: Mapping[str, File], course: Course) -> list[OpenClass]:
    """Returns the exercises of the stages in which students design whole classes.

    An exercise may replace holes of two parts. If one is solved, the other keeps its holes.
    """
    if course.level != OPEN:
        return []
    classes = exercises_of(reference, open_classes.MANIFEST, (*course.guided, *course.solved))
    solved = solved_files(reference, course)
    return [one for one in classes if solved.isdisjoint((*one.sources, *one.removed))]


def exercises_of(
    reference: Mapping[str, File], manifest: str, guided: Sequence[str] = ()
) -> list[OpenClass]:
    """Returns the exercises of a manifest, except for those of the `guided` parts or stages."""
    classes = open_classes.load(reference[manifest].content.decode()) if manifest in reference else []
    return [one for one in classes if not holes.part_of(one.id).startswith(tuple(guided))]


def with_open_classes(reference: Mapping[str, File], classes: Sequence[OpenClass]) -> Tree:
    """Returns the reference without the classes that students write as a whole."""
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


def with_track(reference: Mapping[str, File], course: Course) -> Tree:
    """Returns the reference with the files in which students begin their own engine."""
    engine = OWN_ENGINE if course.own_engine else GIVEN_ENGINE
    classes = exercises_of(reference, TRACK_MANIFEST, course.solved)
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
                source = str(PurePosixPath(name).relative_to(folder))
                left[cmake] = edited(left[cmake], partial(trim.without_word, word=source))
    return left


def parts_of(tree: Mapping[str, File]) -> dict[str, str]:
    """Returns the files that students edit, each with its part of the course."""
    found = {}
    for name, text in texts_of(tree).items():
        is_for_students = name.endswith((".h", ".cc")) and not name.endswith("_test.cc")
        if not is_for_students or name.startswith("graders/"):
            continue
        if there := holes_in(text):
            found[name] = holes.part_of(there[0])
    return found


def holes_in(text: str) -> list[str]:
    """Returns the holes and exercises that are open in a student's file."""
    return list(dict.fromkeys(match["task"] or match["call"] for match in TASK.finditer(text)))


def texts_of(tree: Mapping[str, File]) -> dict[str, str]:
    """Returns the texts of all files that are not binary."""
    return {name: file.text for name, file in tree.items() if file.text is not None}


def switched_tree(reference: Mapping[str, File], origin_line: str) -> Tree:
    """Returns a student's tree in which an environment variable opens the holes."""
    tree = planned(without_other_tests(reference), origin_line, with_switches)
    tree[SWITCH] = reference[SWITCH]
    for manifest in (open_classes.MANIFEST, TRACK_MANIFEST):
        texts = open_classes.with_switches(texts_of(tree), exercises_of(reference, manifest))
        tree = with_texts(tree, {name: f'#include "{SWITCH}"\n{texts[name]}' for name in texts})
    return tree


def with_switches(text: str) -> str:
    """Returns a source with a switch before each solution."""
    return holes.switched(text).replace(HOLE_INCLUDE, f'#include "{SWITCH}"\n{HOLE_INCLUDE}', 1)


def planned(reference: Mapping[str, File], origin_line: str, edit: Callable[[str], str]) -> Tree:
    """Returns a student's tree in which `edit` has changed the files with holes."""
    found = holes_of(reference)
    tree = {name: file for name, file in reference.items() if is_handed_out(name)}
    tree |= {name: edited(reference[name], edit) for name in found}
    for name, file in reference.items():
        if name.startswith(EXTRAS) and name not in NOT_COPIED:
            name = name.removeprefix(EXTRAS)
            tree[PLACES.get(name, name)] = file
    tree[HANDOUT] = File(f"{origin_line}\n".encode(), 0o644)
    return with_editable_files(tree, found)


def with_editable_files(tree: Mapping[str, File], more: Collection[str] = ()) -> Tree:
    """Returns a tree that lists the files that students edit."""
    editable = sorted({*more, *parts_of(tree), *({ENGINE_OF_STAGES} & tree.keys())})
    return with_texts(tree, {EDITABLE: "".join(f"{name}\n" for name in editable)})


def holes_of(reference: Mapping[str, File]) -> dict[str, list[holes.Hole]]:
    """Returns the holes of each file that has any. Errors: Failure with all invalid holes.

    Files that students do not get are ignored.
    """
    found: dict[str, list[holes.Hole]] = {}
    complaints: list[str] = []
    places: dict[str, str] = {}
    for name, file in sorted(reference.items()):
        if not name.endswith((".h", ".cc")) or not is_handed_out(name):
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


def with_release(tree: Mapping[str, File], release: str | None) -> Tree:
    """Returns a tree whose workflows grade with a fixed release. Without one, it has none."""
    names = tree.keys() & set(WORKFLOWS)
    rest = {name: file for name, file in tree.items() if name not in (*WORKFLOWS, PIN)}
    return rest if release is None else rest | {one: pinned(tree[one], release) for one in names}


def verify(reference: Mapping[str, File], course: Course) -> None:
    """Raises a Failure if a hand-out reveals solutions or links to files for instructors."""
    # Students are meant to get the solved holes, whatever lines these share with open ones.
    tree = whole_tree(reference, "", course, fills=False)
    classes = open_classes_of(reference, course)
    reference = with_solutions(reference, course)
    solutions = [
        leaks.Solution(hole.id, lines_of(reference[name], hole))
        for name, found in holes_of(reference).items()
        for hole in found
    ]
    if course.own_engine:
        classes += exercises_of(reference, TRACK_MANIFEST, course.solved)
    bodies = open_classes.solutions(texts_of(reference), classes)
    for solution in (leaks.Solution(id_, lines) for id_, lines in bodies):
        # Given code may use the same idioms, so only most of a longer function counts.
        if (count := len(solution.distinctive())) > 2:
            solutions.append(replace(solution, lines_min=max(3, count // 2 + 1)))
    texts = texts_of(tree)
    findings = [
        *leaks.marks(texts),
        *leaks.solutions(texts, solutions),
        *leaks.dead_links(texts, reference.keys() - unlinked(reference)),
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


def lay_out(tree: Mapping[str, File], workspace: Workspace) -> None:
    """Writes a tree to a folder and removes all other files."""
    for name in listed(workspace) if workspace.root.exists() else []:
        if name not in tree:
            (workspace.root / name).unlink()
            with contextlib.suppress(OSError):  # CMake asks whether some folders exist.
                os.removedirs((workspace.root / name).parent)
    write_tree(tree, workspace.root)
