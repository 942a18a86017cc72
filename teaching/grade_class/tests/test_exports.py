"""Tests that no column which another system has exported changes a mark."""

import contextlib
import io
import unittest

from teaching.grade_class import roster

COMMIT = "0123456789abcdef0123456789abcdef01234567"

# The titles of each export, and one row. Its assignments have titles like those of our columns.
EXPORTS = {
    "Canvas": (
        "Student,ID,SIS User ID,SIS Login ID,Section,Team (7),Deadline (8),Override (9),"
        "Final Score,Override Score,Override Grade",
        "Ann,31,007,ann,A,9,9,9,80,85,4.0",
    ),
    "Canvas, with two names": (
        "LastName,FirstName,ID,SIS Login ID,Section,Override Grade",
        ",,,,,Manual Posting\nLee,Ann,31,ann,A,B+",
    ),
    "Moodle's grades": (
        "First name,Last name,ID number,Institution,Department,Email address,"
        "Assignment: Commit (Real),Course total (Real),Last downloaded from this course",
        "Ann,Lee,007,,,a@x.org,9,9,1740000000",
    ),
    "Moodle's worksheet": (
        "Identifier,Full name,Email address,Status,Group,Due date,Cut-off date,Grade,Maximum Grade",
        "Participant 5,Ann,a@x.org,Submitted,A,2025-03-01,2025-03-02,9,10",
    ),
    "Blackboard": (
        "Last Name,First Name,Username,Student ID,Last Access,Availability,"
        "Override [Total Pts: 10 Score] |12",
        "Lee,Ann,ann,007,2025-03-01 10:00:00,Yes,9",
    ),
    "Brightspace": (
        "OrgDefinedId,Username,Last Name,First Name,Email,"
        "Override Points Grade <Numeric MaxPoints:10>,End-of-Line Indicator",
        "#007,#ann,Lee,Ann,a@x.org,9,#",
    ),
    "Gradescope": (
        "First Name,Last Name,SID,Email,"
        + ",".join(f"{one},{one} - Max Points" for one in ("Team", "Override", "Commit", "Repo")),
        "Ann,Lee,007,a@x.org" + ",9.0,10.0" * 4,
    ),
    "GitHub Classroom": ("identifier,github_username,github_id,name,group_name", "7,ann,1,Ann,A"),
    "Classroom 50's download": (
        "username,first_name,last_name,email,section,score,max_score,datetime,submission_tag,"
        "submitted_by,review_url,late,override",
        "ann,Ann,Lee,a@x.org,A,9,10,2025-03-02T09:00:00Z,submit/1,ann,https://x.org/1,true,true",
    ),
    "Classroom 50's site": (
        "name,first_name,last_name,usernames,score,max_score,submissions,submitted_at,late,commit,"
        "review,release",
        f"Ann Lee,Ann,Lee,ann,9,10,1,2025-03-02T09:00:00Z,yes,{COMMIT},,",
    ),
    "grades.csv": (
        "id,name,status,points,max_points,part 1,commit,processor_seconds,notes,deadline,"
        "late_days,points_before_penalty,last_commit_hours_late",
        f"7,Ann,graded,90,100,100,{COMMIT},1,,2025-03-01 23:59:59 +0100,1,100,9",
    ),
    "a directory": ("Name,Extension,Group,Points,GitHub URL", "Ann,4711,A,9,https://x.org/ann"),
}


class ExportsTest(unittest.TestCase):
    def read(self, titles, rows, has_urls=True, **added):
        """Returns all that can change the mark of the last student. `said` gets the warnings."""
        text = f"{','.join([titles, *added])}\n{','.join([rows, *added.values()])}\n"
        with contextlib.redirect_stderr(io.StringIO()) as said:
            (one,) = roster.students_of(text, None, has_urls)
        self.said = said.getvalue()
        return one.source, one.team, one.deadline, one.commit, one.override

    def test_only_the_added_columns_count(self):
        for name, export in EXPORTS.items():
            with self.subTest(name):
                self.assertEqual(self.read(*export, url="./a"), ("./a", "", None, "", ""))
                self.assertEqual(self.read(*export, has_urls=False), ("", "", None, "", ""))
                found = self.read(*export, url="./a", team="x", commit="abcdef0", override="5")
                self.assertEqual(found, ("./a", "x", None, "abcdef0", "5"))

    def test_an_added_column_may_stand_anywhere(self):
        for name, title, cell in (
            ("Classroom 50's download", "override", "5"),
            ("Classroom 50's site", "commit", "abcdef0"),
            ("grades.csv", "commit", "abcdef0"),
        ):
            titles, row = (line.split(",") for line in EXPORTS[name])
            # Directly beside the export's column, only the warning can tell which one counts.
            for at in set(range(len(titles))) - {titles.index(title), titles.index(title) + 1}:
                with self.subTest(name, at=at):
                    lines = [*titles[:at], title, *titles[at:]], [*row[:at], cell, *row[at:]]
                    self.assertIn(cell, self.read(*map(",".join, lines), url="./a"))
                    self.assertIn(f"{title!r} is ignored, because", self.said)

    def test_a_form_with_a_commit_and_a_time_is_no_export(self):
        found = self.read("name,url,commit,Submitted at", f"Ann,./a,{COMMIT},2025-03-01")
        self.assertIn(COMMIT, found)

    def test_a_column_that_may_be_misunderstood_is_named(self):
        self.read(*EXPORTS["Canvas"], url="./a")
        self.assertIn("'Override Grade' is ignored, because Canvas writes it", self.said)
        self.assertEqual(self.read("name,url,Team Name", "Ann,./a,x")[1], "x")
        self.assertIn("'Team Name' counts as 'team'", self.said)
        self.read("name,deadline", "Ann,2025-03-04", has_urls=False)
        self.assertIn("'deadline' counts only in the roster with the repositories", self.said)
        self.read("Name,URL,Team,Deadline,Override", "Ann,./a,x,2025-03-04,5")
        self.assertEqual(self.said, "")
        with self.assertRaisesRegex(ValueError, "several columns for the deadline"):
            self.read("name,url,Deadline,New deadline", "Ann,./a,2025-03-01,2025-03-04")
