"""Tests that ./tinykv grade recognises the two bugs of GCC 12 with coroutines."""

from __future__ import annotations

import shutil
import subprocess
import unittest

from tinykv import holes
from tinykv.build_failure import CompileError
from tinykv.files import listed
from tinykv.grade import report, traps
from tinykv.workspace import EDITABLE, here

from .test_grader import GradeTest

PRELUDE = """\
#include <coroutine>
#include <initializer_list>
struct Job : std::suspend_never {
  struct promise_type {
    Job get_return_object() { return {}; }
    std::suspend_never initial_suspend() { return {}; }
    std::suspend_never final_suspend() noexcept { return {}; }
    void return_void() {}
    void unhandled_exception() {}
  };
};
struct Key {  // It points into itself, like a short string.
  Key() {}
  Key(const Key&) {}
  ~Key() { if (self != this) __builtin_trap(); }
  Key* self = this;
};
struct Keys { Keys(std::initializer_list<Key>) {} };
Job Run(Keys) { return {}; }
template <typename F> Job Visit(F) { return {}; }
"""
LIST = """\
Job Other() { co_await Elsewhere({1}); }
Job Handle(Key key) {
  co_await Visit([&] { return Keys{key}; });
  co_await Run({key});
}
"""
ERROR = "a.cc:5:1: error: array used as initializer\na.cc:5: confused by earlier errors"
LAMBDA = "Job Handle(Key key) {\n  co_await Visit([key] {});\n}\n"


def has_gcc_12() -> bool:
    if shutil.which("g++") is None:
        return False
    answer = subprocess.run(["g++", "-dumpfullversion"], capture_output=True, text=True)
    return answer.stdout.startswith("12.2.")


class TrapsTest(GradeTest):
    def copied(self, code: str) -> list[str]:
        return [what for _, what in traps.copying_lambdas(traps.code_in(self.file("b.cc", code)))]

    def advice_after(self, task: str) -> str:
        return " ".join(" ".join(report.details(self.result(task))).split())

    def test_the_compilers_error_gets_the_line_of_the_list(self) -> None:
        self.file("a.cc", LIST)
        self.build.side_effect = CompileError("failed", f"{self.root}/{ERROR}")
        self.tasks("passes")
        output = self.grade().compiler_output["grade-1"]
        self.assertTrue(output.startswith(ERROR))
        self.assertRegex(output, r"bug of GCC 12.* Look at a\.cc:4\. .*coroutines\.md")

    def test_a_list_of_literals_is_a_list(self) -> None:
        self.file("a.cc", LIST.replace("Run({key})", 'Run({"a"})'))
        self.assertIn("Look at a.cc:4.", traps.about_compiler_error(self.root, ERROR)[0])

    def test_other_errors_get_no_advice(self) -> None:
        self.assertEqual(traps.about_compiler_error(self.root, ERROR.replace("a.cc", "no.cc")), [])
        self.file("a.cc", LIST)
        self.assertEqual(traps.about_compiler_error(self.root, "a.cc:5:1: error: what?"), [])
        self.file("a.cc", LIST.replace("{key});", "keys);"))
        self.assertEqual(traps.about_compiler_error(self.root, ERROR), [])

    def test_a_crash_names_the_lambdas_of_the_student(self) -> None:
        self.file(EDITABLE, "txn/a.cc\ntxn/deleted.cc\n")
        for name in ("txn/a.cc", "txn/own/b.h", "txn/given.cc"):
            self.file(name, LAMBDA)
        text = self.advice_after("segfaults")
        self.assertRegex(text, r"txn/a\.cc:2 may be the cause: .*'key' by value.* txn/own/b\.h:2")
        self.assertNotIn("given.cc", text)
        self.assertNotIn("GCC", self.advice_after("wrong"))

    def test_other_compilers_get_no_advice(self) -> None:
        self.file(EDITABLE, "a.cc\n")
        self.file("a.cc", LAMBDA)
        for name, version, count in (("GNU", "12.2.0", 1), ("GNU", "14.1", 0), ("Clang", "12", 0)):
            self.file(
                "build/release/CMakeFiles/3.25.1/CMakeCXXCompiler.cmake",
                f'set(CMAKE_CXX_COMPILER_ID "{name}")\n'
                f'set(CMAKE_CXX_COMPILER_VERSION "{version}")\n'
                'set(CMAKE_CXX_COMPILER_VERSION_INTERNAL "")\n',
            )
            self.assertEqual(len(traps.about_crash(self.workspace, "release")), count)

    def test_copies_of_objects_are_found(self) -> None:
        for code, what in {
            "co_await F(a, [=](const R& r) -> S<T> { return r; });": "all its variables",
            "M(auto x, co_await F<A, B>([&, m = std::move(n)]() mutable {}));": "'m'",
            "std::map<int, int> m; int n; co_await F(G([n, m, this] {}));": "'m'",
            "void A(int key); J B(const std::string& key) { co_await F([key] {}); }": "'key'",
            "co_await F([&] { co_await G([*this] {}); });": "'*this'",
        }.items():
            self.assertEqual(self.copied(code), [what], code)

    def test_safe_lambdas_are_not_blamed(self) -> None:
        for code in (
            "co_await F([&] {}, [] {}, [this, &a, b = &c, d = 1] {});",
            "J F(uint64_t ts, Peer* peer) { if (a) return ts; co_await G([ts, peer] {}); }",
            "auto f = [m] {}; co_await F(f); G([m] {});",
            "co_await F([&](auto done) { Post([done = std::move(done)] {}); });",
            'co_await F(a[i], "([m] {"); // co_await F([m] {});',
            "co_await F(",
        ):
            self.assertEqual(self.copied(code), [], code)

    def test_no_solution_of_ours_is_blamed(self) -> None:
        files = [here().root / name for name in listed(here(), [".cc"])]
        for file in (file for file in files if "co_await" in file.read_text("utf-8")):
            if holes.find(file.read_text("utf-8"))[0]:
                self.assertEqual(list(traps.copying_lambdas(traps.code_in(file))), [], file)

    @unittest.skipUnless(has_gcc_12(), "g++ is not version 12.2")
    def test_the_compiler_has_both_bugs_and_a_variable_avoids_them(self) -> None:
        def built(body: str) -> str:
            code = f"Job F(Key key) {{\n  {body}\n}}\nint main() {{ F({{}}); }}\n"
            self.file("a.cc", PRELUDE + code)
            command = ["env", "LC_ALL=C", "g++", "-std=c++20", "a.cc"]
            return subprocess.run(command, cwd=self.root, capture_output=True, text=True).stderr

        advice = traps.about_compiler_error(self.root, built("co_await Run({key});"))
        self.assertIn(f"a.cc:{len(PRELUDE.splitlines()) + 2}.", advice[0])
        self.assertEqual(built("co_await Visit([key] {});"), "")
        self.assertLess(subprocess.run(["./a.out"], cwd=self.root).returncode, 0)
        named = "Keys keys = {key}; co_await Run(keys); auto f = [key] {}; co_await Visit(f);"
        self.assertEqual(built(named), "")
        self.assertEqual(subprocess.run(["./a.out"], cwd=self.root).returncode, 0)
