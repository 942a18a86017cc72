"""Follows docs/operate/backup.md."""

import itertools
import json
import random
import re
import shlex
import shutil
import signal
import subprocess
import threading

from .cluster import BIN, ROOT, ClusterTest

ODD = "\\x00\tzero\nempty\t\nlong\t" + "x" * 300 + "\n\\xff\\xff\t\\x00\\x0a\n"
ACCOUNTS = [f"{letter}-account" for letter in "bnz"]


def random_pairs(count, value_bytes):
    generator = random.Random(count)
    return "".join(
        f"{generator.randbytes(8).hex()}\t{generator.randbytes(value_bytes // 2).hex()}\n"
        for _ in range(count)
    )


class BackupSteps(ClusterTest):
    def replace_cluster(self, stores, *flags, stage=4):
        """Loses the whole cluster, and starts an empty one."""
        self.lose_cluster()
        self.scheduler.start()
        self.stores.clear()
        for _ in range(stores):
            self.add_store(*flags, stage=stage)
        self.insist("doctor" if stores >= 3 else "scan")

    def assert_refused(self, text, *words):
        self.assertEqual(self.ctl(*words).returncode, 2, self.last)
        self.assertIn(text, self.last.stderr)

    def run_manual(self, title, block=0):
        """Runs a block of commands in a section of the manual. Returns their output."""
        section = (ROOT / "docs/operate/backup.md").read_text().split(f"# {title}\n")[1]
        script = re.findall(r"```sh\n(.*?)```", section, re.DOTALL)[block].replace("\\\n", "")
        alone = self.cluster.add_server("restored", "stage4-server")
        places = {"NEW": self.scheduler.address}
        places |= {"127.0.0.1:20170": alone.address, "127.0.0.1:20190": str(alone.status)}
        output = ""
        for line in re.sub("|".join(places), lambda name: places[name[0]], script).splitlines():
            words = shlex.split(line)
            if words[0] == "tinykv-ctl":
                output += self.must(*words[1:])
            elif words[-1] == "&":
                alone.program, alone.flags = BIN / words[0], words[1:-1]
                alone.spawn(cwd=self.root)
            else:
                subprocess.run(words, cwd=self.root, check=True)
        return output

    def delete_all(self):
        self.must("delete", r"\x00", "--end", r"\xff\xff\xff")

    def write_accounts(self, stop):
        """Writes transactions across regions. The accounts always have equal values."""
        numbers = itertools.count()
        while not stop.is_set():
            script = ""
            for number in itertools.islice(numbers, 20):
                puts = "".join(f"put {account} {number}\n" for account in ACCOUNTS)
                script += f"begin\n{puts}commit\n"
            self.ctl.spawn("txn").communicate(script)


class BackupTest(BackupSteps):
    def leave_unfinished_backup(self, folder):
        # The backup syncs slowly, so it is still running when it has written its first chunk.
        slow = self.with_fault("sync", 500)
        words = self.ctl.command("backup", "--to", folder)
        with subprocess.Popen([*slow, *words], cwd=self.root) as backup:
            self.wait_until((self.root / folder / "000002.write.sst").exists)
            backup.kill()
        self.assertEqual(backup.returncode, -signal.SIGKILL)

    def test_a_busy_cluster_is_restored_into_one_of_another_size(self):
        self.begin()
        self.must("load", "-", "--format", "dump", typed=ODD + random_pairs(3000, 200))
        for key in "5m":
            self.split(key)
        stop = threading.Event()
        writer = threading.Thread(target=self.write_accounts, args=[stop])
        writer.start()
        self.addCleanup(writer.join)
        self.addCleanup(stop.set)
        self.insist("get", ACCOUNTS[0])
        self.assertRegex(self.run_manual("Making a backup"), r"monday: full backup .*\nok\n$")
        self.must("delete", "0", "--prefix")
        self.must("put", "long", "y" * 400)
        self.split("t")
        self.run_manual("Incremental backups")
        stop.set()
        writer.join()
        tuesday, monday, _ = self.objects("verify-backup", "tuesday")
        self.assertLess(tuesday["records"], 5)
        self.assertGreater(tuesday["deletions"], 100)
        dumps = [self.must("dump", "--at", one["timestamp"]) for one in (monday, tuesday)]
        self.assert_refused("backup --to FOLDER", "backup", "wednesday")
        self.assert_refused("is not empty", "restore", "tuesday")
        self.assert_refused("not from this backup", "restore", "monday", "--resume")
        modes = {path.stat().st_mode & 0o777 for path in self.root.glob("monday/*")}
        self.assertEqual((modes, (self.root / "monday").stat().st_mode & 0o777), ({0o600}, 0o700))

        self.replace_cluster(1)
        self.assert_refused("of another cluster", "backup", "--to", "x", "--base", "monday")
        table = self.root / "monday/000001.default.sst"
        content = table.read_bytes()
        table.write_bytes(content[:-1] + b"?")
        self.assert_refused("wrong checksum; nothing was written", "restore", "tuesday")
        self.assertEqual(self.ctl("verify-backup", "tuesday").returncode, 1)
        self.assertEqual(self.must("dump"), "")
        table.write_bytes(content)
        self.run_manual("Restoring")
        self.assertEqual(self.last.stderr, "")  # The stores have ingested tables.
        self.assertEqual(self.must("dump"), dumps[1])
        self.assertEqual(len({self.must("get", account) for account in ACCOUNTS}), 1)

        self.run_manual("Incremental backups", block=1)
        self.assert_refused("name its folder with --base", "restore", "tuesday")
        self.replace_cluster(4)
        region = self.regions()[0]
        followers = {peer["store"] for peer in region["peers"]} - {region["leader"]}
        follower = next(store for store in self.stores if store.id() in followers)
        self.must("--address", follower.address, "restore", "archive/")
        self.assertEqual(self.must("dump"), dumps[0])
        # The deletions are newer than the backup.
        self.delete_all()
        self.split("8")
        self.must("restore", "--base", "archive", "tuesday")
        self.assertEqual(self.must("dump"), dumps[1])
        self.must("put", "long", "newer")
        self.assertEqual(self.must("get", "long"), "newer\n")

    def test_both_commands_continue_after_they_were_killed(self):
        self.begin(stores=1)
        self.must("load", "-", typed=random_pairs(400, 100_000))
        before = self.must("dump")
        self.leave_unfinished_backup("tuesday")
        self.assert_refused("is unfinished", "restore", "tuesday")
        self.must("put", "zzz", "later")
        self.must("backup", "--to", "tuesday")
        self.assertRegex(self.last.stderr, "continuing the backup of .* after [1-9]")

        self.replace_cluster(3)
        for store in self.stores:
            store.fault("sync", 300)
        restore = self.start_ctl("restore", "tuesday")
        self.wait_until(lambda: self.ctl("scan", "--keys-only", "--limit", 1).stdout)
        restore.kill()
        for store in self.stores:
            store.fault("sync", 0)
        self.assert_refused("with --resume", "restore", "tuesday")
        self.cluster.leader_of("zzz").kill()
        self.run_manual("Restoring", block=1)
        self.assertTrue(self.must("dump") == before)

    def test_the_replacement_of_a_lost_cluster_continues_and_replaces_no_copy(self):
        self.begin(stores=1, flags=("--cluster.id", 7))
        self.must("load", "-", typed=random_pairs(400, 100_000))
        self.must("put", "order/1", "pen")
        of_orders = ("dump", "orders.tsv", "--start", "order/", "--prefix")
        self.must(*of_orders)
        self.must("backup", "--to", "whole")
        self.leave_unfinished_backup("part")
        self.replace_cluster(1)
        self.assert_refused("when this cluster did not exist yet", "backup", "--to", "part")
        self.assert_refused("of another cluster", "backup", "--to", "more", "--base", "whole")
        self.assert_refused("is unfinished", "restore", "part")
        self.assert_refused("there are no keys to dump", *of_orders)
        self.assertEqual((self.root / "orders.tsv").read_text(), "order/1\tpen\n")
        self.assert_refused("has no records", "load", "-")

    def test_the_doctor_reports_a_restore_until_it_is_finished(self):
        self.begin(stores=1)
        self.must("backup", "--to", "b")
        self.delete_all()
        self.stores[0].fault("sync", 600_000)
        restore = self.open_ctl("restore", "b")
        self.wait_for_text("a restore is not finished", "doctor")
        restore.terminate()
        self.assertIn("repeat it with --resume", restore.communicate()[1])
        self.stores[0].fault("sync", 0)
        self.wait_for_text("gc release unfinished-restore", "doctor")
        self.assertEqual(self.last.returncode, 1)
        self.assert_refused("a restore is unfinished", "dump", "all.tsv")
        self.assert_refused("a restore is unfinished", "backup", "--to", "second")
        self.insist("restore", "b", "--resume")
        self.assertNotIn("restore", self.ctl("doctor").stdout)
        self.assertEqual(self.must("dump"), "a\t1\n")

    def test_the_largest_values_are_restored_into_regions_that_are_split_first(self):
        self.begin(stores=1)
        value = random.Random(1).randbytes(8 << 20)
        (self.root / "value").write_bytes(value)
        for number in range(9):
            self.insist("put", f"k{number}", "--value-file", "value")
        self.must("backup", "--to", "b")
        self.replace_cluster(1)
        self.must("restore", "b")
        self.assertEqual([one["start"] for one in self.regions()], ["", "k8"])
        for number in range(9):
            self.must("get", f"k{number}", "--value-file", "value")
            self.assertTrue((self.root / "value").read_bytes() == value)

    def test_a_backup_settles_the_locks_of_a_dead_client(self):
        self.begin(stores=1)
        others = random_pairs(100, 2)
        self.must("load", "-", typed="z\t1\n" + others)
        self.leave_locks("a", "y")
        self.leave_locks("b", "z", commits_primary=True)
        self.split("m")
        self.assertEqual(self.locked_keys(), ["a", "y", "z"])
        made = json.loads(self.must("--json", "backup", "--to", "b"))
        before = self.must("dump", "--at", made["timestamp"])
        self.assertEqual(before.splitlines(), sorted(f"a\t1\nb\t2\nz\t2\n{others}".splitlines()))
        self.replace_cluster(1)
        self.must("restore", "b")
        self.assertTrue(self.must("dump") == before)

    def test_raw_keys_keep_their_column_families_and_times_to_live(self):
        self.begin(stores=1, stage=3)
        self.must("load", "-", typed=ODD)
        self.split("m")
        self.must("put", "lease", "ann", "--ttl", "1h")
        for family in ("lock", "write"):
            self.must("load", "-", "--cf", family, typed=f"a\t{family}\nz\t{family}\n")
        self.must("backup", "--to", "full one")
        self.must("delete", "a", "--cf", "lock")
        more = json.loads(self.must("--json", "backup", "--to", "more", "--base", "full one"))
        self.assertEqual((more["records"], more["deletions"]), (0, 1))
        self.assert_refused("--without column-families", "dump", "--without", "ttl")
        self.assert_refused('"lease" (--cf default)', "dump", "--cf", "default")
        self.assertEqual(self.must("dump", "--start", "long", "--prefix").count("\n"), 1)
        dump = ["dump", "--without", "ttl", "--cf"]
        dumps = {cf: self.must(*dump, cf) for cf in ("default", "lock", "write")}

        self.replace_cluster(1)
        self.assert_refused("the backup has raw keys", "restore", "more")
        self.replace_cluster(1, stage=3)
        self.split("f")
        self.must("put", "tinykv/unfinished-restore", "", "--cf", "lock")  # as a restore does first
        self.assert_refused("a restore is unfinished", *dump, "default")
        self.assert_refused("a restore is unfinished", "backup", "--to", "part")
        self.must("restore", "more")
        self.assertEqual({cf: self.must(*dump, cf) for cf in dumps}, dumps)
        self.assertAlmostEqual(self.objects("ttl", "lease")[0]["ttl_seconds"], 3300, delta=302)
        self.assertEqual(self.objects("ttl", "a")[0]["ttl_seconds"], 0)

    def test_a_copy_fails_unless_a_flag_names_what_it_lacks(self):
        self.begin(stores=1)
        self.split("m")
        self.must("raw", "put", "session", "1", "--ttl", "1h", "--cf", "lock")
        self.must("backup", "--to", "all")
        past = ["backup", "--to", "past", "--at", self.timestamp()]
        self.assert_refused("--without raw-keys", *past)
        self.must(*past, "--without", "raw-keys")
        self.assertEqual(self.must("dump", "--backup", "past"), "a\t1\n")

        def check(*dump):
            self.assertIn("--without raw-keys", self.ctl("--json", *dump, "all.tsv").stdout)
            self.assertEqual((self.last.returncode, [*self.root.glob("all.tsv*")]), (2, []))
            self.assertEqual(self.must(*dump, "--without", "raw-keys"), "a\t1\n")
            self.assertEqual(self.must(*dump, "--end", "session"), "a\t1\n")
            if "--backup" not in dump:
                self.assert_refused("--without ttl", *dump, "--cf", "lock")
                self.assertEqual(self.must(*dump, "--cf=lock", "--without=ttl"), "session\t1\n")
                self.assertEqual(self.must(*dump, "--cf", "write"), "")

        check("dump")
        check("dump", "--backup", "all")
        self.stores[0].kill()
        check("directory", "dump", self.stores[0].data)

    def test_a_dump_of_a_store_fails_if_other_stores_have_the_rest(self):
        self.begin(stores=1)
        self.must("scheduler", "config", "replicas", 1)
        self.must("put", "z", "1")
        self.split("m")
        store, region = self.add_store(), self.ctl.region_of("z")
        self.insist("region", "move", region["region"], region["leader"], store.id())
        self.wait_until(lambda: self.ctl.region_of("z")["leader"] == store.id())
        store.kill()
        dump = ["directory", "dump", store.data]
        self.assert_refused("--without missing-ranges", *dump)
        self.assertEqual(self.must(*dump, "--start", "m"), "z\t1\n")
        self.assertIn("z\t1\n", self.must(*dump, "--without", "missing-ranges"))

    def test_a_url_is_no_folder(self):
        self.begin(stores=1)
        url = "s3://bucket/x"
        for words in ("backup --to", "backup --follow --to", "backup --to b --base", "restore"):
            self.assert_refused("is a URL", *words.split(), url)
        self.assertFalse((self.root / "s3:").exists())

    def test_a_dump_is_verified_before_it_is_loaded(self):
        self.begin(stores=1)
        self.must("put", "account", "1000000")
        self.run_manual("Dumps")
        dump, cut = self.root / "monday.tsv", self.root / "cut"
        whole = dump.read_text()
        self.assertEqual({path.stat().st_mode & 0o777 for path in self.root.glob("mon*")}, {0o600})
        self.delete_all()
        self.assert_refused("there are no keys to dump", "dump", dump)
        cut.write_text(whole[:-4])
        self.assert_refused("has only the beginning of the dump", "load", cut)
        for damaged in (whole[:-4], "a\t1\n", "", whole.replace("1000", "9000")):
            dump.write_text(damaged)
            self.assert_refused("delete monday.tsv.tinykv-sum; nothing was", "load", dump.name)
        self.assertEqual(self.must("dump"), "")

        dump.write_bytes(whole.replace("\n", "\r\n").encode())
        self.must("load", dump)
        self.assertIn("has grown", self.last.stderr)
        self.assertEqual(self.must("dump"), whole)
        self.delete_all()

        dump.write_text(whole)
        cut.write_text("a\t1\n")
        self.assert_refused("use --no-check; nothing was written", "load", cut)
        self.must("load", cut, "--no-check")

        # The sum shows that these quotes are not those of a spreadsheet.
        self.must("put", "b", '"2"')
        link = self.root / "latest"
        link.symlink_to(dump.name)
        self.must("dump", link)
        self.delete_all()
        self.must("load", link)
        self.assertEqual([self.must("dump"), dump.read_text()], ['a\t1\nb\t"2"\n'] * 2)

    def test_the_files_of_a_single_region_reach_both_kinds_of_clusters(self):
        self.begin(stores=1)
        self.must("load", "-", typed=ODD)
        before = self.must("dump")
        self.must("backup", "monday")
        self.assertIn("docs/operate/backup.md has the detour", self.last.stderr)
        shutil.copytree(self.stores[0].data / "backups/monday", self.root / "monday")
        self.replace_cluster(1)
        self.assert_refused("start a standalone server", "restore", "monday")
        self.run_manual("Into a cluster with a scheduler")
        self.assertEqual(self.must("dump"), before)

        flags = ["--cluster.id", "7", "--cluster.restore", self.root / "monday"]
        self.standalone("alone", *flags).start()
        self.assertEqual(self.insist("dump"), before)
        self.delete_all()
        self.must("restore", "converted")
        self.assertIn("uses ordinary writes", self.last.stderr)
        self.assertEqual(self.must("dump"), before)
