"""Tests ./tinykv project: its files and its errors, and the example with real builds."""

import re
import shutil
import subprocess
import sys
import unittest

from teaching.handout import tree
from tinykv import ignored
from tinykv.console import Failure, UsageError
from tinykv.course import OPEN, Course
from tinykv.grade import verdicts
from tinykv.grade.result import Report, TaskResult
from tinykv.project import command
from tinykv.project.folder import Project
from tinykv.workspace import EDITABLE, here

from .helpers import ScratchTest

TASK = '[[task]]\nid = "a"\ntitle = "holds"\nseeds = 5\nlimit_seconds = 9\n'
BUG = "Bug off: counts twice\nFile: project/mine/count.cc\n-  ++count;\n+  count += 2;\n"
SOURCE = "void Count() {\n  ++count;\n}\n"


class FolderTest(ScratchTest):
    def setUp(self):
        super().setUp()
        self.project = Project(self.workspace, "mine")
        self.file("project/mine/count.cc", SOURCE)

    def test_a_new_project_is_the_example_with_its_own_paths(self):
        self.file("project/example/a.cc", f'{tree.GIVEN}#include "project/example/a.h"\n')
        new = Project(self.workspace, "new")
        new.create()
        self.assertEqual((new.folder / "a.cc").read_text(), '#include "project/new/a.h"\n')
        with self.assertRaisesRegex(Failure, "exists already"):
            self.project.create()
        self.assertEqual([file.name for file in self.project.folder.iterdir()], ["count.cc"])

    def test_files_may_come_from_any_editor(self):
        for encoding in ("utf-8", "utf-8-sig", "utf-16"):
            for name, text in (("tasks.toml", TASK), ("planted.bugs", BUG)):
                padded = text.replace("\n", "  \r\n")
                (self.project.folder / name).write_bytes(padded.encode(encoding))
            self.assertEqual(self.project.manifest().tasks[0].seeds, 5)
            changed = SOURCE.replace("++count", "count += 2").encode()
            self.assertEqual(self.project.bugs()[0].files, {"project/mine/count.cc": changed})

    def test_a_mistake_in_the_tasks_is_named(self):
        for text, words in (
            ("", r"has no \[\[task\]\]"),
            (TASK.replace("seeds", "seed"), "did you mean 'seeds'"),
            (TASK.replace("seeds = 5", ""), "has no 'seeds'"),
            (TASK.replace('"a"', '"../a"'), "only letters"),
            (TASK + TASK, "two tasks have the id a"),
            (TASK + TASK.replace("[[task]]", "[[tasks]]"), "unknown key 'tasks'"),
            (TASK + "least = 5", "'least' must be a table"),
        ):
            self.file("project/mine/tasks.toml", text)
            with self.subTest(words), self.assertRaisesRegex(Failure, f"tasks.toml: .*{words}"):
                self.project.manifest()

    def test_a_missed_least_names_the_file_in_which_the_team_has_chosen_it(self):
        self.file("project/mine/tasks.toml", TASK + "least = { retries = 9 }")
        (task,) = self.project.manifest().tasks
        sentence = verdicts.missing({"retries": 2}, task.least, task.least_file)
        self.assertIn("2 retries, and 'least' in project/mine/tasks.toml asks for 9", sentence)

    def test_a_mistake_in_the_bugs_is_named_with_its_line(self):
        for text, words in (
            ("# none yet\n", "there is no bug"),
            (BUG.replace("-  ++", "-  --"), "planted.bugs:3: .* has no line"),
            (BUG + BUG, "planted.bugs:5: off is also at"),
            (BUG.replace("Bug", "Right"), "planted.bugs:1: expected 'Bug ID"),
        ):
            self.file("project/mine/planted.bugs", text)
            with self.subTest(words), self.assertRaisesRegex(Failure, words):
                self.project.bugs()

    def test_a_bug_must_not_change_the_test(self):
        names = ("project/mine/a_test.cc", "project/sim_cluster.cc", "graders/sim/world.cc")
        for name in (*names, "project/mine/tasks.toml"):
            self.file(name, SOURCE)
            self.file("project/mine/planted.bugs", BUG.replace("project/mine/count.cc", name))
            with self.subTest(name), self.assertRaisesRegex(Failure, "code that is tested"):
                self.project.bugs()

    def test_one_bug_can_run_while_another_is_outdated(self):
        self.file("project/mine/planted.bugs", BUG.replace("-  ++", "-  --"))
        self.file("project/mine/examiner.bugs", BUG.replace("off", "new"))
        self.assertEqual([bug.id for bug in self.project.bugs("new")], ["new"])
        with self.assertRaisesRegex(UsageError, r"\(bugs: new, off\)"):
            self.project.bugs("other")

    def test_only_the_copy_has_the_bug_and_only_the_last_one(self):
        self.file("project/mine/other.cc", SOURCE)
        other = BUG.replace("off", "two").replace("count.cc", "other.cc")
        self.file("project/mine/planted.bugs", BUG + other)
        for bug in self.project.bugs():
            with command.planted(self.project, bug) as copy:
                wrong = [file for file in copy.folder.glob("*.cc") if file.read_text() != SOURCE]
            self.assertEqual(wrong, [copy.workspace.root / name for name in bug.files])
        self.assertEqual((self.project.folder / "count.cc").read_text(), SOURCE)

    def test_a_grading_does_not_warn_about_the_files_of_a_project(self):
        self.file(ignored.DIGESTS)
        self.file(EDITABLE)
        self.file("lsm/added.cc")
        self.assertEqual([one.name for one in ignored.files_of(self.workspace)], ["lsm/added.cc"])

    def test_a_bug_counts_as_found_only_if_a_task_has_run_and_failed(self):
        for verdict in verdicts.ALL:
            graded = Report("release", 1, (), [TaskResult("a", "project", "", verdict, 0, 0)])
            is_failure = verdict in ("wrong", "stuck", "crashed", "too slow")
            self.assertEqual(command.outcome_of(graded)[0], is_failure, verdict)


class HandoutTest(unittest.TestCase):
    def test_projects_come_with_part_2c_and_without_the_pages_of_instructors(self):
        reference = tree.read_reference(here())
        own = {name for name in reference if name.startswith("project/")}
        self.assertIn("docs/teach/project-traps.md", reference)
        for course, has_them in (
            (Course(through="2b"), False),
            (Course(through="2c"), True),
            (Course(level=OPEN), True),
        ):
            with self.subTest(course):
                files = tree.plain_tree(reference, "", course)
                unchanged = {name for name in own if files.get(name) == reference[name]}
                self.assertEqual(unchanged, own if has_them else set())
                self.assertEqual("(project " in files["CMakeLists.txt"].text, has_them)
                self.assertEqual([name for name in files if name.startswith("docs/teach/")], [])


class ExampleTest(unittest.TestCase):
    def run_example(self, *words: str) -> tuple[int, str]:
        line = [sys.executable, "tools/main.py", "project", "example", *words]
        done = subprocess.run(line, cwd=here().root, capture_output=True, text=True, check=False)
        return done.returncode, done.stdout + done.stderr

    def test_the_chapter_quotes_the_example(self):
        chapter = (here().root / "docs/book/project/testing.md").read_text()
        files = "".join(file.read_text() for file in (here().root / "project/example").iterdir())
        blocks = re.findall(r"(?ms)^```(?:cpp|toml|diff)\n(.*?)^```$", chapter)
        self.assertGreater(len(blocks), 5)
        self.assertEqual([block for block in blocks if block not in files], [])

    def test_it_passes_and_finds_its_bugs_and_a_failure_can_be_repeated_and_drawn(self):
        self.addCleanup(shutil.rmtree, here().root / command.COPY, ignore_errors=True)
        status, output = self.run_example("--bugs")
        self.assertEqual(status, 0, output)
        self.assertRegex(output, r"(?s)1 of 1 tasks passed.* wrong.* wrong.* stuck.*3 of 3 bugs")

        again = r"\n +(client .*)\n +again: ./tinykv project example (--bug unwritten .*)"
        sentence, words = re.search(again, output).groups()
        status, output = self.run_example(*words.split(), "--trace")
        self.assertEqual(status, 1, output)
        self.assertIn(f"VIOLATED: {sentence}", output)
        self.assertIn(len(re.findall(r"from \d+ ms for \d+ ms", output)), (1, 2), "it is shrunk")
        page = here().root / re.search(r"the drawing of the run is in (\S+);", output)[1]
        self.assertIn(sentence, page.read_text())
