"""Tests which mutants ./tinykv mutants --changed selects."""

from __future__ import annotations


from teaching.mutants import choice
from teaching.mutants.patches import Patches
from tests.tools.helpers import git, with_output

from .course import SOURCE, THRICE, TWICE, MutantsTest, patch


class ChoiceTest(MutantsTest):
    def setUp(self) -> None:
        super().setUp()
        self.file("lsm/other.cc", SOURCE)
        self.file("graders/stage1/twice_task.cc", 'Task Twice() { return {.id = "1-twice"}; }\n')
        other = patch("  return x + x;", "  return x;", "lsm/other.cc")
        for number in range(10, 30):
            self.mutant(f"S{number}", "Tasks: 1-thrice", other)
        self.mutant("S31", "Tasks: 1-thrice", THRICE)
        self.mutant("S32", "Tasks: 1-twice", other)
        self.mutant("S33", "Tests: sum_test", other)
        git(self.root, "init", "--quiet")
        self.commit()

    def commit(self) -> None:
        git(self.root, "add", "--all")
        git(self.root, "commit", "--quiet", "--message", "a change")

    def choose(self, rev: str = "HEAD", rotation: int | None = 5) -> tuple[list[str], str]:
        """Returns the selected ids and the output."""
        patches = Patches(self.workspace)
        mutants = patches.select([])
        chosen, text = with_output(choice.choose, self.workspace, patches, mutants, rev, rotation)
        return [mutant.id for mutant in chosen], text

    def assert_affected(self, id_: str, reason: str) -> None:
        found, text = self.choose()
        self.assertEqual(found, ["S15", "S25", id_])
        self.assertIn(
            f"1 of 23 mutants are affected by changes since HEAD\n  {id_}: {reason}\n", text
        )

    def test_a_changed_file_selects_the_patches_that_touch_it(self) -> None:
        self.file("lsm/sums.cc", f"// New.\n{SOURCE}")
        self.assert_affected("S31", "lsm/sums.cc has changed")

    def test_a_changed_task_or_test_selects_its_mutants(self) -> None:
        task = "graders/stage1/twice_task.cc"
        self.file(task, (self.root / task).read_text() + "// New.\n")
        self.assert_affected("S32", f"{task}, which defines 1-twice, has changed")
        self.commit()
        self.file("lsm/sum_test.cc", "// New.\n")
        self.assert_affected("S33", "lsm/sum_test.cc, which defines sum_test, has changed")

    def test_a_new_bug_is_selected_but_not_a_renewed_patch(self) -> None:
        self.mutant("S31", "Tasks: 1-thrice", THRICE.replace("@@ -", "@@ -1"))
        self.assertEqual(self.choose()[0], ["S15", "S25"])
        self.mutant("S31", "Tasks: 1-thrice", TWICE)
        self.assert_affected("S31", "is new")

    def test_a_bug_of_a_file_is_new_only_if_its_own_change_is(self) -> None:
        (self.root / "teaching/planted-bugs/S31.patch").unlink()
        bug = "Bug S31: sums are off\nTasks: 1-thrice\nFile: lsm/sums.cc\n"
        bug += "-  return Twice(x) + x;\n+  return Twice(x);\n"
        self.file("teaching/planted-bugs/1.bugs", bug)
        self.assertEqual(self.choose()[0], ["S15", "S25"])
        self.commit()
        self.file("teaching/planted-bugs/1.bugs", f"# Sums.\n{bug} }}\n")
        self.assertEqual(self.choose()[0], ["S15", "S25"])
        self.file("teaching/planted-bugs/1.bugs", bug.replace("Twice(x);", "x;"))
        self.assert_affected("S31", "is new")

    def test_a_file_that_was_only_renamed_selects_nothing(self) -> None:
        git(self.root, "mv", "lsm/sums.cc", "lsm/moved.cc")
        self.assertEqual(self.choose()[0], ["S15", "S25"])

    def test_the_samples_cover_all_mutants(self) -> None:
        found = [id_ for rotation in range(7, 17) for id_ in self.choose(rotation=rotation)[0]]
        self.assertEqual(sorted(found), list(Patches(self.workspace).files))

    def test_the_commit_selects_the_sample_by_default(self) -> None:
        first, text = self.choose(rotation=None)
        self.assertEqual(self.choose(rotation=None)[0], first)
        number = int(git(self.root, "rev-parse", "--short=8", "HEAD"), 16) % 10
        self.assertEqual(first, self.choose(rotation=number)[0])
        self.assertIn(
            f"sample {number} (of 0 to 9) of the other mutants: {' '.join(first)}\n", text
        )

    def test_an_unknown_commit_selects_only_the_sample(self) -> None:
        self.file("lsm/sums.cc", f"// New.\n{SOURCE}")
        found, text = self.choose(rev="0" * 40, rotation=3)
        self.assertEqual(found, ["S13", "S23"])
        self.assertIn("is not a commit of this repository, so only a sample", text)

    def test_the_command_runs_the_selection(self) -> None:
        code, text, found = self.run_all("--changed=HEAD", "--rotation=2")
        self.assertEqual([one["id"] for one in found], ["S12", "S22", "S33"])
        self.assertEqual(code, 1, text)  # No task covers lsm/other.cc.
