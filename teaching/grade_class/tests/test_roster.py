"""Tests that rosters from any spreadsheet give the same students, or a clear message."""

import unicodedata
from datetime import UTC

from teaching.grade_class import deadlines, roster
from teaching.grade_class.roster import Student
from tests.tools.helpers import ScratchTest
from tinykv.console import Failure

CLEAN = 'id,name,url\n007,Zoë Ørn,https://a.test/z.git\n8,"Ngata, Ré",git@a.test:n.git\n9,Li,\n'
STUDENTS = [
    Student("007", "Zoë Ørn", "https://a.test/z.git"),
    Student("8", "Ngata, Ré", "git@a.test:n.git"),
    Student("9", "Li", ""),
]
SEMICOLONS = CLEAN.replace(",", ";").replace('"Ngata; Ré"', "Ngata, Ré")


class RosterTest(ScratchTest):
    def read(self, content):
        file = self.root / "roster.csv"
        file.write_bytes(content.encode() if isinstance(content, str) else content)
        return roster.read(file)

    def test_all_usual_forms_give_the_same_students(self):
        forms = {
            "clean": CLEAN,
            "byte order mark": CLEAN.encode("utf-8-sig"),
            "Windows": CLEAN.replace("\n", "\r\n"),
            "old Mac": CLEAN.replace("\n", "\r"),
            "Unicode text": SEMICOLONS.replace(";", "\t").encode("utf-16"),
            "semicolons": f"sep=;\n{SEMICOLONS}",
            "title row": f"Student;GitHub course 2027;\n;;\n{SEMICOLONS}",
            "empty rows": CLEAN.replace("\n", "\n,,\n\n"),
            "separate accents": unicodedata.normalize("NFD", CLEAN),
            "other titles": CLEAN.replace("id,name,url", "Student ID , Full Name,Repository URL"),
            "empty columns": CLEAN.replace("\n", ",,\n"),
            "no last cell": CLEAN.removesuffix(",\n"),
        }
        for name, content in forms.items():
            with self.subTest(name):
                self.assertEqual(self.read(content), STUDENTS)

    def test_names_may_have_two_columns_and_serve_as_ids(self):
        text = (
            "No.,GitHub username,Last name,First name,Photo URL,Repository\n1,z1,Ørn,Zoë,a/b,./u\n"
        )
        self.assertEqual(self.read(text), [Student("Zoë Ørn", "Zoë Ørn", "./u")])

    def test_an_export_of_canvas_has_its_ids_and_no_rows_about_assignments(self):
        text = "Student,ID,SIS User ID,SIS Login ID,Section,url,Quiz (7)\n,,,,,,Manual Posting\n"
        text += '    Points Possible,,,,,,10\n"Ørn, Zoë",31,007,zoe,A,./z,9\n'
        zoe = Student("007", "Ørn, Zoë", "./z", login="zoe", canvas_id="31")
        self.assertEqual(self.read(text), [zoe])

    def test_a_deadline_is_read_as_spreadsheets_write_it(self):
        zone = deadlines.zone_in("2027-03-01 23:59 Europe/Berlin")
        for text, expected in {
            "2027-03-04 23:59+01:00": "2027-03-04T22:59:59",
            "2027-03-04 23:59:00 +0100": "2027-03-04T22:59:00",
            "2027-03-04T12:00Z": "2027-03-04T12:00:00",
            "2027-03-04": "2027-03-04T22:59:59",
            "2027-03-04 -05:00": "2027-03-05T04:59:59",
            "2027-03-04+02:00": "2027-03-04T21:59:59",
            "4.3.2027 23.59": "2027-03-04T22:59:59",
            "4.3.2027 9.30": "2027-03-04T08:30:00",
            "4.3.2027 9:00": "2027-03-04T08:00:00",
            "2027/4/4 9:00": "2027-04-04T07:00:00",  # This is summer time.
            "2027-03-04 23:59 America/New_York": "2027-03-05T04:59:59",
        }.items():
            found = roster.students_of(f"name,url,deadline\nLi,./a,{text}\n", zone)[0].deadline
            self.assertEqual(found.astimezone(UTC).isoformat(), f"{expected}+00:00", text)
        self.assertIsNone(deadlines.zone_in("2027-03-01 23:59"))

    def test_a_message_names_the_cause(self):
        for content, message in (
            ("", "no row has a title"),
            ("Zoë,https://a.test/z.git\n", "no row has a title"),
            ("name,url\n", "no student after"),
            ("name,url\nLi,./a\n\nLi,./b\n", "the lines 2 and 4 are both for 'Li'"),
            ("name,url\nNgata, Ré,u\n", "line 2 has more cells"),
            ('name,url\n"Li,a\nWu,b\n', "line 2: a quote is not closed"),
            ('name,url,notes\nLi,./a,"5 inch\nWu,./b,x\n', "line 2: a quote is not closed"),
            ("name,url,group\nNgata, Ré,./a\n", "line 2: 'Ré' is no URL"),
            ("name,url\nMüller,./a".encode("cp1252"), "line 2 is not in UTF-8; save the file as"),
            ("name,url\n,./u\n", "line 2 has neither"),
            ("name,url,deadline\nLi,./a,3/4/2027\n", "line 2: '3/4/2027' is not like"),
            ("name,url,deadline\nLi,./a,46450.5\n", "line 2: '46450.5' is not like"),
            ("name,url,deadline\nLi,./a,2027-03-04 Europe/Nowhere\n", "unknown time zone"),
            ("name,url,commit\nLi,./a,1.2E+89\n", "line 2: the commit '1.2E.89' must"),
            ("name,url,team\nLi,./a,1\nWu,./b,1\nBo,,1\n", "'Bo' has several repositories"),
            (b"PK\x03\x04...", "save the roster as CSV"),
            (bytes(roster.BYTES_MAX + 1), "more than 4 MiB"),
        ):
            with self.subTest(message), self.assertRaisesRegex(Failure, f"roster.csv: .*{message}"):
                self.read(content)
