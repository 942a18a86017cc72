"""Tests that ./tinykv restore opens one hole, and changes and loses nothing else."""

import json

from tinykv import holes, restore
from tinykv.console import Failure, UsageError
from tinykv.grade import points
from tinykv.workspace import EDITABLE, HANDOUT, here

from .grade.test_grader import manifest
from .helpers import ScratchTest, run_tinykv

TICK = '\n  // HOLE 2A-tick: count\n  YourCodeHere("2A-tick");\n'
COMMIT = (
    "\n  // TASK 2A-commit: a majority\n"
    '  if (!SkipsHole("2A-commit")) YourCodeHere("2A-commit");\n  return false;\n'
)
INCLUDE, SKIPS = restore.INCLUDES.values()
HEAD = f"// YOURS, part 2a\n\n{SKIPS}\n{INCLUDE}\nnamespace raft {{\n"
ORIGINAL = f"""{HEAD}
void Core::Tick(int ticks) {{{TICK}}}

bool Core::Commit() {{{COMMIT}}}

int Log::Size() {{ YourCodeHere("1-get"); }}

}}  // namespace raft
"""
MINE = ' if (a) { b("}"); } /* { */ '


class RestoreTest(ScratchTest):
    def setUp(self):
        super().setUp()
        self.file(HANDOUT)
        self.file(points.MANIFEST, manifest(["task"]))
        self.file(EDITABLE, "raft/a.cc\nraft/b.cc\n")
        self.file(restore.STUBS, restore.stubs_text({"raft/a.cc": ORIGINAL}))
        self.source = self.file("raft/a.cc", ORIGINAL)

    def restore(self, hole="2A-tick"):
        return run_tinykv(self.workspace, "restore", hole)

    def test_each_attempt_is_kept_and_the_other_hole_stays_filled(self):
        other = ORIGINAL.replace(COMMIT, " return true; ")
        for number in (1, 2):
            self.source.write_text(other.replace(TICK, MINE * number))
            out = self.restore()
            self.assertIn("open again: raft/a.cc:9\n", out)
            self.assertIn(f".tinykv/restored/2A-tick-{number}.cc", out)
            self.assertEqual(self.source.read_text(), other)
        kept = self.root / ".tinykv/restored/2A-tick-1.cc"
        self.assertEqual(kept.read_text(), other.replace(TICK, MINE))
        self.source.write_text(other.replace(f"{SKIPS}\n", ""))
        self.restore("2A-commit")
        self.assertEqual(self.source.read_text(), ORIGINAL)

    def test_line_ends_and_encodings_stay(self):
        for encoding in ("gbk", "utf-8-sig", "utf-16"):
            wanted = f"{ORIGINAL}// 选举\n"
            filled = wanted.replace(TICK, f"{MINE}// 时间\n")
            self.source.write_text(filled, encoding, newline="\r\n")
            self.restore()
            content = wanted.replace("\n", "\r\n").encode(encoding)
            self.assertEqual(self.source.read_bytes(), content)

    def test_another_format_and_helpers_of_the_same_name_stay(self):
        for head in ("void\nCore :: Tick( int ticks )\n", "void Core::Tick(const int n) "):
            helpers = f"static void Tick(int ticks) {{ c(); }} struct A {{ int b; }};\n{head}"
            wanted = ORIGINAL.replace("void Core::Tick(int ticks) ", helpers)
            self.source.write_text(wanted.replace(TICK, MINE))
            self.restore()
            self.assertEqual(self.source.read_text(), wanted)

    def test_a_moved_function_is_found_and_gets_the_include(self):
        self.source.write_text(f"{HEAD}void Core::Tick(char other) {{ c(); }}\n}}\n")
        rest = '#include "b.h"\nvoid Core::Tick(int ticks)'
        moved = self.file("raft/b.cc", f"// B\n{rest} {{{MINE}}}")
        self.restore()
        self.assertEqual(moved.read_text(), f"// B\n{INCLUDE}\n{rest} {{{TICK}}}")
        self.assertIn("{ c(); }", self.source.read_text())

    def test_an_open_hole_keeps_its_notes(self):
        text = ORIGINAL.replace("// HOLE 2A-tick: count", "// TASK 2A-tick: count\n  // my note")
        self.source.write_text(text)
        self.assertIn("open already", self.restore())
        self.assertEqual(self.source.read_text(), text)

    def test_in_doubt_nothing_changes(self):
        for text, complaint in (
            (ORIGINAL.replace(TICK, " if (a) { "), "braces in raft/a.cc do not match"),
            (ORIGINAL.replace(TICK, " } "), "braces in raft/a.cc do not match"),
            (ORIGINAL.replace("Tick", "Tock"), "cannot find the function Core::Tick"),
            (ORIGINAL + "void Core::Tick(int ticks) {}", "raft/a.cc:7 and raft/a.cc:21"),
        ):
            self.source.write_text(text)
            with self.assertRaisesRegex(Failure, complaint):
                self.restore()
            self.assertEqual(self.source.read_text(), text)

    def test_a_deleted_file_gets_a_remedy(self):
        self.source.unlink()
        self.assertRaisesRegex(Failure, "raft/a.cc is missing, .* Copy it", self.restore)

    def test_wrong_names_and_a_missing_list_are_explained(self):
        with self.assertRaisesRegex(UsageError, "did you mean '2A-tick'"):
            self.restore("2a-tick")
        with self.assertRaisesRegex(UsageError, "class of an exercise"):
            self.restore("1-get")
        (self.root / restore.STUBS).unlink()
        with self.assertRaisesRegex(Failure, "missing or damaged"):
            self.restore()

    def test_every_hole_of_the_course_is_found_in_our_solution(self):
        sources = points.sources(here())
        solved = {name: text for name, text in sources.items() if ">>> SOLUTION" in text}
        found = {hole.id: hole for text in solved.values() for hole in holes.find(text)[0]}
        stubs = json.loads(restore.stubs_text({n: holes.cut(t) for n, t in solved.items()}))
        self.assertGreater(len(found), 50)
        self.assertEqual(stubs.keys(), found.keys())
        for hole, fields in stubs.items():
            stub = restore.Stub(**fields)
            body = restore.body_of(stub, {stub.file: solved[stub.file]})
            self.assertIn(f">>> SOLUTION {hole}:", solved[stub.file][body.begin : body.end])
