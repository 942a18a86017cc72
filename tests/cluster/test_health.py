"""Compares the reported health with what clients see, when disks and clocks go wrong."""

import re

from .cluster import ClusterTest


class HealthTest(ClusterTest):
    def leader(self):
        return self.ctl.region_of("a")["leader"]

    def test_slow_and_hung_disks(self):
        self.begin()
        stores = {store.id(): store for store in self.stores}
        slow = self.leader()
        stores[slow].fault("sync", 300)
        self.wait_for_doctor(f"store {slow} has a slow disk")
        self.wait_until(lambda: self.leader() != slow)
        self.wait_until(lambda: f"store {slow} has a slow disk" in self.scheduler.page("/findings"))
        series = f'finding{{cause="slow_disk",level="problem",server="store {slow}"}} 1'
        self.wait_until(lambda: series in self.scheduler.page("/metrics"))
        self.assertEqual(self.insist("can-stop", slow), f"yes: store {slow} can stop now\n")
        for others in ([self.leader()], [self.scheduler.address], list(stores)[:2]):
            refusal = self.ctl("--deadline", "1m", "can-stop", *others)
            self.assertEqual(refusal.returncode, 1, refusal)
            self.assertIn("would lack a majority", refusal.stdout)
        self.assertEqual(self.ctl("can-stop", "77").returncode, 2)

        hung = {slow, self.leader()}
        for store in hung:
            stores[store].fault("sync", 1_000_000)
        self.assertEqual(self.ctl("--deadline", "2s", "put", "a", "2").returncode, 2)

        def shows_outage():
            cluster = self.scheduler.json("/cluster")["cluster"]
            named = {one["id"] for one in cluster["stores"] if "for its disk" in one["trouble"]}
            return cluster["unavailable"] == 1 and named == hung

        self.wait_until(shows_outage)
        self.wait_for_text("no majority without stores", "doctor")
        self.assertEqual(self.last.returncode, 1)
        self.assertNotIn("recover", self.last.stdout)
        self.assertFalse(stores[slow].json("/status")["serving"])
        self.assertIn("the disk is slow", stores[slow].log())
        for store in hung:
            stores[store].fault("sync", 0)
        self.insist("put", "a", "3")
        self.insist("doctor")

    def test_doctor_takes_no_store_for_lost_that_waits_for_the_scheduler(self):
        self.begin()
        for server in (self.scheduler, *self.stores):
            server.kill()
        for store in self.stores:
            store.start()
        first = self.stores[0].address
        self.wait_until(lambda: "scheduler first" in self.ctl("--address", first, "doctor").stdout)
        self.assertNotIn("recover stores", self.last.stdout)

    def test_an_outage_of_the_scheduler_is_not_held_against_a_new_leader(self):
        self.begin()
        leader = self.leader()
        store, other = sorted(self.stores, key=lambda one: one.id() != leader)[:2]
        session = self.open_ctl("--deadline", "7s", "txn")
        print("begin", file=session.stdin, flush=True)
        self.assertIn("began", session.stdout.readline())
        for leader in (other, store):  # The session gets to know both stores.
            print("get a", file=session.stdin, flush=True)
            self.assertEqual(session.stdout.readline(), "1\n")
            self.insist("region", "transfer", self.ctl.regions()[0]["region"], leader.id())
        self.scheduler.kill()
        # The new leader has served nothing yet, so this read needs the scheduler.
        session.communicate("get b\n", timeout=120)
        self.assertIn("which a new leader needs", store.log())
        self.scheduler.start()

        def is_healthy():
            self.assertNotIn("lacks an answer", self.ctl("doctor").stdout)
            return self.last.returncode == 0

        self.wait_until(is_healthy)
        self.assertNotIn("gave leaderships", store.log())

    def test_a_wrong_clock_hides_and_deletes_no_key(self):
        self.begin(stores=1, stage=3)
        self.insist("put", "lease", "ann", "--ttl", "1h")
        self.wait_for_check_ins()
        self.stores[0].shift_clock(86_400)
        self.assertEqual(self.insist("get", "lease"), "ann\n")
        self.wait_for_doctor("has a clock that is 86400 s ahead")
        self.assertEqual(self.insist("get", "lease"), "ann\n")
        self.assertLessEqual(3500, int(self.insist("ttl", "lease")))
        for _ in range(7):  # Expired keys would be deleted meanwhile.
            self.wait_for_check_ins()
        self.stores[0].shift_clock(0)
        self.assertEqual(self.insist("get", "lease"), "ann\n")

    def test_the_only_scheduler_takes_the_date_of_the_stores(self):
        self.begin()
        self.wait_for_check_ins()  # The scheduler waits only for the stores that it has recorded.
        before = int(self.objects("tso")[0]["timestamp"])
        self.scheduler.shift_clock(86_400)
        self.insist("--address", self.scheduler.address, "tso")  # It may arrive before the stores.
        self.wait_for_doctor("scheduler 1 has a clock that is 86400 s ahead")
        self.insist("put", "a", "2")
        milliseconds = (int(self.objects("tso")[0]["timestamp"]) - before) >> 18
        self.assertLess(milliseconds, 3_600_000)

    def test_one_store_cannot_delete_the_versions_that_the_others_keep(self):
        self.begin()
        before = self.objects("tso")[0]["timestamp"]
        self.insist("put", "a", "2")
        self.add_store("--txn.keep-versions", "10s")
        self.wait_until(lambda: "most others in txn.keep_versions" in self.ctl("doctor").stdout)
        for _ in range(7):  # It would collect meanwhile.
            self.wait_for_check_ins()
        self.assertEqual(self.insist("get", "a", "--at", before), "1\n")

    def test_a_lock_expires_after_a_clock_is_corrected(self):
        self.begin(stores=1)
        self.scheduler.shift_clock(86_400)
        self.insist("put", "z", "1")
        self.scheduler.shift_clock(0)
        self.insist("put", "z", "1")
        self.leave_locks("a", "z")
        self.split("m")
        self.assertEqual(self.insist("get", "a"), self.insist("get", "z"))
        self.assertEqual(self.insist("dump"), "a\t1\nz\t1\n")
        self.assertEqual(self.locked_keys(), [])

    def test_metrics_show_conflicts_and_free_space(self):
        self.begin(stores=1)
        with self.ctl.spawn("txn") as session:
            print("begin\nget a", file=session.stdin, flush=True)
            self.assertIn("1\n", iter(session.stdout.readline, ""))
            self.insist("put", "a", "2")
            session.communicate("put a 3\ncommit\n")
        metrics = self.stores[0].page("/metrics")
        self.assertRegex(metrics, r"\ntinykv_txn_conflicts_total [1-9]")
        self.assertRegex(metrics, r"\ntinykv_txn_commits_total [1-9]")
        counts = dict(re.findall(r'tinykv_(\w+)_seconds_count{method="KvPrewrite"} (\d+)', metrics))
        self.assertIn(int(counts["accepted_request"]), range(1, int(counts["request"])))
        self.assertRegex(metrics, r"\ntinykv_store_free_bytes [1-9]")
