"""Tests that regions split for any keys, and that doctor names background work that fails."""

import hashlib
import random
import re
import subprocess

from .cluster import ClusterTest

SHAPES = {
    "ascending": lambda n: f"a{n:06}",
    "sparse": lambda n: f"s:{n * 7919:012}:profile",
    "hashed": lambda n: "h" + hashlib.sha256(str(n).encode()).hexdigest()[:16],
    "long": lambda n: f"{'l' * 900}{n * 7919:012}:profile",
}


class SplitsTest(ClusterTest):
    def begin_alone(self, *flags, stage=4):
        """Starts one store, which keeps little in its memtable."""
        self.begin(stores=1, stage=stage, store_flags=("--engine.memtable-bytes", "64KiB", *flags))
        return self.stores[0]

    def load(self, keys):
        generator = random.Random(1)
        text = "".join(f"{key}\t{generator.randbytes(1000).hex()}\n" for key in keys)
        (self.root / "pairs").write_text(text)
        self.insist("load", "pairs")

    def test_doctor_takes_no_split_for_an_outage(self):
        self.begin()
        for key in "bcde":
            self.ctl("region", "split", self.regions()[-1]["region"], key)
            self.assertNotIn("no majority", self.ctl("--deadline", "2m", "doctor").stdout)
        self.assertGreater(len(self.regions()), 1)
        shown = self.ctl("--address", self.scheduler.address, "region", "list")
        self.assertIn("these are the scheduler's members", shown.stderr)
        refused = self.ctl("--address", self.scheduler.address, "region", "split", "1", "m")
        self.assertIn("give --address a store", refused.stderr)

    def test_keys_of_any_shape_split_by_size_and_on_request(self):
        self.begin_alone("--cluster.region-bytes", "512KiB")
        self.load(shape(n) for shape in SHAPES.values() for n in range(1100))
        self.insist("compact")

        def counts():
            starts = [region["start"][:1] for region in self.regions()]
            return [starts.count(shape(0)[0]) for shape in SHAPES.values()]

        self.wait_until(lambda: min(counts()) >= 2)
        for region in self.regions():
            self.insist("region", "split", region["region"])
        self.assertEqual(self.insist("dump").count("\n"), 4401)

    def test_the_versions_of_one_key_get_a_region_and_a_note(self):
        self.begin_alone("--cluster.region-bytes", "64KiB")
        generator = random.Random(1)
        for _ in range(4):
            self.insist("put", "a", generator.randbytes(40_000).hex())
        self.insist("put", "b", "1")
        note = r"note: +store \d+ has a large region with at most one key"
        self.wait_until(lambda: re.search(note, self.ctl("doctor").stdout))
        self.assertEqual([region["start"] for region in self.regions()], ["", "b"])

    def test_a_busy_region_splits_between_its_keys(self):
        self.begin_alone("--cluster.region-requests", "10")
        keys = [SHAPES["sparse"](n) for n in range(300)]
        self.load(keys)
        script = "".join(["begin\n", *(f"get {key}\n" for key in keys), "commit\n"])

        def read_all():
            self.insist("txn", typed=script)
            return len(self.regions()) > 1

        self.wait_until(read_all)
        self.assertIn(self.regions()[1]["start"], keys)

    def test_a_split_that_keeps_failing_is_reported_with_its_cause(self):
        store = self.begin_alone("--cluster.region-bytes", "64KiB", stage=3)
        self.scheduler.kill()
        self.load(SHAPES["sparse"](n) for n in range(100))
        self.wait_until(lambda: "cannot split a large region: region 1: " in store.page("/status"))
        self.assertRegex(store.page("/status"), f"cannot split [^\"]*{self.scheduler.address}")
        self.wait_for_doctor("the scheduler of these stores does not answer")  # This is the cause.
        self.assertIn('tinykv_job_failing{name="split_large"} 1', store.page("/metrics"))
        self.wait_until(lambda: "a job keeps failing job=split_large" in store.log())
        self.scheduler.start()
        self.wait_until(lambda: len(self.regions()) > 1)
        self.wait_until(lambda: "cannot split" not in self.ctl("doctor").stdout)
        self.assertIn('tinykv_job_failing{name="split_large"} 0', store.page("/metrics"))

    def test_scans_beside_large_transactions_crash_nothing(self):
        self.begin(stores=1)
        (self.root / "pairs").write_text("".join(f"k{n:06}\tv\n" for n in range(90_000)))
        load = self.start_ctl("load", "pairs")
        scan = self.ctl.command("--deadline=1m", "scan", "k")
        quiet = dict.fromkeys(("stdout", "stderr"), subprocess.DEVNULL)
        while load.poll() is None:
            scans = [subprocess.Popen([*scan, "--limit", "1"], **quiet) for _ in range(3)]
            self.assertEqual([one.wait() for one in scans], [0, 0, 0])
        self.assertEqual((load.returncode, self.stores[0].process.poll()), (0, None))

    def test_doctor_names_a_zone_with_most_copies(self):
        self.begin_scheduler()
        for location in ("z1/a", "z1/b", "z2/a"):
            self.add_store("--cluster.location", location)
        self.wait_until(lambda: self.ctl("doctor").returncode == 0)
        self.assertIn('note:    the loss of zone "z1" would stop 1 region\n', self.last.stdout)
        self.assertNotIn('"z2"', self.last.stdout)
