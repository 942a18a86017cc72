"""Writes the marks in the forms that Canvas and Moodle import.

Students without a report or an override are left out. A 0 might be the machine's fault, and an
empty cell would delete a mark there.
"""

from collections.abc import Sequence

from .gradebook import Row, as_text, csv_text


def for_canvas(rows: Sequence[Row], title: str) -> str:
    """Returns a file for the import of the gradebook. Canvas needs these titles in this order.

    It finds a student by the first cell that matches: ID, SIS User ID, SIS Login ID, Student.
    """
    table: list[list[object]] = [
        ["Student", "ID", "SIS User ID", "SIS Login ID", "Section", as_text(title)],
        ["Points Possible", "", "", "", "", rows[0].max_points],
    ]
    for row in (row for row in rows if row.is_exported):
        one = row.student
        # Only Canvas's own number goes into ID. Any other number might belong to someone else.
        # The id of an upload is the name of its file.
        cells = [one.name, one.canvas_id, "" if one.uploads else one.id, one.login or one.email, ""]
        table.append([*map(as_text, cells), row.points])
    return csv_text(table)


def for_moodle(rows: Sequence[Row]) -> str:
    """Returns a file for the import of the gradebook, and for the upload of a grading worksheet.

    The first lets the user choose the columns. The second needs Identifier, Grade and the last one.
    """
    titles = ["Identifier", "Full name", "ID number", "Username", "Email address"]
    table: list[list[object]] = [[*titles, "Grade", "Maximum Grade", "Last modified (grade)"]]
    for row in (row for row in rows if row.is_exported):
        one = row.student
        participant = f"Participant {one.moodle_id}" if one.moodle_id else ""
        cells = [participant, one.name, one.id, one.login, one.email]
        table.append([*map(as_text, cells), row.points, row.max_points, "-"])
    return csv_text(table)
