"""The house rules for the imports of Python files. Imports inside functions count, too."""

import ast
import graphlib
import itertools
import re
from collections.abc import Iterator
from dataclasses import dataclass
from functools import cache
from importlib.util import resolve_name

from tinykv.console import Failure
from tinykv.files import listed
from tinykv.workspace import Workspace

from .source import ABOVE_THE_COURSE

# These folders have only tests and their helpers, which may import anything.
TESTS = re.compile(r".*/tests/|tests/(cluster|releases|tools)/")

# The full name of a module begins at the root, or after one of these folders.
IMPORT_FOLDER = re.compile(r"^(tools/(?!packaging/)|clients/python/|\.devcontainer/)")

# These imports break both rules on purpose. Commands of the course have the flag --solution in a
# checkout. It needs the generator of hand-outs and the sandbox, and both of them build, too.
ALLOWED = {("tinykv.solution", "teaching.solution_tree"), ("tinykv.solution", "teaching.sandboxed")}


@dataclass(frozen=True)
class Import:
    """An import of the name `imported` in a line of the file `path`."""

    path: str
    line: int
    imported: str


def module_of(path: str) -> str:
    """Returns the name by which other files import a file. That of a package ends with __init__."""
    return IMPORT_FOLDER.sub("", path).removesuffix(".py").replace("/", ".")


def cycles(workspace: Workspace) -> list[str]:
    """Returns a finding for each import of the first cycle. Errors: Failure.

    The rule compares the entries of one folder, and a package stands for all its modules. The
    entries of all top-level packages count as those of one folder.
    """
    places: dict[str, dict[str, str]] = {}  # The keys are the importer, and then what it imports.
    for one in imports_of(workspace):
        if one.path.startswith("clients/python/"):
            continue
        own, other = (parts_of(name) for name in (module_of(one.path), one.imported))
        depth = next((n for n in range(2, len(own)) if own[:n] != other[:n]), len(own))
        importer, imported = ".".join(own[:depth]), ".".join(other[:depth])
        places.setdefault(importer, {}).setdefault(imported, f"{one.path}:{one.line}")
    try:
        graphlib.TopologicalSorter(places).prepare()
    except graphlib.CycleError as error:
        return [
            f"{places[importer][imported]}: {importer} imports {imported}, which is part of a "
            "cycle; move the shared code to a module of its own"
            for imported, importer in itertools.pairwise(error.args[1])
        ]
    return []


def parts_of(name: str) -> list[str]:
    """Splits the name of a module. tools.packaging is a top-level package like the others."""
    return re.split(r"(?<!^tools)\.", name)


def upwards(workspace: Workspace) -> list[str]:
    """Returns a finding for each import of a folder that hand-outs lack. Errors: Failure."""
    above = (*(folder.replace("/", ".") for folder in ABOVE_THE_COURSE), "tinykv_client.")
    return [
        f"{one.path}:{one.line}: imports {one.imported}, which hand-outs lack"
        for one in imports_of(workspace)
        if f"{one.imported}.".startswith(above)
        and not one.path.startswith((*ABOVE_THE_COURSE, "docs/"))
    ]


def imports_of(workspace: Workspace) -> Iterator[Import]:
    """Yields the imports of all files but TESTS, except for the ALLOWED ones. Errors: Failure."""
    for path in listed(workspace, [".py"]):
        if not TESTS.match(path):
            for one in parsed(path, (workspace.root / path).read_bytes()):
                if (module_of(path), one.imported) not in ALLOWED:
                    yield one


@cache
def parsed(path: str, content: bytes) -> list[Import]:
    """Returns the imports of one file. Errors: Failure."""
    package = module_of(path).rpartition(".")[0]
    found: list[Import] = []
    try:
        for node in ast.walk(ast.parse(content)):
            if isinstance(node, ast.Import):
                found += (Import(path, node.lineno, alias.name) for alias in node.names)
            elif isinstance(node, ast.ImportFrom):
                module = resolve_name("." * node.level + (node.module or ""), package)
                found += (Import(path, node.lineno, f"{module}.{one.name}") for one in node.names)
    except (SyntaxError, ImportError, ValueError) as error:
        raise Failure(f"{path}: cannot read its imports: {error}") from error
    return found
