"""Tests how ./tinykv status reads the report of a server."""

from __future__ import annotations

import contextlib
import io
import os
import unittest
from unittest import mock

from tinykv.cluster import state, status


class StatusTest(unittest.TestCase):
    def test_shows_the_error_that_has_stopped_a_store(self) -> None:
        pid = os.getpid()
        member = state.Member("store-1", pid, state.birth(pid), "a:1", "a:2", "data", "log")
        report = {"serving": False, "pid": pid, "error": "entry 7 cannot be applied"}
        with mock.patch.object(status.server, "ask_member", return_value=report):
            found, _ = status.condition(member)
        self.assertEqual(status.worst(["serving", found]), "failed")
        with contextlib.redirect_stdout(io.StringIO()) as text:
            status.print_member(member, found, report)
        self.assertIn("has stopped: entry 7 cannot be applied", text.getvalue())
