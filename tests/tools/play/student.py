"""Creates the hand-out of a student who has solved part 2a, except for some bugs."""

import contextlib
import subprocess
from collections.abc import Iterator
from pathlib import Path

from teaching.handout import tree
from teaching.mutants import patches
from tinykv.course import Course
from tinykv.workspace import here

from .reader import Reader

CORE = "stage2-raftkv/raft/"
COMMAND = ("./tinykv", "play")


def write_student(root: Path, *bugs: str) -> None:
    """Writes the tree, with the planted bugs of these IDs."""
    reference = tree.read_reference(here())
    handout = tree.plain_tree(reference, tree.origin(here()), Course(through="2"))
    solved = {name: reference[name] for name in handout if name.startswith(CORE)}
    tree.write_tree({**handout, **solved}, root)
    for bug in bugs:
        assert patches.Patches(here()).load(bug).apply(root) is None, bug


@contextlib.contextmanager
def playing(reader: Reader, root: Path, *words: str) -> Iterator[Reader]:
    """Runs ./tinykv play in the tree, and shows its page."""
    command = [*COMMAND, "--port", "0", *words]
    with subprocess.Popen(command, cwd=root, stdout=subprocess.PIPE, text=True) as server:
        try:
            assert server.stdout is not None
            line = next(line for line in server.stdout if line.startswith("open "))
            reader.visit(line.split()[1])
            yield reader
        finally:
            server.terminate()
    assert server.returncode == 0, server.returncode
