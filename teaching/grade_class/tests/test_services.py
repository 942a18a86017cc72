"""Runs the autograders for Gradescope and Classroom 50, and the sharing of a service's time."""

import json
import os
import shutil
import subprocess
import sys
import time
import zipfile
from unittest import mock

from tests.tools.helpers import ScratchTest, run_tinykv
from tinykv.classroom import exposed, faults, in_time
from tinykv.console import duration
from tinykv.grade import verdicts
from tinykv.grade.result import Report, TaskResult
from tinykv.workspace import Workspace, here

from . import stand_in
from .stand_in import HALF, loose, write

# The real ./tinykv grade runs this program. It reports as the graders do.
PROGRAM = """\
import json, sys
if sys.argv[1] == "--list":
    sys.exit(print(*HOLES.values()))
flags = dict(zip(sys.argv[1::2], sys.argv[2::2]))
text = next(open(name).read() for name in HOLES if HOLES[name] == flags["--task"])
verdict = "not started" if "YourCodeHere" in text else "passed"
key = open(int(flags["--key-fd"])).read().split()[-1]
with open(int(flags["--result-fd"]), "w") as pipe:
    print(json.dumps({"event": "seed", "seed": int(flags["--seed-base"])}), file=pipe)
    print(json.dumps({"event": "finished", "verdict": verdict, "seeds": 1, "key": key}), file=pipe)
"""
BUILD = """
def build(workspace, preset, targets=()):
    program = workspace.program(preset, "grade-1")
    program.parent.mkdir(parents=True, exist_ok=True)
    program.write_text({!r})
    program.chmod(0o755)
"""
# A script has no object files, and the program of its process is Python.
GUARD = """
inspection.findings = lambda *_: []
identity = lambda _: ()
"""
MICROMAMBA = """#!/bin/sh
if [ "$1" = create ]; then test -f "$7" && mkdir "$5"; exit; fi
shift 3
PATH=$NEW_PATH exec "$@"
"""


class ServiceTest(ScratchTest):
    """The release has the real ./tinykv, whose build only writes a script."""

    def setUp(self):
        super().setUp()
        self.release = stand_in.write_release(self.root / "release")
        (write(self.release, {faults.TABLE: ""}) / "tools/main.py").unlink()
        for name in ("tinykv", "environment.yml", "tools/main.py", "tools/toolchain.sh"):
            shutil.copy(here().root / name, self.release / name)
        script = here().root / "teaching/handout/files/report.py"
        shutil.copy(script, self.release / "graders/classroom")
        ignore = shutil.ignore_patterns("__pycache__", "soak", "cluster")
        shutil.copytree(here().tools / "tinykv", self.release / "tools/tinykv", ignore=ignore)
        with (self.release / "tools/tinykv/build.py").open("a") as file:
            head = f"#!{exposed.python()}\nHOLES = {stand_in.HOLES!r}"
            file.write(BUILD.format(f"{head}\n{PROGRAM}"))
        with (self.release / "tools/tinykv/grade/guard.py").open("a") as file:
            file.write(GUARD)

    def kit(self, *words):
        return run_tinykv(Workspace(self.release), "kit", *words)

    def test_gradescope_grades_loose_files_on_a_system_with_an_old_python(self):
        said = self.kit("--gradescope", self.root / "a.zip", "1", "--minutes", "20")
        self.assertIn("a timeout of 20 minutes", said)
        root = self.root / "autograder"
        with zipfile.ZipFile(self.root / "a.zip") as archive:
            archive.extractall(root / "source")
        self.program("python3", "#!/bin/sh\nexit 1\n")
        self.program("micromamba", MICROMAMBA)
        paths = {"PATH": f"{self.root}/bin:{os.environ['PATH']}", "NEW_PATH": os.environ["PATH"]}

        def run(script, **more):
            variables = {**os.environ, **paths, "AUTOGRADER": str(root), **more}
            words = ["bash", root / "source" / script]
            subprocess.run(words, env=variables, check=True, capture_output=True)
            return json.loads((root / "results/results.json").read_text())

        write(root, {"results/results.json": "{}", "submission/essay.pdf": ""})
        run("setup.sh")
        self.assertIn("none of the files that students edit", run("run_autograder")["output"])
        write(root / "submission", loose(HALF))
        self.assertEqual(run("run_autograder")["score"], 60)
        self.assertIn("has not finished", run("run_autograder", NEW_PATH="/nowhere")["output"])

    def test_classroom_50_gets_whole_numbers_with_the_right_sum(self):
        write(self.release, {"course.toml": 'through = "1"\n[weights]\n1 = 0.125\n'})
        self.kit("--classroom50", self.root / "bundle")
        student = write(self.root / "student", {**HALF, "result.json": '{"score": 100}'})
        names = ("CLASSROOM", "ASSIGNMENT", "OWNER", "COMMIT_URL", "RELEASE_URL", "REVIEW_URL")
        variables = {**os.environ, **{name: name.lower() for name in names}}
        variables |= {"ASSIGNMENT_TYPE": "individual", "SUBMISSION_TAG": "submit/1"}
        words = [sys.executable, self.root / "bundle/autograder.py"]
        subprocess.run(words, cwd=student, env=variables, check=True, capture_output=True)
        result = json.loads((student / "result.json").read_text())
        self.assertRegex(result.pop("datetime"), r"^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ$")
        expected = {
            **{"schema": "classroom50/result/v1", "classroom": "classroom", "owner": "owner"},
            **{"assignment": "assignment", "assignment_type": "individual", "score": 8},
            **{"submission": "submit/1", "commit": "commit_url", "release": "release_url"},
            **{"review": "review_url", "max-score": 12},
            "tests": [
                {"test-name": "1-storage", "passed": True, "score": 8, "max-score": 8},
                {"test-name": "1-raw", "passed": False, "score": 0, "max-score": 4},
            ],
        }
        self.assertEqual(json.dumps(result, sort_keys=True), json.dumps(expected, sort_keys=True))


class TimeTest(ScratchTest):
    def verdicts(self, seconds, **needs):
        """Grades on one core and on a simulated clock. Each task has a limit of 300 s."""
        tasks = [stand_in.TASK.format(name, 1, 1).replace("= 10", "= 300") for name in needs]
        self.file("graders/stage1/points.toml", stand_in.PART.format("1") + "".join(tasks))
        clock = [0.0]

        def grade(workspace, options, quiet):
            results = []
            for task in in_time.points.load(workspace).chosen((), options.only):
                limit = options.limit_seconds(task)
                clock[0] += min(limit, needs[task.id])
                verdict = verdicts.PASSED if needs[task.id] <= limit else verdicts.TOO_SLOW
                results.append(TaskResult(task.id, "1", "", verdict, 0, 1))
            return Report("release", 1, (), results)

        with (
            mock.patch.object(in_time, "grade", grade),
            mock.patch.object(time, "monotonic", lambda: clock[0]),
            mock.patch.dict(os.environ, TINYKV_JOBS="1"),
        ):
            report = in_time.grade_in_time(self.workspace, seconds, 1, ())
        self.assertLessEqual(clock[0], seconds + 1)
        return [task.task for task in report.tasks if task.verdict == verdicts.PASSED]

    def test_tasks_that_hang_leave_time_for_the_others(self):
        self.assertEqual(self.verdicts(500, a=1e9, b=1e9, c=20, d=1e9, e=90), ["c", "e"])

    def test_a_slow_task_gets_the_time_that_the_others_have_left(self):
        self.assertEqual(self.verdicts(500, a=250, b=5, c=5, d=5), ["a", "b", "c", "d"])

    def test_a_duration_is_rounded_as_a_whole(self):
        found = [duration(seconds) for seconds in (99.4, 99.6, 479.7)]
        self.assertEqual(found, ["99 s", "1 min 40 s", "8 min 0 s"])
