"""Tests which files --solution builds, with a tiny course."""

import contextlib
import io
import os
import re
import shutil
import subprocess
from unittest import mock

from teaching.handout import tree
from tests.tools.helpers import ScratchTest
from tinykv import cli, solution
from tinykv.console import Failure, UsageError
from tinykv.course import OPEN, Course
from tinykv.workspace import EDITABLE, Workspace, here

LOG, GET, TOP = "stage2-raftkv/log.cc", "stage4-txn/get.cc", "stage4-txn/sql/top.cc"
LIST = "lsm/list.cc"


def with_hole(id_: str, function: str) -> str:
    body = f"  // >>> SOLUTION {id_}: a hint\n  return 1;\n  // <<< SOLUTION\n"
    head = '#include "common/base/your_code_here.h"\n'
    return f"{head}namespace tinykv {{\nint {function}() {{\n{body}}}\n}}\n"


REFERENCE = {
    LOG: with_hole("2A-log", "Log"),
    GET: with_hole("4B-get", "Get"),
    TOP: with_hole("4E-top", "Top"),
    LIST: '#include "lsm/list.h"\nnamespace tinykv {\nint List() {\n  return 1;\n}\n}\n',
    "lsm/list.h": "#pragma once\nint List();\n",
    "stage4-txn/get.h": "#pragma once\nint Get();\nint Helper();\n",
    "stage4-txn/helper.cc": "int Helper() { return 1; }\n",
    "stage4-txn/cursor.h": "",
    "stage4-txn/cursor.cc": "",
    "stage4-txn/CMakeLists.txt": "tinykv_library(x\n    cursor.cc\n    helper.cc\n)\n",
    "database/locks.cc": '#include "stage4-txn/cursor.h"\n',
    "teaching/handout/files/open.toml": f"""[[class]]
        id = "4B-handlers"
        files = ["{GET}"]
        interface = ["stage4-txn/get.h"]
        trimmed = ["stage4-txn/get.h"]
        dropped = ["Helper"]
        removed = ["stage4-txn/helper.cc", "stage4-txn/cursor.h", "stage4-txn/cursor.cc"]""",
    "teaching/handout/files/engine.toml": f"""[[class]]
        id = "E1-list"
        files = ["{LIST}"]
        interface = ["lsm/list.h"]""",
    **{f"teaching/handout/files/{name}.md": "" for name in ("README", "open", "own", "engine")},
}


def patch(name: str, line: str) -> str:
    head = f"diff --git a/{name} b/{name}\nnew file mode 100644\n"
    return f"{head}--- /dev/null\n+++ b/{name}\n@@ -0,0 +1 @@\n+{line}\n"


class SolutionTest(ScratchTest):
    def setUp(self) -> None:
        super().setUp()
        self.workspace = Workspace(self.root / "course")
        for name, text in REFERENCE.items():
            self.file(f"course/{name}", text)
        self.handout = self.root / "my tinykv"
        self.enterContext(contextlib.chdir(self.root))

    def hand_out(self, *finished: str, **course) -> None:
        """Creates a hand-out in which the student has written these files."""
        reference = tree.read_reference(self.workspace)
        files = tree.whole_tree(reference, tree.origin(self.workspace), Course(**course))
        files = tree.with_texts(files, {"course.toml": Course(**course).text()})
        tree.write_tree(tree.with_editable_files(files), self.handout)
        for name in finished:
            self.write(name, f'// YourCodeHere("once");\nint mine; // {name}\n')

    def write(self, name: str, text: str) -> None:
        self.file(f"my tinykv/{name}", text)

    def prepare(self, word: str = "my tinykv", stage: int = 4) -> str:
        with contextlib.redirect_stdout(io.StringIO()) as output:
            chosen = solution.parse(self.workspace, word)
            self.copy = solution.prepared(self.workspace, chosen, stage).root
        return output.getvalue()

    def text(self, name: str) -> str:
        return (self.copy / name).read_text()

    def test_the_copy_has_the_database_and_only_the_graded_files_of_the_student(self) -> None:
        self.hand_out(LOG, GET, TOP, "stage4-txn/own/mine.cc", "stage4-txn/helper.cc")
        self.write("stage4-txn/own/get.cc~", "")
        (self.handout / LOG).write_text("int from_windows;\r\n", encoding="utf-16")
        before = tree.read_reference(self.workspace)
        self.assertIn("4 files, for the parts 2a, 4b, 4e\n", self.prepare())
        self.assertEqual(self.text(EDITABLE).split(), [LOG, GET, "stage4-txn/own/mine.cc", TOP])
        self.assertTrue((self.copy / LOG).read_bytes().endswith(b"\nint from_windows;\n"))
        for name in ("stage4-txn/helper.cc", "database/locks.cc"):
            self.assertEqual(self.text(name), REFERENCE[name])
        self.assertEqual(tree.read_reference(self.workspace), before)

    def test_a_file_in_own_that_the_grading_ignores_is_named(self) -> None:
        names = ("a b.cpp", "more/b.h", "mine.cpp", "mine.cpp~", ".#mine.cpp")
        self.hand_out(LOG, GET, TOP, *(f"stage4-txn/own/{name}" for name in names))
        with contextlib.redirect_stderr(io.StringIO()) as warnings:
            self.prepare()
        self.assertEqual(re.findall("own/(.*) is left out", warnings.getvalue()), [*names[:2]])
        self.assertEqual([f.name for f in self.copy.glob("stage4-txn/own/*.c*")], ["mine.cpp"])

    def test_a_second_run_writes_only_what_has_changed(self) -> None:
        self.hand_out(LOG, GET, TOP, "stage4-txn/own/mine.cc")
        self.prepare()
        self.file(f"{self.copy}/build/object.o")
        before = {file: file.stat().st_mtime_ns for file in self.copy.rglob("*.*")}
        self.write(GET, "int changed;\n")
        (self.handout / "stage4-txn/own/mine.cc").unlink()
        self.prepare(str(self.handout / "stage4-txn/.."))
        gone = [file.name for file in before if not file.exists()]
        written = [f.name for f in before if f.exists() and f.stat().st_mtime_ns != before[f]]
        self.assertEqual((gone, sorted(written)), (["mine.cc"], ["get.cc", "handout-files.txt"]))

    def test_a_compile_error_names_the_file_of_the_student(self) -> None:
        self.hand_out(LOG, TOP)
        self.write(GET, "\nstatic_assert(false);\n")
        self.prepare()
        done = subprocess.run(["g++", "-fsyntax-only", self.copy / GET], capture_output=True)
        self.assertIn(f"{self.handout / GET}:2:", done.stderr.decode())

    def test_open_holes_and_missing_files_are_named_before_anything_is_written(self) -> None:
        self.hand_out()
        (self.handout / LOG).unlink()
        with self.assertRaisesRegex(Failure, "'my tinykv' is not finished") as caught:
            self.prepare()
        lines = [f"my tinykv/{LOG} is missing", f"my tinykv/{GET}:5: 4B-get is open"]
        self.assertEqual(caught.exception.details.splitlines(), lines)
        self.assertFalse((self.workspace.root / "build").exists())

    def test_optional_and_solved_parts_are_ours_and_are_named(self) -> None:
        self.hand_out(GET, solved=("2",))
        output = self.prepare()
        self.assertIn("the solution of 2, because the hand-out has it solved", output)
        self.assertIn("the solution of 4e, because it is not finished", output)
        self.assertEqual([self.text(LOG), self.text(TOP)], [REFERENCE[LOG], REFERENCE[TOP]])

    def test_a_release_by_stage_runs_only_up_to_that_stage(self) -> None:
        self.hand_out(LOG, through="3")
        shutil.rmtree(self.handout / "stage4-txn")
        self.write(EDITABLE, f"{LOG}\n")
        with self.assertRaisesRegex(Failure, "part 4b, which is not released.*--stage 3"):
            self.prepare()
        self.prepare(stage=3)
        self.assertEqual(self.text(EDITABLE), f"{LOG}\n")

    def test_a_hand_out_with_other_exercises_must_be_updated(self) -> None:
        self.hand_out(LOG, GET, TOP)
        self.write("HANDOUT", "made from 0123abc\n")
        self.assertIn("the hand-out is of another commit", self.prepare())
        self.write(EDITABLE, f"{LOG}\n{GET}\n../outside.cc\n")
        with self.assertRaisesRegex(Failure, "0123abc.*handout --update") as caught:
            self.prepare()
        self.assertEqual(caught.exception.details, "../outside.cc")

    def test_the_open_level_drops_our_helpers_unless_the_database_needs_them(self) -> None:
        self.hand_out(LOG, GET, TOP, level=OPEN)
        self.prepare()
        self.assertNotIn("Helper", self.text("stage4-txn/get.h"))
        self.assertEqual(
            self.text("stage4-txn/CMakeLists.txt"), "tinykv_library(x\n    cursor.cc\n)\n"
        )
        self.assertTrue((self.copy / "stage4-txn/cursor.h").exists())

    def test_the_engine_is_the_one_that_the_stages_of_the_student_use(self) -> None:
        added = "engine-track/lsm/own/node.h"
        self.hand_out(LOG, GET, TOP, f"engine-track/{LIST}", added, tracks=("engine",))
        self.assertIn("the solution of e1, because", self.prepare())
        self.assertEqual(self.text(LIST), REFERENCE[LIST])
        self.write(tree.ENGINE_OF_STAGES, "# given or own\nown\n")
        self.prepare()
        self.assertEqual(self.text(EDITABLE).split()[:2], [LIST, "lsm/own/node.h"])
        self.assertIn("int mine;", self.text(LIST))

    def second(self, name: str, files: dict[str, str], head: str = "") -> None:
        for path, text in {**files, "about.txt": f"Right: a style\nTasks: 1-a\n{head}"}.items():
            self.file(f"course/{solution.SECOND_SOLUTIONS}/{name}/{path}", text)

    def test_a_second_solution_has_bodies_whole_files_and_edits(self) -> None:
        cmake = "stage4-txn/CMakeLists.txt"
        self.file(f"course/{cmake}", "tinykv_library(x cursor.cc get.cc helper.cc)\n")
        edits = "File: lsm/list.h\n-int List();\n+long List();\n"
        self.second("small", {"stage2-raftkv/2A-log.body": "  return 2;\n", "edits.txt": edits})
        added = "stage4-txn/own/mine.cc"
        self.second("whole", {GET: "int get;\n", added: "int mine;\n"}, "Replaces: 4B-handlers\n")
        self.prepare("whole+small")
        self.assertEqual(self.copy, self.workspace.root / "build/solutions/small-whole")
        self.assertEqual(self.text(LOG), REFERENCE[LOG].replace("return 1", "return 2"))
        self.assertEqual(self.text("lsm/list.h"), "#pragma once\nlong List();\n")
        self.assertEqual(self.text(GET) + self.text(added), "int get;\nint mine;\n")
        self.assertEqual(self.text(cmake), "tinykv_library(x own/mine.cc get.cc)\n")
        self.assertNotIn("Helper", self.text("stage4-txn/get.h"))

    def test_a_second_solution_that_does_not_fit_says_why(self) -> None:
        self.second("hole", {"lsm/2A-log.body": ""})
        self.second("edit", {"edits.txt": "File: lsm/list.h\n-int Gone();\n"})
        self.second("exercise", {}, "Replaces: 4B-gone\n")
        self.second("alone", {"lsm/own/a.cc": "int a;\n"})
        errors = {
            "hole": "no source in lsm has the hole 2A-log",
            "edit": "edits.txt:2: lsm/list.h has no line",
            "exercise": "has no exercise 4B-gone",
            "alone": "changes no source in lsm",
        }
        for name, error in errors.items():
            with self.assertRaisesRegex(Failure, error):
                self.prepare(name)

    def test_a_patch_is_chosen_by_its_path(self) -> None:
        self.file("mine.patch", "Right: a style\n\n" + patch("lsm/a.h", "a"))
        self.prepare("mine.patch")
        self.assertEqual(self.text("lsm/a.h"), "a\n")
        self.file("clash.patch", patch(LIST, "a"))
        with self.assertRaisesRegex(Failure, "clash.patch does not apply"):
            self.prepare("clash.patch")

    def test_other_words_get_a_clear_error(self) -> None:
        self.hand_out()
        self.second("lazy-raft", {})
        errors = {
            "V05": "which has lazy-raft",
            "lazy-rafts": "did you mean 'lazy-raft'",
            "": "no such folder",
            "course": "no hand-out; ./tinykv start",
            "my tinykv/lsm": "did you mean 'my tinykv'",
            f"course/{LOG}": "is no patch",
        }
        for word, error in errors.items():
            with self.assertRaisesRegex(Failure, error):
                self.prepare(word)

    def test_a_hand_out_explains_the_flag(self) -> None:
        self.hand_out()
        for name in ("up", "build"):
            with self.assertRaisesRegex(UsageError, "only in a checkout.*/my tinykv'"):
                cli.dispatch(Workspace(self.handout), [name, "--solution", "."])

    def test_build_and_clients_compile_in_the_copy(self) -> None:
        self.hand_out(LOG, GET, TOP)
        self.prepare()
        flags = ["--solution", "my tinykv", "--no-sandbox"]
        for words in (["build", "--target", "a_test"], ["clients"]):
            with mock.patch("tinykv.build.build", side_effect=Failure("built")) as build:
                with self.assertRaisesRegex(Failure, "built"):
                    cli.dispatch(self.workspace, [*words, *flags])
            self.assertEqual(build.call_args.args[0].root, self.copy)

    def test_the_second_solutions_of_the_course_apply_together(self) -> None:
        with mock.patch.object(solution, "tree_of", return_value=Workspace(self.root / "copy")):
            self.workspace = here()
            self.prepare("open-stages-3-4+own-engine")
        self.assertTrue((self.copy / "common/client/txn/own/courier.cc").exists())
        for name in ("database/CMakeLists.txt", "clients/ctl/main.cc", "tests/commands.py"):
            self.assertTrue((self.copy / name).exists(), name)
        self.assertTrue(os.access(self.copy / "tinykv", os.X_OK), "a sandbox runs it")
