"""Tests which files clang-tidy reads, and what it finds."""

from __future__ import annotations

import contextlib
import io
import json
import os
import re
import shutil
import unittest
from unittest import mock

from tinykv.workspace import here

from tests.lint import clang_tidy, new_files
from tests.tools.helpers import ScratchTest


class HeaderTest(ScratchTest):
    def test_a_header_is_read_through_one_source_that_includes_it(self) -> None:
        header, covered = self.file("a.h"), self.file("b.h")
        self.file("between.h", '#include "a.h"\n#include "between.h"\n#include "missing.h"\n')
        new = self.file("new.cc", '#include "b.h"\n')
        users = [self.file(f"user{n}.cc", '#include "between.h"\n#include "b.h"\n') for n in (1, 2)]
        compiled = [self.file("c.cc"), *users, new]
        for files, sources in (([new, covered], [new]), ([header, new], [new, users[0]])):
            self.assertEqual(clang_tidy.sources_for(self.root, files, compiled), sources)


@unittest.skipUnless(shutil.which(clang_tidy.CLANG_TIDY), "needs clang-tidy")
class FindingsTest(ScratchTest):
    def setUp(self) -> None:
        super().setUp()
        shutil.copy(here().root / ".clang-tidy", self.root)
        self.enterContext(mock.patch.dict(os.environ, XDG_CACHE_HOME=str(self.root / "cache")))
        self.enterContext(mock.patch("tinykv.build.prepare_editor"))
        self.enterContext(mock.patch.object(clang_tidy, "PRECOMPILED", ["cstdint"]))
        self.runs = self.enterContext(
            mock.patch.object(clang_tidy, "analyse", wraps=clang_tidy.analyse)
        )

    def analyse(self, *names: str, rereads: bool = False) -> list[str]:
        """Returns the place and the check of each finding in these files."""
        flags = f"-I{self.root} -isystem {self.root}/proto/gen -O2 -Wall -std=c++23"
        commands = [
            {"directory": str(self.root), "file": str(one), "command": f"g++ {flags} -o o -c {one}"}
            for one in self.root.glob("*.cc")
        ]
        self.file("build/lint/compile_commands.json", json.dumps(commands))
        with contextlib.redirect_stdout(io.StringIO()):
            findings = new_files.analyse(self.workspace, names, rereads)
        return [re.match(r"(\S+:\d+):\d+: .*\[([\w-]+)", one).expand(r"\1 \2") for one in findings]

    def test_only_the_named_sources_and_headers_have_findings(self) -> None:
        self.file("new.h", "#pragma once\ninline int* Null() { return 0; }\n")
        self.file("old.h", "#pragma once\nextern int Old;\n")
        self.file("old.cc", "int Older;\n")
        for name in ("a_test.cc", "b.cc"):
            self.file(name, '#include "new.h"\n#include "old.h"\nstd::int8_t BadName;\n')
        expected = [f"{name}:3 readability-identifier-naming" for name in ("a_test.cc", "b.cc")]
        expected.append("new.h:2 modernize-use-nullptr")
        self.assertEqual(self.analyse("a_test.cc", "b.cc", "new.h"), expected)

    def test_only_changed_files_and_those_with_findings_are_read_again(self) -> None:
        names = ("a.cc", "b.cc", "c.cc")
        for name, text in zip(names, ("int BadName;\n", "int b;\n", "int c;\n"), strict=True):
            self.file(name, text)
        first = self.analyse(*names)
        self.file("b.cc", "int changed;\n")
        self.assertEqual(self.analyse(*names), first)
        self.assertEqual(list(self.runs.call_args.args[1]), ["a.cc", "b.cc"])
        self.analyse(*names, rereads=True)
        self.assertEqual(tuple(self.runs.call_args.args[1]), names)

    def test_a_header_does_not_pass_through_a_source_that_does_not_compile(self) -> None:
        self.file("a.h", "#pragma once\n")
        self.file("a.cc", '#include "a.h"\nstatic_assert(false);\n')
        for _ in range(2):
            self.assertEqual(self.analyse("a.h"), ["a.cc:2 clang-diagnostic-error"])
