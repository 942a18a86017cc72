"""Tests what an instructor decides, what a folder remembers, and what is flagged for a decision."""

import json
import shutil

from tests.tools.helpers import git
from tinykv import cli
from tinykv.classroom import autograde
from tinykv.console import Failure
from tinykv.course import Course
from tinykv.workspace import Workspace

from . import stand_in
from .stand_in import DAY_1, DUE, HALF, IN_TIME, RAW, RIGHT, commit, source

OLD_KEYS = ("format", "all_parts", "students")
DECIDING = "name,url,override,reason"


class TwoStudentsTest(stand_in.CourseTest):
    def setUp(self):
        super().setUp()
        self.ann = self.repository("ann", (RIGHT, IN_TIME))
        self.bob = self.repository("bob", (HALF, IN_TIME), (RIGHT, DAY_1))
        self.roster("ann", "bob")

    def exported(self):
        marks = {row["Full name"]: row["Grade"] for row in self.table("moodle.csv")}
        canvas = {row["Student"]: row["TinyKV 1"] for row in self.table("canvas.csv")[1:]}
        self.assertEqual(canvas, marks)
        return marks

    def undecided(self):
        listing = self.said.partition("are flagged and not decided")[2].splitlines()
        return [line.split(":")[0].strip() for line in listing if line.startswith("  ")]


class DecisionTest(TwoStudentsTest):
    def test_an_override_reaches_the_feedback_the_exports_and_the_log(self):
        self.run_class(*DUE)
        self.roster('ann,./ann,"40,5",=appeal', "bob,./bob,,", "cem,,70,ill", titles=DECIDING)
        rows = self.run_class()
        self.assertEqual(self.exported(), {"ann": "40.5", "bob": "60", "cem": "70"})
        cells = [rows["ann"][one] for one in ("points", "points_before_override", "reason")]
        self.assertEqual(cells, ["40.5", "100", "'=appeal"])
        text = (self.out / "feedback/ann.txt").read_text()
        self.assertIn("mark to 40.5.\nIt would otherwise be 100.\nThe reason: =appeal", text)
        self.assertIn("cem: 70 of 100 points", (self.out / "feedback/cem.txt").read_text())
        self.roster("ann", "bob")
        self.run_class()
        changes = self.table("changes.csv")
        log = [(one["new"], one["reason"]) for one in changes if one["id"] == "ann"]
        self.assertEqual(
            log,
            [("40.5 of 100", "override 40.5: =appeal"), ("100 of 100", "the override is removed")],
        )

    def test_an_override_does_not_change_which_commit_counts(self):
        before = self.run_class(*DUE, "--late-days", "1", "--late-penalty", "10")["bob"]
        self.roster("ann,./ann,,", "bob,./bob,95,appeal", titles=DECIDING)
        after = self.run_class()["bob"]
        self.assertEqual((after["commit"], after["notes"]), (before["commit"], before["notes"]))
        self.assertEqual((after["points"], after["points_before_override"]), ("95", "90"))
        self.assertIn("bob: 90 of 100 points", self.said)

    def test_a_wrong_override_stops_the_run_before_anything_changes(self):
        for cell, message in (("B+", "line 2: the override"), ("-5", "line 2"), ("850", "is 100")):
            self.roster(f"ann,./ann,{cell},why", titles=DECIDING)
            with self.assertRaisesRegex(Failure, message):
                self.run_class()
            self.assertFalse(self.out.exists())

    def test_a_column_counts_with_its_weight_and_an_empty_cell_is_no_zero(self):
        self.roster("ann,./ann,2", "bob,./bob,", titles="name,url,Checkoff")
        rows = self.run_class(*DUE, "--column", "checkoff:4=20")
        self.assertEqual((rows["ann"]["points"], rows["ann"]["max_points"]), ("110", "120"))
        self.assertEqual(self.exported(), {"ann": "110"})
        self.assertIn("the exports leave them out:\n  bob", self.said)
        text = (self.out / "feedback/ann.txt").read_text()
        self.assertIn("checkoff: 2 of 4, which counts as 10 of 20", text)
        self.roster("ann,./ann,2", "bob,./bob,4", titles="name,url,Checkoff")
        self.assertEqual(self.points(), {"ann": "110", "bob": "80"})
        self.assertIn("another mark or weight in a column", self.said)
        for flag, message in (("checkof:4=1", "did you mean"), ("checkoff:3=1", "from 0 to 3")):
            with self.assertRaisesRegex(Failure, message):
                self.run_class("--column", flag)
        self.assertEqual(self.points("--column", "none"), {"ann": "100", "bob": "60"})

    def test_a_folder_of_submissions_takes_decisions_from_a_file(self):
        self.tree("class/ann", RIGHT)
        marks = self.file("marks.csv", "id;override;reason\r\nann;30;copied\r\n")
        self.assertEqual(self.points("--roster", marks, source="class"), {"ann": "30"})
        self.assertEqual(self.points(source="class"), {"ann": "30"})
        self.file("marks.csv", "id;override\nanne;30\n")
        with self.assertRaisesRegex(Failure, "'anne' has an override, but no submission"):
            self.run_class(source="class")

    def test_a_file_of_marks_is_matched_or_the_run_says_so(self):
        self.tree("class/-ann", RIGHT)
        marks = self.file("marks.csv", "id,override\n'-ann,30\nbop,\n")  # As in grades.csv.
        self.assertEqual(self.points("--roster", marks, source="class"), {"'-ann": "30"})
        self.assertIn("no submission has this id or name: bop", self.said)
        self.file("marks.csv", "id,checkoff\nbop,3\n")
        for file, message in ((marks, "no row matches"), (self.out / "grades.csv", "a copy")):
            with self.assertRaisesRegex(Failure, message):
                self.run_class("--roster", file, source="class")

    def test_a_second_file_adds_to_the_roster(self):
        self.roster("ann,./ann,,1", "bob,./bob,85,1", titles="name,url,override,quiz")
        marks = self.file("marks.csv", "name,checkoff\nann,3\nbob,3\n")
        flags = ("--roster", marks, "--column", "checkoff:3=20")
        self.assertEqual(self.points(*flags, "--column", "quiz:1=5"), {"ann": "125", "bob": "85"})
        self.file("marks.csv", "name,checkoff\nann,3\n")
        self.assertEqual(self.points(*flags), {"ann": "120", "bob": "85"})
        self.assertIn("the column 'quiz' no longer counts", self.said)

    def test_two_columns_with_one_title_stop_the_run(self):
        for titles in ("quiz,Quiz,x", "quiz,override,Override"):
            self.roster("ann,./ann,1,,1", titles=f"name,url,{titles}")
            with self.assertRaisesRegex(Failure, "several columns"):
                self.run_class("--column", "quiz:1=5")

    def test_a_later_column_asks_again_for_a_mark_that_was_set(self):
        titles = f"{DECIDING},checkoff"
        self.roster("ann,./ann,keep,,3", "bob,./bob,85,appeal,3", titles=titles)
        self.run_class(*DUE)
        self.assertEqual(self.points("--column", "checkoff:3=20"), {"ann": "120", "bob": "85"})
        self.assertEqual(self.undecided(), ["bob"])
        self.assertIn("bob: the override was decided for a maximum of 100", self.said)
        self.roster("ann,./ann,keep,,3", "bob,./bob,105,appeal,3", titles=titles)
        self.run_class()
        self.assertEqual(self.undecided(), [])

    def test_a_run_ends_with_the_flags_that_are_not_decided(self):
        self.run_class()  # Without a deadline, both have the same code.
        self.assertEqual(self.undecided(), ["ann", "bob"])
        self.roster("ann,./ann,keep,the author", "bob,./bob,,", titles=DECIDING)
        self.assertEqual(self.points(), {"ann": "100", "bob": "100"})
        self.assertEqual(self.undecided(), ["bob"])
        commit(self.ann, {RAW: source("1-raw", "return 3;")}, DAY_1)
        self.assertIn("decided for other files", self.run_class()["ann"]["notes"])
        self.assertEqual(self.undecided(), ["ann"])

    def test_a_file_that_was_edited_by_hand_is_kept(self):
        self.run_class(*DUE)
        self.run_class()
        self.assertFalse((self.out / "edited").exists())
        for name in ("canvas.csv", "feedback/bob.txt"):
            (self.out / name).write_text("mine")
        self.run_class()
        self.assertIn("edited by hand: canvas.csv, feedback/bob.txt", self.said)
        kept = [file.read_text() for file in self.out.glob("edited/**/*.*")]
        self.assertEqual(kept, ["mine", "mine"])
        stand_in.write(self.out, {"certificates/printed/ann.pdf": "mine"})
        self.run_class()
        self.assertEqual(len(list(self.out.glob("edited/*/certificates/printed/ann.pdf"))), 1)


class MemoryTest(TwoStudentsTest):
    def test_the_folder_remembers_its_rules(self):
        marks = self.points(*DUE, "--late-days", "1", "--late-penalty", "10")
        self.assertEqual(self.points("--regrade", "ann"), marks)
        self.assertEqual(self.points("--late-penalty", "20"), {"ann": "100", "bob": "80"})
        self.assertEqual(self.points("--deadline", "none"), {"ann": "100", "bob": "100"})
        self.assertEqual(self.points(), {"ann": "100", "bob": "100"})

    def test_a_folder_of_an_earlier_version_asks_for_its_deadline(self):
        marks = self.points(*DUE)
        file = self.out / "results/ledger/students.json"
        saved = json.loads(file.read_text())
        for entry in saved["students"].values():
            del entry["details"], entry["seen"], entry["decided"]
        file.write_text(json.dumps({one: saved[one] for one in OLD_KEYS}))
        with self.assertRaisesRegex(Failure, "had the deadline 2025-03-01 22:59:59"):
            self.run_class()
        self.assertEqual(self.points(*DUE), marks)

    def test_a_student_is_known_again_whichever_detail_changes(self):
        titles = "id,name,email,url"
        self.roster("1,ann,a@x.org,./ann", "2,bob,b@x.org,./bob", titles=titles)
        self.run_class(*DUE)
        git(self.bob, "reset", "-q", "--hard", "HEAD~")
        commit(self.bob, RIGHT, IN_TIME)  # A new collection would give him 100.
        shutil.copytree(self.bob, self.root / "moved")
        for ann, bob in (
            ("2,ann,a@x.org,./ann", "1,bob,b@x.org,./bob"),
            ("2,ann,a@x.org,./ann", "7,bob,b@x.org,./bob"),
            ("2,ann,a@x.org,./ann", "7,robert,b@x.org,./bob"),
            ("2,ann,a@x.org,./ann", "7,robert,r@x.org,./bob"),
            ("2,ann,a@x.org,./ann", "8,robert,r@x.org,./moved"),
        ):
            self.roster(ann, bob, titles=titles)
            self.assertEqual(list(self.points().values()), ["100", "60"], bob)
        self.assertFalse((self.out / "changes.csv").exists())

    def test_emails_that_differ_in_case_are_one_student(self):
        self.roster("a@x.org,./ann", "A@x.org,./bob", titles="email,url")
        with self.assertRaisesRegex(Failure, "the lines 2 and 3 are both for"):
            self.run_class()


class DoubtTest(TwoStudentsTest):
    def notes(self, name, *flags):
        return self.run_class(*flags)[name]["notes"]

    def test_a_shared_repository_is_flagged_outside_of_a_team(self):
        for teams, flagged in ((",", ["ann", "eve"]), ("a,b", ["ann", "eve"]), ("a,a", [])):
            first, second = teams.split(",")
            self.roster(f"ann,./ann,{first}", f"eve,./ann/.git,{second}", titles="name,url,team")
            notes = self.notes("eve")
            self.assertEqual(self.undecided(), flagged)
            self.assertEqual("the same repository as ann" in notes, bool(flagged))

    def test_work_that_an_earlier_run_did_not_find_is_flagged(self):
        self.ann.rename(self.root / "away")
        self.run_class(*DUE)
        (self.root / "away").rename(self.ann)
        self.repository("cem", ({RAW: source("1-raw", "return 7;")}, IN_TIME))
        self.roster("ann", "bob", "cem")
        self.assertRegex(self.notes("ann"), "dated in time, but at .* nothing could be collected")
        self.assertEqual(self.undecided(), ["ann", "cem"])

    def test_an_extension_does_not_hide_a_backdated_commit(self):
        self.run_class(*DUE)
        self.roster("ann,./ann,2025-03-05", "bob,./bob,2025-03-05", titles="name,url,deadline")
        commit(self.ann, {RAW: source("1-raw", "return 3;")}, DAY_1)
        self.assertIn("the default branch lacked it", self.notes("ann"))
        self.assertEqual(self.undecided(), ["ann"])

    def test_a_commit_that_builds_on_a_late_one_is_flagged(self):
        commit(self.bob, {RAW: source("1-raw", "return 3;")}, IN_TIME)
        self.assertRegex(self.notes("bob", *DUE), "it builds on .*, made at 2025-03-02")

    def test_submodules_and_large_files_are_named(self):
        commit(self.ann, {RAW: "version https://git-lfs.github.com/spec/v1\noid 1\n"}, IN_TIME)
        git(self.bob, "clone", "-q", self.ann, "inner")
        commit(self.bob, {}, IN_TIME)
        self.assertIn("a pointer of Git LFS", self.notes("ann", *DUE))
        self.assertIn("inner: ignored, since it is a git submodule", self.notes("bob"))

    def test_a_pass_with_an_open_hole_or_without_work_is_flagged(self):
        def forged(*_, **__):
            tasks = [{"task": "1-raw", "verdict": "passed", "seconds": 0.01}]
            return autograde.Graded(json.dumps({"tasks": tasks}), "", 1.0, "")

        self.runs.side_effect = forged
        with (self.release / "graders/stage1/points.toml").open("a") as file:
            file.write("usual_seconds = 2\n")
        rows = self.run_class(*DUE)
        self.assertIn("1-raw passed, although 1-raw is still open", rows["bob"]["notes"])
        self.assertNotIn("is still open", rows["ann"]["notes"])
        self.assertIn("1-raw passed in 0.01 s, but our solution takes", rows["ann"]["notes"])

    def test_a_copy_of_our_solution_is_flagged_in_any_format(self):
        body = "".join(f"  sum += Weigh(item_{number});\n" for number in range(20))
        self.file(RAW, f"int F() {{\n  // >>> SOLUTION 1-raw: add\n{body}}}\n")
        commit(self.ann, {RAW: source("1-raw", body.replace("\n", " /* mine */ "))}, IN_TIME)
        rows = self.run_class(*DUE)
        self.assertIn("1 of the 1 longer functions of our reference", rows["ann"]["notes"])
        self.assertEqual(self.undecided(), ["ann"])
        self.assertEqual(len(list(self.out.glob("code/ours/reference/*raw_handlers.cc"))), 1)


class CertificateTest(TwoStudentsTest):
    def check(self, tree, page):
        words = ["autograde", str(tree), "--certificate", str(page)]
        return cli.dispatch(Workspace(self.release), words)

    def test_the_code_confirms_a_certificate(self):
        self.roster("1,<b>Ann</b> & Co,./ann", "2,bob,./bob", titles="id,name,url")
        self.run_class(*DUE, "--certificates", "61", "--seed-base", "77")
        (page,) = (self.out / "certificates").iterdir()
        text = page.read_text()
        self.assertNotIn("<b>Ann", text)
        for claim in ("100 of 100", "<code>77</code>", git(self.ann, "rev-parse", "HEAD").strip()):
            self.assertIn(claim, text)
        self.assertEqual(self.check(self.ann, page), 0)
        self.assertEqual(self.runs.call_args.args[3], 77)
        with self.assertRaisesRegex(Failure, "for other files; check out commit"):
            self.check(self.tree("other", HALF), page)
        with self.assertRaisesRegex(Failure, "is no certificate"):
            self.check(self.ann, self.root / "roster.csv")

    def test_raised_points_are_noticed(self):
        self.run_class(*DUE, "--certificates", "60")
        text = (self.out / "certificates/bob.html").read_text()
        code = self.tree("code", HALF)
        shown = text.replace("<td>60 of", "<td>90 of")
        with self.assertRaisesRegex(Failure, "was changed"):
            self.check(code, self.file("a.html", shown))
        self.assertEqual(self.check(code, self.file("a.html", shown.replace(", 60,", ", 90,"))), 1)

    def test_the_pages_name_the_course_and_the_instructor_can_sign(self):
        page = self.out / "certificates/ann.html"
        self.run_class(*DUE, "--certificates", "61")
        self.assertNotRegex(page.read_text(), "institution|instructor")
        gradings = self.runs.call_count
        named = Course(through="1", name="<Systems>", institution="A & B", instructor="Dr. <C>")
        stand_in.write(self.release, named.files())
        self.run_class()
        self.assertEqual(self.runs.call_count, gradings)
        for text in (page.read_text(), (self.out / "index.html").read_text()):
            self.assertRegex(text, r">&lt;Systems&gt;.*A &amp; B")
            self.assertNotRegex(text, "<Systems>|<C>")
        self.assertIn('class="signature">Dr. &lt;C&gt;, instructor<', page.read_text())
        self.assertEqual(self.check(self.ann, page), 0)
        with self.assertRaisesRegex(Failure, "was changed"):
            self.check(self.ann, self.file("a.html", page.read_text().replace(">Dr.", ">Prof.")))

    def test_a_flag_or_a_lower_mark_withholds_it(self):
        self.run_class("--certificates", "50")
        self.assertEqual(list((self.out / "certificates").iterdir()), [])
        self.roster("ann,./ann,keep,the author", "bob,./bob,0,copied", titles=DECIDING)
        self.run_class()
        self.assertEqual([one.name for one in (self.out / "certificates").iterdir()], ["ann.html"])
