"""Runs many bugs from one build, in a small course whose grader is really compiled."""

import json
from unittest import mock

from teaching.mutants import trials
from tests.tools.helpers import run_tinykv
from tinykv.switches import HEADER
from tinykv.workspace import here

from .course import SCRIPT, SOURCE, MutantsTest, patch

INCLUDE = "#include <cstdio>\n\n"
GRADER = r"""
#include <cstring>
#include "lsm/sums.cc"
int main(int argc, char** argv) {
  const int fd = atoi(argv[argc - 1]);
  const bool ok = strcmp(argv[2], "1-twice") == 0 ? Twice(3) == 6 : Thrice(3) == 9;
  dprintf(fd, "{\"event\":\"seed\",\"seed\":1}\n");
  dprintf(fd, R"({"event":"finished","verdict":"%s","seeds":1,"seed":1,"sentence":"No."})" "\n",
          ok ? "passed" : "wrong");
  return !ok;
}
"""
# The build of this course also compiles the grader, if the code has switches.
COMPILE = """\
    if "mutant::" in pathlib.Path("lsm/sums.cc").read_text():
        import subprocess
        compiler = ["c++", "-std=c++23", "-I.", "grader.cc", "-o", folder / "grade-1"]
        sys.exit(subprocess.call(compiler))
    sys.exit()
"""


class SwitchesTest(MutantsTest):
    def setUp(self):
        super().setUp()
        self.file("lsm/sums.cc", INCLUDE + SOURCE)
        self.file("grader.cc", GRADER)
        self.file(HEADER, (here().root / HEADER).read_text())
        self.file("tinykv", SCRIPT.replace("    sys.exit()\n", COMPILE))
        self.enterContext(mock.patch.object(trials, "SHARED_BUGS_MIN", 2))

    def plant(self, id_, task, before, after):
        self.mutant(id_, f"Tasks: {task}", patch(before, after, source=INCLUDE + SOURCE))

    def test_bugs_in_bodies_share_a_build_and_the_others_get_their_own(self):
        self.plant("S01", "1-twice", "  return x + x;", "  return x * x;")
        self.plant("S02", "1-twice", "  return x + x;", "  return x;")
        self.plant("S03", "1-thrice", "  return Twice(x) + x;", "  return Twice(x) + x;  // fine")
        self.plant("S04", "1-twice", "int Twice(int x) {", "int Twice(char x) {")
        code, text, found = self.run_all()
        self.assertIn("building 3 mutants at once", text)
        self.assertEqual(
            [(one["verdict"], one["sentence"]) for one in found],
            [("killed", "No."), ("killed", "No."), ("survived", ""), ("survived", "")],
        )
        self.assertEqual(code, 1)
        self.assertEqual((self.tree / "lsm/sums.cc").read_text(), INCLUDE + SOURCE)

    def test_a_bug_that_does_not_compile_spoils_no_other_one(self):
        self.plant("S01", "1-twice", "  return x + x;", "  return x * x;")
        self.plant("S02", "1-thrice", "  return Twice(x) + x;", "#error")
        _, text, found = self.run_all()
        self.assertIn("each bug gets its own build", text)
        self.assertEqual([one["verdict"] for one in found], ["killed", "does_not_apply"])

    def test_a_bug_gets_the_limits_of_a_grading(self):
        self.plant("S01", "1-twice", "  return x + x;", "  return x * x;")
        self.plant("S02", "1-twice", "  return x + x;", '  for (;;) printf("%9999d", x);')
        sentence = self.run_all()[2][1]["sentence"]
        self.assertIn("printed or wrote more than 256 MiB in a single run", sentence)

    def grade_variants(self, **new_lines):
        """Takes a new line for Twice() or Thrice() by id. Returns the results by id."""
        entries = ["Bug S01: no sum\nTasks: 1-twice\nFile: lsm/sums.cc\n-  return x + x;\n"]
        for id_, line in new_lines.items():
            old = "  return Twice(x) + x;" if "Twice" in line else "  return x + x;"
            entries.append(f"Right {id_}: sums\nTasks: 1-*\nFile: lsm/sums.cc\n-{old}\n+  {line}\n")
        self.file("teaching/planted-bugs/1.bugs", "\n".join(entries))
        code, text, bugs = self.run_all("--variants")
        self.assertIn(f"building {len(new_lines)} mutants at once", text)
        found = json.loads((self.root / "build/report.json").read_text())["variants"]
        self.assertEqual((code, bugs), (any(one["task"] for one in found), []))
        return {one["id"]: (one["verdict"], one["task"], one["sentence"]) for one in found}

    def test_a_failure_counts_only_for_the_variant_that_causes_it(self):
        found = self.grade_variants(V20="return 2 * x;", V21="return Twice(x);", V22="return x;")
        self.assertEqual(found["V20"], ("accepted", None, ""))
        self.assertEqual(found["V21"], ("refused", "1-thrice", "No."))
        self.assertEqual(found["V22"], ("refused", "1-twice", "No."))

    def test_variants_that_fail_only_together_are_both_named(self):
        found = self.grade_variants(V20="return x + 3;", V21="return Twice(x + x) - x;")
        self.assertEqual(set(found.values()), {("refused", "1-thrice", "As V20+V21: No.")})

    def test_a_variant_does_not_hide_another_one(self):
        found = self.grade_variants(V20="return x + 3;", V21="return Twice(x + x);")
        self.assertEqual([one[0] for one in found.values()], ["accepted", "refused"])

    def test_generated_mutants_are_built_and_graded(self):
        hole = "  // >>> SOLUTION 1-twice: add\n  return x + x;\n  // <<< SOLUTION\n"
        self.file("lsm/sums.cc", INCLUDE + SOURCE.replace("  return x + x;\n", hole))
        printed = run_tinykv(self.workspace, "mutants", "--generate")
        self.assertIn("1 of 1 mutants were killed: 100.0 %", printed)
