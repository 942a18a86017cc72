"""Reports marks to GitHub, GitLab, Gradescope or Classroom 50, for graders/classroom/report.py."""

import argparse
import base64
import json
import os
import re
from collections.abc import Sequence
from datetime import UTC, datetime
from pathlib import Path
from xml.etree import ElementTree

from ..console import Failure, report
from ..files import write_atomically
from ..grade.report import printable
from ..grade.verdicts import PASSED
from ..workspace import Workspace
from . import newest
from .marks import Mark, entries_of, flags_of, marks_of, rounded, total

HELP = """\
Without a flag, the program reports to GitHub. It writes the summary of the run; two notices with
the points, worded like those of GitHub Classroom's reporter; and the outputs points, max_points and
result. The result is JSON in base64, which classroom-resources/autograding-grading-reporter reads.

The exit status is 0 only if all tasks have passed."""


def main(release: Workspace, words: Sequence[str]) -> int:
    """Runs the program and returns its exit status."""
    parser = argparse.ArgumentParser(epilog=HELP, formatter_class=argparse.RawTextHelpFormatter)
    flag = parser.add_argument
    flag("report", type=Path, metavar="POINTS.json", help="the JSON of ./tinykv grade")
    flag("parts", nargs="*", metavar="PART", help=f"the parts, or {newest.NEWEST} (default: all)")
    flag("--gitlab", type=Path, metavar="FILE", help="print the summary, and write JUnit XML")
    flag("--gradescope", type=Path, metavar="FILE", help="write Gradescope's results.json")
    flag("--classroom50", type=Path, metavar="FILE", help="write Classroom 50's result.json")
    read = parser.parse_intermixed_args(words)
    content = read.report.read_bytes() if read.report.is_file() else b""
    trouble = trouble_of(content)
    try:
        marks = marks_of(release, newest.expanded(release, read.parts), content)
        if read.classroom50:
            tell_classroom50(read.classroom50, marks, trouble)
    except Failure as failure:
        report(failure)
        return 1
    if read.gradescope:
        write_atomically(read.gradescope, for_gradescope(marks, trouble))
    elif read.gitlab:
        print(summary(marks), trouble)
        ElementTree.ElementTree(for_gitlab(marks)).write(read.gitlab, encoding="utf-8")
    elif not read.classroom50:
        tell_github(marks, trouble)
    return 0 if marks and all(mark.verdict == PASSED for mark in marks) else 1


def trouble_of(content: bytes) -> str:
    """Returns in one line why there is no report, or why it is flagged. Else the text is empty."""
    if entries_of(content) is not None:
        return "; ".join(flags_of(content))[:1000]
    try:
        return printable(str(json.loads(content)["trouble"]))[:1000]
    except (ValueError, KeyError, TypeError, RecursionError):
        return "the graders left no report; see their output"


def explained(mark: Mark) -> str:
    """Returns why a task has not passed, and how to repeat it."""
    return f"{mark.task.id}: {mark.verdict}: {mark.sentence}\n\n{mark.replay}"


def summary(marks: Sequence[Mark]) -> str:
    """Returns the points, the first failure and a table of all tasks, in Markdown."""
    lines = ["## {} of {} points".format(*total(marks)), ""]
    if failed := next((mark for mark in marks if mark.has_failed), None):
        text = explained(failed)
        fence = "`" * max([3, *(len(ticks) + 1 for ticks in re.findall("`+", text))])
        lines += ["The first failure, and the command that repeats it:", "", fence, text, fence, ""]
    lines += ["| task | verdict | points | claim |", "| --- | --- | --- | --- |"]
    for mark in marks:
        earned = "{}/{}".format(*total([mark]))
        lines.append(f"| {mark.task.id} | {mark.verdict} | {earned} | {mark.task.title} |")
    return "\n".join(lines) + "\n"


def tell_github(marks: Sequence[Mark], trouble: str) -> None:
    """Writes the summary, the outputs and the notices of a step."""
    earned, possible = total(marks)
    tests = [
        {
            "name": mark.task.id,
            "status": "pass" if mark.verdict == PASSED else "fail",
            "score": rounded(mark.points),
            "message": mark.verdict,
            "test_code": f"./tinykv grade --only {mark.task.id}",
            "filename": "",
            "line_no": 0,
            "duration": 0,
        }
        for mark in marks
    ]
    status = "pass" if all(mark.verdict == PASSED for mark in marks) else "fail"
    result = {"version": 3, "status": status, "max_score": possible, "tests": tests}
    encoded = base64.b64encode(json.dumps(result).encode()).decode()
    outputs = f"points={earned}\nmax_points={possible}\nresult={encoded}\n"
    for variable, text in (("GITHUB_STEP_SUMMARY", summary(marks)), ("GITHUB_OUTPUT", outputs)):
        if path := os.environ.get(variable):
            with open(path, "a", encoding="utf-8") as file:
                file.write(text)
    if trouble:
        print(f"::error::{trouble}")
    totals = json.dumps({"totalPoints": earned, "maxPoints": possible})
    print(f"::notice title=Autograding complete::Points {earned}/{possible}")
    print(f"::notice title=Autograding report::{totals}")


def tell_classroom50(file: Path, marks: Sequence[Mark], trouble: str) -> None:
    """Writes result.json, and next to it the text of the release. Errors: Failure."""
    tests, before = [], 0
    for count, mark in enumerate(marks, start=1):
        # Only whole numbers are allowed. Rounding the sums keeps the total of weighted points.
        possible = round(sum(one.max_points for one in marks[:count])) - before
        before, has_passed = before + possible, mark.verdict == PASSED
        tests.append((mark.task.id, has_passed, possible if has_passed else 0, possible))
    variables = {
        "classroom": "CLASSROOM",
        "assignment": "ASSIGNMENT",
        "assignment_type": "ASSIGNMENT_TYPE",
        "owner": "OWNER",
        "submission": "SUBMISSION_TAG",
        "commit": "COMMIT_URL",
        "release": "RELEASE_URL",
        "review": "REVIEW_URL",
    }
    if unset := [name for name in variables.values() if not os.environ.get(name)]:
        raise Failure(f"--classroom50 needs the variables of its runner: {', '.join(unset)}")
    titles = ("test-name", "passed", "score", "max-score")
    result = {
        "schema": "classroom50/result/v1",
        **{key: os.environ[name] for key, name in variables.items()},
        "datetime": f"{datetime.now(UTC):%Y-%m-%dT%H:%M:%SZ}",  # The runner sets the commit's.
        "score": sum(test[2] for test in tests),
        "max-score": before,
        "tests": [dict(zip(titles, test, strict=True)) for test in tests],
    }
    body = (f"    {trouble}\n\n" if trouble else "") + summary(marks)
    write_atomically(file.with_name("release-body.md"), body)
    write_atomically(file, json.dumps(result, indent=1) + "\n")


def for_gitlab(marks: Sequence[Mark]) -> ElementTree.Element:
    """Returns a JUnit report, which GitLab shows on the page of the pipeline."""
    suites = ElementTree.Element("testsuites")
    suite = ElementTree.SubElement(
        suites, "testsuite", name="{} of {} points".format(*total(marks))
    )
    for mark in marks:
        name = "{} ({}/{} points)".format(mark.task.id, *total([mark]))
        case = ElementTree.SubElement(
            suite, "testcase", classname=f"part {mark.task.part}", name=name
        )
        if mark.verdict != PASSED:
            ElementTree.SubElement(case, "failure", message=mark.verdict).text = explained(mark)
    return suites


def for_gradescope(marks: Sequence[Mark], trouble: str) -> str:
    """Returns the content of results.json. The format "text" keeps markup from being rendered."""
    failed = next((explained(mark) for mark in marks if mark.has_failed), "")
    tests = [
        {
            "name": f"{mark.task.id}: {mark.task.title}",
            "score": rounded(mark.points),
            "max_score": rounded(mark.max_points),
            "status": "passed" if mark.verdict == PASSED else "failed",
            "output": "" if mark.verdict == PASSED else explained(mark),
            "output_format": "text",
        }
        for mark in marks
    ]
    results = {"score": total(marks)[0], "output": trouble or failed, "output_format": "text"}
    # The output of autograde has the whole reports, and names the files that were ignored.
    return json.dumps({**results, "stdout_visibility": "visible", "tests": tests}, indent=1) + "\n"
