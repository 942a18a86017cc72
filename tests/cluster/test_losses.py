"""Follows docs/operate/recovery.md."""

import re
import shutil

from .cluster import ClusterTest

PAIRS = "a\t1\n" + "".join(f"{key}\t{key * 300}\n" for key in "bcmnxyz")
RAW_PAIRS = "a\traw\nz\traw\n"


class LossTest(ClusterTest):
    def fill(self):
        self.split("m")
        self.insist("load", "-", typed=PAIRS + "gone\t1\n")
        self.insist("delete", "gone")
        self.insist("load", "-", "--cf", "lock", typed=RAW_PAIRS)
        self.wait_until(lambda: all(peer["lag"] == 0 for peer in self.peers()))

    def test_a_store_that_was_lost_with_the_scheduler_is_replaced(self):
        self.begin()
        self.wait_for_check_ins()
        lost = self.stores.pop()
        old = lost.id()
        number = self.scheduler.json("/status")["scheduler"]["cluster_id"]
        lost.lose()
        self.scheduler.lose()
        self.scheduler.flags += ["--cluster.id", str(number)]
        self.scheduler.start()
        mistake = ("--address", self.scheduler.address, "recover", "scheduler", "--dry-run")
        self.wait_until(lambda: "name the old stores" in self.ctl(*mistake).stderr)
        self.insist("recover", "scheduler", "--yes")
        self.add_store()
        self.wait_for_doctor(f"run: tinykv-ctl recover stores {old}")
        self.assertIn("no write is lost", self.insist("recover", "stores", old, "--yes"))
        self.insist("doctor")
        self.stores[0].kill()
        self.assertEqual(self.insist("get", "a"), "1\n")

    def test_a_scheduler_is_rebuilt_after_all_its_ids_and_timestamps(self):
        self.begin()
        for server in (*self.stores, self.scheduler):
            server.shift_clock(86_400)
        self.fill()
        self.wait_for_check_ins()
        before = self.seconds()
        self.scheduler.lose()
        self.scheduler.fault("clock", 0)
        self.wait_for_text("scheduler", "--deadline", "1s", "get", "a")
        self.wait_until(lambda: self.ctl("--deadline", "1s", "cluster").returncode == 1)
        advice = self.wait_for_text("cluster.id", "--deadline", "1s", "recover", "scheduler").stderr
        for store in self.stores:
            store.shift_clock(0)
        self.follow(
            "Rebuilding the scheduler",
            EMPTY=self.scheduler.data,
            SCHEDULER=self.scheduler.address,
            NUMBER=re.search(r"cluster\.id (\d+)", advice)[1],
            STORES=self.addresses(),
        )
        self.assertGreater(self.seconds(), before)
        dumped = self.insist("--address", self.scheduler.address, "dump", "--without=raw-keys")
        self.assertEqual(dumped, PAIRS)
        self.assertEqual(self.insist("dump", "--cf", "lock"), RAW_PAIRS)
        self.split("c")
        _, new, old = (region["region"] for region in self.regions())
        self.assertGreater(new, old)
        self.wait_until(lambda: "s ahead of the date" in self.insist("doctor"))

    def test_disks_that_were_only_unmounted_come_back(self):
        self.begin()
        ids = [store.id() for store in self.stores[:2]]
        for store in self.stores[:2]:
            store.kill()
        for store in self.stores[:2]:
            store.data.rename(store.data.with_suffix(".old"))
            store.start()
        for old in ids:
            self.wait_for_doctor(f"store {old} is gone")
        self.assertIn("not mounted", self.last.stdout)
        self.assertNotIn("recover stores", self.last.stdout)
        for store in self.stores[:2]:
            store.start_from_copy()
        self.assertEqual(self.insist("get", "a"), "1\n")
        self.wait_until(lambda: len(self.objects("store", "list")) == 3)
        self.insist("doctor")

    def test_the_last_copy_continues_and_lost_stores_stay_out(self):
        self.begin()
        self.fill()
        ids = [store.id() for store in self.stores[:2]]
        self.assertIn("is not lost", self.ctl("recover", "stores", *ids, "--yes").stderr)
        for store in self.stores[:2]:
            store.kill()
        lost = " ".join(map(str, ids))
        self.wait_for_doctor(f"store {ids[1]} does not check in")
        self.wait_for_doctor(f"store {ids[0]} does not check in")
        self.wait_for_doctor(f"tinykv-ctl recover stores {lost}")
        cause = f"no majority without stores {ids[0]}, {ids[1]}"
        error = self.wait_for_text(cause, "--deadline", "1s", "get", "a").stderr
        self.assertIn(cause, error.splitlines()[0])
        self.assertIn("does not work either", self.ctl("recover", "stores", ids[0]).stderr)
        self.assertEqual(self.ctl("recover", "stores", *ids, typed="no\n").returncode, 1)

        shown = self.follow("Continuing without a majority", LOST=lost)
        self.assertIn('"m" .. end: continues with the copy', shown)
        self.assertEqual(self.insist("dump", "--without=raw-keys"), PAIRS)
        self.assertIn("no write is lost", self.insist("recover", "stores", *ids, "--yes"))
        for store in self.stores[:2]:
            store.start()
            self.assertEqual(store.process.wait(60), 1)
            self.assertIn("was removed from the cluster", store.log())
            store.lose()
            store.start()
        self.insist("doctor")
        self.stores[2].kill()
        self.assertEqual(self.insist("dump", "--without=raw-keys"), PAIRS)
        self.assertEqual(self.insist("dump", "--cf", "lock"), RAW_PAIRS)

    def test_later_writes_come_back_from_a_removed_store(self):
        self.begin()
        *lost, lagging = self.stores
        ids = [store.id() for store in lost]
        self.fill()
        lagging.kill()
        self.insist("put", "late", "2")
        for store in lost:
            store.kill()
        lagging.start()
        self.wait_for_doctor("Getting later writes back")
        self.assertIn("Getting later writes back", self.insist("recover", "stores", *ids, "--yes"))
        self.follow(
            "Getting later writes back",
            DIRECTORY=lost[0].data,
            LEFT=self.root / "left",
            NOW=self.root / "now",
        )
        left, now = ((self.root / name).read_text() for name in ("left.tsv", "now.tsv"))
        self.assertEqual(now, PAIRS)
        self.assertEqual(left.replace("late\t2\n", "", 1), now)
        self.assertNotEqual(left, now)

    def test_doctor_takes_the_addresses_of_stores_and_schedulers_in_an_outage(self):
        self.begin(schedulers=3)
        for member in self.schedulers[:2]:
            member.kill()
        both = ",".join(server.address for server in (*self.schedulers, *self.stores))
        self.wait_until(lambda: "outage:" in self.ctl("--address", both, "doctor").stdout)

    def test_keys_without_any_copy_continue_empty(self):
        self.begin(stores=1, stage=3)
        lost = self.stores[0].id()
        self.stores[0].lose()
        self.stores[0].start()
        self.assertIn("ALL KEYS ARE LOST", self.insist("recover", "stores", lost, "--yes"))
        self.insist("put", "b", "2")
        self.assertEqual(self.insist("dump"), "b\t2\n")

    def test_a_stopped_store_is_read_without_a_change(self):
        self.begin(stores=1)
        self.insist("load", "-", typed=PAIRS + "gone\t1\n")
        self.insist("backup", "to-write-tables")
        self.assertIn(str(self.stores[0].id()), self.follow("Checking all tables"))
        self.insist("delete", "gone")
        data = self.stores[0].data
        self.assertIn("stop it first", self.ctl("directory", "show", data).stderr)
        self.stores[0].kill()
        # Power loss takes the writes that only the Raft log has synced.
        max(data.glob("kv/*.log")).write_bytes(b"")

        def contents():
            return {file: file.read_bytes() for file in data.rglob("*") if file.is_file()}

        before = contents()
        self.assertIn("start .. end", self.follow("Reading a stopped store", DIRECTORY=data))
        self.assertEqual((self.root / "rescued.tsv").read_text(), PAIRS)
        self.assertEqual(contents(), before)

        shutil.rmtree(data / "raft")
        self.assertIn("may lack its last writes", self.ctl("directory", "dump", data).stderr)
        self.assertEqual(self.last.returncode, 2)
        self.assertIn("gone\t1\n", self.insist("directory", "dump", data, "--without=last-writes"))
        table = min(data.glob("kv/*.sst"))
        table.write_bytes(b"damage" + before[table][6:])
        self.assertIn(str(table), self.ctl("directory", "verify", data).stdout)
        self.assertEqual(self.last.returncode, 1)
