"""Tests the budget of the first builds, with a real ninja and made-up objects."""

import contextlib
import io
import platform
from unittest import mock

from tinykv.build import BIN
from tinykv.product import build_budget

from .helpers import ScratchTest

NINJA = f"""
rule cxx
  command = c++ -o $out -c a.cc
build server.o: cxx
build test.o: cxx
build grader.o: cxx
build bench.o: cxx
build {" ".join(BIN.values())}: phony server.o
build grade-1: phony server.o grader.o
build a_test: phony server.o test.o
"""
BUDGETS = {f"GNU 12 on {platform.machine()}": {"up": 2, "test": 2, "grade 1": 3}}


class BudgetTest(ScratchTest):
    def check(self, version="12.2.0", **mebibytes):
        self.file("build/release/build.ninja", NINJA)
        self.file(
            "build/release/CMakeFiles/3.25.1/CMakeCXXCompiler.cmake",
            f'set(CMAKE_CXX_COMPILER_ID "GNU")\nset(CMAKE_CXX_COMPILER_VERSION "{version}")\n',
        )
        for name, size in {"server": 2, "test": 1, "grader": 1, "bench": 9, **mebibytes}.items():
            self.file(f"build/release/{name}.o", "." * (size << 20))
        with (
            mock.patch.object(build_budget, "BUDGETS", BUDGETS),
            contextlib.redirect_stdout(io.StringIO()),
        ):
            return build_budget.check(self.workspace, ["a_test", "grade-1"])

    def test_each_command_pays_only_for_what_it_adds(self):
        self.assertEqual(str(self.check()), "3 passed, 0 failed")

    def test_a_larger_object_fails_the_commands_that_need_it(self):
        failed = self.check(server=3).failed
        self.assertEqual([case.name[14:] for case in failed], ["up", "grade 1"])
        self.assertIn("3.0 MiB: server.o", failed[0].message)
        self.assertEqual([case.name for case in self.check(test=2).failed], ["build budget: test"])

    def test_another_compiler_is_reported_as_skipped(self):
        counted = self.check("14.1.0", server=3)
        self.assertEqual((counted.passed, counted.failed, len(counted.skipped)), (0, [], 1))
