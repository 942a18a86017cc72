"""./tinykv mutants --changed REV: selects the mutants that a change affects, and a sample."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from pathlib import PurePosixPath

from tinykv import bug_file
from tinykv.console import Failure, say
from tinykv.git import git
from tinykv.workspace import Workspace

from .form import test_programs
from .patches import Mutant, Patches, diff_begin

# A sample contains about this many mutants, so that CI does not take longer with each new mutant.
SAMPLE_SIZE = 4
SAMPLES_MIN = 10


def choose(
    workspace: Workspace,
    patches: Patches,
    mutants: Sequence[Mutant],
    rev: str,
    rotation: int | None,
) -> list[Mutant]:
    """Returns the mutants that changes since `rev` affect, and one of the samples of the others.

    `rotation` selects the sample; by default, the current commit does. Prints the selection with
    its reasons. If `rev` is unknown, as in a shallow clone, returns only the sample.
    """
    changed = changed_files(workspace, rev)
    if changed is None:
        say(f"'{rev}' is not a commit of this repository, so only a sample of the mutants runs")
        affected = {}
    else:
        sources = Sources(workspace, mutants)
        found = {mutant.id: sources.reason(mutant, changed) for mutant in mutants}
        found |= {id_: "is new" for id_ in new_patches(workspace, patches, found, rev, changed)}
        affected = {id_: reason for id_, reason in found.items() if reason}
        say(f"{len(affected)} of {len(mutants)} mutants are affected by changes since {rev}")
        for id_, reason in affected.items():
            say(f"  {id_}: {reason}")
    samples = max(SAMPLES_MIN, len(mutants) // SAMPLE_SIZE)
    number = (commit_number(workspace) if rotation is None else rotation) % samples
    sample = [mutant.id for mutant in mutants[number::samples] if mutant.id not in affected]
    say(
        f"sample {number} (of 0 to {samples - 1}) of the other mutants: {' '.join(sample) or 'empty'}"
    )
    return [mutant for mutant in mutants if mutant.id in affected or mutant.id in sample]


def changed_files(workspace: Workspace, rev: str) -> set[str] | None:
    """Returns the files that differ between a commit and the working tree.

    Files that were only renamed are left out. If the commit is unknown, returns None.
    """
    answer = git(workspace.root, "diff", "--name-status", "-z", "--find-renames", rev, "--")
    if answer.returncode != 0:
        return None
    words = iter(answer.stdout.split("\0"))
    found = set()
    for status in words:
        if status:
            names = {next(words), next(words)} if status[0] in "RC" else {next(words)}
            found |= set() if status == "R100" else names
    new = git(workspace.root, "ls-files", "-z", "--others", "--exclude-standard").stdout
    return found | set(new.split("\0")) - {""}


def new_patches(
    workspace: Workspace, patches: Patches, ids: Collection[str], rev: str, changed: Collection[str]
) -> list[str]:
    """Returns the mutants that are new since `rev`, or contain another bug than in `rev`.

    A bug whose context was renewed, or that has moved to another file, is still the same bug.
    """
    old: dict[str, list[str]] = {}
    new: dict[str, list[str]] = {}
    folders = {PurePosixPath(patches.name(folder)) for folder in patches.folders}
    for name in changed:
        if PurePosixPath(name).parent in folders:
            old |= essences(name, git(workspace.root, "show", f"{rev}:{name}").stdout)
            new |= essences(name, patches.read(name) or "")
    different = {id_ for id_ in new if new[id_] != old.get(id_)}
    for id_, file in patches.solutions.items():
        if any(name.startswith(f"{patches.name(file.parent)}/") for name in changed):
            different.add(id_)
    return [id_ for id_ in ids if different.intersection(id_.split("+"))]


def essences(name: str, text: str) -> dict[str, list[str]]:
    """Returns the head and the changed lines of each bug in a file. An invalid file has none."""
    path, found = PurePosixPath(name), {}
    try:
        if path.suffix == bug_file.SUFFIX:
            for bug in bug_file.parse(name, text):
                lines = [line for one in bug.replacements for line in one.lines]
                found[bug.id] = essence(bug.head, lines)
        elif path.suffix == ".patch":
            begin = diff_begin(text)
            found[path.stem] = essence(text[:begin], text[begin:].splitlines())
    except (Failure, ValueError):
        return {}
    return found


def essence(head: str, lines: Sequence[str]) -> list[str]:
    """Returns a head and the changed lines of a diff, without their context."""
    changes = [line for line in lines if line[:1] in ("+", "-") and line[:3] not in ("+++", "---")]
    return [head, *changes]


def commit_number(workspace: Workspace) -> int:
    """Returns a number that depends only on the current commit."""
    return int(git(workspace.root, "rev-parse", "--short=8", "HEAD").stdout.strip() or "0", 16)


class Sources:
    """The source files that define the tasks and the tests of some mutants."""

    def __init__(self, workspace: Workspace, mutants: Sequence[Mutant]) -> None:
        tasks = {task for mutant in mutants for task in mutant.tasks}
        self._tests: Mapping[str, list[str]] = test_programs(workspace)
        self._tasks: dict[str, list[str]] = {task: [] for task in tasks}
        for file in sorted((workspace.root / "graders").rglob("*.cc")):
            text = file.read_text(encoding="utf-8", errors="replace")
            for task in tasks:
                if f'"{task}"' in text:
                    self._tasks[task].append(str(file.relative_to(workspace.root)))

    def reason(self, mutant: Mutant, changed: Collection[str]) -> str:
        """Returns the reason why a change of these files affects a mutant, or ""."""
        for file in mutant.files:
            if file in changed:
                return f"{file} has changed"
        for names, sources in ((mutant.tasks, self._tasks), (mutant.tests, self._tests)):
            for name in names:
                for file in sources.get(name, []):
                    if file in changed:
                        return f"{file}, which defines {name}, has changed"
        return ""
