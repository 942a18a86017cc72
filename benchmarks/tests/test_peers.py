"""Tests how ./tinykv bench apps finds and starts the other databases, with fake programs."""

import contextlib
import unittest
from pathlib import Path
from unittest import mock

from benchmarks.apps import etcd, peers, postgres
from tests.tools.helpers import ScratchTest
from tinykv.cluster.address import Address
from tinykv.console import Failure


class EtcdTest(unittest.TestCase):
    def test_a_server_gets_all_members_and_syncs(self) -> None:
        places = [Address("127.0.0.1", port) for port in range(1, 7)]
        words = etcd.flags(2, places[:3], places[3:], Path("/data"))
        pairs = dict(zip(words[::2], words[1::2], strict=True))
        self.assertEqual(pairs["--listen-client-urls"], "http://127.0.0.1:2")
        self.assertEqual(pairs["--listen-peer-urls"], "http://127.0.0.1:5")
        self.assertEqual(
            pairs["--initial-cluster"],
            "etcd-1=http://127.0.0.1:4,etcd-2=http://127.0.0.1:5,etcd-3=http://127.0.0.1:6",
        )
        self.assertNotIn("--unsafe-no-fsync", words)

    def test_all_servers_must_name_the_same_leader(self) -> None:
        def report(member: str, leads: str | None) -> dict[str, object]:
            return {"header": {"member_id": member}, **({"leader": leads} if leads else {})}

        self.assertEqual(etcd.agreed([report("a", "b"), report("b", "b")]), 2)
        self.assertEqual(etcd.agreed([report("a", "a"), report("b", "b")]), 0)
        self.assertEqual(etcd.agreed([report("a", None), report("b", None)]), 0)
        self.assertEqual(etcd.agreed([report("a", "b"), None]), 0)
        self.assertEqual(etcd.agreed([None, None]), 0)


class StartTest(ScratchTest):
    def details_of_start(self, name: str, script: str, message: str) -> str:
        """Starts a peer whose server runs a script. Returns the details of the failure."""
        program = self.program(name, f"#!/bin/sh\n{script}\n")
        with self.assertRaisesRegex(Failure, message) as caught, contextlib.ExitStack() as stack:
            with mock.patch.object(postgres, "other_user", dict):
                peers.start(name, program, self.root, stack, 1)
        return caught.exception.details

    def test_an_etcd_that_does_not_start_is_named_with_its_log(self) -> None:
        message = "etcd-[123] ended with status 3 at its start"
        self.assertIn("no memory", self.details_of_start("etcd", "echo no memory; exit 3", message))

    def test_a_postgres_that_does_not_start_is_named_with_its_log(self) -> None:
        self.program("initdb", '#!/bin/sh\nmkdir "$2"\n')
        self.program("pg_isready", "#!/bin/sh\nexit 1\n")
        details = self.details_of_start("postgres", "echo no memory; exit 1", "has not started")
        self.assertIn("no memory", details)

    def test_a_failure_of_initdb_has_its_output(self) -> None:
        self.program("initdb", "#!/bin/sh\necho no such user >&2\nexit 1\n")
        self.assertIn("no such user", self.details_of_start("postgres", "", "initdb has failed"))

    def test_the_newest_postgres_is_the_last(self) -> None:
        for version in ("9.6", "15", "14"):
            self.file(f"{version}/bin/postgres")
        self.file("16/bin/psql")
        names = [path.parent.name for path in postgres.installed(self.root)]
        self.assertEqual(names, ["9.6", "14", "15"])
