"""Tests the budget of the first builds, with a real ninja and made-up objects."""

import platform
from unittest import mock

from tests import build_budget
from tests.tools.helpers import ScratchTest
from tinykv.build import BIN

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
        with mock.patch.object(build_budget, "BUDGETS", BUDGETS):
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

    def waste(self, grader_object, content=""):
        rule = "rule cxx\n  command = c++ -o $out -c a.cc\n"
        plan = f"build {grader_object}: cxx\nbuild all grade-2b: phony {grader_object}\n"
        self.file("build/release/build.ninja", rule + plan)
        self.file(f"build/release/{grader_object}", content)
        with mock.patch("shutil.which", return_value="ccache"):
            failed = build_budget.check_waste(self.workspace, ["grade-2b"]).failed
        return [case.name for case in failed]

    def test_a_grader_may_need_only_its_own_and_earlier_stages(self):
        self.assertEqual(self.waste("stage1-standalone/a.o"), [])
        self.assertEqual(self.waste("graders/stage2/a.o"), [])
        for name in ("stage3-multiraft/a.o", "graders/stage3/a.o"):
            self.assertEqual(self.waste(name), ["grade-2b compiles a later stage"])

    def test_no_object_may_contain_the_path_of_the_checkout(self):
        failed = self.waste("a.o", f"{self.root}/docs")
        self.assertEqual(failed, ["objects contain the checkout's path"])
