"""Grades inside the sandbox, and signs the report.

The student's code can write to all files of this user, also to this program's output. It cannot
read the secret for the signature, which arrives on stdin before that code runs.
"""

import contextlib
import ctypes
import hmac
import io
import json
import sys
from typing import Any

from .. import console
from ..cost import table
from ..cost.measure import covered, measure
from ..grade import export, report
from ..grade.grader import Options, grade
from ..grade.guard import Guard
from ..workspace import here
from .faults import Probe
from .in_time import grade_in_time

PROGRAM = "import sys; sys.path[0] = 'tools'; from tinykv.classroom.inside import main; main()"

PR_SET_DUMPABLE = 4
CAUSE_LENGTH_MAX = 300

# A report has this key if a problem of the machine would have stopped its grading.
CHECKS_MACHINE = "checks_machine"


def signed(content: bytes, secret: bytes) -> bytes:
    """Returns `content` after a line with its signature."""
    return hmac.new(secret, content, "sha256").hexdigest().encode() + b"\n" + content


def verified(output: bytes, secret: bytes) -> bytes | None:
    """Returns the report in the output of main(), or None if the signature is wrong."""
    content = output.partition(b"\n")[2]
    return content if hmac.compare_digest(signed(content, secret), output) else None


def protected_secret() -> bytes:
    """Reads the secret for the signature, so that the student's code cannot get it."""
    # This closes /proc/PID/mem and ptrace().
    if ctypes.CDLL(None).prctl(PR_SET_DUMPABLE, *[ctypes.c_ulong(0)] * 4) != 0:
        sys.exit("the memory of the grading cannot be protected")
    return sys.stdin.buffer.read()


def cause_in(content: bytes) -> str:
    """Returns in one line why main() has stopped without a report, or "" if it has not."""
    cause = json.loads(content).get("cause", "").partition(". ")[0]  # The rest is advice.
    return report.printable(" ".join(cause.split()))[:CAUSE_LENGTH_MAX]


def main() -> None:
    """Takes SECONDS SEED_BASE PART…, where 0 seconds are no limit. Prints progress to stderr."""
    secret = protected_secret()
    try:
        content = report_of(float(sys.argv[1]), int(sys.argv[2]), sys.argv[3:])
    except console.Failure as failure:
        console.report(failure)
        content = {"cause": str(failure)}
    text = json.dumps(content, indent=2, ensure_ascii=False) + "\n"
    sys.stdout.buffer.write(signed(text.encode(errors="replace"), secret))


def report_of(seconds: float, seed_base: int, parts: list[str]) -> dict[str, Any]:
    """Grades, and returns the report. Errors: Failure."""
    guard = Guard()
    probe = Probe(here(), seed_base, guard)
    with contextlib.redirect_stdout(sys.stderr):
        if seconds:
            graded = grade_in_time(here(), seconds, seed_base, parts, guard)
        else:
            graded = grade(here(), Options(parts, seed_base=seed_base, guard=guard), quiet=False)
        report.show(graded)
        # Costs give no points, so they must not use the time of a service that has a limit.
        measured = [] if seconds else measure(here(), covered(here(), parts), graded, guard)
        table.show([one for one in measured if one.failure not in graded.tasks])
    if not seconds:  # Flags give no points either.
        with contextlib.redirect_stdout(io.StringIO()):
            guard.flags += list(probe.flags(graded.tasks))
    costs = {one.ladder.id: one.as_json() for one in measured}
    more = {"flags": guard.flags, "costs": costs, CHECKS_MACHINE: True}
    return {**json.loads(export.as_json(graded)), **more}
