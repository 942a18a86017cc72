"""Tests the lessons of the walk through the course, without compiling them."""

import io
import json
import tarfile
import tempfile
import unittest
from pathlib import Path

from teaching.book.tests.test_book import rows
from teaching.handout import tree, walk
from tests.tools.helpers import ScratchTest
from tinykv.course import OPEN, Course
from tinykv.grade import points
from tinykv.holes import part_of
from tinykv.workspace import Workspace, here


class WalkTest(unittest.TestCase):
    def begin(self, course):
        folder = self.enterContext(tempfile.TemporaryDirectory(prefix="tinykv-test-"))
        self.student = Workspace(Path(folder))
        return walk.Walk(here(), course, self.student)

    def open_holes(self, lesson):
        """Writes a lesson, and returns the holes that are still open in the students' files."""
        tree.write_tree(lesson.files, self.student.root)
        names = (self.student.root / tree.EDITABLE).read_text().split()
        text = "".join((self.student.root / name).read_text() for name in names)
        return {match[2] for match in points.MARK.finditer(text)}

    def check_parts(self, course, parts):
        walker = self.begin(course)
        every = self.open_holes(walk.Lesson("nothing", {}, []))
        lessons = list(walker.parts())
        self.assertEqual([lesson.words for lesson in lessons], [[part] for part in parts])
        for number, lesson in enumerate(lessons, start=1):
            later = {hole for hole in every if part_of(hole) not in parts[:number]}
            self.assertEqual(self.open_holes(lesson), later, lesson.title)
        return walker

    def test_each_part_is_graded_while_exactly_the_later_holes_are_open(self):
        parts = [part.id for part in points.load(here()).parts]
        stages = [part for part in parts if part[0].isdigit()]
        self.check_released_solutions(self.check_parts(Course(), stages))
        self.check_parts(Course(OPEN), stages)
        self.check_parts(Course(tracks=("engine",), through="1"), parts[len(stages) :])

    def check_released_solutions(self, walker):
        name = "stage2-raftkv/raftstore/answers.cc"
        ours = (self.student.root / name).read_bytes()
        for content, expected in ((ours, []), (b"// Another solution.\n", [["2b"]])):
            archive = self.student.root / "abc.tar.xz"
            with tarfile.open(archive, "w:xz") as tar:
                entry = tarfile.TarInfo(walk.SOLVED + name)
                entry.size = len(content)
                tar.addfile(entry, io.BytesIO(content))
            lessons = list(walker.released_solution(archive))
            self.assertEqual([lesson.words for lesson in lessons], expected)
        self.assertEqual(lessons[0].files[name].content, content)

    def test_each_task_is_graded_before_any_hole_of_a_later_chapter_is_filled(self):
        chapter_ends, holes = {}, set()
        for index in sorted(here().root.glob("docs/book/stage*/index.md")):
            table = [line for line in index.read_text().splitlines() if line.count("|") == 5][2:]
            for line, (of_row, tasks) in zip(table, rows(index), strict=True):
                holes = {*holes} if line.startswith("| [") else holes
                holes.update(of_row)
                chapter_ends |= dict.fromkeys(tasks, holes)
        walker, graded = self.begin(Course()), []
        for lesson in walker.chapters():
            filled = holes - self.open_holes(lesson)
            for task in lesson.words[1::2]:
                self.assertLessEqual(filled, chapter_ends[task], task)
                graded.append(task)
        self.assertCountEqual(graded, chapter_ends)


class GradeTest(ScratchTest):
    def grade(self, status, *verdicts):
        tasks = [{"task": f"2b-{number}", "verdict": one} for number, one in enumerate(verdicts)]
        write = f"echo '{json.dumps({'tasks': tasks})}' >\"$4\"\n" if verdicts else ""
        self.file("tinykv", f"#!/bin/sh\necho the report\n{write}exit {status}\n").chmod(0o755)
        return walk.grade(self.workspace, ["2b"])

    def test_only_a_report_in_which_all_tasks_pass_is_a_success(self):
        self.assertEqual(str(self.grade(0, "passed", "passed")), "2 passed, 0 failed")
        self.assertEqual(str(self.grade(1, "passed")), "1 passed, 1 failed")
        self.assertEqual(str(self.grade(0)), "0 passed, 1 failed")

    def test_a_failure_has_the_task_the_command_and_the_report(self):
        [case] = self.grade(1, "passed", "not started").failed
        self.assertEqual(case.name, "the walk: 2b-1")
        self.assertEqual(case.message, f"again: cd {self.root} && ./tinykv grade 2b\nthe report")
