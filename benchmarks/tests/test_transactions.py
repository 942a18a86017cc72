"""Tests ./tinykv bench txn with fake servers and a fake tinykv-bench."""

from __future__ import annotations

import contextlib
import io
from pathlib import Path
from unittest import mock

from benchmarks import postgres, transactions
from benchmarks.cluster import Programs
from tests.tools.helpers import FAKE_SERVER, ScratchTest, python_program
from tinykv.cluster.state import birth
from tinykv.console import Failure

# It serves as soon as its folder contains the file that pg_isready looks for.
FAKE_POSTGRES = """#!/bin/sh
[ "$1 $2" = "-D $PWD/data" ] || exit 2
touch serves
exec sleep 60
"""


class TransactionsTest(ScratchTest):
    def setUp(self) -> None:
        super().setUp()
        text = python_program(FAKE_SERVER)
        for name in ("stage3-server", "tinyscheduler-server"):
            self.program(name, text)
        self.programs = Programs(
            bench=self.root / "tinykv-bench", server=self.program("stage4-server", text)
        )
        self.program("initdb", '#!/bin/sh\nmkdir "$2"\n')
        self.program("postgres", FAKE_POSTGRES)
        self.program("pg_isready", '#!/bin/sh\n[ -e "$3/serves" ]\n')
        for name, value in (("find", lambda: self.root / "bin"), ("other_user", dict)):
            patch = mock.patch.object(postgres, name, value)
            patch.start()
            self.addCleanup(patch.stop)
        self.state = self.root / ".tinykv"

    def measure(self, *words: str) -> list[list[str]]:
        """Returns the subjects that tinykv-bench gets. Their servers must run."""
        subjects: list[list[str]] = []

        def call(command: list) -> int:
            for name, value in zip(command, command[1:]):
                if name == "--subject":
                    subjects.append(value.split(","))
            self.assertTrue(all(birth(int(pid)) for subject in subjects for pid in subject[2:]))
            self.assertEqual("--pgbench" in command, "postgres" in words)
            return 0

        with contextlib.redirect_stdout(io.StringIO()):
            self.assertEqual(transactions.measure(self.state, self.programs, words, call), 0)
        return subjects

    def assert_nothing_left(self, subjects: list[list[str]]) -> None:
        self.assertEqual(list(self.state.iterdir()), [])
        self.assertFalse(any(birth(int(pid)) for subject in subjects for pid in subject[2:]))

    def test_all_servers_are_named_and_nothing_is_left(self) -> None:
        subjects = self.measure()
        self.assertEqual(
            [(subject[0], len(subject) - 2) for subject in subjects],
            [("raw", 3), ("tinykv", 3), ("one-store", 1)],
        )
        self.assert_nothing_left(subjects)

    def test_postgres_is_started_in_its_own_folder(self) -> None:
        subjects = self.measure("--against", "postgres")
        name, folder, _ = subjects[-1]
        self.assertEqual((name, Path(folder).name), ("postgres", "postgres"))
        self.assert_nothing_left(subjects)

    def test_a_postgres_that_does_not_start_is_named_with_its_output(self) -> None:
        self.program("initdb", "#!/bin/sh\necho no such user >&2\nexit 1\n")
        with self.assertRaisesRegex(Failure, "initdb has failed") as caught:
            self.measure("--against", "postgres")
        self.assertIn("no such user", caught.exception.details)
        self.program("initdb", '#!/bin/sh\nmkdir "$2"\n')
        self.program("postgres", "#!/bin/sh\necho no memory\nexit 1\n")
        with self.assertRaisesRegex(Failure, "PostgreSQL has not started") as caught:
            self.measure("--against", "postgres")
        self.assertIn("no memory", caught.exception.details)
        self.assert_nothing_left([])


class InstalledTest(ScratchTest):
    def test_the_newest_version_is_the_last(self) -> None:
        for version in ("9.6", "15", "14"):
            self.file(f"{version}/bin/postgres")
        self.file("16/bin/psql")
        names = [path.parent.name for path in postgres.installed(self.root)]
        self.assertEqual(names, ["9.6", "14", "15"])
