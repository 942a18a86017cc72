"""Starts servers from old copies, with wrong addresses, and with wrong programs."""

import json
import subprocess
from concurrent.futures import ThreadPoolExecutor

from tinykv.ports import HOST, free_ports

from .cluster import BIN, ClusterTest


class MistakeTest(ClusterTest):
    def test_an_old_scheduler_gives_out_no_id_again(self):
        self.begin(stores=1)
        self.wait_for_check_ins()
        self.scheduler.copy()
        self.split("m")
        self.insist("scheduler", "config", "replicas", 5)
        self.wait_for_check_ins()
        self.scheduler.start_from_copy()
        self.split("f")
        _, new, old = (region["region"] for region in self.regions())
        self.assertGreater(new, old + 1000)
        self.assertEqual(self.objects("scheduler", "config")[0]["replicas"], 5)
        self.assertEqual(self.insist("get", "a"), "1\n")
        self.assertEqual(self.scheduler.log().count("was an old copy"), 1)

    def test_an_old_scheduler_lets_no_store_join_before_it_has_heard_one(self):
        self.begin(stores=1)
        self.wait_for_check_ins()
        self.scheduler.copy()
        used = self.add_store().id()
        self.wait_for_check_ins()
        for store in self.stores:
            store.kill()
        self.scheduler.start_from_copy()
        self.wait_until(lambda: self.scheduler.json("/status")["uptime_seconds"] > 11)
        with ThreadPoolExecutor() as pool:
            joining = pool.submit(self.add_store)
            log = self.root / "store-3.log"
            self.wait_until(lambda: joining.done() or (log.exists() and "waits" in log.read_text()))
            self.stores[0].start()
        self.assertGreater(joining.result().id(), used)

    def test_the_only_copy_can_be_accepted_although_it_is_old(self):
        self.begin(stores=1)
        store = self.stores[0]
        store.copy()
        self.wait_for_check_ins()
        store.start_from_copy()
        self.assertEqual(store.process.wait(60), 1)
        self.wait_for_doctor("outage:  no store answers")
        doctor = ("--address", self.scheduler.address, "doctor")
        self.wait_until(lambda: "run truncate -s 0 CHECK-IN" in self.ctl(*doctor).stdout)
        (store.data / "CHECK-IN").write_bytes(b"")
        store.start()
        self.wait_for_check_ins()
        self.assertEqual(self.insist("get", "a"), "1\n")

    def test_old_copies_of_different_regions_keep_all_their_keys(self):
        self.begin(stores=1)
        self.insist("scheduler", "config", "replicas", 1)
        self.split("m")
        self.insist("put", "z", "2")
        self.add_store()
        older, newer = self.stores
        ids = [older.id(), newer.id()]
        self.insist("region", "move", 1, *ids)
        self.wait_until(
            lambda: (
                [[peer["store"] for peer in one["peers"]] for one in self.regions()]
                == [[ids[1]], [ids[0]]]
            )
        )
        for store in self.stores:
            store.copy()
            self.wait_for_check_ins()
        for store in self.stores:
            store.start_from_copy()
            self.assertEqual(store.process.wait(60), 1)

        def advice(server):
            lines = self.ctl("--address", self.scheduler.address, "--json", "doctor").stdout
            findings = map(json.loads, lines.splitlines())
            return " ".join(one["remedy"] for one in findings if one["server"] == server)

        self.wait_until(lambda: "truncate -s 0 CHECK-IN" in advice(f"store {ids[1]}"))
        self.assertIn("keep what is left", advice(f"store {ids[0]}"))
        (newer.data / "CHECK-IN").write_bytes(b"")
        newer.start()
        self.wait_until(lambda: f"recover stores {ids[0]}. Their old" in advice(""))
        self.assertIn("later writes", self.insist("recover", "stores", ids[0], "--yes"))
        self.insist("load", "-", typed=self.insist("directory", "dump", older.data))
        self.assertEqual(self.insist("dump"), "a\t1\nz\t2\n")

    def test_an_old_store_is_refused_and_replaced(self):
        self.begin()
        store = self.stores[2]
        old = store.id()
        store.copy()
        self.insist("put", "b", "2")
        self.wait_for_check_ins()
        self.scheduler.kill()
        store.start_from_copy()
        self.scheduler.start()
        self.assertEqual(store.process.wait(60), 1)
        self.assertIn(f"an old copy of store {old}", store.log())
        self.wait_for_doctor(f"store {old} was started from an old copy")
        store.lose()
        store.start()
        self.wait_until(lambda: len(self.objects("store", "list")) == 4)
        self.follow("Replacing a lost disk", OLD=old)
        self.insist("doctor")
        self.stores[0].kill()
        self.assertEqual(self.insist("get", "b"), "2\n")

    def test_stores_that_do_not_fit_get_no_peer(self):
        self.begin(stores=1)
        nobody = f"{HOST}:{free_ports(2)}"
        unreachable = self.add_store("--cluster.address", nobody)
        self.add_store("--cluster.address", self.stores[0].address)
        self.wait_for_doctor(f"cannot reach store {unreachable.id()} at {nobody}")
        self.wait_for_doctor(f"this is store {self.stores[0].id()}")
        for _ in range(4):  # The region reports meanwhile.
            self.wait_for_check_ins()
        self.assertEqual(len(self.regions()[0]["peers"]), 1)
        self.insist("put", "b", "2")
        raw = self.add_store(stage=3)
        self.assertEqual(raw.process.wait(60), 1)
        self.assertIn("the cluster stores transactions", raw.log())

    def test_an_old_store_does_not_vote_while_the_scheduler_is_down(self):
        self.begin()
        old, behind, current = self.stores
        old.copy()
        behind.kill()
        self.insist("put", "b", "2")
        self.stores[:] = [old, current]
        self.wait_for_check_ins()
        self.stores[:] = [old, behind, current]
        self.scheduler.kill()
        current.kill()
        old.start_from_copy()
        behind.start()
        self.wait_until(lambda: behind.json("/status")["uptime_seconds"] > 5)
        self.assertIn("waits until the scheduler", old.json("/status")["error"])
        self.scheduler.start()
        self.assertEqual(old.process.wait(60), 1)
        current.start()
        self.assertEqual(self.insist("get", "b"), "2\n")

    def test_an_unreachable_member_does_not_stop_the_scheduler(self):
        self.begin()
        self.join_scheduler(announced=f"{HOST}:{free_ports(2)}")
        self.wait_for_doctor("member 2 of the scheduler does not work")
        self.wait_for_check_ins()  # These need a leader.
        self.follow("Replacing a scheduler", SCHEDULER=self.scheduler.address, MEMBER=2)
        self.insist("doctor")

    def test_a_record_past_a_limit_stops_a_load_before_any_write(self):
        self.begin(stores=1)
        for record in ("k" * 5000 + "\tv", "k\t" + "v" * (9 << 20)):
            self.ctl("load", "-", typed=f"{'b' * 200}\t{'2' * 200}\n{record}\n")
            self.assertIn("standard input:2: ", self.last.stderr)
            self.assertEqual(self.insist("dump"), "a\t1\n")

    def test_bash_completes_commands_and_options(self):
        for typed, words in (
            ("--address get recover s", "scheduler stores"),
            ("scan --ke", "--keys-only"),
            ("--json operator ''", "list"),
        ):
            script = (
                f'source <("$0" completion bash); COMP_WORDS=("$0" {typed});'
                'COMP_CWORD=$((${#COMP_WORDS[@]} - 1)); _tinykv_ctl "$0"; echo "${COMPREPLY[*]}"'
            )
            found = subprocess.check_output(["bash", "-c", script, BIN / "tinykv-ctl"], text=True)
            self.assertEqual(found.strip(), words)
