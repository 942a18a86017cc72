"""Tests that the checks of ./tinykv soak --large accept correct results and reject wrong ones."""

import unittest
import zlib

from tests.large_soak import placement, schedule
from tests.large_soak.changes import ChangeChecker
from tests.large_soak.cluster import stalls_in
from tests.large_soak.model import Method, Model, Scan, check_scan
from tests.large_soak.placement import Region
from tests.large_soak.shapes import DATA, end_of, escape, make_shapes, unescape
from tinykv.console import Failure
from tinykv.soak.load import Violation
from tinykv.soak.verdicts import MIB

SMALL = make_shapes(1, 16 * MIB)
FULL = make_shapes(1, 2048 * MIB)


def pairs(batch, version):
    shape = batch.shape
    return [(shape.key(i), shape.value(i, version) if version else None) for i in batch.indexes]


def write(model, batch, method, end, deletes=False):
    step = model.begin(batch, method, deletes)
    model.end(step, end)
    return step


class LogTest(unittest.TestCase):
    def test_only_the_cause_makes_a_finding_a_stall(self):
        line = '{} warning a server has a problem problem="{}" remedy="look" cause={}\n'
        log = line.format("T1", "is stalled", "silent") + line.format("T2", "waits", "stalled")
        self.assertEqual(stalls_in(log), ["T2 waits"])


class ShapesTest(unittest.TestCase):
    def test_keys_are_sorted_and_lead_back_to_their_index(self):
        for shape in FULL.values():
            indexes = [*range(50), *range(shape.count - 50, shape.count)]
            keys = [shape.key(index) for index in indexes]
            self.assertEqual(keys, sorted(set(keys)), shape.name)
            self.assertEqual([shape.index_of(unescape(escape(key))) for key in keys], indexes)
            self.assertIsNone(shape.index_of(keys[0] + b"x"))

    def test_each_key_is_in_one_batch(self):
        for shape in SMALL.values():
            found = {i: n for n in range(shape.batch_count) for i in shape.batch(n)}
            self.assertEqual(found, {i: shape.batch_of(i) for i in range(shape.count)})

    def test_a_full_run_keeps_two_gigabytes(self):
        kept = [FULL[name] for name in ("ascending", "random", "long", "huge", "raw")]
        self.assertGreaterEqual(sum(shape.count * shape.pair_bytes for shape in kept), 2048 * MIB)
        self.assertEqual(len(FULL["transaction"].batch(0)), 100_000)

    def test_values_need_the_disk_space_that_the_model_counts(self):
        for shape in (FULL["ascending"], FULL["long"], FULL["raw"]):
            block = b"".join(shape.key(i) + shape.value(i, 1) for i in range(20))
            self.assertGreater(len(zlib.compress(block, 9)), 20 * shape.stored_bytes_min)

    def test_the_seed_determines_the_data(self):
        value = SMALL["random"].value(7, 1)
        self.assertEqual(make_shapes(1, 16 * MIB)["random"].value(7, 1), value)
        self.assertNotEqual(make_shapes(2, 16 * MIB)["random"].value(7, 1), value)
        self.assertNotEqual(SMALL["random"].value(7, 2), value)


class ScheduleTest(unittest.TestCase):
    def test_each_store_is_killed_during_a_write_while_the_others_run(self):
        for model in (Model(SMALL), Model(FULL)):
            for seed in range(100):
                events = schedule.draw(model, seed)
                self.assertEqual(events, schedule.draw(model, seed))
                started, running, killed = {1, 2, 3}, {1, 2, 3}, []
                for place, event in enumerate(events):
                    if isinstance(event, schedule.Add):
                        started.add(4)
                        running.add(4)
                    if isinstance(event, schedule.Restart):
                        running.add(event.store)
                    if isinstance(event, schedule.Heal | schedule.Kill):
                        self.assertEqual(running, started)
                    if isinstance(event, schedule.Kill):
                        self.assertIsInstance(events[place - 1], schedule.Write)
                        running.remove(event.store)
                        killed.append(event.store)
                self.assertEqual((sorted(killed), running), ([1, 2, 3, 4], {1, 2, 3, 4}))


class ScanTest(unittest.TestCase):
    def setUp(self):
        self.model = Model(SMALL)
        self.batch = self.model.batches["churn"][0]
        write(self.model, self.batch, Method.TRANSACTION, end=10)
        self.old, self.new = pairs(self.batch, 1), pairs(self.batch, 2)

    def check(self, found, *times, limit=0):
        prefix = self.batch.shape.prefix
        lines = [b"%s\t%s\n" % (escape(key).encode(), value) for key, value in found]
        scan = Scan(prefix, end_of(prefix), *times or [10], limit=limit)
        return check_scan(self.model, scan, lines)[0]

    def test_the_written_pairs_are_accepted(self):
        self.assertEqual(self.check(self.old), 50)

    def test_a_scan_with_a_limit_has_exactly_the_first_pairs(self):
        self.assertEqual(self.check(self.old[:3], limit=3), 3)
        for found in (self.old[:2], self.old[:4], self.old[1:4]):
            with self.assertRaises(Violation):
                self.check(found, limit=3)

    def test_wrong_data_is_rejected(self):
        old = self.old
        never_written = pairs(self.model.batches["churn"][1], 1)[0]
        for problem, found in [
            ("wrong value", [*old[:-1], (old[-1][0], old[-1][1][:-1])]),
            ("wrong value", [(old[0][0], old[1][1]), *old[1:]]),
            ("misses the key", old[1:]),
            ("misses the key", old[:-1]),
            ("misses the key", [old[1], old[0], *old[2:]]),
            ("unknown key", [*old, old[-1]]),
            ("should not exist", sorted([*old, never_written])),
        ]:
            with self.assertRaisesRegex(Violation, problem):
                self.check(found)

    def test_a_running_transaction_is_seen_completely_or_not_at_all(self):
        self.model.begin(self.batch, Method.TRANSACTION)
        self.check(self.old)
        self.check(self.new)
        with self.assertRaisesRegex(Violation, "only a part of a transaction"):
            self.check(self.old[:5] + self.new[5:])

    def test_an_acknowledged_write_is_seen_but_not_in_the_past(self):
        write(self.model, self.batch, Method.TRANSACTION, end=20)
        self.check(self.new, 20)
        self.check(self.old, 10, 10)
        for found, times in ((self.old, [20]), (self.new, [10, 10])):
            with self.assertRaisesRegex(Violation, "wrong value"):
                self.check(found, *times)


class ChangesTest(unittest.TestCase):
    def stream(self, method, commits, unknown_outcomes=0):
        """Checks a step from 10 to 20. `commits` has timestamps with slices of its changes."""
        model = Model(SMALL)
        model.advance(10)
        checker = ChangeChecker(model, DATA, 10)
        batch = model.batches["churn"][0]
        step = write(model, batch, method, 20, deletes=method in (Method.DELETE, Method.DESTROY))
        step.unknown_outcomes = unknown_outcomes
        for timestamp, begin, end in commits:
            for key, value in pairs(batch, step.version)[begin:end]:
                checker.change(timestamp, key, value)
        checker.mark_complete(20)
        checker.finish()
        return checker

    def test_correct_streams_are_accepted(self):
        self.assertEqual(self.stream(Method.TRANSACTION, [(15, 0, 50)]).changes, 50)
        self.assertEqual(self.stream(Method.DELETE, [(12, 9, 50), (13, 0, 9)]).repeated, 0)
        self.assertEqual(self.stream(Method.LOAD, [(11, 3, 4), (15, 0, 50)]).repeated, 1)
        twice = [(15, 0, 50), (16, 0, 50)]
        self.assertEqual(self.stream(Method.TRANSACTION, twice, unknown_outcomes=1).repeated, 50)

    def test_wrong_streams_are_rejected(self):
        for problem, method, commits in [
            ("lacks 1 changes", Method.LOAD, [(12, 0, 7), (13, 8, 50)]),
            ("lacks 50 changes", Method.DELETE, []),
            ("twice", Method.LOAD, [(12, 0, 50), (12, 7, 8)]),
            ("2 times", Method.TRANSACTION, [(15, 0, 50), (16, 0, 50)]),
            ("several timestamps", Method.TRANSACTION, [(15, 0, 9), (16, 9, 50)]),
            ("out of order", Method.LOAD, [(13, 0, 9), (12, 9, 50)]),
            ("out of order", Method.LOAD, [(10, 0, 50)]),
            ("no client has written it", Method.LOAD, [(15, 0, 50), (21, 0, 1)]),
            ("without an error", Method.DESTROY, []),
        ]:
            with self.assertRaisesRegex(Violation, problem):
                self.stream(method, commits)

    def test_wrong_pairs_and_an_early_end_are_rejected(self):
        model = Model(SMALL)
        batch = model.batches["queue"][0]
        write(model, batch, Method.LOAD, end=20)
        key, value = pairs(batch, 1)[0]
        for problem, change in [
            ("another value", (key, value[1:])),
            ("another value", (key, None)),
            ("no client has written it", (key + b"0", value)),
        ]:
            with self.assertRaisesRegex(Violation, problem):
                ChangeChecker(model, DATA, 0).change(15, *change)
        with self.assertRaisesRegex(Violation, "has ended at 0, before the load"):
            ChangeChecker(model, DATA, 0).finish()


class PlacementTest(unittest.TestCase):
    def sizes(self, model, *bounds):
        listed = [
            {"region": 1, "start": start, "end": end, "peers": [], "leader": 1}
            for start, end in zip(["", *bounds], [*bounds, ""], strict=True)
        ]
        return placement.measure(model, listed)

    def test_a_region_above_the_limit_is_rejected(self):
        model = Model(FULL)
        for batch in model.batches["huge"][:2]:
            write(model, batch, Method.LOAD, end=10)
        whole = self.sizes(model)
        self.assertEqual(whole[0].stored_bytes, 120 * MIB)
        self.assertFalse(placement.within_limit(whole, 96 * MIB).passed)
        parts = self.sizes(model, r"data/huge/0000000039\x00")
        self.assertEqual([region.stored_bytes for region in parts], [30 * MIB, 90 * MIB])
        self.assertTrue(placement.within_limit(parts, 96 * MIB).passed)

    def test_regions_with_a_gap_are_rejected(self):
        with self.assertRaisesRegex(Failure, "have a gap"):
            placement.measure(Model(SMALL), [{"start": "", "end": "a"}, {"start": "b", "end": ""}])

    def test_deleted_keys_do_not_count(self):
        model = Model(FULL)
        write(model, model.batches["queue"][0], Method.LOAD, end=10)
        write(model, model.batches["queue"][0], Method.DELETE, end=20, deletes=True)
        self.assertEqual(self.sizes(model)[0].stored_bytes, 0)

    def test_a_store_with_too_little_data_or_too_few_leaders_is_rejected(self):
        def is_balanced(without, leader):
            stores = range(4)
            regions = [
                Region(n, 64 * MIB, [one for one in stores if one != without(n)], leader(n))
                for n in range(24)
            ]
            return placement.balanced(regions, stores, 96 * MIB).passed

        self.assertTrue(is_balanced(lambda n: n % 4, lambda n: (n + 1) % 4))
        self.assertFalse(is_balanced(lambda n: n % 4 if n < 16 else 3, lambda n: (n + 1) % 4))
        self.assertFalse(is_balanced(lambda n: n % 4, lambda n: (n + 1) % 2))
