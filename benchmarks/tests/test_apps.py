"""Tests the flags, the search and the report of ./tinykv bench apps, without servers."""

import os
import random
import time
import unittest
from collections import Counter
from unittest import mock

from benchmarks import usage
from benchmarks.apps import command, costs, delay, report, rounds, syncs, table
from benchmarks.apps.job import ALL_PROGRAMS, GENERATOR, OLDER, PEERS, Result, Sample
from tests.tools.helpers import ScratchTest, run_tinykv
from tinykv.console import Failure, UsageError
from tinykv.process import output_of


class SearchTest(unittest.TestCase):
    def test_a_peak_between_two_steps_is_found(self):
        rates = {16: 5, 32: 6, 64: 8, 128: 9, 256: 7}
        self.assertEqual(rounds.best_clients((16, 64, 256), 1024, rates.__getitem__), 128)

    def test_the_search_goes_past_the_last_step_but_not_past_the_limit(self):
        self.assertEqual(rounds.best_clients((4, 16), 1024, float), 32)
        self.assertEqual(rounds.best_clients((4, 16, 64), 20, float), 20)

    def test_one_at_a_time_needs_no_search(self):
        self.assertEqual(rounds.best_clients((1,), 1024, self.fail), 1)


class TurnsTest(unittest.TestCase):
    def measure(self, noise, words=(), seed=1):
        """Measures equally fast systems with this noise. Returns the result and the turns."""
        dice, turns = random.Random(seed), []
        result = Result("orders", 0, {system: [] for system in noise}, 1)
        for system in rounds.turns(result, command.parse(words).rounds):
            result.samples[system].append(Sample(1, dice.lognormvariate(7, noise[system])))
            turns.append(system)
        return result, turns

    def test_each_system_has_each_place_equally_often_by_default(self):
        for count in (2, 3, 4):
            _, turns = self.measure(dict.fromkeys(("tinykv", *PEERS, OLDER)[:count], 0.05))
            places = Counter((turn % count, system) for turn, system in enumerate(turns))
            self.assertEqual(len(places), count**2)
            self.assertEqual(len(set(places.values())), 1)

    def test_the_noisiest_ratio_decides_the_number_of_rounds(self):
        counts = []
        for noise in (0, 0.08, 1):
            result, _ = self.measure({"tinykv": 0, "postgres": 0, "older": noise})
            counts.append(len(result.samples["tinykv"]))
        self.assertEqual(counts[::2], [rounds.ROUNDS_MIN, rounds.ROUNDS_MAX])
        self.assertTrue(counts[0] < counts[1] < counts[2], counts)

    def test_equal_systems_rarely_seem_5_percent_apart(self):
        results = (self.measure({"tinykv": 0.1, "older": 0.1}, seed=n)[0] for n in range(100))
        ratios = [report.lines_of(result)[-1]["ratio"] for result in results]
        self.assertLessEqual(sum(abs(ratio - 1) > 0.05 for ratio in ratios), 5)

    def test_a_ratio_without_an_interval_is_not_precise(self):
        rates = {"tinykv": [100] * 12, "older": [100] * 3 + [0] * 9}
        samples = {system: [Sample(1, rate) for rate in own] for system, own in rates.items()}
        self.assertFalse(rounds.is_precise(Result("orders", 0, samples, 1)))

    def test_the_flag_sets_the_number_of_rounds(self):
        for count, noise in ((3, 1), (130, 0)):
            _, turns = self.measure({"tinykv": 0, "older": noise}, [f"--rounds={count}"])
            self.assertEqual(len(turns), 2 * count)


class CostsTest(unittest.TestCase):
    def test_series_are_added_whatever_their_labels_are(self):
        page = """# HELP tinykv_engine_wal_syncs_total Syncs of the write-ahead log.
tinykv_engine_wal_syncs_total{engine="raft"} 1e+06
tinykv_engine_wal_syncs_total{engine="kv"} 2
tinykv_engine_wal_sync_seconds_total{engine="kv"} 9
tinykv_transport_writes_total 0
"""
        self.assertEqual(costs.sum_metrics(page), {"syncs": 1_000_002, "raft_writes": 0})

    def test_the_kinds_of_processes_add_up(self):
        times = costs.processor_us(clients=[1, 2], schedulers=[4], servers=[8, 32, 16])
        kinds = {"client_us": 3e6, "scheduler_us": 4e6}
        kinds |= {"busiest_server_us": 32e6, "other_servers_us": 24e6}
        self.assertEqual(times, {"processor_us": 63e6, **kinds})

    def test_sleeping_switches_the_thread(self):
        before = usage.switches_by_thread([os.getpid()])
        for _ in range(5):
            time.sleep(0.01)
        self.assertGreater((usage.switches_by_thread([os.getpid()]) - before).total(), 0)

    def test_a_cost_of_one_round_is_shared_by_all_commits(self):
        totals = [{"commits": 10, "syncs": syncs} for syncs in (0, 0, 60)]
        self.assertEqual(costs.per_commit(totals), {"syncs": 2})
        self.assertEqual(costs.per_commit([{"commits": 0, "syncs": 1}]), {})


class ReportTest(unittest.TestCase):
    def test_won_lost_and_skipped_peers_all_have_a_line(self):
        rates = {"tinykv": (400, 800, 900), "postgres": (100, 100, 300), "etcd": (800, 800, 1800)}
        samples = {name: [Sample(64, rate) for rate in own] for name, own in rates.items()}
        table = report.table([Result("rows", 0, samples, 1)])
        ours, postgres, etcd = table.split("\n")[2:]
        self.assertEqual(ours.split(), ["tinykv", "64", "800"])
        self.assertRegex(postgres, r"postgres +64 +100 +4\.00$")
        self.assertRegex(etcd, r"etcd +64 +800 +0\.50$")
        del samples["etcd"]
        table = report.table([Result("rows", 0, samples, 1)])
        self.assertRegex(table, r"etcd +not measured$")

    def test_the_serializable_level_is_also_compared_with_our_other_level(self):
        rates = {"tinykv": 70, "snapshot": 100, "postgres": 35}
        samples = {name: [Sample(4, rate)] for name, rate in rates.items()}
        table = report.table([Result("orders-serializable", 0, samples, 1)])
        self.assertRegex(table, r"snapshot +4 +100 +0\.70\n")
        self.assertRegex(table, r"postgres +4 +35 +2\.00$")

    def test_the_busiest_servers_are_compared_beside_the_rates(self):
        def samples(rate, busiest):
            return [Sample(4, rate, totals={"commits": rate, "busiest_server_us": busiest})]

        result = Result("orders", 0, {"tinykv": samples(50, 100), "postgres": samples(100, 300)}, 1)
        self.assertRegex(report.table([result]), r"postgres +4 +100 +0\.50 +1\.50\n")

    def test_the_server_ratio_has_the_time_of_all_stores(self):
        def samples(others):
            totals = {"commits": 1, "busiest_server_us": 10, "other_servers_us": others}
            return [Sample(32, 100, totals=totals)]

        result = Result("orders-tables", 0, {"tinykv": samples(40), "unsplit": samples(10)}, 4)
        self.assertEqual(report.lines_of(result)[1]["server_ratio"], 2.5)

    def test_a_peer_that_has_finished_nothing_is_not_beaten(self):
        samples = {"tinykv": [Sample(1, 5)], "postgres": [Sample(1, 0)]}
        _, postgres = report.lines_of(Result("scan", 0, samples, 1))
        self.assertNotIn("ratio", postgres)

    def test_the_interval_has_the_ranks_of_the_sign_test(self):
        self.assertEqual(report.interval("ratio", range(1, 6)), {})
        for count, ranks in ((6, [1, 6]), (10, [2, 9]), (24, [7, 18]), (100, [40, 61])):
            found = report.interval("ratio", range(count, 0, -1))
            self.assertEqual(found, {"ratio_interval": ranks})

    def test_the_details_have_a_column_for_each_measured_system(self):
        def sample(rate, **totals):
            return Sample(4, rate, totals={"commits": 10, **totals})

        rates = range(100, 800, 100)
        samples = {
            "tinykv": [sample(rate, processor_us=9000, engine_gets=45) for rate in rates],
            "older": [sample(200, processor_us=10_000) for _ in rates],
        }
        lines = report.details(Result("orders", 0, samples, 1))
        expected = [
            "orders tinykv older",
            "rounds 7",
            "per second, quartiles 250 to 550 200 to 200",
            "ratio, quartiles 1.25 to 2.75",
            "ratio, 95 % interval 0.50 to 3.50",
            "processor ratio 0.90",
            "processor ratio, 95 % interval 0.90 to 0.90",
            "for each commit:",
            "processor time, µs 900 1,000",
            "engine gets 4.5",
        ]
        self.assertEqual([" ".join(line.split()) for line in lines[1:]], expected)
        self.assertEqual(len(lines[4]), len(lines[1]))  # The ratio is below "older".
        self.assertEqual(lines[-1].index("4.5") + 3, lines[1].index("tinykv") + 6)

    def test_one_round_without_costs_has_no_details(self):
        self.assertEqual(report.details(Result("row", 0, {"tinykv": [Sample(1, 5)]}, 1)), [])

    def test_slow_syncs_have_their_own_time(self):
        results = [Result("row", 0, {}, 1, 0.1), Result("row-slow-sync", 0, {}, 1, 1.2)]
        expected = ["a sync takes 0.100 ms", "a slow sync takes 1.200 ms"]
        self.assertEqual(report.sync_times(results), expected)

    def test_the_table_of_the_manual_has_the_ratios_to_postgres(self):
        lines = []
        for row, delay_ms, rate in (("row", 0, 1), ("counter", 0, 5), ("row", 1, 9)):
            samples = {"tinykv": [Sample(1, rate)], "postgres": [Sample(1, 2)]}
            lines += report.lines_of(Result(row, delay_ms, samples, 1))
        rows = [row[2:].split(" | ") for row in table.table(lines).splitlines()[2:]]
        expected = [("`row`", "0.50"), ("`counter`", "2.50"), ("`row`", "4.50")]
        self.assertEqual([(row[0], row[4]) for row in rows], expected)


class SetUpTest(ScratchTest):
    def test_regions_get_equal_numbers_of_warehouses(self):
        self.assertEqual(rounds.warehouse_boundaries(16), [f"400{digit}" for digit in "3579bdf"])
        self.assertEqual(rounds.warehouse_boundaries(2), ["4002"])

    def test_only_processes_with_the_library_have_slow_syncs(self):
        slow = syncs.SlowSyncs(self.root, 3)
        self.assertGreaterEqual(syncs.sync_ms(self.root, slow.library), 3)
        with slow.preloaded("system"):
            output_of(["sync", slow.library])
            with slow.slowed():
                output_of(["sync", slow.library])
                output_of(["sync", "--data", slow.library])
            output_of(["sync", slow.library])
        with slow.slowed():
            output_of(["sync", slow.library])
        self.assertEqual(slow.check("system", 2), 2)
        with self.assertRaisesRegex(Failure, "at least 3 syncs, but 2 were slow"):
            slow.check("system", 3)


class FlagsTest(ScratchTest):
    def setUp(self):
        super().setUp()
        for name in ALL_PROGRAMS:
            folder = self.program(name, "#!/bin/sh\necho version 1.0\n").parent
        self.enterContext(mock.patch.dict(os.environ, PATH=str(folder)))
        self.enterContext(mock.patch("benchmarks.apps.postgres.PROGRAMS", self.root))
        self.enterContext(mock.patch("resource.setrlimit"))
        self.measure = self.enterContext(mock.patch.object(delay, "measure", return_value=(0, [])))
        self.programs = f"--programs={folder}"

    def bench(self, *words):
        return run_tinykv(self.workspace, "bench", "apps", self.programs, *words)

    def test_bad_flags_are_refused_before_anything_starts(self):
        for word, message in (
            ("--only=order", "did you mean 'orders'"),
            ("--against=mysql", "'mysql' is none of"),
            ("--delays=0,-1", "whole number"),
            ("--concurrency=4096", "must not exceed --clients-max"),
            (f"--older={self.root}", "lacks stage4-server"),
        ):
            with self.subTest(word), self.assertRaisesRegex(UsageError, message):
                self.bench(word)
        self.measure.assert_not_called()

    def test_what_is_missing_is_skipped_visibly(self):
        output = self.bench("--only=scan")
        for skipped in ("postgres: PATH has no postgres", "the delay: unshare"):
            self.assertEqual(output.count(f"skipped {skipped}"), 2)  # at once, and in the report

    def test_rows_without_their_programs_are_skipped_visibly(self):
        output = self.bench("--only=scan,row-slow-sync")
        self.assertIn("skipped row-slow-sync: PATH has no cc", output)
        self.assertEqual(self.measure.call_args.args[0].rows, ["scan"])

    def test_an_older_build_has_its_own_generator_or_ours(self):
        older = self.root / "older"
        for name in ALL_PROGRAMS:
            self.file(f"older/{name}", "#!/bin/sh\n").chmod(0o755)
        for library, folder in (("its own", older), ("our", self.root / "bin")):
            output = self.bench("--only=row", "--against=none", f"--older={older}")
            self.assertIn(f"with {library} client library", output)
            job = self.measure.call_args.args[0].builds()[OLDER]
            self.assertEqual((job.programs, job.generator), (older, folder / GENERATOR))
            (older / GENERATOR).unlink(missing_ok=True)

    def test_what_is_named_must_exist(self):
        self.program("postgres", "#!/bin/sh\necho postgres 13.1\n")
        with self.assertRaisesRegex(Failure, "no postgres of version 14"):
            self.bench("--only=row", "--against=postgres")
        with self.assertRaisesRegex(Failure, "--delays: unshare is missing"):
            self.bench("--delays=1")
