"""Tests the checks of the patches' format, and runs them on the patches of this checkout."""

from __future__ import annotations

import unittest

from teaching.mutants import form
from tinykv.console import Failure
from tinykv.workspace import here

from .course import SOURCE, THRICE, TWICE, MutantsTest


class FormTest(MutantsTest):
    def findings(
        self, head: str = "Tasks: 1-twice", diff: str = TWICE, id_: str = "S01"
    ) -> list[str]:
        self.mutant(id_, head, diff)
        return form.findings(self.workspace)

    def test_a_good_one_is_good(self) -> None:
        self.assertEqual(form.findings(self.workspace), [])
        self.assertEqual(self.findings("Tasks: 1-twice 1-thrice\nTests: sum_test\nand so on"), [])

    def test_a_head_names_the_bug_and_its_tasks(self) -> None:
        where = "teaching/planted-bugs/S01.patch: "
        neither = "has neither a line 'Tasks: …' nor a line 'Tests: …'"
        self.assertEqual(self.findings("Task: 1-twice"), [where + neither])
        self.assertEqual(self.findings("Tasks:"), [where + neither])
        twice = "Tasks: 1-twice\nTasks: 1-thrice"
        self.assertEqual(self.findings(twice), [where + "has two lines 'Tasks:'"])
        no_diff = where + "has no 'diff --git a/… b/…', as git diff makes it"
        self.assertEqual(self.findings(diff="--- a/x\n"), [no_diff])
        self.file("teaching/planted-bugs/S01.patch", f"Tasks: 1-twice\n\n{TWICE}")
        first = [where + "its first line is neither 'Bug: …' nor 'Right: …'"]
        self.assertEqual(form.findings(self.workspace), first)
        with self.assertRaisesRegex(Failure, "its first line"):
            self.run_all()

    def test_a_name_is_an_id(self) -> None:
        found = self.findings(id_="sums")
        self.assertEqual(
            found, ["teaching/planted-bugs/sums.patch: its name is not an ID like S03 or S03b"]
        )

    def test_named_tasks_and_tests_must_exist(self) -> None:
        found = self.findings("Tasks: 1-twise\nTests: some_test")
        self.assertIn("no task '1-twise'; did you mean '1-twice'? (see ", found[0])
        self.assertIn("no test program 'some_test'; did you mean 'sum_test'?", found[1])
        with self.assertRaisesRegex(Failure, "mutant S01: no task '1-twise'"):
            self.run_all()

    def test_it_applies_and_leaves_the_graders_alone(self) -> None:
        found = self.findings(diff=TWICE.replace("x + x", "x - x"))
        self.assertIn("does not apply: error: patch failed: lsm/sums.cc:1", found[0])
        self.file("graders/a.cc", SOURCE)
        found = self.findings(diff=TWICE.replace("lsm/sums.cc", "graders/a.cc"))
        self.assertEqual(len(found), 1)
        self.assertIn("changes graders/a.cc; a mutant must not change the graders", found[0])

    def test_pairs_are_pairs_that_apply(self) -> None:
        self.mutant("S02", "Tasks: 1-twice", TWICE)
        self.file("teaching/planted-bugs/pairs.txt", "S01\nS01+S03\nS01+S02\n")
        found = self.findings(diff=THRICE)
        self.assertEqual(
            found,
            [
                "teaching/planted-bugs/pairs.txt: 'S01' is not a pair A+B",
                "teaching/planted-bugs/pairs.txt: S01+S03: no mutant S03; did you mean 'S02'?",
            ],
        )
        self.file("teaching/planted-bugs/pairs.txt", "S01+S02\n")
        found = self.findings(diff=TWICE)
        self.assertIn("pairs.txt: S01+S02 does not apply: error: ", found[0])


class CommittedMutantsTest(unittest.TestCase):
    def test_they_are_well_formed_and_apply(self) -> None:
        findings = form.findings(here())
        self.assertEqual(findings, [], "\n".join(findings))
