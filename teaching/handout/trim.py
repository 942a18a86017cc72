"""Removes later stages and unit tests from a hand-out, and the links to files that it lacks.

For a release by stage, the CMake targets of the released parts and the includes of their sources
decide which code stays.
"""

import posixpath
import re
from collections.abc import Callable, Collection, Iterable, Mapping
from dataclasses import dataclass

from tinykv import cpp_text
from tinykv.course import Course

from .leaks import with_folders

# These come with the last stage.
FOR_THE_END = ("tools/tinykv/history.py", "tools/tinykv/soak/")
LAST_STAGE = "4"
# Stage 1 works without these targets, although others name them.
FOR_CLUSTERS = {"ctl_cluster"}
# The final projects need this target. They come with part 2c, which completes a store.
PROJECTS = "project_testing"

CMAKE = "CMakeLists.txt"
COMMAND = re.compile(
    r"^(?: *#.*\n)*+ *(?P<name>\w+)\((?P<words>(?:[^()#]|#.*|\([^()]*\))*+)\).*\n", re.MULTILINE
)
WORD = re.compile(r"[\w./+-]+")
DEFINES = re.compile(r"tinykv_(?:library|program|server|test|sync_points)")
EXTENDS = re.compile(r"add_dependencies|target_\w+|tinykv_embed|tinykv_extend")
ON_REQUEST = "tinykv_only_on_request"
# Only these files go with the tests that use them. A student's solution may need any other one.
HELPER = re.compile(r"^graders/|_test_util\.h$")
LINK = re.compile(r"\[(?P<text>[^\]]*)\]\((?!\w+:)(?P<path>[^)#\s]+)(?:#[^)\s]*)?\)")


@dataclass(frozen=True)
class Command:
    """A command of CMake in a folder. `words` are its arguments."""

    folder: str
    name: str
    words: tuple[str, ...]

    @property
    def target(self) -> str | None:
        """The target that it defines or extends, unless a variable has its name."""
        is_about_one = DEFINES.fullmatch(self.name) or EXTENDS.fullmatch(self.name)
        return self.words[0] if is_about_one and self.words[0] != "variable" else None

    def files(self) -> list[str]:
        """Returns the paths that its arguments would have if they were files."""
        return [path for word in self.words for path in (word, joined(self.folder, word))]

    def sources(self) -> dict[str, str]:
        """Returns the arguments that name sources, by their paths from the root."""
        return {joined(self.folder, word): word for word in self.words if word.endswith(".cc")}


def trimmed(
    texts: Mapping[str, str], course: Course, programs: Collection[str], unlinked: Collection[str]
) -> dict[str, str]:
    """Returns the files that stay, with their new texts. `programs` grade the released parts.

    A binary file has the empty text. Documents may link to `unlinked`, which `texts` lacks.
    """
    left = dict(texts)
    dropped: set[str] = set()
    stage = course.through[:1]
    if stage and stage < LAST_STAGE:
        left = {name: text for name, text in left.items() if not name.startswith(FOR_THE_END)}
        commands = commands_of(left)
        targets = needed_targets(commands, stage, programs)
        dropped = {one.target or "" for one in commands if DEFINES.fullmatch(one.name)} - targets
        kept = needed_code(left, [one for one in commands if one.target not in dropped])
        kept |= needed_documents(left, stage)
        kept |= {name for name in left if name.startswith("project/") and PROJECTS in targets}
        left = {name: text for name, text in left.items() if name in kept or is_always_needed(name)}
    later = with_folders(texts) - with_folders(left)
    missing = with_folders([*texts, *unlinked]) - with_folders(left)
    for name, text in left.items():
        if posixpath.basename(name) == CMAKE:
            left[name] = without_commands(name, text, dropped - {""}, later)
        elif name.endswith(".md"):
            left[name] = without_links(name, text, missing)
    return left


def with_only_tests(texts: Mapping[str, str], stays: Callable[[str], bool]) -> dict[str, str]:
    """Returns the files without those sources of unit tests for which `stays` is false.

    A test program without sources goes, too, and so do the helpers that nothing else needs.
    """
    left = dict(texts)
    commands = commands_of(texts)
    gone: set[str] = set()
    dropped: set[str] = set()
    for one in (one for one in commands if one.name == "tinykv_test"):
        sources = one.sources()
        gone |= (unwanted := {path for path in sources if not stays(path)})
        if unwanted == sources.keys():
            dropped.add(one.words[0])
        else:
            cmake = joined(one.folder, CMAKE)
            for path in unwanted:
                left[cmake] = without_word(left[cmake], sources[path])
    dropped |= helpers_of(dropped, commands)
    gone |= {path for one in commands if one.target in dropped for path in one.sources()}

    def included(name: str) -> list[str]:
        return [path for _, path in cpp_text.includes(texts.get(name, ""))]

    others = [name for name in texts if name.endswith(".cc") and name not in gone]
    gone |= set(filter(HELPER.search, closure(gone, included))) - closure(others, included)
    return {
        name: without_commands(name, text, dropped, ()) if name.endswith(CMAKE) else text
        for name, text in left.items()
        if name not in gone
    }


def helpers_of(tests: Collection[str], commands: Collection[Command]) -> set[str]:
    """Returns the targets in graders/ that only these tests need."""
    uses: dict[str, set[str]] = {}
    for one in (one for one in commands if one.name != ON_REQUEST):
        uses.setdefault(one.target or "", set()).update(one.words)
    of_tests = closure(tests, lambda target: uses.get(target, ()))
    defined = (one for one in commands if DEFINES.fullmatch(one.name))
    helpers = {one.words[0] for one in defined if HELPER.search(f"{one.folder}/")} & of_tests
    others = uses.keys() - helpers - set(tests)
    return helpers - closure(others, lambda target: uses.get(target, ()))


def without_word(cmake: str, word: str) -> str:
    """Returns the text of a CMakeLists.txt without an argument and the spaces before it."""
    return re.sub(rf"\s+{re.escape(word)}(?=[\s)])", "", cmake)


def joined(folder: str, path: str) -> str:
    """Returns a path from the root for one that is relative to a folder."""
    return posixpath.normpath(posixpath.join(folder, path))


def command_of(file: str, match: re.Match[str]) -> Command:
    """Returns the command of a match of COMMAND."""
    words = re.sub(r"#.*|\$\{TINYKV_TRACK\}", "", match["words"])
    words = re.sub(r"^\$\{\w+\}", "variable ", words)
    return Command(posixpath.dirname(file), match["name"], tuple(WORD.findall(words)))


def commands_of(texts: Mapping[str, str]) -> list[Command]:
    """Returns the commands of all CMakeLists.txt."""
    files = [name for name in texts if posixpath.basename(name) == CMAKE]
    return [command_of(name, match) for name in files for match in COMMAND.finditer(texts[name])]


def closure(begin: Iterable[str], next_to: Callable[[str], Iterable[str]]) -> set[str]:
    """Returns everything that can be reached from `begin`."""
    found, waiting = set(), list(begin)
    while waiting:
        if (name := waiting.pop()) not in found:
            found.add(name)
            waiting += next_to(name)
    return found


def needed_targets(commands: list[Command], stage: str, programs: Collection[str]) -> set[str]:
    """Returns the graders, the servers and the unit tests up to a stage, with all they need."""
    uses: dict[str, set[str]] = {}
    wanted = {*programs, "tinykv-ctl", *(["raft-play"] if "grade-2a" in programs else [])}
    wanted |= {PROJECTS} if "grade-2c" in programs else set()
    for one in commands:
        uses.setdefault(one.target or "", set()).update(one.words)
        if one.target and re.match(rf"stage[1-{stage}]-", one.folder) or one.name == "lsm_layer":
            wanted.update(one.words)
    unwanted = FOR_CLUSTERS if stage == "1" else set()
    return closure(wanted, lambda target: uses.get(target, set()) - unwanted)


def needed_code(texts: Mapping[str, str], commands: list[Command]) -> set[str]:
    """Returns the files of these commands, what they include, and the rest of their folders."""

    def included(name: str) -> list[str]:
        paths = [path for _, path in cpp_text.includes(texts.get(name, ""))]
        return [*paths, *(f"engine-track/{path}" for path in paths)]

    building = [one for one in commands if one.target or one.name in ("lsm_layer", "add_library")]
    named = [path for one in building for path in one.files()]
    code = closure(
        [*named, *(name for name in texts if name.startswith("engine-track/"))], included
    )
    folders = with_folders(
        [f"{one.folder}/{CMAKE}" for one in building if one.words[0] != "variable"]
    )
    used = with_folders(code & texts.keys())
    for name in texts:
        folder, base = posixpath.split(name)
        if base in (CMAKE, "points.toml", "costs.toml") and folder in folders:
            code.add(name)
        elif name.endswith("/own/README.md") and posixpath.dirname(folder) in used:
            code.add(name)
    return code


def needed_documents(texts: Mapping[str, str], stage: str) -> set[str]:
    """Returns the chapters up to a stage, and the other documents that they name."""
    later = re.compile(rf"docs/book/stage[^1-{stage}]/")
    has_track = any(name.startswith("engine-track/") for name in texts)
    book = {name for name in texts if name.startswith("docs/book/") and not later.match(name)}
    book = {name for name in book if has_track or not name.startswith("docs/book/engine/")}
    named = {path for name in book for path in re.findall(r"docs/[\w/-]+\.\w+", texts[name])}
    linked = {
        joined(posixpath.dirname(name), link["path"])
        for name in book
        for link in LINK.finditer(texts[name])
    }
    others = {path for path in named | linked if re.match(r"docs/(?!book/)", path)}
    return book | others | {"docs/reference/hand-out.md"}  # The README links to it.


def is_always_needed(name: str) -> bool:
    """Returns whether a file stays although no target and no chapter names it."""
    scripts = ("tools/tinykv/", "tools/main.py", "tools/toolchain.sh")
    tools = (*scripts, "common/cmake/", "graders/classroom/")
    is_protocol = name.startswith("proto/") and name.endswith((".proto", CMAKE))
    return "/" not in name or name.startswith((".", "graders/handout-files", *tools)) or is_protocol


def without_commands(name: str, text: str, targets: set[str], missing: Collection[str]) -> str:
    """Returns a CMakeLists.txt without these targets, and without missing folders and files."""

    def replaced(match: re.Match[str]) -> str:
        one = command_of(name, match)
        read = {"add_subdirectory": f"/{CMAKE}", "include": ""}.get(one.name)
        is_missing = read is not None and joined(one.folder, one.words[0] + read) in missing
        if one.target in targets or is_missing:
            return ""
        if one.name == ON_REQUEST and targets & set(one.words):
            return f"{one.name}({' '.join(w for w in one.words if w not in targets)})\n"
        return match[0]

    changed = COMMAND.sub(replaced, text).replace(f"{ON_REQUEST}()\n", "")
    changed = re.sub(r"^ *if\(.*\)\n *endif\(\)\n", "", changed, flags=re.MULTILINE)
    return text if changed == text else re.sub(r"\n{3,}", "\n\n", changed).rstrip() + "\n"


def without_links(name: str, text: str, missing: Collection[str]) -> str:
    """Returns Markdown in which links to missing files are plain text."""
    folder = posixpath.dirname(name)
    return LINK.sub(lambda m: m["text"] if joined(folder, m["path"]) in missing else m[0], text)
