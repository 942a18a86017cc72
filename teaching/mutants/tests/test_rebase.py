"""Tests ./tinykv mutants --rebase in a small repository whose code moves."""

from __future__ import annotations


from teaching.mutants import rebase
from teaching.mutants.patches import Patches, apply
from tests.tools.helpers import ScratchTest, git, with_output
from tinykv.console import UsageError

LINES = [f"int line_{number};" for number in range(30)]
HEAD = "Bug: a line is wrong\nTests: line_test\n\n"


class RebaseTest(ScratchTest):
    def setUp(self) -> None:
        super().setUp()
        self.git("init", "--quiet")
        self.write("lsm/lines.cc", LINES)
        self.commit()
        self.plant("S01", 5)
        self.plant("S02", 20)

    def git(self, *words: str) -> str:
        return git(self.root, *words)

    def commit(self) -> None:
        self.git("add", "--all")
        self.git("commit", "--quiet", "--message", "a change")

    def write(self, name: str, lines: list[str]) -> None:
        self.file(name, "".join(f"{line}\n" for line in lines))

    def plant(self, id_: str, number: int) -> None:
        """Writes a patch that changes one line."""
        self.write("lsm/lines.cc", [*LINES[:number], f"int bug_{id_};", *LINES[number + 1 :]])
        diff = self.git("diff", "lsm")
        self.write("lsm/lines.cc", LINES)
        self.file(f"teaching/planted-bugs/{id_}.patch", HEAD + diff)

    def patch(self, id_: str) -> str:
        return (self.root / f"teaching/planted-bugs/{id_}.patch").read_text()

    def rebase(self, rev: str, *ids: str) -> tuple[int, str]:
        return with_output(rebase.run, self.workspace, Patches(self.workspace), rev, ids)

    def move(self) -> None:
        """Renames the file and adds lines before and next to the changed ones."""
        (self.root / "lsm/lines.cc").unlink()
        lines = ["// New.", *LINES[:3], "int added;", *LINES[3:]]
        self.write("lsm/log/lines.cc", lines)

    def assert_follows(self) -> None:
        code, text = self.rebase("HEAD~1" if not self.git("status", "-s", "lsm") else "HEAD")
        self.assertEqual(code, 0, text)
        self.assertIn("2 renewed, 0 unchanged, 0 to be renewed by hand", text)
        for id_ in ("S01", "S02"):
            patch = self.patch(id_)
            self.assertTrue(patch.startswith(f"{HEAD}diff --git a/lsm/log/lines.cc "), patch)
            self.assertIn(f"+int bug_{id_};", patch)
            self.assertIsNone(apply(self.root, patch, check=True))

    def test_patches_follow_a_file_that_was_renamed_and_changed(self) -> None:
        self.commit()
        self.move()
        self.commit()
        self.assert_follows()

    def test_changes_need_not_be_committed(self) -> None:
        self.commit()
        self.move()
        self.assert_follows()

    def test_a_patch_that_still_fits_keeps_its_text(self) -> None:
        before = self.patch("S01")
        self.write("lsm/lines.cc", ["// New.", *LINES])
        code, text = self.rebase("HEAD")
        self.assertEqual((code, self.patch("S01")), (0, before), text)

    def test_a_conflict_is_named_and_the_others_are_renewed(self) -> None:
        before = self.patch("S01")
        (self.root / "lsm/lines.cc").unlink()
        self.write("lsm/moved.cc", [*LINES[:5], "int other;", *LINES[6:]])
        code, text = self.rebase("HEAD")
        self.assertEqual((code, self.patch("S01")), (1, before))
        self.assertRegex(text, r"(?m)^teaching/planted-bugs/S01.patch: CONFLICT .* lsm/moved.cc$")
        self.assertIn("a/lsm/moved.cc", self.patch("S02"))

    def test_a_change_that_the_tree_contains_is_named(self) -> None:
        self.write("lsm/lines.cc", [*LINES[:5], "int bug_S01;", *LINES[6:]])
        code, text = self.rebase("HEAD", "S01")
        self.assertEqual(code, 1)
        self.assertIn("S01.patch: the tree already contains this change", text)

    def test_the_repository_gets_no_objects(self) -> None:
        before = self.git("count-objects")
        self.move()
        self.rebase("HEAD")
        self.assertEqual(self.git("count-objects"), before)

    def test_an_unknown_commit_or_mutant_is_refused(self) -> None:
        with self.assertRaisesRegex(UsageError, "--rebase 'nowhere' is not a commit"):
            self.rebase("nowhere")
        with self.assertRaisesRegex(UsageError, "no mutant 'S03'"):
            self.rebase("HEAD", "S03")

    def plant_in_file(self) -> str:
        """Writes a file of bugs, and returns its text."""
        bugs = [
            f"Bug S{n}: a line is wrong\nTests: line_test\nFile: lsm/lines.cc\n"
            f"-{LINES[n]}\n+int bug;\n {LINES[n + 1]}\n {LINES[n + 2]}\n"
            for n in (10, 15, 25)
        ]
        return self.file("teaching/planted-bugs/1.bugs", "\n".join(["# Lines.\n", *bugs])).read_text()

    def test_bugs_of_a_file_follow_their_code(self) -> None:
        self.plant_in_file()
        self.move()
        code, text = self.rebase("HEAD", "S10", "S15", "S25")
        self.assertEqual(code, 0, text)
        self.assertIn("teaching/planted-bugs/1.bugs: S15: renewed\n", text)
        patches = Patches(self.workspace)
        moved = (self.root / "lsm/log/lines.cc").read_text()
        for n in (10, 15, 25):
            texts = patches.load(f"S{n}").changed_texts(patches.read)
            self.assertEqual(texts, {"lsm/log/lines.cc": moved.replace(LINES[n], "int bug;")})

    def test_only_the_bugs_of_a_file_that_need_it_are_rewritten(self) -> None:
        before = self.plant_in_file()
        self.write("lsm/lines.cc", [*LINES[:12], *LINES[13:25], "int other;", *LINES[26:]])
        code, text = self.rebase("HEAD", "S10", "S15", "S25")
        self.assertEqual(code, 1)
        self.assertIn("teaching/planted-bugs/1.bugs: S25: CONFLICT", text)
        self.assertIn("1 renewed, 1 unchanged, 1 to be renewed by hand", text)
        old = f"-{LINES[10]}\n+int bug;\n {LINES[11]}\n {LINES[12]}\n"
        new = f" {LINES[9]}\n-{LINES[10]}\n+int bug;\n"
        after = (self.root / "teaching/planted-bugs/1.bugs").read_text()
        self.assertEqual(after, before.replace(old, new))
