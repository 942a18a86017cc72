"""Tests the check that planted bugs compile, and runs it on the bugs of this checkout."""

import json
import os
import unittest
from unittest import mock

from teaching.mutants import compiling
from tinykv.build import BIN
from tinykv.workspace import here

from .course import SOURCE, MutantsTest, patch

HEADER = "#pragma once\nint Twice(int x);\n"
SUMS = f'#include "lsm/sums.h"\n\n{SOURCE}'
BODY = "  return x + x;"


class CompilingTest(MutantsTest):
    def setUp(self) -> None:
        super().setUp()
        self.file("lsm/sums.h", HEADER)
        self.file("lsm/sums.cc", SUMS)
        batch = self.file("build/release/lsm/lsm_all.cc", '#include "lsm/sums.cc"\n')
        command = f"c++ -I{self.root} -Wall -Werror -o lsm_all.cc.o -c {batch}"
        entries = [{"file": str(batch), "command": command}]
        self.file("build/release/compile_commands.json", json.dumps(entries))
        self.enterContext(mock.patch.dict(os.environ, CCACHE_DIR=str(self.root / "build/cache")))
        self.bugs = ""
        self.plant("S01", f"-{BODY}\n+  return x * x;")

    def plant(self, id_: str, lines: str, name: str = "lsm/sums.cc") -> None:
        self.bugs += f"Bug {id_}: sums are off\nTasks: 1-twice\nFile: {name}\n{lines}\n\n"
        self.file("teaching/planted-bugs/1.bugs", self.bugs)

    def assert_finds(self, *patterns: str) -> None:
        found = sorted(compiling.findings(self.workspace))
        self.assertEqual(len(found), len(patterns), found)
        for finding, pattern in zip(found, patterns, strict=True):
            self.assertRegex(finding, pattern)

    def test_bugs_in_bodies_share_a_run_even_if_they_add_an_include(self) -> None:
        self.plant("S02", "-  return Twice(x) + x;\n+  return x;")
        include = ' #include "lsm/sums.h"\n+#include <climits>\nFile: lsm/sums.cc'
        self.plant("S03", f"{include}\n-{BODY}\n+  return INT_MAX;")
        with mock.patch.object(compiling, "capture", wraps=compiling.capture) as compiler:
            self.assert_finds()
        self.assertEqual(compiler.call_count, 1)

    def test_each_bug_that_does_not_compile_is_named_with_its_own_error(self) -> None:
        self.plant("S02", f"-{BODY}\n+  return y;")
        self.plant("S03", f"-{BODY}\n+  int unused;\n+  return x;")
        self.plant("S04", f"-{BODY}\n+  return x;")
        self.assert_finds(
            r"^teaching/planted-bugs/1.bugs:13: S03 does not compile: lsm/sums.cc:4:\d+: .*unused",
            r"^teaching/planted-bugs/1.bugs:7: S02 does not compile: lsm/sums.cc:4:\d+: error: .*y",
        )

    def test_a_bug_outside_of_bodies_is_compiled(self) -> None:
        self.plant("S02", "-int Twice(int x) {\n+int Twice(int y) {")
        self.plant("S03", "-int Twice(int x) {\n+int Twice(const int x) {")
        self.assert_finds("S02 does not compile")

    def test_a_bug_in_a_header_is_compiled_with_its_users(self) -> None:
        self.assert_finds()  # ccache must not answer from this run, in which the header is right.
        self.plant("S02", "-int Twice(int x);\n+void Twice(int x);", "lsm/sums.h")
        self.assert_finds("S02 does not compile: lsm/sums.cc:3:")

    def test_a_loose_patch_is_compiled_and_may_add_a_file(self) -> None:
        self.mutant("S02", "Tasks: 1-twice", patch(BODY, "  return y;", source=SUMS))
        new = "diff --git a/lsm/new.cc b/lsm/new.cc\nnew file mode 100644\n--- /dev/null\n"
        new += "+++ b/lsm/new.cc\n@@ -0,0 +1 @@\n+int x = y;\n"
        self.mutant("S03", "Tasks: 1-twice", new)
        self.assert_finds(
            "^teaching/planted-bugs/S02.patch: S02 does not compile: lsm/sums.cc:4:",
            "^teaching/planted-bugs/S03.patch: S03 does not compile: lsm/new.cc:1:",
        )

    def test_a_bug_that_does_not_apply_is_named(self) -> None:
        self.plant("S02", "-  return x - x;")
        self.assert_finds("1.bugs:7: S02 cannot be compiled: .*1.bugs:10: lsm/sums.cc has no line")

    def test_an_error_outside_of_the_bugs_is_reported_once(self) -> None:
        self.plant("S02", f"-{BODY}\n+  return x;")
        self.file("lsm/sums.cc", f"{SUMS}int z = y;\n")
        self.assert_finds("S01 S02 do not compile together: lsm/sums.cc:10:")


class CommittedBugsTest(unittest.TestCase):
    def test_they_compile(self) -> None:
        if not all(here().program(compiling.PRESET, name).exists() for name in BIN.values()):
            self.skipTest("the servers are not built, so generated headers may be missing")
        findings = compiling.findings(here())
        self.assertFalse(findings, "\n" + "\n".join(findings))
