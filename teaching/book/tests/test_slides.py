"""Tests that the lectures fill their time, and that what they show exists."""

import re
import unittest

from tinykv.grade import points
from tinykv.play.opening import text_of
from tinykv.workspace import here

from ...play_site import browser_cores

FOLDER = here().root / "docs/teach/slides"
LECTURES = {file.name: file.read_text("utf-8") for file in sorted(FOLDER.glob("[0-9]*.md"))}
SLIDES = {name: text.split("\n---\n") for name, text in LECTURES.items()}
ALL = "".join(LECTURES.values())
NOTE = re.compile(r"<!-- (\d+) min\. ")
NAMES = (
    *("write-ahead log", "group commit", "mvcc", "consensus", "quorum", "log matching"),
    *("split brain", "leader completeness", "shard", "fencing", "timestamp oracle"),
    *("model checking", "two-phase commit", "two-phase locking", "byzantine", "flp", "cap theorem"),
    *("eventual consistency", "lamport clock", "vector clock", "paxos", "spanner"),
)


def found(pattern):
    matches = set(re.findall(pattern, ALL))
    assert matches, f"no slide has {pattern}"
    return matches


class SlidesTest(unittest.TestCase):
    def test_each_week_has_a_lecture_of_60_minutes(self):
        minutes = {name[:2]: sum(map(int, NOTE.findall(text))) for name, text in LECTURES.items()}
        self.assertEqual(minutes, {f"{week:02}": 60 for week in range(1, 15)})

    def test_each_slide_has_one_note(self):
        for name, slides in SLIDES.items():
            self.assertEqual([len(NOTE.findall(one)) for one in slides], [1] * len(slides), name)

    def test_the_tasks_scripts_and_puzzles_exist(self):
        tasks = {task.id for task in points.load(here()).tasks}
        self.assertLessEqual(found(r"\b[1-4][a-f]-[a-z-]+"), tasks)
        puzzles = {puzzle.name for puzzle in browser_cores.puzzles_of(here())}
        self.assertLessEqual(found(r"\?puzzle=([\w-]+)"), puzzles)
        for script in found(r"\./tinykv play ([\w/-]+(?:\.txt)?)") - tasks:
            word = str(here().root / script) if "/" in script else script
            self.assertIn("\ngroup ", text_of(here(), word))

    def test_students_see_the_usual_names_of_the_ideas(self):
        """The students' PDF has no notes, and no descriptions of pictures."""
        shown = " ".join(re.sub(r"(?s)<!--.*?-->|!\[.*?\]|\]\(.*?\)", " ", ALL).lower().split())
        chapters = (here().root / "docs/book").glob("**/*.md")
        texts = [one.read_text("utf-8") for one in chapters if one.name != "reading-list.md"]
        book = " ".join(" ".join(texts).lower().split())
        for text in (shown, book):
            self.assertEqual([name for name in NAMES if not re.search(rf"\b{name}", text)], [])

    def test_the_theme_cuts_each_drawing_between_its_panels(self):
        theme = (FOLDER / "theme.css").read_text("utf-8")
        for path in found(r"(?s)_class: panel-.*?\(\.\./\.\./book/(\S+\.svg)\)"):
            svg = (here().root / "docs/book" / path).read_text("utf-8")
            size = re.search(r'viewBox="0 0 (\d+) (\d+)"', svg).groups()
            titles = re.findall(r'y="(\d+)"[^>]*class="title"', svg)
            rule = re.search(rf'{path}"\] {{(.*)}}', theme)[1]
            expected = [*size, *(str(int(y) - 20) for y in titles[1:])]
            self.assertEqual(re.findall(r"\d+", rule), expected, path)
