"""./tinykv exam: writes an exam and its key."""

import tomllib
from collections.abc import Sequence
from contextlib import ExitStack
from functools import cache, partial
from pathlib import Path
from random import Random

from tinykv import build, flags
from tinykv.console import Failure, say
from tinykv.files import PRIVATE, with_umask, write_atomically
from tinykv.play.core import TARGET, Core
from tinykv.text import read_text
from tinykv.workspace import Workspace, shown

from . import group, history, members, pages, raft, store, transactions
from .draws import first, resembles
from .pages import Values

EXAMS = ("midterm", "final")
TEXTS = Path(__file__).parent

HELP = """\
The midterm covers weeks 1 to 7, and the final exam the whole term. Each is written as two pages of
HTML for printing: the paper, and the key with the rubric. The questions are in teaching/exam,
in midterm.toml and final.toml. See docs/teach/exams.md."""


class Examiner:
    """Draws the scenarios of questions. It builds and starts a program when a question needs it."""

    def __init__(self, workspace: Workspace, stack: ExitStack) -> None:
        @cache
        def play() -> group.Play:
            build.build(workspace, "release", [TARGET])
            return partial(group.played, Core(workspace, "release"))

        @cache
        def call() -> store.Call:
            return stack.enter_context(store.running(workspace))

        self.play, self.call = play, call
        self.practice = cache(lambda name: self.drawn(name, Random(f"{name} practice")))

    def values(self, name: str, seed: int | None) -> Values:
        """Returns the values for the $names of a question. Errors: Failure."""
        practice, random = self.practice(name), Random(f"{name} {seed}")

        def attempt() -> Values | None:
            values = self.drawn(name, random)
            return None if resembles(values, practice) else values

        return practice if seed is None else first(attempt)

    def drawn(self, name: str, random: Random) -> Values:
        """Returns the values of the next random scenario. Errors: Failure."""
        if name == "history":
            return history.question(random)
        if name == "membership":
            return members.question(random, self.play())
        if name in raft.QUESTIONS:
            return first(lambda: raft.QUESTIONS[name](random, self.play()))
        if name in transactions.QUESTIONS:
            return first(lambda: transactions.QUESTIONS[name](random, self.call()))
        known = ", ".join(["history", "membership", *raft.QUESTIONS, *transactions.QUESTIONS])
        raise Failure(f"a question has the unknown numbers '{name}' (known: {known})")

    def exam(self, file: Path, seed: int | None) -> pages.Exam:
        """Reads an exam, and fills in its numbers. Errors: Failure."""
        try:
            text = tomllib.loads(read_text(file))
            return pages.exam_of(text, seed, lambda name: self.values(name, seed))
        except KeyError as error:
            raise Failure(f"{shown(file)}: {error} is not defined") from error
        except (AttributeError, TypeError, ValueError) as error:
            raise Failure(f"{shown(file)}: {error}") from error


def command(workspace: Workspace, parser: flags.Parser, words: Sequence[str]) -> int:
    """Runs ./tinykv exam with the flags in `words`."""
    parser.epilog = HELP
    parser.add_argument("exam", choices=EXAMS, help="which exam to write")
    about = "a secret number that chooses the variant (default: the practice exam)"
    parser.add_argument("--seed", type=flags.seed, metavar="N", help=about)
    about = "the folder for the paper and the key (default: build/exams)"
    default = workspace.build("exams")
    parser.add_argument("--out", type=Path, default=default, metavar="FOLDER", help=about)
    options = parser.parse(words)
    # A folder that exists may have other uses, so only the exams in it become private.
    options.out.mkdir(0o700, parents=True, exist_ok=True)
    for file in (file for name in EXAMS for file in options.out.glob(f"{name}-*.html")):
        file.chmod(0o600)
    with ExitStack() as stack:
        exam = Examiner(workspace, stack).exam(TEXTS / f"{options.exam}.toml", options.seed)
    for what, ending, text in (("paper", "", exam.paper), ("key", "-key", exam.key)):
        path = options.out / f"{options.exam}-{exam.label}{ending}.html"
        with with_umask(PRIVATE):
            write_atomically(path, text)
        say(f"the {what}: {shown(path)}")
    return 0
