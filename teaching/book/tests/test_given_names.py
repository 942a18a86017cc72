"""Tests that the book names the given functions that the holes of parts 2b to 4d need."""

import re
import unittest

from tinykv import cpp_text
from tinykv.files import listed
from tinykv.workspace import here

ROOT = here().root
HOLE = r"(?:2[BC]|3[A-C]|4[A-D])-[a-z-]+"
SOLUTION = re.compile(rf"// >>> SOLUTION ({HOLE}):(.*?)// <<< SOLUTION", re.DOTALL)
CALL = re.compile(r"\b([A-Z]\w+)(?:<[\w:]+>)?\(")
CODE = re.compile(r"`([^`\n]+)`")
# Matches a function, a type, a constant or a field, but not a word that stands for an argument.
NAME = re.compile(r"\w+(?=\()|\b(?:k?[A-Z][a-z]\w*|\w+_)\b|(?<=[.>])\w+")

# Our solutions call these, but a student's need not.
NOT_NEEDED = {
    *("Concat", "MessageOf", "NameOf", "Quote"),  # They make the texts of errors.
    *("BeginAttemptOf", "CallBody"),  # They serve features of the product.
    "OkStatus",  # Stage 1 has introduced it.
}


def sources():
    names = listed(here(), [".h", ".cc", ".proto"])
    wanted = [one for one in names if re.match(r"(stage\d|common/|lsm/|proto/)(?!.*_test)", one)]
    return "\n".join((ROOT / name).read_text("utf-8") for name in wanted)


def sections():
    """Returns the text about each hole: its section, after the chapter's section "The holes"."""
    found = {}
    for page in ROOT.glob("docs/book/stage[234]/*.md"):
        pieces = re.split(r"(?m)^##+ (.*)$", page.read_text("utf-8"))
        titled = dict(zip(pieces[1::2], pieces[2::2], strict=True))
        for title, text in titled.items():
            for hole in re.findall(HOLE, title) if title.startswith("Hole") else ():
                found[hole] = titled.get("The holes", "") + text
    return found


class GivenNamesTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.sources = sources()
        cls.sections = sections()

    def test_each_hole_has_a_table_and_names_what_our_solution_calls(self):
        solutions = dict(SOLUTION.findall(self.sources))
        self.assertTrue(solutions)
        self.assertCountEqual(solutions, self.sections)
        for hole, solution in solutions.items():
            with self.subTest(hole):
                self.assertIn("| what | meaning |", self.sections[hole])
                calls = CALL.findall(cpp_text.code_of(f"//{solution}"))
                needed = {name for name in calls if not name.startswith("TKV_")} - NOT_NEEDED
                named = re.findall(r"\w+", " ".join(CODE.findall(self.sections[hole])))
                self.assertEqual(needed - set(named), set())

    def test_the_tables_name_only_what_the_code_has(self):
        words = set(re.findall(r"\w+", re.sub(r"//.*", "", self.sources)))
        for hole, text in self.sections.items():
            with self.subTest(hole):
                cells = " ".join(re.findall(r"(?m)^\|.*", text))
                names = set(NAME.findall(" ".join(CODE.findall(cells))))
                self.assertEqual(names - words, set())
