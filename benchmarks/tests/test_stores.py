"""Tests ./tinykv bench stores."""

import contextlib
import io
import json
import subprocess
import unittest
from unittest import mock

from benchmarks.apps import growth, quotas, stores
from benchmarks.apps.job import GENERATOR
from tests.cluster.cluster import BIN
from tests.tools.helpers import ScratchTest
from tinykv import cgroup
from tinykv.console import UsageError


class FiguresTest(unittest.TestCase):
    def test_a_pause_may_span_two_seconds(self):
        timeline = [1] * 90 + [0] * 30 + [2, 0] * 40 + [5] * 50
        self.assertEqual(growth.course(timeline), {"rates": [90, 80], "pause_ms": 300})

    def test_a_single_fast_second_is_no_rise(self):
        rates = [100, 250, 100, 100, 100, 190, 200, 200, 200]
        self.assertEqual(growth.rise_seconds(rates, old=100, new=200), 5)

    def test_a_step_has_the_median_and_the_range_of_the_runs_that_reached_it(self):
        runs = [
            [{"stores": 3, "ops_per_second": 10}, {"stores": 6, "ops_per_second": 25}],
            [{"stores": 3, "ops_per_second": 40}],
            [{"stores": 3, "ops_per_second": 20}],
            [],
        ]
        rows = [" ".join(row.split()) for row in stores.table(stores.summary(runs))]
        self.assertEqual(rows[:3], ["stores 3 6", "clients - -", "per second 20 (10 to 40) 25"])

    def test_a_cluster_has_at_least_three_stores_and_never_shrinks(self):
        for counts, message in (("6,3", "cannot shrink"), ("2,3", "from 3 to")):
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
    def test_each_step_gets_a_row_and_nothing_is_left(self):
        file = self.root / "rows.json"
        words = [f"--programs={BIN}", f"--json={file}", "--only=reads", "--stores=3,4"]
        words += ["--seconds=1", "--keys=1000", "--idle-regions=3", "--clients=2", "--share=50"]
        with contextlib.redirect_stdout(io.StringIO()) as output:
            self.assertEqual(stores.bench(self.workspace, words), 0, output.getvalue())
        rows = json.loads(file.read_text())["rows"]
        self.assertEqual([(row["stores"], row["clients"]) for row in rows], [(3, 6), (4, 8)])
        self.assertEqual((rows[0]["regions"], rows[0]["busy_regions"]), (4, 1))
        self.assertEqual(len(rows[1]["runs"][0]["cores_by_store"]), 4)
        self.assertEqual(list(self.workspace.state.iterdir()), [])
