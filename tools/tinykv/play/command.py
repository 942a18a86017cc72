"""./tinykv play: builds the Raft core of this tree, and serves the playground for it."""

import argparse
import contextlib
import errno
from collections.abc import Mapping, Sequence
from pathlib import Path

from .. import build
from ..build_failure import CompileError
from ..console import Failure, report, say
from ..flags import Parser, seed, whole_number
from ..grade.playable import SEED_TASKS, TASKS
from ..workspace import Workspace
from . import opening, tour
from .core import TARGET, Core, reason_of
from .server import Action, Server
from .shelf import page_files

PORT = 2390
PRESETS = ("release", "debug", "asan", "nogrpc")

HELP = """\
examples:
  ./tinykv play                      begins with three empty members
  ./tinykv play tour                 plays "Raft in twenty minutes" with your code
  ./tinykv play figure-8             opens a script of the graders
  ./tinykv play 2a-vote              runs a task of part 2a, and opens its failure
  ./tinykv play --check saved.txt    runs a script as the graders do

docs/book/stage2/playground.md explains the page."""


def command(workspace: Workspace, parser: Parser, words: Sequence[str]) -> int:
    """Runs ./tinykv play with the flags in `words`."""
    add_flags(parser)
    return play(workspace, parser, parser.parse(words))


def add_flags(parser: Parser) -> None:
    """Adds the flags that a hand-out has."""
    parser.epilog = HELP
    flag = parser.add_argument
    flag("what", nargs="?", metavar="WHAT", help="tour, a file, the name of a script, or a task")
    flag("--check", action="store_true", help="serve no page; exit with 0 if the script passes")
    flag("--seed", type=seed, metavar="N", help="with a random task: run only this seed")
    flag(
        "--port",
        type=whole_number("--port", 0, 65535),
        metavar="N",
        help=f"the port on 127.0.0.1 (default: {PORT}, or another one if that is taken)",
    )
    flag("--preset", default="release", choices=PRESETS, help="the build (default: release)")


def play(workspace: Workspace, parser: Parser, options: argparse.Namespace) -> int:
    """Serves the page, or checks a script."""
    is_task = options.what in TASKS
    if options.check and (options.what is None or is_task):
        parser.error("--check needs a file or the name of a script")
    if options.seed is not None and options.what not in SEED_TASKS:
        parser.error(f"--seed works only with {', '.join(SEED_TASKS)}")
    if not (workspace.root / "graders/raft/play").is_dir():
        raise Failure("the playground comes with stage 2, which this tree does not have yet")
    name = Path(options.what or "").stem
    text = opening.text_of(workspace, options.what) if options.what and not is_task else None
    core = Core(workspace, options.preset)
    compile_core(core)
    if options.check:
        return check(core, text or "")
    if is_task:
        name, text = opening.failure_of(core, options.what, options.seed)
    opened = None if text is None else {"name": name, "text": text, "isTask": is_task}
    first = {"first": tour.NAME} if options.what == tour.NAME else {"opened": opened}
    files = page_files(workspace, {"isServed": True, **first})

    def run_again(_body: bytes) -> dict[str, str]:
        try:
            name, text = opening.failure_of(core, options.what, options.seed)
        except opening.Passes as passes:
            return {"passed": str(passes)}
        except Failure as failure:
            return {"error": str(failure), "details": failure.details}
        opened = {"name": name, "text": text, "isTask": True}
        files.update(page_files(workspace, {"isServed": True, "opened": opened}))  # for a reload
        return {"text": text}

    return serve(core, files, {"again": run_again} if is_task else {}, options.port)


def compile_core(core: Core) -> None:
    """Compiles what has changed. Errors: Failure with the output of the compiler."""
    build.build(core.workspace, core.preset, [TARGET], "the playground")


def check(core: Core, script: str) -> int:
    """Runs a script as the graders do, and prints the result. Returns the exit status."""
    run = core.run("check", script.encode())
    say(run.answer.rstrip("\n") or f"crashed: {reason_of(run.status)}")
    return 0 if run.status == 0 and run.answer else 1


def serve(
    core: Core, files: Mapping[str, bytes], more: Mapping[str, Action], port: int | None
) -> int:
    """Serves the page, with `more` than the usual actions, until Ctrl-C."""

    def rebuild(_body: bytes) -> dict[str, str]:
        try:
            compile_core(core)
        except CompileError as failure:
            return {"error": failure.details}
        except Failure as failure:
            report(failure)
            return {"trouble": "the build has failed", "details": f"{failure.details}\n{failure}"}
        return {}

    with listening(port, files, {"frame": core.frame, "rebuild": rebuild, **more}) as server:
        say(f"open {server.address} in a browser; Ctrl-C ends the playground")
        with contextlib.suppress(KeyboardInterrupt):
            server.serve_forever()
    return 0


def listening(
    port: int | None, files: Mapping[str, bytes], actions: Mapping[str, Action]
) -> Server:
    """Returns a server on `port`, by default on PORT or else any. Errors: Failure."""
    try:
        return Server(PORT if port is None else port, files, actions)
    except OSError as error:
        if port is None and error.errno == errno.EADDRINUSE:
            return Server(0, files, actions)
        raise Failure(f"cannot listen: {error.strerror}; choose another --port") from error
