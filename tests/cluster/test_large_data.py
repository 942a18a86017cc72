"""Tests large loads, the garbage collection of idle regions, and how clients find regions."""

import random
import re

from .cluster import ClusterTest


class LargeDataTest(ClusterTest):
    def total(self, metric):
        pages = "".join(store.page("/metrics") for store in self.stores)
        return sum(map(float, re.findall(rf"^{metric}\S* (\S+)$", pages, re.MULTILINE)))

    def load_and_compare(self, seed, expected):
        """Loads short and long values in random order. Many keys come twice."""
        generator = random.Random(seed)
        pairs = [
            (f"k{generator.randrange(40_000):05}", generator.randbytes(1 + n % 250).hex())
            for n in range(30_000)
        ]
        (self.root / "pairs").write_text("".join(f"{key}\t{value}\n" for key, value in pairs))
        [result] = self.objects("--deadline", "1m", "load", "pairs")
        self.assertEqual(result["records"], len(pairs))
        expected.update(pairs)
        self.compare(expected)

    def compare(self, expected, *flags):
        found = dict(line.split("\t") for line in self.insist("dump", *flags).splitlines())
        self.assertTrue(found == expected, "the data differs from the files")

    def test_a_large_load_is_ingested_like_any_other_transaction(self):
        self.begin()
        self.wait_for_check_ins()
        self.split("k2")
        expected = {"a": "1"}
        self.load_and_compare(1, expected)
        self.assertGreater(self.total("tinykv_txn_ingested_total"), 0)
        first, moment = dict(expected), self.timestamp()
        self.stores[0].kill()
        self.load_and_compare(2, expected)
        self.compare(first, "--at", moment)
        for store in self.stores:
            store.kill()
        for store in self.stores[:2]:
            store.start()
        self.compare(expected)

    def test_a_large_load_respects_the_format_level(self):
        self.begin(stores=1, flags=["--scheduler.format-level-max", "1"])
        self.load_and_compare(1, {"a": "1"})
        self.assertEqual(self.total("tinykv_txn_ingested_total"), 0)
        self.assertIn('"records":3,', self.insist("--json", "load", "-", typed="k\t1\n" * 3))

    def test_a_skipped_region_is_collected_again_after_a_write(self):
        self.begin(stores=1)
        self.stores[0].restart("--txn.keep-versions", "10s")
        self.insist("put", "a", "replaced")
        self.wait_until(lambda: self.total("tinykv_txn_gc_skipped_total") > 5)
        self.assertIn("replaced", self.insist("mvcc", "a"))
        self.insist("put", "a", "new")
        self.wait_until(lambda: "replaced" not in self.insist("mvcc", "a"))

    def test_a_store_without_regions_is_enough_as_an_address(self):
        self.begin()
        empty = self.add_store()
        self.assertEqual(self.insist("--address", empty.address, "get", "a"), "1\n")
        self.assertIn("a\t1", self.insist("--address", empty.address, "scan"))

    def test_clients_find_regions_through_the_scheduler_or_without_it(self):
        self.begin(stores=1, stage=3)
        self.split("p")
        self.insist("put", "z", "26")
        asked = 'tinykv_requests_total{method="StoreStatus"'

        def questions():
            before = self.total(asked)
            self.assertEqual(self.insist("get", "z"), "26\n")
            return self.total(asked) - before

        self.wait_until(lambda: questions() == 1)  # tinykv-ctl asks what the cluster stores.
        self.scheduler.kill()
        self.assertGreater(questions(), 1)
