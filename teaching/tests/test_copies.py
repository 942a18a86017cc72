"""Tests copies of the checkout, which start with the objects of its release build."""

from __future__ import annotations

import errno
import subprocess
import unittest
from unittest import mock

from teaching import copies
from tests.tools.helpers import ScratchTest
from tinykv.console import Failure


class CopiesTest(ScratchTest):
    def setUp(self) -> None:
        super().setUp()
        self.file("lsm/a.cc", "reference")
        self.file("build/release/lsm/a.o", "object")
        self.file("build/release/lsm/b.o")
        self.file("build/release/bin/lsm_test")
        self.file("build/debug/lsm/a.o")
        self.copy = self.root / "build/copies/1"

    def create(self) -> bool:
        with mock.patch.object(copies, "can_mount", return_value=True):
            return copies.create(self.workspace, self.copy)

    def test_files_and_objects_keep_their_times_and_programs_are_not_copied(self) -> None:
        self.assertTrue(self.create())
        self.assertFalse(self.create())
        for name in ("lsm/a.cc", "build/release/lsm/a.o"):
            before, after = (self.root / name).stat(), (self.copy / name).stat()
            self.assertEqual(before.st_mtime_ns, after.st_mtime_ns)
        self.assertFalse((self.copy / "build/debug").exists())
        self.assertFalse((self.copy / "build/release/bin").exists())

    def test_a_full_disk_is_reported_once_and_leaves_no_files(self) -> None:
        full = OSError(errno.ENOSPC, "No space left on device")
        with mock.patch("shutil.copyfile", side_effect=full), self.assertRaises(Failure) as raised:
            self.create()
        self.assertEqual(str(raised.exception).count("No space left on device"), 1)
        self.assertEqual(list(self.copy.parent.iterdir()), [])

    def test_without_namespaces_a_copy_starts_empty(self) -> None:
        with mock.patch.object(copies, "can_mount", return_value=False):
            self.assertFalse(copies.create(self.workspace, self.copy))
            self.assertEqual(copies.command(self.workspace, self.copy, ["make"]), ["make"])
        self.assertFalse(self.copy.exists())

    @unittest.skipUnless(copies.can_mount(), "needs root")
    def test_a_program_sees_the_copy_in_place_of_the_checkout(self) -> None:
        self.assertTrue(self.create())
        script = f"pwd; echo mutant > {self.root}/lsm/a.cc"
        command = copies.command(self.workspace, self.copy, ["sh", "-c", script])
        printed = subprocess.run(command, cwd=self.copy, capture_output=True, text=True, check=True)
        self.assertEqual(printed.stdout, f"{self.root}\n")
        self.assertEqual((self.copy / "lsm/a.cc").read_text(), "mutant\n")
        self.assertEqual((self.root / "lsm/a.cc").read_text(), "reference")
