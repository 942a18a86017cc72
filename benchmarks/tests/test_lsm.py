"""Tests which storage engines ./tinykv bench lsm gets, with a fake jar and a fake lsm-bench."""

from __future__ import annotations

import hashlib
import platform
import zipfile
from unittest import mock

from benchmarks.lsm import command as lsm
from benchmarks.lsm import rocksdb
from tests.tools.helpers import ScratchTest
from tinykv.console import Failure


class LsmTest(ScratchTest):
    def setUp(self) -> None:
        super().setUp()
        self.jar = self.root / "rocksdb.jar"
        with zipfile.ZipFile(self.jar, "w") as archive:
            archive.writestr(rocksdb.LIBRARIES[platform.machine()], "a library")
        digest = hashlib.sha256(self.jar.read_bytes()).hexdigest()
        self.enterContext(mock.patch.multiple(rocksdb, URL=self.jar.as_uri(), SHA256=digest))

    def measure(self, *words: str) -> list[str]:
        """Returns the command line of lsm-bench."""
        with mock.patch.object(lsm, "run", return_value=0) as run:
            self.assertEqual(lsm.measure(self.workspace.state, self.root / "lsm-bench", words), 0)
        run.assert_called_once()
        return run.call_args.args[0]

    def test_without_peers_none_is_installed(self) -> None:
        self.assertEqual(self.measure("--rounds", "1")[1:4], ["--rounds", "1", "--folder"])
        self.assertEqual(list(self.workspace.state.iterdir()), [])

    def test_rocksdb_is_downloaded_once(self) -> None:
        for _ in range(2):
            command = self.measure("--against=rocksdb")
            name, library, build = command[command.index("--peer") + 1].split(",", 2)
            self.assertEqual(name, "rocksdb")
            self.assertIn(rocksdb.VERSION, build)
            with open(library, encoding="utf-8") as file:
                self.assertEqual(file.read(), "a library")
            self.jar.unlink(missing_ok=True)

    def test_a_changed_jar_is_refused(self) -> None:
        self.enterContext(mock.patch.object(rocksdb, "SHA256", "0" * 64))
        with self.assertRaisesRegex(Failure, "instead of 000"):
            self.measure("--against", "rocksdb")

    def test_a_missing_network_is_named(self) -> None:
        self.jar.unlink()
        with self.assertRaisesRegex(Failure, "--against rocksdb: cannot download file:"):
            self.measure("--against", "rocksdb")
