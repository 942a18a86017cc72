"""Writes the report of ./tinykv grade as JSON, as JUnit XML, and as a summary for GitHub.

docs/reference/graders-output.md documents the formats. Other tools depend on them, so the names
must not change.
"""

from __future__ import annotations

import html
import json
import os
import re
import xml.etree.ElementTree as ElementTree
from collections.abc import Sequence

from . import causes, verdicts
from .points import MANIFEST
from .report import closing_line, details, next_step, points_of
from .result import NextStep, Report, TaskResult

# Characters that are not allowed in XML, not even escaped.
NOT_XML = re.compile("[^\t\n\r\x20-\ud7ff\ue000-\ufffd\U00010000-\U0010ffff]")

# The JSON object of a task has these fields of its TaskResult, in this order.
TASK_FIELDS = (
    *("task", "part", "verdict", "points", "max_points", "seed", "seeds", "seconds"),
    *("failed_after", "peak_memory_mb", "sentence", "promise", "program", "shrunk", "events"),
    *("functions", "note", "remark", "progress", "draws", "trace", "replay"),
)

STEP_SUMMARY = "GITHUB_STEP_SUMMARY"

# GitHub rejects summaries of more than 1 MiB, so the details of each task are cut to this length.
DETAILS_LENGTH_MAX = 20_000


def as_json(report: Report) -> str:
    """Returns the report as a JSON object."""
    same_as = {one.task: first.task for first, *rest in causes.groups(report) for one in rest}
    step = report.next_step
    content = {
        "points": report.points,
        "max_points": report.max_points,
        "seed_base": report.seed_base,
        "preset": report.preset,
        "tasks": [{**json_of(one), "same_as": same_as.get(one.task)} for one in report.tasks],
        "errors": list(report.errors),
        "next_step": step and json_of_step(step),
    }
    return json.dumps(content, indent=2, ensure_ascii=False) + "\n"


def json_of_step(step: NextStep) -> dict[str, object]:
    """Returns the JSON object of the next step."""
    return {
        "text": "\n".join(step.lines),
        "task": step.task,
        "chapter": step.chapter,
        "hole": step.hole and step.hole.id,
    }


def json_of(task: TaskResult) -> dict[str, object]:
    """Returns the JSON object of one task."""
    functions = [
        {"name": one.name, "file": one.file, "line": one.line, "hole": one.hole}
        for one in task.functions
    ]
    return {name: getattr(task, name) for name in TASK_FIELDS} | {"functions": functions}


def as_junit(report: Report) -> str:
    """Returns one test suite per part, with one test case per task."""
    root = ElementTree.Element("testsuites", name="tinykv grade")
    for part in report.parts:
        name = f"part {part.id}: {part.title}"
        suite = ElementTree.SubElement(root, "testsuite", name=xml_text(name))
        tasks = report.tasks_of(part)
        count(suite, len(tasks), failures(tasks), sum(task.seconds for task in tasks))
        for task in tasks:
            add_case(suite, f"part {part.id}", task)
    if report.errors:
        suite = ElementTree.SubElement(root, "testsuite", name=MANIFEST)
        count(suite, len(report.errors), len(report.errors), 0)
        for error in map(xml_text, report.errors):
            case = ElementTree.SubElement(suite, "testcase", classname=MANIFEST, name=error)
            ElementTree.SubElement(case, "failure", message=error, type="error")
    number = len(report.tasks) + len(report.errors)
    failed = failures(report.tasks) + len(report.errors)
    count(root, number, failed, sum(task.seconds for task in report.tasks))
    ElementTree.indent(root)
    text = ElementTree.tostring(root, encoding="unicode")
    return f'<?xml version="1.0" encoding="UTF-8"?>\n{text}\n'


def count(element: ElementTree.Element, tests: int, failed: int, seconds: float) -> None:
    """Sets the totals of a suite."""
    element.set("tests", str(tests))
    element.set("failures", str(failed))
    element.set("errors", "0")
    element.set("time", f"{seconds:.3f}")


def failures(tasks: Sequence[TaskResult]) -> int:
    """Returns how many tasks did not pass."""
    return sum(task.verdict != verdicts.PASSED for task in tasks)


def add_case(suite: ElementTree.Element, part: str, task: TaskResult) -> None:
    """Adds a test case. Every verdict but "passed" is a failure."""
    case = ElementTree.SubElement(
        suite, "testcase", classname=part, name=xml_text(task.task), time=f"{task.seconds:.3f}"
    )
    if task.verdict == verdicts.PASSED:
        return
    message = f"{task.verdict}: {task.sentence}" if task.sentence else task.verdict
    failure = ElementTree.SubElement(
        case, "failure", message=xml_text(message), type=xml_text(task.verdict)
    )
    failure.text = xml_text("\n".join(details(task)))


def xml_text(text: str) -> str:
    """Removes the characters that XML does not allow."""
    return NOT_XML.sub("\ufffd", text)


def add_step_summary(report: Report) -> None:
    """Appends a table to the summary of the step, if this runs in a GitHub workflow."""
    path = os.environ.get(STEP_SUMMARY)
    if not path:
        return
    with open(path, "a", encoding="utf-8") as file:
        file.write(as_markdown(report))


def as_markdown(report: Report) -> str:
    """Returns a table of all tasks, followed by the folded details of the failures."""
    lines = []
    for part in report.parts:
        lines += [
            *(f"### Part {part.id}: {html.escape(part.title)}", ""),
            *("| task | verdict | points | promise |", "| --- | --- | --- | --- |"),
        ]
        for task in report.tasks_of(part):
            mark = "✅" if task.verdict == verdicts.PASSED else "❌"
            mark = "⬜" if task.verdict == verdicts.NOT_STARTED else mark
            verdict = f"{task.verdict} ({cell(task.progress)})" if task.progress else task.verdict
            cells = (task.task, f"{mark} {verdict}", points_of(task), cell(task.title))
            lines.append(f"| {' | '.join(cells)} |")
        lines.append("")
    for task in report.tasks:
        if task.verdict not in (verdicts.PASSED, verdicts.NOT_STARTED):
            lines += folded(f"{task.task}: {task.verdict}", "\n".join(details(task)))
    for program, output in report.compiler_output.items():
        lines += folded(f"{program} does not compile", output)
    lines += [f"**error:** {html.escape(error)}\n" for error in report.errors]
    if step := "\n".join(next_step(report)):
        lines += [f"<pre>{html.escape(step)}</pre>", ""]
    return "\n".join([*lines, f"**{closing_line(report)}**", ""]) + "\n"


def cell(text: str) -> str:
    """Escapes text for a cell of a Markdown table."""
    return html.escape(text).replace("|", "\\|")


def folded(title: str, text: str) -> list[str]:
    """Returns a block of lines that the reader can unfold."""
    if len(text) > DETAILS_LENGTH_MAX:
        text = text[:DETAILS_LENGTH_MAX] + "\n…"
    summary = f"<details><summary>{html.escape(title)}</summary>"
    return [summary, "", f"<pre>{html.escape(text)}</pre>", "", "</details>", ""]
