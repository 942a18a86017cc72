"""Tests that each kind of endless loop gets a verdict with its cause, and with small limits."""

import fcntl
import math
import os
import resource
import threading
from unittest import mock

from tinykv.grade import causes, limits, points, report, stack, task_process
from tinykv.grade.grader import Options
from tinykv.grade.limits import MIB, Limits

from .test_grader import GradeTest, manifest

GIB = 1 << 30


class LimitsTest(GradeTest):
    def limited(self, name, **small):
        with mock.patch.object(Options, "limits", return_value=Limits(**small)):
            return self.result(name)

    def test_each_resource_has_a_limit(self):
        for name, small, verdict, words in (
            ("eats", {"memory_bytes": 100 * MIB}, "crashed", "more than 100 MiB of memory"),
            ("spins", {"run_seconds": 0.3}, "too slow", "used 0.3 s of processor time"),
            ("shouts", {"run_output_bytes": MIB}, "crashed", "printed or wrote more than 1 MiB"),
            ("fills", {"run_output_bytes": MIB}, "crashed", "printed or wrote more than 1 MiB"),
            ("fills", {"disk_bytes": MIB}, "crashed", "filled more than 1 MiB with files"),
            ("creates", {"files": 50}, "crashed", "created more than 50 files"),
            ("litters", {"files": 50}, "crashed", "created more than 50 files"),
            ("opens", {"descriptors": 256}, "crashed", "more than 256 open files"),
            ("starts", {"threads": 20}, "crashed", "more than 20 threads"),
        ):
            with self.subTest(name), mock.patch.object(stack, "by_program") as frames:
                task = self.limited(name, **small)
                self.assertEqual((task.verdict, task.seed, task.points), (verdict, 2, 0))
                self.assertIn(words, task.sentence)
                self.assertEqual([frame.offset for frame in frames.call_args[0][0]], [0x10])
                self.assertFalse(causes.is_unexplained_crash(task))
                self.assertLess(len(report.details(task)), 40)

    def test_the_open_files_of_the_parent_do_not_count(self):
        self.addCleanup(os.close, fcntl.fcntl(2, fcntl.F_DUPFD_CLOEXEC, 300))
        self.assertEqual(self.limited("searches", descriptors=256).verdict, "passed")

    def test_a_file_outside_the_temporary_folder_cannot_grow_beyond_the_limit(self):
        task = self.limited("appends", disk_bytes=MIB)
        self.assertIn("a file grew beyond its limit", task.sentence)
        self.assertEqual((self.root / "debug.log").stat().st_size, MIB)

    def test_the_report_has_the_stack_of_a_server_that_exceeds_a_limit(self):
        self.enterContext(mock.patch.object(stack, "resolved", lambda _, offsets, __: offsets))
        for name, small, verdict in (
            ("server-eats", {"memory_bytes": 100 * MIB}, "crashed"),
            ("server-spins", {"busy_seconds": 0.3}, "too slow"),
        ):
            task = self.limited(name, **small)
            self.assertEqual((task.verdict, task.stack), (verdict, [0x20]))
            self.assertRegex(task.sentence, r"^The server \S+ was stopped")

    def test_the_servers_of_a_task_also_have_a_common_limit(self):
        with mock.patch.object(Limits, "total_memory_bytes", return_value=100 * MIB):
            self.assertIn("100 MiB, its share", self.limited("server-eats").sentence)

    def test_each_run_of_the_shrinking_has_its_own_time(self):
        self.assertEqual(self.limited("shrinks", run_seconds=0.4).verdict, "wrong")

    def test_a_search_may_keep_more_memory_than_one_of_its_runs_may_take(self):
        small = {"memory_bytes": 100 * MIB}
        self.assertEqual(self.limited("searches", **small, keeps_runs=True).verdict, "passed")
        self.assertIn("100 MiB", self.limited("eats", **small, keeps_runs=True).sentence)

    def test_the_runs_that_began_while_grade_was_suspended_have_their_own_time(self):
        pipes = mock.Mock()
        pipes.result.total_bytes = pipes.stdout.total_bytes = pipes.stderr.total_bytes = 0

        def read(seconds):  # A wait whose time is over after Ctrl-Z does not look at the pipes.
            pipes.result.total_bytes += seconds == 0

        pipes.read = read
        with (
            mock.patch.object(limits, "POLL_SECONDS", 0),
            mock.patch.object(limits, "numbers_in", return_value={}),
            mock.patch("tinykv.process.processor_seconds", side_effect=[0, 30, 30]),
            mock.patch.object(task_process, "has_ended", side_effect=[False, False, True]),
        ):
            meter = limits.Meter(os.getpid(), Limits(run_seconds=10), self.root, self.root)
            self.assertIsNone(task_process.follow(0, pipes, math.inf, threading.Event(), meter))

    def test_a_task_dumps_no_core(self):
        seen = []
        restrict = limits.restrict

        def watched(pid, chosen):
            restrict(pid, chosen)
            seen.append(resource.prlimit(pid, resource.RLIMIT_CORE))

        with mock.patch("tinykv.grade.task_process.restrict", watched):
            self.result("passes")
        self.assertIn(seen[-1], [(0, 0), (1, 1)])

    def test_sanitizers_get_more_and_servers_have_no_runs(self):
        alone, servers = points.manifest_of(manifest(["1-get", "1-server-api"])).tasks
        usual, asan = Options().limits(alone), Options(preset="asan").limits(alone)
        self.assertEqual(asan.run_seconds, 10 * usual.run_seconds)
        self.assertEqual(asan.memory_bytes, 2 * usual.memory_bytes)
        self.assertEqual(Options().limits(servers), Limits(busy_seconds=usual.run_seconds))

    def test_the_tasks_that_run_together_fit_into_the_machine_or_the_sandbox(self):
        def at_once(machine, preset, data=resource.RLIM_INFINITY):
            with (
                mock.patch("tinykv.process.cores", return_value=8),
                mock.patch("tinykv.process.machine_memory_bytes", return_value=machine),
                mock.patch("resource.getrlimit", return_value=(data, data)),
            ):
                return limits.tasks_at_once(Options(preset=preset).limits())

        self.assertEqual(at_once(3.8 * GIB, "release"), 2)
        self.assertEqual(at_once(3.8 * GIB, "asan"), 1)
        self.assertEqual(at_once(GIB, "release"), 1)
        self.assertEqual(at_once(64 * GIB, "release"), 8)
        self.assertEqual(at_once(64 * GIB, "release", data=3 * GIB), 3)

    def test_a_program_with_fixed_addresses_has_a_stack(self):
        frames = stack.raw_frames([f"{self.grader}[0x201bfc]"] * 3)
        offsets = [0x201BFB, 0x201BFB, 0x201BFC]
        self.assertEqual(list(stack.by_program(frames, self.root)), [(self.grader, offsets)])
