"""Tests which files ./tinykv lint --new checks."""

from tinykv.console import Failure
from tinykv.workspace import Workspace

from tests.lint import new_files
from tests.tools.helpers import ScratchTest, git


class AddedTest(ScratchTest):
    def setUp(self) -> None:
        super().setUp()
        git(self.root, "init")
        self.file("old.cc", "int old;\n" * 20)
        self.file("kept.py", "kept = 1\n" * 20)
        self.file(new_files.SETTINGS, "Checks: a")
        self.release = self.commit()

    def commit(self) -> str:
        git(self.root, "add", "--all")
        git(self.root, "commit", "--message", "a step")
        return git(self.root, "rev-parse", "HEAD").strip()

    def added(self) -> list[str]:
        return new_files.added_since(self.workspace, self.release)

    def test_new_files_count_with_and_without_a_commit(self) -> None:
        self.file("new.cc", "int a;\n")
        self.file("old.cc", "int changed;\n")
        self.commit()
        self.file("with space.py", "b = 1\n")
        self.assertEqual(self.added(), ["new.cc", "with space.py"])

    def test_an_old_file_stays_exempt_after_moves_and_changes(self) -> None:
        self.file("new.cc", "int a;\n")
        self.commit()
        git(self.root, "mv", "old.cc", "moved.cc")
        git(self.root, "mv", "new.cc", "newer.cc")
        self.commit()
        self.file("moved.cc", "int nothing_is_left;\n")
        self.file("old.cc", "int another_file;\n")
        self.commit()
        git(self.root, "mv", "kept.py", "staged.py")
        self.assertEqual(self.added(), ["newer.cc", "old.cc"])

    def test_a_shallow_clone_is_refused(self) -> None:
        self.file("new.cc")
        self.commit()
        git(self.root, "clone", "--depth=1", self.root.as_uri(), "shallow")
        with self.assertRaisesRegex(Failure, "git fetch --unshallow"):
            new_files.added_since(Workspace(self.root / "shallow"), self.release)

    def test_clean_code_is_known_in_any_place_and_with_other_includes_and_comments(self) -> None:
        self.file("a.cc", '#include "a.h"\nauto a = "//x";  // NOLINT\nint b;  // Old.\n')
        clean = new_files.digests_at(self.workspace, self.commit())
        moved = '// New.\n#include "b/a.h"\n\nauto a =\n    "//x";  // NOLINT\nint b;\n'
        self.assertIn(new_files.digest_of(moved, "# A comment.\nChecks: a"), clean)
        self.assertNotIn(new_files.digest_of(moved, "Checks: b"), clean)
        for old, new in (("int b", "int c"), ("//x", "//y"), ("NOLINT", "")):
            self.assertNotIn(new_files.digest_of(moved.replace(old, new), "Checks: a"), clean)

    def test_nothing_is_clean_without_the_commit(self) -> None:
        self.assertEqual(new_files.digests_at(self.workspace, "0123abc"), set())
