"""Copies launcher.py and the running Python into the archive, so that its users need no Python."""

import json
import shutil
from pathlib import Path

from tinykv.classroom import exposed
from tinykv.cluster.installed import INTERPRETER
from tinykv.process import output_of

from . import launcher, libraries

# The system's Python may be too old for the launcher.
PYTHON = exposed.python()

# The archive has the whole standard library except these parts, because a module may import
# another one only in a rare case. It lacks the compiled modules that need a further library,
# unless the launcher loads them.
UNUSED = (
    *("__pycache__", "config-*", "*-packages", "lib-dynload", "sitecustomize.py", "EXTERNALLY-*"),
    *("asyncio", "distutils", "ensurepip", "idlelib", "lib2to3", "pydoc*", "test", "tkinter"),
    *("turtle*", "unittest", "venv", "xml*"),
)
TEST_MODULES = ("_test", "_ctypes_test", "_xx", "xx")

# Prints the files of os, and of the modules that the launcher loads. The arguments are the
# checkout, and the modules to import.
LIST_MODULES = """
import importlib, json, os, sys
sys.path[:0] = [sys.argv[1], os.path.join(sys.argv[1], "tools")]
for name in sys.argv[2:]:
    importlib.import_module(name)
files = {getattr(module, "__file__", None) for module in sys.modules.values()} - {None}
print(json.dumps([os.__file__, sorted(files)]))
"""

# Compiles the files in the arguments. The results stay valid if a copy changes the files' times.
COMPILE = """
import py_compile, sys
mode = py_compile.PycInvalidationMode.CHECKED_HASH
for file in sys.argv[1:]:
    py_compile.compile(file, doraise=True, invalidation_mode=mode)
"""


def add(tools: Path, root: Path) -> dict[Path, Path]:
    """Copies the files into the archive at `root`. Maps each copy of machine code to its source."""
    commands = [command.load().__module__ for command in launcher.COMMANDS.values()]
    # Each connection needs the codec idna.
    modules = [launcher.__name__, *commands, "encodings.idna"]
    python: list[str | Path] = [PYTHON, "-I", "-S", "-B", "-c"]
    landmark, loaded = json.loads(output_of([*python, LIST_MODULES, tools.parent, *modules]))
    standard = Path(landmark).parent
    # Python looks for lib/python3.N/os.py in the parents of its own file.
    library = root / "lib" / standard.name
    shutil.copytree(standard, library, ignore=shutil.ignore_patterns(*UNUSED))
    (library / "lib-dynload").mkdir()
    copies = {root / INTERPRETER: PYTHON}
    for module in standard.glob("lib-dynload/*.so"):
        if not module.name.startswith(TEST_MODULES) and not libraries.loaded_by(module):
            loaded.append(module)
    for file in map(Path, loaded):
        # The names of our modules begin with tinykv or with tools.packaging.
        bases = {tools / "tinykv": tools, tools: tools.parent}
        base = next((bases[folder] for folder in bases if file.is_relative_to(folder)), standard)
        copies[library / file.relative_to(base)] = file
    for copy, file in copies.items():
        copy.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(file, copy)
    sources = [copy.relative_to(root) for copy in copies if copy.suffix == ".py"]
    output_of([*python, COMPILE, *sources], root)
    return {copy: file for copy, file in copies.items() if copy.suffix != ".py"}
