"""Tests ./tinykv bench stores."""

import contextlib
import json
import subprocess
import unittest
from unittest import mock

from benchmarks.apps import growth, quotas, stores
from benchmarks.apps.job import GENERATOR
from tests.cluster.cluster import BIN
from tests.tools.helpers import ScratchTest, run_tinykv
from tinykv import cgroup
from tinykv.console import UsageError


class FiguresTest(unittest.TestCase):
    def test_a_pause_may_span_two_seconds(self):
        timeline = [1] * 90 + [0] * 30 + [2, 0] * 40 + [5] * 50
        self.assertEqual(growth.course(timeline), {"rates": [90, 80], "pause_ms": 300})

    def test_a_single_fast_second_is_no_rise(self):
        rates = [100, 250, 100, 100, 100, 190, 200, 200, 200, 200]
        self.assertEqual(growth.rise_seconds(rates, old=100, new=200), 5)

    def test_the_lowest_rate_is_a_mean_of_five_seconds(self):
        timeline = [2] * 400 + [0] * 100 + [2] * 200 + [1] * 100 + [9] * 500
        self.assertEqual(growth.course(timeline, usual_rate=200)["lowest"], 0.7)

    def test_the_second_round_without_a_split_or_a_move_is_measured(self):
        plan = growth.Plan(mock.Mock(seconds=30), "rows", [3], 1, 0, 0)
        for moves, regions, expected in (
            ([0, 4, 4, 4, 4, 4], [1, 1, 1, 2, 2, 2], (5, 5, 0, 90)),
            (range(99), [1] * 99, (20, 20, 1, 600)),
        ):
            rounds = ({"ops_per_second": number, "refused": 1} for number in range(1, 99))
            placements = [{"regions": count} for count in regions]
            with (
                mock.patch.object(growth, "moves_of", side_effect=moves),
                mock.patch.object(growth, "placement", side_effect=placements),
                mock.patch.object(growth, "measure_round", side_effect=rounds),
            ):
                line = growth.at_rest(plan, [])
            names = ("ops_per_second", "refused", "late_changes", "rest_seconds")
            self.assertEqual(tuple(map(line.get, names)), expected)

    def test_a_step_has_the_median_and_the_range_of_the_runs_that_reached_it(self):
        runs = [
            [{"column": "3", "ops_per_second": 10}, {"column": "6", "ops_per_second": 25}],
            [{"column": "3", "ops_per_second": 40}],
            [{"column": "3", "ops_per_second": 20}],
            [],
        ]
        rows = [" ".join(row.split()) for row in stores.table(stores.summary(runs))]
        self.assertEqual(rows[:3], ["stores 3 6", "clients - -", "per second 20 (10 to 40) 25"])

    def test_impossible_numbers_of_stores_are_refused(self):
        for counts, message in (("6,3", "must rise"), ("2,3", "from 3 to"), ("60", "at most 50")):
            with self.assertRaisesRegex(UsageError, message):
                stores.parse([f"--stores={counts}"])


class QuotasTest(ScratchTest):
    def test_version_1_nests_the_groups_in_that_of_the_process(self):
        self.file("proc/self/cgroup", "2:memory:/a/b/c\n1:cpu,cpuacct:/a\n")
        self.file("sys/fs/cgroup/cpu,cpuacct/cpu.cfs_quota_us", "-1")
        own = self.file("sys/fs/cgroup/cpu,cpuacct/a/cpu.cfs_quota_us", "-1").parent
        self.assertEqual(quotas.parent_group(self.root), own)

    def test_version_2_takes_the_nearest_group_that_passes_on_the_controller(self):
        self.file("proc/self/cgroup", "0::/a/b\n")
        limit = self.file("sys/fs/cgroup/a/b/cpu.max", "max 100000")
        self.assertIsNone(quotas.parent_group(self.root))
        self.file("sys/fs/cgroup/cgroup.subtree_control", "cpu memory")
        self.file("sys/fs/cgroup/a/cgroup.subtree_control", "cpu memory")
        self.assertEqual(quotas.parent_group(self.root), limit.parent.parent)
        for share, text in ((0.25, "2500 10000"), (0.05, "1000 20000"), (None, "max 10000")):
            quotas.set_quota(limit.parent, share)
            self.assertEqual(limit.read_text(), text)

    def test_without_cgroups_the_benchmark_says_so_and_sets_no_limit(self):
        with mock.patch.object(quotas, "parent_group", return_value=self.root / "missing"):
            share, note = stores.choose_share(stores.parse([]))
        self.assertEqual(share, 0)
        self.assertRegex(note, "have no limit.*cannot create a cgroup in")

    def test_an_interruption_removes_the_group_of_a_limited_process(self):
        if reason := quotas.obstacle(0.1):
            self.skipTest(reason)
        with self.assertRaises(KeyboardInterrupt), contextlib.ExitStack() as stack:
            limits = quotas.Quotas(0.1, stack)
            child = stack.enter_context(subprocess.Popen(["cat"], stdin=subprocess.PIPE))
            limits.limit(child.pid)
            [group] = [
                folder
                for folder in quotas.parent_group().glob("tinykv-bench-*")
                if child.pid in cgroup.numbers_in(folder / "cgroup.procs")
            ]
            raise KeyboardInterrupt
        self.assertFalse(group.exists())


@unittest.skipUnless((BIN / GENERATOR).exists(), "needs ./tinykv build")
class CommandTest(ScratchTest):
    def test_each_column_gets_a_row_and_nothing_is_left(self):
        file = self.root / "rows.json"
        words = [f"--programs={BIN}", f"--json={file}", "--only=reads", "--stores=3,6"]
        words += ["--seconds=1", "--keys=1000", "--idle-regions=3", "--clients=2", "--share=50"]
        run_tinykv(self.workspace, "bench", "stores", *words, "--runs=1")
        rows = json.loads(file.read_text())["rows"]
        columns = [("3", 6), ("3 to 6", 6), ("2 x 3", 12), ("6", 12)]
        self.assertEqual([(row["column"], row["clients"]) for row in rows], columns)
        self.assertEqual([row["regions"] - row["busy_regions"] for row in rows], [3, 3, 6, 6])
        other, ours = rows[2:]
        self.assertEqual(ours["control_ratio"], ours["ops_per_second"] / other["ops_per_second"])
        self.assertGreater(ours["requests"], 0)
        self.assertEqual(list(self.workspace.state.iterdir()), [])
