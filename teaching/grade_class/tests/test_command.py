"""Grades a class in real sandboxes. The grader of the release runs a solution as Python."""

import contextlib
import os
import socket
import time
import zipfile
from dataclasses import replace
from pathlib import Path
from unittest import mock

from tests.tools.browser import needs_browser, visit
from tests.tools.helpers import git
from tinykv import cli
from tinykv.classroom import autograde, faults, sandbox
from tinykv.console import Failure
from tinykv.files import with_umask
from tinykv.workspace import Workspace, here

from .stand_in import SIGNING, CourseTest, commit, write

MAIN = """\
import json, pathlib, sys
if sys.argv[1] == "build":
    pathlib.Path("build").mkdir(exist_ok=True)
    pathlib.Path("build/headers.gch").write_text("compiled")
    sys.exit()
assert pathlib.Path("build/headers.gch").read_text() == "compiled"
seed = int(sys.argv[sys.argv.index("--seed-base") + 1])
names = {"one": "not started", "two": "not started", "why": ""}
exec(pathlib.Path("stage1/answer.cc").read_bytes(), names)
tasks = [
    {"task": f"{part}-a", "verdict": names[name], "seed": seed, "sentence": names["why"]}
    for part, name in (("1", "one"), ("2a", "two"))
]
print(f"again: --seed {seed}", names["why"], file=sys.stderr)
print(json.dumps({"tasks": tasks}))
"""
PART = """
[[part]]
id = "{0}"
title = "a part"
program = "grade-{0}"
[[task]]
id = "{0}-a"
part = "{0}"
title = "it <works>"
points = 10
holes = []
limit_seconds = 10
"""
RELEASE = {
    **SIGNING,
    "HANDOUT": "made from 1\n",
    "course.toml": "[weights]\n2 = 1.5\n",
    "tools/main.py": MAIN,
    "graders/stage1/points.toml": PART.format("1") + PART.format("2a"),
    "graders/handout-files.txt": "stage1/answer.cc\n",
    "stage1/answer.cc": "# a hole\n",
    "stage1/given.h": "int Given();\n",
}
RIGHT = "one = two = 'passed'\n"
HALF = "one, two = 'passed', 'wrong'\n"


class ClassTest(CourseTest):
    has_sandbox = True

    def make_release(self, root):
        script = (here().root / "teaching/handout/files/assemble.py").read_text()
        return write(root, {**RELEASE, autograde.ASSEMBLE: script})

    def student(self, name, solution):
        return self.tree(f"class/{name}", {"stage1/answer.cc": solution})

    def grade(self, *flags):
        return self.run_class(*flags, source="class")

    def test_other_accounts_can_read_nothing_even_if_the_folder_existed(self):
        self.student("ann", RIGHT)
        with with_umask(0):
            self.out.mkdir()
            self.assertEqual(self.grade("--certificates", "50")["ann"]["status"], "graded")
        paths = [self.out, *self.out.rglob("*"), self.root / "release/build"]
        self.assertEqual([path for path in paths if path.stat().st_mode & 0o077], [])

    def test_a_folder_for_all_accounts_is_refused(self):
        self.student("ann", RIGHT)
        self.out.mkdir()
        self.out.chmod(0o1777)
        self.assertRaisesRegex(Failure, "is a folder for all accounts", self.grade)
        self.assertEqual(self.out.stat().st_mode & 0o7777, 0o1777)

    def test_a_release_that_cannot_sign_its_reports_is_refused(self):
        self.student("ann", RIGHT)
        (self.root / "release" / faults.TABLE).unlink()
        self.assertRaisesRegex(Failure, "older than version 1.2.0, run", self.grade)

    def test_points_are_weighted_and_feedback_has_the_secret_seed(self):
        self.student("right", RIGHT)
        self.student("half", HALF)
        rows = self.grade()
        found = [(row["points"], row["max_points"], row["part 2a"]) for row in rows.values()]
        self.assertEqual((found, self.status), ([("10", "25", "0"), ("25", "25", "15")], 0))
        seed = int((self.out / "seed-base.txt").read_text())
        self.assertGreaterEqual(seed, 1_000_000)
        self.assertIn(f"--seed {seed}", (self.out / "feedback/half.txt").read_text())
        self.assertEqual(self.grade("1")["half"]["max_points"], "10")

    def test_a_second_run_grades_only_what_has_changed(self):
        self.student("a", RIGHT)
        late = self.student("b", HALF)
        first = self.grade()
        self.assertEqual((self.grade(), self.runs.call_count), (first, 2))
        (late / "stage1/answer.cc").write_text(f"{RIGHT}# corrected\n")
        self.assertEqual((self.grade()["b"]["points"], self.runs.call_count), ("25", 3))
        self.file("release/stage1/given.h", "int Corrected();\n")
        self.grade()
        self.assertEqual(self.runs.call_count, 5)

    def test_a_bad_submission_affects_only_its_row(self):
        # The name of the test's folder marks this process.
        loop = f"os.execv(sys.executable, ['{self.root.name}', '-c', 'while True: pass'])"
        self.student("loops", f"import os, sys; {loop}")
        self.student("crashes", "import os; os.abort()")
        self.student("prints", "while True: print('x' * 10000)")
        self.student("right", RIGHT)
        self.file("class/empty/notes.txt")
        self.file("class/broken.zip", "no zip")
        self.file("class/essay.pdf")
        with zipfile.ZipFile(self.root / "class/damaged.zip", "w", zipfile.ZIP_LZMA) as archive:
            archive.writestr("HANDOUT", str(list(range(1000))))
        with (self.root / "class/damaged.zip").open("r+b") as file:
            os.pwrite(file.fileno(), b"\xff" * 10, 60)
        with mock.patch.object(autograde, "limits_for", return_value=sandbox.Limits(seconds=5)):
            rows = self.grade("--jobs", "2")
        self.assertEqual(self.status, 1)
        self.assertRegex(self.said, "tinykv: ignored, .*essay.pdf")
        self.assertEqual(self.wait_for_the_end_of(self.root.name), [])
        for name, status, points, note in (
            ("loops", "no report", "0", "more than 5 s"),
            ("crashes", "no report", "", "left no report"),
            ("prints", "no report", "0", "printed more than"),
            ("empty", "no submission", "", "none of the files"),
            ("broken", "no submission", "", "cannot be read"),
            ("damaged", "no submission", "", ""),
            ("right", "graded", "25", ""),
        ):
            self.assertEqual((rows[name]["status"], rows[name]["points"]), (status, points), name)
            self.assertIn(note, rows[name]["notes"])

    def wait_for_the_end_of(self, name):
        """Returns the processes with this name that remain after a while."""
        for _ in range(600):
            left = []
            for file in Path("/proc").glob("[0-9]*/cmdline"):
                with contextlib.suppress(OSError):
                    left += [file] if file.read_bytes().startswith(name.encode()) else []
            if not left:
                break
            time.sleep(0.1)
        return left

    def test_the_sandbox_has_limits_and_hides_the_network_and_other_students(self):
        other = self.student("other", RIGHT)
        with socket.create_server(("127.0.0.1", 0)) as server:
            attempts = {
                "network": f"import socket; socket.create_connection({server.getsockname()})",
                "files": f"open('{other}/stage1/answer.cc')",
                "kit": "open('build/headers.gch', 'a')",
                "disk": "open('/tmp/a', 'wb').write(bytes(40 << 20))",
                "memory": "bytearray(400 << 20)",
                "processes": "import subprocess as s; [s.Popen(['sleep', '9']) for _ in range(50)]",
            }
            for name, attempt in attempts.items():
                self.student(
                    name, f"try: exec({attempt!r})\nexcept (OSError, MemoryError): {RIGHT}"
                )
            limits = replace(sandbox.Limits(60, 400 << 20), disk_bytes=20 << 20, processes=20)
            with mock.patch.object(autograde, "limits_for", return_value=limits):
                rows = self.grade()
        self.assertEqual(
            {name: rows[name]["points"] for name in attempts}, dict.fromkeys(attempts, "25")
        )

    def test_a_zip_file_from_windows_counts_and_ignored_files_are_named(self):
        (self.root / "class").mkdir()
        with zipfile.ZipFile(self.root / "class/Zoë.zip", "w") as archive:
            for name, text in {**RELEASE, "stage1/helper.h": "", "notes.md": ""}.items():
                content = text.replace("\n", "\r\n").encode()
                content = RIGHT.encode("utf-16") if name == "stage1/answer.cc" else content
                archive.writestr(f"work/tinykv/{name}".replace("/", "\\"), content)
        with zipfile.ZipFile(self.root / "class/outside.zip", "w") as archive:
            archive.writestr("../../escaped", "")
        rows = self.grade()
        self.assertEqual(rows["Zoë"]["points"], "25")
        named = [note.partition(":")[0] for note in rows["Zoë"]["notes"].split(" | ")]
        self.assertEqual(named, ["notes.md", "stage1/helper.h"])
        self.assertIn("leads out of the submission", rows["outside"]["notes"])

    def commit(self, folder, solution, when):
        git(folder, "init", "-q")
        return commit(folder, {"stage1/answer.cc": solution}, when)

    def test_the_last_commit_before_the_deadline_counts(self):
        folder = self.student("ann", "")
        in_time = self.commit(folder, HALF, "2027-03-01T22:59:00+00:00")
        self.commit(folder, RIGHT, "2027-03-01T23:00:01+00:00")
        nested = self.student("bo/tinykv", "")
        self.commit(nested, "", "2027-02-01T10:00:00+00:00")
        git(nested, "checkout", "-qb", "work")
        self.commit(nested, RIGHT, "2027-02-02T10:00:00+00:00")
        git(nested, "checkout", "-q", "-")
        (nested / "stage1/answer.cc").write_text(HALF)
        self.commit(self.student("late", ""), RIGHT, "2027-03-02T10:00:00+00:00")
        self.file(
            "roster.csv",
            f"name;url\nAnn;{folder.as_uri()}\nBo;class/bo\nLate;class/late\nGone;./nowhere\n",
        )
        rows = self.run_class("--deadline", "2027-03-02 00:00+01:00")
        self.assertEqual((rows["Ann"]["points"], rows["Ann"]["commit"]), ("10", in_time))
        self.assertIn("after the deadline, which do not count: 1", rows["Ann"]["notes"])
        self.assertIn("stage1/answer.cc: the folder has another version", rows["Bo"]["notes"])
        self.assertIn("the branch work is not merged", rows["Bo"]["notes"])
        self.assertIn("no commit before the deadline", rows["Late"]["notes"])
        self.assertIn("git clone has failed", rows["Gone"]["notes"])

    def hostile_class(self):
        markup = '<img src=x onerror=alert(1)>\\"><script>alert(2)</script>'
        self.student("a", f'{HALF}why = "{markup}"\n')
        self.student("b", RIGHT)
        self.file("roster.csv", "name,url\n=1+1,class/a\n<b>Bo</b>;@x,class/b\n")
        return self.run_class()

    def test_names_are_no_formulas_and_no_paths(self):
        self.assertEqual(list(self.hostile_class()), ["'=1+1", "<b>Bo</b>;'@x"])
        self.assertEqual(len(list((self.out / "feedback").iterdir())), 2)

    @needs_browser
    def test_the_page_shows_failed_tasks_first_and_no_markup_of_students(self):
        self.hostile_class()
        page = self.out / "index.html"
        script = """<pre id="result"></pre><script>
          const all = (selector) => [...document.querySelectorAll(selector)];
          result.textContent = JSON.stringify({
            tasks: all("#tasks tbody tr").map((row) => [...row.cells].map((c) => c.textContent)),
            names: all("#students a").map((link) => link.textContent),
            links: all("#students a").map((link) => decodeURI(link.pathname)),
            reason: all("td.failed")[0].title,
            foreign: all("img, b").length + all("script").length - 1});</script>"""
        page.write_text(page.read_text().replace("</html>", script))
        seen = visit(self, page.as_uri())
        self.assertEqual(seen["tasks"][0], ["2a-a", "", "1", "1", "0", "1 wrong", "it <works>"])
        self.assertEqual((seen["names"], seen["foreign"]), (["=1+1", "<b>Bo</b>;@x"], 0))
        self.assertIn("<script>alert(2)", seen["reason"])
        self.assertTrue(all(map(os.path.isfile, seen["links"])))

    def test_a_kit_that_has_run_without_a_sandbox_is_built_anew(self):
        spoils = self.student("a", f"open('build/headers.gch', 'w')\nopen('build/x', 'w')\n{RIGHT}")
        release = self.root / "release"
        for flags in (["--no-sandbox"], []):
            status = cli.dispatch(Workspace(release), ["autograde", str(spoils), *flags])
            self.assertEqual(
                (status, (release / "build/kit/build/x").exists()), (not flags, bool(flags))
            )
        self.assertEqual((release / "stage1/answer.cc").read_text(), RELEASE["stage1/answer.cc"])
