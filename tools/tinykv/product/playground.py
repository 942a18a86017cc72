"""Adds the playground and its puzzles to the site of the book: ./tinykv play --site."""

from __future__ import annotations

import json
import posixpath
import re
from collections.abc import Collection
from pathlib import Path

from ..console import Failure
from ..handout.tree import File, write_tree
from ..play.shelf import page_files
from ..workspace import Workspace
from . import browser_cores

PAGE = "play/index.html"
CHAPTER = "stage2/playground.html"

# A link of the book with the title "play", or "play NAME" for a puzzle, leads to the playground.
# Without a site, it keeps its own target.
LINK = re.compile(r'<a\b[^<>]*\btitle="play(?: (?P<puzzle>[\w-]+))?"[^<>]*>')


def add_to_site(workspace: Workspace, site: Path) -> None:
    """Writes site/play, and lets the links of the site's pages lead there. Errors: Failure."""
    puzzles = browser_cores.puzzles_of(workspace)
    built = browser_cores.build(workspace, puzzles)
    shown = [
        {
            **{key: text for key, text in vars(puzzle).items() if key != "bug"},
            **json.loads((built / f"puzzles/{puzzle.name}.json").read_bytes()),
        }
        for puzzle in puzzles
    ]
    files = page_files(workspace, {"puzzles": shown, "isInBook": (site / CHAPTER).exists()})
    names = [puzzle.name for puzzle in puzzles]
    for name in (browser_cores.REFERENCE, *names):
        ending = f"\ncoreMakers[{json.dumps(name)}] = makeCore;\n"
        files[f"cores/{name}.js"] = (built / f"cores/{name}.js").read_bytes() + ending.encode()
    write_tree({name: File(data, 0o644) for name, data in files.items()}, site / "play")
    for page in site.rglob("*.html"):
        text = page.read_text(encoding="utf-8")
        if (changed := relinked(str(page.relative_to(site)), text, names)) != text:
            page.write_text(changed, encoding="utf-8")


def relinked(page: str, text: str, puzzles: Collection[str]) -> str:
    """Returns a page of the site with links to the playground. Errors: Failure."""
    target = posixpath.relpath(PAGE, posixpath.dirname(page) or ".")

    def replaced(match: re.Match[str]) -> str:
        if match["puzzle"] is None:
            return f'<a href="{target}">'
        if match["puzzle"] not in puzzles:
            raise Failure(f"{page} links to the puzzle {match['puzzle']}, which does not exist")
        return f'<a href="{target}?puzzle={match["puzzle"]}">'

    return LINK.sub(replaced, text)
