"""Tests each house rule on code that breaks it and on code that does not."""

from __future__ import annotations

from pathlib import PurePosixPath

from tests.lint import checks, comments, names, rules

from tests.tools.helpers import ScratchTest

# Each row has a header, files that may include it, files that must not, and a part of the reason.
INCLUDES = (
    ("common/base/status.h", "lsm/a.h", "", ""),
    ("absl/status/status.h", "common/a.h", "", ""),
    ("lsm/db.h", "stage1-standalone/a.h", "common/server/a.cc", "lower layer"),
    ("lsm/db.h", "", "misc/a.cc", "not a layer"),
    ("stage1-standalone/storage.h", "stage4-txn/a.cc", "", ""),
    ("stage1-standalone/storage.h", "", "lsm/a.h", "lsm/ is a lower layer than stage1-standalone/"),
    # The engine includes neither the protocol nor the server.
    ("proto/kvrpcpb.pb.h", "stage1-standalone/a.cc", "lsm/a.cc", "must not depend"),
    ("common/server/server.h", "stage1-standalone/a.cc", "lsm/a.cc", "must not depend"),
    ("common/storage/storage.h", "stage1-standalone/a.cc", "lsm/a.cc", "must not depend"),
    # Transactions do not include Raft, and worlds do not include tasks.
    ("stage2-raftkv/raft/raft.h", "stage4-txn/server/a.cc", "stage4-txn/txn/a.cc", "must not"),
    ("graders/stage1/tasks.h", "", "graders/cluster/a.cc", "must not depend"),
    ("graders/txn/txn_world.h", "graders/stage4/a.cc", "", ""),
    # Only tests include graders. The soak test and the fuzzers are above the graders.
    ("graders/sim/world.h", "lsm/a_test.cc lsm/a_test_util.h", "lsm/a.cc lsm/a_test.h", "lower"),
    ("graders/sim/world.h", "graders/raft/a.cc", "clients/ctl/a.cc", "lower layer"),
    ("graders/sim/world.h", "tools/tinykv/soak/a.cc", "", ""),
    ("tools/tinykv/soak/bank.h", "", "clients/ctl/a.cc", "lower layer"),
    ("lsm/a_test_util.h", "lsm/a_test.cc graders/a.cc tests/fuzz/a.cc", "lsm/a.cc", "only tests"),
    ("database/undo/plan.h", "", "graders/a.cc graders/a_test.cc", "hand-outs lack database/"),
    ("database/undo/plan.h", "tests/a.cc", "project/a.h tools/a.cc", "hand-outs lack database/"),
)


class TidyTest(ScratchTest):
    def findings(self, rule, **files: str) -> list[str]:
        """Returns the findings of a rule.

        In the names of files, __ stands for /, 0 for -, and the final _h or _cc for .h or .cc.
        """
        read = []
        for name, text in files.items():
            path = "".join(name.replace("__", "/").replace("0", "-").rsplit("_", 1)[0])
            path += "." + name.rsplit("_", 1)[1]
            self.file(path, text)
            read.append(rules.Source(PurePosixPath(path), text))
        return list(rule(self.root, read))

    def test_a_function_of_71_lines_is_too_long(self) -> None:
        body = "  x();\n"
        good = "void F() {\n" + body * 68 + "}\n"
        bad = "void F() {\n" + body * 69 + "}\n"
        self.assertEqual(self.findings(rules.short_functions, lsm__a_cc=good), [])
        (finding,) = self.findings(rules.short_functions, lsm__a_cc="\n" + bad)
        self.assertEqual(finding, "lsm/a.cc:2: F has 71 lines; at most 70")

    def test_a_file_of_601_lines_is_too_long(self) -> None:
        self.assertEqual(self.findings(rules.short_files, lsm__a_h="\n" * 600), [])
        self.assertEqual(len(self.findings(rules.short_files, lsm__a_h="\n" * 601)), 1)
        self.assertEqual(self.findings(rules.short_files, lsm__a_cc="\n" * 600), [])
        self.assertEqual(len(self.findings(rules.short_files, lsm__a_cc="\n" * 601)), 1)

    def test_a_hole_has_a_name_of_its_own(self) -> None:
        text = "void F() {\n  // >>> SOLUTION 1-a: hint\n  x();\n  // <<< SOLUTION\n}\n"
        self.assertEqual(self.findings(rules.well_formed_holes, lsm__a_cc=text), [])
        (finding,) = self.findings(rules.well_formed_holes, lsm__a_cc=text, lsm__b_cc=text)
        self.assertEqual(
            finding, "lsm/b.cc:2: hole 1-a is also at lsm/a.cc:2; each hole needs its own name"
        )
        (finding,) = self.findings(rules.well_formed_holes, lsm__a_cc="// <<< SOLUTION\n")
        self.assertEqual(finding, "lsm/a.cc:1: this hole has no beginning")

    def test_a_file_with_holes_has_nothing_else(self) -> None:
        def hole(id_: str) -> str:
            return f"void F() {{\n  // >>> SOLUTION {id_}: hint\n  x();\n  // <<< SOLUTION\n}}\n"

        good = hole("2A-a") + hole("2A-b")
        given = "void Given() {}\n"
        self.assertEqual(
            self.findings(rules.undivided_files, lsm__a_cc=good, lsm__b_cc=given), []
        )
        self.assertEqual(
            self.findings(rules.undivided_files, lsm__a_cc=good + given + hole("2B-c")),
            [
                "lsm/a.cc:13: hole 2B-c is in a file of part 2a; move it to another file",
                "lsm/a.cc:11: Given is given, and the file has holes; move one of them to another file",
            ],
        )

    def test_comments_are_sentences(self) -> None:
        good = """\
// Returns x. To find out, call it.
int x;  // Whoso list to hunt.
#include "to/do.h"  // For `nobody` and "somebody".
"""
        bad = """\
// Returns x, whoever
// asks.
int x;  // of a store
        // that leads
// Where it is.
const char* where = "// Nobody";
"""
        self.file("tools/a.py", '"""Under."""\n\n\ndef f():\n    """Whose x."""\n    # To do.\n')
        found = self.findings(
            comments.plain_comments, lsm__a_cc=bad, lsm__b_cc=good, stage40txn__a_cc=bad
        )
        expected = [
            "lsm/a.cc:1: 'whoever' in a comment",
            "lsm/a.cc:5: the comment begins with 'Where'",
            "tools/a.py:5: the comment begins with 'Whose'",
            "tools/a.py:6: the comment begins with 'To'",
        ]
        self.assertEqual([finding.partition(";")[0] for finding in found], expected)
        self.file("HANDOUT")
        self.assertEqual(self.findings(comments.plain_comments), [])

    def test_only_holes_throw(self) -> None:
        text = "void F() { throw 1; }\nvoid G() { throw; }\n"
        self.assertEqual(self.findings(rules.no_exceptions, graders__a_cc=text), [])
        self.assertEqual(
            self.findings(rules.no_exceptions, common__base__your_code_here_cc=text), []
        )
        (finding,) = self.findings(rules.no_exceptions, lsm__a_cc=text)
        self.assertEqual(finding, "lsm/a.cc:1: throws; return a Status, or TKV_CHECK an invariant")

    def test_sleeps_are_reported(self) -> None:
        text = "// sleep_for is not for us\nvoid F() { clock.sleep(1); }\n"
        self.assertEqual(self.findings(rules.no_sleeps, lsm__a_cc=text), [])
        for call in ("std::this_thread::sleep_for(x)", "usleep(1)", "sleep(1)"):
            self.assertEqual(
                len(self.findings(rules.no_sleeps, graders__a_cc=f"void F() {{ {call}; }}\n")), 1
            )

    def test_a_line_of_101_columns_is_too_long(self) -> None:
        good = "é" * 100 + "\n#include " + "x" * 100 + "\n// https://" + "x" * 100
        self.assertEqual(self.findings(rules.short_lines, lsm__a_cc=good), [])
        self.assertEqual(len(self.findings(rules.short_lines, lsm__a_cc="é" * 101)), 1)

    def test_includes_respect_the_layers(self) -> None:
        for included, allowed, refused, reason in INCLUDES:
            for path in (*allowed.split(), *refused.split()):
                with self.subTest(path, included=included):
                    source = rules.Source(PurePosixPath(path), f'#include "{included}"\n')
                    found = list(rules.layered_includes(self.root, [source]))
                    self.assertEqual(len(found), path in refused.split())
                    self.assertTrue(all(reason in finding for finding in found), found)

    def test_includes_are_paths_from_the_root(self) -> None:
        (finding,) = self.findings(
            rules.rooted_includes,
            lsm__db_h="",
            lsm__a_cc='#include "db.h"\n',
            lsm__b_cc='#include "lsm/db.h"\n',
        )
        self.assertEqual(finding, 'lsm/a.cc:1: includes "db.h"; from the root it is "lsm/db.h"')

    def test_a_source_that_cmake_does_not_name_is_found(self) -> None:
        self.file("lsm/CMakeLists.txt", "tinykv_test(t SOURCES a_test.cc x/b.cc)  # c_test.cc")
        files = {"lsm__a_test_cc": "", "lsm__x__b_cc": "", "lsm__c_test_cc": "", "lsm__d_h": ""}
        (finding,) = self.findings(rules.built_files, **files)
        self.assertIn("lsm/c_test.cc:1: no CMakeLists.txt names it", finding)

    def test_two_files_of_a_target_have_no_local_name_in_common(self) -> None:
        target = "tinykv_test(t\n  SOURCES a.cc b.cc  # c.cc\n  DEPENDS x)\n"
        self.file("lsm/CMakeLists.txt", f"{target}tinykv_library(u SOURCES c.cc d_task.cc e_task.cc)")
        clash = "lsm/b.cc:2: {} is also at lsm/a.cc:2, in the same target; rename or share one of them"
        for name, first, second in (
            ("Key", "int Key(int a) { return a; }", "long Key(long a) { return a; }"),
            ("kSize", "constexpr int kSize = 1;", "const std::string kSize(3, 'x');"),
        ):
            a, b = (f"namespace {{\n{text}\n}}  // namespace\n" for text in (first, second))
            found = self.findings(names.separate_names, lsm__a_cc=a, lsm__b_cc=b)
            self.assertEqual(found, [clash.format(name)])
            for other in ({"lsm__c_cc": b}, {"lsm__d_task_cc": a, "lsm__e_task_cc": b}):
                self.assertEqual(self.findings(names.separate_names, lsm__a_cc=a, **other), [])
        static = "\nstatic int F() {}\n"
        found = self.findings(names.separate_names, lsm__a_cc=static, lsm__b_cc=static)
        self.assertEqual(found, [clash.format("F")])
        self.file(names.BATCHES, "tinykv_large_batch(both t\n  u)")
        self.assertEqual(len(self.findings(names.separate_names, lsm__a_cc=static, lsm__c_cc=static)), 1)
        self.file("HANDOUT")
        self.assertEqual(self.findings(names.separate_names, lsm__a_cc=static, lsm__b_cc=static), [])

    def test_methods_operators_and_exported_functions_may_share_their_names(self) -> None:
        self.file("lsm/CMakeLists.txt", "tinykv_library(t SOURCES a.cc b.cc)")
        text = """\
namespace lsm {
namespace {
class %s {
  static int Get() { return 1; }
  static constexpr int kSize = 1;
};
bool operator==(%s a, %s b) { return true; }
}  // namespace
void Print(%s a) {
  const int kLocal = 1;
}
}  // namespace lsm
"""
        a, b = (text.replace("%s", name) for name in "AB")
        self.assertEqual(self.findings(names.separate_names, lsm__a_cc=a, lsm__b_cc=b), [])

    def test_a_test_that_is_switched_off_is_found(self) -> None:
        off = "\nTEST(Log, DISABLED_Grows) {}\n"
        self.assertEqual(len(self.findings(rules.running_tests, lsm__a_test_cc=off)), 1)
        told = "// DISABLED_ is not allowed\n"
        self.assertEqual(self.findings(rules.running_tests, lsm__a_test_cc=told), [])

    def test_cores_use_no_clocks_randomness_or_threads(self) -> None:
        for code in (
            "auto now = std::chrono::steady_clock::now();",
            "std::random_device seed;",
            "int x = rand();",
            "std::uniform_int_distribution<int> d;",
            "std::shuffle(a, b, g);",
            "auto now = absl::Now();",
            "std::thread worker;",
            "std::this_thread::yield();",
        ):
            features = (f"database__{one}__a_cc" for one in ("compaction", "history", "txn__locks"))
            for name in ("lsm__a_cc", "stage20raftkv__raft__a_cc", "stage40txn__a_h", *features):
                self.assertEqual(len(self.findings(rules.determinism, **{name: code})), 1, code)
            self.assertEqual(self.findings(rules.determinism, common__a_cc=code), [])
        for code in ("Operand(x);", "// std::thread", "std::chrono::seconds d;", "options.rand();"):
            self.assertEqual(self.findings(rules.determinism, lsm__a_cc=code), [], code)

    def test_tests_of_the_engine_may_use_threads_and_no_clock(self) -> None:
        thread, clock = "std::thread t;", "auto now = system_clock::now();"
        self.assertEqual(self.findings(rules.determinism, lsm__a_test_cc=thread), [])
        self.assertEqual(len(self.findings(rules.determinism, lsm__a_test_cc=clock)), 1)


class LintTest(ScratchTest):
    def test_lint_reads_the_files_that_git_tracks_or_would_track(self) -> None:
        for name in ("lsm/a.cc", "lsm/b.h", "build/c.cc", "d.py"):
            self.file(name)
        self.file(".gitignore", "build/\n")
        checks.capture(["git", "init", "-q", self.root])
        self.assertEqual(checks.sources(self.workspace), ["lsm/a.cc", "lsm/b.h"])
