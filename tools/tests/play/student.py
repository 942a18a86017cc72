"""Creates the hand-out of a student who has solved part 2a, except for some bugs."""

from __future__ import annotations

from pathlib import Path

from tinykv.course import Course
from tinykv.handout import tree
from tinykv.mutants import patches
from tinykv.workspace import here

CORE = "stage2-raftkv/raft/"


def write_student(root: Path, *bugs: str) -> None:
    """Writes the tree, with the planted bugs of these IDs."""
    reference = tree.read_reference(here())
    handout = tree.plain_tree(reference, tree.origin(here()), Course(through="2"))
    solved = {name: reference[name] for name in handout if name.startswith(CORE)}
    tree.write_tree({**handout, **solved}, root)
    for bug in bugs:
        patch = reference[f"graders/mutants/{bug}.patch"].content.decode()
        assert patches.apply(root, patch) is None, bug
