"""Treats servers as process managers do: with signals, rotated logs and logs that block."""

import contextlib
import fcntl
import json
import os
import signal
import subprocess
import unittest

from .cluster import BIN, SECONDS_MAX, ClusterTest


def stop(server, *signals):
    for number in signals or [signal.SIGTERM]:
        server.process.send_signal(number)
    return server.process.wait(SECONDS_MAX)


def block(pipe):
    fcntl.fcntl(pipe, fcntl.F_SETPIPE_SZ, 4096)
    with contextlib.suppress(BlockingIOError):
        while True:
            os.write(pipe, b"\n")


class SignalTest(ClusterTest):
    def test_a_renamed_log_is_opened_again(self):
        self.begin(stores=1)
        for server, number in ((self.scheduler, signal.SIGHUP), (self.stores[0], signal.SIGUSR1)):
            log = server.log_file
            log.rename(log.with_suffix(".1"))
            log.touch()
            server.process.send_signal(number)
            self.wait_until(lambda one=server: one.log() or one.process.poll() is not None)
            server.process.send_signal(signal.SIGUSR2)
        self.assertEqual([self.scheduler.process.poll(), self.stores[0].process.poll()], [None] * 2)
        self.insist("put", "a", "2")
        self.assertEqual(stop(self.stores[0], signal.SIGQUIT), 0)
        self.assertIn("stopped", self.stores[0].log())

    def test_a_truncated_log_has_no_gap(self):
        server = self.standalone("alone")
        with server.log_file.open("w") as log:  # as the shell opens it for 2>
            server.spawn(stdout=subprocess.PIPE, stderr=log)
            with server.process.stdout:
                server.process.stdout.readline()
            log.truncate(0)
        self.assertEqual(stop(server), 0)
        self.assertRegex(server.log(), r"(?s)\A\d{4}-.* stopped\n\Z")

    def test_a_signal_that_arrives_twice_stops_in_order(self):
        self.begin(stores=1)
        store = self.stores[0]
        # The server gets both signals when it continues.
        signals = signal.SIGSTOP, signal.SIGINT, signal.SIGTERM, signal.SIGCONT
        self.assertEqual(stop(store, *signals), 0)
        self.assertIn("stopped", store.log())

    def test_a_crash_is_reported(self):
        self.begin(stores=1)
        self.assertEqual(stop(self.stores[0], signal.SIGSEGV), -signal.SIGSEGV)
        self.assertRegex(self.stores[0].log(), r"(?s)crashed with SIGSEGV.* tinykv::\w+")

    @unittest.skipUnless((BIN / "tinykv-dev").exists(), "needs tinykv-dev")
    def test_the_cluster_in_memory_survives_a_hangup(self):
        with subprocess.Popen([BIN / "tinykv-dev"], stdout=subprocess.PIPE) as dev:
            self.addCleanup(dev.kill)
            json.loads(dev.stdout.readline())
            for number in (signal.SIGHUP, signal.SIGUSR1, signal.SIGUSR2, signal.SIGTERM):
                dev.send_signal(number)
            self.assertEqual(dev.wait(SECONDS_MAX), 0)


class BlockedLogTest(ClusterTest):
    def test_a_store_serves_and_stops_while_its_output_is_blocked(self):
        self.begin(stores=1)
        store = self.stores[0]
        store.kill()
        os.mkfifo(self.root / "pipe")
        pipe = os.open(self.root / "pipe", os.O_RDWR | os.O_NONBLOCK)
        self.addCleanup(os.close, pipe)
        block(pipe)
        with (self.root / "pipe").open("w") as output:
            store.spawn(stdout=output, stderr=output)
        self.split("m")
        self.insist("put", "a", "2")
        self.wait_until(lambda: "cannot write its log" in self.ctl("doctor").stdout)
        self.assertEqual(stop(store), 0)

    def test_lines_without_a_reader_are_counted(self):
        self.begin(stores=1)
        store = self.stores[0]
        store.kill()
        with open("/dev/full", "w") as full:
            store.spawn(stdout=full, stderr=full)
        self.insist("put", "a", "2")
        self.assertRegex(store.page("/metrics"), r"(?m)^tinykv_log_dropped_lines_total [1-9]")


class HandoverTest(ClusterTest):
    PATIENT = ("--shutdown-patience", "100s")

    def leaders(self):
        return [region["leader"] for region in self.regions()]

    def test_a_store_hands_over_its_regions(self):
        self.begin(store_flags=self.PATIENT)
        self.split("c", "e", "g", "i", "k")
        # Balancing may still move leaderships, but it leaves one with the store that has the most.
        leaders = self.leaders()
        store = max(self.stores, key=lambda one: leaders.count(one.id()))
        self.assertEqual(stop(store), 0)
        self.assertRegex(
            store.log(), r"handed over leaderships regions=[1-9]\d* without_successor=0"
        )
        for key in "acegik":
            self.insist("put", key, "2")
        for server in [*self.stores, self.scheduler]:
            server.process.terminate()
        for server in [*self.stores, self.scheduler]:
            self.assertEqual(server.process.wait(SECONDS_MAX), 0)

    def test_a_write_without_a_majority_does_not_hold_up_a_stop(self):
        self.begin()
        first, *others = self.stores
        # Raft itself gives the write up only after several of these election timeouts.
        first.restart("--raft.election-ticks", "10000", "--shutdown-patience", "1s")
        number, region = first.id(), self.regions()[0]["region"]

        def leads():
            self.ctl("region", "transfer", region, number)
            return self.leaders() == [number]

        self.wait_until(leads)
        self.insist("put", "a", "2")
        for store in others:
            store.kill()
        self.start_ctl("--deadline", "10m", "put", "a", "3")
        self.wait_until(lambda: "\ntinykv_requests_in_flight 0\n" not in first.page("/metrics"))
        self.assertEqual(stop(first), 0)
        for store in self.stores:
            store.start()
        self.assertIn(self.insist("get", "a"), ("2\n", "3\n"))

    def test_the_scheduler_learns_of_a_stop(self):
        self.begin(stores=1)
        self.wait_until(lambda: self.first_store().get("disk_bytes"))
        self.assertEqual(stop(self.stores[0]), 0)
        self.wait_until(lambda: self.first_store()["state"] == "silent")
        # Without the last report, this would take 30 s.
        self.assertLess(self.first_store()["silent_seconds"], 30)
        (listed,) = self.objects("--address", self.scheduler.address, "store", "list")
        self.assertEqual(listed["state"], "silent")

    def first_store(self):
        cluster = self.scheduler.json("/cluster").get("cluster") or {}
        return (cluster.get("stores") or [{}])[0]

    def test_the_leading_scheduler_hands_over(self):
        self.begin(stores=1, schedulers=3, flags=self.PATIENT)

        def only_leader():
            leading = [one for one in self.schedulers if one.json("/status")["scheduler"]["leads"]]
            return leading[0] if len(leading) == 1 else None

        leader = self.ctl.until("one scheduler leads", only_leader)
        self.assertEqual(stop(leader), 0)
        self.assertIn("handed over leaderships regions=1 without_successor=0", leader.log())
        self.insist("put", "a", "2")


class MembersTest(ClusterTest):
    def test_a_store_outlives_its_configured_scheduler(self):
        self.begin(stores=1)
        first, store = self.scheduler, self.stores[0]
        self.join_scheduler()
        added = self.join_scheduler()
        self.wait_until(lambda: first.log().count("votes now") == 2)
        saved = store.data / "SCHEDULERS"
        self.wait_until(lambda: saved.exists() and added.address in saved.read_text())
        first.kill()
        self.insist("put", "a", "2")
        store.restart()
        self.insist("put", "a", "3")

    def test_a_damaged_file_is_replaced(self):
        self.begin(stores=1)
        store = self.stores[0]
        saved = store.data / "SCHEDULERS"
        self.wait_until(saved.exists)
        store.kill()
        text = saved.read_text()
        saved.write_text(text[:-3])
        store.start()
        self.assertIn("SCHEDULERS is damaged", store.log())
        self.wait_until(lambda: saved.read_text() == text)
