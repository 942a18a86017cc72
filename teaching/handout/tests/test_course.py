"""Tests course.toml, and what its settings do to the hand-out of this course."""

import subprocess
import sys

from teaching.handout import tree, trim
from tests.tools.helpers import ScratchTest
from tinykv import course
from tinykv.console import Failure
from tinykv.course import Course
from tinykv.grade import points
from tests.lint import names
from tinykv.workspace import EDITABLE, here

PARTS = ["1", "2a", "2b", "3a", "e1"]


class SettingsTest(ScratchTest):
    def test_a_written_file_is_read_back_as_any_editor_saves_it(self):
        chosen = Course("open", ("3",), ("engine",), True, "2a", ("1",), {"2": 1.5, "2b": 0})
        file = self.root / "course.toml"
        for encoding in ("utf-8", "utf-8-sig", "utf-16"):
            file.write_bytes(chosen.text().replace("\n", "\r\n").encode(encoding))
            self.assertEqual(course.read(file), chosen)
        self.assertEqual([part for part in PARTS if chosen.is_graded(part)], ["2a", "e1"])
        self.assertEqual([chosen.weight(part) for part in PARTS], [1, 1.5, 0, 1, 1])

    def test_a_message_names_the_mistake(self):
        for text, message in (
            ('levle = "open"', "unknown key 'levle'.*level"),
            ('solved = "1"', "solved must be a list"),
            ("[weights]\n1 = -1", "weights must be"),
            ("[weights]\n1 = nan", "weights must be"),
            ("name = 101", "name must be one line"),
            ('instructor = "a\\nb"', "instructor must be one line"),
            (f'institution = "{"a" * 101}"', "at most 100"),
            ("through = 2a", "line 1"),
        ):
            with self.subTest(text), self.assertRaisesRegex(Failure, message):
                course.read(self.file("course.toml", text))
        for wrong in (Course(through="5"), Course(through="e1"), Course(weights={"2x": 1})):
            with self.assertRaises(ValueError):
                wrong.check(PARTS)


class ThisCourseTest(ScratchTest):
    def test_the_first_stage_has_no_later_one_and_its_commands_start(self):
        made = tree.released_tree(here(), Course(through="1"))
        tree.write_tree(made, self.root)
        later = ("stage2", "graders/stage2", "teaching", "docs/book/stage2", "tests/tools")
        self.assertEqual([name for name in made if name.startswith(later)], [])
        self.assertEqual([part.id for part in points.load(self.workspace).parts], ["1"])
        self.assert_modules_load(made)

    def test_no_batch_makes_a_part_compile_more_of_a_students_files(self):
        made = tree.released_tree(here(), Course("open"))
        editable = set(made[EDITABLE].text.split())
        cmake = {name: file.text for name, file in made.items() if name.endswith(trim.CMAKE)}
        commands = [one for one in trim.commands_of(cmake) if one.target]

        def students_files(program, batches):
            def uses(target):
                mates = [name for batch in batches if target in batch for name in batch]
                return [*mates, *(w for one in commands if one.target == target for w in one.words)]

            needed = trim.closure([program], uses)
            files = {path for one in commands if one.target in needed for path in one.files()}
            return files & editable

        batches = list(names.large_batches(here().root).values())
        for program in (part.program for part in points.load(here()).parts):
            self.assertEqual(students_files(program, batches), students_files(program, []), program)
        wrong = [["stage4_mvcc", "stage4_txn"]]
        self.assertGreater(students_files("grade-4a", wrong), students_files("grade-4a", []))

    def test_a_course_may_begin_at_stage_3(self):
        made = tree.released_tree(here(), Course("open", solved=("1", "2")))
        tree.write_tree(made, self.root)
        self.assertEqual(points.load(self.workspace).parts[0].id, "3a")
        editable = made[EDITABLE].text.split()
        self.assertIn("stage3-multiraft/raft/leader_transfer.h", editable)
        self.assertNotIn("stage2-raftkv/raft/raft_log.cc", editable)
        solved = made["stage2-raftkv/raft/raft_log.cc"].text
        self.assertTrue(solved.startswith(tree.GIVEN))
        self.assertNotRegex(solved, r"SOLUTION|YourCodeHere\(")
        self.assert_modules_load(made)

    def assert_modules_load(self, made):
        files = [name for name in made if name.startswith("tools/tinykv/") and name.endswith(".py")]
        modules = [name[len("tools/") : -len(".py")].replace("/", ".") for name in files]
        code = f"import {', '.join(modules)}"
        answer = subprocess.run([sys.executable, "-c", code], cwd=self.root / "tools", check=False)
        self.assertEqual(answer.returncode, 0)
