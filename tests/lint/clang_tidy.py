"""Runs clang-tidy on all cores, with several files in each run.

Skips unchanged files in which it found nothing the last time.
"""

from __future__ import annotations

import hashlib
import json
import re
import subprocess
import tempfile
from collections.abc import Callable, Iterable, Iterator, Sequence
from concurrent.futures import FIRST_COMPLETED, ThreadPoolExecutor, wait
from dataclasses import dataclass, field
from functools import cache
from pathlib import Path

from tinykv import cpp_text, packages
from tinykv.console import Failure
from tinykv.files import cache_folder, write_atomically
from tinykv.process import capture, cores
from tinykv.workspace import Workspace
from . import batches
from .batches import Source

CLANG_TIDY = "clang-tidy-22"

# The compile commands are for g++, so clang must ignore warning options that it does not know. Only
# clang checks the lock annotations. Debian's Asio must be told that clang supports coroutines.
# After an error, clang omits some warnings.
EXTRA_ARGUMENTS = [
    "-Wno-error",
    "-Wno-unknown-warning-option",
    "-Wno-#warnings",
    "-Wthread-safety",
    "-DASIO_HAS_CO_AWAIT=1",
    "-DASIO_HAS_STD_COROUTINE=1",
]

# In a hand-out, the holes leave some code unused.
HANDOUT_ARGUMENTS = ["--checks=-misc-unused-parameters", "--extra-arg=-Wno-unused-private-field"]

INCLUDE_FOLDER = re.compile(r" -(?:I|isystem )(\S+)")

# No check reads such a line, so a reworded contract does not make clang-tidy read half the tree.
PLAIN_COMMENT = re.compile(rb"^ *//(?!.*(?:NOLINT|\\$)).*\n", re.MULTILINE)

FINDING = re.compile(r"^(/[^:\n]+):(\d+):\d+: (?:warning|error): ", re.MULTILINE)

# The sources of a batch can cause these findings in each other. They count only for one source.
CLASH = re.compile(
    rf"\[clang-diagnostic-(?:error|shadow)|\[bugprone-forward-declaration-|{CLANG_TIDY} failed"
)


@dataclass
class Outcome:
    """The findings of clang-tidy, and how many files it has analysed."""

    findings: list[str] = field(default_factory=list)
    analysed: int = 0
    unchanged: int = 0


def analyse(
    workspace: Workspace,
    sources: Iterable[Path],
    progress: Callable[[str], None],
    only_these: bool = False,
) -> Outcome:
    """Analyses those of `sources` that the preset `lint` compiles.

    With `only_these`, ignores findings in all other files.
    """
    commands = compile_commands(workspace.build("lint"))
    files = list(sources)
    # The rule "every .cc is built" reports the other files.
    built = {source: commands[source] for source in sources_for(files, commands)}
    clean = CleanFiles(cache_folder() / f"clang-tidy-{'new' if only_these else 'all'}.json")
    digests = digests_of(workspace, built)
    names = {str(file.relative_to(workspace.root)) for file in files}

    def counts(finding: str) -> bool:
        is_failure = "[clang-diagnostic-error]" in finding or f"{CLANG_TIDY} failed" in finding
        return not only_these or is_failure or finding.partition(":")[0] in names

    includes = Includes()
    todo = [
        Source(path, batches.flags_of(command), frozenset(includes.of(path, command)))
        for path, command in built.items()
        if not clean.holds(path.relative_to(workspace.root), digests[path])
    ]
    outcome = Outcome(unchanged=len(built) - len(todo))
    found: set[str] = set()  # Report a finding in a header only once.
    try:
        for batch, all_findings in analyse_batches(workspace, batches.plan(todo)):
            findings = list(filter(counts, all_findings))
            found.update(findings)
            outcome.analysed += len(batch)
            progress(f"{outcome.analysed}/{len(todo)}")
            for source in set(batch).difference(concerned(workspace, batch, findings)):
                clean.add(source.path.relative_to(workspace.root), digests[source.path])
    finally:
        clean.save()
    outcome.findings = sorted(found)
    return outcome


def analyse_batches(
    workspace: Workspace, planned: Iterable[list[Source]]
) -> Iterator[tuple[list[Source], list[str]]]:
    """Returns each batch with its findings. Splits a batch whose sources may clash."""
    pool = ThreadPoolExecutor(cores())
    try:
        running = {pool.submit(analyse_batch, workspace, batch): batch for batch in planned}
        while running:
            for future in wait(running, return_when=FIRST_COMPLETED).done:
                batch, findings = running.pop(future), future.result()
                clashes = list(filter(CLASH.search, findings))
                if len(batch) == 1 or not clashes:
                    yield batch, findings
                    continue
                for part in batches.split(batch, concerned(workspace, batch, clashes)):
                    running[pool.submit(analyse_batch, workspace, part)] = part
    finally:
        pool.shutdown(cancel_futures=True)


def concerned(workspace: Workspace, batch: list[Source], findings: list[str]) -> list[Source]:
    """Returns the sources that contain or include a finding. One in another file concerns all."""
    files = {workspace.root / finding.partition(":")[0] for finding in findings}
    if files.difference(*(source.closure for source in batch)):
        return batch
    return [source for source in batch if files & source.closure]


def sources_for(files: list[Path], commands: dict[Path, str]) -> list[Path]:
    """Returns the compiled ones of `files`, and a source for each header that these lack."""
    includes = Includes()

    def closure(source: Path) -> set[Path]:
        return includes.of(source, commands[source])

    chosen = [file for file in files if file in commands]
    headers = {file for file in files if file.suffix == ".h"}.difference(*map(closure, chosen))
    for source in sorted(commands):
        if headers and source.exists() and headers & closure(source):
            headers -= closure(source)
            chosen.append(source)
    return chosen


def analyse_batch(workspace: Workspace, batch: Sequence[Source]) -> list[str]:
    """Returns the findings in some sources and in our headers that they include."""
    first = batch[0]
    if len(batch) == 1:
        result = run(workspace, first.path, first.flags)
        output = result.stdout
    else:
        texts = {source.path: source.path.read_bytes() for source in batch}
        # The file is below the root, so that clang-tidy finds its configuration.
        with tempfile.TemporaryDirectory(prefix="batch-", dir=workspace.build("lint")) as folder:
            file = Path(folder) / "batch.cc"
            batches.write(texts, file)
            result = run(workspace, file, first.flags)
        output = batches.located(result.stdout, texts, file)
    findings = findings_in(output, workspace.root)
    if result.returncode != 0 and not findings:
        return [f"{first.path.relative_to(workspace.root)}: {CLANG_TIDY} failed: {result.stderr}"]
    return findings


def run(workspace: Workspace, file: Path, flags: Sequence[str]) -> subprocess.CompletedProcess[str]:
    """Runs clang-tidy on one file."""
    command = [
        CLANG_TIDY,
        "--quiet",
        # Generated headers count as system headers, whose findings are never reported.
        f"--header-filter=^{re.escape(str(workspace.root))}/",
        f"--extra-arg=--gcc-install-dir={gcc_folder()}",
        *(f"--extra-arg={argument}" for argument in EXTRA_ARGUMENTS),
        *(HANDOUT_ARGUMENTS if workspace.is_handout else []),
        *(str(file), "--", *flags),
    ]
    return subprocess.run(command, capture_output=True, text=True, errors="replace", check=False)


def findings_in(output: str, root: Path) -> list[str]:
    """Splits the output of clang-tidy. A finding is a message with the lines that explain it."""
    begins = [match.start() for match in FINDING.finditer(output)]
    ends = [*begins[1:], len(output)]
    pieces = [output[begin:end].rstrip() for begin, end in zip(begins, ends)]
    return [piece.replace(f"{root}/", "") for piece in pieces]


@cache
def gcc_folder() -> Path:
    """Returns the folder of the g++ headers, so that clang uses the same standard library."""
    answer = subprocess.run(
        ["g++", "-print-libgcc-file-name"], capture_output=True, text=True, check=True
    )
    return Path(answer.stdout.strip()).parent


def compile_commands(folder: Path) -> dict[Path, str]:
    """Returns the compile command of each source of a build folder."""
    file = folder / "compile_commands.json"
    if not file.exists():
        raise Failure(f"{file} is missing; cmake writes it")
    return {Path(entry["file"]): entry["command"] for entry in json.loads(file.read_text())}


class CleanFiles:
    """Remembers files without findings, each with a digest of everything that clang-tidy read."""

    def __init__(self, path: Path) -> None:
        self._path = path
        try:
            self._digests = json.loads(path.read_text(encoding="utf-8"))
        except (OSError, ValueError):
            self._digests = {}

    def holds(self, source: Path, digest: str) -> bool:
        """Returns whether `source` was clean with this digest."""
        return self._digests.get(str(source)) == digest

    def add(self, source: Path, digest: str) -> None:
        """Remembers a clean source."""
        self._digests[str(source)] = digest

    def save(self) -> None:
        """Writes all digests to the file, atomically."""
        self._path.parent.mkdir(parents=True, exist_ok=True)
        write_atomically(self._path, json.dumps(self._digests, indent=1))


def digests_of(workspace: Workspace, commands: dict[Path, str]) -> dict[Path, str]:
    """Returns a digest for each source.

    It covers the source, the headers of the project that it includes, the compile command, the
    configuration, and the versions of clang-tidy and the libraries. It does not depend on the place
    of the checkout.
    """
    common = hashlib.sha256()
    common.update(capture(["dpkg-query", "--show", *packages.BUILD, *packages.LINT])[1].encode())
    common.update((workspace.root / ".clang-tidy").read_bytes())
    common.update(" ".join(EXTRA_ARGUMENTS).encode())
    includes = Includes()
    root = str(workspace.root)
    result = {}
    for source, command in commands.items():
        whole = common.copy()
        whole.update(command.replace(root, "").encode())
        for file in sorted(includes.of(source, command)):
            whole.update(str(file).replace(root, "").encode() + b"\0" + includes.digest(file))
        result[source] = whole.hexdigest()
    return result


class Includes:
    """Finds the files that a source includes in quotes. It reads each file only once."""

    def __init__(self) -> None:
        self._files: dict[Path, tuple[bytes, list[str]]] = {}

    def of(self, source: Path, command: str) -> set[Path]:
        """Returns `source` and all files that it includes with this command, also indirectly."""
        folders = [Path(folder) for folder in INCLUDE_FOLDER.findall(command)]
        found = {source}
        todo = [source]
        while todo:
            for name in self._read(todo.pop())[1]:
                places = (folder / name for folder in folders)
                file = next(filter(self._exists, places), None)
                if file is not None and file not in found:
                    found.add(file)
                    todo.append(file)
        return found

    def digest(self, file: Path) -> bytes:
        """Returns a digest of the content of a file. That of a header omits plain comments."""
        return self._read(file)[0]

    def _exists(self, file: Path) -> bool:
        return file in self._files or file.is_file()

    def _read(self, file: Path) -> tuple[bytes, list[str]]:
        """Returns the digest of a file and the names that it includes."""
        if file not in self._files:
            content = file.read_bytes()
            names = [name for _, name in cpp_text.includes(content.decode(errors="replace"))]
            code = PLAIN_COMMENT.sub(b"", content) if file.suffix == ".h" else content
            self._files[file] = (hashlib.sha256(code).digest(), names)
        return self._files[file]
