"""Tests the list of the project's files, with and without git, and how files are written."""

from __future__ import annotations


from tinykv.console import Failure
from tinykv.files import listed, matching, present, write_atomically
from tinykv.workspace import Workspace

from .helpers import ScratchTest, git


class PresentTest(ScratchTest):
    def test_an_error_is_not_taken_for_a_missing_file(self) -> None:
        file = self.file("folder/a.txt")
        (self.root / "loop").symlink_to("loop")
        self.assertEqual([present(one) for one in (file, file / "x")], [True, False])
        self.assertEqual(matching(file.parent, "*.txt"), [file])
        self.assertEqual(matching(self.root / "none", "*"), [])
        self.assertRaises(OSError, present, self.root / "loop/a.txt")
        self.assertRaises(OSError, matching, self.root / "loop", "*")


class ListedTest(ScratchTest):
    def setUp(self) -> None:
        super().setUp()
        for name in ("lsm/a.cc", "lsm/b.h", "build/c.cc", "d.py", "e.log", ".tinykv/f.cc"):
            self.file(name)
        self.file(".gitignore", "build/\n.tinykv/\n*.log\n")

    def test_git_is_asked_what_it_tracks_or_would(self) -> None:
        git(self.root, "init", "-q")
        self.assertEqual(listed(self.workspace), [".gitignore", "d.py", "lsm/a.cc", "lsm/b.h"])
        self.assertEqual(listed(self.workspace, [".cc"]), ["lsm/a.cc"])

    def test_a_deleted_file_is_not_listed(self) -> None:
        git(self.root, "init", "-q")
        git(self.root, "add", "lsm")
        (self.root / "lsm/b.h").unlink()
        self.assertEqual(listed(self.workspace, [".h", ".cc"]), ["lsm/a.cc"])

    def test_without_git_the_tree_is_walked(self) -> None:
        self.assertEqual(listed(self.workspace, [".h", ".cc"]), ["lsm/a.cc", "lsm/b.h"])
        self.assertEqual(listed(self.workspace, [".log"]), ["e.log"])

    def test_a_tree_in_an_ignored_folder_of_a_repository_is_walked(self) -> None:
        git(self.root, "init", "-q")
        self.file("build/tree/common/x.cc")
        inner = Workspace(self.root / "build/tree")
        self.assertEqual(listed(inner), ["common/x.cc"])

    def test_a_broken_repository_is_an_error(self) -> None:
        self.file(".git", "gitdir: nowhere\n")
        with self.assertRaisesRegex(Failure, "git cannot list the files"):
            listed(self.workspace)


class WriteTest(ScratchTest):
    def test_a_file_is_replaced_and_a_device_is_not(self) -> None:
        file = self.file("a.json", "old")
        before = file.stat().st_ino
        write_atomically(file, "new")
        self.assertEqual(file.read_text(), "new")
        self.assertNotEqual(file.stat().st_ino, before)
        link = self.root / "stdout"
        link.symlink_to(file)
        write_atomically(link, "newer")
        self.assertTrue(link.is_symlink())
        self.assertEqual(file.read_text(), "newer")
