"""Tests the selection of files for clang-tidy, and the findings in its output."""

from __future__ import annotations

import os
import unittest
from pathlib import Path
from unittest import mock

from tests.lint import clang_tidy

from tests.tools.helpers import ScratchTest

OUTPUT = """\
/p/lsm/a.cc:3:7: error: no [bugprone-x,-warnings-as-errors]
int a;
    ^
/p/lsm/a.h:1:2: note: because
/p/lsm/a.h:9:1: warning: nor this [performance-y]
"""


class ReadingTest(unittest.TestCase):
    def test_a_finding_keeps_the_lines_that_explain_it(self) -> None:
        first, second = clang_tidy.findings_in(OUTPUT, Path("/p"))
        self.assertTrue(first.startswith("lsm/a.cc:3:7: error"))
        self.assertTrue(first.endswith("note: because"))
        self.assertEqual(second, "lsm/a.h:9:1: warning: nor this [performance-y]")


class CacheTest(ScratchTest):
    def setUp(self) -> None:
        super().setUp()
        self.source = self.file("lsm/a.cc", '#include "lsm/a.h"\n#include <vector>\n')
        self.header = self.file("lsm/a.h", '#include "generated.h"\n#include "missing.h"\n')
        self.generated = self.file("gen/generated.h", '#include "lsm/a.h"\n')
        self.file(".clang-tidy", "Checks: '*'")
        self.program("dpkg-query", "#!/bin/sh\necho clang-tidy-22 22.1.6\n")
        patch = mock.patch.dict(os.environ, {"PATH": f"{self.root}/bin:{os.environ['PATH']}"})
        patch.start()
        self.addCleanup(patch.stop)

    def digest(self, flags: str = "") -> str:
        command = f"g++ {flags} -I{self.root} -isystem {self.root}/gen -c lsm/a.cc"
        return clang_tidy.digests_of(self.workspace, {self.source: command})[self.source]

    def test_the_digest_covers_all_inputs_of_clang_tidy(self) -> None:
        digests = {self.digest(), self.digest("-O2")}
        for file in (self.source, self.header, self.generated):
            file.write_text(file.read_text() + "int a;\n")
            digests.add(self.digest())
        self.file(".clang-tidy", "Checks: '-*'")
        digests.add(self.digest())
        self.program("dpkg-query", "#!/bin/sh\necho clang-tidy-22 22.1.7\n")
        digests.add(self.digest())
        self.assertEqual(len(digests), 7)
        self.assertEqual(self.digest(), self.digest())

    def test_the_digest_ignores_a_plain_comment_of_a_header(self) -> None:
        before, text = self.digest(), self.header.read_text()
        self.header.write_text(f"  // A contract.\n{text}")
        self.assertEqual(self.digest(), before)
        self.header.write_text(f"// NOLINTNEXTLINE\n{text}")
        self.assertNotEqual(self.digest(), before)

    def test_the_digest_ignores_other_files(self) -> None:
        before = self.digest()
        self.file("lsm/b.h", "int b;")
        self.assertEqual(self.digest(), before)

    def test_a_clean_file_is_remembered_with_its_digest(self) -> None:
        store = self.root / "clean.json"
        clean = clang_tidy.CleanFiles(store)
        clean.add(self.source, "digest")
        clean.save()
        again = clang_tidy.CleanFiles(store)
        self.assertTrue(again.holds(self.source, "digest"))
        self.assertFalse(again.holds(self.source, "another"))
