"""Tests grade-class --leaderboard."""

import json
import re
from dataclasses import replace

from tests.tools.test_cost import LADDER
from tinykv.console import UsageError

from . import stand_in
from .stand_in import HALF, IN_TIME, RAW, RIGHT


def costing(messages, more=""):
    return {**RIGHT, RAW: stand_in.source("1-raw", f"return 2;  // costs {messages} {more}")}


class LeaderboardTest(stand_in.CourseTest):
    def make_release(self, root):
        return stand_in.write(stand_in.write_release(root), {"graders/stage1/costs.toml": LADDER})

    def grade_here(self, kit, solution, *words, **flags):
        graded = super().grade_here(kit, solution, *words, **flags)
        file = solution.files / RAW
        report = json.loads(graded.report)
        if file.exists() and (match := re.search(r"costs (\S+) (\w*)", file.read_text())):
            figures = {"messages": {"value": float(match[1])}, "latency": {"value": 5}}
            report |= {"costs": {"toy": {"figures": figures}}, "flags": match[2].split()}
        return replace(graded, report=json.dumps(report))

    def hand_in(self, **work):
        for name, files in work.items():
            self.repository(name, (files, IN_TIME))
        self.roster(*work)

    def places(self):
        """Returns the rank, the students and the rung of each row."""
        students = {}
        for row in self.table("pseudonyms.csv"):
            students.setdefault(row["pseudonym"], []).append(row["name"])
        page = (self.out / "leaderboard.html").read_text()
        rows = re.findall(r'<tr><td class="number">(\d*)<th>(.*?)<td>(\w+)', page)
        return [(rank, "+".join(students.get(name, ["ours"])), rung) for rank, name, rung in rows]

    def test_it_ranks_correct_solutions_and_names_no_student(self):
        work = {"alice": costing(12), "bruno": costing(3), "carla": costing(12, "\n")}
        work["dario"] = HALF
        self.hand_in(**work, forger=costing(1, "ptrace"), garbler=costing("nan"))
        marks = self.points("--leaderboard")
        self.assertEqual([marks[name] for name in work], ["100", "100", "100", "60"])
        places = self.places()
        self.assertEqual(places[:2], [("1", "bruno", "top"), ("", "ours", "good")])
        self.assertCountEqual(places[2:], [("2", "alice", "fair"), ("2", "carla", "fair")])
        self.assertNotRegex((self.out / "leaderboard.html").read_text(), "|".join(work))

    def test_each_student_learns_only_the_own_pseudonym(self):
        self.hand_in(alice=costing(3), dario=HALF)
        self.run_class("--leaderboard")
        rows = {row["name"]: row for row in self.table("pseudonyms.csv")}
        text = (self.out / "feedback" / f"{rows['dario']['id']}.txt").read_text()
        self.assertIn(f"you are {rows['dario']['pseudonym']} (toy: not listed)", text)
        self.assertNotIn(rows["alice"]["pseudonym"], text)

    def test_a_withdrawn_flag_keeps_no_student_off_the_page(self):
        self.hand_in(alice=costing(3, "ptrace"), forger=costing(1, "ptrace"))
        self.roster("alice,./alice,keep", "forger,./forger,0", titles="name,url,override")
        self.run_class("--leaderboard")
        self.assertEqual(self.places(), [("1", "alice", "top"), ("", "ours", "good")])

    def test_a_team_has_one_row(self):
        self.hand_in(alice=costing(3))
        self.roster("alice", "bruno,./alice")
        self.run_class("--leaderboard")
        self.assertEqual(self.places(), [("1", "alice+bruno", "top"), ("", "ours", "good")])

    def test_it_needs_no_new_grading_and_keeps_its_names(self):
        self.hand_in(bruno=costing(3))
        self.run_class()
        self.assertFalse((self.out / "leaderboard.html").exists())
        self.run_class("--leaderboard")
        self.assertEqual(self.runs.call_count, 1)
        before = self.table("pseudonyms.csv")
        self.hand_in(alice=costing(2))
        self.roster("alice", "bruno")
        self.run_class()
        self.assertEqual(self.table("pseudonyms.csv")[1:], before)
        self.assertEqual(self.places()[:2], [("1", "alice", "top"), ("2", "bruno", "top")])

    def test_parts_without_a_ladder_are_refused_before_the_grading(self):
        (self.release / "graders/stage1/costs.toml").unlink()
        self.hand_in(alice=costing(3))
        with self.assertRaisesRegex(UsageError, "complete no ladder"):
            self.run_class("--leaderboard")
        self.assertEqual(self.runs.call_count, 0)
