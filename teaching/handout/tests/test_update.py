"""Tests that updates keep the settings of an instructor and the work of a student."""

import os
import re
import shutil
import subprocess
import textwrap
from unittest import mock

from teaching.grade_class.tests.stand_in import run_command
from teaching.handout import repository, tree
from tests.tools.helpers import ScratchTest, git
from tinykv import course
from tinykv.console import Failure
from tinykv.workspace import Workspace, here

from .test_tree import PART, REFERENCE, SOLVED

FIRST, SECOND = "stage1-standalone/twice.cc", "stage2-raftkv/twice.cc"
HOLE = '  // HOLE 1-twice: add it to itself\n  YourCodeHere("1-twice");\n'


class HandoutTest(ScratchTest):
    def setUp(self):
        super().setUp()
        self.reference, self.handout = self.root / "reference", self.root / "handout"
        files = {
            **REFERENCE,
            SECOND: SOLVED.replace("1-t", "2A-t").replace("the_sum", "the_total"),
            "graders/stage1/points.toml": PART.format("1") + PART.format("2a"),
            "stage1-standalone/CMakeLists.txt": "tinykv_library(one SOURCES twice.cc)\n",
            "graders/stage1/CMakeLists.txt": "tinykv_program(grade-1 DEPENDS one)\n",
            "stage2-raftkv/CMakeLists.txt": "tinykv_library(two SOURCES twice.cc)\n",
        }
        for name in (
            ".gitattributes",
            "teaching/handout/files/autograding.yml",
            "teaching/handout/files/classroom.yml",
            "teaching/handout/files/gitlab-ci.yml",
        ):
            files[name] = (here().root / name).read_text()
        for name, text in files.items():
            self.file(f"reference/{name}", text)
        self.run_in(
            self.reference, "start", self.handout, "--through=1", "--level=open", "--repository=a/b"
        )

    def run_in(self, root, *words):
        status, text = run_command(Workspace(root), *words)
        self.assertEqual(status, 0)
        return text

    def change(self, file, old, new):
        text = file.read_text()
        self.assertIn(old, text)
        file.write_text(text.replace(old, new))

    def release(self, *flags):
        """Corrects the end of the student's file, and updates the hand-out."""
        with (self.reference / FIRST).open("a") as file:
            file.write("// A correction.\n")
        return self.run_in(self.reference, "handout", "--update", self.handout, *flags)

    def settings_on_github(self):
        """Runs the step of the workflow that reads the settings. Returns what it has found."""
        text = (self.handout / tree.WORKFLOW).read_text()
        self.assertRegex(text, 'RELEASE_REPOSITORY: a/b\n.*\n  RELEASE_COMMIT: ""')
        step = textwrap.dedent(re.search(r"(?s)run: \|\n(.*?)\n      - name", text)[1])
        self.file(f"runner/course/{tree.PIN}", (self.handout / tree.PIN).read_text())
        found = self.file("runner/env", "")
        variables = {"PATH": os.environ["PATH"], "GITHUB_ENV": str(found)}
        subprocess.run(["bash", "-ec", step], cwd=found.parent, env=variables, check=True)
        return found.read_text()

    def student(self, how):
        """Returns a tree in which a hole is solved, and saved with CRLF."""
        root = self.root / how
        shutil.copytree(self.handout, root)
        if how != "clone":
            shutil.rmtree(root / ".git")
        self.change(root / FIRST, HOLE, "  return 2 * x;\n")
        (root / FIRST).write_bytes((root / FIRST).read_bytes().replace(b"\n", b"\r\n"))
        if how == "init":
            for words in (["init", "-q"], ["add", "-A"], ["commit", "-qm", "Hand-out"]):
                git(root, *words)
        return root


class UpdateTest(HandoutTest):
    def test_the_next_stage_keeps_all_settings_and_is_pinned(self):
        self.change(self.handout / tree.PIN, 'PARTS: "newest"', 'PARTS: "1"')
        self.change(self.handout / "README.md", "For you", "For my class")
        self.assertFalse((self.handout / SECOND).exists())
        self.release("--through=2")
        self.release()
        self.assertTrue((self.handout / SECOND).exists())
        self.assertIn('level = "open"', (self.handout / "course.toml").read_text())
        self.assertIn("For my class", (self.handout / "README.md").read_text())
        graders = git(self.handout, "rev-parse", "HEAD^").strip()
        text = (self.handout / ".gitlab-ci.yml").read_text()
        self.assertIn(f'RELEASE_REPOSITORY: a/b\n  RELEASE_COMMIT: "{graders}"', text)
        self.assertIn('PARTS: "newest"', text)
        self.assertEqual(self.settings_on_github(), f"RELEASE_COMMIT={graders}\nPARTS=1\n")

    def test_names_last_and_stay_out_of_the_file_that_old_tools_read(self):
        before = (self.handout / course.FILE).read_text()
        name = '分布式 "𠮷" \\ 1'
        self.release("--course", self.file("named.toml", f"name = '{name}'\n{before}"))
        self.assertEqual((self.handout / course.FILE).read_text(), before)
        self.release("--through=2")
        self.assertEqual(course.of(Workspace(self.handout)).names(), {"name": name})
        self.release("--course", self.handout / course.FILE)
        self.assertEqual(course.of(Workspace(self.handout)).names(), {})

    def test_an_update_without_news_changes_nothing(self):
        self.run_in(self.reference, "handout", "--update", self.handout)
        head = git(self.handout, "rev-parse", "HEAD")
        said = self.run_in(self.reference, "handout", "--update", self.handout)
        self.assertEqual(
            (said, git(self.handout, "rev-parse", "HEAD")), ("the tree is up to date\n", head)
        )

    def test_a_student_keeps_the_work_however_the_tree_began(self):
        students = [self.student(how) for how in ("clone", "init", "folder")]
        for number, flags in enumerate((["--through=2"], []), start=1):
            self.release(*flags)
            for root in students:
                with self.subTest(root.name):
                    said = self.run_in(root, "update", *([self.handout] if flags else []))
                    text = (root / FIRST).read_text()
                    self.assertIn("  return 2 * x;\n", text)
                    self.assertEqual((text.count("A correction"), said.count("\n")), (number, 1))
                    self.assertTrue((root / SECOND).exists())
                    self.assertEqual(git(root, "status", "--porcelain"), "")

    def test_in_a_conflict_each_file_follows_its_owner(self):
        root = self.student("init")
        self.change(root / "docs/book/index.md", "The book", "My notes")
        self.change(self.reference / "docs/book/index.md", "The book", "A better book")
        self.change(self.reference / FIRST, "add it to itself", "double it")
        self.release()
        said = self.run_in(root, "update", self.handout)
        self.assertIn(f"{FIRST}: your lines stay", said)
        self.assertRegex((root / FIRST).read_text(), r"(?s)\{\n  return 2 \* x;\n\}.*A correction")
        self.assertIn("A better book", (root / "docs/book/index.md").read_text())
        shown = said.split("for your version: git ")[1].split()[:2]
        self.assertEqual(git(root, *shown), "# My notes\n")

    def test_a_solved_part_replaces_the_attempt_which_stays_in_the_history(self):
        root = self.student("clone")
        self.release("--solved=1", "--through=2")
        said = self.run_in(root, "update", self.handout)
        self.assertEqual((root / FIRST).read_text(), (self.handout / FIRST).read_text())
        self.assertIn("return 2 * x;", git(root, *said.split("version: git ")[1].split()[:2]))

    def test_a_first_commit_with_work_is_not_taken_for_the_hand_out(self):
        root = self.root / "alone"
        self.run_in(self.reference, "handout", root, "--through=1")
        self.change(root / FIRST, HOLE, "  return 2 * x;\n")
        self.file("alone/notes.txt", "mine")
        self.run_in(self.reference, "handout", "--update", root, "--through=2")
        self.assertIn("return 2 * x;", (root / FIRST).read_text())
        self.assertEqual((root / "notes.txt").read_text(), "mine")
        self.assertTrue((root / SECOND).exists())

    def test_files_that_went_away_leave_a_tree_that_was_committed_by_hand(self):
        script, root = "tools/tinykv/old.py", self.root / "alone"
        for name in (script, "CONTRIBUTING.md"):
            self.file(f"reference/{name}", "ours")
        for words in (["init", "-q"], ["add", "-A"], ["commit", "-qm", "A release"]):
            git(self.reference, *words)
        self.run_in(self.reference, "handout", root)
        self.file("alone/CONTRIBUTING.md", "mine")
        self.file("alone/tools/mine.py", "mine")
        (self.reference / script).unlink()
        self.run_in(self.reference, "handout", "--update", root)
        self.assertFalse((root / script).exists())
        for name in ("CONTRIBUTING.md", "tools/mine.py"):
            self.assertEqual((root / name).read_text(), "mine")

    def test_released_exercises_are_never_taken_back(self):
        self.release("--through=2", "--solved=1")
        for flags, message in (
            (
                ["--course", self.file("course.toml", 'solved = ["1"]\nthrough = "1"')],
                "--through 2",
            ),
            (["--level=guided"], "its level cannot change"),
        ):
            with self.subTest(message), self.assertRaisesRegex(Failure, message):
                self.release(*flags)
        self.assertTrue((self.handout / SECOND).exists())

    def test_solved_parts_add_up(self):
        self.release("--through=2", "--solved=1")
        file = self.file("course.toml", 'level = "open"\nthrough = "2"')
        for flags, solved in (
            (["--solved="], ("1",)),
            (["--course", file], ("1",)),
            (["--solved=2a", "--solved=1"], ("1", "2a")),
        ):
            self.release(*flags)
            self.assertEqual(course.of(Workspace(self.handout)).solved, solved)

    def test_a_replaced_workflow_and_a_file_in_utf_16_survive(self):
        root = self.student("clone")
        (root / tree.WORKFLOW).write_text("on: push\n")
        (root / FIRST).write_text((root / FIRST).read_text(), encoding="utf-16")
        self.release()
        self.run_in(root, "update", self.handout)
        self.assertEqual((root / tree.WORKFLOW).read_text(), "on: push\n")
        self.assertRegex((root / FIRST).read_text(), r"(?s)return 2 \* x;.*A correction")

    def test_no_repository_is_created_inside_of_the_students(self):
        root = self.student("folder")
        git(self.root, "init", "-q")
        git(self.root, "add", "folder")
        with self.assertRaisesRegex(Failure, "must be the top folder"):
            self.run_in(root, "update", self.handout)
        self.assertFalse((root / ".git").exists())

    def test_start_prints_a_quoted_command_that_grades_one_part(self):
        said = self.run_in(self.reference, "start", self.root / "my tree")
        self.assertIn(f"cd '{self.root}/my tree' && ./tinykv grade 1\n", said)

    def test_another_course_is_refused(self):
        root = self.student("init")
        self.run_in(self.reference, "start", self.root / "other")
        with self.assertRaisesRegex(Failure, "never had the hand-out"):
            self.run_in(root, "update", self.root / "other")
        self.assertIn("return 2 * x;", (root / FIRST).read_text())


class GradedPartsTest(HandoutTest):
    def assert_parts(self, parts, *students):
        self.assertEqual(self.settings_on_github().splitlines()[1], f"PARTS={parts}")
        for root in (self.handout, *students):
            self.assertIn(f'  PARTS: "{parts}"\n', (root / ".gitlab-ci.yml").read_text())

    def test_a_new_class_grades_the_newest_part(self):
        self.assert_parts("newest")
        self.release("--through=2a")
        self.assert_parts("newest")

    def test_so_does_a_class_that_gets_its_first_workflows_later(self):
        shutil.rmtree(self.handout)
        self.run_in(self.reference, "start", self.handout, "--through=1")
        self.release("--repository=a/b")
        self.assert_parts("newest")

    def test_the_choice_of_all_parts_survives_updates(self):
        for name in (tree.PIN, ".gitlab-ci.yml"):
            self.change(self.handout / name, 'PARTS: "newest"', 'PARTS: ""')
        self.release("--through=2a")
        self.release("--repository=a/b")
        self.assert_parts("")

    def test_an_existing_class_goes_on_grading_all_parts(self):
        shutil.rmtree(self.handout)
        with mock.patch.object(repository, "FIRST_SETTINGS", {}):  # As an earlier version did.
            self.run_in(self.reference, "start", self.handout, "--through=1", "--repository=a/b")
        student = self.student("clone")
        self.release("--through=2a", "--repository=a/b")
        self.run_in(student, "update", self.handout)
        self.assert_parts("", student)


class ProtectedFolderTest(HandoutTest):
    """A course may forbid pushes with a commit that changes .github/."""

    def assert_pushable(self, root, since):
        self.assertNotEqual(git(root, "rev-parse", "HEAD").strip(), since)
        flags = ["--full-history", "--format=%s"]
        self.assertEqual(git(root, "log", *flags, "--no-merges", f"{since}..", "--", ".github"), "")
        self.assertEqual(git(root, "diff", since, "--", ".github"), "")

    def head(self, root):
        return git(root, "rev-parse", "HEAD").strip()

    def test_no_update_of_the_hand_out_changes_it(self):
        since = self.head(self.handout)
        self.change(self.reference / "teaching/handout/files/classroom.yml", "90", "80")
        self.release("--through=2")
        self.release("--repository=a/b")
        self.assert_pushable(self.handout, since)

    def test_no_change_of_the_instructor_reaches_a_student(self):
        students = [self.student(how) for how in ("clone", "init")]
        for root in students:
            (root / tree.WORKFLOW).write_text("on: push\n")
            git(root, "add", "-A")
            git(root, "commit", "-qm", "The short workflow")
        starts = list(map(self.head, students))
        for number in (1, 2):
            self.file(f"handout/.github/{number}.md", "new\n")
            self.change(self.handout / tree.WORKFLOW, "timeout-minutes: ", "timeout-minutes: 1")
            self.release("--through=2")
            for root, since in zip(students, starts, strict=True):
                self.assertIn(".github/ stays", self.run_in(root, "update", self.handout))
                self.assert_pushable(root, since)
                text = (root / FIRST).read_text()
                self.assertEqual((text.count("A correction"), text.count("2 * x")), (number, 1))
                self.assertEqual(self.run_in(root, "update"), "the tree is up to date\n")
                self.assertEqual(git(root, "status", "--porcelain"), "")

    def test_a_file_that_the_instructor_added_stays_as_the_student_filled_it_in(self):
        root = self.student("init")
        self.file("handout/report.md", "Your report\n")
        git(self.handout, "add", "-A")
        git(self.handout, "commit", "-qm", "A form")
        self.run_in(root, "update", self.handout)
        (root / "report.md").write_text("My report\n")
        self.release("--through=2")
        self.run_in(root, "update")
        self.assertEqual((root / "report.md").read_text(), "My report\n")
        self.assertTrue((root / SECOND).exists())

    def test_a_workflow_with_its_own_pin_stays_until_it_is_renewed(self):
        git(self.handout, "rm", "-q", tree.PIN)  # --release writes such a hand-out.
        self.change(self.handout / tree.WORKFLOW, 'COMMIT: ""', f'COMMIT: "{"1" * 40}"')
        git(self.handout, "commit", "-qa", "--amend", "--no-edit")
        since = self.head(self.handout)
        self.assertIn("still grades with commit 1111", self.release("--repository=a/b"))
        self.assert_pushable(self.handout, since)
        git(self.handout, "rm", "-q", tree.WORKFLOW)
        self.assertNotIn("still grades", self.release("--repository=a/b"))
        self.assertIn(git(self.handout, "rev-parse", "HEAD^"), self.settings_on_github())

    def test_a_hand_out_has_workflows_only_if_it_names_its_repository(self):
        shutil.rmtree(self.handout)
        self.run_in(self.reference, "start", self.handout)
        self.release()
        self.assertEqual(list(self.handout.rglob("*.yml")), [])
        self.release("--repository=a/b")
        self.assertIn(git(self.handout, "rev-parse", "HEAD^"), self.settings_on_github())
