"""Finds the sources in a student's tree that the official grading will ignore."""

import hashlib
import posixpath
import re
from collections.abc import Container, Iterator, Mapping, Sequence
from dataclasses import dataclass

from .files import SOURCES, editable_names, listed
from .git import git
from .text import read_text
from .workspace import EDITABLE, Workspace

# Each line of this file has the digest and the name of a source that the hand-out came with.
DIGESTS = "graders/handout-digests.txt"
BUILD_FILES = ("CMakeLists.txt", ".cmake", ".proto")
FILES_SHOWN = 10
PROJECT_BRANCH = "final"  # The book tells teams to change given files on this branch.
INCLUDE = re.compile(r'^[ \t]*#[ \t]*include[ \t]*["<]([^">\n\0]{1,200})[">]', re.MULTILINE)


@dataclass(frozen=True)
class Ignored:
    """A file that does not count. `user` counts and includes it; `other` does not count."""

    name: str
    is_added: bool
    user: str = ""
    other: str = ""

    @property
    def sentence(self) -> str:
        """Says what the official grading would do."""
        if not self.is_added:
            return (
                f"{self.name} is changed, but the official grading takes the given version. "
                "If your code needs the change, it fails there, or does not compile"
            )
        begin = f"{self.name} is added, but the official grading does not take it"
        if self.user:
            return f"{begin}. {self.user} includes it, so it would not compile, and earn 0 points"
        if self.other and not self.other.endswith("_test.cc"):
            return f"{begin}, nor {self.other}, which includes it. Code that needs it fails there"
        if self.name.endswith("_test.cc") or not self.name.endswith((".cc", ".cpp")):
            return f"{begin}. That does no harm, because no file that counts includes it"
        return f"{begin}. If your code calls a function in it, it does not link, and earns 0 points"


def digest_of(content: bytes) -> str:
    """Returns a digest that stays the same if an editor changes the line ends."""
    plain = content.removeprefix(b"\xef\xbb\xbf").replace(b"\r\n", b"\n")
    return hashlib.sha256(plain).hexdigest()[:16]


def digests_text(contents: Mapping[str, bytes]) -> str:
    """Returns the content of DIGESTS for the files of a hand-out."""
    names = sorted(name for name in contents if name.endswith((*SOURCES, *BUILD_FILES)))
    return "".join(f"{digest_of(contents[name])} {name}\n" for name in names)


def given_digests(workspace: Workspace) -> dict[str, str]:
    """Returns the digest of each given file of a hand-out. Other trees have none."""
    file = workspace.root / DIGESTS
    lines = file.read_text("utf-8", "replace").splitlines() if file.is_file() else []
    return {line.partition(" ")[2]: line.partition(" ")[0] for line in lines}


def files_of(workspace: Workspace) -> list[Ignored]:
    """Returns the sources and build files that are new or changed, but do not count."""
    root = workspace.root
    if not (root / DIGESTS).is_file() or not (root / EDITABLE).is_file():
        return []
    given = given_digests(workspace)
    editable = set(editable_names(workspace))
    own = {posixpath.join(posixpath.dirname(name), "own") for name in editable}
    own = {folder for folder in own if (root / folder / "README.md").is_file()}
    names = [one for one in listed(workspace, (*SOURCES, *BUILD_FILES)) if (root / one).is_file()]
    names = [name for name in names if not name.startswith("project/")]  # A defence marks these.
    counting = [name for name in names if name in editable or posixpath.dirname(name) in own]
    counting = [name for name in counting if name.endswith(SOURCES)]
    users = users_of(workspace, counting, given)

    def is_ignored(name: str) -> bool:
        return name not in counting and digest_of((root / name).read_bytes()) != given.get(name)

    names = list(filter(is_ignored, names))
    others = users_of(workspace, [name for name in names if name.endswith(SOURCES)], given)
    # An included file may have any suffix. Git may ignore it, but the compiler does not.
    names += [name for name in users | others if name not in names and is_ignored(name)]
    return [Ignored(n, n not in given, users.get(n, ""), others.get(n, "")) for n in names]


def users_of(workspace: Workspace, names: Sequence[str], given: Container[str]) -> dict[str, str]:
    """Returns one of `names` for each file that they include, directly or through added files."""
    users: dict[str, str] = {}
    waiting = [(name, name) for name in names]
    for name, user in waiting:
        for header in included_by(workspace, name):
            if header not in users:
                users[header] = user
                waiting += [] if header in given else [(header, user)]
    return users


def included_by(workspace: Workspace, name: str) -> Iterator[str]:
    """Yields the files that a source includes, by their paths from the root."""
    text = read_text(workspace.root / name, "replace")
    for path in INCLUDE.findall(text):
        for folder in (posixpath.dirname(name), "engine-track", ""):
            header = posixpath.normpath(posixpath.join(folder, path))
            if (workspace.root / header).is_file() and not header.startswith("/"):
                yield header
                break


def is_on_project_branch(workspace: Workspace) -> bool:
    """Returns whether the tree has the branch of a final project checked out."""
    if not (workspace.root / ".git").exists():
        return False
    return git(workspace.root, "branch", "--show-current").stdout.strip() == PROJECT_BRANCH


def warnings(workspace: Workspace) -> list[str]:
    """Returns a sentence for each file that does not count, the harmful ones first.

    A final project changes many such files on purpose, so its branch gets only one sentence.
    """
    found = sorted(files_of(workspace), key=lambda one: not (one.is_added and one.user))
    if found and is_on_project_branch(workspace):
        return [
            f"the branch {PROJECT_BRANCH} changes or adds sources that the official grading of the "
            f"parts does not take ({len(found)} in all). That is fine for the final project"
        ]
    more = [f"{len(found) - FILES_SHOWN} more files do not count"] if found[FILES_SHOWN:] else []
    return [one.sentence for one in found[:FILES_SHOWN]] + more
