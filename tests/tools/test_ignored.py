"""Tests the warnings about sources that the official grading ignores."""

from tinykv import ignored
from tinykv.workspace import EDITABLE

from .helpers import ScratchTest, git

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

    def test_only_the_branch_of_a_final_project_gets_one_line_for_all_files(self):
        git(self.workspace.root, "init", "--initial-branch", "final")
        self.assertEqual(ignored.warnings(self.workspace), [])
        self.file("raft/core.h", "int Mine();\n")
        self.file("raft/debug.h", "")
        (warning,) = ignored.warnings(self.workspace)
        self.assertRegex(warning, "^the branch final .*2 in all")
        git(self.workspace.root, "switch", "--create", "main")
        self.assertEqual(len(ignored.warnings(self.workspace)), 2)

    def test_an_included_file_counts_with_any_suffix_and_through_other_files(self):
        self.file("raft/own/README.md", "")
        self.file("raft/debug.h", "#include <raft/deep.h>\n#include <vector>\n")
        self.file("raft/deep.h", '#include "debug.h"\n#include "own/table.inc"\n')
        self.file("raft/own/table.inc", "")
        found = ignored.warnings(self.workspace)
        for name, warning in zip(("debug.h", "deep.h", "own/table.inc"), found, strict=True):
            self.assertRegex(warning, f"^raft/{name} is added.*raft/log.cc includes it.*0 points")

    def test_a_header_of_a_changed_file_is_not_called_harmless(self):
        self.file("raft/core.h", '#include "mine.h"\n')
        self.file("raft/mine.h", "")
        self.assertRegex(ignored.warnings(self.workspace)[1], "nor raft/core.h, which includes it")
