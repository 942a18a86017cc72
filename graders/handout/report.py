#!/usr/bin/env python3
"""Reports the results of ./tinykv grade --json to GitHub.

    python3 -I RELEASE/graders/classroom/report.py POINTS.json [PART…]

The program uses only the known verdicts of the report. It reads the points of the tasks from the
release (graders/*/points.toml). It writes

  - a table to the run's summary;
  - two notices with the points, worded like those of GitHub Classroom's reporter;
  - the outputs points, max_points and result. The result is JSON in base64, in the form that
    classroom-resources/autograding-grading-reporter reads.

The exit status is 0 only if all tasks passed.
"""
from __future__ import annotations

import base64
import json
import os
import sys
import tomllib
from dataclasses import dataclass
from pathlib import Path

PASSED = "passed"
VERDICTS = {
    PASSED, "not started", "wrong", "stuck", "crashed", "too slow", "not built", "not run",
}


@dataclass(frozen=True)
class Row:
    """A task of points.toml and its verdict."""

    task: str
    part: str
    title: str
    verdict: str
    points_max: int

    @property
    def points(self) -> int:
        """Returns the points that the task earned."""
        return self.points_max if self.verdict == PASSED else 0


def main(words: list[str]) -> int:
    """Runs the program and returns its exit status."""
    if not words:
        sys.exit("usage: python3 -I RELEASE/graders/classroom/report.py POINTS.json [PART…]")
    release = Path(__file__).resolve().parents[2]
    rows = rows_of(release, verdicts_in(Path(words[0])), words[1:])
    points, points_max = sum(row.points for row in rows), sum(row.points_max for row in rows)
    append_to("GITHUB_STEP_SUMMARY", table(rows, points, points_max))
    outputs = f"points={points}\nmax_points={points_max}\nresult={encoded(rows, points_max)}\n"
    append_to("GITHUB_OUTPUT", outputs)
    totals = json.dumps({"totalPoints": points, "maxPoints": points_max})
    print(f"::notice title=Autograding complete::Points {points}/{points_max}")
    print(f"::notice title=Autograding report::{totals}")
    return 0 if rows and points == points_max else 1


def verdicts_in(report: Path) -> dict[str, str]:
    """Returns the verdict of each task in the report, or nothing if there is no valid report."""
    try:
        tasks = json.loads(report.read_text(encoding="utf-8"))["tasks"]
        return {str(one["task"]): str(one["verdict"]) for one in tasks}
    except (OSError, ValueError, KeyError, TypeError):
        print("::error::the graders left no report; see the step before")
        return {}


def rows_of(release: Path, verdicts: dict[str, str], parts: list[str]) -> list[Row]:
    """Returns the tasks of `parts` (all if empty), even if the report lacks them."""
    stages = sorted(release.glob("graders/*/points.toml"))
    tasks = [task for file in stages for task in tomllib.loads(file.read_text("utf-8"))["task"]]
    rows = []
    for task in tasks:
        if parts and task["part"] not in parts:
            continue
        verdict = verdicts.get(task["id"], "not run")
        verdict = verdict if verdict in VERDICTS else "not run"
        rows.append(Row(task["id"], task["part"], task["title"], verdict, task["points"]))
    return rows


def table(rows: list[Row], points: int, points_max: int) -> str:
    """Returns the summary in Markdown."""
    lines = [f"## {points} of {points_max} points", ""]
    lines += ["| task | verdict | points | claim |", "| --- | --- | --- | --- |"]
    for row in rows:
        earned = f"{row.points}/{row.points_max}"
        lines.append(f"| {row.task} | {row.verdict} | {earned} | {row.title} |")
    return "\n".join(lines) + "\n"


def encoded(rows: list[Row], points_max: int) -> str:
    """Returns the rows in the form that Classroom's reporter reads."""
    tests = [
        {
            "name": row.task,
            "status": "pass" if row.verdict == PASSED else "fail",
            "score": row.points,
            "message": row.verdict,
            "test_code": f"./tinykv grade --only {row.task}",
            "filename": "",
            "line_no": 0,
            "duration": 0,
        }
        for row in rows
    ]
    status = "pass" if all(row.verdict == PASSED for row in rows) else "fail"
    result = {"version": 3, "status": status, "max_score": points_max, "tests": tests}
    return base64.b64encode(json.dumps(result).encode()).decode()


def append_to(variable: str, text: str) -> None:
    """Appends `text` to the file that `variable` names. Does nothing if the variable is not set."""
    if path := os.environ.get(variable):
        with open(path, "a", encoding="utf-8") as file:
            file.write(text)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
