"""Tests the sentences about compiler errors, with messages recorded from real mistakes."""

import os
import re
import string
import subprocess
from pathlib import Path
from unittest import mock

from tinykv import build, compiler_errors, compiler_rules
from tinykv.build_failure import CompileError
from tinykv.grade.report import error_place, first_errors
from tinykv.workspace import EDITABLE

from .grade.test_grader import GradeTest
from .helpers import printed

CASES = Path(__file__).with_name("compiler_errors.txt")

PUSH_BACK = """\
bits/alloc_traits.h: In instantiation of ‘static constexpr void construct()’:
bits/stl_vector.h:1411:30:   required from ‘constexpr void push_back()’
 1411 |             _Alloc_traits::construct(this->_M_impl, this->_M_impl._M_finish,
      |             ~~~~~~~~~~~~~~~~~~~~~~~~^~~~~~~~~~~~~~~~~~~~~~~~~~~~~~~~~~~~~~~~
a.cc:2:58:   required from here
    2 |   w.push_back(c);
      |   ~~~~~~~~~~~^~~
bits/alloc_traits.h:716:28: error: no matching function for call to \
‘construct_at(tinykv::raftstore::Command*&, const tinykv::raftstore::Command&)’
"""
PUSH_BACK_OF_CLANG = """\
bits/alloc_traits.h:716:4: error: no matching function for call to 'construct_at'
a.cc:2:49: note: in instantiation of member function 'std::vector<Command>::push_back' \
requested here
bits/stl_construct.h:96:5: note: candidate template ignored: constraints not satisfied
bits/stl_construct.h:94:37: note: because '::new ((void *)0) _Tp(std::declval<_Args>()...)' \
would be invalid: call to implicitly-deleted copy constructor of 'tinykv::raftstore::Command'
"""
MACRO = """\
a.cc: In member function ‘asio::awaitable<absl::debian3::Status> tinykv::Raw::Scan()’:
common/base/status.h:109:34: error: could not convert ‘tkv_status’ from ‘absl::debian3::Status’ \
to ‘asio::awaitable<absl::debian3::Status>’
  109 |     if (!tkv_status.ok()) return tkv_status; \\
      |                                  ^~~~~~~~~~
a.cc:2:3: note: in expansion of macro ‘TKV_RETURN_IF_ERROR’
"""

# Tests add a mistake to this function, and compile it with the installed compiler.
PRELUDE = """\
#include <map>
#include <vector>
struct Command { Command(); Command(Command&&); };
void F(Command& command, std::vector<Command>& waiting, const std::map<int, int>& seats) {
"""
COPIES = ("waiting.push_back(command);  // error: a copy", "auto all = waiting;")


class CompilerErrorsTest(GradeTest):
    def about(self, output):
        return "".join(compiler_errors.about_first_error(self.workspace, output))

    def compiled(self, code: str, language: str = "C.UTF-8") -> str:
        self.file("a.cc", f"{PRELUDE}  {code}\n}}\n")
        command = ["g++", "-std=c++23", "-fsyntax-only", "a.cc"]
        english = os.environ | {"LC_ALL": "C", "LANG": language}  # LANG chooses the bullets.
        return subprocess.run(
            command, cwd=self.root, env=english, capture_output=True, encoding="utf-8"
        ).stderr

    def test_each_recorded_error_gets_its_sentence_with_any_quotes(self):
        for case in CASES.read_text(encoding="utf-8").split("\n\n")[1:]:
            code, message, piece = case.splitlines()
            self.file("a.cc", f"\n  {code}\n")
            for text in (message, re.sub("[‘’]", "'", message)):
                with self.subTest(code):
                    wanted = "^$" if piece == "-" else rf"^a\.cc:2: .*{re.escape(piece)}"
                    self.assertRegex(self.about(f"a.cc:2:5: {text}"), wanted)

    def test_each_pattern_has_the_words_that_its_sentence_needs(self):
        for rule in (*compiler_rules.RULES, *compiler_rules.WARNINGS):
            needed = {name for _, name, _, _ in string.Formatter().parse(rule.sentence) if name}
            for pattern in rule.patterns:
                known = {*re.compile(pattern).groupindex, *re.compile(rule.code).groupindex}
                self.assertLessEqual(needed, known, pattern)

    def test_an_error_in_a_template_names_the_line_that_uses_it(self):
        for output in (PUSH_BACK, PUSH_BACK_OF_CLANG):
            self.assertRegex(
                self.about(output), r"^a\.cc:2: a `Command` cannot be copied; .* is\.$"
            )

    def test_an_error_in_a_macro_names_the_line_that_uses_it(self):
        self.file("a.cc", "\n  TKV_RETURN_IF_ERROR(C());\n")
        self.assertRegex(self.about(MACRO), r"^a\.cc:2: .*`TKV_CO_RETURN_IF_ERROR`")
        self.assertEqual(error_place(first_errors(MACRO)), "a.cc:2:3")

    def test_the_errors_of_the_installed_compiler_are_located_and_explained(self) -> None:
        for code, language in zip(COPIES, ("C", "C.UTF-8"), strict=True):
            output = self.compiled(code, language)
            with self.subTest(code):
                self.assertRegex(self.about(output), r"^a\.cc:5: a `Command` cannot be copied")
                shown = first_errors(output)
                self.assertRegex(error_place(shown) or "", r"^a\.cc:5:\d+$")
                self.assertRegex(shown, r"(?s)required from here\n.*: error: .*construct_at")
                self.assertEqual(shown.count("required from"), 1, shown)

    def test_const_is_blamed_only_if_an_overload_would_fit_without_it(self) -> None:
        self.assertIn("the object is `const`", self.about(self.compiled("seats.erase(1);")))
        self.assertEqual(self.about(self.compiled("seats.find(command);")), "")

    def test_only_the_first_error_and_only_the_students_files_count(self):
        self.assertEqual(self.about(f"a.cc:1:1: error: expected ‘;’\n{PUSH_BACK}"), "")
        self.assertEqual(self.about("ninja: build stopped"), "")
        self.file(EDITABLE, "b.cc\n")
        self.assertEqual(self.about(PUSH_BACK), "")

    def test_a_const_map_is_blamed_only_for_its_brackets(self):
        error = "a.cc:1:2: error: passing ‘const std::map<int, int>’ as ‘this’ argument discards "
        error += "qualifiers\nstl_map.h:1:2: note:   "
        error += "in call to ‘std::map<_Key, _Tp>::operator[](int&&)’"
        self.assertIn("`.at(key)`", self.about(error))
        self.assertIn("the object is `const`", self.about(error.replace("operator[]", "erase")))

    def test_the_report_has_the_sentence_below_the_error(self):
        self.tasks("passes")
        self.build.side_effect = CompileError("", PUSH_BACK.replace("a.cc", f"{self.root}/a.cc"))
        report = self.grade()
        self.assertRegex(
            report.compiler_output["grade-1"], r"construct_at.*\n\na\.cc:2: a `Command`"
        )
        self.assertEqual(
            report.next_step.lines, ["Next step: repair the compiler error at a.cc:2:58"]
        )

    def test_a_build_explains_a_missing_return_and_a_missing_co_await(self):
        self.file("a.cc", "  Write();\n}\n")

        def follow(_command, on_line, **_):
            on_line(
                "a.cc:1:8: warning: ignoring returned value of type "
                "‘asio::awaitable<absl::debian3::Status>’, declared with attribute ‘nodiscard’"
            )
            on_line("a.cc:2:1: warning: control reaches end of non-void function [-Wreturn-type]")
            on_line("a.cc:2:1: warning: unused variable ‘a’ [-Wunused-variable]")
            return 0

        with mock.patch.object(build, "follow", follow):
            out = printed(build.compile_targets, self.workspace, "release", [])
        self.assertRegex(out, r"\na\.cc:1: .*`co_await`\.\na\.cc:2: .*`return`.*\n\Z")
