"""Tests ./tinykv up --sql with a fake SQL server."""

from __future__ import annotations

import argparse
import os
import sys
from pathlib import Path
from unittest import mock

from tinykv.cluster import sql, state
from tinykv.cluster.address import Address
from tinykv.console import Failure, UsageError
from tinykv.ports import free_ports

from ..helpers import ScratchTest, printed

# Greets one client after the other, as a MySQL server does.
FAKE_SQL_SERVER = """
import socket, sys
port = int(next(word for word in sys.argv if word.startswith("-P=")).partition("=")[2])
print(" ".join(sys.argv[1:]), flush=True)
server = socket.create_server(("127.0.0.1", port))
while True:
    client, _ = server.accept()
    client.sendall(b"J")
    client.close()
"""


def script(text: str) -> str:
    """Returns an executable Python program."""
    return f"#!{sys.executable}\n{text}"


class SqlTest(ScratchTest):
    def setUp(self) -> None:
        super().setUp()
        listen = Address("127.0.0.1", free_ports(1))
        self.enterContext(mock.patch.object(sql, "LISTEN", listen))
        self.addCleanup(printed, sql.stop, self.workspace)
        log = str(self.root / "scheduler.log")
        here = os.getpid()
        scheduler = state.Member(
            "scheduler-1", here, state.birth(here), "127.0.0.1:2379", "", "", log
        )
        state.save(self.workspace, state.Cluster(4, [scheduler]))

    def start(self, program: Path) -> str:
        return printed(sql.start, self.workspace, program)

    def test_starts_one_server_and_says_how_to_connect(self) -> None:
        program = self.program("tidb-server", script(FAKE_SQL_SERVER))
        text = self.start(program)
        self.assertIn(f"mysql -h 127.0.0.1 -P {sql.LISTEN.port} -u root", text)
        first = sql.load(self.workspace)
        assert first is not None
        self.assertIn("--path=127.0.0.1:2379", Path(first.log).read_text(encoding="utf-8"))
        self.start(program)
        self.assertEqual(sql.load(self.workspace), first)
        printed(sql.stop, self.workspace)
        self.assertIsNone(sql.load(self.workspace))
        self.assertFalse(sql.is_served(sql.LISTEN))

    def test_a_server_that_ends_is_an_error_with_its_last_words(self) -> None:
        program = self.program("tidb-server", script("print('no such store')"))
        with self.assertRaisesRegex(Failure, "TinySQL has ended") as caught:
            self.start(program)
        self.assertIn("no such store", caught.exception.details)

    def test_wrong_flags_are_refused_before_anything_starts(self) -> None:
        flags = argparse.Namespace(stage=None, standalone=False, schedulers=None, tls=False)
        with self.assertRaisesRegex(UsageError, "no program"):
            sql.check(self.root / "missing", flags)
        program = self.program("tidb-server", script(""))
        sql.check(program, flags)
        flags.tls = True
        with self.assertRaisesRegex(UsageError, "leave out --tls"):
            sql.check(program, flags)
        flags.stage = 3
        with self.assertRaisesRegex(UsageError, "leave out --stage"):
            sql.check(program, flags)
