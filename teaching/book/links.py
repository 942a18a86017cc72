"""Checks a built site: its links lead somewhere, and its pages load nothing from a network."""

import posixpath
from collections.abc import Iterator
from html.parser import HTMLParser
from pathlib import Path
from urllib.parse import unquote, urlsplit


class Page(HTMLParser):
    """The anchors of a page, and its addresses, each with the tag that has it."""

    def __init__(self, text: str) -> None:
        super().__init__()
        self.anchors: set[str] = set()
        self.addresses: list[tuple[str, str]] = []
        self.feed(text)

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        for name, value in attrs:
            if value and name == "id":
                self.anchors.add(value)
            elif value and name in ("href", "src"):
                self.addresses.append((tag, value))


def findings(site: Path) -> Iterator[str]:
    """Reports dead links, and files that a browser would have to download."""
    files = {str(path.relative_to(site)) for path in site.rglob("*") if path.is_file()}
    names = sorted(name for name in files if name.endswith(".html"))
    pages = {name: Page((site / name).read_text(encoding="utf-8")) for name in names}
    for name, page in pages.items():
        for tag, address in page.addresses:
            url = urlsplit(address)
            path = posixpath.join(posixpath.dirname(name), unquote(url.path))
            target = posixpath.normpath(path) if url.path else name
            if url.scheme or url.netloc:
                if tag != "a" and url.scheme != "data":
                    yield f"{name}: needs a network for {address}"
            elif target not in files:
                yield f"{name}: links to {address}, which is not a file of the site"
            elif url.fragment and target in pages and url.fragment not in pages[target].anchors:
                yield f"{name}: links to {address}, which has no such heading"
