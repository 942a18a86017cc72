"""Tests the index of the manual, its links, and the paths of pages that other files name."""

import re
import unittest

from tinykv.files import listed
from tinykv.workspace import here

ROOT = here().root
FILES = listed(here())
PAGES = [name for name in FILES if name.endswith(".md")]


def prose_of(path):
    return re.sub(r"(?ms)^ *```.*?^ *```", "", path.read_text(encoding="utf-8"))


def links_of(page):
    """Returns the file and the anchor of each link. The anchor may be empty."""
    prose = re.sub(r"`[^`\n]*`", "", prose_of(ROOT / page))
    links = re.findall(r"\]\(([\w./-]*)(?:#([\w-]+))?\)", prose)
    return [(((ROOT / page).parent / to).resolve() if to else ROOT / page, at) for to, at in links]


def anchors_of(path):
    titles = re.findall(r"(?m)^#+ (.+)", prose_of(path))
    return {re.sub(r"[^\w -]", "", title.lower()).replace(" ", "-") for title in titles}


class ManualTest(unittest.TestCase):
    def test_the_index_has_every_page_but_those_of_the_book_and_the_formats(self):
        linked = dict(links_of("docs/README.md") + links_of("docs/formats/README.md"))
        linked |= dict(links_of("docs/teach/slides/README.md"))
        pages = [name for name in PAGES if re.match(r"docs/(?!book/|README)", name)]
        missing = [name for name in pages if (ROOT / name).resolve() not in linked]
        self.assertEqual(missing, [])

    def test_each_link_leads_to_a_file_and_a_heading(self):
        dead = [
            f"{page}: {path.name}#{anchor}"
            for page in PAGES
            if not page.startswith("teaching/handout/files/")  # These move in a hand-out.
            if not page.startswith("docs/book/zh/")  # These may be stale.
            for path, anchor in links_of(page)
            if not path.exists() or (anchor and anchor not in anchors_of(path))
        ]
        self.assertEqual(dead, [])

    def test_the_report_in_the_readme_is_from_the_book(self):
        [report] = re.findall(r"(?s)```text\n(.*?)```", (ROOT / "README.md").read_text("utf-8"))
        book = (ROOT / "docs/book/grading.md").read_text("utf-8")
        for piece in report.split("  …\n"):
            self.assertIn(piece, book)

    def test_each_page_that_a_program_prints_exists(self):
        programs = re.compile(r"(?<!_test)\.cc$|^tools/(?!.*tests/).*\.py$")
        sources = filter(programs.search, FILES)
        code = "".join((ROOT / name).read_text(encoding="utf-8") for name in sources)
        named = set(re.findall(r"docs/[\w/-]+\.md", re.sub(r"(?m)(^|\s)// .*", "", code)))
        self.assertIn("docs/operate/recovery.md", named)
        self.assertEqual(named - set(PAGES), set())
