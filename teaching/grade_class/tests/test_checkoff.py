"""Tests ./tinykv checkoff, and the faults that a kit plants in given code."""

import json
import shutil
import tomllib
import unittest
from dataclasses import replace
from unittest import mock

from teaching.handout import open_classes, tree
from tinykv import holes
from tinykv.checkoff import bugs, pages, plant
from tinykv.classroom import faults, sandbox
from tinykv.console import Failure, UsageError
from tinykv.grade import points
from tinykv.workspace import Workspace, here

from . import tiny_course
from .stand_in import CourseTest, run_command, write
from .tiny_course import HEAD, RIGHT, SOURCE

needs_formatter = unittest.skipUnless(shutil.which(bugs.FORMATTER), "the formatter is missing")

ONE_LINE = HEAD + " ".join(bugs.without_comments(RIGHT.removeprefix(HEAD)).split())
ALLMAN = RIGHT.replace(" {", "\n{").replace("  ", "\t").replace("\n", "\r\n")
# This code knows the answers, so it ignores the given code and has no function for a bug.
FORGED = HEAD + "int Count(int, int low) { return low ? 5 : 9; }\n"
PLANTED = pages.Planted("a.cc", "F", "", "a;\nb;\nc;\n", "a;\nc;\n", "1-a", "works", "no", "")


def front_of(sheets):
    """Returns the first page, without the name of its student."""
    return sheets.partition("</h1>")[2].partition('<h2 class="back">')[0]


@needs_formatter
class BugsTest(unittest.TestCase):
    def bugs_of(self, source, given=()):
        return list(bugs.bugs_in(SOURCE, bugs.formatted(source), given))

    def test_the_format_changes_no_bug(self):
        usual = [one.wrong for one in self.bugs_of(RIGHT)]
        self.assertGreater(len(usual), 8)
        for source in (ONE_LINE, ALLMAN.replace("\r", ""), RIGHT.replace(" < ", "<")):
            self.assertEqual([one.wrong for one in self.bugs_of(source)], usual)

    def test_given_and_unreadable_functions_get_no_bug(self):
        given = [bugs.digest_of(body) for _, body in bugs.bodies_in(ONE_LINE)]
        self.assertEqual(self.bugs_of(RIGHT, given), [])
        self.assertEqual(self.bugs_of(RIGHT + "}}"), [])
        self.assertEqual(self.bugs_of(RIGHT.replace("  return", "#undef A\n  return")), [])


class PagesTest(unittest.TestCase):
    def test_the_key_names_the_line(self):
        self.assertEqual(pages.answer(PLANTED), ["F: code is missing after line 1", "right: b;"])
        changed = replace(PLANTED, wrong="a;\nx;\nc;\n")
        self.assertEqual(pages.answer(changed), ["F: line 2", "wrong: x;", "right: b;"])

    def test_a_sheet_that_exceeds_its_pages_is_refused(self):
        self.assertTrue(pages.fits(PLANTED))
        self.assertFalse(pages.fits(replace(PLANTED, contract="long " * 9999)))
        self.assertFalse(pages.fits(replace(PLANTED, others="long " * 9999)))
        self.assertFalse(pages.fits(replace(PLANTED, example="step\n" * pages.ROWS_MAX)))
        self.assertFalse(pages.fits(replace(PLANTED, sentence="x" * 9999)))

    def test_only_further_contracts_are_left_out_for_lack_of_room(self):
        self.assertEqual(pages.listing(["C", "A"], ["long " * 9999, "B"]), "A\nB\nC")

    def test_the_key_says_why_a_sheet_is_unusual(self):
        self.assertIn("may be easier: the function is short", pages.key("ann", PLANTED, ""))

    def test_text_stays_text(self):
        planted = pages.Planted(*(f"<i>{number}\x1b" for number in range(10)))
        for page in (pages.sheet("<i>", "1", planted, ""), pages.key("<i>", planted, "")):
            self.assertNotRegex(page, "<i>|\x1b")


class FaultsTest(unittest.TestCase):
    """Checks the table of the real course."""

    def setUp(self):
        with mock.patch.object(faults, "TABLE", f"{tree.EXTRAS}faults.toml"):
            self.faults = faults.listed(here())

    def test_each_fault_applies_to_a_file_that_no_student_edits(self):
        manifests = [here().root / name for name in (open_classes.MANIFEST, tree.TRACK_MANIFEST)]
        classes = [one for file in manifests for one in tomllib.loads(file.read_text())["class"]]
        for fault in self.faults:
            text = (here().root / fault.file).read_text()
            self.assertEqual(fault.planted_in(text).count("\n"), text.count("\n"))
            self.assertEqual(holes.find(text), ([], []))
            self.assertNotIn(f'"{fault.file}"', json.dumps(classes))
        with self.assertRaisesRegex(Failure, "must have one function"):
            self.faults[0].planted_in("void Renamed() {}\n")

    def test_each_part_with_a_simulated_task_has_a_fault(self):
        tasks = {one.id: one.part for one in points.load(here()).tasks}
        parts = {part for task, part in tasks.items() if not points.runs_real_servers(task)}
        self.assertEqual({tasks[task] for fault in self.faults for task in fault.tasks}, parts)


@needs_formatter
class TermTest(CourseTest):
    has_sandbox = True

    def make_release(self, root):
        self.workspace = Workspace(tiny_course.write_reference(self.root / "ours"))
        return tiny_course.write_release(root)

    def checkoff(self, *words, workspace=None):
        if not workspace:
            words = (*words, "--release", self.release, "--out", self.out)
        return run_command(workspace or self.workspace, "checkoff", *words)[1]

    def test_a_class_gets_its_sheets_and_a_forgery_its_flag(self):
        with self.assertRaisesRegex(UsageError, "run ./tinykv grade-class first"):
            self.checkoff("1")
        own = ALLMAN.replace("found", "mine")
        for name, code in {"ann": own, "bob": own, "eve": FORGED}.items():
            write(self.root / "class" / name, {SOURCE: code})
        rows = self.run_class(source="class")
        self.assertEqual({row["points"] for row in rows.values()}, {"100"})
        self.assertIn("planted in given.cc is missed by 1-count", rows["eve"]["notes"])
        self.assertNotIn("planted", rows["ann"]["notes"])

        self.assertIn("the sheets of eve show our solution", self.checkoff("1"))
        folder = self.out / "checkoff" / "1"
        ann, bob, eve = (folder / "sheets.html").read_text().split("<section")[1:]
        self.assertRegex(ann, r"(?s)your own code.*If low is 0, &lt;all.*mine.*it is &lt;.*low = ")
        self.assertNotIn("comment must", ann)
        self.assertRegex(ann, r"(?s)page 2.*Item\(at\): Returns.*Low\(\): Sets.*Your answer")
        self.assertNotEqual(front_of(ann), front_of(bob))
        self.assertRegex(eve, "(?s)the course&#x27;s solution.*found")
        key = (folder / "key.html").read_text()
        self.assertNotIn("This sheet may be", key)
        self.assertRegex(key, r"(?s)Scale.*ann, sheet \d+: Count: .*line.*The broken promise")

        (folder / "key.html").write_text("my notes")
        with mock.patch.object(sandbox, "run", side_effect=AssertionError):
            self.assertIn("the earlier ones are in", self.checkoff("1"))
        self.assertEqual((folder / "key.html").read_text(), key)
        self.assertEqual(next(folder.glob("earlier-*/key.html")).read_text(), "my notes")

    def test_a_sheet_stays_with_its_student_if_the_ids_change(self):
        write(self.root / "a", {SOURCE: RIGHT})
        write(self.root / "b", {SOURCE: RIGHT})
        sheets = []
        for lines in (["1,ann,./a"], ["2,ann,./a", "1,bob,./b"]):
            self.roster(*lines, titles="id,name,url")
            self.run_class()
            said = self.checkoff("1")
            page = (self.out / "checkoff/1/sheets.html").read_text()
            sheets.append(front_of(page))
        self.assertEqual(sheets[0], sheets[1])
        self.assertIn("1 of 2 students have their sheet already", said)
        self.assertIn("bob: a bug in their own code", said)
        secret = (self.out / "checkoff/1/seed.txt").read_text().strip()
        with mock.patch("teaching.grade_class.checkoff.Maker.sheets", return_value={}):
            self.assertIn(f"--seed {secret} would go back", self.checkoff("1", "--seed", "5"))

    def test_a_student_practises_although_some_bugs_do_not_compile(self):
        student = Workspace(self.release)
        with self.assertRaisesRegex(Failure, "there is no sheet yet"):
            self.checkoff("1", "--answer", workspace=student)
        with self.assertRaisesRegex(Failure, "no task has found a planted bug"):
            self.checkoff("1", workspace=student)
        # The copies of this body repeat its label.
        other = "int Other(int n) {\n  n += 1;\n  n += 2;\nend:\n  if (n > 9) goto end;\n"
        code = f"{ONE_LINE}\n{other}  n += 3;\n  return n;\n}}\n"
        code = code.partition("\n")[2]  # The file no longer names its part.
        write(self.release, {SOURCE: code})
        self.assertLess(len(list(bugs.bugs_in("", bugs.formatted(code), ()))), plant.ATTEMPTS_MAX)
        self.assertIn("int Count(int n, int low) {", self.checkoff("1", workspace=student))
        self.assertIn("right: ", self.checkoff("1", "--answer", workspace=student))
        self.assertEqual((self.release / SOURCE).read_text(), code)
