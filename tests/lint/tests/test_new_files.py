"""Tests which files ./tinykv lint --new checks."""

from tests.lint import new_files
from tests.tools.helpers import ScratchTest, git
from tinykv.console import Failure
from tests.lint import clang_tidy
from tinykv.workspace import Workspace, here


class AddedTest(ScratchTest):
    def setUp(self) -> None:
        super().setUp()
        git(self.root, "init")
        self.file("old.cc", "int old;\n" * 20)
        self.file("kept.py", "kept = 1\n" * 20)
        for name in new_files.SETTINGS:
            self.file(name)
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

    def to_check(self, clean: str) -> list[str]:
        return new_files.not_known_as_clean(self.workspace, self.added(), clean)

    def test_only_new_files_that_differ_from_the_clean_commit_are_checked(self) -> None:
        for name in ("same.cc", "committed.cc", "edited.h"):
            self.file(name, f"// {name}\n")
        clean = self.commit()
        self.assertEqual(self.to_check(clean), [])
        self.file("committed.cc", "int a;\n")
        self.commit()
        for name in ("edited.h", "old.cc", "untracked.cc"):
            self.file(name, "int b;\n")
        self.assertEqual(self.to_check(clean), ["committed.cc", "edited.h", "untracked.cc"])

    def test_all_are_checked_with_other_settings_or_without_the_clean_commit(self) -> None:
        self.file("same.cc")
        clean = self.commit()
        self.assertEqual(self.to_check("0123abc"), ["same.cc"])
        for name in new_files.SETTINGS:
            self.assertTrue((here().root / name).is_file(), name)
            self.file(name, "other")
            self.assertEqual(self.to_check(clean), ["same.cc"])
            self.file(name)


class HeaderTest(ScratchTest):
    def test_a_header_is_read_through_one_source_that_includes_it(self) -> None:
        header, covered = self.file("a.h"), self.file("b.h")
        new = self.file("new.cc", '#include "b.h"\n')
        users = [self.file(f"user{n}.cc", '#include "a.h"\n#include "b.h"\n') for n in (1, 2)]
        commands = {source: f"g++ -I{self.root}" for source in (self.file("c.cc"), *users, new)}
        self.assertEqual(clang_tidy.sources_for([new, covered], commands), [new])
        self.assertEqual(clang_tidy.sources_for([header, new], commands), [new, users[0]])
