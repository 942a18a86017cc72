"""Follows docs/operate/upgrading.md.

$TINYKV_OLD_PROGRAMS may name a folder with programs of release 1.2.0 (38c547d4).
"""

import itertools
import os
import re
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from tests.harness import CTL, Ctl

from .cluster import BIN, ClusterTest

OLD = os.environ.get("TINYKV_OLD_PROGRAMS")


class UpgradeTest(ClusterTest):
    def formats(self):
        servers = [*self.schedulers, *self.stores]
        return {(one.data / "IDENTITY").read_text().splitlines()[1] for one in servers}

    def wait_for_highest_level(self):
        self.wait_until(lambda: "format level" not in self.insist("doctor"))

    def test_a_new_cluster_begins_at_the_level_that_its_settings_allow(self):
        self.begin(stores=1, flags=["--scheduler.format-level-max", "3"])
        self.assertIn("\ntinykv_scheduler_format_level 3", self.scheduler.page("/metrics"))
        self.assertIn("format 3", (self.stores[0].data / "IDENTITY").read_text())
        self.wait_until(lambda: self.formats() == {"format 3"})
        self.assertNotIn("the format level has risen", self.scheduler.log())

    def test_a_new_standalone_server_begins_at_the_highest_level(self):
        server = self.standalone("alone")
        server.start()
        self.insist("put", "a", "1")
        self.assertIn("\ntinykv_scheduler_format_level 4", server.page("/metrics"))
        self.wait_until(lambda: self.formats() == {"format 4"})
        self.assertNotIn("the format level has risen", server.log())

    def test_the_level_waits_for_the_setting_and_for_all_servers(self):
        self.begin(flags=["--scheduler.format-level-max", "1"])
        note = "level is 1 of 4, and waits for the setting scheduler.format_level_max"
        self.assertEqual(self.wait_for_text(note, "doctor").returncode, 0)
        silent = self.stores[2].id()
        self.stores[2].kill()
        self.scheduler.kill()
        self.scheduler.flags[self.scheduler.flags.index("--scheduler.format-level-max") + 1] = "4"
        self.scheduler.start()
        self.wait_for_text(f"waits for store {silent}\n", "doctor")
        self.assertEqual(self.formats(), {"format 1"})
        self.assertNotIn("a learner votes now", "".join(one.log() for one in self.stores))

        self.stores[2].start()
        self.wait_for_highest_level()
        self.assertEqual(self.formats(), {"format 4"})
        self.assertIn("\ntinykv_scheduler_format_level 4", self.scheduler.page("/metrics"))
        self.add_store()
        self.insist("store", "offline", silent)
        self.wait_until(lambda: any("a learner votes now" in one.log() for one in self.stores))

    def make_old(self, server):
        """Gives a server a copy of its program that lacks the two signs of release 1.2.0."""
        program = server.program.read_bytes()
        for sign in (b"tikv_protocol\0", b"tinykv-takes-parts\0"):
            self.assertTrue(sign in program, sign)
            program = program.replace(sign, b"x" + sign[1:])
        server.kill()
        server.program = self.root / server.program.name
        server.program.write_bytes(program)
        server.program.chmod(0o700)

    def expect_refusal(self, server, name):
        self.assertEqual(server.process.wait(60), 1)
        self.assertRegex(server.log(), rf"{name} is older than 1\.2\.0; upgrade the cluster to")

    def test_the_scheduler_refuses_an_older_store(self):
        self.begin(stores=1)
        name = f"store {self.stores[0].id()}"
        self.make_old(self.stores[0])
        self.stores[0].start()
        self.expect_refusal(self.stores[0], name)

    def test_a_store_refuses_an_older_scheduler(self):
        self.begin(stores=1)
        self.stores[0].kill()
        self.make_old(self.scheduler)
        self.scheduler.start()
        self.stores[0].start()
        self.expect_refusal(self.stores[0], "the scheduler")

    def test_schedulers_refuse_an_older_member(self):
        self.begin(stores=1, schedulers=3)
        self.make_old(self.schedulers[2])
        self.schedulers[2].start()
        self.wait_for_doctor("is older than 1.2.0; upgrade the cluster to")
        self.insist("put", "b", "2")

    def write(self, programs, name, is_over):
        """Puts keys until the end. Returns the lines of their dump. No request may fail."""
        ctl, lines = Ctl(programs / CTL, self.addresses), []
        for i in itertools.takewhile(lambda _: not is_over.is_set(), itertools.count()):
            pairs = [(f"{i % 10}-{name}-{i}-{j}", str(j)) for j in range(20)]
            puts = "".join(f"put {key} {value}\n" for key, value in pairs)
            ctl.must("--deadline=1m", "txn", typed=f"begin\n{puts}commit\n")
            lines += [f"{key}\t{value}" for key, value in pairs]
        return lines

    def replace(self, server, programs):
        server.process.terminate()
        server.process.wait()
        server.program = programs / server.program.name
        server.start()
        self.wait_until(
            lambda: all(peer["lag"] is not None and peer["lag"] < 20 for peer in self.peers())
        )
        self.insist("doctor")

    @unittest.skipUnless(OLD, "needs $TINYKV_OLD_PROGRAMS")
    def test_a_cluster_of_the_last_release_is_upgraded_and_goes_back_under_load(self):
        self.cluster.programs = old = Path(OLD)
        self.begin(schedulers=3)
        self.wait_for_highest_level()
        is_over = threading.Event()
        self.addCleanup(is_over.set)
        pool = ThreadPoolExecutor()
        writers = [pool.submit(self.write, *one, is_over) for one in ((old, "o"), (BIN, "n"))]
        for number, server in enumerate([*self.schedulers, *self.stores], 1):
            self.replace(server, BIN)
            self.split(str(number))
        for server in self.schedulers:
            self.replace(server, old)
        self.replace(self.stores[0], BIN)  # A new store also starts under the old schedulers.
        for server in self.stores:
            self.replace(server, old)
        is_over.set()
        written = sorted(line for writer in writers for line in writer.result())
        self.assertEqual(self.insist("dump").splitlines(), [*written, "a\t1"])

    @unittest.skipUnless(OLD, "needs $TINYKV_OLD_PROGRAMS")
    def test_a_scheduler_of_the_last_release_sees_the_health_of_a_new_store(self):
        self.cluster.programs = Path(OLD)
        self.begin_scheduler()
        self.cluster.programs = BIN
        for _ in range(3):
            self.add_store()
        self.insist("doctor")
        self.stores[2].fault("sync", 60_000)
        # This line comes from the check-ins, of which the old scheduler reads only some fields.
        self.wait_until(lambda: re.search("has a problem.*slow_disk", self.scheduler.log()))
