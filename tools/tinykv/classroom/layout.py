"""Finds the place in the release for each file of a submission, however it was packed."""

import os
import posixpath
import re
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass

from ..console import Failure
from ..files import SOURCES
from ..grade import points
from ..grade.report import printable
from ..workspace import EDITABLE, HANDOUT, Workspace
from .archives import Files

NESTING_MAX = 4
NAMES_SHOWN = 5

OWNER = re.compile(rb"// (?:YOURS, part (\w+)|(GIVEN):)")

# Canvas and browsers give a second upload a name like raft_log-1.cc or raft_log (1).cc.
NUMBERED = re.compile(r"(?:-\d+| ?\(\d+\))(?=\.\w+$)")


@dataclass(frozen=True)
class Arranged:
    """The files of a submission, by their paths in the release."""

    contents: dict[str, bytes]
    notes: list[str]


def editable_files(release: Workspace) -> dict[str, str]:
    """Returns the files that students edit, each with its part or the empty text."""
    names = (release.root / EDITABLE).read_text(encoding="utf-8").split()
    files = {name: release.root / name for name in names}
    return {n: owner_of(file.read_bytes()) if file.is_file() else "" for n, file in files.items()}


def owner_of(content: bytes) -> str:
    """Returns the part that the first line of a source names, or GIVEN, or the empty text."""
    match = OWNER.search(content[:40].replace(b"\0", b""))
    return (match[1] or match[2]).decode() if match else ""


def needed_files(release: Workspace, parts: Sequence[str]) -> list[str]:
    """Returns the editable files of these parts, and then those of the earlier parts."""
    graded = {task.part for task in points.load(release).chosen(parts, ())}
    last = max((part for part in graded if part[0].isdigit()), default="")
    editable = editable_files(release)
    names = [name for name, part in editable.items() if part in graded or part <= last]
    return sorted(names, key=lambda name: (editable[name] not in graded, editable[name]))


def arranged(release: Workspace, files: Files, parts: Sequence[str]) -> Arranged:
    """Opens inner archives if necessary, and places the files. Errors: Failure."""
    editable = editable_files(release)
    root = root_of(files.contents, editable)
    for _ in range(NESTING_MAX):
        if root is None and files.archives:
            files.open_archives()
            root = root_of(files.contents, editable)
    inside = {} if root is None else below(files.contents, root)
    placed = {f"{root}{name}" for name in inside if os.path.isfile(release.root / name)}
    loose = {name: text for name, text in files.contents.items() if name not in placed}
    missing = {name: part for name, part in editable.items() if name not in inside}
    moves = matched(loose, missing, is_strict=root is None)
    if root is None and not moves:
        example = [*needed_files(release, parts), *editable][0]
        causes = [f"it has none of the files that students edit, such as {example}"]
        if files.archives:
            causes.append(f"its archives are nested more than {NESTING_MAX} deep")
        raise Failure("; ".join([*files.notes[:NAMES_SHOWN], *causes]))
    moves |= own_files(loose, moves)
    notes = list(files.notes)
    if root is None:
        rest = {name: text for name, text in loose.items() if owner_of(text) != "GIVEN"}
        unused = [name for name in rest if name.endswith(SOURCES) and name not in moves]
        why = "no file that students edit has this name, and it is in no folder own/"
    else:
        outside = [name for name in loose if not name.startswith(root) and name not in moves]
        copies = set(inside.values())
        unused = [name for name in outside if name.endswith(SOURCES) and loose[name] not in copies]
        why = f"it is outside of the tree {printable(root)}"
    notes += [f"{printable(name)}: ignored, since {why}" for name in unused[:NAMES_SHOWN]]
    if len(unused) > NAMES_SHOWN:
        notes.append(f"{len(unused) - NAMES_SHOWN} more files are ignored for the same reason")
    contents = {name: text for name, text in inside.items() if f"{root}{name}" not in moves}
    return Arranged(contents | {target: loose[name] for name, target in moves.items()}, notes)


def below(contents: Mapping[str, bytes], root: str) -> dict[str, bytes]:
    """Returns the files whose path begins with `root`, without this beginning."""
    return {name[len(root) :]: text for name, text in contents.items() if name.startswith(root)}


def root_of(contents: Mapping[str, bytes], editable: Collection[str]) -> str | None:
    """Returns the outermost folder that is a student's tree, as a prefix of paths.

    Errors: Failure if there are several with different solutions.
    """

    def rank(root: str) -> tuple[bool, int]:
        return "/." in f"/{root}", root.count("/")

    def solution(root: str) -> dict[str, bytes]:
        tree = below(contents, root)
        return {name: tree[name] for name in tree if name in editable or "/own/" in name}

    for signs in ([HANDOUT], editable):
        ends = [(name, sign) for sign in signs for name in contents if name.endswith(sign)]
        roots = {name[: -len(sign)] for name, sign in ends if f"/{name}".endswith(f"/{sign}")}
        best = min(map(rank, roots), default=None)
        found = sorted(root for root in roots if rank(root) == best)
        if len(found) > NAMES_SHOWN or any(solution(one) != solution(found[0]) for one in found):
            if signs is editable:
                return None  # The files of one solution may be spread over several folders.
            names = ", ".join(printable(root.rstrip("/")) for root in found[:3])
            raise Failure(f"it has several trees: {names}")
        if found:
            return found[0]
    return None


def matched(
    loose: Mapping[str, bytes], missing: Mapping[str, str], is_strict: bool
) -> dict[str, str]:
    """Returns the editable file that each loose file stands for, by its name.

    Errors: if `is_strict`, Failure for a name that is ambiguous. Otherwise, it is left out.
    """
    targets: dict[str, list[str]] = {}
    for target in missing:
        targets.setdefault(posixpath.basename(target).lower(), []).append(target)
    offers: dict[str, list[str]] = {}
    for name, content in loose.items():
        named = targets.get(NUMBERED.sub("", posixpath.basename(name)).lower(), [])
        owner = owner_of(content)
        if owner == "GIVEN" or posixpath.dirname(name).endswith("/own"):
            continue
        fits = {one: (shared_folders(name, one), missing[one] == owner) for one in named}
        best = [one for one in named if fits[one] == max(fits.values())]
        if len(best) == 1:
            offers.setdefault(best[0], []).append(name)
        elif best and is_strict:
            raise Failure(f"{printable(name)} could be {' or '.join(best)}; use ./tinykv submit")
    moves = {}
    for target, names in offers.items():
        most = max(shared_folders(name, target) for name in names)
        closest = [name for name in names if shared_folders(name, target) == most]
        if len({loose[name] for name in closest}) == 1:
            moves[closest[0]] = target
        elif is_strict:
            raise Failure(f"it has several versions: {', '.join(map(printable, closest[:3]))}")
    return moves


def shared_folders(one: str, other: str) -> int:
    """Returns in how many of their innermost folders two paths agree."""
    pairs = list(zip(one.split("/")[-2::-1], other.split("/")[-2::-1], strict=False))
    return next((at for at, pair in enumerate(pairs) if pair[0] != pair[1]), len(pairs))


def own_files(loose: Collection[str], moves: Mapping[str, str]) -> dict[str, str]:
    """Returns the places of the files in a folder own/ that lies next to a moved file."""
    folders: dict[str, set[str]] = {}
    for name, target in moves.items():
        own, place = (posixpath.join(posixpath.dirname(one), "own") for one in (name, target))
        folders.setdefault(own, set()).add(place)
    return {
        name: posixpath.join(min(places), posixpath.basename(name))
        for name in loose
        if len(places := folders.get(posixpath.dirname(name), set())) == 1
    }
