"""Tests the ways out of full disks. A reserve that no disk has makes a server count as full."""

import random
import shutil
import subprocess

from .cluster import ClusterTest

HUGE_RESERVE = ["--raft.disk-reserve", "1048576GiB"]


def is_full(server):
    return bool(server.json("/status")["store"]["refuses_writes"])


class FullDiskTest(ClusterTest):
    def fill(self, *servers):
        for server in servers:
            server.restart(*HUGE_RESERVE)
        self.wait_until(lambda: all(map(is_full, servers)))

    def assert_refused(self, *words):
        self.wait_until(lambda: "nothing was written" in self.ctl(*words).stderr)
        self.assertEqual(self.last.returncode, 2)
        self.assertIn("the disk is full", self.last.stderr)
        self.assertNotIn("unknown", self.last.stderr)
        self.assertNotIn("do not work", self.last.stderr)

    def test_full_servers_read_delete_and_collect_but_take_no_data(self):
        self.begin(stores=1)
        for words in (["put", "log/1", "x"], ["put", "log/2", "x"], ["raw", "put", "cache", "x"]):
            self.insist(*words)
        self.leave_locks("kept/1", "kept/2", commits_primary=True)
        self.leave_locks("lost/1", "lost/2")
        self.fill(self.scheduler, *self.stores)

        self.assert_refused("--deadline", "2s", "put", "b", "1")
        self.assert_refused("--deadline", "2s", "raw", "put", "b", "1")
        self.assertEqual(self.insist("get", "kept/2"), "2\n")
        self.assertEqual(self.insist("scan", "lost/", "--prefix"), "")
        self.assertEqual(self.locked_keys(), [])
        self.insist("delete", "a")
        self.insist("delete", "log/", "--prefix")
        self.insist("raw", "delete", "cache")
        self.insist("gc", "run", "--before", "1ms")
        self.insist("compact")
        self.assertEqual(self.insist("mvcc", "log/1"), "no records\n")
        self.assertEqual(self.insist("scan", "--keys-only"), "kept/1\nkept/2\n")
        self.wait_for_doctor("tinykv-ctl gc run")

    def test_regions_move_from_full_stores_to_new_ones(self):
        self.begin()
        old = list(self.stores)
        self.fill(*old)
        self.insist("delete", "missing")  # The followers are full, too.
        new = {self.add_store().id() for _ in old}
        self.insist("store", "offline", old[0].id())
        self.wait_until(lambda: {peer["store"] for peer in self.peers()} == new)
        self.insist("put", "b", "2")
        self.assertEqual(self.insist("get", "a"), "1\n")

    def test_a_leader_with_space_deletes_but_takes_no_data_if_its_followers_are_full(self):
        self.begin()
        self.fill(*self.stores[1:])
        leader = self.stores[0].id()
        self.wait_until(lambda: self.regions()[0]["leader"] == leader)
        self.assert_refused("--deadline", "2s", "put", "b", "1")
        self.assertIn("for a majority", self.last.stderr)
        self.insist("delete", "a")

    def test_the_steps_of_the_manual_free_a_small_disk(self):
        disk = self.root / "store-2"
        disk.mkdir()
        mount = ["mount", "-t", "tmpfs", "-o", "size=64m", "tmpfs", disk]
        if not shutil.which("mount") or subprocess.run(mount, check=False).returncode != 0:
            self.skipTest("only the administrator may mount a disk")
        self.addCleanup(subprocess.run, ["umount", "--lazy", disk], check=True)
        self.begin(stores=1)
        self.insist("scheduler", "config", "replicas", 1)
        small = self.add_store("--raft.disk-reserve", "32MiB")
        self.insist("store", "offline", self.stores[0].id())
        self.wait_until(lambda: self.regions()[0]["leader"] == small.id())

        values = random.Random(1)
        lines = (f"log/{key:05}\t{values.randbytes(2000).hex()}\n" for key in range(16_000))
        self.ctl("load", "--no-check", "-", typed="".join(lines))
        self.assertIn("the disk is full", self.last.stderr)
        self.assertEqual(self.insist("get", "a"), "1\n")
        self.follow("When a disk fills up", "troubleshooting.md", PREFIX="log/")
        self.wait_until(lambda: not is_full(small))
        self.insist("put", "b", "2")
