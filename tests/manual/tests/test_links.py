"""Tests that links in Markdown files lead to files and headings that exist."""
import re
import unittest
from functools import cache
from pathlib import Path

from tinykv.files import listed
from tinykv.workspace import here

LINK = re.compile(r"\]\((?!\w+:)(?P<path>[^)#\s]*)(?:#(?P<heading>[^)\s]+))?\)")
CODE_BLOCK = re.compile(r"^ *```.*?^ *```", re.MULTILINE | re.DOTALL)


@cache
def headings(document: Path) -> set[str]:
    """Returns the anchors of a document, as GitHub and MkDocs make them."""
    text = CODE_BLOCK.sub("", document.read_text(encoding="utf-8"))
    titles = re.findall(r"^#+ (.+)$", text, re.MULTILINE)
    return {re.sub(r"[^\w -]", "", title).strip().lower().replace(" ", "-") for title in titles}


class Links(unittest.TestCase):
    """Checks every document of this tree."""

    def test_targets_exist(self) -> None:
        root = here().root
        for name in listed(here()):
            document = root / name
            # The links in teaching/handout/files/ start at another folder: the root of the hand-out.
            # Translations may be stale, so test_translations.py checks theirs.
            if document.suffix != ".md" or name.startswith(("teaching/handout/files/", "docs/book/zh/")):
                continue
            text = CODE_BLOCK.sub("", document.read_text(encoding="utf-8"))
            for match in LINK.finditer(text):
                with self.subTest(document=name, link=match[0]):
                    path = match["path"]
                    target = document.parent / path if path else document
                    self.assertTrue(target.exists(), "no such file")
                    if match["heading"]:
                        self.assertIn(match["heading"], headings(target.resolve()))
