"""Tests the warnings about sources that the official grading ignores."""

from tinykv.grade import ignored
from tinykv.workspace import EDITABLE

from ..helpers import ScratchTest

GIVEN = {"raft/core.h": b"int Given();\n", "raft/CMakeLists.txt": b"library(raft)\n"}


class IgnoredTest(ScratchTest):
    def setUp(self):
        super().setUp()
        for name, content in GIVEN.items():
            self.file(name, content.decode())
        self.file(ignored.DIGESTS, ignored.digests_text(GIVEN))
        self.file(EDITABLE, "raft/log.cc\n")
        self.file("raft/log.cc", '#include "raft/core.h"\n#include "debug.h"\n')

    def test_own_work_and_other_line_ends_are_fine(self):
        self.file("raft/core.h", "int Given();\r\n")
        self.file("raft/own/README.md", "")
        self.file("raft/own/helper.h", "")
        self.file("notes.md", "")
        self.assertEqual(ignored.warnings(self.workspace), [])

    def test_each_warning_says_what_would_happen(self):
        self.file("raft/core.h", "int Given();\nint Mine();\n")
        for name in ("debug.h", "own/helper.cc", "unused.h"):  # This level has no folder own/.
            self.file(f"raft/{name}", "")
        debug, changed, source, unused = ignored.warnings(self.workspace)
        self.assertRegex(debug, "^raft/debug.h is added.*raft/log.cc includes it.*earn 0 points")
        self.assertRegex(changed, "^raft/core.h is changed.*takes the given version")
        self.assertRegex(source, "^raft/own/helper.cc is added.*it does not link")
        self.assertRegex(unused, "^raft/unused.h is added.*does no harm")
