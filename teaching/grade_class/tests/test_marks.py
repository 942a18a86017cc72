"""Tests that marks stay, and which commit counts for a deadline."""

import fcntl
import json
import shutil
from unittest import mock

from teaching.grade_class import earlier
from tests.tools.helpers import git
from tinykv.classroom import autograde, sandbox
from tinykv.console import Failure, UsageError
from tinykv.workspace import Workspace

from .stand_in import (
    DAY_1,
    DAY_2,
    DUE,
    EARLY,
    HALF,
    IN_TIME,
    RAW,
    RIGHT,
    STORAGE,
    CourseTest,
    commit,
    git_at,
    packed,
    release_next_part,
    source,
    write,
)

LATE = (*DUE, "--late-days", "2", "--late-penalty")


class KeepingTest(CourseTest):
    def spoil(self):
        """Grades three students, whose repositories then vanish, are rewritten and backdated."""
        self.repository("gone", (RIGHT, IN_TIME))
        amended = self.repository("amended", (RIGHT, IN_TIME))
        backdated = self.repository("backdated", (HALF, EARLY))
        self.roster("gone", "amended", "backdated")
        first = self.run_class(*DUE)
        shutil.rmtree(self.root / "gone")
        git_at(DAY_1, amended, "commit", "--amend", "-qm", "A better message")
        commit(backdated, RIGHT, IN_TIME)
        return first

    def test_only_a_request_replaces_what_was_collected(self):
        self.spoil()
        feedback = (self.out / "feedback/gone.txt").read_text()
        self.assertEqual(self.points(*DUE), {"gone": "100", "amended": "100", "backdated": "60"})
        self.assertRegex(self.said, "backdated: what was collected .* With --collect")
        self.assertIn("gone: the kept work counts, but now git clone has failed", self.said)
        self.assertEqual((self.out / "feedback/gone.txt").read_text(), feedback)
        self.assertEqual((self.runs.call_count, self.builds.call_count), (2, 1))
        points = self.points(*DUE, "--collect", "backdated", "--collect", "gone")
        self.assertEqual(set(points.values()), {"100"})
        self.assertEqual(self.said.count("changed:"), 1)
        self.assertIn("backdated: from 60 of 100 to 100 of 100 (other files count)", self.said)
        self.assertEqual([row["old"] for row in self.table("changes.csv")], ["60 of 100"])

    def test_a_folder_without_a_ledger_keeps_its_marks(self):
        first = self.spoil()
        runs = {file.stem[:64]: json.loads(file.read_text()) for file in self.out.rglob("*-0001*")}
        students = json.loads((self.out / "results/ledger/students.json").read_text())["students"]
        shutil.rmtree(self.out / "results")
        for id_, entry in students.items():
            (digest,) = entry["runs"]
            inputs = [earlier.whole_digest(Workspace(self.release)), digest]
            inputs += [runs[digest]["seed_base"], str(sandbox.Limits(1820))]
            saved = json.dumps({"inputs": inputs, "graded": runs[digest]["graded"]})
            write(self.out, {f"results/{id_}.json": saved})
        release_next_part(self.release)
        self.roster("gone")
        self.assertEqual(self.points(*DUE), {"gone": "100"})
        self.roster("gone", "amended", "backdated")
        rows = self.run_class(*DUE)
        for key in ("points", "max_points", "commit"):
            self.assertEqual([row[key] for row in rows.values()], [r[key] for r in first.values()])
        self.assertEqual(self.runs.call_count, 2)

    def test_weights_names_and_penalties_grade_nothing_again(self):
        self.repository("ann", (HALF, IN_TIME), (RIGHT, DAY_1))
        self.tree("bo", {STORAGE: source("1-storage", "#error")})
        self.roster("ann", "bo")
        for flags in ((*LATE, "10"), ()):
            self.run_class(*flags)
        calls = (self.runs.call_count, self.builds.call_count)
        write(self.release, {"course.toml": 'through = "1"\n[weights]\n1 = 1.5\n', "HANDOUT": "2"})
        manifest = self.release / "graders/stage1/points.toml"
        manifest.write_text(manifest.read_text().replace("points = 40", "points = 20"))
        self.roster("Ann Ørn,./ann", "bo")
        marks = self.points("--minutes", "9", "--deadline", "none")
        self.assertEqual(marks, {"Ann Ørn": "120", "bo": "0"})
        self.assertEqual(self.points(*LATE, "20", "--assignment", "Lab")["Ann Ørn"], "96")
        self.assertEqual((self.runs.call_count, self.builds.call_count), calls)
        feedback = next((self.out / "feedback").glob("Ann_*")).read_text()
        self.assertIn("part 1: 80 of 80, times 1.5 is 120 of 120", feedback)
        self.assertIn("That costs 20 % of the 120 points", feedback)

    def test_a_new_release_grades_only_the_students_who_are_named(self):
        for name in ("ann", "bo", "cy"):
            self.repository(name, (HALF, IN_TIME))
        self.roster("ann", "bo", "cy", "di,./cy")
        self.run_class(*DUE)
        release_next_part(self.release)
        grader = self.release / "tools/main.py"
        grader.write_text(grader.read_text().replace('"not started"', '"passed"'))
        self.assertEqual(set(self.points(*DUE).values()), {"60"})
        self.assertIn("4 results are from an earlier release", self.said)
        points = self.points(*DUE, "--regrade", "cy")
        self.assertEqual(points, {"ann": "60", "bo": "60", "cy": "100", "di": "100"})
        self.assertEqual((self.points(*DUE), self.runs.call_count), (points, 2))
        with self.assertRaisesRegex(UsageError, "no such student; did you mean 'ann'"):
            self.run_class(*DUE, "--regrade", "anne")

    def test_a_trial_before_the_deadline_fixes_nothing(self):
        ann = self.repository("ann", (HALF, EARLY))
        self.repository("bo", (HALF, EARLY))
        self.roster("ann", "bo")
        with mock.patch("time.time", return_value=1_740_100_000):
            self.run_class(*DUE)
        self.assertIn("run the command again after that", self.said)
        commit(ann, RIGHT, IN_TIME)
        self.assertEqual(self.points(*DUE), {"ann": "100", "bo": "60"})
        release_next_part(self.release)
        self.assertEqual((self.points(*DUE)["bo"], self.runs.call_count), ("60", 2))

    def test_an_interrupted_run_has_collected_everything_and_continues(self):
        self.repository("ann", (HALF, IN_TIME))
        self.repository("bo", (RIGHT, IN_TIME))
        self.roster("ann", "bo")
        first = [self.grade_here]
        self.runs.side_effect = lambda *a, **k: (first.pop() if first else stop)(*a, **k)
        with self.assertRaises(KeyboardInterrupt):
            self.run_class(*DUE)
        shutil.rmtree(self.root / "bo")
        self.runs.side_effect = self.grade_here
        self.assertEqual((self.points(*DUE), self.runs.call_count), ({"ann": "60", "bo": "100"}, 3))

    def test_a_failure_is_repeated_only_on_request(self):
        self.repository("ann", (RIGHT, IN_TIME))
        self.roster("ann")
        report = json.dumps({"tasks": [{"task": "1-raw", "verdict": "too slow"}]})
        self.runs.side_effect = [autograde.Graded(report, "", 1, "")]
        for _ in range(2):
            self.assertEqual(self.points(*DUE), {"ann": "0"})
        self.runs.side_effect = self.grade_here
        for _ in range(2):
            self.assertEqual(self.points(*DUE, "--regrade", "all"), {"ann": "100"})
        self.assertEqual(self.runs.call_count, 2)

    def test_a_second_command_and_a_damaged_ledger_change_nothing(self):
        write(self.root, {"class/ann.zip": packed(RIGHT)})
        self.run_class(source="class")
        before = (self.out / "grades.csv").read_bytes()
        with (self.out / "results/.lock").open() as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            self.assertRaisesRegex(Failure, "another", self.run_class, source="class")
        ledger = self.out / "results/ledger/students.json"
        for damage in (lambda: ledger.write_text("{"), ledger.unlink):
            damage()
            self.assertRaisesRegex(Failure, "or damaged", self.run_class, source="class")
        self.assertEqual((self.out / "grades.csv").read_bytes(), before)


def stop(*_, **__):
    raise KeyboardInterrupt


class DeadlineTest(CourseTest):
    def branch(self, name, theirs, when):
        """Returns a repository whose branch `work` has the solution in time, in two commits."""
        root = self.repository(name)
        git(root, "checkout", "-qb", "work")
        commit(root, HALF, EARLY)
        commit(root, RIGHT, IN_TIME)
        git(root, "checkout", "-q", "main")
        commit(root, theirs, when)
        return root

    def test_work_in_time_counts_however_it_was_merged(self):
        notes = {"NOTES.md": "notes\n"}
        for name, when in (("older", EARLY), ("newer", "2025-03-01T23:00:00+01:00")):
            git_at(DAY_1, self.branch(name, notes, when), "merge", "-q", "--no-edit", "work")
        squashed = self.branch("squashed", notes, EARLY)
        git(squashed, "merge", "-q", "--squash", "work")
        commit(squashed, {}, DAY_1)
        git(squashed, "update-ref", "refs/pull/1/head", "work")
        git(squashed, "branch", "-qD", "work")
        git_at(DAY_1, self.branch("rebased", notes, EARLY), "cherry-pick", "main..work")
        commit(self.branch("unmerged", notes, EARLY), {}, DAY_1)
        self.roster("older", "newer", "squashed", "rebased", "unmerged")
        rows = self.run_class(*DUE)
        self.assertEqual([row["points"] for row in rows.values()], ["100"] * 4 + ["0"])
        self.assertEqual([n for n in rows if "not merged" in rows[n]["notes"]], ["unmerged"])

    def test_the_best_day_counts_after_its_penalty(self):
        self.repository("second", (RIGHT, "2025-03-01T23:59:30+01:00"))
        self.repository("better", (HALF, IN_TIME), (RIGHT, "2025-03-02T00:00:00+01:00"))
        self.repository("worse", (HALF, IN_TIME), (RIGHT, DAY_2))
        self.repository("beyond", (RIGHT, "2025-03-04T00:00:00+01:00"))
        self.roster("second", "better", "worse", "beyond")
        rows = self.run_class(*LATE, "25")
        titles = ("points", "late_days", "points_before_penalty", "last_commit_hours_late")
        self.assertEqual(
            [tuple(row[title] for title in titles) for row in rows.values()],
            [
                ("100", "0", "100", "0"),
                ("75", "1", "100", "0"),
                ("60", "0", "60", "33"),
                ("0", "0", "0", "48"),
            ],
        )

    def test_an_extension_a_commit_and_a_team_are_columns(self):
        self.repository("ann", (HALF, IN_TIME), (RIGHT, DAY_2))
        self.repository("gone", (HALF, IN_TIME))
        chosen = commit(self.repository("bo"), RIGHT, DAY_2)
        self.roster("ann", "gone", "bo")
        self.assertEqual(self.points(*DUE), {"ann": "60", "gone": "60", "bo": "0"})
        shutil.rmtree(self.root / "gone")
        lines = ("ann,./ann,3.3.2025 09:00,,A", "gone,./gone,2025-03-09", f"bo,./bo,,{chosen[:8]}")
        self.roster(*lines, "cy,,,,a", titles="name,url,deadline,commit,team")
        self.assertEqual(self.points(*DUE), {"ann": "100", "gone": "60", "bo": "100", "cy": "60"})
        self.assertIn("cy is in the team of ann, but has another deadline", self.said)
        self.assertIn("ann: from 60 of 100 to 100 of 100 (another deadline)", self.said)


class OutputTest(CourseTest):
    def test_identical_code_is_flagged_and_all_code_is_written_for_comparison(self):
        disguised = {name: text.replace("{\n", "{  // Mine.\n\n") for name, text in RIGHT.items()}
        other = {**HALF, RAW: source("1-raw", 'return "a // b"[0];')}
        for name, files in {"ann": RIGHT, "bo": disguised, "cy": other, "x": {}, "y": {}}.items():
            self.tree(name, files)
        self.roster("ann", "bo", "cy,./cy,red", "di,./cy,red", "x", "y", titles="name,url,team")
        rows = self.run_class()
        flagged = {name: row["notes"] for name, row in rows.items() if row["notes"]}
        same = "the code is identical to that of {}, in the graded parts and without comments"
        same += " and spaces"
        self.assertEqual(flagged, {"ann": same.format("bo"), "bo": same.format("ann")})
        self.assertNotIn("identical", (self.out / "feedback/ann.txt").read_text())
        code = self.out / "code"
        found = {str(file.relative_to(code)) for file in code.rglob("*.cc")}
        folders = ("base", "students/ann", "students/bo", "students/cy")
        flat = [name.replace("/", "--") for name in RIGHT]
        self.assertEqual(found, {f"{folder}/{name}" for folder in folders for name in flat})
        self.assertEqual((code / "students/cy" / flat[1]).read_text(), other[RAW])

    def test_canvas_and_moodle_get_the_columns_that_their_importers_read(self):
        self.repository("ann", (RIGHT, DAY_1))
        lines = ("007,=Zoë,zoe@a.test,31,./ann", "8,Bo,,32,./nowhere")
        self.roster(*lines, titles="id,name,email,Canvas ID,url")
        self.run_class(*LATE, "15", "--assignment", "Lab 1")
        self.assertEqual(
            (self.out / "canvas.csv").read_text().splitlines(),
            [
                "Student,ID,SIS User ID,SIS Login ID,Section,Lab 1",
                "Points Possible,,,,,100",
                "'=Zoë,31,007,zoe@a.test,,85",
            ],
        )
        (row,) = self.table("moodle.csv")
        found = (row["ID number"], row["Email address"], row["Grade"])
        self.assertEqual(found, ("007", "zoe@a.test", "85"))
