"""./tinykv debug: starts gdb on the last failure of ./tinykv grade.

.vscode/launch.json cannot know the task and the seed. So it always starts PROGRAM, a link to the
right grader, and lets gdb start it through WRAPPER, a script that adds the flags.
"""

import contextlib
import json
import os
import shlex
from collections.abc import Sequence

from .. import build, setup
from ..console import Failure, say
from ..files import write_atomically
from ..flags import Parser
from ..workspace import Workspace
from . import causes, points, verdicts
from .result import Report

LAST_FAILURE = "build/last-failure.json"
PROGRAM = "build/debug/last-failure"
WRAPPER = "build/debug/last-failure.sh"
PRINTERS = f"build/debug/{build.PRINTERS}"

# Debug information names the sources by relative paths. The first command tells gdb where they
# begin.
GDB_COMMANDS = ("directory build/debug", f"source {PRINTERS}", f"set exec-wrapper sh {WRAPPER}")

HELP = """\
It compiles the grader with the preset debug, and gives it the task and the seed that have failed.
In gdb, set a breakpoint and start the run:

  (gdb) break RaftCore::Campaign
  (gdb) run

In VS Code, F5 does the same. docs/book/setup.md explains both."""


def command(workspace: Workspace, parser: Parser, words: Sequence[str]) -> int:
    """Runs ./tinykv debug with the flags in `words`."""
    parser.epilog = HELP
    parser.add_argument("--prepare", action="store_true", help="do not start gdb; for an editor")
    read = parser.parse(words)
    task, seed = last_failure(workspace)
    setup.ensure({"gdb": "the debugger"})
    prepare(workspace, task, seed)
    say(f"the debugger runs {task.id} with seed {seed}")
    if not read.prepare:
        os.chdir(workspace.root)
        commands = [word for one in GDB_COMMANDS for word in ("-ex", one)]
        os.execvp("gdb", ["gdb", "-quiet", *commands, PROGRAM])
    return 0


def remember(workspace: Workspace, report: Report) -> None:
    """Notes the failure that a report shows in full. A report without one changes nothing."""
    failed = [one[0] for one in causes.groups(report) if one[0].verdict in verdicts.FAILURES]
    if failed:
        seed = report.seed_base if failed[0].seed is None else failed[0].seed
        text = json.dumps({"task": failed[0].task, "seed": seed})
        with contextlib.suppress(OSError):
            write_atomically(workspace.root / LAST_FAILURE, f"{text}\n")


def last_failure(workspace: Workspace) -> tuple[points.Task, int]:
    """Returns the task and the seed that remember() has noted. Errors: Failure."""
    tasks = {task.id: task for task in points.load(workspace).tasks}
    try:
        noted = json.loads((workspace.root / LAST_FAILURE).read_text(encoding="utf-8"))
        return tasks[noted["task"]], int(noted["seed"])
    except (OSError, ValueError, LookupError, TypeError) as error:
        raise Failure("there is no failure to debug; first grade a task that fails") from error


def prepare(workspace: Workspace, task: points.Task, seed: int) -> None:
    """Compiles the grader of a task, and writes PROGRAM and WRAPPER. Errors: Failure."""
    name = next(part.program for part in points.load(workspace).parts if part.id == task.part)
    build.build(workspace, "debug", [name])
    link = workspace.root / PROGRAM
    link.unlink(missing_ok=True)
    link.symlink_to(workspace.program("debug", name).relative_to(link.parent))
    # Without --no-shrink, a breakpoint would also stop in hundreds of smaller runs.
    flags = ["--task", task.id, "--seed-base", str(seed), "--seeds", "1", "--no-shrink"]
    write_atomically(workspace.root / WRAPPER, f'exec "$@" {shlex.join(flags)}\n')
