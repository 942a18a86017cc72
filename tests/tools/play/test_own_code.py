"""Tests ./tinykv play in a real browser, in the hand-out of a student whose voters vote twice."""

import contextlib
import re
import subprocess
import tempfile
import unittest
from pathlib import Path

from tinykv.workspace import here

from ..browser import needs_browser
from .reader import Reader, reading
from .student import COMMAND, CORE, playing, write_student

FINE = "All invariants hold"
TWO_VOTES = (
    *("Timeout 1", "Timeout 2"),
    *("Deliver RequestVote from 1 to 3", "Deliver RequestVote from 2 to 3"),
)


@needs_browser
class OwnCodeTest(unittest.TestCase):
    root: Path
    reader: Reader

    @classmethod
    def setUpClass(cls) -> None:
        folder = cls.enterClassContext(tempfile.TemporaryDirectory(prefix="tinykv-test-"))
        cls.root = Path(folder).resolve()
        write_student(cls.root, "R52")
        cls.reader = cls.enterClassContext(reading())

    def tearDown(self) -> None:
        self.assertEqual(self.reader.take_errors(), [])

    def playing(self, *words: str) -> contextlib.AbstractContextManager[Reader]:
        return playing(self.reader, self.root, *words)

    def assert_grader_agrees(self, reader: Reader) -> None:
        words = [*COMMAND, "--check", str(reader.save())]
        answer = subprocess.run(words, cwd=self.root, capture_output=True, text=True, check=False)
        self.assertEqual(answer.returncode, 1)
        self.assertIn(f"wrong: {reader.status} (script", answer.stdout)

    def test_the_mouse_reaches_the_violation_and_the_grader_agrees(self) -> None:
        with self.playing() as reader:
            reader.use(*TWO_VOTES)
            self.assertRegex(reader.status, "^OneVoteATerm: member 3 ")
            self.assert_grader_agrees(reader)
            reader.click("#undo")
            self.assertEqual(reader.status, FINE)
            reader.click("#redo")
            self.assertRegex(reader.status, "^OneVoteATerm")

    def test_the_keyboard_has_every_action(self) -> None:
        with self.playing() as reader:
            reader.press(*"trlxdjd", *"ph3ccu")
            self.assertEqual(
                reader.save().read_text().splitlines()[1:],
                [
                    "campaign 1",
                    "duplicate first 1->2 RequestVote",
                    "delay first 1->2 RequestVote",
                    "drop first 1->3 RequestVote",
                    "deliver first 1->2 RequestVote",
                    "deliver first 2->1 RequestVoteResponse",
                    *("propose 1 x", "beat 1", "crash 3"),
                ],
            )
            reader.value("document.querySelector('[aria-label=\"Start 3\"]').focus()")
            reader.press("Enter", "Enter")  # The button keeps the focus.
            self.assertEqual(reader.texts("#script li")[-2:], ["start 3", "crash 3"])

    def test_a_group_runs_by_itself_on_a_small_screen(self) -> None:
        self.reader.resize(360, 640)
        self.addCleanup(self.reader.resize, 1280, 760)
        with self.playing() as reader:
            reader.use("Cut the link 1 to 2", "Cut the link 1 to 3", "Cut the link 1 to 2")
            self.assertEqual(reader.texts("#links [aria-pressed=true]"), ["1–3"])
            reader.click("#run")
            reader.wait_for("document.querySelector('.log .committed')")
            reader.click("#run")
            self.assertEqual((reader.status, reader.texts("#run")), (FINE, ["Run"]))
            self.assertLessEqual(reader.value("document.documentElement.scrollWidth"), 360)

    def test_the_tour_runs_on_the_own_core(self) -> None:
        self.reader.prefer(motion="reduce")
        self.addCleanup(self.reader.prefer)
        with self.playing("tour") as reader:
            reader.press(*["ArrowRight"] * (reader.value("session.steps.length") - 1))
            self.assertEqual((reader.texts("#whose"), reader.status), (["runs your code"], FINE))
            self.assertIn("docs/book/stage2/log.md", reader.texts("#ways")[0])

    def test_the_failures_of_tasks_open(self) -> None:
        for task in ("2a-election", "2a-search"):
            with self.subTest(task), self.playing(task) as reader:
                self.assertRegex(reader.status, "^OneVoteATerm")
                self.assert_grader_agrees(reader)
        with self.playing("2a-network") as reader:
            self.assertRegex(reader.status, "^wrong: OneVoteATerm")
            self.assertIn("candidate", reader.texts(".member .facts b"))
            reader.press("u")
            self.assertRegex(reader.status, "^A recording")

    def test_a_recording_becomes_a_script_and_follows_a_repair(self) -> None:
        source = self.root / CORE / "raft_core_election.cc"
        self.addCleanup(source.write_text, source.read_text())
        with self.playing("2a-vote") as reader:
            failure = reader.status
            self.assertRegex(failure, "^wrong: .* already has the vote of this term")
            self.assertEqual(reader.texts(".row .facts b"), ["OneVoteATerm", "disk"])
            reader.press("u")
            self.assertRegex(reader.status, "^A recording")
            member = reader.texts(".member .facts")[0]
            reader.click("#steer")
            self.assertEqual((reader.status, reader.texts(".member .facts")), (FINE, [member]))
            reader.press("y", "y")
            self.assertRegex(reader.status, "^OneVoteATerm")
            self.assert_grader_agrees(reader)
            reader.value("choose('opened')")
            reader.click("#rebuild")
            self.assertEqual(reader.status, failure)
            source.write_text((here().root / CORE / source.name).read_text())
            reader.click("#rebuild")
            self.assertRegex(reader.status, "^Passed: 2a-vote passes")

    def test_bad_lines_are_explained_and_text_stays_text(self) -> None:
        cases = {
            "<i>fly</i>": 'no command "<i>fly</i>"',
            "group 5": "begins with one line",
            "member 1 term 3": "before all commands",
            "peer 1 term 3": "before all commands",
            "tick 1 99999999999": "5000 ticks",
            "transfer": "needs arguments",
            "expect 2 leader": "^Does not hold",
            "propose 1" + " x" * 300: "200 entries",
        }
        with self.playing() as reader:
            for line in ("campaign 1", "deliver all", "propose 1 <i>x</i>"):
                reader.type(line)
            for line, reason in cases.items():
                reader.type(line)
                self.assertRegex(reader.status, reason)
                self.assertEqual(reader.texts(".leader .entry span"), ["", "<i>x</i>"])
                self.assertEqual(reader.texts("i"), [])
            for _ in range(8):
                reader.type("duplicate")
            self.assertIn("500 messages", reader.status)

    def test_a_hole_and_a_crash_do_not_end_the_page(self) -> None:
        source = self.root / CORE / "raft_core_replication.cc"
        solved = source.read_text()
        self.addCleanup(source.write_text, solved)
        crash = 'std::puts("so far"); *static_cast<volatile int*>(nullptr) = 1;'
        text = re.sub(r"// >>> SOLUTION 2A-heartbeat:.*", 'YourCodeHere("2A-heartbeat");', solved)
        text = re.sub(r"// >>> SOLUTION 2A-append:.*", f"if (append.commit == 2) {{{crash}}}", text)
        with self.playing() as reader:
            for line in ("campaign 1", "deliver all", "beat 1"):
                reader.type(line)
            source.write_text("no C++")
            reader.click("#rebuild")
            self.assertRegex(reader.status, "(?s)does not compile.*raft_core_replication.cc:1")
            # An object from the compiler cache would have the path of an earlier run in its stack.
            source.write_text(f'#include <cstdio>\nstatic_assert(true, "{self.root}");\n{text}')
            reader.click("#rebuild")
            reader.use("Deliver Heartbeat from 1 to 2")
            self.assertRegex(reader.status, "^Not started: the hole 2A-heartbeat ")
            for line in ("drop all", "propose 1 x", "deliver all"):
                reader.type(line)
            self.assertRegex(reader.status, r"(?s)^Crashed: .*Segmentation.*replication.cc:\d+")
            self.assertEqual(reader.texts("#printed"), ["so far"])
            reader.use("Deliver Append from 1 to 2")
            self.assertEqual(reader.status, FINE)
