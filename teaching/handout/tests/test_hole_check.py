"""Tests the markers and the verdict of ./tinykv handout --check-cluster."""

import subprocess
from unittest import mock

from teaching.handout import hole_check, open_classes, tree
from teaching.handout.tree import read_project
from tests.tools.helpers import ScratchTest, with_output
from tinykv.console import Failure
from tinykv.workspace import here

SOURCE = """\
#include <csignal>
namespace tinykv {
int First() {
  // >>> SOLUTION 1-first: a hint
  return 1;
  // <<< SOLUTION
}
int Used() {
  // >>> SOLUTION 2A-used: a hint
  return First();
  // <<< SOLUTION
}
int Unused() {
  // >>> SOLUTION 4C-unused: a hint
  return 2;
  // <<< SOLUTION
}
int Handle() { return Used(); }
}
static_assert(__LINE__ == 20);
int main() { return std::raise(SIGKILL * tinykv::Handle()); }
"""
MANIFEST = '[[class]]\nid = "4B-handlers"\nfiles = ["a.cc"]\ninterface = ["a.h"]\n'


class HoleCheckTest(ScratchTest):
    def setUp(self) -> None:
        super().setUp()
        self.records = self.workspace.state / 'the "holes"'
        self.up = self.enterContext(mock.patch.object(hole_check.up, "up"))
        self.down = self.enterContext(mock.patch.object(hole_check.down, "down"))
        self.workload = self.enterContext(mock.patch.object(hole_check.Workload, "run"))
        self.enterContext(mock.patch.object(hole_check, "LATE_SECONDS_MAX", 0))

    def check(self, places: dict[str, str]) -> tuple[int, list[str]]:
        code, text = with_output(hole_check.check, self.workspace, self.root, places, self.records)
        return code, text.splitlines()[2:]

    def test_a_killed_program_counts_and_a_hole_that_never_ran_is_named(self) -> None:
        header = "int First(); int Used(); int Handle();"
        texts = {open_classes.MANIFEST: MANIFEST, "a.cc": SOURCE, "a.h": header}
        with mock.patch.object(
            open_classes, "owner_of", return_value=open_classes.load(MANIFEST)[0]
        ):
            changed, places = hole_check.marked(texts, self.records)
        program = self.root / "a"
        compiler = ["g++", "-std=c++23", "-Wall", "-Wextra", "-Wshadow", "-Werror", "-o", program]
        subprocess.run([*compiler, self.file("a.cc", changed["a.cc"])], check=True)
        self.workload.side_effect = lambda: subprocess.run([program], check=False)
        lines = ["a.cc: 4C-unused never ran", "the default cluster ran 4 of 5 holes"]
        self.assertEqual(self.check(places), (1, lines))
        del places["4C-unused"]
        self.assertEqual(self.check(places)[0], 0)
        self.workload.side_effect = None  # The records of an earlier run must not count.
        self.assertIn("a.cc: 4B-handlers (Handle) never ran", self.check(places)[1])

    def test_the_cluster_ends_after_a_failure(self) -> None:
        self.workload.side_effect = Failure("store-1 has died")
        with self.assertRaisesRegex(Failure, "store-1 has died; logs: .*stage4"):
            self.check({})
        self.down.assert_called_once()

    def test_each_hole_and_exercise_of_the_course_gets_a_marker(self) -> None:
        reference = read_project(here())
        _, places = hole_check.marked(tree.texts_of(reference), self.records)
        ids = {hole.id for found in tree.holes_of(reference).values() for hole in found}
        ids |= {one.id for one in tree.exercises_of(reference, open_classes.MANIFEST)}
        self.assertEqual({name.split()[0] for name in places}, {i for i in ids if i[0] != "1"})
