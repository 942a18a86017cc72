"""./tinykv mutants: tests the graders with planted bugs. Each must make a task or a test fail."""

from __future__ import annotations

import argparse
import contextlib
import fcntl
import os
from collections.abc import Iterator, Sequence
from pathlib import Path

from tinykv.console import Failure, say
from tinykv.files import write_atomically
from tinykv.flags import Parser, seed_count, whole_number
from tinykv.grade import points
from tinykv.workspace import Workspace, shown

from . import rebase, report, score
from .choice import choose
from .form import test_programs, unknown_names
from .patches import Mutant, Patches
from .report import Outcome
from .trials import Trials

HELP = """\
ID is a planted bug in teaching/planted-bugs: an entry of a file *.bugs, or a loose patch ID.patch. A+B
applies two of them at once. By default, the command runs all bugs and the pairs in
teaching/planted-bugs/pairs.txt. It applies each one to a copy of the tree in build/mutants, builds it,
and runs the tasks or test programs that the bug names. If all of them pass, it runs the other tasks
of the part, and then the unit tests next to the changed files. The tree without bugs must pass
first. Correct solutions must pass: the entries "Right ID" of a file *.bugs, which are variants that
take a freedom of a contract, and the folders in teaching/second-solutions. Ten or more bugs and variants that
change only bodies of functions share one build.

Exits 0 only if all bugs are killed and all correct solutions are accepted. If only unit tests kill
a bug, the table says so, and the command fails unless the patch names one of them. During the run,
build/mutants/table.txt and the JSON file contain the results so far.

--changed REV selects the mutants whose patched files, patches, tasks or tests have changed since
the commit REV, and a sample of about four others. With an unknown REV, only the latter run.

--json FILE gets {"mutants": [{"id", "verdict", "task", "how", "seed", "seconds",
"sentence", "bug", "expected", "also", "only_unit_tests", "ran"}]}:
  verdict   killed, survived or does_not_apply (or does not compile)
  task      the task that failed, or "PROGRAM: CASE" for a test; else null
  how       the verdict of the task: wrong, stuck, crashed or too slow; else null
  seed      the seed that failed, or null
  seconds   how long the task or test ran until its first failure; the total if nothing failed
  sentence  the message of the task, or the reason why the patch does not apply
  expected  whether the patch names the task
  also      other tasks that failed
  ran       all tasks and test programs that were run
  only_unit_tests  whether the bug is killed, but by no task and no test of the graders
and "variants": [{"id", "verdict", "task", "sentence", "style", "ran"}] for the correct solutions.
Their verdict is accepted, refused (by that task) or does_not_apply.

--generate needs no patches. It mutates every statement, condition and constant in the holes and in
the classes of the open level and of the engine track; an ID is then a stage, a part, a hole or a
class. Exits 0 if the tasks kill 99 % of the mutants that are not listed in
teaching/planted-bugs/equivalent/. --json FILE then gets {"generated": [{"file", "line", "hole",
"name", "number", "equivalent", "reached", "task", "how", "seed"}]}; "hole" may be a class."""


def command(workspace: Workspace, parser: Parser, words: Sequence[str]) -> int:
    """Runs ./tinykv mutants with the flags in `words`."""
    parser.epilog = HELP
    flag = parser.add_argument
    flag(
        "ids",
        nargs="*",
        metavar="ID",
        help="such as S03, or S03+S07 for both at once (default: all)",
    )
    flag("--from", dest="folder", type=Path, metavar="DIR", help="use the bugs in this folder")
    flag("--variants", action="store_true", help="run only the right variants, and no bug")
    flag("--changed", metavar="REV", help="run only what changes since REV affect, and a sample")
    flag(
        "--rotation",
        type=whole_number("--rotation", 0, 2**64 - 1),
        metavar="N",
        help="with --changed: select the sample, such as by the number of the CI run "
        "(default: by the commit)",
    )
    flag(
        "--jobs",
        type=whole_number("--jobs", 1, 64),
        default=1,
        metavar="N",
        help="how many to run in parallel (default: 1)",
    )
    flag("--seeds", type=seed_count, metavar="N", help="seeds per task (default: see the manifest)")
    flag("--json", type=Path, metavar="FILE", help="write the results as JSON, see below")
    flag("--list", action="store_true", help="only list the mutants")
    flag("--patch", metavar="ID", help="only print this bug as a patch for git apply")
    flag("--rebase", metavar="REV", help="renew the patches; REV is a commit to which they apply")
    flag("--generate", action="store_true", help="generate mutants of the exercises, see below")
    flag("--own-part", action="store_true", help="with --generate: run no tasks of other parts")
    flag(
        "--equivalent",
        action="store_true",
        help="with --generate: check that no task kills a mutant that is listed as equivalent",
    )
    read = parser.parse(words)
    if read.patch is not None:
        if read.ids or read.list or read.changed or read.rebase or read.generate:
            parser.error("--patch excludes other IDs, --list, --changed, --rebase and --generate")
    if read.generate:
        if read.folder or read.changed or read.rebase or read.variants or read.rotation is not None:
            parser.error("--generate excludes --from, --changed, --rotation, --rebase, --variants")
        if read.list:
            return score.print_list(workspace, read.ids)
        with locked(workspace) as folder:
            return score.run(workspace, folder, read)
    if read.own_part or read.equivalent:
        parser.error("--own-part and --equivalent require --generate")
    if read.folder and not read.folder.is_dir():
        parser.error(f"--from {read.folder}: no such folder")
    if read.rotation is not None and read.changed is None:
        parser.error("--rotation requires --changed")
    if read.patch is not None:
        return print_patch(Patches(workspace, read.folder).select([read.patch])[0])
    if read.rebase:
        return rebase.run(workspace, Patches(workspace, read.folder), read.rebase, read.ids)
    if read.list:
        return print_list(selected(workspace, read))
    return run(workspace, read)


def selected(workspace: Workspace, options: argparse.Namespace) -> list[Mutant]:
    """Returns the mutants that the options select."""
    patches = Patches(workspace, options.folder)
    mutants = [one for one in patches.select(options.ids) if one.is_variant or not options.variants]
    if not mutants:
        raise Failure(f"there are no mutants in {patches.name(patches.folders[0])}")
    if options.changed is None:
        return mutants
    return choose(workspace, patches, mutants, options.changed, options.rotation)


def run(workspace: Workspace, options: argparse.Namespace) -> int:
    """Runs the mutants and reports the results, also those of an interrupted run."""
    if options.json:
        options.json.write_text("")  # If the command fails, no old result remains.
    manifest = points.load(workspace)
    mutants = selected(workspace, options)
    check_names(workspace, mutants, [task.id for task in manifest.tasks])
    outcomes: dict[str, Outcome] = {}

    def in_order() -> list[Outcome]:
        return [outcomes[mutant.id] for mutant in mutants if mutant.id in outcomes]

    def save() -> None:
        table = report.table(in_order(), len(mutants))
        write_atomically(folder / "table.txt", "\n".join([*table, ""]))
        if options.json:
            write_atomically(options.json, report.as_json(in_order()))

    with locked(workspace) as folder:
        (folder / "table.txt").unlink(missing_ok=True)
        trials = Trials(workspace, folder, manifest, options.jobs, options.seeds)
        try:
            for outcome in trials.run(mutants) if mutants else ():
                outcomes[outcome.mutant.id] = outcome
                report.print_outcome(outcome)
                save()
        finally:
            if outcomes:
                report.print_table(in_order(), len(mutants))
        save()
    return 0 if all(outcome.is_good for outcome in in_order()) else 1


def print_list(mutants: Sequence[Mutant]) -> int:
    """Prints the mutants and the tasks that must detect them."""
    width = max((len(mutant.id) for mutant in mutants), default=0)
    for mutant in mutants:
        say(f"{mutant.id:<{width}}  {mutant.bug}")
        by = "must pass" if mutant.is_right else "must fail"
        say(f"{'':<{width}}  {by}: {', '.join([*mutant.tasks, *mutant.tests])}")
    return 0


def print_patch(mutant: Mutant) -> int:
    """Prints a mutant in the format of a loose patch. Errors: Failure."""
    if mutant.misfit:
        raise Failure(f"{mutant.id} does not apply: {mutant.misfit}")
    say(mutant.patch.removesuffix("\n"))
    return 0


def check_names(workspace: Workspace, mutants: Sequence[Mutant], tasks: Sequence[str]) -> None:
    """Raises a Failure if a mutant names an unknown task or test."""
    tests = test_programs(workspace)
    wrong = [
        f"mutant {mutant.id}: {wrong}"
        for mutant in mutants
        for wrong in unknown_names(mutant, tasks, tests)
    ]
    if wrong:
        raise Failure(wrong[0], "\n".join(wrong[1:]))


@contextlib.contextmanager
def locked(workspace: Workspace) -> Iterator[Path]:
    """Locks the folder of the trees and returns it.

    Programs that use a tree inherit the lock. If this process is killed, they keep the lock until
    they end.
    """
    folder = workspace.root / "build" / "mutants"
    (folder / "logs").mkdir(parents=True, exist_ok=True)
    with (folder / "lock").open("w", encoding="utf-8") as file:
        os.set_inheritable(file.fileno(), True)
        try:
            fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            raise Failure(f"another ./tinykv mutants is using {shown(folder)}") from None
        yield folder
