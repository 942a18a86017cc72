"""Tests the sentences about compiler errors, with messages recorded from real mistakes."""

from __future__ import annotations

import contextlib
import io
import re
import string
from pathlib import Path
from unittest import mock

from tinykv import build, compiler_errors, compiler_rules
from tinykv.build_failure import CompileError
from tinykv.workspace import EDITABLE

from .grade.test_grader import GradeTest

CASES = Path(__file__).with_name("compiler_errors.txt")

PUSH_BACK = """\
/usr/include/c++/12/bits/alloc_traits.h: In instantiation of ‘static constexpr void construct()’:
/usr/include/c++/12/bits/stl_vector.h:1281:30:   required from ‘constexpr void push_back()’
a.cc:2:58:   required from here
/usr/include/c++/12/bits/alloc_traits.h:518:28: error: no matching function for call to \
‘construct_at(tinykv::raftstore::Command*&, const tinykv::raftstore::Command&)’
"""
PUSH_BACK_OF_CLANG = """\
/usr/include/c++/12/bits/alloc_traits.h:518:4: error: no matching function for call to \
'construct_at'
a.cc:2:49: note: in instantiation of member function 'std::vector<Command>::push_back' \
requested here
/usr/include/c++/12/bits/stl_construct.h:94:5: note: candidate template ignored: substitution \
failure: call to implicitly-deleted copy constructor of 'tinykv::raftstore::Command'
"""
WHOLE_VECTOR = """\
a.cc:2:55:   required from here
/usr/include/c++/12/bits/stl_uninitialized.h:90:56: error: static assertion failed: result type \
must be constructible from input type
a.cc:2:55:   required from here
/usr/include/c++/12/bits/stl_construct.h:115:28: error: no matching function for call to \
‘construct_at(tinykv::raftstore::Command*&, const tinykv::raftstore::Command&)’
"""
MACRO = """\
a.cc: In member function ‘asio::awaitable<absl::debian3::Status> tinykv::Raw::Scan()’:
common/base/status.h:109:34: error: could not convert ‘tkv_status’ from ‘absl::debian3::Status’ \
to ‘asio::awaitable<absl::debian3::Status>’
common/base/status.h:109:34: note: in definition of macro ‘TKV_RETURN_IF_ERROR’
"""
USES_MACRO = """\
absl::Status Check() {
  TKV_RETURN_IF_ERROR(A());
}
asio::awaitable<absl::Status> Raw::Scan() {
  // TKV_RETURN_IF_ERROR(B());
  TKV_RETURN_IF_ERROR(C());
}
"""


class CompilerErrorsTest(GradeTest):
    def about(self, output):
        return "".join(compiler_errors.about_first_error(self.workspace, output))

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
        for output in (PUSH_BACK, PUSH_BACK_OF_CLANG, WHOLE_VECTOR):
            self.assertRegex(
                self.about(output), r"^a\.cc:2: a `Command` cannot be copied; .* is\.$"
            )

    def test_an_error_in_a_macro_names_the_line_that_uses_it(self):
        self.file("a.cc", USES_MACRO)
        self.assertRegex(self.about(MACRO), r"^a\.cc:6: .*`TKV_CO_RETURN_IF_ERROR`")
        self.file("a.cc", USES_MACRO.replace("// TKV_RETURN_IF_ERROR(B());", "auto f = [&] {"))
        self.assertEqual(self.about(MACRO), "")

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

        with (
            mock.patch.object(build, "follow", follow),
            contextlib.redirect_stdout(io.StringIO()) as out,
        ):
            build.compile_targets(self.workspace, "release", [])
        self.assertRegex(out.getvalue(), r"\na\.cc:1: .*`co_await`\.\na\.cc:2: .*`return`.*\n\Z")
