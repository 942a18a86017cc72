"""Tests the house rules on imports."""

from tinykv.console import Failure

from teaching.handout import tree
from tests.lint import source
from tests.lint.imports import cycles, upwards
from tests.tools.helpers import ScratchTest


class ImportCyclesTest(ScratchTest):
    def places(self, text):
        """Returns the places of the findings. Package a imports b, which imports the module c."""
        self.file("tools/tinykv/p/a/one.py", "from . import two\nfrom ..b.one import name\n")
        self.file("tools/tinykv/p/b/deep/two.py", "from ... import c\n")
        self.file("tools/tinykv/p/c.py", text)
        found = cycles(self.workspace)
        return [line.split(": ")[0].removeprefix("tools/tinykv/p/") for line in found]

    def test_each_import_of_a_cycle_is_named(self):
        for text in ("from .a import two", "from . import a", "import tinykv.p.a.two"):
            self.assertCountEqual(self.places(text), ["a/one.py:2", "b/deep/two.py:1", "c.py:1"])

    def test_other_imports_are_allowed(self):
        for text in ("import a", "from .. import a"):
            self.assertEqual(self.places(text), [])

    def test_an_import_inside_a_function_counts(self):
        self.assertIn("c.py:2", self.places("def f():\n    from . import a"))

    def test_a_cycle_may_lead_through_all_top_level_folders(self):
        self.file("benchmarks/a.py", "from teaching.b import one\n")
        self.file("teaching/b/one.py", "lazy from tests.c import one\n")
        self.file("tests/c/one.py", "from tools.packaging.d import one\n")
        self.file("tools/packaging/d/tests/test_one.py", "from benchmarks import a\n")
        self.assertEqual(cycles(self.workspace), [])
        self.file("tools/packaging/d/one.py", "from benchmarks import a\n")
        self.assertEqual(len(cycles(self.workspace)), 4)

    def test_a_broken_file_is_named(self):
        for text in ("from", "from .... import a", "\0"):
            self.assertRaisesRegex(Failure, "p/c.py: cannot read", self.places, text)


class UpwardsTest(ScratchTest):
    def test_the_course_imports_nothing_that_handouts_lack(self):
        self.assertCountEqual(source.ABOVE_THE_COURSE, tree.ABOVE_THE_COURSE)
        self.file("teaching/a.py", "import tests.b\n")
        self.file("tools/tinykv/a.py", "import testscenarios\nfrom . import test\n")
        self.assertEqual(upwards(self.workspace), [])
        for text in ("import tests", "from tools import packaging", "lazy from teaching import a"):
            self.file("tools/tinykv/a.py", f"\n{text}\n")
            (finding,) = upwards(self.workspace)
            self.assertRegex(finding, "^tools/tinykv/a.py:2: imports .*, which hand-outs lack")
