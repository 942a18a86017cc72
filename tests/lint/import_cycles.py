"""The house rule that the packages and modules of ./tinykv do not import each other in a cycle.

The rule compares the entries of one folder, and a package stands for all its modules. The entries
of tools/tinykv and teaching count as those of one folder. Imports inside functions count, too.
"""

import ast
import graphlib
import itertools
import re
from collections.abc import Iterator
from importlib.util import resolve_name
from pathlib import Path

# Tests may import anything. The client for Python is no part of ./tinykv.
EXEMPT = re.compile(r"[/_]tests/|^clients/python/")

# These imports close a cycle on purpose. build has the flag --solution, which needs the generator
# of hand-outs and the sandbox, and both of them build, too.
ALLOWED = {("tinykv.solution", "teaching.solution_tree"), ("tinykv.solution", "teaching.sandboxed")}


def cycles(root: Path) -> list[str]:
    """Returns a finding for each import of the first cycle in a checkout."""
    places: dict[str, dict[str, str]] = {}  # The keys are the importer, and then what it imports.
    for file in sorted([*root.glob("tools/tinykv/**/*.py"), *root.glob("tools/product/**/*.py")]):
        own, shown = file.relative_to(root / "tools").with_suffix("").parts, file.relative_to(root)
        if EXEMPT.search(str(shown)):
            continue
        try:
            imports = list(imports_of(file, ".".join(own[:-1])))
        except (SyntaxError, ImportError, ValueError) as error:
            return [f"{shown}: cannot read its imports: {error}"]
        for line, name in imports:
            other = tuple(name.split("."))
            depth = next((n for n in range(2, len(own)) if own[:n] != other[:n]), len(own))
            importer, imported = ".".join(own[:depth]), ".".join(other[:depth])
            if (importer, imported) not in ALLOWED:
                places.setdefault(importer, {}).setdefault(imported, f"{shown}:{line}")
    try:
        graphlib.TopologicalSorter(places).prepare()
    except graphlib.CycleError as error:
        return [
            f"{places[importer][imported]}: {importer} imports {imported}, which is part of a "
            "cycle; move the shared code to a module of its own"
            for imported, importer in itertools.pairwise(error.args[1])
        ]
    return []


def imports_of(file: Path, package: str) -> Iterator[tuple[int, str]]:
    """Yields the line and the full name of each import of a file."""
    for node in ast.walk(ast.parse(file.read_bytes())):
        if isinstance(node, ast.Import):
            yield from ((node.lineno, alias.name) for alias in node.names)
        elif isinstance(node, ast.ImportFrom):
            module = resolve_name("." * node.level + (node.module or ""), package)
            yield from ((node.lineno, f"{module}.{alias.name}") for alias in node.names)
