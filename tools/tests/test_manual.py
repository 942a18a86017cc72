"""Tests that the pages of the manual are short, and that its index has all of them."""

import re
import unittest

from tinykv.files import listed
from tinykv.workspace import here

WORDS_MAX = 2500
ROOT = here().root
PAGES = [name for name in listed(here()) if name.endswith(".md")]


def links_of(page):
    paths = re.findall(r"\]\(([\w./-]+\.md)", (ROOT / page).read_text(encoding="utf-8"))
    return {((ROOT / page).parent / path).resolve() for path in paths}


class ManualTest(unittest.TestCase):
    def test_no_page_of_the_manual_is_too_long(self):
        # The book and its key teach, and take the room that this needs.
        pages = [name for name in PAGES if not name.startswith(("docs/book/", "graders/key/"))]
        pages.remove("docs/ctl-reference.md")  # It is generated, and is as long as the help.
        words = {name: len((ROOT / name).read_text(encoding="utf-8").split()) for name in pages}
        self.assertIn("docs/ctl.md", words)
        self.assertEqual({name: count for name, count in words.items() if count > WORDS_MAX}, {})

    def test_the_index_has_every_page_but_those_of_the_book_and_the_formats(self):
        linked = links_of("docs/README.md") | links_of("docs/formats/README.md")
        pages = [name for name in PAGES if re.match(r"docs/(?!book/|README)", name)]
        self.assertEqual([name for name in pages if (ROOT / name).resolve() not in linked], [])
