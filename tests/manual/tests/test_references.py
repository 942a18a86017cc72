"""Tests that the library's tables of options match the code."""

import re
import unittest

from tinykv.workspace import here

ROOT = here().root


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
