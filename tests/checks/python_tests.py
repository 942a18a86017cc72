"""Runs the tests in Python with pytest, in a virtual environment: ./tinykv test --python."""

import xml.etree.ElementTree as ElementTree
from collections import Counter
from collections.abc import Sequence
from pathlib import Path

from tinykv import install, test
from tinykv.console import Failure, Step, say
from tinykv.gtest_report import FailedCase, Tally, excerpt, shortened
from tinykv.process import cores, follow
from tinykv.workspace import Workspace, shown

from tests.clients import own_client

PACKAGES = (own_client.PYTEST, "pytest-xdist==3.9.0", "playwright==1.66.1")

OPTIONS = (
    # The tests of a file may share servers and folders, so they run in one process.
    *("--dist=loadfile", "-p", "no:cacheprovider", "--tb=short", "-q"),
    # The files *_test.py need the installed client, so clients/python/tests runs them by itself.
    *("-o", "python_files=test_*.py"),
    *("-o", "faulthandler_timeout=3600", "-o", "faulthandler_exit_on_timeout=true"),
)

# A test whose name begins like this needs root, a sandbox, or a feature of the kernel. No package
# can provide these, so it may skip itself even with --strict.
MAY_SKIP = (
    "benchmarks.tests.test_stores.",
    "teaching.grade_class.tests.test_checkoff.",
    "teaching.grade_class.tests.test_command.",
    "teaching.grade_class.tests.test_forgery.",
    "teaching.grade_class.tests.test_mishaps.",
    "teaching.grade_class.tests.test_term.",
    "teaching.tests.test_copies.",
    "teaching.tests.test_sandboxed.",
    "tests.cluster.test_accounts.",
    "tests.cluster.test_full_disks.",
    "tests.cluster.test_supervisors.",
    "tests.tools.soak.test_network.",
    "tests.tools.soak.test_run.",
    "tests.tools.test_machine.",
)

COSTLIEST_SHOWN = 10


def run(workspace: Workspace, words: Sequence[str], *, is_strict: bool) -> Tally:
    """Runs pytest with the arguments `words`, and counts its cases. Errors: Failure."""
    python = install.tools_from_pypi(workspace, "pytest", PACKAGES)
    folder = test.new_results_folder(workspace, "release", "python")
    report, log = folder / "report.xml", folder / "pytest.log"
    command: install.Command = [python, "-m", "pytest", f"--numprocesses={cores()}", *OPTIONS]
    with Step(f"running pytest, whose output goes to {shown(log)}") as step, log.open("w") as file:

        def on_line(line: str) -> None:
            print(line, file=file, flush=True)
            if line.endswith("%]"):
                step.progress(line.rpartition("[")[2].strip(" ]"))

        status = follow([*command, f"--junitxml={report}", *words], on_line, cwd=workspace.root)
    total = cases_of(report, is_strict=is_strict) if report.exists() else Tally()
    if status != 0 and not total.failed:
        raise Failure(f"pytest ended with status {status}; see above", excerpt(log.read_text()))
    return total


def cases_of(report: Path, *, is_strict: bool) -> Tally:
    """Parses pytest's report, and prints the classes of tests that took the longest."""
    total, seconds = Tally(), Counter[str]()
    for case in ElementTree.parse(report).iter("testcase"):
        group = case.get("classname", "")
        name = f"{group}.{case.get('name')}".removeprefix(".")
        seconds[group] += round(float(case.get("time", 0)))
        if problems := [one.text or "" for one in case if one.tag in ("failure", "error")]:
            total.failed.append(FailedCase(name, shortened("\n".join(problems))))
        elif (skipped := case.find("skipped")) is None:
            total.passed += 1
        elif is_strict and not name.startswith(MAY_SKIP):
            total.failed.append(FailedCase(name, f"it was skipped: {skipped.get('message')}"))
        else:
            total.skipped.append(f"{name}: {skipped.get('message')}")
    for group, spent in seconds.most_common(COSTLIEST_SHOWN):
        if spent:
            say(f"{spent:6} s  {group}")
    return total
