"""Chooses the pages of the site: the book, and the pages of the manual that it names.

They are taken from a hand-out, so the site has nothing that students must not get. Only the
Chinese pages and the README come from the repository.
"""

import posixpath
import re
from collections.abc import Collection, Mapping

from ..handout.examples import BLOCK
from ..handout.trim import joined

BOOK = "docs/book/"
PICTURES = (".png", ".svg")
# The generator would take a README.md for the index of its folder.
PLACES = {"README.md": "manual/about.md", "docs/book/zh/README.md": "zh/about.md"}

# This matches a link, the path of a page in backticks, such as `docs/glossary.md`, or other code.
REFERENCE = re.compile(
    r"(?P<mark>!?)\[(?P<text>[^\]\[]*)\]\((?P<path>[^)#\s]*)(?P<anchor>#[^)\s]*)?\)"
    r"|`(?P<named>docs/[\w./-]+)`|`[^`]+`"
)


def site_files(handout: Mapping[str, bytes], more: Mapping[str, bytes]) -> dict[str, bytes]:
    """Returns the sources of the site by their paths in it.

    `more` adds or replaces pages. Their links bring no further pages into the site.
    """
    book = {name for name in handout if name.startswith(BOOK)}
    chosen = book | {name for name in targets(handout, book) if name.endswith(".md")}
    chosen |= {name for name in targets(handout, chosen) if name.endswith(PICTURES)}
    chosen |= more.keys()
    contents = {**handout, **more}
    files = {place_of(name): contents[name] for name in sorted(chosen)}
    for page in (name for name in chosen if name.endswith(".md")):
        text = relinked(page, contents[page].decode(), chosen)
        files[place_of(page)] = with_search_marks(text).encode()
    return files


def place_of(name: str) -> str:
    """Returns the path in the site for a path in the repository."""
    if name in PLACES:
        return PLACES[name]
    if name.startswith(BOOK):
        return name.removeprefix(BOOK)
    return f"manual/{name.removeprefix('docs/')}".replace("/README.md", "/index.md")


def target_of(page: str, match: re.Match[str], known: Collection[str]) -> str | None:
    """Returns the file that a match of REFERENCE means, if it is known."""
    path = match["named"] or joined(posixpath.dirname(page), match["path"])
    return next((name for name in (path, joined(path, "README.md")) if name in known), None)


def targets(handout: Mapping[str, bytes], pages: Collection[str]) -> set[str]:
    """Returns the files of the manual that these pages name or link to."""
    manual = {name for name in handout if name.startswith("docs/")}
    return {
        target
        for page in pages
        if page.endswith(".md")
        for prose in BLOCK.split(handout[page].decode())[::2]
        for match in REFERENCE.finditer(prose)
        if (match["named"] or match["path"]) and (target := target_of(page, match, manual))
    }


def relinked(page: str, text: str, chosen: Collection[str]) -> str:
    """Returns a page whose links lead to places in the site. Links to other files become text."""

    def replaced(match: re.Match[str]) -> str:
        if not match["named"] and (not match["path"] or ":" in match["path"]):
            return match[0]  # It is code, or it leads to a heading of this page or to another site.
        target = target_of(page, match, chosen)
        label = match[0] if match["named"] else match["text"]
        if target is None:
            return label
        path = posixpath.relpath(place_of(target), posixpath.dirname(place_of(page)) or ".")
        return f"{match['mark'] or ''}[{label}]({path}{match['anchor'] or ''})"

    pieces = BLOCK.split(text)
    pieces[::2] = [REFERENCE.sub(replaced, prose) for prose in pieces[::2]]
    return "".join(pieces)


def with_search_marks(text: str) -> str:
    """Returns a page whose folded hints and answers, and the code of drawings, are not searched."""
    hidden = r'<div data-search-exclude markdown="1">\n\n\g<0>\n\n</div>'
    return re.sub(r"(?ms)^```mermaid$.*?^```$|^<details\b.*?^</details>$", hidden, text)


def menu_of_manual(files: Collection[str]) -> str:
    """Returns the lines that add the pages of the manual to the end of the menu."""
    manual = [name for name in files if name.startswith("manual/") and name.endswith(".md")]
    return "  - From the manual:\n" + "".join(f"      - {name}\n" for name in manual)
