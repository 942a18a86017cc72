"""Tests that the tour has its narration, and tells the truth about the reference core."""

import unittest

from tinykv.play import command, opening, tour
from tinykv.play.core import Core
from tinykv.workspace import here

from ..helpers import ScratchTest

TOUR = tour.tour_of(here())


class NarrationTest(ScratchTest):
    def test_the_steps_are_the_paragraphs_of_the_page_in_order(self) -> None:
        paragraphs = tour.narration_of((here().root / tour.CHAPTER).read_text(encoding="utf-8"))
        told = [(one["title"], one["text"]) for one in TOUR["steps"] if "answers" not in one]
        self.assertEqual(told, [(title, one["text"]) for title, one in paragraphs.items()])

    def test_each_prediction_has_one_right_answer_and_a_reason(self) -> None:
        predictions = [step for step in TOUR["steps"] if "answers" in step]
        self.assertGreaterEqual(len(predictions), 3)
        for step in predictions:
            self.assertEqual(sum(answer["isRight"] for answer in step["answers"]), 1)
            self.assertRegex(step["why"], r"\.$")

    def test_the_playground_starts_without_the_page(self) -> None:
        self.assertEqual(tour.tour_of(self.workspace)["lines"], TOUR["lines"])


class ScriptTest(unittest.TestCase):
    core = Core(here(), "release")

    @classmethod
    def setUpClass(cls) -> None:
        command.compile_core(cls.core)

    def test_the_script_passes_whatever_the_timeouts_are(self) -> None:
        script = opening.text_of(here(), "tour")
        group = TOUR["lines"][0]
        for line in (group, *(f"{group} seed={seed}" for seed in range(1, 31))):
            run = self.core.run("check", script.replace(group, line).encode())
            self.assertEqual(run.answer, "passed\n", line)

    def test_the_timer_of_each_candidate_is_the_first_to_run_out(self) -> None:
        lines = TOUR["lines"]
        campaigns = [i for i, line in enumerate(lines) if line.startswith("campaign ")]
        self.assertEqual(len(campaigns), 4)
        for i in campaigns:
            members = self.core.frame("\n".join(lines[:i]).encode())["members"]
            left = {one["id"]: one["timer"]["left"] for one in members if "timer" in one}
            own = left.pop(int(lines[i].split()[1]))
            self.assertLessEqual(own, 3)
            self.assertGreater(min(left.values()), own)

    def test_a_timer_says_when_the_election_begins(self) -> None:
        def member(script: str) -> dict:
            return self.core.frame(script.encode())["members"][0]

        for group, role in (("group 3", "candidate"), ("group 3 pre-vote", "pre-candidate")):
            left = member(group)["timer"]["left"]
            last = member(f"{group}\ntick 1 {left - 1}")
            self.assertEqual((last["role"], last["timer"]["left"]), ("follower", 1))
            self.assertEqual(member(f"{group}\ntick 1 {left}")["role"], role)
        self.assertNotIn("timer", member("group 3\ncampaign 1\ndeliver all"))

    def test_a_puzzle_is_lost_when_no_move_can_change_a_member(self) -> None:
        elected = "campaign 1\ndeliver first\nduplicate first RequestVoteResponse\n"
        cases = {
            "timeouts 1\n": False,
            "timeouts 1\ncampaign 1\n": False,
            "timeouts 1\ncampaign 1\nisolate 1\n": False,  # The reader can mend the links.
            "timeouts 1\ncampaign 1\ndrop all\n": True,
            "timeouts 1 proposals 1 beats 1\ncampaign 1\ndrop all\n": True,  # There is no leader.
            f"timeouts 1\n{elected}deliver first 2->1\ndrop 1->*\n": True,  # A late vote is left.
            f"timeouts 1 proposals 1\n{elected}deliver first 2->1\ndrop all\n": False,
            "crashes 1\n": False,
            "crashes 1\ncrash 1\n": False,
            "crashes 1\ncrash 1\nstart 1\n": True,
        }
        for script, is_lost in cases.items():
            frame = self.core.frame(f"group 3\n# puzzle: {script}".encode())
            self.assertEqual(frame["puzzle"]["is_lost"], is_lost, script)
