"""Holds keep old versions, and operators can see and end them."""

import os

from .cluster import ClusterTest
from .test_history import FILLER, HistoryCase


class HoldsTest(ClusterTest):
    def state(self):
        return self.objects("gc", "show")[0]

    def test_a_hold_survives_the_scheduler_and_stops_the_stores(self):
        self.begin(stores=1)
        held = self.objects("gc", "hold", "report", "--ttl", "1h")[0]["holds"][0]["timestamp"]
        self.insist("put", "a", "2")
        self.scheduler.restart()
        self.stores[0].restart("--txn.keep-versions", "10s")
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
        self.stores[0].restart("--txn.keep-versions", "10s", "--txn.manual-gc", "true")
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
        self.assertEqual(self.insist("dump"), "a\t1\n")
        self.assertRegex(self.last.stderr, "cannot hold the versions of this dump.*format level 3")


class JobHoldsTest(HistoryCase):
    def named_holds(self) -> dict[str, int]:
        """Returns the seconds that each hold has left."""
        holds = self.objects("gc", "show")[0]["holds"]
        return {hold["name"]: hold["ttl_seconds"] for hold in holds if hold["name"]}

    def collect(self) -> str:
        self.insist("put", "z", self.timestamp())
        self.insist("gc", "run", "--before", "0s")
        return self.last.stderr

    def test_a_collection_stops_at_a_job_until_it_ends(self) -> None:
        self.begin(stores=1)
        self.insist("load", "-", typed=FILLER + "z\told\n")
        data = self.insist("dump")
        dump = self.spawn("dump")
        first = os.read(dump.stdout.fileno(), 1).decode()
        ((name, seconds),) = self.named_holds().items()
        self.assertLessEqual(seconds, 30)  # So it ends soon if the dump dies.
        # The dump renews its hold although it waits for the pipe.
        self.insist("gc", "release", name)
        self.wait_until(lambda: name in self.named_holds())
        self.assertRegex(self.collect(), f"has stopped at .* because of the hold {name}")
        self.assertNotIn("the hold", self.ctl("doctor").stdout)
        days_later = self.with_fault("clock", 2 * 24 * 3600)
        self.assertIn(name, self.finish(self.spawn("doctor", prefix=days_later))[1])

        backup = self.spawn("backup", "--to", "slow", prefix=self.with_fault("sync", 1_000_000))
        self.wait_until(lambda: len(self.named_holds()) == 2)
        self.assertTrue((first + self.finish(dump)[1]).startswith(data + "dumped"))
        self.assertIn("because of the hold tinykv-ctl/backup-", self.collect())
        self.with_fault("sync", 0)
        self.assertEqual(self.finish(backup)[0], 0)
        self.assertEqual(self.totals("slow")[0], data.count("\n"))
        self.assertEqual(self.named_holds(), {})
        self.assertEqual(self.collect(), "")
