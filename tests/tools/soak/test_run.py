"""Tests ./tinykv soak without servers: the order of faults, the verdicts and the leftovers."""

from __future__ import annotations

import contextlib
import json
import os
import random
import shutil
import subprocess
import sys
import unittest
from pathlib import Path
from unittest import mock

from tinykv.cluster.state import birth
from tinykv.console import Failure
from tinykv.soak import faults, leftovers, namespaces, run, verdicts
from tinykv.process import can_mount
from tinykv.soak.arena import Arena, Sample
from tinykv.soak.disk import FREE_BYTES_WHEN_FULL, OwnDisk
from tinykv.soak.load import Load, Violation
from tinykv.soak.run import Outcome, Struck, Options
from tinykv.soak.verdicts import MIB, Bounds, Verdict

from ..helpers import ScratchTest, printed, with_output


class DrawingTest(unittest.TestCase):
    def names(self, seed: int, count: int) -> list[str]:
        drawn = faults.drawn(faults.FAULTS, random.Random(seed))
        return [next(drawn).name for _ in range(count)]

    def test_the_seed_determines_the_order(self) -> None:
        self.assertEqual(self.names(1, 50), self.names(1, 50))
        self.assertNotEqual(self.names(1, 50), self.names(2, 50))

    def test_each_fault_occurs_once_per_round(self) -> None:
        count = len(faults.FAULTS)
        names = self.names(5, 3 * count)
        for begin in range(0, 3 * count, count):
            self.assertEqual(len(set(names[begin : begin + count])), count)

    def test_without_minutes_each_fault_occurs_once(self) -> None:
        arena = mock.Mock(random=random.Random(1))
        names = [fault.name for fault in run.sequence(faults.FAULTS, arena, 0)]
        self.assertEqual(sorted(names), sorted(fault.name for fault in faults.FAULTS))

    def test_with_minutes_faults_continue_until_the_time_is_over(self) -> None:
        arena = mock.Mock(random=random.Random(1))
        arena.now.side_effect = range(0, 1000, 25)
        self.assertEqual(len(list(run.sequence(faults.FAULTS, arena, 10))), 24)

    def test_faults_are_left_out_if_the_cluster_lacks_what_they_need(self) -> None:
        every = {fault.name for fault in faults.FAULTS}
        for lack, name in (("own_disk", "fill-disk"), ("scheduler_disks", "fill-scheduler")):
            (chosen, left_out), out = with_output(run.choose, mock.Mock(**{lack: None}), [])
            self.assertEqual({fault.name for fault in chosen}, every - {name})
            self.assertEqual(left_out, [f"{name}: only root can mount a disk"])
            self.assertIn(name, out)

    def test_without_schedulers_their_faults_are_left_out(self) -> None:
        chosen, left_out = run.choose(mock.Mock(schedulers={}), [])
        self.assertNotIn("kill-scheduler", [fault.name for fault in chosen])
        self.assertIn("kill-leader", [fault.name for fault in chosen])
        self.assertEqual(left_out, [])

    def test_only_selects_among_the_faults_that_need_no_missing_doctor(self) -> None:
        only = ["kill-all", "cut-pair", "strand-store"]
        for has_doctor, names in ((True, only), (False, only[:2])):
            chosen, left_out = run.choose(mock.Mock(), only, has_doctor)
            self.assertEqual(([fault.name for fault in chosen], left_out), (names, []))


def samples(memory_mib: list[float], store: int = 1, **more) -> list[Sample]:
    """Returns one sample for every ten seconds."""
    return [
        Sample(10.0 * i, f"store-{store}", 1, int(mib * MIB), more.get("disk", 0), more.get("log"))
        for i, mib in enumerate(memory_mib)
    ]


class VerdictTest(unittest.TestCase):
    def test_memory_may_go_up_and_down(self) -> None:
        series = [20.0] * 10 + [100.0, 140.0] * 15
        verdict = verdicts.flat("memory", samples(series), 10.0 * len(series), "store")
        self.assertTrue(verdict.passed, verdict)

    def test_memory_must_not_grow(self) -> None:
        grows = samples([50.0 + 5 * i for i in range(40)], 1)
        self.assertFalse(verdicts.flat("memory", grows, 400.0, "store").passed)
        both = grows + samples([50.0] * 40, 2)
        self.assertFalse(verdicts.flat("memory", both, 400.0, "store").passed)
        self.assertTrue(verdicts.flat("memory", both, 400.0, "scheduler").passed)

    def test_memory_may_move_to_another_store(self) -> None:
        both = samples([50.0] * 20 + [150.0] * 20, 1) + samples([150.0] * 20 + [50.0] * 20, 2)
        self.assertTrue(verdicts.flat("memory", both, 400.0, "store").passed)

    def test_disk_usage_must_not_grow(self) -> None:
        same = samples([50.0] * 40, disk=20 * MIB)
        self.assertTrue(verdicts.flat("disk", same, 400.0, "store").passed)
        grows = same[:30] + samples([50.0] * 40, disk=40 * MIB)[30:]
        self.assertFalse(verdicts.flat("disk", grows, 400.0, "store").passed)

    def test_a_version_must_go_soon_after_it_was_replaced(self) -> None:
        def passes(*seconds: int) -> bool:
            times = [str(second * 1000 << verdicts.LOGICAL_BITS) for second in seconds]
            puts = [{"record": "write", "kind": "put", "timestamp": time} for time in times]
            return verdicts.collected([puts], now=1000.0, seconds_max=100.0).passed

        self.assertTrue(passes(990, 950, 10))
        self.assertFalse(passes(990, 850, 10))
        self.assertFalse(verdicts.collected([[{"error": "no leader"}]], 1000.0, 100.0).passed)

    def test_the_worst_sample_must_respect_the_limit(self) -> None:
        bounds = Bounds(memory_bytes=100 * MIB, disk_bytes=7, log_entries=5)
        found = verdicts.bounded(samples([10.0, 99.0], disk=7, log=5), bounds)
        self.assertEqual([verdict.passed for verdict in found], [True, True, True])
        found = verdicts.bounded(samples([10.0, 101.0], disk=8, log=6), bounds)
        self.assertEqual([verdict.passed for verdict in found], [False, False, False])
        self.assertIn("store-1, after 10 s", found[0].figures)

    def test_only_some_faults_may_fail_calls(self) -> None:
        by_name = {fault.name: fault for fault in faults.FAULTS}
        counts = {"failed_calls": {"put": 2}, "first_failure": "put: gave up"}
        struck = Struck(1.0, "x", "all", 2.0, counts)
        self.assertIsNone(run.within_budget(by_name["kill-leader"], struck))
        verdict = run.within_budget(by_name["rolling-restart"], struck)
        assert verdict is not None
        self.assertFalse(verdict.passed)
        self.assertIn("put: gave up", verdict.figures)
        struck.standstill_seconds = 60.0
        self.assertIsNone(run.within_budget(by_name["rolling-restart"], struck))
        struck.standstill_seconds = 0.0
        struck.counts = {"failed_calls": {}}
        verdict = run.within_budget(by_name["rolling-restart"], struck)
        assert verdict is not None
        self.assertTrue(verdict.passed)

    def test_the_longest_time_without_a_timestamp_is_named(self) -> None:
        outcome = Outcome(3, 1, "namespaces", timestamps=70)
        for name, gap in {"kill-all": 4.0, "cut-pair": 0.1}.items():
            counts = {"longest_timestamp_gap_seconds": gap}
            outcome.faults.append(Struck(1.0, name, "all", 2.0, counts))
        verdict = run.timestamps_increase(outcome)
        self.assertTrue(verdict.passed)
        self.assertIn("70 requests", verdict.figures)
        self.assertIn("4.0 s without one (kill-all)", verdict.figures)
        self.assertFalse(run.timestamps_increase(Outcome(3, 1, "namespaces")).passed)

    def test_a_run_passes_only_if_all_verdicts_pass(self) -> None:
        self.assertTrue(Outcome(2, 1, "proxy", verdicts=[Verdict("a", True, "")]).passed)
        self.assertFalse(Outcome(2, 1, "proxy", verdicts=[Verdict("a", False, "")]).passed)
        self.assertFalse(Outcome(2, 1, "proxy", failure="no leader").passed)


FAKE_LOAD = f"""#!{sys.executable}
import json, sys
def say(**event):
    print(json.dumps(event), flush=True)
say(event="started")
for line in sys.stdin:
    command = line.strip()
    if command == "counts":
        say(event="counts", written=7)
    if command == "phase":
        say(event="violation", what="key 3: it is gone")
        say(event="counts", written=8)
    if command == "check":
        say(event="checked", keys=9, seconds=1, error="reading key 4: no leader")
    if command == "stop":
        say(event="stopped")
print("what a mess", file=sys.stderr)
sys.exit(4)
"""


class LoadTest(ScratchTest):
    def setUp(self) -> None:
        super().setUp()
        program = self.program("load", FAKE_LOAD)
        self.load = Load([program], self.root / "load.log")
        self.addCleanup(self.load.close)

    def test_the_load_answers_requests(self) -> None:
        self.assertEqual(self.load.counts()["written"], 7)
        self.assertEqual(self.load.counts()["written"], 7)
        self.load.check()

    def test_the_next_call_raises_a_violation(self) -> None:
        with self.assertRaisesRegex(Violation, "key 3: it is gone"):
            self.load.end_phase()
        with self.assertRaises(Violation):
            self.load.check()

    def test_the_reason_why_keys_cannot_be_read_is_returned(self) -> None:
        self.assertEqual(self.load.read_all()["error"], "reading key 4: no leader")

    def test_its_exit_status_counts(self) -> None:
        self.load.stop()
        with self.assertRaisesRegex(Failure, "ended with status 4"):
            self.load.finish()

    def test_a_load_that_dies_is_a_failure_with_its_last_words(self) -> None:
        with contextlib.suppress(Failure):
            self.load.finish()
        with self.assertRaisesRegex(Failure, "ended with status 4") as caught:
            self.load.counts()
        self.assertIn("what a mess", caught.exception.details)


class ArenaTest(unittest.TestCase):
    def arena(self) -> Arena:
        return Arena({}, {}, mock.Mock(), mock.Mock(), 4, random.Random(1), standstill=mock.Mock())

    def test_after_the_time_limit_the_missing_condition_is_named(self) -> None:
        with self.assertRaisesRegex(Failure, "after 0 s: a leader is missing"):
            self.arena().wait_until(lambda: "a leader is missing", 0.0)

    def test_sleep_of_the_machine_does_not_count(self) -> None:
        times = iter([0.0, 0.1, 1000.0, 1000.1, 1000.2, 1000.3])
        answers = iter(["no", "no", "no", ""])
        arena = self.arena()
        arena.tick = mock.Mock()
        with mock.patch("tinykv.soak.cluster.time", mock.Mock(monotonic=lambda: next(times))):
            arena.wait_until(lambda: next(answers), 60.0)
        self.assertEqual(arena.tick.call_count, 3)

    def test_it_waits_for_writes_that_start_after_the_call(self) -> None:
        arena = self.arena()
        arena.load.counts.side_effect = [{"written": n} for n in (100, 101, 104, 105)]
        arena.wait_answers()
        self.assertEqual(arena.load.counts.call_count, 4)

    def test_with_schedulers_it_also_waits_for_timestamps(self) -> None:
        arena = self.arena()
        arena.schedulers = {n: mock.Mock(pid=0) for n in (1, 2, 3)}
        answers = [(0, 0), (5, 3), (5, 4)]
        arena.load.counts.side_effect = [{"written": w, "timestamps": t} for w, t in answers]
        arena.wait_answers()
        self.assertEqual(arena.load.counts.call_count, 3)

    def test_keys_are_read_again_if_one_read_fails(self) -> None:
        arena = self.arena()
        answers = [{"error": "reading key 4: no leader"}, {"error": "", "keys": 9}]
        arena.load.read_all.side_effect = answers
        self.assertEqual(arena.read_all()["keys"], 9)

    def test_a_violation_ends_any_wait(self) -> None:
        arena = self.arena()
        arena.load.check.side_effect = Violation("key 3: it is gone")
        with self.assertRaises(Violation):
            arena.run_for(1000.0)


@unittest.skipUnless(can_mount() and os.geteuid() == 0, "only root can mount a disk")
class OwnDiskTest(ScratchTest):
    def test_it_can_be_filled(self) -> None:
        own = OwnDisk(self.root / "disk", 1)
        self.addCleanup(own.close)
        (own.folder / "data").write_bytes(bytes(5 * MIB))
        free = shutil.disk_usage(own.folder).free
        own.fill()
        self.assertEqual(shutil.disk_usage(own.folder).free, FREE_BYTES_WHEN_FULL)
        own.clear()
        self.assertEqual(shutil.disk_usage(own.folder).free, free)


class LeftoversTest(ScratchTest):
    def killed_run(self) -> tuple[Path, subprocess.Popen]:
        """Returns a folder with the leftovers of a killed run, and its server."""
        folder = self.root / "soak"
        (folder / "run-1").mkdir(parents=True)
        server = subprocess.Popen(["sleep", "1000"])
        self.addCleanup(server.wait)
        self.addCleanup(server.kill)
        content = {
            "owner": [1, "long ago"],
            "servers": [[server.pid, birth(server.pid)]],
            "tag": "",
        }
        (folder / "run-1" / "run.json").write_text(json.dumps(content), encoding="utf-8")
        return folder, server

    def test_leftovers_of_a_killed_run_are_removed(self) -> None:
        folder, server = self.killed_run()
        leftovers.remove_all(folder)
        self.assertEqual(server.wait(timeout=60), -9)
        self.assertFalse((folder / "run-1").exists())

    def test_a_server_may_end_just_before_it_is_killed(self) -> None:
        folder, _ = self.killed_run()
        with mock.patch.object(os, "kill", side_effect=ProcessLookupError):
            leftovers.remove_all(folder)
        self.assertFalse((folder / "run-1").exists())

    def test_running_and_kept_runs_are_not_removed(self) -> None:
        folder = self.root / "soak"
        for name in ("run-1", "run-2"):
            (folder / name).mkdir(parents=True)
        leftovers.Record(folder / "run-1").started(os.getpid())
        leftovers.Record(folder / "run-2").keep()
        leftovers.remove_all(folder)
        self.assertTrue((folder / "run-1").exists())
        self.assertTrue((folder / "run-2").exists())

    def test_a_process_that_only_has_the_same_pid_is_left_alone(self) -> None:
        self.assertTrue(leftovers.is_alive([os.getpid(), birth(os.getpid())]))
        self.assertFalse(leftovers.is_alive([os.getpid(), "another boot/1"]))
        self.assertFalse(leftovers.is_alive([os.getpid(), ""]))


class RunTest(ScratchTest):
    def soak(self, failure: BaseException | None) -> Outcome:
        """Runs a soak that starts no servers and has this result."""

        def build(folder, *_args):
            (folder / "store-1.log").touch()
            return mock.Mock(now=lambda: 1.0)

        soak, final = mock.Mock(side_effect=failure), lambda *_args: []
        with mock.patch.multiple(run, build=build, soak=soak, final_verdicts=final):
            return run.run(self.workspace, Options(stage=2, network="proxy"), self.root)

    def folders(self) -> list[str]:
        return sorted(path.name for path in (self.workspace.state / "soak").glob("run-*/*"))

    def test_a_passed_run_leaves_nothing(self) -> None:
        self.assertTrue(self.soak(None).passed)
        self.assertEqual(self.folders(), [])

    def test_an_interrupted_soak_leaves_nothing(self) -> None:
        with self.assertRaises(KeyboardInterrupt):
            self.soak(KeyboardInterrupt())
        self.assertEqual(self.folders(), [])

    def test_a_failed_run_keeps_its_data_and_logs(self) -> None:
        outcome = self.soak(Violation("key 3: it is gone"))
        self.assertFalse(outcome.passed)
        self.assertEqual(outcome.failure, "key 3: it is gone")
        self.assertEqual(self.folders(), ["store-1.log"])

    def test_the_report_is_for_programs_and_has_the_longest_gap_of_each_kind(self) -> None:
        outcome = Outcome(2, 3, "proxy")
        for name, gap in [("cut-pair", 3.0), ("kill-all", 5.0), ("cut-pair", 1.0)]:
            outcome.add(Struck(1.0, name, "all", 2.0, {"longest_gap_seconds": gap}))
        run.write_json(outcome, self.root / "report.json")
        content = json.loads((self.root / "report.json").read_text(encoding="utf-8"))
        self.assertEqual((content["passed"], content["seed"]), (True, 3))
        self.assertEqual(content["faults"][1]["name"], "kill-all")
        self.assertEqual(content["longest_gap_seconds"], {"cut-pair": 3.0, "kill-all": 5.0})
        self.assertRegex(printed(run.show, outcome), r"cut-pair +3.0 s\n +kill-all +5.0 s")

    def test_namespaces_that_are_not_allowed_are_refused(self) -> None:
        with mock.patch.object(namespaces, "allowed", lambda: False):
            with self.assertRaisesRegex(Failure, "--network namespaces needs root"):
                run.network_of("namespaces", (1, 2), mock.Mock())
            self.assertEqual(run.best_network(), "proxy")
