"""Tests that stores return the disk space of deleted data."""

import contextlib
import random

from .cluster import ClusterTest

KEYS = [f"key{number}" for number in range(20)]


def disk_bytes(store):
    total = 0
    for file in [*store.data.glob("kv/*"), *store.data.glob("raft/*")]:
        with contextlib.suppress(FileNotFoundError):
            total += file.stat().st_size
    return total


class SpaceTest(ClusterTest):
    def write_and_delete(self):
        """Returns a tenth of the size of the deleted values."""
        value = random.Random(1).randbytes(500_000)
        (self.root / "value").write_bytes(value)
        for key in KEYS:
            self.insist("put", key, "--value-file", "value")
        self.assertGreater(max(map(disk_bytes, self.stores)), len(KEYS) * len(value))
        for key in KEYS:
            self.insist("delete", key)
        return len(KEYS) * len(value) // 10

    def test_a_store_that_is_only_read_returns_space_by_itself(self):
        self.begin(stores=1, stage=3)
        little = self.write_and_delete()
        self.wait_until(lambda: self.insist("get", "a") and disk_bytes(self.stores[0]) < little)

    def test_compact_returns_space_and_names_a_store_that_is_down(self):
        self.begin(stage=3)
        little = self.write_and_delete()
        results = self.objects("compact")
        self.assertEqual([one["compacted"] for one in results], [True] * 3)
        for _ in range(3):  # A follower that lags keeps its log.
            if max(one["bytes"] for one in results) >= little:
                results = self.objects("compact")
        self.assertLess(max(map(disk_bytes, self.stores)), little)
        self.assertEqual(self.insist("get", "a").strip(), "1")

        self.stores[2].kill()
        self.assertEqual(self.ctl("compact").returncode, 1)
        self.assertEqual(self.last.stdout.count(": compacted from "), 2)
        self.assertIn(f"{self.stores[2].address}: not compacted: ", self.last.stdout)
