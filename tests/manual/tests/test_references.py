"""Tests that the reference of tinykv-ctl and the library's tables of options match the code."""

import re
import unittest
from pathlib import Path

from tests.manual import ctl_reference
from tinykv.workspace import here

ROOT = here().root


def has_cli11_of_debian_12() -> bool:
    """Returns whether the build uses CLI11 2.1. Other versions lay the help out differently."""
    expected = {
        ROOT / "build/release/CMakeCache.txt": "CLI11_DIR:PATH=/usr/share/",
        Path("/usr/include/CLI/Version.hpp"): 'CLI11_VERSION "2.1.',
    }
    return all(file.exists() and text in file.read_text() for file, text in expected.items())


def as_documented(default: str) -> str:
    """Returns a default value of C++ as the manual writes it."""
    forms = {
        r"std::chrono::seconds\((\d+)\)": r"\1 s",
        r"std::chrono::milliseconds\((\d+)\)": r"\1 ms",
        r"(\d+) << 20": r"\1 MiB",
        r"nullptr|\{\}": "none",
        r"RandomSeed\(\)": "random",
        r"DefaultIsolation\(\)": "kSerializable",
        '"': "",
    }
    for pattern, form in forms.items():
        default = re.sub(pattern, form, default)
    return default


class ReferencesTest(unittest.TestCase):
    maxDiff = None

    @unittest.skipUnless(ctl_reference.PROGRAM.exists(), "tinykv-ctl is not built")
    @unittest.skipUnless(has_cli11_of_debian_12(), "the page has the layout of CLI11 2.1")
    def test_the_reference_of_ctl_is_its_help(self) -> None:
        current = ctl_reference.reference(ctl_reference.PROGRAM)
        self.assertIn("\nUsage: tinykv-ctl region split ", current)
        page = ctl_reference.PAGE.read_text(encoding="utf-8")
        self.assertEqual(page, current, f"run: {ctl_reference.UPDATE}")

    def test_the_library_lists_each_option_with_its_default(self) -> None:
        page = (ROOT / "docs/use/cpp.md").read_text(encoding="utf-8").replace("`", "")
        for struct, header in (
            ("ClientOptions", "client_options.h"),
            ("TransactionOptions", "txn/transaction_options.h"),
        ):
            code = (ROOT / "common/client" / header).read_text(encoding="utf-8")
            members = re.findall(r"(?m)^  \w.* (\w+) = (.+);", code)
            table = page.split(f"| {struct} |")[1].split("\n\n")[0]
            rows = dict(re.findall(r"(?m)^\| (\w+) \| (.+?) \|", table))
            self.assertIn("deadline", rows)
            self.assertEqual(rows, {name: as_documented(value) for name, value in members})
