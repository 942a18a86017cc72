"""Tests that ./tinykv grade recognises the call of an empty callback."""

from unittest import mock

from tinykv.grade import report, traps

from .test_grader import GradeTest


class TrapsTest(GradeTest):
    def test_only_the_assertion_of_a_callback_gets_advice(self) -> None:
        printed = "a.h:834: Assertion `this->invoker_ != nullptr' failed."
        self.assertEqual(traps.about_assertion(printed), [traps.EMPTY_CALLBACK])
        self.assertEqual(traps.about_assertion("a.h:1: Assertion `size > 0' failed."), [])

    def test_only_the_report_of_a_crash_has_the_advice(self) -> None:
        with mock.patch.object(traps, "about_assertion", return_value=["Some advice."]):
            self.assertIn("Some advice.", "".join(report.details(self.result("segfaults"))))
            self.assertNotIn("Some advice.", "".join(report.details(self.result("wrong"))))
