"""Tests the playground of the book in a real browser. It opens the page as a file."""

from __future__ import annotations

import base64
import json
import re
import shutil
import tempfile
import unittest
from pathlib import Path

from tinykv import holes
from tinykv.console import Failure
from tinykv.play import command, shelf
from tinykv.play.core import Core
from tinykv.product import browser_cores, playground
from tinykv.workspace import here

from ..browser import needs_browser
from .reader import Reader, reading

PUZZLES = browser_cores.puzzles_of(here())

MEMBER_BUTTONS = {
    "campaign": "Timeout",
    "propose": "Propose",
    "beat": "Heartbeat",
    "crash": "Crash",
    "start": "Start",
}
MESSAGE_BUTTONS = {"deliver": "d", "duplicate": "r"}


class PuzzlesTest(unittest.TestCase):
    def test_each_bug_applies_to_the_core(self) -> None:
        self.assertGreaterEqual(len({puzzle.bug for puzzle in PUZZLES}), 10)
        self.assertIn("build.ninja", browser_cores.sources(here(), PUZZLES))

    def test_the_book_links_to_each_puzzle(self) -> None:
        def linked(chapter: str) -> list[str]:
            text = (here().root / f"docs/book/stage2/{chapter}.md").read_text(encoding="utf-8")
            return re.findall(r' "play ([\w-]+)"\)', text)

        names = [puzzle.name for puzzle in PUZZLES]
        self.assertEqual(linked("playground"), names)
        for chapter in ("log", "ready", "elections", "replication", "whole"):
            self.assertIn(linked(chapter)[0], names)

    def test_links_of_the_site_lead_to_the_playground(self) -> None:
        text = '<a href="playground.html#puzzles" title="play echo">a</a> <a title="play">b</a>'
        self.assertEqual(
            playground.relinked("stage2/log.html", text, ["echo"]),
            '<a href="../play/index.html?puzzle=echo">a</a> <a href="../play/index.html">b</a>',
        )
        with self.assertRaisesRegex(Failure, "puzzle echo, which does not exist"):
            playground.relinked("stage2/log.html", text, [])


@needs_browser
@unittest.skipUnless(shutil.which("em++"), "Emscripten is missing: apt-get install emscripten")
class SiteTest(unittest.TestCase):
    site: Path
    reader: Reader
    core = Core(here(), "release")

    @classmethod
    def setUpClass(cls) -> None:
        cls.site = Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="tinykv-test-")))
        playground.add_to_site(here(), cls.site)
        command.compile_core(cls.core)
        cls.reader = cls.enterClassContext(reading())

    def tearDown(self) -> None:
        errors, self.reader.errors = self.reader.errors, []
        self.assertEqual(errors, [])

    def visit(self, query: str) -> Reader:
        self.reader.visit(f"{(self.site / playground.PAGE).as_uri()}?{query}")
        return self.reader

    def click_line(self, line: str) -> None:
        """Clicks on the button that writes this line."""
        verb, rest = line.split(" ", 1)
        if verb in MEMBER_BUTTONS:
            self.reader.use(f"{MEMBER_BUTTONS[verb]} {rest.split()[0]}")
        else:
            patterns = self.reader.value("session.frame.flight.map((one) => one.pattern)")
            place = patterns.index(rest.removeprefix("first "))
            self.reader.click(f'[data-key="{MESSAGE_BUTTONS[verb]}-{place}"]')

    def test_clicks_solve_each_puzzle_and_do_no_damage_without_the_bug(self) -> None:
        for puzzle in PUZZLES:
            with self.subTest(puzzle.name):
                reader = self.visit(f"puzzle={puzzle.name}")
                solution = reader.value("session.puzzle.solution")
                for line in solution.removeprefix(puzzle.script).splitlines():
                    self.assertNotIn("Solved", reader.status)
                    self.click_line(line)
                self.assertRegex(reader.status, r"^Solved in \d+ moves: .* No solution is shorter")
                self.assertEqual("both lead" in reader.status, "Elect" in puzzle.goal)
                frame = self.core.frame(reader.save().read_bytes())
                if "failure" in frame:  # The correct core has not sent a message of the solution.
                    self.assertEqual(frame["failure"]["kind"], "unmet")
                    self.assertGreater(frame["lines"], puzzle.script.count("\n"))
                else:
                    self.assertEqual(frame.keys() & {"violation"}, set())
                    self.assertNotIn("damage", frame["puzzle"])

    def test_a_puzzle_keeps_its_rules(self) -> None:
        reader = self.visit("puzzle=longer-log")
        reader.use("Timeout 2")
        cases = {
            "campaign 1": "no more timeouts",
            "crash 1": "no more crashes",
            "deliver all": "a move of a puzzle",
            "send 2->1 RequestVoteResponse term 3": "a move of a puzzle",
        }
        for line, reason in cases.items():
            reader.type(line)
            self.assertIn(reason, reader.status)

    def test_a_solution_can_be_shown_saved_and_opened(self) -> None:
        reader = self.visit("puzzle=forgotten-vote")
        reader.click("[data-key=solution]")
        reader.press(*"s" * 12)
        solved, saved = reader.status, reader.save()
        self.assertRegex(solved, "^Solved in 7 moves")
        self.visit("group=5").open(saved)
        self.assertEqual(reader.status, solved)

    def test_each_script_ends_in_the_same_state_as_with_the_native_core(self) -> None:
        reader = self.visit("group=3")
        scripts = [text for task in shelf.scripts_of(here()).values() for text in task.values()]
        for text in [*scripts, "group 3\npeer 1 commit 5\n", "group 3\nfly\n"]:
            native = self.core.frame(text.encode())
            del native["printed"]
            self.assertEqual("hash" in native and "violation" not in native, text in scripts, text)
            found = reader.value(f"ownCore.frame(linesOf({json.dumps(text)}))")
            self.assertEqual(json.dumps(found), re.sub(r"at (\.\./)+", "at ", json.dumps(native)))

    def test_no_file_has_a_line_of_a_solution_or_a_local_path(self) -> None:
        secrets = {str(here().root)}
        for source in (here().root / "stage2-raftkv/raft").glob("*.cc"):
            text = source.read_text(encoding="utf-8")
            for hole in holes.find(text)[0]:
                lines = text.splitlines()[hole.first_line : hole.last_line - 1]
                secrets |= {line.strip() for line in lines if len(line.strip()) > 20}
        self.assertGreater(len(secrets), 50)
        for file in (self.site / "play").rglob("*.*"):
            data = file.read_bytes()
            data += b"".join(map(base64.b64decode, re.findall(rb"base64,([\w+/=]{999,})", data)))
            self.assertEqual(b"\0asm" in data, file.parent.name == "cores")
            self.assertEqual([one for one in secrets if one.encode() in data], [], file)
