"""Tests the check of the table of promises, and runs it on the table of this checkout."""

import unittest

from teaching.mutants import promises
from tinykv.grade import points
from tinykv.workspace import here

from .course import TWICE, MutantsTest

TABLE = f"{promises.PROMISES}/1.toml"
HOLE = """\
#include "common/base/your_code_here.h"
int Twice(int x) {
  // >>> SOLUTION 1-sum: add
  return x + x;
  // <<< SOLUTION
}
"""


class PromisesTest(MutantsTest):
    def findings(self, table):
        self.file("lsm/sums.cc", HOLE)
        self.file("graders/sums_task.cc", "Result CheckSum(int x) {\n  return {};\n}\n")
        self.mutant("S01", "Tasks: 1-twice", TWICE)
        self.mutant("S02", "Tasks: 1-twice", TWICE.replace("sums.cc", "other.cc"))
        self.file("teaching/planted-bugs/V01.patch", f"Right: a product\nTasks: 1-twice\n\n{TWICE}")
        self.file(TABLE, table)
        return promises.findings(self.workspace)

    def test_a_row_has_a_check_and_a_bug_or_a_reason(self):
        table = '[1-sum]\n"adds" = ["1-twice", "CheckSum", "S01"]\n"is fast" = "No call shows it."'
        self.assertEqual(self.findings(table), [])

    def test_a_variant_needs_a_row_and_may_have_several(self):
        variant = "Right V20: a product\nTasks: 1-*\nFile: lsm/sums.cc\n-  return x + x;\n+  x;\n"
        self.file("teaching/planted-bugs/1.bugs", variant)
        self.assertEqual(self.findings('[1-sum]\na = { right = "V20" }\nb = { right = "V20" }'), [])
        missing = f"{promises.PROMISES}: the variant V20 has no row"
        self.assertEqual(self.findings('[1-sum]\na = "Why."'), [missing])

    def test_an_exercise_needs_rows(self):
        for table in ("", "[1-sum]"):
            missing = f"{promises.PROMISES}: the exercise 1-sum has no rows"
            self.assertEqual(self.findings(table), [missing])

    def test_all_that_a_row_names_must_exist_and_fit(self):
        for rows, message in (
            ('"adds" = ["1-twice", "CheckSun", "S01"]', "no function, class or script 'CheckSun'"),
            ('"adds" = ["1-twice", "CheckSum", "S09"]', "no planted bug 'S09'"),
            ('"adds" = ["1-thrice", "CheckSum", "S01"]', "S01 is no bug whose head names 1-thrice"),
            ('"adds" = ["1-twice", "CheckSum", "S02"]', "S02 changes no file of this exercise"),
            ('"adds" = ["1-twice", "CheckSum"]', "needs [task, check, bug]"),
            ('"may" = { right = "V09" }', "no variant or correct solution 'V09'"),
            ('"may" = { right = "S01" }', "S01 is no correct solution"),
            ('"may" = { right = "V01" }', "whose head names all tasks of part 1"),
            ('"adds" = ""', "needs [task, check, bug]"),
            ('a = "Why."\n[1-sun]\nb = "Why."', "is no exercise; did you mean '1-sum'?"),
            (
                'a = ["1-twice", "CheckSum", "S01"]\nb = ["1-twice", "CheckSum", "S01"]',
                "S01 stands in another row too",
            ),
        ):
            with self.subTest(rows):
                (found,) = self.findings(f"[1-sum]\n{rows}\n")
                self.assertIn(message, found)


class CommittedPromisesTest(unittest.TestCase):
    def test_each_exercise_has_rows_with_checks_and_bugs(self):
        findings = promises.findings(here())
        self.assertEqual(findings, [], "\n".join(findings))

    def test_each_task_knows_its_least_work(self):
        self.assertEqual([task.id for task in points.load(here()).tasks if not task.least], [])
