"""Checks that small regions merge on a real cluster."""

from .cluster import ClusterTest


class MergesTest(ClusterTest):
    def test_small_regions_on_different_stores_become_one(self):
        self.begin(stores=4)
        for key in "bcdefgh":
            self.insist("put", key, key)
            self.split(key)
        self.wait_until(lambda: len({peer["store"] for peer in self.peers()}) == 4)
        self.assertEqual(len(self.regions()), 8)
        before = self.insist("dump")

        self.scheduler.restart("--scheduler.merge-delay", "1s")
        for left in range(7, 0, -1):
            self.wait_until(lambda left=left: len(self.regions()) <= left)
            self.assertEqual(self.insist("dump"), before)

        for server in (self.scheduler, *self.stores):
            server.restart()
        self.insist("put", "z", "1")
        self.assertEqual(self.insist("dump"), before + "z\t1\n")
        self.insist("doctor")
        self.wait_until(lambda: [one["start"] + one["end"] for one in self.regions()] == [""])
