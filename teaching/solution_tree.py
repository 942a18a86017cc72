"""Writes a copy of the checkout that has the files of a student, or a patch.

The copy is kept, and only changed files are written. So a build compiles only what has changed.
"""

import importlib.util
import json
import posixpath
import re
import tempfile
from collections.abc import Collection, Mapping, Sequence
from functools import cache
from pathlib import Path
from types import ModuleType

from tinykv import course as courses
from tinykv import cpp_text
from tinykv.console import Failure, say, warn
from tinykv.course import OPEN, Course
from tinykv.files import make_private_folder
from tinykv.solution import SECOND_SOLUTIONS, text_of
from tinykv.text import for_compiler, read_text
from tinykv.workspace import EDITABLE, HANDOUT, Workspace, here, shown

from .handout import open_classes, tree
from .handout.tree import File, Tree, read_project
from .mutants import patches, second_solutions

# No other part needs these, so a course may leave them out.
OPTIONAL_PARTS = ("4e",)

OPEN_HOLE = re.compile(r'\bYourCodeHere\s*\((?:\s*"([^"\n]*)")?')


def write(checkout: Workspace, solution: str, stage: int, copy: Workspace) -> None:
    """Brings `copy` up to date, and says whose code it has. Errors: Failure."""
    path = Path(solution)
    files = read_project(checkout)
    if not path.is_absolute():
        for name in solution.split("+"):
            folder = checkout.root / SECOND_SOLUTIONS / name
            files = patched(files, folder, second_solutions.diff(checkout.root, folder))
    elif path.is_file():
        files = patched(files, path, read_text(path, "surrogateescape"))
    elif (path / EDITABLE).is_file() and Workspace(path).is_handout:
        files = with_handout(files, path, stage)
        if origin_of(path).split()[:3] != tree.origin(checkout).split()[:3]:
            update = f"./tinykv handout --update {text_of(solution)}"
            say(f"the hand-out is of another commit; if it does not compile here, run {update}")
    else:
        raise Failure(f"{text_of(solution)} is no hand-out: it lacks {HANDOUT} or {EDITABLE}")
    make_private_folder(copy.root.parent)
    tree.lay_out(files, copy)
    if EDITABLE in files:
        say(f"the student's files are listed in {shown(copy.root / EDITABLE)}")


def patched(reference: Tree, origin: Path, patch: str) -> Tree:
    """Returns the reference after a patch. Messages name its `origin`."""
    names = {name for pair in patches.DIFF.findall(patch) for name in pair}
    if not names:
        raise Failure(f"{shown(origin)} is no patch as git diff makes it, and no hand-out")
    with tempfile.TemporaryDirectory(prefix="tinykv-solution-") as folder:
        tree.write_tree({n: reference[n] for n in names & reference.keys()}, Path(folder))
        if error := patches.apply(Path(folder), patch):
            raise Failure(f"{shown(origin)} does not apply to this checkout; see above", error)
        changed = tree.read_reference(Workspace(Path(folder)))
    say(f"{shown(origin)} changes {len(names)} files")
    return {name: one for name, one in reference.items() if name not in names} | changed


def with_handout(reference: Tree, root: Path, stage: int) -> Tree:
    """Returns the reference with the files that would be graded in a hand-out."""
    course = courses.of(Workspace(root))
    parts = tree.parts_of(tree.whole_tree(reference, "", course))
    check_version(root, course, parts, stage)
    theirs: dict[str, bytes] = {}
    ours = dict.fromkeys(course.solved, "the hand-out has it solved")
    unfinished: list[str] = []
    for part in sorted(set(parts.values())):
        files = read_part(root, [name for name in parts if parts[name] == part])
        problems = [line for name in files for line in problems_of(root, name, files[name])]
        if part.startswith("e") and not has_own_engine(root):
            ours[part] = f'{tree.ENGINE_OF_STAGES} does not say "{tree.OWN_ENGINE}"'
        elif not problems:
            theirs |= {name: text for name, text in files.items() if isinstance(text, bytes)}
        elif is_needed(part, stage):
            unfinished += problems
        else:
            ours[part] = "it is not finished, and the rest works without it"
    if unfinished:
        raise Failure(
            f"{text_of(str(root))} is not finished up to stage {stage}; write the code named above",
            "\n".join(dict.fromkeys(unfinished)),
        )
    used = sorted({parts[name] for name in theirs.keys() & parts.keys()})
    say(f"from {text_of(str(root))}: {len(theirs)} files, for the parts {', '.join(used)}")
    for reason in dict.fromkeys(ours.values()):
        which = ", ".join(part for part in ours if ours[part] == reason)
        say(f"from this checkout: the solution of {which}, because {reason}")
    for name in ignored_files(root, theirs):
        warn(
            f"{shown(root / name)} is left out, as in the grading; a file must be directly in "
            "own/, and its name may have only letters, digits and _.-"
        )
    if course.level == OPEN:
        reference = without_our_design(reference, course, list(ours))
    return with_files(reference, root, theirs)


def is_needed(part: str, stage: int) -> bool:
    """Returns whether the student's code of a part must run in the servers of a stage."""
    return part.startswith("e") or (part[0] <= str(stage) and part not in OPTIONAL_PARTS)


def check_version(root: Path, course: Course, parts: Mapping[str, str], stage: int) -> None:
    """Raises a Failure if a hand-out lacks needed exercises, or has others than this checkout."""
    handout = text_of(str(root))
    needed = {name: part for name, part in parts.items() if is_needed(part, stage)}
    if missing := sorted(part for part in needed.values() if not course.is_released(part)):
        last = int(missing[0][0]) - 1
        earlier = f", or run ./tinykv up --stage {last} --solution {handout}" if last > 1 else ""
        raise Failure(
            f"stage {stage} needs part {missing[0]}, which is not released in {handout} yet; "
            f"get it with ./tinykv update there{earlier}"
        )
    editable = set((root / EDITABLE).read_text(encoding="utf-8", errors="replace").split())
    editable.discard(tree.ENGINE_OF_STAGES)
    if different := sorted((editable - parts.keys()) | (needed.keys() - editable)):
        raise Failure(
            f"{handout} ({origin_of(root)}) and this checkout disagree about the files above; "
            f"check out that commit, or run ./tinykv handout --update {handout}",
            "\n".join(different),
        )


def origin_of(root: Path) -> str:
    """Returns the line that names the commit of a hand-out."""
    return read_text(root / HANDOUT).strip()


def has_own_engine(root: Path) -> bool:
    """Returns whether the stages of a hand-out run on the student's engine."""
    text = read(root, tree.ENGINE_OF_STAGES)
    return isinstance(text, bytes) and tree.OWN_ENGINE.encode() in re.sub(b"#.*", b"", text).split()


def read_part(root: Path, names: Collection[str]) -> dict[str, bytes | str]:
    """Reads the files of a part, and those in the folders own/ next to them."""
    folders = {(root / name).parent / "own" for name in names}
    added = [
        str(file.relative_to(root))
        for folder in sorted(folders)
        for file in sorted(folder.glob("*"))
        if file.suffix in grading().SOURCES and grading().PLAIN.fullmatch(file.name)
    ]
    return {name: read(root, name) for name in (*names, *added)}


def ignored_files(root: Path, taken: Collection[str]) -> list[str]:
    """Returns the C++ files in own/ that are not taken, although the student may build them."""
    folders = {(root / name).parent / "own" for name in taken}
    found = {
        str(file.relative_to(root))
        for folder in folders
        for file in folder.rglob("*")
        if file.suffix in grading().SOURCES and not file.name.startswith(".")
    }
    return sorted(found - set(taken))


def read(root: Path, name: str) -> bytes | str:
    """Returns the content of a student's file, or the reason why the grading refuses it."""
    try:
        return for_compiler(grading().read(root, name), name, "replace")
    except grading().Refused as why:
        return str(why)


@cache
def grading() -> ModuleType:
    """Returns the script that takes a student's files for the grading. It is in no package."""
    file = here().root / tree.EXTRAS / "assemble.py"
    spec = importlib.util.spec_from_file_location(file.stem, file)
    assert spec and spec.loader
    module = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    return module


def problems_of(root: Path, name: str, content: bytes | str) -> list[str]:
    """Returns a line for each open hole of a result of read(), or for its refusal."""
    file = shown(root / name)
    if isinstance(content, str):
        return [f"{file} {content}"]
    text = content.decode(errors="replace")
    code = cpp_text.code_of(text)
    return [
        f"{file}:{cpp_text.line_of(text, call.start())}: {call[1] or 'a hole'} is open"
        for call in OPEN_HOLE.finditer(text)
        if code[call.start()] != " "  # A comment may mention the call.
    ]


def without_our_design(reference: Tree, course: Course, given: Sequence[str]) -> Tree:
    """Drops what a hand-out of the open level lacks, because students may use the same names.

    The exercises of the parts in `given` stay as they are.
    """
    classes = tree.exercises_of(reference, open_classes.MANIFEST, given)
    classes = [one for one in tree.open_classes_of(reference, course) if one in classes]
    texts = tree.texts_of(reference)
    emptied = open_classes.emptied(texts, classes)
    removed = {name for one in classes for name in one.removed}
    # The database may need a helper that the hand-out lacks.
    for name in texts.keys() - removed - emptied.keys():
        for _, header in cpp_text.includes(texts[name]) if name.endswith((".h", ".cc")) else []:
            removed -= {header, f"{header.removesuffix('.h')}.cc"}
    return tree.without_files(tree.with_texts(reference, emptied), removed)


def with_files(reference: Tree, root: Path, files: Mapping[str, bytes]) -> Tree:
    """Returns a tree with a student's files, and the list that makes CMake compile them alone."""
    placed = {}
    for name, content in files.items():
        # With this line, compile errors and failed checks name the student's own file.
        line = f"#line 1 {json.dumps(str(root / name), ensure_ascii=False)}\n"
        text = line.encode(errors="surrogateescape") + content
        placed[name.removeprefix(tree.TRACK)] = File(text, 0o644)
    # CMake notices a new file only in a folder that it has seen before.
    folders = {posixpath.dirname(name).removesuffix("/own") for name in placed}
    texts = {posixpath.join(folder, tree.OWN_FOLDER): "" for folder in folders}
    texts[EDITABLE] = "".join(f"{name}\n" for name in sorted(placed))
    return tree.with_texts(reference | placed, texts)
