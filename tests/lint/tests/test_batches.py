"""Tests that clang-tidy finds the same in a batch as in each of its sources."""

import json
import os
import re
import shutil
import unittest
from unittest import mock

from tests.lint import batches, clang_tidy
from tinykv.workspace import here

from tests.tools.helpers import ScratchTest


class PlanTest(ScratchTest):
    def source(
        self, name: str, text: str = "", flags: str = "", header: str = ""
    ) -> batches.Source:
        files = [self.file(f"{name}.cc", text), self.file(f"{name}.h", header)]
        return batches.Source(files[0], (flags,), frozenset(files))

    def plan(self, *sources: batches.Source) -> list[str]:
        return ["".join(one.path.stem for one in batch) for batch in batches.plan(sources)]

    def test_a_batch_has_equal_flags(self) -> None:
        sources = self.source("a"), self.source("b", flags="-DB"), self.source("c")
        self.assertEqual(self.plan(*sources), ["ac", "b"])

    def test_a_batch_is_bounded(self) -> None:
        sources = [self.source(f"s{n}") for n in range(batches.SOURCES_MAX + 1)]
        self.assertEqual(list(map(len, batches.plan(sources))), [batches.SOURCES_MAX, 1])

    def test_sources_that_declare_the_same_name_are_separated(self) -> None:
        for text in (
            "int main() {}",
            "constexpr int kA = 1;",
            "struct A final : B {",
            "using A = B;",
        ):
            self.assertEqual(self.plan(self.source("a", text), self.source("b", text)), ["a", "b"])
        private, public = self.source("a", "class Row {"), self.source("b", header="class Row {")
        self.assertEqual(self.plan(private, public), ["a", "b"])
        self.assertEqual(self.plan(public, private), ["b", "a"])

    def test_members_tests_and_declared_functions_do_not_separate(self) -> None:
        text = "namespace x {\nusing y::Z;\nvoid A::Run(Z) {}\nTEST(A, B) {}\nvoid Known() {}\n}"
        sources = [self.source(name, text, header="void Known();") for name in "ab"]
        self.assertEqual(self.plan(*sources), ["ab"])


@unittest.skipUnless(shutil.which(clang_tidy.CLANG_TIDY), "needs clang-tidy")
class FindingsTest(ScratchTest):
    def setUp(self) -> None:
        super().setUp()
        shutil.copy(here().root / ".clang-tidy", self.root)
        self.enterContext(mock.patch.dict(os.environ, XDG_CACHE_HOME=str(self.root / "cache")))
        self.runs = self.enterContext(mock.patch.object(clang_tidy, "run", wraps=clang_tidy.run))
        self.file("tools/x.h", "#pragma once\nnamespace x {\nint Shared();\n}\n")

    def analyse(self, *names: str) -> list[str]:
        """Returns the place and the check of each finding in these files, by default in all."""
        sources = sorted(self.root.glob("tools/*.cc"))
        flags = f"-I{self.root} -Wall -Wshadow -Werror -std=c++23"
        commands = [{"file": str(s), "command": f"g++ {flags} -o s.o -c {s}"} for s in sources]
        self.file("build/lint/compile_commands.json", json.dumps(commands))
        self.runs.reset_mock()
        files = [self.root / name for name in names] or sources
        self.outcome = clang_tidy.analyse(self.workspace, files, lambda _: None, bool(names))
        pattern = r"tools/(\S+:\d+):\d+: .*\[([\w-]+)"
        return [re.match(pattern, one).expand(r"\1 \2") for one in self.outcome.findings]

    def test_one_run_finds_what_only_main_files_and_headers_show(self) -> None:
        self.file("tools/y.h", "#pragma once\ninline int* Null() { return 0; }\n")
        self.file("tools/a.cc", '#include "tools/x.h"\nnamespace alias = x;')
        self.file(
            "tools/b.cc", '#include "tools/x.h"\n#include "tools/x.h"\nconst int kUnused = 1;\n'
        )
        self.file("tools/c.cc", '#include "tools/y.h"\nint Defined() { return 1; }\nint BadName;\n')
        expected = [
            "a.cc:2 misc-unused-alias-decls",
            "b.cc:2 readability-duplicate-include",
            "b.cc:3 clang-diagnostic-unused-const-variable",
            "c.cc:3 readability-identifier-naming",
            "y.h:2 modernize-use-nullptr",
        ]
        self.assertEqual(self.analyse(), expected)
        self.assertEqual(self.runs.call_count, 1)
        self.assertEqual(self.analyse("tools/a.cc", "tools/y.h"), [expected[0], expected[-1]])

    def test_a_later_source_does_not_hide_an_unused_using(self) -> None:
        using = '#include "tools/x.h"\nusing x::Shared;\n'
        self.file("tools/a.cc", using)
        self.file("tools/b.cc", using + "int Use() { return Shared(); }\n")
        self.assertEqual(self.analyse(), ["a.cc:2 misc-unused-using-decls"])

    def test_sources_cause_no_findings_in_each_other(self) -> None:
        self.file("tools/a.cc", "int count;\n#define MACRO 1\n")
        self.file("tools/b.cc", "int Get(int count) { return count; }\n")
        self.file("tools/c.cc", "#ifdef MACRO\n#error clash\n#endif\n")
        self.assertEqual(self.analyse(), [])
        self.assertEqual((self.outcome.analysed, self.runs.call_count), (3, 3))

    def test_a_compile_error_hides_no_other_finding(self) -> None:
        self.file("tools/a.cc", "static_assert(false);\n")
        self.file("tools/b.cc", "const int kUnused = 1;\n")
        expected = [
            "a.cc:1 clang-diagnostic-error",
            "b.cc:1 clang-diagnostic-unused-const-variable",
        ]
        self.assertEqual(self.analyse(), expected)

    def test_only_changed_sources_and_those_with_findings_are_read_again(self) -> None:
        self.file("tools/x.h", "#pragma once\nextern int BadName;\n")
        for name, text in {"a": '#include "tools/x.h"\n', "b": "int b;\n", "c": "int c;\n"}.items():
            self.file(f"tools/{name}.cc", text)
        first = self.analyse()
        self.file("tools/b.cc", "int changed;\n")
        self.assertEqual(self.analyse(), first)
        self.assertEqual(first, ["x.h:2 readability-identifier-naming"])
        self.assertEqual((self.outcome.analysed, self.outcome.unchanged), (2, 1))
