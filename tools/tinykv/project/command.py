"""./tinykv project: runs the tasks of a final project, as it is or with a planted bug.

A bug is planted in a copy of the tree, so an interrupted run cannot leave it in a team's files.
"""

import argparse
import contextlib
import textwrap
from collections.abc import Iterator, Sequence
from dataclasses import replace

from .. import build
from ..classroom import kit
from ..console import BOLD, GREEN, RED, Failure, UsageError, colour, say
from ..flags import Parser
from ..grade import causes, report, verdicts
from ..grade.command import add_seed_flags, shared_options
from ..grade.grader import Grader, Options, check_single_run
from ..grade.points import Task
from ..grade.result import Report
from ..workspace import Workspace
from .folder import NAME, PROJECTS, TASKS, Bug, Project

COPY = "build/planted"
PRESETS = ("release", "debug", "asan")

HELP = """\
examples:
  ./tinykv project example                  run the tasks of project/example
  ./tinykv project example --bugs           check that they find each of its planted bugs
  ./tinykv project example --bug unwritten  show the whole report for one bug
  ./tinykv project sessions --new           begin project/sessions as a copy of the example

Exits 0 only if all tasks pass. With --bugs, each bug must also make a task fail.
The book explains the projects (docs/book/project/index.md)."""


def parse(parser: Parser, words: Sequence[str]) -> argparse.Namespace:
    """Returns the flags. Errors: UsageError."""
    parser.epilog = HELP
    flag = parser.add_argument
    flag("name", metavar="NAME", help=f"a folder in {PROJECTS}/")
    what = parser.add_mutually_exclusive_group().add_argument
    what("--new", action="store_true", help="create the folder, as a copy of the example")
    what("--bugs", action="store_true", help="run the tasks, and then again with each planted bug")
    what("--bug", metavar="ID", help="run the tasks with this planted bug")
    flag("--only", action="append", default=[], metavar="TASK", help="one task; may be repeated")
    flag("--preset", default="release", choices=PRESETS, help="as for ./tinykv grade")
    add_seed_flags(parser, TASKS)
    flag("--trace", action="store_true", help="draw the last run of each task")
    flag("--prints", action="store_true", help="with --seed: show all that your code prints")
    read = parser.parse(words)
    read.name = read.name.removeprefix(f"{PROJECTS}/").rstrip("/")  # A shell completes a path.
    if not NAME.fullmatch(read.name):
        parser.error("NAME must begin with a small letter, and have up to 40 of a-z, 0-9, _ and -")
    if read.bugs and (read.trace or read.prints):
        parser.error("--trace and --prints show one run: name one bug with --bug")
    return read


def command(workspace: Workspace, parser: Parser, words: Sequence[str]) -> int:
    """Runs ./tinykv project with the flags in `words`."""
    read = parse(parser, words)
    options = replace(shared_options(parser, read), command=f"./tinykv project {read.name}")
    if not (workspace.root / PROJECTS / "CMakeLists.txt").is_file():
        raise Failure("this hand-out has no final projects yet; they come with part 2c")
    project = Project(workspace, read.name)
    if read.new:
        project.create()
        say(f"{project.path} is a copy of the example; run it with ./tinykv project {read.name}")
        return 0
    project.check_exists()
    if read.bugs:
        return 0 if finds_all(project, project.bugs(), options) else 1
    if read.bug is None:
        return show(run(project, options))
    return show(run_with(project, project.bugs(read.bug)[0], options))


def chosen_tasks(project: Project, options: Options) -> list[Task]:
    """Returns the tasks to run. Errors: Failure."""
    tasks = {task.id: task for task in project.manifest().tasks}
    if unknown := [word for word in options.only if word not in tasks]:
        raise UsageError(f"no task '{unknown[0]}' in {project.path}/{TASKS} ({', '.join(tasks)})")
    chosen = [task for task in tasks.values() if task.id in options.only or not options.only]
    check_single_run(options, chosen)
    return chosen


def run(project: Project, options: Options) -> Report:
    """Builds the project's program, runs its tasks, and explains the first failure."""
    manifest, tasks = project.manifest(), chosen_tasks(project, options)
    plan = project.workspace.build(options.preset) / "build.ninja"
    if plan.is_file() and f"build {project.program}:".encode() not in plan.read_bytes():
        (project.folder.parent / "CMakeLists.txt").touch()  # CMake does not know the folder yet.
    grader = Grader(project.workspace, options, manifest)
    grader.prepare(manifest.parts)
    first_seed = options.seed_base if options.seed is None else options.seed
    results = grader.run(tasks, "running the tasks")
    graded = Report(
        options.preset, first_seed, manifest.parts, results, grader.errors, grader.compiler_output
    )
    first = next((group[0] for group in causes.groups(graded)), None)
    results = [grader.explained(one) if one is first else one for one in results]
    return replace(graded, tasks=results)


@contextlib.contextmanager
def planted(project: Project, bug: Bug) -> Iterator[Project]:
    """Yields the project in a copy of the tree that has the bug. The copy keeps its build."""
    root = project.workspace.root / COPY
    root.mkdir(parents=True, exist_ok=True)
    with build.locked(root):
        kit.copy(project.workspace, root, bug.files)
        yield Project(Workspace(root), project.name)


def run_with(project: Project, bug: Bug, options: Options) -> Report:
    """Works like run(), with a planted bug."""
    chosen_tasks(project, options)  # A wrong flag needs no copy.
    say(f"planting the bug {bug.id} in {COPY}")
    with planted(project, bug) as copy:
        graded = run(copy, replace(options, command=f"{options.command} --bug {bug.id}"))
    tasks = [replace(one, trace=one.trace and f"{COPY}/{one.trace}") for one in graded.tasks]
    return replace(graded, tasks=tasks)


def show(graded: Report) -> int:
    """Prints a report, and returns the exit status."""
    passed = sum(task.verdict == verdicts.PASSED for task in graded.tasks)
    report.show(graded, f"{passed} of {len(graded.tasks)} tasks passed")
    return 0 if graded.passed else 1


def finds_all(project: Project, bugs: Sequence[Bug], options: Options) -> bool:
    """Returns whether the tasks pass, and fail with each of the bugs. Prints what has happened."""
    if show(run(project, options)) != 0:
        say("no bug was planted, because a task that fails anyway would seem to find every bug")
        return False
    say()
    outcomes = [outcome_of(run_with(project, bug, options)) for bug in bugs]
    for bug, (is_found, lines) in zip(bugs, outcomes, strict=True):
        verdict = colour("found", GREEN) if is_found else colour("not found", RED)
        say(f"\n{colour(bug.id, BOLD)}  {verdict}  {report.printable(bug.title)}")
        say(textwrap.indent("\n".join(lines), "  "))
    found = sum(is_found for is_found, _ in outcomes)
    say(colour(f"\n{found} of {len(bugs)} bugs found", GREEN if found == len(bugs) else RED))
    return found == len(bugs)


def outcome_of(graded: Report) -> tuple[bool, list[str]]:
    """Returns whether a task has found a planted bug, and the lines that say how, or why not."""
    if failures := [task for task in graded.tasks if task.verdict in verdicts.FAILURES]:
        return True, report.summary(failures[0])
    reasons = [task.sentence for task in graded.tasks if task.verdict != verdicts.PASSED]
    return False, report.wrapped(reasons[:1] or ["it has survived: all tasks pass"], "")
