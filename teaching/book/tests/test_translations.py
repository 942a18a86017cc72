"""Tests that the Chinese pages agree with their sources, and what happens to a stale one."""

import posixpath
import re
import subprocess
import unittest

from teaching.book import pages, translations
from teaching.handout import tree
from teaching.handout.examples import BLOCK
from teaching.handout.trim import joined
from tests.tools.helpers import ScratchTest, run_tinykv
from tinykv.console import Failure
from tinykv.course import Course
from tinykv.workspace import Workspace, here

ROOT = here().root
ALL = translations.load(ROOT)
CURRENT = [one for one in ALL if not one.is_stale]
SOURCES = {one.name: one.source for one in ALL}
GLOSSARY = "docs/book/zh/glossary.md"  # It has a selection of the terms, in a table.


def prose_of(text):
    return "".join(BLOCK.split(text)[::2])


def links_of(name, text):
    """Returns the file or the address of each link and picture, its anchor, and its title."""
    found = re.findall(r'\]\(([^)#\s]*)#?([^)\s]*)( "[^"]*")?\)', prose_of(text))
    folder = posixpath.dirname(name)
    return [
        (path if ":" in path else joined(folder, path) if path else name, anchor, title)
        for path, anchor, title in found
    ]


def without_notice(text):
    return re.sub(r"(?m)^> 本页由 AI 模型.*|^\[简体中文\].*", "", text)


class PagesTest(unittest.TestCase):
    def test_each_page_says_that_a_model_has_translated_it(self):
        self.assertTrue(ALL)
        for one in ALL:
            self.assertRegex(one.text, r"\A.*\n# .*\n\n> 本页由 AI 模型", one.name)

    def test_a_current_page_has_the_code_and_the_links_of_its_source(self):
        def contents(name):
            text = without_notice((ROOT / name).read_text(encoding="utf-8"))
            links = [(SOURCES.get(to, to), *rest) for to, *rest in links_of(name, text)]
            code = re.findall(r"`[^`]+`", prose_of(text).replace("\n", " "))
            return BLOCK.findall(text), sorted(links), sorted(set(code))

        self.maxDiff = None
        for one in (one for one in CURRENT if one.name != GLOSSARY):
            with self.subTest(one.name):
                self.assertEqual(contents(one.name), contents(one.source))

    def test_the_links_of_a_current_page_lead_to_files_and_to_anchors_of_translations(self):
        for one in CURRENT:
            for to, anchor, _ in links_of(one.name, one.text):
                with self.subTest(one.name, to=to, anchor=anchor):
                    self.assertTrue(":" in to or (ROOT / to).exists())
                    if anchor and to in SOURCES:
                        self.assertIn(f'<a id="{anchor}">', (ROOT / to).read_text("utf-8"))

    def test_no_line_break_shows_as_a_space_and_no_bold_text_as_stars(self):
        for one in ALL:
            prose = prose_of(one.text)
            self.assertEqual(re.findall(r".*[^\x00-\x7f]\n *[^\x00-\x7f].*", prose), [], one.name)
            # GitHub does not end bold text between punctuation and a letter.
            bold = re.findall(r"\*\*(.+?)\*\*(.?)", prose)
            broken = [text for text, after in bold if after.isalnum() and not text[-1].isalnum()]
            self.assertEqual(broken, [], one.name)

    def test_a_hand_out_has_no_translation_and_no_link_to_one(self):
        files = tree.whole_tree(tree.read_reference(here()), "", Course(tracks=("engine",)))
        self.assertIn("docs/book/setup.md", files)
        self.assertEqual(files.keys() & SOURCES.keys(), set())
        texts = {name: file.text for name, file in files.items() if name.endswith(".md")}
        linked = {to for name, text in texts.items() for to, _, _ in links_of(name, text)}
        self.assertEqual(linked & SOURCES.keys(), set())


class StaleTest(ScratchTest):
    def setUp(self):
        super().setUp()
        self.file("README.md", "# Read me\n\nText.\n")
        self.file("docs/book/b.md", "# B\n\n## Old\n")
        self.source = self.file("docs/book/a.md", "# A\n\n[b](b.md#old)\n")
        header = translations.HEADER.format("docs/book/a.md", "0")
        self.page = self.file("docs/book/zh/a.md", f"{header}\n# 甲\n\n[乙](../b.md#old)\n")
        self.book("--translated", str(self.page))

    def book(self, *words):
        return run_tinykv(Workspace(self.root), "book", *words)

    def site(self):
        english = self.root.glob("docs/book/*.md")
        handout = {str(page.relative_to(self.root)): page.read_bytes() for page in english}
        files = pages.site_files(handout, translations.for_site(self.root, handout))
        return {name: content.decode() for name, content in files.items()}

    def test_an_edit_makes_a_page_stale_until_its_hash_is_recorded(self):
        self.assertEqual(self.book("--stale"), "no Chinese page is stale\n")
        known_to_git = subprocess.check_output(["git", "hash-object", self.source], text=True)[:12]
        self.source.write_text("# A\n\nNew.\n")
        self.assertEqual(
            self.book("--stale"),
            f"docs/book/zh/a.md: see git diff {known_to_git} -- docs/book/a.md\n",
        )
        self.book("--translated", str(self.page))
        self.assertEqual(self.book("--stale"), "no Chinese page is stale\n")

    def test_the_site_marks_a_stale_page_and_leaves_it_no_dead_link(self):
        self.assertIn("# 甲\n\n[乙](../b.md#old)\n", self.site()["zh/a.md"])
        self.source.write_text("# A\n\n[b](b.md#new)\n")
        self.assertIn(f"# 甲\n\n{translations.STALE}\n\n[乙](../b.md)\n", self.site()["zh/a.md"])
        self.source.unlink()
        (self.root / "docs/book/b.md").unlink()
        self.assertIn(f"# 甲\n\n{translations.STALE}\n\n乙\n", self.site()["zh/a.md"])

    def test_mistakes_are_named(self):
        with self.assertRaisesRegex(Failure, "is not a page in docs/book/zh/"):
            translations.record(self.root, self.source)
        self.source.unlink()
        with self.assertRaisesRegex(Failure, "docs/book/a.md does not exist"):
            translations.record(self.root, self.page)
        self.page.write_text("# A\n")
        with self.assertRaisesRegex(Failure, "zh/a.md must begin with <!-- Translated from"):
            translations.load(self.root)
