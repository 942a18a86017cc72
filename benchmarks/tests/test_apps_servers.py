"""Runs ./tinykv bench apps with real servers and little data."""

import contextlib
import io
import json
import unittest
from unittest import mock

from benchmarks.apps import command, costs, delay, peers
from benchmarks.apps.job import GENERATOR, RAW, ROWS, Job
from benchmarks.apps.subjects import Subject
from tests.cluster.cluster import BIN
from tests.harness import Cluster, pids_of
from tests.tools.helpers import ScratchTest
from tinykv.cluster import security
from tinykv.console import Failure

JOB = Job(
    rows=(),
    generator=BIN / GENERATOR,
    programs=BIN,
    others={},
    seconds=1,
    rounds=1,
    clients_max=4,
    keys=1000,
    warehouses=1,
)

# These are the numbers of the tables in benchmarks/apps/orders.cc.
WAREHOUSE, DISTRICT, CUSTOMER, ITEM, STOCK, ORDER, NEW_ORDER, LINE, HISTORY = range(1, 10)
ACCOUNT, COUNTER, BY_WAREHOUSE = 0x20, 0x21, 0x40
WORKLOADS = {0: "rows", ACCOUNT: "accounts", COUNTER: "counter", BY_WAREHOUSE: "warehouses"}


@unittest.skipUnless((BIN / GENERATOR).exists(), "needs ./tinykv build")
class ServersTest(ScratchTest):
    def setUp(self):
        super().setUp()
        self.enterContext(contextlib.redirect_stdout(io.StringIO()))
        self.stack = self.enterContext(contextlib.ExitStack())

    def exercise(self, system, servers):
        """Runs all workloads briefly, with conflicts, and checks their data."""
        subject = Subject(JOB, system, servers, self.root, self.stack)
        if system in ("tinykv", "postgres"):
            for name in ("contended-processes-locked", "orders-regions-locked", "counter"):
                row = ROWS[name]
                subject.load(row.workload)
                subject.choose(row)
                subject.measure(row.workload, JOB.clients_max, 0.01, ())
                subject.check(row.workload)
        for workload in ("rows", "orders"):
            subject.load(workload)
            if system in ("tinykv", "postgres"):  # The subject is serializable after this.
                subject.measure_at_snapshot_level(workload, JOB.clients_max, 0.1, ())
            subject.measure(workload, JOB.clients_max, 0.1, ())
            subject.check(workload)
        subject.measure("scans", 1, 0.01, ())
        return subject


class CheckTest(ServersTest):
    def first_record(self, table):
        lines = self.ctl.objects("scan", f"{table:02x}", "--prefix", "--limit=1")
        return (lines[0]["key"], lines[0]["value"]) if lines and "key" in lines[0] else None

    def test_each_kind_of_damage_is_found(self):
        cluster = Cluster(BIN, self.root, self.stack)
        cluster.start_static("stage4-server", count=1)
        self.ctl = cluster.ctl
        servers = peers.Servers([cluster.addresses()], pids_of(cluster.stores))
        subject = self.exercise("tinykv", servers)
        for _ in range(100):  # A busy machine may need more time for an order and a payment.
            if self.first_record(ORDER) and self.first_record(HISTORY):
                break
            subject.measure("orders", 1, 0.1, ())
        for table, damaged, message in (
            (WAREHOUSE, "1,", "1: a warehouse has the payments of its districts"),
            (DISTRICT, "0,-1,0,", "1: a warehouse has|2: a district knows"),
            (CUSTOMER, "1,", "a customer has paid"),
            (ITEM, None, "were loaded, but"),
            (STOCK, "50,-1,", "a stock has sold"),
            (STOCK, "junk", "invalid value"),
            (ORDER, "1,99,", "4: orders have all their lines"),
            (NEW_ORDER, None, "2: a district knows its last new order|3: new orders have no gaps"),
            (LINE, None, "4: orders have all their lines"),
            (HISTORY, None, "8: a warehouse has the payments of its history"),
            (0, "1000000,", "updates, but [0-9]+ were committed"),
            (0, None, "999 rows instead of 1000"),
            (ACCOUNT, "1000000000,0,", "the sum of the balances is"),
            (COUNTER, "-1", "the counter is .-1. after"),
            (BY_WAREHOUSE, None, "were loaded, but"),
        ):
            key, value = self.first_record(table)
            self.ctl.insist(*(["delete", key] if damaged is None else ["put", key, damaged]))
            with self.subTest(table=table), self.assertRaisesRegex(Failure, message):
                subject.check(WORKLOADS.get(table, "orders"))
            self.ctl.insist("put", key, value)
        subject.check("orders")
        subject.check("rows")
        # The orders are consistent, but another generator has not committed them.
        other = Subject(JOB, "tinykv", servers, self.root, self.stack)
        with self.assertRaisesRegex(Failure, ": 0 orders and payments were committed, but"):
            other.check("orders")

    def test_lost_raw_puts_are_found(self):
        cluster = Cluster(BIN, self.root, self.stack)
        cluster.start_static("stage2-server", count=1)
        subject = Subject(JOB, RAW, peers.Servers([cluster.addresses()], []), self.root, self.stack)
        subject.load("puts")
        subject.measure("puts", JOB.clients_max, 0.1, ())
        subject.measure("gets", JOB.clients_max, 0.1, ())
        subject.check("puts")
        subject.load("puts")
        with self.assertRaisesRegex(Failure, "the rows have 0 updates, but"):
            subject.check("puts")


class PeersTest(ServersTest):
    def run_peer(self, name):
        try:
            program = peers.find(name)
        except Failure as failure:
            self.skipTest(str(failure))
        subject = self.exercise(name, peers.start(name, program, self.root, self.stack, 4))
        with self.assertRaisesRegex(Failure, "updates, but|duplicate key"):
            subject.load("rows")  # A peer either refuses this, or overwrites the rows.
            subject.check("rows")

    def test_postgres(self):
        self.run_peer("postgres")

    def test_etcd(self):
        self.run_peer("etcd")


class CommandTest(ServersTest):
    def rows(self, *words, delay_ms=0, rounds=1):
        """Runs the command with short rounds and without peers. Returns the rows of --json."""
        file = self.root / "rows.json"
        words += (f"--programs={BIN}", f"--json={file}", f"--delays={delay_ms}", "--against=none")
        words += ("--keys=1000", f"--rounds={rounds}", "--seconds=1")
        self.assertEqual(command.bench(self.workspace, words), 0)
        return json.loads(file.read_text())["rows"]

    def test_two_builds_are_compared_and_nothing_is_left(self):
        delay_ms = 0 if delay.obstacle() else 1  # The command fails unless packets are delayed.
        words = [f"--older={BIN}", "--only=raw-puts", "--concurrency=4"]
        ours, _, older = self.rows(*words, delay_ms=delay_ms)
        self.assertEqual(ours["delay_ms"], delay_ms)
        self.assertEqual(older["ratio"], ours["ops_per_second"] / older["ops_per_second"])
        self.assertEqual(list(self.workspace.state.iterdir()), [])

    def test_a_cluster_with_tls_is_compared_with_a_plain_one(self):
        with mock.patch.object(security, "create", wraps=security.create) as create:
            ours, plain = self.rows("--only=row-tls")
        self.assertEqual([call.args[0].parent.name for call in create.call_args_list], ["tinykv"])
        self.assertGreater(ours["per_commit"]["requests"], 0)
        self.assertEqual(plain["ratio"], ours["ops_per_second"] / plain["ops_per_second"])

    def test_orders_across_regions_are_compared_with_those_in_one(self):
        ours, unsplit = self.rows("--only=orders-tables", "--warehouses=2")
        self.assertEqual(ours["regions"], 4)
        self.assertGreater(ours["per_commit"]["requests"], unsplit["per_commit"]["requests"])
        self.assertIn("server_ratio", unsplit)

    def test_three_leaders_have_slow_syncs(self):
        ours = self.rows("--only=leaders-slow-sync")[0]
        self.assertEqual(ours["regions"], 3)
        self.assertGreaterEqual(ours["p50_ms"], 200)

    def test_both_builds_have_all_costs_and_read_from_tables(self):
        words = [f"--older={BIN}", "--only=orders", "--warehouses=1", "--concurrency=8"]
        lines = {line["subject"]: line for line in self.rows(*words, rounds=2)}
        for build in ("tinykv", "older"):
            per_commit = lines[build]["per_commit"]
            self.assertEqual(list(per_commit), [name for name, _, _ in costs.COSTS])
            self.assertGreater(per_commit["attempts"], 1)  # Eight clients share one warehouse.
            for name in {*costs.METRICS.values(), "processor_us", "switches"}:
                self.assertGreater(per_commit[name], 0, name)
