"""A small course whose grader compiles nothing, and students who hand in their work for it."""

import contextlib
import csv
import io
import json
import os
import shutil
import tarfile
import unittest
import zipfile
from unittest import mock

from tests.tools.helpers import ScratchTest, git
from tinykv import cli
from tinykv.classroom import autograde, faults, sandbox
from tinykv.console import Failure
from tinykv.workspace import here

STORAGE, RAW = "stage1-standalone/standalone_storage.cc", "stage1-standalone/raw_handlers.cc"
LATER = "stage2-raftkv/raft/raft_log.cc"
HOLES = {STORAGE: "1-storage", RAW: "1-raw"}

# A task passes if its file has no open hole, and no file has a line with #error.
GRADER = """\
import json, pathlib, sys
def report(read):
    broken = any("#error" in read(name) for name in HOLES)
    words = {name: "not started" if "YourCodeHere" in read(name) else "passed" for name in HOLES}
    tasks = [{"task": HOLES[n], "verdict": "not built" if broken else words[n]} for n in HOLES]
    return json.dumps({"max_points": 100, "tasks": tasks})
if __name__ == "__main__" and sys.argv[1] == "grade":
    print(report(lambda name: pathlib.Path(name).read_text()))
"""
# A release needs these files in a sandbox. They sign the report that its tools/main.py prints.
SIGNING = {
    faults.TABLE: "",
    "tools/tinykv/classroom/inside.py": """\
import hmac, runpy, sys
def main():
    secret = sys.stdin.buffer.read()
    def signing(*words, file=None):
        if not file:
            words = [hmac.new(secret, f"{words[0]}\\n".encode(), "sha256").hexdigest(), words[0]]
        print(*words, file=file, sep=" " if file else "\\n")
    sys.argv[1:] = ["grade", *sys.argv[3:], "--seed-base", sys.argv[2]]
    runpy.run_path("tools/main.py", {"print": signing}, "__main__")
""",
}
TASK = """
[[task]]
id = "{0}"
part = "{1}"
title = "it works"
points = {2}
holes = ["{0}"]
limit_seconds = 10
"""
PART = '[[part]]\nid = "{0}"\ntitle = "a part"\nprogram = "grade-{0}"\n'

DUE = ("--deadline", "2025-03-01 23:59+01:00")
EARLY, IN_TIME = "2025-02-20T12:00:00+01:00", "2025-03-01T20:00:00+01:00"
DAY_1, DAY_2 = "2025-03-02T09:00:00+01:00", "2025-03-03T09:00:00+01:00"


def source(hole, body=None):
    """Returns a student's file, by default with an open hole."""
    body = body or f'YourCodeHere("{hole}");'
    return f"// YOURS, part {hole.partition('-')[0]}\n\nint F() {{\n  {body}\n}}\n"


HALF = {STORAGE: source("1-storage", "return 1;")}
RIGHT = {**HALF, RAW: source("1-raw", "return 2;")}


def write(root, files):
    for name, text in files.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_bytes(text if isinstance(text, bytes) else text.encode())
    return root


def write_release(root):
    points = PART.format("1") + TASK.format("1-storage", 1, 60) + TASK.format("1-raw", 1, 40)
    files = {
        **{name: source(hole) for name, hole in HOLES.items()},
        LATER: source("2a-log"),
        "HANDOUT": "made from 1\n",
        "course.toml": 'through = "1"\n[weights]\n',
        ".gitignore": "build/\n",
        "lsm/given.h": "// GIVEN: restored by the grader\n",
        "tools/main.py": f"HOLES = {HOLES!r}\n{GRADER}",
        "graders/stage1/points.toml": points,
        "graders/stage2/points.toml": PART.format("2a") + TASK.format("2a-log", "2a", 100),
        "graders/handout-files.txt": f"{RAW}\n{STORAGE}\n{LATER}\n",
        autograde.ASSEMBLE: (here().root / "teaching/handout/files/assemble.py").read_text(),
    }
    return write(root, files)


def release_next_part(root):
    files = {"HANDOUT": "made from 2\n", "course.toml": 'through = "2a"\n[weights]\n'}
    write(root, {**files, "lsm/given.h": "// GIVEN: restored by the grader\nint Newer();\n"})


def packed(files, form="zip"):
    """Returns an archive. The form is zip, tar, or the name of a compression for tar."""
    out = io.BytesIO()
    contents = {name: c if isinstance(c, bytes) else c.encode() for name, c in files.items()}
    if form == "zip":
        with zipfile.ZipFile(out, "w", zipfile.ZIP_DEFLATED) as archive:
            for name, content in contents.items():
                archive.writestr(name, content)
        return out.getvalue()
    with tarfile.open(fileobj=out, mode=f"w:{form}".removesuffix("tar")) as archive:
        for name, content in contents.items():
            entry = tarfile.TarInfo(name)
            entry.size = len(content)
            archive.addfile(entry, io.BytesIO(content))
    return out.getvalue()


def within(folder, files):
    return {f"{folder}/{name}": content for name, content in files.items()}


def loose(files):
    return {os.path.basename(name): content for name, content in files.items()}


def git_at(when, root, *words):
    with mock.patch.dict(os.environ, GIT_AUTHOR_DATE=when, GIT_COMMITTER_DATE=when):
        return git(root, *words)


def commit(root, files, when):
    """Commits files, and returns the id of the commit."""
    git(write(root, files), "add", "-A")
    git_at(when, root, "commit", "-qm", "Work", "--allow-empty")
    return git(root, "rev-parse", "HEAD").strip()


def require_sandbox():
    """Skips the test if this machine allows no sandbox."""
    try:
        sandbox.check()
    except Failure as failure:
        raise unittest.SkipTest(str(failure)) from None


def run_command(workspace, *words):
    """Runs a command of ./tinykv. Returns its exit status, and both stdout and stderr."""
    text = io.StringIO()
    with contextlib.redirect_stdout(text), contextlib.redirect_stderr(text):
        status = cli.dispatch(workspace, list(map(str, words)))
    return status, text.getvalue()


class CourseTest(ScratchTest):
    """Runs grade-class. `runs` counts the gradings, and `builds` the builds of the kit."""

    has_sandbox = False

    def setUp(self):
        super().setUp()
        how = {"grade": self.grade_here, "checked_kit": lambda *_: None}
        if self.has_sandbox:
            require_sandbox()
            how = {"grade": autograde.grade, "checked_kit": autograde.checked_kit}
        self.release, self.out = self.make_release(self.root / "release"), self.root / "out"
        self.runs, self.builds = (
            self.enterContext(mock.patch.object(autograde, name, side_effect=function))
            for name, function in how.items()
        )

    def make_release(self, root):
        return write_release(root)

    def grade_here(self, _kit, solution, *_, **__):
        def read(name):
            own = solution.files / name
            return (own if own.exists() else self.release / name).read_text()

        names = {"__name__": "grader"}
        exec((self.release / "tools/main.py").read_text(), names)
        report = names["report"](read)
        return autograde.Graded(report, f"{len(json.loads(report)['tasks'])} tasks", 1.0, "")

    def tree(self, name, files=None):
        """Returns a copy of the hand-out with a student's files."""
        ignore = shutil.ignore_patterns("build", ".git")
        return write(shutil.copytree(self.release, self.root / name, ignore=ignore), files or {})

    def repository(self, name, *commits):
        """Returns a student's repository. Each commit is a pair of files and a time."""
        root = self.tree(name)
        git(root, "init", "-qb", "main")
        for files, when in (({}, "2025-01-10T10:00:00+01:00"), *commits):
            commit(root, files, when)
        return root

    def roster(self, *lines, titles="name,url"):
        """Writes the roster. A line without a comma is a student whose folder has that name."""
        lines = [line if "," in line else f"{line},./{line}" for line in lines]
        self.file("roster.csv", "\n".join([titles, *lines]) + "\n")

    def run_class(self, *flags, source="roster.csv"):
        """Returns the rows of the gradebook by their names. `said` gets all output."""
        words = [self.root / source, "--release", self.release, "--out", self.out, *flags]
        self.status, self.said = run_command(self.workspace, "grade-class", *words)
        return {row["name"]: row for row in self.table("grades.csv")}

    def points(self, *flags, source="roster.csv"):
        return {n: row["points"] for n, row in self.run_class(*flags, source=source).items()}

    def table(self, name):
        with (self.out / name).open(encoding="utf-8-sig", newline="") as file:
            return list(csv.DictReader(file))
