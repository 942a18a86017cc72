"""./tinykv solution: prints our solution of one hole, for a learner who has no instructor.

Hand-outs lack this folder, so the command exists only in a checkout of the course.
"""

from collections.abc import Iterator, Sequence

from tinykv import holes
from tinykv.console import BOLD, UsageError, colour, say
from tinykv.files import listed
from tinykv.flags import Parser
from tinykv.grade import points
from tinykv.workspace import Workspace

from . import open_classes, tree

HELP = """\
example: ./tinykv solution 1-raw-get

For a hole, it prints one function. For an exercise of the open level or of the engine track, such
as 2A-raft-log or E2-writer, it prints the files that you write. It changes nothing."""


def command(workspace: Workspace, parser: Parser, words: Sequence[str]) -> int:
    """Runs ./tinykv solution with the flags in `words`."""
    parser.epilog = HELP
    parser.add_argument("hole", metavar="HOLE", help="the name of a hole or of an exercise")
    name = parser.parse(words).hole
    functions = dict(functions_of_holes(workspace))
    exercises = {
        one.id: one
        for manifest in (open_classes.MANIFEST, tree.TRACK_MANIFEST)
        for one in open_classes.load(text_of(workspace, manifest))
    }
    if name in functions:
        say(functions[name])
    if name in functions and name in exercises:
        say(f"\nAt the open level, this name means all of {', '.join(exercises[name].files)}.")
    elif name in exercises:
        files = (*exercises[name].files, *exercises[name].removed)
        texts = {file: holes.filled(text_of(workspace, file)).rstrip() for file in files}
        say("\n\n".join(f"{colour(f'// {file}', BOLD)}\n{text}" for file, text in texts.items()))
    elif name not in functions:
        guess = points.closest(name, [*functions, *exercises])
        raise UsageError(
            f"there is no hole '{name}'" + (f"; did you mean '{guess}'?" if guess else "")
        )
    return 0


def text_of(workspace: Workspace, name: str) -> str:
    """Returns the text of a file of the checkout."""
    return (workspace.root / name).read_text(encoding="utf-8")


def functions_of_holes(workspace: Workspace) -> Iterator[tuple[str, str]]:
    """Yields the name of each hole, and its whole function below a line with its place."""
    for name in listed(workspace, [".h", ".cc"]):
        if not tree.is_handed_out(name):
            continue
        text = text_of(workspace, name)
        for hole in holes.find(text)[0]:
            lines = text.splitlines()
            # The head of a function and its comment begin after an empty line.
            begin = hole.first_line - 1
            while begin > 0 and lines[begin - 1].strip() not in ("", "}"):
                begin -= 1
            head = lines[begin : hole.first_line - 1]
            body = lines[hole.first_line : hole.last_line - 1]
            place = colour(f"// {name}:{begin + 1}", BOLD)
            yield hole.id, "\n".join([place, *head, *body, lines[hole.last_line]])
