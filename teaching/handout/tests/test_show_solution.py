"""Tests that ./tinykv solution shows one hole, and that hand-outs lack it."""

import unittest
from unittest import mock

from teaching.handout import show_solution, tree
from tests.tools.helpers import run_tinykv
from tinykv import cpp_text, holes
from tinykv.console import UsageError
from tinykv.grade import points
from tinykv.workspace import Workspace, here


def shown(name):
    return run_tinykv(here(), "solution", name)


class SolutionTest(unittest.TestCase):
    def test_each_hole_of_the_stages_is_exactly_one_function(self):
        functions = dict(show_solution.functions_of_holes(here()))
        needed = {hole for task in points.load(here()).tasks for hole in task.holes}
        self.assertEqual(set(functions), {hole for hole in needed if hole[0].isdigit()})
        for hole, text in functions.items():
            self.assertTrue(holes.balanced(cpp_text.code_of(text)), hole)
            self.assertEqual(len(list(cpp_text.functions(text))), 1, hole)
            self.assertNotIn("SOLUTION", text)

    def test_a_hole_has_its_place_and_its_function(self):
        self.assertRegex(
            shown("1-raw-get"),
            r"(?s)\A// stage1-standalone/raw_handlers.cc:\d+\n.*RawGet\(.*set_not_found.*\n}\n\Z",
        )

    def test_an_exercise_has_its_files(self):
        for name, file in (("2A-raft-log", "raft/raft_log.cc"), ("E2-writer", "log/log_writer.h")):
            text = shown(name)
            self.assertIn(f"/{file}\n", text)
            self.assertNotIn("SOLUTION", text)

    def test_a_wrong_name_gets_a_guess(self):
        with self.assertRaisesRegex(UsageError, "no hole '2b-mach'; did you mean '2B-match'"):
            shown("2b-mach")

    def test_a_hand_out_has_neither_the_command_nor_its_code(self):
        self.assertFalse(tree.is_handed_out(f"{show_solution.__name__.replace('.', '/')}.py"))
        with mock.patch.object(Workspace, "is_handout", True):
            with self.assertRaisesRegex(UsageError, "unknown command 'solution'"):
                shown("1-raw-get")
