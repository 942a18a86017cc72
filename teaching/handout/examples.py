"""Fits the commands in the README and the book to the parts that a hand-out grades.

The pages about the course as a whole show part 1. If that is given solved, they show the first
graded part instead. Any other command loses the parts and tasks that are not graded. If none is
left, it is marked with the reason.
"""

import re
import tomllib
from collections.abc import Mapping
from dataclasses import dataclass

from tinykv.course import Course

PAGE = re.compile(r"README\.md|docs/book/.*\.md")
GENERAL_PAGE = re.compile(r"README\.md|docs/book/[^/]*\.md")

NAME = r" (?:--only )?(?:[1-4][a-f]?|e\d)(?:-[\w-]+)?(?![\w-])"
GRADE = re.compile(rf"\./tinykv grade(?P<names>(?:{NAME})+)")
INLINE = re.compile(rf"`(?P<command>{GRADE.pattern}[^`\n]*)`")
EXAMPLE = re.compile(r"^(?! *again: ).*(?:\./tinykv grade|bin/grade-1 ).*$", re.MULTILINE)
BLOCK = re.compile(r"(^ *```.*\n(?:.*\n)*? *```$)", re.MULTILINE)


@dataclass(frozen=True)
class Graded:
    """The tasks of a hand-out that count, each with its part, and the program of each part."""

    course: Course
    tasks: Mapping[str, str]
    programs: Mapping[str, str]

    def has(self, name: str) -> bool:
        """Returns whether ./tinykv grade takes a stage, a part or a task."""
        word = name.split()[-1]
        return word in self.tasks or any(word in (part, part[0]) for part in self.tasks.values())

    def why_not(self, name: str) -> str:
        """Returns why a part or a task is not graded."""
        part = name.split()[-1].partition("-")[0]
        if part.startswith(self.course.solved):
            return f"part {part} is given solved, so it is not graded"
        if not self.course.is_released(part):
            return f"part {part} is not released yet"
        return "your tree does not have this"


def fitted(texts: Mapping[str, str], course: Course) -> dict[str, str]:
    """Returns the files of a hand-out with the changed pages."""
    manifests = [tomllib.loads(texts[n]) for n in sorted(texts) if n.endswith("/points.toml")]
    tasks = {task["id"]: task["part"] for one in manifests for task in one.get("task", [])}
    programs = {part["id"]: part["program"] for one in manifests for part in one.get("part", [])}
    graded = Graded(course, {id_: p for id_, p in tasks.items() if course.is_graded(p)}, programs)
    pages = {name: text for name, text in texts.items() if PAGE.fullmatch(name)}
    if graded.tasks and not graded.has("1"):
        general = [name for name in pages if GENERAL_PAGE.fullmatch(name)]
        pages |= {name: with_first_part(pages[name], graded) for name in general}
    return {**texts, **{name: marked(text, graded) for name, text in pages.items()}}


def with_first_part(text: str, graded: Graded) -> str:
    """Returns a page whose commands name the first graded part and task in place of part 1."""
    task, part = next(iter(graded.tasks.items()))

    def replaced(line: re.Match[str]) -> str:
        words = re.sub(r"(--only|--task) 1-[\w-]+", rf"\1 {task}", line[0])
        words = re.sub(r"\b(grade|part) 1\b", rf"\1 {part}", words)
        return words.replace("bin/grade-1 ", f"bin/{graded.programs[part]} ")

    changed = EXAMPLE.sub(replaced, text)
    if changed != text and "```text" in text:
        note = f"Part 1 is given solved, so the commands here name part {part}. "
        note += "The samples of output and the names of files are those of an unsolved part 1."
        return changed.replace("\n\n", f"\n\n*{note}*\n\n", 1)
    return changed


def marked(text: str, graded: Graded) -> str:
    """Returns a page in which each command either works or says why it does not."""

    def fit(command: str) -> tuple[str, str]:
        match = GRADE.search(command)
        names = re.findall(NAME, match["names"]) if match else []
        if left := "".join(filter(graded.has, names)):
            return GRADE.sub(f"./tinykv grade{left}", command, count=1), ""
        return command, graded.why_not(names[0]) if names else ""

    def in_block(line: re.Match[str]) -> str:
        command, why = fit(line[2])
        return line[1] + (f"# {command.partition(' #')[0].rstrip()}    ({why})" if why else command)

    def inline(match: re.Match[str]) -> str:
        command, why = fit(match["command"])
        return f"`{command}` ({why})" if why else f"`{command}`"

    pieces = BLOCK.split(text)
    pieces[::2] = [INLINE.sub(inline, piece) for piece in pieces[::2]]
    lines = re.compile(r"^( *)(\./tinykv grade .*)$", re.MULTILINE)
    pieces[1::2] = [lines.sub(in_block, piece) for piece in pieces[1::2]]
    return "".join(pieces)
