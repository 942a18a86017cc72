"""Tests the contents of a hand-out, and the mistakes that prevent it."""

from __future__ import annotations

import re
import subprocess
from pathlib import Path, PurePosixPath

from teaching.handout import check, command, exercise_list, tree, trim
from tests.lint import rules
from tests.lint.checks import quick_checks
from tests.lint.source import Source
from tests.tools.helpers import ScratchTest, git, printed, run_tinykv
from tinykv import cli, course, cpp_text, holes
from tinykv.console import Failure, UsageError
from tinykv.grade import points
from tinykv.workspace import Workspace, here

SOLVED = """\
#include "common/base/your_code_here.h"

int Twice(int x) {
  // >>> SOLUTION 1-twice: add it to itself
  const int the_sum_of_both_of_them = x + x;
  return the_sum_of_both_of_them * Identity(1);
  // <<< SOLUTION
}

int Thrice(int x) {
  // >>> SOLUTION 1-thrice: and once more
  return Twice(x) + x;
  // <<< SOLUTION
}
"""

PART = '[[part]]\nid = "{0}"\ntitle = "A part"\nprogram = "grade-{0}"\n'
PART += '[[task]]\nid = "{0}-a"\npart = "{0}"\ntitle = "It works"\npoints = 1\nholes = []\n'
PART += "limit_seconds = 1\n"

REFERENCE = {
    "tinykv": "#!/bin/sh\n",
    "README.md": "# For us\n",
    "stage1-standalone/twice.cc": SOLVED,
    "lsm/db.cc": "int Identity(int x) { return x; }\n",
    "docs/teach/course.md": "Secrets.\n",
    "docs/book/index.md": "# The book\n",
    "graders/stage1/points.toml": PART.format("1"),
    "teaching/handout/files/README.md": "# For you: [the book](docs/book/index.md)\n",
    "teaching/handout/files/classroom.yml": f"repository: OWNER/REPOSITORY\nref: '{'0' * 40}'\n",
    "teaching/handout/files/switched_holes.h": "#pragma once\n",
    "teaching/handout/files/open.toml": "class = []\n",
    "teaching/handout/files/open.md": "\n## Whole classes\n",
    "teaching/planted-bugs/twice.patch": "-  return x + x;\n",
    "teaching/handout/tree.py": "",
    ".github/workflows/ci.yml": "",
}


class HandoutTest(ScratchTest):
    def setUp(self) -> None:
        super().setUp()
        self.workspace = Workspace(self.root / "reference")
        self.target = self.root / "handout"
        for name, text in REFERENCE.items():
            self.reference(name, text)
        (self.workspace.root / "tinykv").chmod(0o755)

    def reference(self, name: str, text: str) -> None:
        self.file(f"reference/{name}", text)

    def make(self, release: str | None = None) -> str:
        """Writes the hand-out. Returns the output."""
        return printed(command.write, self.workspace, self.target, release, course.Course())

    def text(self, name: str) -> str:
        return (self.target / name).read_text(encoding="utf-8")

    def assert_refused(self, *findings: str) -> None:
        """Checks that no hand-out is written and that the details contain these lines."""
        with self.assertRaises(Failure) as caught:
            self.make()
        self.assertEqual(caught.exception.details.splitlines(), list(findings))
        self.assertFalse(self.target.exists())

    def test_all_holes_are_open(self) -> None:
        self.make()
        text = self.text("stage1-standalone/twice.cc")
        self.assertIn('  // HOLE 1-twice: add it to itself\n  YourCodeHere("1-twice");\n', text)
        self.assertIn('YourCodeHere("1-thrice");', text)
        self.assertEqual(text, "// YOURS, part 1\n\n" + holes.cut(SOLVED))

    def test_the_first_line_names_the_owner(self) -> None:
        self.make()
        given = self.text("lsm/db.cc")
        self.assertEqual(given, f"// GIVEN: restored by the grader\n\n{REFERENCE['lsm/db.cc']}")
        self.assertFalse(self.text("docs/book/index.md").startswith("//"))

    def test_it_has_what_students_need_and_nothing_for_instructors(self) -> None:
        self.make()
        found = {str(path.relative_to(self.target)) for path in self.target.rglob("*")}
        files = {name for name in found if (self.target / name).is_file()}
        self.assertEqual(
            files,
            {
                *("HANDOUT", "README.md", "course.toml", "tinykv", "docs/book/index.md", "lsm/db.cc"),
                *("graders/stage1/points.toml", "graders/handout-files.txt"),
                *("EXERCISES.md", "graders/handout-digests.txt"),
                *("graders/handout-holes.json", "graders/handout-blanks.json"),
                "stage1-standalone/twice.cc",
            },
        )
        self.assertIn("For you", self.text("README.md"))
        self.assertEqual(self.text("graders/handout-files.txt"), "stage1-standalone/twice.cc\n")

    def test_holes_of_what_is_left_out_do_not_count(self) -> None:
        later = SOLVED.replace("1-twice", "2B-twice").replace("1-thrice", "2B-thrice")
        self.reference("teaching/second-solutions/later.cc", later)
        self.assertIn("students edit 1\n", self.make())
        self.assertFalse((self.target / "teaching/second-solutions").exists())

    def test_modes_are_kept(self) -> None:
        self.make()
        self.assertEqual((self.target / "tinykv").stat().st_mode & 0o777, 0o755)
        self.assertEqual((self.target / "lsm/db.cc").stat().st_mode & 0o111, 0)

    def test_it_names_its_origin(self) -> None:
        self.assertEqual(tree.origin(self.workspace), "made from a tree that has no commit")
        git(self.workspace.root, "init", "-q")
        self.assertEqual(tree.origin(self.workspace), "made from a tree that has no commit")
        git(self.workspace.root, "add", ".")
        git(self.workspace.root, "commit", "-q", "-m", "All")
        commit = git(self.workspace.root, "rev-parse", "HEAD").strip()
        self.assertEqual(tree.origin(self.workspace), f"made from {commit}")
        self.reference("lsm/db.cc", "// other\n")
        self.make()
        self.assertEqual(self.text("HANDOUT"), f"made from {commit} with uncommitted changes\n")

    def test_a_folder_that_is_not_empty_is_left_alone(self) -> None:
        self.target.mkdir()
        self.make()
        with self.assertRaisesRegex(Failure, "exists; a hand-out needs"):
            self.make()
        self.file("a-file")
        with self.assertRaisesRegex(Failure, "a new or empty folder"):
            command.write(self.workspace, self.root / "a-file", None, course.Course())

    def test_a_malformed_hole_is_named_and_nothing_is_written(self) -> None:
        self.reference("lsm/a.cc", "void F() {\n  // >>> SOLUTION 1-a: hint\n  x();\n}\n")
        self.reference("lsm/b.cc", SOLVED)
        self.assert_refused(
            "lsm/a.cc:2: hole 1-a does not end",
            "stage1-standalone/twice.cc:4: hole 1-twice is also at lsm/b.cc:4",
            "stage1-standalone/twice.cc:11: hole 1-thrice is also at lsm/b.cc:11",
        )

    def test_a_solution_in_another_file_is_found(self) -> None:
        told = "So:\n\n    const int the_sum_of_both_of_them =\n x + x;\n"
        self.reference("docs/book/index.md", told)
        self.assert_refused(
            "docs/book/index.md:3: a line of the solution of 1-twice: "
            "const int the_sum_of_both_of_them = x + x;"
        )

    def test_a_link_to_a_missing_file_is_found(self) -> None:
        self.reference("docs/book/index.md", "See [a](../teach/course.md#x), [b](index.md).\n")
        self.assert_refused(
            "docs/book/index.md:1: links to docs/teach/course.md, which the hand-out lacks"
        )

    def test_a_symbolic_link_is_refused(self) -> None:
        (self.workspace.root / "lsm/link.cc").symlink_to("/etc/passwd")
        with self.assertRaisesRegex(Failure, "lsm/link.cc is not a plain file"):
            self.make()

    def test_a_release_is_written_into_the_workflow(self) -> None:
        commit = "0123456789abcdef0123456789abcdef01234567"
        self.make(f"course/db@{commit}")
        self.assertEqual(
            self.text(".github/workflows/classroom.yml"),
            f"repository: course/db\nref: '{commit}'\n",
        )

    def test_it_lacks_the_folders_above_the_course_and_the_links_to_them(self) -> None:
        cmake = "if(TINYKV_HAS_DATABASE)\n  add_subdirectory(database)\nendif()\n"
        self.reference("CMakeLists.txt", cmake)
        lacking = [f"{folder}CMakeLists.txt" for folder in tree.ABOVE_THE_COURSE]
        lacking += ["docs/tutorial.md", "pyproject.toml"]
        for name in (*lacking, "clients/ctl/main.cc"):
            self.reference(name, "")
        self.reference("docs/limits.md", "[a](../database) [b](tutorial.md) [c](../lsm)\n")
        self.make()
        self.assertEqual([name for name in lacking if (self.target / name).exists()], [])
        self.assertTrue((self.target / "clients/ctl/main.cc").exists())
        self.assertEqual(self.text("CMakeLists.txt"), cmake)
        self.assertEqual(self.text("docs/limits.md"), "a b [c](../lsm)\n")

    def test_it_has_only_the_tests_next_to_holes_and_their_helpers(self) -> None:
        library = "tinykv_library(one SOURCES twice.cc DEPENDS shared)\n"
        kept = {
            "stage1-standalone/twice_test.cc": '#include "lsm/both_test_util.h"\n',
            **{"lsm/both_test_util.h": "", "lsm/for_students.h": "", "graders/shared.cc": ""},
        }
        includes = ("lsm/both_test_util.h", "lsm/db_test_util.h", "lsm/for_students.h")
        gone = {
            "lsm/db_test.cc": "".join(f'#include "{name}"\n' for name in includes),
            "graders/toy.cc": '#include "graders/toy.h"\n',
            **dict.fromkeys(("lsm/db_test_util.h", "graders/toy.h"), ""),
            "stage1-standalone/extras/x_test.cc": "",
        }
        shared = "tinykv_library(shared SOURCES shared.cc)\n"
        lists = {
            "stage1-standalone": f"{library}tinykv_test(a SOURCES extras/x_test.cc twice_test.cc)",
            "lsm": "# It needs a toy.\ntinykv_test(b SOURCES db_test.cc DEPENDS toy shared)",
            "graders": f"{shared}tinykv_library(toy SOURCES toy.cc)",
        }
        for name, text in (kept | gone).items():
            self.reference(name, text)
        for folder, text in lists.items():
            self.reference(f"{folder}/CMakeLists.txt", f"{text}\n")
        self.make()
        self.assertEqual([name for name in kept | gone if (self.target / name).exists()], [*kept])
        self.assertEqual(
            [self.text(f"{folder}/CMakeLists.txt") for folder in lists],
            [f"{library}tinykv_test(a SOURCES twice_test.cc)\n", "\n", shared],
        )

    def test_a_release_is_named_by_its_full_commit(self) -> None:
        for release in ("course/db", "course/db@v1", "course/db@0123abc", "db@" + "1" * 40):
            with self.assertRaisesRegex(UsageError, "OWNER/REPOSITORY@COMMIT"):
                self.make(release)
        self.assertFalse(self.target.exists())

    def test_unchanged_files_are_not_written_again(self) -> None:
        student = tree.plain_tree(tree.read_reference(self.workspace), "made")
        self.assertEqual(tree.write_tree(student, self.target), len(student))
        other = tree.switched_tree(tree.read_reference(self.workspace), "made")
        self.assertEqual(tree.write_tree(other, self.target), 2)
        self.assertTrue((self.target / tree.SWITCH).exists())
        text = self.text("stage1-standalone/twice.cc")
        self.assertIn(f'#include "{tree.SWITCH}"\n#include "common/base/your_code_here.h"\n', text)
        self.assertIn('  SwitchedHole("1-twice");\n', text)
        self.assertIn("  return Twice(x) + x;\n", text)
        self.assertNotIn("SOLUTION", text)


class CommandTest(ScratchTest):
    def help(self) -> str:
        return run_tinykv(self.workspace, "-h")

    def test_a_hand_out_hides_what_is_for_instructors(self) -> None:
        self.assertIn("handout", self.help())
        self.file("HANDOUT")
        self.assertNotIn("handout", self.help())
        self.assertNotIn("lint", self.help())
        for name in ("handout", "mutants"):
            with self.assertRaisesRegex(UsageError, f"unknown command '{name}'"):
                cli.dispatch(self.workspace, [name, "x"])

    def test_a_folder_or_a_check_is_needed(self) -> None:
        for words in ([], ["x", "--check"]):
            with self.assertRaisesRegex(UsageError, "either DIR or --check"):
                cli.dispatch(self.workspace, ["handout", *words])


class ThisCourseTest(ScratchTest):
    def test_its_hand_out_can_be_made(self) -> None:
        for level in course.LEVELS:
            with self.subTest(level):
                self.make_and_look(level)

    def test_no_source_includes_a_file_that_its_hand_out_lacks(self) -> None:
        reference = tree.read_reference(here())
        early_track = course.Course(tracks=("engine",), own_engine=True, through="1")
        for one in [*(one for courses in check.LEVELS.values() for one in courses), early_track]:
            texts = tree.texts_of(tree.plain_tree(reference, "", one))
            lacking = reference.keys() - {name.removeprefix(tree.TRACK) for name in texts}
            found = [
                f"{name} includes {path}"
                for name, text in texts.items()
                if name.endswith((".h", ".cc"))
                for _, path in cpp_text.includes(text)
                if path in lacking
            ]
            self.assertEqual(found, [], one)
            self.assert_cmake_finds_its_files(texts)

    def assert_cmake_finds_its_files(self, texts: dict[str, str]) -> None:
        paths = {*texts, *(name.removeprefix(tree.TRACK) for name in texts)}
        for one in trim.commands_of(texts):
            if one.target or one.name == "add_library":  # A path that begins with / had a variable.
                named = {path for path in one.sources() if not path.startswith("/")}
                self.assertEqual(named - paths, set(), one.words[0])
            if one.name == "add_subdirectory" and one.folder and one.words[0] != "variable":
                cmake = trim.joined(one.folder, f"{one.words[0]}/{trim.CMAKE}")
                self.assertTrue(cmake in texts or "track-engine" in cmake, cmake)

    def test_the_list_of_exercises_has_each_file_and_task_in_the_order_of_the_book(self) -> None:
        reference = tree.read_reference(here())
        whole = course.Course(course.OPEN, tracks=("engine",))
        for one in (course.Course(through="2a", solved=("1",)), whole, course.Course()):
            made = tree.student_tree(reference, "", one)
            page = made[exercise_list.PAGE].content.decode()
            rows = [line[2:-2].split(" | ") for line in page.splitlines() if line[:3] == "| ["]
            files = [re.findall(r"\((.*)\)", row[0])[0] for row in rows]
            graded = [name for name, part in tree.parts_of(made).items() if one.is_graded(part)]
            self.assertCountEqual(files, graded)
            for name, (_, holes_there, header, chapter, _) in zip(files, rows, strict=True):
                self.assertTrue(holes_there and chapter and (header or name.endswith(".h")), name)
            self.assertLessEqual(set(re.findall(r"\]\((.*?)\)", page)), made.keys())
            for task in points.load(here()).tasks:
                is_there = one.is_graded(task.part) and bool(task.part[0] != "e" or one.tracks)
                self.assertEqual(page.count(f"`{task.id}`") > 0, is_there, task.id)
        raft = [Path(name).stem for name in files if name.startswith("stage2-raftkv/raft/")]
        self.assertEqual(raft[:3], ["raft_log", "raft_core_ready", "raft_core_election"])

    def test_the_names_of_the_owners_make_no_file_too_long(self) -> None:
        longest = "int line;\n" * rules.FILE_LINES_MAX
        for owner in (tree.GIVEN, tree.YOURS.format(part="2a")):
            for text, count in ((longest, 0), (f"{longest}int more;\n", 1)):
                source = Source(PurePosixPath("lsm/db.cc"), owner + text)
                self.assertEqual(len(list(rules.short_files(self.root, [source]))), count)

    def make_and_look(self, level: str) -> None:
        made = self.root / level
        command.write(here(), made, "course/db@" + "1" * 40, course.Course(level))
        for name in ("README.md", "AGENTS.md", "graders/classroom/assemble.py", "LICENSE"):
            self.assertTrue((made / name).is_file(), name)
        for name in (*tree.ABOVE_THE_COURSE, *tree.FOR_INSTRUCTORS, "pyproject.toml"):
            self.assertFalse((made / name).exists(), name)
        said = subprocess.run([made / "tinykv"], capture_output=True, text=True, check=True).stdout
        self.assertIn("grade", said)
        self.assertNotIn("handout", said)
        self.assertEqual(Path(made / "HANDOUT").read_text().count("\n"), 1)
        self.assert_no_page_is_about_missing_commands(made, said)
        house_rules = [one for one in quick_checks(Workspace(made)) if not one.program]
        self.assertEqual([finding for one in house_rules for finding in one.findings()], [])
        self.assert_the_editor_hides_nothing_that_students_need(made)

    def assert_the_editor_hides_nothing_that_students_need(self, made: Path) -> None:
        hidden = set()
        for pattern in re.findall(r'"(\S+)": true', (made / ".vscode/settings.json").read_text()):
            folder, _, choices = pattern.rstrip("}").partition("{")
            for choice in choices.split(","):
                hidden |= set(made.glob(folder + choice))
        self.assertIn(made / "tools", hidden)
        book = " ".join(page.read_text() for page in made.glob("docs/book/**/*.md"))
        needed = re.findall(r"`((?:tools|graders|common|project)/[\w/.-]+)`", book)
        for name in [*needed, *(made / "graders/handout-files.txt").read_text().split()]:
            self.assertFalse(hidden & {made / name, *(made / name).parents}, name)

    def assert_no_page_is_about_missing_commands(self, made: Path, help_text: str) -> None:
        """Reads the examples. The book may also say what to run in a checkout of the course."""
        tools = [name for name in cli.commands(here()) if f"\n  {name} " not in help_text]
        source = (here().root / "database/ctl/operator_arguments.cc").read_text()
        ctl = re.findall(r'(?:\(app, |add_subcommand\()"([\w-]+)"', source)
        ctl.remove("scheduler")  # This one is `recover scheduler`.
        self.assertLessEqual({"package", "doctor", "gc", "restore"}, {*tools, *ctl})
        missing = re.compile(
            rf"^ *(?:\$ )?(?:\./tinykv (?:{'|'.join(tools)}|soak --large)"
            rf"|\S*tinykv-ctl (?:--\S+ (?:[A-Z]+ )?)*(?:{'|'.join(ctl)}|backup --to))(?!\S)",
            re.MULTILINE,
        )
        self.assertTrue(missing.search((here().root / "docs/operate/recovery.md").read_text()))
        pages = set(made.glob("docs/**/*.md")) - set(made.glob("docs/book/**/*.md"))
        self.assertIn(made / "docs/use/ctl.md", pages)
        for page in pages:
            self.assertEqual(missing.findall(page.read_text(encoding="utf-8")), [], page.name)
