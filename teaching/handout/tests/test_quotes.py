"""Tests the check of the promises that graders quote, and runs it on both levels of the course."""

import unittest

from teaching.handout import quotes, tree
from tinykv.course import LEVELS, Course
from tinykv.workspace import here

SOURCES = {
    "a.md": "# Votes\nA member\n*votes* [once](b.md).\n## Terms\nTerms grow.\n",
    "a.h": "  // Returns `x`\n  // twice.\n  int Twice(int x);\n  // Halves.\n  int Half(int x);\n",
}


def findings(promise: str) -> list[str]:
    grader = f'constexpr const char* kFile = "a.md";\nconstexpr Promise kOne{{{promise}}};'
    return list(quotes.findings(SOURCES | {"graders/p.h": grader}))


class QuotesTest(unittest.TestCase):
    def test_a_quote_may_differ_in_markup_and_line_breaks(self) -> None:
        self.assertEqual(findings('kFile, "Votes", "A member "\n "votes once."'), [])
        self.assertEqual(findings('"a.h", "Twice", "Returns x twice."'), [])

    def test_a_wrong_quote_or_place_is_found(self) -> None:
        for promise in (
            'kFile, "Votes", "A member votes twice."',
            'kFile, "Terms", "A member votes once."',
            '"a.h", "Half", "Returns x twice."',
            '"b.h", "Twice", "Returns x twice."',
            'kFile, "Votes"',
        ):
            with self.subTest(promise):
                self.assertEqual(len(findings(promise)), 1)

    def test_each_level_makes_the_promises_that_its_graders_quote(self) -> None:
        reference = tree.read_reference(here())
        for level in LEVELS:
            with self.subTest(level):
                texts = tree.texts_of(tree.whole_tree(reference, "", Course(level)))
                self.assertTrue(quotes.PROMISE.search(texts["graders/raft/promises.h"]))
                self.assertEqual(list(quotes.findings(texts)), [])
