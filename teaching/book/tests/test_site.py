"""Tests the site of the book: its pages, its links, and a browser that has no network."""

import re
import shutil
import tempfile
import unittest
from pathlib import Path

from teaching.book import command, links, pages, translations
from tinykv.install import Unavailable
from tests.tools.browser import needs_browser, visit
from tests.tools.helpers import ScratchTest
from tinykv.workspace import here

BOOK = here().root / "docs/book"
DRAWING = re.compile(r"^ *```mermaid$", re.MULTILINE)
PICTURE = re.compile(r"!\[[^\]]*\]\(")
PAGES_PER_VISIT = 6  # More could exceed the time limit of a visit on a busy machine.


def place_of(page: Path) -> str:
    return pages.place_of(str(page.relative_to(here().root)))


class PagesTest(unittest.TestCase):
    def site(self, chapter: str) -> dict[str, str]:
        handout = {
            "docs/book/stage1/raw.md": chapter,
            "docs/tour/README.md": "[a](../book/stage1/raw.md#x) [b](../ctl.md) ![c](../c.png)",
            "docs/ctl.md": "",
            "docs/c.png": "",
            "lsm/db.h": "",
        }
        files = pages.site_files({name: text.encode() for name, text in handout.items()}, {})
        return {name: content.decode() for name, content in files.items()}

    def test_a_named_page_of_the_manual_joins_the_site_with_its_pictures(self) -> None:
        self.assertEqual(
            self.site("See `docs/tour`."),
            {
                "stage1/raw.md": "See [`docs/tour`](../manual/tour/index.md).",
                "manual/tour/index.md": "[a](../../stage1/raw.md#x) b ![c](../c.png)",
                "manual/c.png": "",
            },
        )

    def test_links_to_code_become_text(self) -> None:
        site = self.site("[`db.h`](../../../lsm/db.h), [lsm](../../../lsm/)")
        self.assertEqual(site, {"stage1/raw.md": "`db.h`, lsm"})

    def test_other_links_and_code_stay(self) -> None:
        text = "[a](#b) [c](https://example.org/d#e) `f[0](g)`\n```cpp\nh[0](i); `docs/ctl.md`\n```"
        self.assertEqual(self.site(text), {"stage1/raw.md": text})

    def test_the_menu_has_every_page_of_the_book(self) -> None:
        menu = (here().root / "teaching/book/site.yml").read_text(encoding="utf-8")
        chapters = [place_of(page) for page in BOOK.rglob("*.md")]
        self.assertCountEqual(re.findall(r"\S+\.md", menu), chapters)


class LinksTest(ScratchTest):
    def test_dead_links_and_downloads_are_found(self) -> None:
        self.file("index.html", '<h1 id="top"><a href="https://example.org"><a href="#top">')
        self.file(
            "a/b.html",
            '<a href="../index.html#top"><a href="../index.html#end"><a href="c.html">'
            '<script src="//example.org/d.js"></script>',
        )
        self.assertEqual(
            list(links.findings(self.root)),
            [
                "a/b.html: links to ../index.html#end, which has no such heading",
                "a/b.html: links to c.html, which is not a file of the site",
                "a/b.html: needs a network for //example.org/d.js",
            ],
        )


# This script visits the pages NAMES one after the other. It keeps its results in the window's name.
TOUR = """<script>(async () => {
  const images = [...document.querySelectorAll("article img")];
  // After a drawing, decode() of a large picture can use up the virtual time of a visit.
  while (document.querySelector("pre.drawing") || images.some((image) => !image.complete)) {
    await new Promise((go) => setTimeout(go, 100));
  }
  const pictures = images.filter((image) => image.naturalWidth > 0).length;
  const root = document.documentElement;
  // These are cut at a side of the window and do not scroll, or have shrunk too much.
  const shown = [...document.querySelectorAll('article img[src$=".svg"], figure.drawing svg')];
  const unreadable = shown.filter((picture) => {
    const {left, right, width} = picture.getBoundingClientRect();
    const natural = picture.naturalWidth ?? picture.viewBox.baseVal.width;
    const scrolls = getComputedStyle(picture.parentElement).overflowX === "auto";
    const isCut = left < -1 || (right > root.clientWidth + 1 && !scrolls);
    const isTiny = width < Math.max(0.85 * Math.min(natural, root.clientWidth), 0.69 * natural);
    return picture.checkVisibility() && (isCut || isTiny);
  }).map((picture) => picture.src ?? picture.id);
  const drawings = document.querySelectorAll("figure.drawing svg").length;
  const result = JSON.parse(window.name || "{}");
  const [here, next] = NAMES.slice(Object.keys(result).length);
  result[here] = {drawings, pictures, unreadable, fits: root.scrollWidth <= root.clientWidth};
  window.name = JSON.stringify(result);
  if (next) location.replace(location.href.replace(here, next));
  else document.body.insertAdjacentHTML("beforeend", `<pre id=result>${window.name}</pre>`);
})()</script>"""

# This script presses the button for the colours twice, and notes the scheme of a picture.
TOGGLE = """<script>addEventListener("load", async () => {
  const picture = document.querySelector("article img");
  const schemes = [getComputedStyle(picture).colorScheme];
  for (const _ of [1, 2]) {
    const before = document.body.dataset.mdColorScheme;
    document.querySelector("[data-md-component=palette] label:not([hidden])").click();
    while (document.body.dataset.mdColorScheme === before) {
      await new Promise((go) => setTimeout(go, 100));
    }
    schemes.push(getComputedStyle(picture).colorScheme);
  }
  const result = JSON.stringify({schemes});
  document.body.insertAdjacentHTML("beforeend", `<pre id=result>${result}</pre>`);
})</script>"""

SEARCH = """<script>(async () => {
  const find = async (selector) => {
    for (;; await new Promise((go) => setTimeout(go, 100))) {
      for (const host of document.body.children) {
        const found = host.shadowRoot?.querySelector(selector);
        if (found) return found;
      }
    }
  };
  const input = await find("input[name=search]");
  document.querySelector(".md-search__button").click();
  input.value = "WORDS";
  input.dispatchEvent(new Event("input", {bubbles: true}));
  const options = (await find("a[role=option]")).getRootNode().querySelectorAll("a[role=option]");
  const links = [...options].map((option) => option.href);
  document.body.insertAdjacentHTML("beforeend", `<pre id=result>${JSON.stringify({links})}</pre>`);
})()</script>"""


class SiteTest(ScratchTest):
    site: Path

    @classmethod
    def setUpClass(cls) -> None:
        if shutil.which("npm") is None:
            raise unittest.SkipTest("npm is not installed")
        cls.site = Path(cls.enterClassContext(tempfile.TemporaryDirectory())) / "site"
        try:
            command.build(here(), cls.site)
        except Unavailable as error:
            raise unittest.SkipTest(str(error)) from error

    def copy_with(self, script: str) -> Path:
        """Returns a copy of the site that has a script at the end of each page."""
        copy = shutil.copytree(self.site, self.root / "site", dirs_exist_ok=True)
        for page in copy.rglob("*.html"):
            text = page.read_text(encoding="utf-8").replace("</body>", f"{script}</body>")
            page.write_text(text, encoding="utf-8")
        return copy

    def offline(self, page: Path) -> dict:
        return visit(self, page.as_uri(), width=500)

    def test_it_has_no_source_and_no_key(self) -> None:
        files = [path for path in self.site.rglob("*") if path.is_file()]
        sources = {".cc", ".h", ".md", ".patch", ".bugs"}
        self.assertEqual({path.suffix for path in files} & sources, set())
        for path in files:
            self.assertNotRegex(path.read_bytes(), rb"SOLUTION \w+-|Key: stage", path)

    def test_a_page_and_its_translation_have_their_languages_and_link_to_each_other(self) -> None:
        for one in translations.load(here().root):
            if not one.is_stale:
                both = [self.site / pages.place_of(name) for name in (one.name, one.source)]
                both = [page.with_suffix(".html") for page in both]
                for page, other, language in zip(both, both[::-1], ("zh-Hans", "en"), strict=True):
                    text = page.read_text(encoding="utf-8")
                    self.assertIn(f'<html lang="{language}"', text)
                    article = links.Page(text.partition("<article")[2].partition("</article")[0])
                    linked = [(page.parent / to).resolve() for _, to in article.addresses]
                    self.assertIn(other, linked)

    def test_the_search_does_not_give_away_folded_answers(self) -> None:
        index = (self.site / "search.json").read_text(encoding="utf-8")
        chapter = (BOOK / "stage1/raw.md").read_text(encoding="utf-8")
        folded = re.findall(r"<details.*?</details>", chapter, re.DOTALL)[0]
        answer = max(re.findall(r"\w[\w ,]+\w", folded), key=len)
        self.assertIn(answer, (self.site / "stage1/raw.html").read_text(encoding="utf-8"))
        self.assertFalse(answer in index or "sequenceDiagram" in index)

    @needs_browser
    def test_all_drawings_and_pictures_appear_and_all_pages_fit_a_narrow_window(self) -> None:
        expected = {}
        stale = {here().root / one.name for one in translations.load(here().root) if one.is_stale}
        for page in sorted({*BOOK.rglob("*.md")} - stale):
            text = page.read_text(encoding="utf-8")
            expected[place_of(page).replace(".md", ".html")] = {
                "drawings": len(DRAWING.findall(text)),
                "pictures": len(PICTURE.findall(text)),
                "unreadable": [],
                "fits": True,
            }
        found: dict[str, object] = {}
        for first in range(0, len(expected), PAGES_PER_VISIT):
            names = list(expected)[first : first + PAGES_PER_VISIT]
            found |= self.offline(self.copy_with(TOUR.replace("NAMES", str(names))) / names[0])
        self.maxDiff = None
        self.assertEqual(found, expected)

    @needs_browser
    def test_pictures_follow_the_button_for_the_colours(self) -> None:
        found = self.offline(self.copy_with(TOGGLE) / "stage2/playground.html")
        self.assertEqual(found["schemes"], ["light", "dark", "light"])

    def search(self, words: str) -> list[str]:
        site = self.copy_with(SEARCH.replace("WORDS", words))
        return self.offline(site / "stage1/raw.html")["links"]

    @needs_browser
    def test_the_search_works_from_the_folder(self) -> None:
        self.assertRegex(self.search("lease")[0], r"/site/stage2/\w+\.html.*#.*lease")

    @needs_browser
    def test_the_search_finds_chinese_words_inside_of_sentences(self) -> None:
        for words, page in {
            "快照隔离": "stage4/index",
            "任期": "stage2/tour",
            "断电": "index",
        }.items():
            self.assertIn(f"/zh/{page}.html", " ".join(self.search(words)), words)
