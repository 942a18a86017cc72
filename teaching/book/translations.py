"""Keeps track of the Chinese pages of the book, and prepares them for the site.

The first line of each page names its English source, and the hash that the source had when it was
translated. If the source has changed since then, the page is stale. The site says so, and no check
fails.
"""

import hashlib
import posixpath
import re
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

from tinykv.console import Failure

FOLDER = "docs/book/zh/"
HEADER = "<!-- Translated from {} at {} -->"
STALE = '<p class="stale">本页译文可能已经过时：英文原文在翻译之后有过修改，请以英文为准。</p>'


@dataclass(frozen=True)
class Translation:
    """A Chinese page. `name` and `source` are paths from the root of the repository."""

    name: str
    text: str
    source: str
    recorded_hash: str
    current_hash: str  # It is empty if the source no longer exists.

    @property
    def is_stale(self) -> bool:
        """Whether the source has changed since it was translated."""
        return self.recorded_hash != self.current_hash


def hash_of(file: Path) -> str:
    """Returns the name that git gives to this content, so that `git diff` accepts it."""
    content = file.read_bytes()
    return hashlib.sha1(b"blob %d\0" % len(content) + content).hexdigest()[:12]


def load(root: Path) -> list[Translation]:
    """Returns all Chinese pages. Errors: Failure if a page does not name its source."""
    found = []
    for page in sorted((root / FOLDER).rglob("*.md")):
        name, text = str(page.relative_to(root)), page.read_text(encoding="utf-8")
        header = re.match(HEADER.format(r"(\S+)", r"(\w+)"), text)
        if header is None:
            raise Failure(f"{name} must begin with {HEADER.format('PATH', 'HASH')}")
        current = hash_of(root / header[1]) if (root / header[1]).is_file() else ""
        found.append(Translation(name, text, header[1], header[2], current))
    return found


def record(root: Path, page: Path) -> None:
    """Writes the current hash of its source into a page. Errors: Failure."""
    one = next((one for one in load(root) if (root / one.name).resolve() == page.resolve()), None)
    if one is None:
        raise Failure(f"{page} is not a page in {FOLDER}")
    if not one.current_hash:
        raise Failure(f"{one.source} does not exist; correct the first line of {page}")
    old, new = (HEADER.format(one.source, at) for at in (one.recorded_hash, one.current_hash))
    page.write_text(one.text.replace(old, new, 1), encoding="utf-8")


def for_site(root: Path, handout: Mapping[str, bytes]) -> dict[str, bytes]:
    """Returns the Chinese pages, and their sources with links to them."""
    # The README of a hand-out is not the one that was translated.
    english = {**handout, "README.md": (root / "README.md").read_bytes()}
    pages = {}
    for one in load(root):
        pages[one.name] = one.text
        if one.is_stale:
            # Its links may name headings that no longer exist.
            text = re.sub(r"(\]\([\w./-]+\.md)#[\w-]+", r"\1", one.text)
            pages[one.name] = below_title(text, STALE)
        if one.source in english:
            path = posixpath.relpath(one.name, posixpath.dirname(one.source) or ".")
            link = f"[简体中文]({path})"
            text = english[one.source].decode()
            pages[one.source] = text if link in text else below_title(text, link)
    return {name: text.encode() for name, text in pages.items()}


def below_title(text: str, paragraph: str) -> str:
    """Returns a page with a new first paragraph."""
    return text.replace("\n\n", f"\n\n{paragraph}\n\n", 1)


def set_language(site: Path) -> None:
    """Marks the built pages as Chinese, because the generator has one language for a whole site.

    The search divides Chinese text into words only if its index names that language.
    """
    for index in (site / "search.json", site / "search.js"):
        text = index.read_text(encoding="utf-8")
        index.write_text(text.replace('"lang":["en"]', '"lang":["en","zh"]', 1), encoding="utf-8")
    for page in site.glob("zh/**/*.html"):
        text = page.read_text(encoding="utf-8")
        page.write_text(text.replace('<html lang="en"', '<html lang="zh-Hans"'), encoding="utf-8")
