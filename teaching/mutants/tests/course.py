"""Provides a small course with two tasks and fake graders for the tests of ./tinykv mutants."""

from __future__ import annotations

import contextlib
import difflib
import io
import json
import os
import sys
from pathlib import Path
from unittest import mock

from teaching.grade_class.tests.stand_in import PART, TASK
from tests.tools.helpers import ScratchTest
from tinykv import cli

SOURCE = """\
int Twice(int x) {
  return x + x;
}

int Thrice(int x) {
  return Twice(x) + x;
}
"""

# The ./tinykv of the test course. It builds a test program by copying the script of the same name.
# It reports a task as wrong if lsm/sums.cc lacks the line that belongs to the task in `lines`.
SCRIPT = f"""#!{sys.executable}
import json, os, pathlib, shutil, sys
words = sys.argv[1:]
if words[0] == "build":
    folder = pathlib.Path("build/release/bin")
    folder.mkdir(parents=True, exist_ok=True)
    for target in words[3::2]:
        source = pathlib.Path("lsm", f"{{target}}.py")
        if source.exists():
            if "#error" in source.read_text():
                sys.exit(print(f"{{source.resolve()}}:3:1: error: that is wrong") or 1)
            shutil.copy(source, folder / target)
            (folder / target).chmod(0o755)
    sys.exit()
assert "GITHUB_STEP_SUMMARY" not in os.environ
options = dict(zip(words[1::2], words[2::2]))
tasks = [word for flag, word in zip(words, words[1:]) if flag == "--only"]
source = pathlib.Path("lsm/sums.cc").read_text()
lines = {{"1-twice": "return x + x;", "1-thrice": "return Twice(x) + x;"}}
def verdict(task):
    if "#error" in source:
        return "not built", "grade-1 could not be built: lsm/sums.cc:2: error: no", None
    if "exit(0)" in source:
        return "not run", "It was to run seed 1, and reports other ones.", None
    if lines[task] not in source and not ("rand()" in source and "--seed" in options):
        return "wrong", f"{{task}}: 1 and 1 is 3.", int(options.get("--seeds", 7))
    return "passed", "", None
print("grading", tasks)
report = []
for task in tasks:
    kind, sentence, seed = verdict(task)
    failed_after = None if kind == "passed" else 0.2
    times = {{"seconds": 0.5, "failed_after": failed_after}}
    report.append({{"task": task, "verdict": kind, "seed": seed, "sentence": sentence, **times}})
pathlib.Path(options["--json"]).write_text(json.dumps({{"tasks": report}}))
sys.exit(any(task["verdict"] != "passed" for task in report))
"""

# A program that behaves like a GoogleTest program.
TEST = f"""#!{sys.executable}
import os, pathlib, signal
SUM = 2
print("[ RUN      ] Sum.IsRight", flush=True)
if SUM == 0:
    os.kill(os.getpid(), signal.SIGSEGV)
text = f"a.cc:7&#x0A;Failed&#x0A;expected 2, found {{SUM}} with {{os.environ['RC_PARAMS']}}"
trouble = "" if SUM == 2 else f'<failure message="{{text}}"></failure>'
report = f'<s><testcase classname="Sum" name="IsRight" status="run">{{trouble}}</testcase></s>'
folder = os.environ["GTEST_OUTPUT"].removeprefix("xml:")
pathlib.Path(folder, "sum_test.xml").write_text(report)
raise SystemExit(SUM != 2)
"""


def patch(before: str, after: str, name: str = "lsm/sums.cc", source: str = SOURCE) -> str:
    """Returns a diff that replaces one line."""
    lines = source.splitlines(keepends=True)
    changed = [f"{after}\n" if line == f"{before}\n" else line for line in lines]
    diff = difflib.unified_diff(lines, changed, f"a/{name}", f"b/{name}")
    return f"diff --git a/{name} b/{name}\n{''.join(diff)}"


TWICE = patch("  return x + x;", "  return x * x;")
THRICE = patch("  return Twice(x) + x;", "  return Twice(x);")


class MutantsTest(ScratchTest):
    def setUp(self) -> None:
        super().setUp()
        self.file("lsm/sums.cc", SOURCE)
        self.file("lsm/sum_test.py", TEST)
        self.file("lsm/CMakeLists.txt", "tinykv_test(sum_test\n  SOURCES sum_test.cc)\n")
        self.file(".gitignore", "build/\n")
        tasks = [TASK.format(id_, 1, 5) for id_ in ("1-twice", "1-thrice")]
        self.file("graders/stage1/points.toml", PART.format(1) + "".join(tasks))
        self.file("tinykv", SCRIPT).chmod(0o755)
        self.tree = self.root / "build/mutants/1"

    def mutant(self, id_: str, head: str, diff: str) -> Path:
        return self.file(f"teaching/planted-bugs/{id_}.patch", f"Bug: sums are off\n{head}\n\n{diff}")

    def run_all(self, *words: str) -> tuple[int, str, list[dict]]:
        """Runs the command. Returns its exit status, its output and its JSON file."""
        report = self.file("build/report.json")
        with mock.patch.dict(os.environ), contextlib.redirect_stdout(io.StringIO()) as self.printed:
            os.environ.pop("RC_PARAMS", None)
            os.environ["GITHUB_STEP_SUMMARY"] = os.devnull
            code = cli.dispatch(self.workspace, ["mutants", *words, f"--json={report}"])
        return code, self.printed.getvalue(), json.loads(report.read_text())["mutants"]

    def run_one(self, head: str, diff: str, *flags: str) -> tuple[int, str, dict]:
        self.mutant("S01", head, diff)
        code, text, found = self.run_all(*flags)
        self.assertEqual([one["id"] for one in found], ["S01"])
        return code, text, found[0]
