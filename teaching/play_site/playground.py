"""Adds the playground and its puzzles to the site of the book: ./tinykv play --site."""

import json
import posixpath
import re
from collections.abc import Collection, Sequence
from pathlib import Path

from tinykv.console import Failure, say
from tinykv.flags import Parser
from tinykv.play import tour
from tinykv.play.command import add_flags, play
from tinykv.play.shelf import page_files
from tinykv.workspace import Workspace

from ..handout.tree import File, write_tree
from . import browser_cores

PAGE = "play/index.html"
CHAPTER = "stage2/playground.html"

# A link of the book with the title "play", "play tour", or "play NAME" for a puzzle, leads to the
# playground. Without a site, it keeps its own target.
LINK = re.compile(r'<a\b[^<>]*\btitle="play(?: (?P<puzzle>[\w-]+))?"[^<>]*>')

# A picture with the title "A Raft group" becomes the running group. A narrow frame is higher,
# because the logs are then below the drawing.
PICTURE = re.compile(r'<img\b[^<>]*\btitle="A Raft group"[^<>]*>')
GROUP_FILES = ("group.html", "group.js", "group.css")
GROUP_FRAME = (
    "<style>.running-group {{ display: block; width: 100%; height: 330px; border: 0;"
    " border-radius: 10px; }}"
    " @media (max-width: 600px) {{ .running-group {{ height: 480px; }} }}"
    " [data-md-color-scheme=slate] .running-group {{ color-scheme: dark; }}"
    " [data-md-color-scheme=default] .running-group {{ color-scheme: light; }}</style>"
    '<iframe class="running-group" title="A running Raft group" src="{}"></iframe>'
)


def command(workspace: Workspace, parser: Parser, words: Sequence[str]) -> int:
    """Runs ./tinykv play in a checkout, where it also has --site."""
    add_flags(parser)
    parser.add_argument(
        "--site",
        type=Path,
        metavar="FOLDER",
        help="add the page and the puzzles to the book's site, with the core as WebAssembly",
    )
    options = parser.parse(words)
    if not options.site:
        return play(workspace, parser, options)
    if options.what or options.check or (options.seed, options.port) != (None, None):
        parser.error("--site takes no other arguments")
    add_to_site(workspace, options.site)
    say(f"open {options.site / PAGE}")
    return 0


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
    for name in GROUP_FILES:
        files[name] = (workspace.root / browser_cores.FOLDER / name).read_bytes()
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
    """Returns a page of the site with the running group and links to the page. Errors: Failure."""
    target = posixpath.relpath(PAGE, posixpath.dirname(page) or ".")

    def replaced(match: re.Match[str]) -> str:
        if match["puzzle"] is None:
            return f'<a href="{target}">'
        if match["puzzle"] == tour.NAME:
            return f'<a href="{target}?{tour.NAME}">'
        if match["puzzle"] not in puzzles:
            raise Failure(f"{page} links to the puzzle {match['puzzle']}, which does not exist")
        return f'<a href="{target}?puzzle={match["puzzle"]}">'

    frame = GROUP_FRAME.format(posixpath.join(posixpath.dirname(target), GROUP_FILES[0]))
    return PICTURE.sub(frame, LINK.sub(replaced, text))
