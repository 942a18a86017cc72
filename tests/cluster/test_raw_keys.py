"""Raw keys next to transactions, on real servers."""

from functools import partial

from .cluster import ClusterTest

FAMILIES = ("default", "lock", "write")


def lines(value, count=300):
    """The keys share more than 8 bytes, so only their encoded form finds their region."""
    return "".join(f"customer-{i:05}\t{value}\n" for i in range(count))


class RawKeysTest(ClusterTest):
    def setUp(self):
        super().setUp()
        self.must = partial(self.ctl.must, "--deadline", "60s")

    def fill(self):
        self.must("load", "-", typed=lines("t" * 300))
        for family in FAMILIES:
            self.must("load", "-", "--cf", family, typed=lines(family))

    def dumps(self):
        dump = ["dump", "--without", "raw-keys,ttl"]
        return [self.must(*dump), *(self.must(*dump, "--cf", family) for family in FAMILIES)]

    def check_expiry(self):
        self.must("raw", "put", "brief", "1", "--ttl", "500ms", "--cf", "lock")
        self.wait_until(lambda: "brief" not in self.must("raw", "scan", "--records", "--limit", 0))
        self.assertEqual(self.ctl("raw", "get", "brief", "--cf", "lock").returncode, 1)

    def test_all_calls_work_across_regions_and_see_no_transactions(self):
        self.begin(stores=1)
        self.must("raw", "put", "z", "1", "--if-missing", "--ttl", "1h")
        self.assertEqual(self.ctl("raw", "get", "a").returncode, 1)
        self.assertEqual(self.ctl("get", "z").returncode, 1)
        self.split("b", "customer-00100", "customer-00200", "x", "y")
        self.fill()
        self.assertGreater(int(self.must("ttl", "z")), 3000)
        self.assertEqual(self.ctl("raw", "put", "z", "2", "--if-value", "0").returncode, 1)
        self.must("raw", "put", "z", "2", "--if-value", "1")
        self.must("raw", "delete", "customer-00050", "--end", "d", "--cf", "write")
        self.assertEqual(self.must("raw", "get", "customer-00100"), "default\n")
        self.assertEqual(self.must("raw", "scan", "customer-001", "--prefix", "--count"), "100\n")
        self.check_expiry()
        self.must("compact")
        self.must("check")
        raw = [lines("default") + "z\t2\n", lines("lock"), lines("write", 50)]
        self.assertEqual(self.dumps(), ["a\t1\n" + lines("t" * 300), *raw])
        self.assertEqual(self.objects("locks"), [])
        records = self.objects("mvcc", "customer-00100")
        self.assertEqual([one["value"] for one in records if "value" in one], ["t" * 300])
        self.must("delete", "customer", "--prefix")
        self.assertEqual(self.dumps(), ["a\t1\n", *raw])
        self.stores[0].kill()
        saved = self.must("directory", "dump", self.stores[0].data, "--cf", "lock")
        self.assertEqual(saved, raw[1])

    def test_the_first_scan_of_a_client_is_refused_by_only_one_region(self):
        self.begin(stores=1)
        self.must("raw", "put", "a", "1")
        self.split("b", "c", "d")
        self.assertEqual(self.must("raw", "scan", "--limit", 1), "a\t1\n")
        refused = 'tinykv_requests_total{method="RawScan",outcome="error"} 1'
        self.assertIn(refused, self.stores[0].page("/metrics").splitlines())

    def test_no_command_skips_a_region_whose_only_replica_is_corrupted(self):
        self.begin(stores=1, stage=3)
        self.split("m")
        self.must("load", "-", typed=lines("v" * 100, 3000) + "z\t1\n")
        self.must("compact")
        store = self.stores[0]
        store.kill()
        table = max(store.data.glob("kv/*.sst"), key=lambda file: file.stat().st_size)
        table.write_bytes(b"damage" + table.read_bytes()[6:])
        store.start()
        self.assertEqual(self.insist("get", "z"), "1\n")
        for command in ("dump", "backup --to copy", "scan --count", "delete c --prefix"):
            self.assertIn(table.name, self.ctl(*command.split()).stderr, command)
            self.assertNotEqual(self.last.returncode, 0, command)

    def test_raw_keys_follow_snapshots_and_merges(self):
        self.begin(stores=1)
        self.split("customer-00100")
        self.fill()
        before = self.dumps()
        self.add_store()
        self.add_store()
        self.scheduler.restart("--scheduler.merge-delay", "1s")
        self.wait_until(lambda: len(self.regions()) == 1)
        self.insist("doctor")
        self.stores[0].lose()
        self.assertEqual(self.dumps(), before)

    def test_raw_keys_alone_make_a_region_split(self):
        self.begin(stores=1)
        self.stores[0].restart("--cluster.region-bytes", "64KiB")
        self.must("load", "-", "--cf", "lock", typed=lines("v" * 100, 2000))
        self.wait_until(lambda: len(self.regions()) > 2)
        self.assertEqual(self.must("dump", "--cf", "lock"), lines("v" * 100, 2000))

    def test_backups_have_raw_keys(self):
        self.begin(stores=1)
        self.split("b", "customer-00100", "x", "y")
        self.fill()
        self.must("raw", "put", "z", "1", "--ttl", "1h")
        wanted = {"full": self.dumps()}
        self.must("backup", "--to", "full")
        self.assertIn("also has raw keys", self.last.stderr)
        self.must("raw", "delete", "customer-00007", "--cf", "lock")
        self.must("raw", "put", "a", "new")
        wanted["later"] = self.dumps()
        later = self.objects("backup", "--to", "later", "--base", "full")[0]
        self.assertEqual((later["records"], later["deletions"]), (1, 1))
        self.must("verify-backup", "later")
        for folder, dumps in wanted.items():
            self.lose_cluster()
            self.begin(stores=1)
            self.split("customer-00200")
            self.must("delete", "a")
            self.must("raw", "put", "other", "1")
            self.assertIn('it has the raw key "other"', self.ctl("restore", folder).stderr)
            self.must("raw", "delete", "other")
            self.must("restore", folder)
            self.assertEqual(self.dumps(), dumps)
            self.must("raw", "delete", "z")
            self.must("restore", folder, "--resume")
            self.assertGreater(int(self.must("ttl", "z")), 3000)

        self.lose_cluster()
        self.standalone("standalone").start()
        self.must("restore", "later")
        self.assertEqual(self.dumps(), wanted["later"])
        self.check_expiry()

    def test_a_lower_format_level_refuses_raw_keys(self):
        self.begin(stores=1)
        self.must("raw", "put", "k", "1")
        self.must("backup", "--to", "raw")
        self.lose_cluster()
        self.begin(stores=1, flags=["--scheduler.format-level-max", "2"])
        self.must("backup", "--to", "plain")
        self.assertIn("put", self.must("mvcc", "a"))
        self.must("delete", "a")
        for words in (["raw", "put", "k", "1"], ["raw", "scan"], ["restore", "raw"]):
            self.assertIn("format level 3", self.ctl(*words).stderr)
        self.assertEqual(self.must("dump"), "")
