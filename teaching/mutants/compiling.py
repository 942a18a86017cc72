"""Checks that all planted bugs compile, with few runs of the compiler and without making code.

Most of the compiler's time goes into headers. So one run reads all changed sources of a batch of
the build, and each function in them has the bodies of all its bugs, one after the other. A bug that
changes more than bodies and includes needs its files for itself, and may cause another run.
"""

import os
import re
import shlex
import shutil
import tempfile
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

from tests.lint.clang_tidy import compile_commands
from tinykv import build, cpp_text
from tinykv.console import Failure
from tinykv.files import SOURCES
from tinykv.grade.report import first_error
from tinykv.process import capture
from tinykv.workspace import Workspace

from ..handout.tree import File, write_tree
from .patches import Mutant, Patches
from .shared_build import pieces_of, wrong_bodies

PRESET = "release"
MAIN = "planted_bugs.cc"
INCLUDE = re.compile(r"^#include .*\n", re.MULTILINE)

# After this line, the compiler names the bug in its errors. ccache looks for no file named <…>.
MARKER = '\n#line 1 "<bug {}>"\n'
BLAMED = re.compile(r"^<bug (\S+)>:\d+:.*(?:error: |required from )", re.MULTILINE)

# ccache needs these settings for precompiled headers, and for files that were just written.
SLOPPINESS = "pch_defines,time_macros,include_file_mtime,include_file_ctime"


@dataclass(frozen=True)
class Batch:
    """Sources that the build compiles at once, and its command up to the names of the files."""

    sources: tuple[str, ...]
    command: tuple[str, ...]


@dataclass(frozen=True)
class Planted:
    """A bug with the new `texts` of its files.

    If it only changes bodies and adds includes, `bodies` has the former by file and piece, and
    `includes` has the latter. Otherwise, `bodies` is empty.
    """

    id: str
    texts: Mapping[str, str]
    bodies: Mapping[tuple[str, int], str]
    includes: str


def findings(workspace: Workspace) -> list[str]:
    """Returns a line for each planted bug or variant that does not apply or does not compile.

    REQUIRES: the preset release is built, because the sources include generated headers.
    """
    patches = Patches(workspace)
    compiler = Compiler(workspace, patches)
    errors: dict[str, str] = {}
    bugs_of: dict[Batch, list[Planted]] = defaultdict(list)
    for mutant in patches.select([]):
        if mutant.is_whole_solution:
            continue
        try:
            bug = planted(mutant, patches)
            for batch in dict.fromkeys(map(compiler.batch_of, compiler.sources_for(bug))):
                bugs_of[batch].append(bug)
        except Failure as failure:
            errors[mutant.id] = f"cannot be compiled: {failure.details or failure}"
    for batch, bugs in bugs_of.items():
        for run in runs_of(bugs):
            errors |= compiler.errors(batch, run)
    return [f"{patches.place(re.split('[+ ]', ids)[0])}: {ids} {errors[ids]}" for ids in errors]


def planted(mutant: Mutant, patches: Patches) -> Planted:
    """Applies a bug to copies of its files. Errors: Failure."""
    texts = mutant.changed_texts(patches.read)
    code = {name: text for name, text in texts.items() if name.endswith(SOURCES)}
    includes, without_them = "", {}
    for name, text in code.items():
        added = [one for one in INCLUDE.findall(text) if one not in (patches.read(name) or "")]
        includes += "".join(added)
        without_them[name] = "".join(one for one in text.splitlines(True) if one not in added)
    return Planted(mutant.id, code, wrong_bodies(patches.read, without_them), includes)


def runs_of(bugs: Sequence[Planted]) -> list[list[Planted]]:
    """Divides bugs into groups that one run of the compiler can check."""
    shared = [bug for bug in bugs if bug.bodies]
    runs = [shared] if shared else []
    for bug in (bug for bug in bugs if not bug.bodies):
        free = (run for run in runs if all(bug.texts.keys().isdisjoint(one.texts) for one in run))
        if run := next(free, None):
            run.append(bug)
        else:
            runs.append([bug])
    return runs


class Compiler:
    """Compiles sources with bugs, with the flags of the build. The checkout stays unchanged."""

    def __init__(self, workspace: Workspace, patches: Patches) -> None:
        self._workspace, self._read = workspace, patches.read
        self._batches = list(batches_of(workspace))

    def sources_for(self, bug: Planted) -> list[str]:
        """Returns the sources that a bug changes, and those next to its headers that use them."""
        found = [name for name in bug.texts if not name.endswith(".h")]
        for header in (name for name in bug.texts if name.endswith(".h")):
            users = [
                name
                for batch in self._batches
                for name in batch.sources
                if os.path.dirname(name) == os.path.dirname(header)
                and not name.endswith("_test.cc")
                and f'#include "{header}"' in (self._read(name) or "")
            ]
            found += users or [header]
        return found

    def batch_of(self, name: str) -> Batch:
        """Returns the batch of a source, or else that of its neighbours. Errors: Failure."""
        folder = os.path.dirname(name)
        own = [one for one in self._batches if name in one.sources]
        near = (one for one in self._batches if folder in map(os.path.dirname, one.sources))
        if batch := own[0] if own else next(near, None):
            return batch
        raise Failure(f"the build has no source in the folder of {name}")

    def errors(self, batch: Batch, bugs: Sequence[Planted]) -> dict[str, str]:
        """Returns the first error of each of these bugs that does not compile, by its id."""
        output = self._compile(batch, bugs) if bugs else None
        if output is None:
            return {}
        if len(bugs) == 1:
            return {bugs[0].id: f"does not compile: {first_error(output)}"}
        # One error may cause others, so each suspect is compiled alone.
        blamed = set(BLAMED.findall(output))
        suspects = [bug for bug in bugs if bug.id in blamed]
        suspects = suspects or [bug for bug in bugs if not bug.bodies]
        if not suspects:
            ids = " ".join(bug.id for bug in bugs)
            return {ids: f"do not compile together: {first_error(output)}"}
        found = self.errors(batch, [bug for bug in bugs if bug not in suspects])
        for bug in suspects:
            found |= self.errors(batch, [bug])
        return found

    def _compile(self, batch: Batch, bugs: Sequence[Planted]) -> str | None:
        """Returns the output of the compiler if it fails."""
        texts = dict(bugs[0].texts) if len(bugs) == 1 else self._with_all(bugs)
        wanted = {name for bug in bugs for name in self.sources_for(bug)}
        sources = [name for name in batch.sources if name in wanted]
        sources += sorted(name for name in wanted - {*sources} if self.batch_of(name) == batch)
        # Without this comment, ccache would not notice that a copy now hides a file of the tree.
        lines = [f"// {' '.join(sorted(texts))}", *(f'#include "{name}"' for name in sources)]
        texts[MAIN] = "".join(f"{line}\n" for line in lines)
        files = {n: File(text.encode(errors="surrogateescape"), 0o644) for n, text in texts.items()}
        compiler, *flags = batch.command
        words = [compiler, "-iquote", ".", *flags, "-fsyntax-only", "-c", MAIN]
        cache = ["ccache"] if shutil.which("ccache") else []
        settings = {**build.cache_settings(self._workspace), "CCACHE_SLOPPINESS": SLOPPINESS}
        # From any folder in build/, ccache sees the same relative paths.
        with tempfile.TemporaryDirectory(dir=self._workspace.root / "build") as folder:
            write_tree(files, Path(folder))
            status, output = capture([*cache, *words], cwd=Path(folder), env=settings)
        relative = build.relative(output, self._workspace.root)
        return re.sub(r"(?m)^\./", "", relative) if status != 0 else None

    def _with_all(self, bugs: Sequence[Planted]) -> dict[str, str]:
        """Returns the texts of the changed files, with all bugs of a group from runs_of()."""
        texts: dict[str, str] = {}
        includes: dict[str, str] = defaultdict(str)
        blocks: dict[str, dict[int, str]] = defaultdict(lambda: defaultdict(str))
        for bug in bugs:
            marker = MARKER.format(bug.id)
            if not bug.bodies:
                texts |= {name: marker + text for name, text in bug.texts.items()}
            elif bug.includes:
                for name in bug.texts:
                    includes[name] += marker + bug.includes
            for (name, at), body in bug.bodies.items():
                blocks[name][at] += f"{marker}{{{body}}}"
        for name, there in blocks.items():
            right = pieces_of(self._read(name) or "")
            pieces = list(right)
            for at, wrong in there.items():
                line = "".join(right[:at]).count("\n") + 1
                pieces[at] = f'{wrong}\n#line {line} "{name}"\n{{{right[at]}}}'
            top = f'{includes[name]}#line 1 "{name}"\n' if name in includes else ""
            texts[name] = top + "".join(pieces)
        return texts


def batches_of(workspace: Workspace) -> Iterator[Batch]:
    """Yields the batches of the build, and then the sources that it compiles alone."""
    commands = compile_commands(workspace.build(PRESET))
    for file in sorted(commands, key=lambda file: not file.name.endswith("_all.cc")):
        if file.name.endswith("_all.cc"):
            names = [name for _, name in cpp_text.includes(file.read_text(encoding="utf-8"))]
        else:
            names = [os.path.relpath(file, workspace.root)]
        words = shlex.split(commands[file])
        yield Batch(tuple(map(os.path.normpath, names)), tuple(words[: words.index("-o")]))
