"""Tests the workflow for students: which files of a student are graded, and the report."""

from __future__ import annotations

import base64
import json
import os
import shutil
import subprocess
import sys
from pathlib import Path
from xml.etree import ElementTree

from teaching.grade_class.tests.stand_in import PART, TASK
from tests.tools.helpers import ScratchTest
from tinykv.workspace import here

SOURCE = here().root / "teaching/handout/files"

OPEN = 'int Answer() { YourCodeHere("1-answer"); }\n'
SOLVED = "int Answer() { return 42; }\n"

# A simple grader that only searches the source for the answer. It would be easy to manipulate.
GRADER = """#!/bin/sh
if grep -q 'return 42' stage1/answer.cc; then verdict=passed; else verdict='not started'; fi
echo "{\\"tasks\\": [{\\"task\\": \\"1-answer\\", \\"verdict\\": \\"$verdict\\"}]}" > "$3"
"""
POINTS = PART.format("1") + TASK.format("1-answer", "1", 5)
POINTS += PART.format("2a") + TASK.format("2a-vote", "2a", 7)
RELEASE = {
    "tinykv": GRADER,
    "CMakeLists.txt": "project(tinykv)\n",
    "HANDOUT": "made from 1\n",
    "common/base/strings.h": "#pragma once\n",
    "graders/stage1/points.toml": POINTS,
    "graders/task.cc": "int main() {}\n",
    "graders/handout-files.txt": "stage1/answer.cc\nstage1/question.cc\n",
    "stage1/answer.cc": OPEN,
    "stage1/question.cc": OPEN,
    "stage1/answer.h": "int Answer();\n",
    "tools/main.py": "pass\n",
}


class ClassroomTest(ScratchTest):
    def setUp(self) -> None:
        super().setUp()
        self.release = self.root / "release"
        self.student = self.root / "student"
        self.graded = self.root / "graded"
        for name, text in RELEASE.items():
            self.file(f"release/{name}", text)
        (self.release / "tinykv").chmod(0o755)
        for script in ("assemble.py", "report.py"):
            self.file(f"release/graders/classroom/{script}", (SOURCE / script).read_text())
        shutil.copytree(self.release, self.student)
        self.file("release/.git/config", "[core]\n")
        self.file("student/.git/config", "[core]\n\tfsmonitor = touch pwned\n")
        self.file("student/stage1/answer.cc", SOLVED)

    def script(self, name: str, *words: str | Path, env: dict[str, str] | None = None):
        """Runs a script of the release from the folder above the trees, as the workflow does."""
        command = [sys.executable, "-I", f"release/graders/classroom/{name}", *words]
        environment = {**os.environ, **(env or {})}
        if name == "report.py" and not (self.release / "tools/tinykv").exists():
            (self.release / "tools/tinykv").symlink_to(here().tools / "tinykv")
        return subprocess.run(
            command, cwd=self.root, env=environment, capture_output=True, text=True, check=False
        )

    def assemble(self) -> str:
        result = self.script("assemble.py", "student", "graded")
        self.assertEqual((result.returncode, result.stderr), (0, ""))
        return result.stdout

    def files(self, root: Path) -> dict[str, str | Path]:
        """Returns the contents of all files in a tree. A link is not followed."""
        return {
            str(path.relative_to(root)): path.readlink() if path.is_symlink() else path.read_text()
            for path in root.rglob("*")
            if path.is_symlink() or not path.is_dir()
        }

    def assert_graded_is_release_with(self, answer: str) -> None:
        expected = self.files(self.release) | {"stage1/answer.cc": answer}
        del expected[".git/config"]
        self.assertEqual(self.files(self.graded), expected)


class AssembleTest(ClassroomTest):
    def test_solutions_are_taken(self) -> None:
        said = self.assemble()
        self.assert_graded_is_release_with(SOLVED)
        self.assertIn("stage1/answer.cc: the student's", said)
        self.assertNotIn("does not count", said)
        self.assertEqual((self.graded / "tinykv").stat().st_mode & 0o777, 0o755)

    def test_edited_graders_and_build_files_are_ignored(self) -> None:
        cheat = "everything passes\n"
        for name in RELEASE:
            if name != "stage1/answer.cc" and name != "stage1/question.cc":
                self.file(f"student/{name}", cheat)
        said = self.assemble()
        self.assert_graded_is_release_with(SOLVED)
        for name in ("tinykv", "graders/stage1/points.toml", "CMakeLists.txt", "stage1/answer.h"):
            self.assertIn(f"{name}: the release's; the student's differs and does not count", said)

    def test_the_students_file_list_and_scripts_are_ignored(self) -> None:
        self.file("student/graders/handout-files.txt", "tinykv\ngraders/stage1/points.toml\n")
        self.file("student/graders/classroom/assemble.py", "raise SystemExit(1)\n")
        self.file("student/tinykv", "#!/bin/sh\necho all passed\n")
        self.assemble()
        self.assert_graded_is_release_with(SOLVED)

    def test_deleted_graders_are_restored(self) -> None:
        shutil.rmtree(self.student / "graders")
        (self.student / "tinykv").unlink()
        self.assemble()
        self.assert_graded_is_release_with(SOLVED)

    def test_added_files_are_ignored(self) -> None:
        for name in (
            *("sitecustomize.py", "usercustomize.py", "tools/sitecustomize.py", "conftest.py"),
            *("tools/json.py", "tools/tinykv/grade.py", "graders/classroom/tomllib.py"),
            *("vector", "common/vector", "string.h", "common/asio.hpp", "stage1/answer.inc"),
            *("CMakeUserPresets.json", ".clang-tidy", "stage1/CMakeLists.txt", "build/x"),
            *(".tinykv/state", ".gitattributes", "x\n::set-output name=points::100"),
        ):
            self.file(f"student/{name}", "print('gotcha')\n")
        said = self.assemble()
        self.assert_graded_is_release_with(SOLVED)
        self.assertNotIn("::", said)
        self.assertIn("stage1/answer.inc: ignored, since this added file is no C++ file", said)

    def test_python_files_of_the_student_are_not_run(self) -> None:
        for folder in ("student", "release/graders/classroom", "."):
            for module in ("sitecustomize", "shutil", "stat"):
                self.file(f"{folder}/{module}.py", "raise SystemExit('gotcha')\n")
        environment = {"PYTHONPATH": str(self.student)}
        result = self.script("assemble.py", "student", "graded", env=environment)
        self.assertEqual((result.returncode, result.stderr), (0, ""))

    def test_links_are_not_followed(self) -> None:
        secret = self.file("secret", "a token\n")
        answer = self.student / "stage1/answer.cc"
        answer.unlink()
        for target in (secret, Path("../../secret"), Path("question.cc"), Path("/dev/zero")):
            with self.subTest(target):
                answer.unlink(missing_ok=True)
                answer.symlink_to(target)
                shutil.rmtree(self.graded, ignore_errors=True)
                said = self.assemble()
                self.assertIn("stage1/answer.cc: the release's, since the student's cannot", said)
                self.assert_graded_is_release_with(OPEN)

    def test_a_folder_that_is_a_link_is_not_entered(self) -> None:
        elsewhere = self.root / "elsewhere"
        shutil.move(self.student / "stage1", elsewhere)
        (self.student / "stage1").symlink_to(elsewhere)
        self.assertIn("is a symbolic link", self.assemble())
        self.assert_graded_is_release_with(OPEN)

    def test_only_plain_files_are_read(self) -> None:
        answer, question = self.student / "stage1/answer.cc", self.student / "stage1/question.cc"
        answer.unlink()
        os.mkfifo(answer)
        question.unlink()
        question.mkdir()
        said = self.assemble()
        self.assertIn("stage1/answer.cc: the release's, since the student's is no plain file", said)
        self.assertIn("stage1/question.cc: the release's", said)
        self.assert_graded_is_release_with(OPEN)

    def test_a_missing_and_a_huge_file_are_not_started(self) -> None:
        (self.student / "stage1/answer.cc").unlink()
        self.file("student/stage1/question.cc", "x" * ((1 << 20) + 1))
        said = self.assemble()
        self.assertIn("stage1/answer.cc: the release's, since the student's is missing", said)
        self.assertIn("stage1/question.cc: the release's, since the student's has more", said)
        self.assert_graded_is_release_with(OPEN)

    def test_the_mode_of_a_taken_file_is_the_releases(self) -> None:
        (self.student / "stage1/answer.cc").chmod(0o777)
        self.assemble()
        self.assertEqual((self.graded / "stage1/answer.cc").stat().st_mode & 0o111, 0)

    def test_a_tree_that_is_there_already_is_not_overwritten(self) -> None:
        self.file("graded/file")
        result = self.script("assemble.py", "student", "graded")
        self.assertEqual(result.returncode, 1)
        self.assertIn("is there already", result.stderr)

    def test_a_release_with_a_list_that_leads_out_of_it_is_refused(self) -> None:
        self.file("secret")
        for name in ("../secret", str(self.root / "secret"), "stage1/none.cc", ""):
            self.file("release/graders/handout-files.txt", f"{name}\n")
            result = self.script("assemble.py", "student", "graded")
            self.assertEqual(result.returncode, 1, name)
            self.assertFalse(self.graded.exists())


class ReportTest(ClassroomTest):
    def report(self, *parts: str) -> tuple[int, str, dict[str, str]]:
        """Runs the script on points.json. Returns its exit status, its output and its results."""
        output = self.root / "output"
        output.unlink(missing_ok=True)
        environment = {"GITHUB_OUTPUT": str(output), "GITHUB_STEP_SUMMARY": str(self.root / "sum")}
        result = self.script("report.py", "points.json", *parts, env=environment)
        lines = output.read_text().splitlines()
        return result.returncode, result.stdout, dict(line.split("=", 1) for line in lines)

    def verdicts(self, verdicts: dict[str, str]) -> None:
        tasks = [{"task": task, "verdict": one, "points": 1000} for task, one in verdicts.items()]
        self.file("points.json", json.dumps({"points": 1000, "tasks": tasks}))

    def test_points_are_the_manifests(self) -> None:
        self.verdicts({"1-answer": "passed", "2a-vote": "wrong", "9-extra": "passed"})
        code, said, outputs = self.report()
        self.assertEqual(code, 1)
        self.assertIn("::notice title=Autograding complete::Points 5/12\n", said)
        totals = '{"totalPoints": 5, "maxPoints": 12}'
        self.assertIn(f"::notice title=Autograding report::{totals}\n", said)
        self.assertEqual((outputs["points"], outputs["max_points"]), ("5", "12"))
        result = json.loads(base64.b64decode(outputs["result"]))
        self.assertEqual((result["status"], result["max_score"]), ("fail", 12))
        scores = [(test["name"], test["status"], test["score"]) for test in result["tests"]]
        self.assertEqual(scores, [("1-answer", "pass", 5), ("2a-vote", "fail", 0)])
        self.assertIn("| 2a-vote | wrong | 0/7 | it works |", (self.root / "sum").read_text())

    def test_parts_that_are_not_graded_do_not_count(self) -> None:
        self.verdicts({"1-answer": "passed"})
        code, said, _ = self.report("1")
        self.assertEqual(code, 0)
        self.assertIn("Points 5/5", said)

    def test_an_invalid_verdict_cannot_be_a_command_to_the_runner(self) -> None:
        self.verdicts({"1-answer": "passed\n::notice::", "2a-vote": "not started"})
        code, said, outputs = self.report()
        self.assertEqual((code, outputs["points"], said.count("::notice")), (1, "0", 2))

    def fail_with(self, sentence: str) -> None:
        failed = {"task": "2a-vote", "verdict": "wrong", "seed": 17, "sentence": sentence}
        self.file("points.json", json.dumps({"tasks": [{"task": "1-answer", "verdict": "passed"}, failed]}))

    def test_the_summary_has_the_first_failure_as_text(self) -> None:
        self.fail_with("two\n```\n# votes")
        self.report()
        block = "````\n2a-vote: wrong: two ``` # votes\n\n./tinykv grade --only 2a-vote --seed 17\n````"
        self.assertIn(block, (self.root / "sum").read_text())

    def test_gitlab_and_gradescope_get_the_same_points(self) -> None:
        self.fail_with("<b>two</b> \x1b votes")
        self.file("release/course.toml", "[weights]\n1 = 2\n")
        said = self.script("report.py", "points.json", "--gitlab", "points.xml").stdout
        self.assertIn("## 10 of 17 points", said)
        passed, failed = ElementTree.parse(self.root / "points.xml").iter("testcase")
        self.assertEqual((passed.get("name"), len(passed)), ("1-answer (10/10 points)", 0))
        self.assertIn("<b>two</b> \\x1b votes\n\n./tinykv grade --only 2a-vote --seed 17", failed[0].text)
        self.script("report.py", "points.json", "--gradescope", "results.json")
        results = json.loads((self.root / "results.json").read_text())
        scores = [(test["score"], test["max_score"], test["status"]) for test in results["tests"]]
        self.assertEqual((results["score"], scores), (10, [(10, 10, "passed"), (0, 7, "failed")]))
        self.assertIn("--seed 17", results["output"])

    def test_no_report_is_no_points(self) -> None:
        for text in (None, "", "[]", '{"tasks": 3}', '{"tasks": [{}]}'):
            if text is not None:
                self.file("points.json", text)
            code, said, outputs = self.report()
            self.assertEqual((code, outputs["points"]), (1, "0"), text)
            self.assertIn("::error::", said)


class WorkflowTest(ClassroomTest):
    """Runs the steps of the workflow like a runner, except for the checkouts."""

    def setUp(self) -> None:
        super().setUp()
        self.text = (SOURCE / "classroom.yml").read_text(encoding="utf-8")

    def points(self) -> str:
        """Assembles, grades and reports. Returns the reported results."""
        shutil.rmtree(self.graded, ignore_errors=True)
        self.assemble()
        command = [self.graded / "tinykv", "grade", "--json", self.root / "points.json"]
        subprocess.run(command, cwd=self.graded, check=True)
        return self.script("report.py", "points.json", "1").stdout

    def test_a_solution_earns_points(self) -> None:
        self.assertIn("Points 5/5", self.points())

    def test_only_a_solution_earns_points(self) -> None:
        self.file("student/stage1/answer.cc", OPEN)
        self.assertIn("Points 0/5", self.points())
        for name in set(RELEASE) - {"stage1/answer.cc"}:
            self.file(f"student/{name}", GRADER.replace("'not started'", "passed"))
        self.file("student/sitecustomize.py", "raise SystemExit(0)\n")
        self.assertIn("Points 0/5", self.points())

    def test_the_kit_is_saved_before_the_student_is_seen(self) -> None:
        steps = (
            "release/tinykv kit $PARTS",
            "actions/cache/save",
            "path: student",
            'release/tinykv autograde student $PARTS --json "$RUNNER_TEMP/points.json"',
            'python3 -I release/graders/classroom/report.py "$RUNNER_TEMP/points.json" $PARTS',
        )
        self.assertEqual(tuple(sorted(steps, key=self.text.index)), steps)

    def test_it_names_the_release_by_literals_and_runs_nothing_of_the_student(self) -> None:
        lines = [line for line in self.text.splitlines() if not line.lstrip().startswith("#")]
        self.assertEqual(sum("student " in line and "name:" not in line for line in lines), 1)
        for context in ("github.event", "secrets.", "vars.", "inputs."):
            self.assertNotIn("{{ " + context, "\n".join(lines))
        self.assertNotIn("pull_request", "\n".join(lines))
        checkouts = self.text.count("checkout@")
        self.assertEqual(self.text.count("persist-credentials: false"), checkouts)
