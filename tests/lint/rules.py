"""The house rules that no compiler checks. Each is a function from source files to findings.

A finding is a line "path:line: the mistake; the remedy".
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator
from pathlib import Path

from tinykv import cpp_text, holes
from tinykv.workspace import OWNER_LINES
from .comments import plain_comments
from .names import separate_names
from .source import ABOVE_THE_COURSE, LAYERS, TEST_HELPERS, Source, layer_of

Rule = Callable[[Path, Iterable[Source]], Iterator[str]]

FUNCTION_LINES_MAX = 70
FILE_LINES_MAX = 600
COLUMNS_MAX = 100

# A folder must not include these folders either, although they are lower layers.
FOREIGN = {
    **dict.fromkeys(
        ("lsm/", "database/compaction/"),
        ("proto/", "common/server/", "common/storage/", "common/client/"),
    ),
    "stage4-txn/mvcc/": ("stage2-raftkv/", "stage3-multiraft/"),
    "stage4-txn/txn/": ("stage2-raftkv/", "stage3-multiraft/"),
    # Worlds and shared libraries must not include the tasks that use them.
    **{
        f"graders/{folder}/": ("graders/stage", "graders/track-engine/")
        for folder in ("check", "cluster", "fakes", "lsm", "process", "sim", "sql", "task", "txn")
    },
}

# The behaviour of these folders may depend only on their inputs. Their tests may use threads.
DETERMINISTIC = re.compile(
    r"(lsm|stage4-txn)/|stage\d-\w+/(raft|raftstore|scheduler)/"
    r"|database/(compaction|dev|history|placement|raw|regions|server|tikv|txn)/"
)
NONDETERMINISM = {
    r"\b(system|steady|high_resolution)_clock\b": "a clock; take a Clock",
    r"\b(clock_gettime|gettimeofday|absl::Now|absl::GetCurrentTime\w+)\b": "a clock; take a Clock",
    r"\b(std::)?random_device\b": "randomness; take a Random",
    r"(?<![\w.>])s?rand\s*\(": "randomness; take a Random",
    r"\bstd::\w+_distribution\b": "randomness that differs between libraries; take a Random",
    r"\bstd::(ranges::)?(shuffle|sample)\b": "randomness that differs between libraries",
    r"\babsl::(BitGen|InsecureBitGen|Uniform)\b": "randomness; take a Random",
}
THREADS = {
    r"\bstd::(thread|jthread|async)\b": "a thread; take an Executor",
    r"\bstd::this_thread\b": "a thread; take an Executor or a Clock",
}


# Outside of graders and tests, only this file throws an exception, which is NotStarted.
THROWER = "common/base/your_code_here.cc"

SLEEP = r"\b(sleep_for|sleep_until|usleep|nanosleep|absl::SleepFor|(?<![\w.>])sleep(?=\())"


def matches(source: Source, pattern: str) -> Iterator[tuple[str, str]]:
    """Yields "path:line" and the text of each match outside of comments and literals."""
    for match in re.finditer(pattern, source.code):
        yield f"{source.path}:{cpp_text.line_of(source.code, match.start())}", match[0].strip()


def short_functions(_root: Path, sources: Iterable[Source]) -> Iterator[str]:
    """Reports functions that do not fit on a screen."""
    for source in sources:
        for function in cpp_text.functions(source.text):
            if function.length > FUNCTION_LINES_MAX:
                yield (
                    f"{source.path}:{function.first_line}: {function.name} has "
                    f"{function.length} lines; at most {FUNCTION_LINES_MAX}"
                )


def short_files(_root: Path, sources: Iterable[Source]) -> Iterator[str]:
    """Reports files that are too long. The lines that a hand-out adds do not count."""
    for source in sources:
        if (count := len(OWNER_LINES.sub("", source.text).splitlines())) > FILE_LINES_MAX:
            yield f"{source.path}:{FILE_LINES_MAX + 1}: {count} lines; at most {FILE_LINES_MAX}"


def short_lines(_root: Path, sources: Iterable[Source]) -> Iterator[str]:
    """Reports lines that are too long, except includes and web addresses."""
    for source in sources:
        for number, line in enumerate(source.text.splitlines(), start=1):
            unbreakable = line.startswith("#include") or "://" in line
            if len(line) > COLUMNS_MAX and not unbreakable:
                yield f"{source.path}:{number}: {len(line)} columns; at most {COLUMNS_MAX}"


def layered_includes(_root: Path, sources: Iterable[Source]) -> Iterator[str]:
    """Reports includes of higher layers."""
    for source in sources:
        if source.layer not in LAYERS:
            yield f"{source.path}:1: {source.layer}/ is not a layer; the layers are: {', '.join(LAYERS)}"
            continue
        for line, included in cpp_text.includes(source.text):
            if reason := forbidden(source, included):
                yield f"{source.path}:{line}: includes {included}; {reason}"


def forbidden(source: Source, included: str) -> str | None:
    """Returns the reason why `source` must not include a header, or None if it may."""
    target = layer_of(included)
    if target not in LAYERS:
        return None
    if included.startswith(ABOVE_THE_COURSE) and not str(source.path).startswith(ABOVE_THE_COURSE):
        return f"hand-outs lack {target}/"
    if included.endswith(TEST_HELPERS) and not source.is_test and not source.is_grader:
        return "only tests and graders may do this"
    if target == "graders" and source.is_test:
        return None
    if LAYERS.index(target) > LAYERS.index(source.layer):
        return f"{source.layer}/ is a lower layer than {target}/"
    for folder, foreign in FOREIGN.items():
        if source.path.as_posix().startswith(folder) and included.startswith(foreign):
            return f"{folder} must not depend on {included.rpartition('/')[0]}/"
    return None


def rooted_includes(root: Path, sources: Iterable[Source]) -> Iterator[str]:
    """Reports includes that are relative to the including file instead of the root."""
    for source in sources:
        for line, included in cpp_text.includes(source.text):
            beside = root / source.path.parent / included
            if not (root / included).exists() and beside.exists():
                right = beside.resolve().relative_to(root.resolve())
                yield f'{source.path}:{line}: includes "{included}"; from the root it is "{right}"'


def built_files(root: Path, sources: Iterable[Source]) -> Iterator[str]:
    """Reports .cc files that no CMakeLists.txt in their folder or above it names."""
    named: dict[Path, set[str]] = {}
    for source in sources:
        is_found_by_cmake = source.path.parts[0] == "engine-track" or source.path.parent.name == "own"
        if source.path.suffix != ".cc" or is_found_by_cmake:
            continue
        above = [Path(folder) for folder in source.path.parents]
        for folder in above:
            if folder not in named:
                named[folder] = words_of(root / folder / "CMakeLists.txt")
        if not any(str(source.path.relative_to(folder)) in named[folder] for folder in above):
            yield f"{source.path}:1: no CMakeLists.txt names it, so it is not built"


def words_of(cmake_file: Path) -> set[str]:
    """Returns the words of a CMake file without its comments."""
    if not cmake_file.is_file():
        return set()
    text = re.sub(r"#[^\n]*", "", cmake_file.read_text(encoding="utf-8"))
    return set(re.split(r'[\s()"]+', text))


def running_tests(_root: Path, sources: Iterable[Source]) -> Iterator[str]:
    """Reports tests that are disabled."""
    for source in sources:
        for place, text in matches(source, r"\bDISABLED_\w*"):
            yield f"{place}: {text} does not run; repair or remove it"


def determinism(_root: Path, sources: Iterable[Source]) -> Iterator[str]:
    """Reports clocks, randomness and threads in code that must be reproducible from a seed."""
    for source in sources:
        if not DETERMINISTIC.match(str(source.path)):
            continue
        banned = NONDETERMINISM if source.is_test else {**NONDETERMINISM, **THREADS}
        for pattern, why in banned.items():
            for place, text in matches(source, pattern):
                yield f"{place}: {text} is {why}"


def no_exceptions(_root: Path, sources: Iterable[Source]) -> Iterator[str]:
    """Reports exceptions outside of THROWER, graders and tests. Other code returns a Status."""
    for source in sources:
        if source.is_test or source.is_grader or str(source.path) == THROWER:
            continue
        for place, _ in matches(source, r"\bthrow\b(?!\s*;)"):
            yield f"{place}: throws; return a Status, or TKV_CHECK an invariant"


def no_sleeps(_root: Path, sources: Iterable[Source]) -> Iterator[str]:
    """Reports sleeps. They are too long on a fast machine and too short on a slow one."""
    for source in sources:
        for place, text in matches(source, SLEEP):
            yield f"{place}: {text} sleeps; wait for an event, or take a Clock"


def well_formed_holes(_root: Path, sources: Iterable[Source]) -> Iterator[str]:
    """Reports holes that cannot be cut out, and holes with the same name."""
    places: dict[str, str] = {}
    for source in sources:
        found, wrong = holes.find(source.text)
        yield from (f"{source.path}:{w.line}: {w.message}" for w in wrong)
        for hole in found:
            place = f"{source.path}:{hole.first_line}"
            if hole.id in places:
                yield f"{place}: hole {hole.id} is also at {places[hole.id]}; each hole needs its own name"
            places.setdefault(hole.id, place)


def undivided_files(_root: Path, sources: Iterable[Source]) -> Iterator[str]:
    """Reports files with holes that also contain given functions, or holes of several parts."""
    for source in sources:
        found, _ = holes.find(source.text)
        if not found:
            continue
        for hole in found:
            if hole.part != found[0].part:
                yield (
                    f"{source.path}:{hole.first_line}: hole {hole.id} is in a file of part "
                    f"{found[0].part}; move it to another file"
                )
        for function in cpp_text.functions(source.text):
            if not any(function.first_line < hole.first_line < function.last_line for hole in found):
                yield (
                    f"{source.path}:{function.first_line}: {function.name} is given, and the file "
                    "has holes; move one of them to another file"
                )


# The name of a rule is a statement that holds if there is no finding.
RULES: dict[str, Rule] = {
    "functions are short": short_functions,
    "files are short": short_files,
    "lines are short": short_lines,
    "includes respect the layers": layered_includes,
    "includes start at the root": rooted_includes,
    "every .cc is built": built_files,
    "names in unnamed namespaces differ within a target": separate_names,
    "no test is switched off": running_tests,
    "cores are deterministic": determinism,
    "only holes throw": no_exceptions,
    "nothing sleeps": no_sleeps,
    "holes are well-formed": well_formed_holes,
    "files with holes contain nothing else": undivided_files,
    "comments are sentences": plain_comments,
}
