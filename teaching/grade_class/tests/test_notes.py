"""Tests that notes are true, and that students see no flag that was withdrawn."""

import json
import shutil

from tests.tools.helpers import git, run_tinykv
from tinykv.classroom import autograde
from tinykv.workspace import Workspace

from .stand_in import DAY_1, DAY_2, DUE, HALF, IN_TIME, RIGHT, CourseTest, commit, git_at

LATE = (*DUE, "--late-days", "1", "--late-penalty", "10")
DECIDING = "name,url,override,reason,quiz"


class HistoryTest(CourseTest):
    def notes(self, *flags, source="roster.csv"):
        return self.run_class(*flags, source=source)["ann"]["notes"]

    def test_a_corrected_url_is_no_sign_of_a_false_date(self):
        self.repository("ann", (RIGHT, IN_TIME))
        self.repository("other")
        self.roster("ann,./other")
        self.run_class(*DUE)
        self.roster("ann")
        self.run_class()
        self.assertRegex(self.notes("--collect", "ann"), r"^this replaces [^|]*$")

    def test_a_run_without_a_deadline_has_seen_no_branch(self):
        self.repository("class/ann", (RIGHT, IN_TIME))
        self.run_class(source="class")
        self.assertEqual(self.notes(*DUE, source="class"), "")

    def test_a_commit_that_was_collected_in_time_is_not_doubted(self):
        ann = self.repository("ann", (RIGHT, IN_TIME), ({}, DAY_1))
        self.roster("ann")
        self.run_class(*DUE)
        git_at(DAY_2, ann, "commit", "--amend", "--allow-empty", "-qm", "A better message")
        self.assertNotIn("is dated", self.notes("--collect", "ann"))

    def test_only_commits_outside_of_the_graded_one_do_not_count(self):
        ann = self.repository("ann", (RIGHT, DAY_1), ({}, IN_TIME))
        self.roster("ann")
        self.assertRegex(self.notes(*DUE), r"^commit \w+ is dated in time, but it builds on [^|]*$")
        git(ann, "branch", "old")
        git(ann, "reset", "-q", "--hard", "HEAD~2")
        self.assertNotIn("not merged", self.notes())
        commit(ann, HALF, DAY_2)
        self.assertIn("which do not count: 1", self.notes())
        shutil.rmtree(ann)
        self.assertNotIn("do not count", self.notes("--deadline", "2025-03-09"))


class DecisionTest(CourseTest):
    def setUp(self):
        super().setUp()
        self.ann = self.repository("ann", (RIGHT, DAY_1))

    def feedback(self, override, *flags, quiz=""):
        self.roster(f"ann,./ann,{override},,{quiz}", titles=DECIDING)
        self.run_class(*flags)
        return (self.out / "feedback/ann.txt").read_text()

    def test_no_decision_leaves_a_flag_in_the_feedback(self):
        report = json.dumps({"flags": ["it uses ptrace"], "tasks": []})
        for name, graded in {
            "signed": autograde.Graded(report, "", 1, ""),
            "unsigned": autograde.Graded("", "", 1, autograde.UNSIGNED),
        }.items():
            self.out, self.runs.side_effect = self.root / name, lambda *_, g=graded, **__: g
            self.assertIn("flagged", self.feedback(""))
            self.assertIn("flagged and not decided", self.said)
            self.assertNotRegex(self.feedback("keep"), "flagged|ptrace|written")
            self.assertNotRegex(self.feedback("80"), "flagged|ptrace|written|No points:")

    def test_only_the_mark_that_was_confirmed_is_called_so(self):
        self.assertIn("confirmed this mark", self.feedback("keep", *LATE))
        self.assertIn("confirmed an earlier result", self.feedback("keep", "--late-penalty", "50"))
        self.assertIn("to 50 of 100 (another penalty)", self.said)

    def test_the_feedback_of_a_changed_id_is_removed(self):
        self.feedback("")
        self.roster("anne,./ann")
        self.run_class()
        self.assertEqual([file.name for file in self.out.glob("feedback/*")], ["anne.txt"])

    def test_the_numbers_of_a_certificate_add_up(self):
        page = self.out / "certificates/ann.html"
        self.feedback("", *LATE, "--certificates", "50", "--column", "quiz:2=20", quiz="1")
        summands = "(100 from the graders, minus 10 for late days, plus 10 for quiz)"
        self.assertIn(f"a mark of 100 of 120 {summands} points", page.read_text())
        self.feedback("110", quiz="1")
        self.assertIn("a mark of 110 of 120 points", page.read_text())
        self.assertNotIn("of 100", page.read_text())
        said = run_tinykv(Workspace(self.release), "autograde", self.ann, "--certificate", page)
        self.assertIn("only the instructor can confirm its mark", said)
