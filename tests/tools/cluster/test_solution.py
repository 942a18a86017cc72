"""Tests up, status and down for a cluster with a student's solution, with fake_server.py."""

import contextlib
import dataclasses
from unittest import mock

from tinykv import solution
from tinykv.cluster import plans, state, up
from tinykv.console import UsageError

from ..helpers import FAKE_SERVER, python_program
from .test_commands import RunningTest


class SolutionTest(RunningTest):
    stage = 4

    def setUp(self) -> None:
        super().setUp()
        self.options = dataclasses.replace(self.options, stores=1)
        self.mine = str(self.root / "my tinykv")
        self.server = None  # up builds the programs.
        self.built = []
        self.file(plans.SOURCES[4])
        self.enterContext(contextlib.chdir(self.root))
        self.enterContext(mock.patch("teaching.solution_tree.write"))
        self.enterContext(mock.patch("tinykv.build.build", self.build))

    def build(self, tree, preset, targets) -> None:
        self.built.append(tree)
        for name in targets:
            if not tree.program(preset, name).exists():
                self.file(tree.program(preset, name), python_program(FAKE_SERVER)).chmod(0o755)

    def test_a_solution_has_its_own_programs_and_data(self) -> None:
        name = solution.name_of(self.mine)
        text = self.up(solution=self.mine)
        self.assertIn(f"  data     .tinykv/solutions/{name}/stage4/data/\n", text)
        self.assertIn(f"  build/solutions/{name}/build/release/bin/tinykv-ctl ", text)
        self.assertIn("  solution 'my tinykv'\n", self.status()[1])
        self.assertEqual(self.status_json()[1]["solution"], self.mine)
        self.down()
        text = self.up()
        self.assertIn("  data     .tinykv/stage4/data/\n", text)
        self.assertNotIn("solution", text + self.status()[1])
        self.assertEqual(self.built, [solution.tree_of(self.workspace, self.mine), self.workspace])

    def test_a_running_cluster_keeps_its_code(self) -> None:
        self.up(solution=self.mine)
        self.assertIn("then ./tinykv up --solution 'my tinykv' --no-sandbox\n", self.up())
        self.kill_member("store-1")
        self.assertIn("with ./tinykv up --solution 'my tinykv' --no-sandbox;", self.status()[1])
        self.up()
        up.add_store(self.workspace)
        self.assertEqual(self.built, [solution.tree_of(self.workspace, self.mine)] * 3)
        self.assertEqual(state.load(self.workspace).solution, self.mine)
        other = dataclasses.replace(self.options, solution="V05", stores=None)
        with self.assertRaisesRegex(up.Failure, "is up with the solution 'my tinykv'"):
            up.up(self.workspace, other)

    def test_a_plain_up_says_that_it_replaces_a_dead_cluster(self) -> None:
        self.up(solution=self.mine)
        self.kill_member("scheduler-1")
        self.kill_member("store-1")
        self.up()
        self.assertIn("'my tinykv' had died; starting another", self.warnings.getvalue())

    def test_the_data_of_other_code_is_refused_before_a_build(self) -> None:
        for folder, first, second in (("a", self.mine, None), ("b", None, self.mine)):
            data = self.root / folder
            self.up(solution=first, data=data)
            self.down()
            self.built.clear()
            self.assert_up_fails(f"the data in {folder} belongs to", solution=second, data=data)
            self.assertEqual(self.built, [])
            self.assertIn("stage 4 is up", self.up(solution=first, data=data))
            self.down()

    def test_stage_1_has_no_cluster(self) -> None:
        with self.assertRaisesRegex(UsageError, "--solution needs a cluster"):
            plans.check(plans.Options(stage=1, solution=self.mine))
