"""Tests that a learner can skip any part: --solved, on the real course, without compiling."""

import re
import unittest
from dataclasses import replace

from teaching.handout import tree
from tinykv import holes
from tinykv.console import Failure
from tinykv.course import LEVELS, Course
from tinykv.grade import points
from tinykv.workspace import here

REFERENCE = tree.read_reference(here())
PARTS = [part.id for part in points.load(here()).parts]
HOLES = {hole.id: (name, hole) for name, all_ in tree.holes_of(REFERENCE).items() for hole in all_}

# This course has the most exercises, and so the most that could leak.
FULL = Course("open", tracks=("engine",), own_engine=True)


def with_exercises(made):
    return set(tree.parts_of(made).values())


class SolvedTest(unittest.TestCase):
    def test_each_part_gets_our_code_and_all_others_stay_open(self):
        for level in LEVELS:
            whole = replace(FULL, level=level)
            every = with_exercises(tree.whole_tree(REFERENCE, "", whole))
            # The levels do not differ in the track.
            for part in sorted(one for one in every if level == "open" or one[0] != "e"):
                with self.subTest(level=level, part=part):
                    made = tree.whole_tree(REFERENCE, "", replace(whole, solved=(part,)))
                    self.assertEqual(with_exercises(made), every - {part})
                    for name, _ in (one for one in HOLES.values() if one[1].part == part):
                        self.assertEqual(made[name].text, holes.filled(REFERENCE[name].text))

    def test_the_guard_accepts_each_part_and_each_beginning_of_the_course(self):
        # One course has a part of a stage and a part of the track, which share no file.
        stages, track = ([one for one in PARTS if (one[0] == "e") == is_e] for is_e in (0, 1))
        for at, part in enumerate(stages):
            end = at % len(track) + 1
            for solved in ((part, track[end - 1]), (*stages[: at + 1], *track[:end])):
                with self.subTest(solved):
                    tree.verify(REFERENCE, replace(FULL, solved=solved))
        for solved in (("4b",), ("4c",), ("1", "2", "3", "4a", "4b")):
            tree.verify(REFERENCE, Course(solved=solved))

    def test_the_guard_finds_an_open_solution_next_to_a_solved_one(self):
        name, hole = HOLES["4C-status"]
        leak = "\n/*\n" + "\n".join(tree.lines_of(REFERENCE[name], hole)) + "\n*/\n"
        for place in (HOLES["4B-commit"][0], "common/base/status.h", "docs/book/stage4/locks.md"):
            leaking = tree.with_texts(REFERENCE, {place: REFERENCE[place].text + leak})
            with self.assertRaises(Failure) as caught:
                tree.verify(leaking, Course(solved=("4b",)))
            found = re.findall(r"(?m)^(\S+):\d+: .* of 4C-status: ", caught.exception.details)
            self.assertEqual(set(found), {place})

    def test_cmake_names_the_skip_list_of_the_student_only_if_it_exists(self):
        made = tree.whole_tree(REFERENCE, "", replace(FULL, solved=("e1",)))
        text = made[f"{tree.TRACK_TASKS}CMakeLists.txt"].text
        condition = re.search(r"if\(EXISTS \$\{PROJECT_SOURCE_DIR\}/([^)]+)\)", text)[1]
        self.assertFalse([name for name in made if name.startswith(condition)])
        self.assertIn(condition, tree.whole_tree(REFERENCE, "", FULL))
