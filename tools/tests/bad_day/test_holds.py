"""Holds keep old versions, and operators can see and end them."""

from .cluster import ClusterTest


class HoldsTest(ClusterTest):
    def state(self):
        return self.objects("gc", "show")[0]

    def restart_store(self, *flags):
        self.stores[0].kill()
        self.stores[0].words += flags
        self.stores[0].start()

    def test_a_hold_survives_the_scheduler_and_stops_the_stores(self):
        self.begin(stores=1)
        held = self.objects("gc", "hold", "report", "--ttl", "1h")[0]["holds"][0]["timestamp"]
        self.insist("put", "a", "2")
        self.scheduler.kill()
        self.scheduler.start()
        self.restart_store("--txn.keep-versions", "10s")
        self.insist("gc", "run", "--before", "0s")
        self.assertEqual(self.state()["safe_point"], held)
        self.assertRegex(self.insist("gc", "show"), r"report .* UTC +yes +in \d+ s")
        self.wait_for_doctor('the hold "report" keeps all versions since')
        self.assertEqual(self.insist("get", "a", "--at", held), "1\n")
        self.assertIn("too late", self.ctl("gc", "hold", "b", "--at", "1h", "--ttl", "1h").stderr)

        self.assertIn("no holds", self.insist("gc", "release", "report"))
        self.assertIn("there is no hold", self.ctl("gc", "release", "report").stderr)
        self.wait_until(lambda: self.ctl("get", "a", "--at", held).returncode == 2)
        self.assertGreater(int(self.state()["safe_point"]), int(held))

    def test_the_manual_mode_deletes_nothing_until_it_is_asked(self):
        self.begin(stores=1)
        self.restart_store("--txn.keep-versions", "10s", "--txn.manual-gc", "true")
        before = self.state()
        first = self.timestamp()
        self.insist("put", "a", "2")
        end = self.seconds() + 15
        self.wait_until(lambda: self.seconds() > end)
        self.assertEqual(self.state(), before)
        self.assertEqual(self.insist("get", "a", "--at", first), "1\n")
        self.insist("gc", "run", "--before", "0s")
        self.assertEqual(self.insist("raw", "scan", "--records", "--cf", "write", "--count"), "1\n")

    def test_a_cluster_at_a_lower_level_says_why_it_has_no_holds(self):
        self.begin(stores=1, flags=["--scheduler.format-level-max", "2"])
        refusal = self.ctl("gc", "hold", "report", "--ttl", "1h").stderr
        self.assertIn("needs format level 3; tinykv-ctl doctor says", refusal)
        self.assertEqual(self.state()["holds"], [])
