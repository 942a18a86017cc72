"""Tests the number of parallel jobs on a large host, with the files that containers show."""

import os
from functools import partial
from unittest import mock

from tinykv import cgroup
from tinykv.console import Failure
from tinykv.process import cores

from .helpers import ScratchTest

GIB = 1 << 30


class CoresTest(ScratchTest):
    def setUp(self):
        super().setUp()
        host = {"SC_PAGE_SIZE": 4096, "SC_PHYS_PAGES": 256 * GIB // 4096}
        self.enterContext(mock.patch("os.sysconf", host.get))
        self.enterContext(mock.patch("os.sched_getaffinity", return_value=range(64)))
        self.enterContext(mock.patch.object(cgroup, "limits", partial(cgroup.limits, self.root)))
        self.enterContext(mock.patch.dict(os.environ, TINYKV_JOBS=""))

    def limit(self, name, text):
        self.file(f"sys/fs/cgroup/{name}", f"{text}\n")
        return cores()

    def test_the_lowest_limit_of_version_2_counts(self):
        self.assertEqual(cores(), 64)
        self.file("proc/self/cgroup", "0::/ci/job\n")
        self.assertEqual(self.limit("ci/job/cpu.max", "max 100000"), 64)
        self.assertEqual(self.limit("ci/job/memory.max", "max"), 64)
        self.assertEqual(self.limit("ci/cpu.max", "250000 100000"), 3)
        self.assertEqual(self.limit("memory.max", 4 * GIB), 2)
        self.assertEqual(self.limit("ci/job/memory.max", GIB // 2), 1)

    def test_a_container_of_version_1_has_its_limits_in_the_top_folders(self):
        self.file("proc/self/cgroup", "4:memory:/docker/a1\n2:cpu,cpuacct:/docker/a1\n0::/\n")
        self.assertEqual(self.limit("cpu,cpuacct/cpu.cfs_period_us", 100000), 64)
        self.assertEqual(self.limit("cpu,cpuacct/cpu.cfs_quota_us", -1), 64)
        self.assertEqual(self.limit("cpu,cpuacct/cpu.cfs_quota_us", 800000), 8)
        self.assertEqual(self.limit("memory/memory.limit_in_bytes", 2**63 - 4096), 8)
        self.assertEqual(self.limit("memory/memory.limit_in_bytes", 4 * GIB), 2)

    def test_the_user_chooses_another_number(self):
        os.environ["TINYKV_JOBS"] = "5"
        self.assertEqual(self.limit("memory.max", GIB), 5)
        for bad in ("0", "-1", "many"):
            os.environ["TINYKV_JOBS"] = bad
            self.assertRaisesRegex(Failure, "TINYKV_JOBS", cores)
