"""Tests the playground of the book in a real browser. It opens the page as a file."""

import base64
import json
import re
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

from teaching.play_site import browser_cores, playground
from tinykv import holes
from tinykv.console import Failure
from tinykv.play import command, shelf, tour
from tinykv.play.core import Core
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
        for chapter in ("elections", "replication", "whole"):
            own = {puzzle.name for puzzle in PUZZLES if chapter in puzzle.chapter.lower()}
            self.assertNotEqual(linked(chapter), [])
            self.assertLessEqual(set(linked(chapter)), own)
        self.assertEqual(linked("log") + linked("ready"), [])

    def test_a_saved_script_belongs_to_only_one_puzzle(self) -> None:
        for puzzle in PUZZLES:
            found = [one.name for one in PUZZLES if puzzle.script.startswith(one.script)]
            self.assertEqual(found, [puzzle.name])

    def test_the_puzzles_on_elections_use_no_words_of_replication(self) -> None:
        for puzzle in (one for one in PUZZLES if one.chapter == "Elections"):
            text = " ".join((puzzle.fault, puzzle.goal, puzzle.hint, puzzle.rule))
            self.assertNotRegex(text, "commit|append|acknowledg|propos")

    def test_links_of_the_site_lead_to_the_playground(self) -> None:
        text = '<a href="playground.html#puzzles" title="play echo">a</a> <a title="play">b</a>'
        self.assertEqual(
            playground.relinked("stage2/log.html", text, ["echo"]),
            '<a href="../play/index.html?puzzle=echo">a</a> <a href="../play/index.html">b</a>',
        )
        with self.assertRaisesRegex(Failure, "puzzle echo, which does not exist"):
            playground.relinked("stage2/log.html", text, [])
        self.assertEqual(
            playground.relinked("stage2/tour.html", '<a href="#a" title="play tour">a</a>', []),
            '<a href="../play/index.html?tour">a</a>',
        )


@unittest.skipUnless(browser_cores.JSON_HEADERS.exists(), "needs ./tinykv setup")
class SourcesTest(unittest.TestCase):
    def test_they_compile_without_abseil(self) -> None:
        """Unlike the tests below, this one also runs where Emscripten is missing."""
        folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="tinykv-test-")))
        browser_cores.lay_out(here(), [], folder)
        words = ["c++", "-std=c++20", "-fsyntax-only", "-Iinclude", "-Itree", *folder.glob("*.cc")]
        done = subprocess.run(words, cwd=folder, capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)


@needs_browser
@unittest.skipUnless(shutil.which("em++"), "Emscripten is missing: apt-get install emscripten")
class SiteTest(unittest.TestCase):
    site: Path
    reader: Reader
    core = Core(here(), "release")

    @classmethod
    def setUpClass(cls) -> None:
        cls.site = Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="tinykv-test-")))
        front = (here().root / "docs/book/index.md").read_text(encoding="utf-8")
        title = re.findall(r'\(group.png "(.*)"\)', front)[0]
        (cls.site / "stage2").mkdir()
        (cls.site / playground.CHAPTER).touch()
        (cls.site / "index.html").write_text(f'<p><img src="group.png" title="{title}"></p>')
        playground.add_to_site(here(), cls.site)
        command.compile_core(cls.core)
        cls.reader = cls.enterClassContext(reading())

    def setUp(self) -> None:
        self.reader.prefer()
        self.reader.resize(1280, 760)

    def tearDown(self) -> None:
        self.assertEqual(self.reader.take_errors(), [])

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
                self.assertIn(puzzle.rule, reader.value("byId('rule').innerText"))
                self.assertNotRegex(reader.texts("main")[0] + reader.status, "(?i)peer")
                frame = self.core.frame(reader.save().read_bytes())
                if "failure" in frame:  # The correct core has not sent a message of the solution.
                    self.assertEqual(frame["failure"]["kind"], "unmet")
                    self.assertGreater(frame["lines"], puzzle.script.count("\n"))
                else:
                    self.assertEqual(frame.keys() & {"violation"}, set())
                    self.assertNotIn("damage", frame["puzzle"])

    def visit_group(self) -> Reader:
        frame = re.findall(r'<iframe .*src="(.*?)"', (self.site / "index.html").read_text())
        self.reader.visit((self.site / frame[0]).as_uri())
        return self.reader

    def test_the_tour_plays_to_its_end(self) -> None:
        self.reader.prefer(motion="reduce")
        reader = self.visit("tour")
        steps = tour.tour_of(here())["steps"]
        for number, step in enumerate(steps, 1):
            self.assertEqual(reader.texts("#place"), [f"Step {number} of {len(steps)}"])
            self.assertEqual(reader.texts("#narration > p")[0], re.sub("[*`]", "", step["text"]))
            self.assertEqual(reader.status, "All invariants hold")
            for i, answer in enumerate(step.get("answers", [])):
                reader.click(f"[data-key=answer{i}]")
                self.assertEqual(reader.texts("#why b") == ["Right. "], answer["isRight"])
            reader.click("#next")
        self.assertEqual(reader.texts(".log .committed span"), ["", "x=1", "", "", "x=3"] * 3)
        for target in ("../stage2/log.html", f"?puzzle={PUZZLES[0].name}"):
            self.assertEqual(len(reader.texts(f'#ways a[href="{target}"]')), 1)
        reader.press("ArrowLeft", "ArrowLeft")
        self.assertIn("x=2", reader.texts(".log .entry span"))
        reader.press("ArrowRight", "ArrowRight")
        reader.click("[data-key=take-over]")
        reader.use("Crash 3")
        self.assertEqual(reader.texts(".node.down .id"), ["3"])

    def test_the_tour_shows_each_tick_and_each_round_of_messages(self) -> None:
        reader = self.visit("tour=5")
        reader.value("""{
          window.seen = [];
          const first = (selector) => byId("ring").querySelector(selector);
          new MutationObserver(() => seen.push([
            Math.round(20 * parseFloat(first(".timer").getAttribute("stroke-dasharray"))),
            first(".token")?.classList.contains("answer"),
          ])).observe(byId("ring"), {childList: true});
        }""")
        reader.click("#next")
        timers, answers = zip(*reader.value("seen"), strict=True)
        self.assertEqual([timers[0] - left for left in timers[:5]], [0, 1, 2, 3, 4])
        self.assertEqual(answers[4:7], (False, True, None))

    def test_the_tour_and_a_puzzle_fit_on_a_phone(self) -> None:
        self.reader.resize(360, 640)
        for query in ("tour=20", "puzzle=old-receipt"):
            reader = self.visit(query)
            self.assertLessEqual(reader.value("document.documentElement.scrollWidth"), 360)
            self.assertGreater(reader.value("byId('ring').getBoundingClientRect().height"), 130)

    def test_a_slow_click_works_during_a_run_and_the_run_goes_on(self) -> None:
        reader = self.visit("group=3")
        reader.press("g")
        reader.wait_for("session.frame.members.some((one) => one.role === 'leader')")
        leader = reader.value("session.frame.members.find((one) => one.role === 'leader').id")
        a_step_later = "(window.pressedAt ??= session.done) < session.done"
        reader.click(f'[aria-label="Crash {leader}"]', held_until=a_step_later)
        reader.wait_for(
            f"session.frame.members.some((one) => one.role === 'leader' && one.id !== {leader})"
        )
        self.assertEqual(reader.texts(".node.down .id"), [str(leader)])

    def test_messages_show_their_type_and_the_legend_explains_it(self) -> None:
        reader = self.visit("group=3")
        for line in ("campaign 1", "campaign 3", "deliver 1->*", "deliver 2->1", "beat 1"):
            reader.type(line)
        requests = {"vote?", "append", "heartbeat"}
        self.assertEqual(set(reader.texts(".token text")), {*requests, "vote ✗"})
        self.assertEqual(set(reader.texts("#legend .badge")), {*requests, "✓", "✗"})

    def test_the_group_of_the_front_page_replaces_its_leader(self) -> None:
        reader = self.visit_group()
        first = reader.texts(".node.leader .id")
        reader.wait_for("document.querySelector('.node.down')")
        self.assertEqual(reader.texts(".node.down .id"), first)
        reader.wait_for("document.querySelector('.node.leader')")
        reader.click("#run")
        self.assertEqual((reader.texts("#run"), reader.value("isRunning")), (["Run"], False))

    def test_the_group_of_the_front_page_stands_still_if_the_reader_prefers(self) -> None:
        self.reader.prefer(motion="reduce")
        reader = self.visit_group()
        self.assertEqual((reader.texts("#run"), reader.value("isRunning")), (["Run"], False))
        self.assertEqual(reader.value("document.getAnimations().length"), 0)
        self.assertRegex(reader.texts("#caption")[0], r"^Server \d is the leader")
        reader.click("#run")
        reader.wait_for("document.querySelector('.token.answer')")

    def test_the_menu_marks_a_puzzle_that_the_reader_has_solved(self) -> None:
        self.visit("group=3").value("localStorage.clear()")
        reader = self.visit("puzzle=generous-voter")
        reader.click("[data-key=solution]")
        reader.press(*"s" * 8)
        self.assertRegex(reader.status, "^Solved")
        self.assertNotIn("solved", "".join(reader.texts("#choice option")))
        moves = reader.value("session.lines.slice(session.first)")
        reader.click("#reset")
        for line in moves:
            self.click_line(line)
        marked = [one for one in self.visit("group=3").texts("#choice option") if "solved" in one]
        self.assertEqual(marked, ["✓ The generous voter (solved)"])

    def test_a_lost_puzzle_says_so_and_advises_only_what_is_possible(self) -> None:
        reader = self.visit("puzzle=longer-log")
        self.assertEqual(
            reader.texts("#flight li"), ["Nothing is in flight. You can let a member time out."]
        )
        reader.use("Timeout 2")
        reader.press(*"s" * 30)
        self.assertEqual(reader.status, "No moves left: undo or reset")
        self.assertEqual(reader.texts("#flight li"), ["Nothing is in flight."])
        reader.click("#reset")
        self.assertNotIn("No moves", reader.status)

    def test_a_solution_with_the_word_peer_still_opens_as_its_puzzle(self) -> None:
        reader = self.visit("puzzle=longer-log")
        old = self.site / "old.txt"
        old.write_text(reader.value("session.puzzle.solution").replace("\nmember ", "\npeer "))
        self.visit("group=3").open(old)
        self.assertRegex(reader.status, "^Solved")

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
