"""Tests the flags of ./tinykv soak --large, and how it treats programs that fail."""

import contextlib
import io
import json
import os
from unittest import mock

from tests.harness import PROGRAMS
from tests.large_soak.commands import ATTEMPTS_MAX, Commands
from tests.large_soak.tasks import Tasks
from tests.tools.helpers import ScratchTest
from tinykv import cli
from tinykv.console import Failure, UsageError
from tinykv.workspace import HANDOUT


class LargeCommandTest(ScratchTest):
    def setUp(self):
        super().setUp()
        self.output = self.enterContext(contextlib.redirect_stdout(io.StringIO()))
        self.enterContext(mock.patch("shutil.which", return_value="curl"))

    def soak(self, *words, script="exit 1"):
        """Runs the command with programs that all run a script."""
        for name in PROGRAMS:
            self.program(name, f"#!/bin/sh\n{script}\n")
        words = ["--large", "--programs", str(self.root / "bin"), "--data-mib", "16", *words]
        return cli.dispatch(self.workspace, ["soak", *words])

    def kept(self):
        return [path.name for path in (self.workspace.state / "soak-large").glob("*/*.log")]

    def test_the_flags_of_the_other_test_are_refused(self):
        with self.assertRaisesRegex(UsageError, "--minutes does not work with --large"):
            self.soak("--minutes", "1")
        with self.assertRaisesRegex(UsageError, "--data-mib needs --large"):
            cli.dispatch(self.workspace, ["soak", "--data-mib", "100"])
        with self.assertRaisesRegex(UsageError, "the folder lacks .*tinykv-ctl"):
            self.soak("--programs", str(self.root))

    def test_a_handout_lacks_the_flag(self):
        self.file(HANDOUT)
        with self.assertRaisesRegex(UsageError, "unknown argument '--large'"):
            self.soak()

    def test_too_little_disk_space_is_reported_before_the_start(self):
        with mock.patch("shutil.disk_usage", return_value=mock.Mock(free=1 << 29)):
            with self.assertRaisesRegex(Failure, "needs 1.1 GiB of free disk space"):
                self.soak()
        self.assertEqual(self.kept(), [])

    def test_a_crash_fails_the_run_and_keeps_the_logs(self):
        report = self.root / "report.json"
        self.assertEqual(self.soak("--json", str(report), script="kill -KILL $$"), 1)
        self.assertRegex(self.output.getvalue(), "NO   no server has crashed: .*SIGKILL")
        self.assertFalse(json.loads(report.read_text())["passed"])
        self.assertEqual(self.kept(), ["scheduler-1.log"])

    def test_an_interrupted_run_leaves_nothing(self):
        pid = self.root / "pid"

        def interrupt(_server):
            if pid.exists() and pid.read_text():
                raise KeyboardInterrupt

        with mock.patch("tinykv.soak.servers.Server.report", interrupt):
            with self.assertRaises(KeyboardInterrupt):
                self.soak(script=f"echo $$ > {pid}; exec sleep 100")
        self.assertEqual(self.kept(), [])
        self.assertRaises(ProcessLookupError, os.kill, int(pid.read_text()), 0)

    def test_only_excused_errors_leave_the_verdict_positive(self):
        error = json.dumps({"records": 0, "error": "no answer", "code": "UNAVAILABLE"})
        ctl = self.program("ctl", f"#!/bin/sh\necho '{error}'; exit 2\n")
        self.enterContext(mock.patch("tests.large_soak.commands.RETRY_PAUSE_SECONDS", 0))
        for excused in ("UNAVAILABLE", "ABORTED"):
            commands = Commands(ctl, self.root / "commands.log", Tasks())
            with self.assertRaisesRegex(Failure, "load ended with status 2: no answer"):
                commands.insist(
                    lambda commands=commands: commands.objects("address", "load"),
                    lambda error, excused=excused: error.code == excused,
                )
            self.assertEqual(commands.verdict().passed, excused == "UNAVAILABLE")
            self.assertIn(f"of {ATTEMPTS_MAX} commands", commands.verdict().figures)
