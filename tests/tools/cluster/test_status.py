"""Tests how ./tinykv status reads the report of a server."""

from __future__ import annotations

import os
import unittest
from unittest import mock

from tinykv.cluster import state, status

from ..helpers import printed


class StatusTest(unittest.TestCase):
    def shown(self, **answer: object) -> tuple[str, str]:
        """Returns the state of a cluster, and the line for its store that does not serve."""
        pid = os.getpid()
        member = state.Member("store-1", pid, state.birth(pid), "a:1", "a:2", "data", "log")
        report = {"serving": False, "pid": pid, **answer}
        with mock.patch.object(status.server, "ask_member", return_value=report):
            found, _ = status.condition(member)
        return status.worst(["serving", found]), printed(status.print_member, member, found, report)

    def test_shows_the_error_that_has_stopped_a_store(self) -> None:
        found, line = self.shown(error="entry 7 cannot be applied")
        self.assertEqual(found, "failed")
        self.assertIn("has stopped: entry 7 cannot be applied", line)

    def test_shows_that_a_store_refuses_connections(self) -> None:
        found, line = self.shown(error="", refuses_connections=True)
        self.assertEqual(found, "refusing")
        self.assertIn("too few file descriptors", line)
