"""Tests the format of the files of planted bugs, and the commands that read them."""

import random
import unittest

from teaching.mutants import form
from teaching.mutants.patches import Patches, apply, parse
from tests.tools.helpers import run_tinykv
from tinykv import bug_file
from tinykv.console import Failure, UsageError

from .course import SOURCE, THRICE, TWICE, MutantsTest

NAME = "teaching/planted-bugs/1.bugs"
HEAD = "Bug S01: sums are off\nTasks: 1-twice\n"
FILE = "File: lsm/sums.cc\n"
CHANGE = "-  return x + x;\n+  return x * x;\n"
BUG = HEAD + FILE + CHANGE


class BugFileTest(MutantsTest):
    def printed_by(self, *words: str) -> str:
        return run_tinykv(self.workspace, "mutants", *words)

    def assert_errors(self, *cases: tuple[str, str]) -> None:
        for text, error in cases:
            with self.subTest(text):
                self.file(NAME, text)
                (found,) = form.findings(self.workspace)
                self.assertIn(f"{NAME}:{error}", found)

    def test_a_bug_is_the_same_as_its_patch(self) -> None:
        head = "Tasks: 1-twice\nTests: sum_test\nBugs like this are common.\n"
        self.file(NAME, f"# Sums.\n\nBug S01: sums are off\n{head}\n{FILE}{CHANGE}\n\n")
        patch = f"Bug: sums are off\n{head}\n{TWICE}"
        self.assertEqual(Patches(self.workspace).load("S01"), parse("S01", patch))

    def test_replacements_are_made_in_order_and_an_empty_line_is_context(self) -> None:
        self.file("lsm/a.h", "one\ntwo")
        second = "-  return x * x;\n+  return 0;\n }\n\n+int y;\n"
        self.file(NAME, f"{BUG}File: lsm/a.h\n-two\n+three\n{FILE}{second}")
        patches = Patches(self.workspace)
        sums = SOURCE.replace("x + x;\n}\n\n", "0;\n}\n\nint y;\n")
        expected = {"lsm/a.h": "one\nthree", "lsm/sums.cc": sums}
        self.assertEqual(patches.load("S01").changed_texts(patches.read), expected)

    def test_a_wrong_format_is_reported_with_its_line(self) -> None:
        self.assert_errors(
            (f"# Sums.\nTasks: 1-twice\n{BUG}", "2: expected 'Bug ID: title', or a comment"),
            (f"{BUG}\nBug: no id\n", "7: expected 'Bug ID: title', such as"),
            (f"{HEAD}Bug S02 lacks a colon\n{FILE}{CHANGE}", "1: the bug has no line 'File: PATH'"),
            (f"{BUG}Bug S02 lacks a colon\n", "6: expected 'Bug ID: title', such as"),
            (HEAD + CHANGE, "3: a line 'File: PATH' must come before the changed lines"),
            (f"{HEAD}File: ../sums.cc\n{CHANGE}", "3: expected one path from the root"),
            (f"{HEAD}File:\n{CHANGE}", "3: expected one path from the root"),
            (f"{BUG}}}\n", "6: expected a line that begins with '-', '+' or a space"),
            (f"{HEAD}{FILE} }}\n", "3: no line with '-' or '+' follows"),
            (f"{HEAD}{FILE}+int y;\n", "3: new lines need a line of context"),
            (BUG.replace("Tasks", "Task"), "1: has neither a line 'Tasks: …' nor"),
            (BUG.replace("1-twice", "1-twise"), "1: no task '1-twise'; did you mean"),
            (f"{BUG}\n{BUG}", f"7: {NAME}:1 has the ID S01, too"),
        )

    def test_old_text_that_does_not_occur_once_is_reported_with_its_line(self) -> None:
        self.assert_errors(
            (BUG.replace("sums.cc", "gone.cc"), "3: there is no file lsm/gone.cc"),
            (f"{HEAD}{FILE}+int y;\n-return x;\n", "5: lsm/sums.cc has no line 'return x;'"),
            (f"{BUG} }}\n }}\n", "7: lsm/sums.cc has no line '}' after the lines above"),
            (f"{HEAD}{FILE}-}}\n", "3: the old text occurs 2 times in lsm/sums.cc (lines 3, 7)"),
            (BUG.replace("x * x", "x + x"), "1: the replacements change nothing"),
        )

    def test_a_loose_patch_needs_an_id_of_its_own(self) -> None:
        self.mutant("S01", "Tasks: 1-thrice", THRICE)
        self.assert_errors((BUG, "1: teaching/planted-bugs/S01.patch has the ID S01, too"))

    def test_bugs_run_together_with_loose_patches(self) -> None:
        self.file(NAME, BUG.replace("S01", "S03").replace("x + x", "x - x") + BUG)
        self.mutant("S02", "Tasks: 1-twice", TWICE)
        self.file("teaching/planted-bugs/pairs.txt", "S01+S03\n")
        _, _, found = self.run_all()
        self.assertEqual([one["id"] for one in found], ["S01", "S02", "S03", "S01+S03"])
        self.assertEqual([one["verdict"] for one in found], ["killed"] * 2 + ["does_not_apply"] * 2)
        why = f"{NAME}:4: lsm/sums.cc has no line '  return x - x;'"
        self.assertEqual(found[2]["sentence"], why)

    def test_a_flag_prints_a_bug_as_a_patch(self) -> None:
        self.file(NAME, BUG)
        printed = self.printed_by("--patch", "S01")
        self.assertEqual(printed, f"Bug: sums are off\nTasks: 1-twice\n\n{TWICE}")
        self.assertIsNone(apply(self.root, printed))
        with self.assertRaisesRegex(Failure, f"S01 does not apply: {NAME}:4: "):
            self.printed_by("--patch", "S01")
        with self.assertRaisesRegex(UsageError, "no mutant 'S02'"):
            self.printed_by("--patch", "S02")
        with self.assertRaisesRegex(UsageError, "--patch excludes"):
            self.printed_by("--patch", "S01", "--list")


class WrittenTest(unittest.TestCase):
    def test_written_replacements_make_the_same_change(self) -> None:
        common = ["", "}", "  return x;", "  a line that is long and occurs often;"]
        for seed in range(300):
            draw = random.Random(seed)
            old = ["// First.", *draw.choices(common, k=draw.randrange(20)), "// Last."]
            new = list(old)
            for _ in range(draw.randint(1, 3)):
                at = draw.randrange(len(new))
                new[at : at + draw.randrange(3)] = [*draw.choices(common, k=2), "wrong"]
            before, after = ("\n".join([*lines, ""]) for lines in (old, new))
            (bug,) = bug_file.parse("", HEAD + "\n".join(bug_file.written("a", before, after)))
            expected = bug_file.diff_of("a", before, after)
            self.assertEqual(bug.diff({"a": before}.get), expected, seed)
