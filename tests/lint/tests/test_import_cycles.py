"""Tests the house rule on import cycles."""

from tests.lint.import_cycles import cycles
from tests.tools.helpers import ScratchTest


class ImportCyclesTest(ScratchTest):
    def places(self, text):
        """Returns the places of the findings. Package a imports b, which imports the module c."""
        self.file("tools/tinykv/p/a/one.py", "from . import two\nfrom ..b.one import name\n")
        self.file("tools/tinykv/p/b/deep/two.py", "from ... import c\n")
        self.file("tools/tinykv/p/c.py", text)
        return [line.split(": ")[0].removeprefix("tools/tinykv/p/") for line in cycles(self.root)]

    def test_each_import_of_a_cycle_is_named(self):
        for text in ("from .a import two", "from . import a", "import tinykv.p.a.two"):
            self.assertCountEqual(self.places(text), ["a/one.py:2", "b/deep/two.py:1", "c.py:1"])

    def test_other_imports_are_allowed(self):
        for text in ("import a", "from .. import a"):
            self.assertEqual(self.places(text), [])

    def test_an_import_inside_a_function_counts(self):
        self.assertIn("c.py:2", self.places("def f():\n    from . import a"))

    def test_a_cycle_may_lead_through_the_product(self):
        self.file("tools/tinykv/a/one.py", "from product.b import one\n")
        self.file("tools/product/b/one.py", "from tinykv import c\n")
        self.file("tools/product/b/tests/test_one.py", "from tinykv import a\n")
        self.assertEqual(cycles(self.root), [])
        self.file("tools/product/b/two.py", "from tinykv.a import two\n")
        self.assertEqual(len(cycles(self.root)), 2)

    def test_a_broken_file_is_named(self):
        for text in ("from", "from .... import a", "\0"):
            self.assertEqual(self.places(text), ["c.py"])
