"""Tests that the playground keeps a reader's moves. A mock stands for the core."""

from tinykv.play import shelf
from tinykv.workspace import here

from ..browser import needs_browser
from ..helpers import ScratchTest
from .reader import reading

# With this core, all commands succeed, and "campaign 3" solves a puzzle.
CORE = """
BrowserCore.prototype.frame = async (lines) => ({
  lines: lines.length, flight: [], cuts: [],
  members: [1, 2, 3].map((id) => ({id, role: "follower", compacted: 0, log: [], progress: []})),
  puzzle: {moves: 0, left: {timeouts: 9}, damage: lines.includes("campaign 3") && "done"},
});
"""


def puzzle(name: str) -> dict[str, str]:
    script = f"# {name}\ngroup 3\n# puzzle: timeouts 9\n"
    texts = dict.fromkeys(("name", "title", "chapter", "fault", "goal", "hint", "rule"), name)
    return {**texts, "script": script, "solution": f"{script}campaign 3\n"}


@needs_browser
class KeptMovesTest(ScratchTest):
    def setUp(self) -> None:
        super().setUp()
        files = shelf.page_files(here(), {"puzzles": [puzzle("one"), puzzle("two")]})
        for name, content in files.items():
            self.file(name, content.decode() + CORE * (name == "cores.js"))
        self.reader = self.enterContext(reading())
        self.reader.visit(f"{(self.root / 'index.html').as_uri()}?puzzle=one")

    def assert_moves(self, *moves: str) -> None:
        self.assertEqual(self.reader.value("session.lines.slice(3, session.done)"), list(moves))
        self.assertEqual(self.reader.take_errors(), [])

    def test_moves_outlast_a_reload_another_choice_the_tab_and_the_solution(self) -> None:
        self.reader.value("byId('choice').focus()")
        self.reader.press("t", "2", "t", "u")  # In the menu, "t" would choose the puzzle "two".
        self.reader.reload()
        self.assert_moves("campaign 1")
        self.reader.value("choose('puzzle=two')")
        self.assert_moves()
        self.reader.value("sessionStorage.clear(), choose('puzzle=one')")
        self.reader.press("y")
        self.assert_moves("campaign 1", "campaign 2")
        for leave in (self.reader.reload, lambda: self.reader.press("u", "u")):
            self.reader.click("[data-key=solution]")
            self.reader.press("s")
            self.assert_moves("campaign 3")
            leave()
            self.assert_moves("campaign 1", "campaign 2")

    def test_moves_in_an_opened_file_outlast_a_reload(self) -> None:
        self.reader.open(self.file("saved.txt", "# a\n# b\ngroup 3\n"))
        self.reader.press("t")
        self.reader.reload()
        self.assert_moves("campaign 1")

    def test_the_marks_of_another_tab_stay(self) -> None:
        self.reader.value("localStorage.setItem(SOLVED_KEY, 'two')")
        self.reader.press("3", "t")
        self.assertEqual(self.reader.value("localStorage.getItem(SOLVED_KEY)"), "two one")
