"""Compares the pictures of the book, and its claims about the searches, with real runs."""

import re
import subprocess
import unittest

from teaching.book import pictures
from tests.tools.helpers import ScratchTest
from tinykv import build
from tinykv.play.core import TARGET, Core
from tinykv.workspace import here

BOOK = here().root / "docs/book"
ENGLISH = sorted({*BOOK.rglob("*.md")} - {*BOOK.glob("zh/**/*.md")})
CHAPTERS = [one for one in ENGLISH if one.parent != BOOK and one.stem not in ("open", "scripts")]
SEARCHES = {"2a-search": "stage2/whole.md", "3a-search": "stage3/members.md"}
CASE = re.compile(r"\S+-search: (.+): \d+ states, \d+ transitions, depth (\d+), (\w+)")


class PicturesTest(ScratchTest):
    def test_each_picture_is_what_its_description_draws(self):
        build.build(here(), "release", [TARGET])
        described = pictures.pictures(here())
        self.assertCountEqual(described.values(), BOOK.rglob("*.svg"))
        for description, picture in described.items():
            with self.subTest(picture.name):
                svg = pictures.drawn(description, Core(here(), "release").frame)
                self.assertTrue(svg == picture.read_text("utf-8"), "draw it again")

    def test_each_picture_is_shown_with_a_description(self):
        shown = {
            (page.parent / path).resolve()
            for page in ENGLISH
            for path in re.findall(r"!\[[^\]]+\]\(([\w./-]+\.svg)\)", page.read_text("utf-8"))
        }
        self.assertEqual(shown, set(BOOK.rglob("*.svg")))

    def test_each_chapter_has_a_picture_before_it_asks(self):
        self.assertGreater(len(CHAPTERS), 25)
        for page in CHAPTERS:
            lesson = page.read_text("utf-8").split("\n## Predict")[0]
            self.assertTrue("![" in lesson or "```mermaid" in lesson, page)

    def test_a_mistake_in_a_description_is_named(self):
        unmet = {"lines": 2, "failure": {"sentence": "it is a follower"}}
        for text, error in {
            'row "a"\nbox 0 1 "far too long for this box"': "wider than its box",
            'row "a"\narrow 1:0 2:1': "a.txt:2: a row or a word is missing",
            'row "a"\ncircle 0 1': "a.txt:2: unknown command circle",
            "> group 3\n> expect 1 leader\nlogs": "a.txt:3: line 2 of the script: it is a follower",
        }.items():
            with self.subTest(text), self.assertRaisesRegex(ValueError, error):
                pictures.drawn(self.file("a.txt", text), lambda _: unmet)


class ExperimentsTest(unittest.TestCase):
    def test_each_script_runs_to_its_end_and_only_the_liar_breaks_an_invariant(self):
        build.build(here(), "release", [TARGET])
        broken = {}
        for script in BOOK.glob("experiments/*.txt"):
            frame = Core(here(), "release").frame(script.read_bytes())
            self.assertIsNone(frame.get("failure"), script.name)
            broken[script.stem] = frame.get("violation", {}).get("name")
        self.assertEqual(broken, {"liar": "ElectionSafety", "duel": None, "minority": None})


class SearchesTest(unittest.TestCase):
    def test_the_book_says_how_far_each_case_is_searched(self):
        for task, page in SEARCHES.items():
            program = f"grade-{task[:2]}"
            build.build(here(), "release", [program])
            words = [here().program("release", program), "--task", task]
            output = subprocess.run(words, capture_output=True, text=True, check=True).stderr
            searched = [
                (case, "all orders" if end == "complete" else f"all orders of up to {depth} events")
                for case, depth, end in CASE.findall(output)
            ]
            text = (BOOK / page).read_text("utf-8")
            self.assertGreater(len(searched), 0)
            self.assertEqual(re.findall(r"(?m)^\| (.+) \| (all orders.*) \|$", text), searched)
