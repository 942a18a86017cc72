"""Tests the index of the manual, and the paths of pages that other files name."""

import re
import unittest

from tinykv.files import listed
from tinykv.workspace import here

ROOT = here().root
FILES = listed(here())
PAGES = [name for name in FILES if name.endswith(".md")]


def targets_of(page):
    """Returns the files that a page links to."""
    prose = re.sub(r"(?ms)^ *```.*?^ *```", "", (ROOT / page).read_text(encoding="utf-8"))
    links = re.findall(r"\]\(([\w./-]+)(?:#[\w-]+)?\)", re.sub(r"`[^`\n]*`", "", prose))
    return {((ROOT / page).parent / link).resolve() for link in links}


class ManualTest(unittest.TestCase):
    def test_the_index_has_every_page_but_those_of_the_book_and_the_formats(self):
        linked = targets_of("docs/README.md") | targets_of("docs/formats/README.md")
        linked |= targets_of("docs/teach/slides/README.md")
        pages = [name for name in PAGES if re.match(r"docs/(?!book/|README)", name)]
        missing = [name for name in pages if (ROOT / name).resolve() not in linked]
        self.assertEqual(missing, [])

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
