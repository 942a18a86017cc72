"""./tinykv handout --walk: takes the course in its order, as a student does.

The walk begins with a hand-out in which all holes are open. Each lesson writes our solution of one
more part into the student's files, and grades this part with the hand-out's own ./tinykv. So a task
that needs a later hole, even for a single seed, does not pass.
"""

import json
import posixpath
import shlex
import tarfile
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

from tinykv import holes
from tinykv.console import Step
from tinykv.course import OPEN, Course
from tinykv.grade import points, verdicts
from tinykv.grade.book import Order
from tinykv.gtest_report import FailedCase, Tally, excerpt
from tinykv.process import capture
from tinykv.workspace import Workspace, shown

from . import open_classes, tree
from .tree import File, Tree

# The archive of release 1.2.0 has the students' files of a solved hand-out in the folder SOLVED.
RELEASE, SOLVED = "tests/releases/119de00d.tar.xz", "solved/"
REPORT = "build/grade.json"


@dataclass(frozen=True)
class Lesson:
    """The files that a student writes next, and the words after ./tinykv grade that check them."""

    title: str
    files: Mapping[str, File]
    words: Sequence[str]


def run(
    checkout: Workspace, course: Course, *, by_chapters: bool = False, flags: Sequence[str] = ()
) -> Tally:
    """Walks through a course, or only through its track if it has one. Each task is a test case.

    `flags` are passed on to ./tinykv grade. After a failure, the walk stops, so that the hand-out
    can show the failure again.
    """
    walk = Walk(checkout, course, Workspace(checkout.build("walk")))
    lessons = [*(walk.chapters() if by_chapters else walk.parts())]
    lessons += walk.released_solution(checkout.root / RELEASE)
    total = Tally()
    for lesson in lessons:
        tree.write_tree(lesson.files, walk.student.root)
        with Step(f"walking through {lesson.title}") as step:
            total.add(graded := grade(walk.student, [*lesson.words, *flags]))
            step.result(str(graded))
        if graded.failed:
            break
    return total


class Walk:
    """Writes a new hand-out to the folder `student`, and plans the lessons that solve it."""

    def __init__(self, checkout: Workspace, course: Course, student: Workspace) -> None:
        self.student = student
        self._course = course
        self._reference = tree.read_reference(checkout)
        # The lines that name the owners of the files would make the compiler cache useless.
        begun = tree.plain_tree(self._reference, tree.origin(checkout), course)
        tree.lay_out(begun, student)
        self._manifest = points.load(student)
        self._parts = [part.id for part in self._manifest.parts]
        if course.tracks:
            self._parts = [part for part in self._parts if part.startswith("e")]
        files = tree.parts_of(begun)
        self._part_of = {name: part for name, part in files.items() if part in self._parts}

    def parts(self) -> Iterator[Lesson]:
        """Yields a lesson for each part."""
        for part in self._parts:
            files = {name: self._solved(name) for name, of in self._part_of.items() if of == part}
            yield Lesson(f"part {part}", files | self._helpers(part), [part])

    def chapters(self) -> Iterator[Lesson]:
        """Fills the holes in the order of the book. Grades each task after its last hole.

        REQUIRES: the level is guided, and there is no track.
        """
        order = Order(self.student, self._manifest)
        in_order = order.holes(self._manifest.tasks)
        tasks_after: dict[int, list[str]] = {}
        count = 0
        for task in order.tasks(self._manifest.tasks):
            count = max(count, *(in_order.index(hole) + 1 for hole in task.holes))
            tasks_after.setdefault(count, []).append(task.id)
        for count, tasks in tasks_after.items():
            files = {name: self._solved(name, in_order[:count]) for name in self._part_of}
            words = [word for task in tasks for word in ("--only", task)]
            yield Lesson(f"the hole {in_order[count - 1]}", files, words)

    def released_solution(self, archive: Path) -> Iterator[Lesson]:
        """Yields a lesson that puts the solution of a release in the place of ours.

        It grades only the parts in which the two differ, so there may be no lesson.
        """
        released = solution_in(archive)
        files = {name: self._solved(name) for name in self._part_of}
        changed = set()
        for name, ours in files.items():
            files[name] = File(released.get(name.removeprefix(tree.TRACK), ours.content), ours.mode)
            if files[name] != ours:
                changed.add(self._part_of[name])
        if changed:
            release = archive.name.partition(".")[0]
            yield Lesson(f"the solution of release {release}", files, sorted(changed))

    def _solved(self, name: str, only: Collection[str] | None = None) -> File:
        """Returns our solution of a file, in which all holes are filled, or `only` these."""
        ours = self._reference[name.removeprefix(tree.TRACK)]
        return tree.edited(ours, lambda text: holes.cut(holes.filled(text, only)))

    def _helpers(self, part: str) -> Tree:
        """Returns the files that our solution of a part needs, but which the open level hides."""
        files: Tree = {}
        classes = tree.exercises_of(self._reference, open_classes.MANIFEST, self._course.guided)
        for one in classes if self._course.level == OPEN else ():
            if holes.part_of(one.id) != part:
                continue
            for name in (*one.trimmed, *one.removed):
                folder, base = posixpath.split(name)
                is_unlisted = name in one.removed and name.endswith(".cc")
                if not name.endswith("_test.cc"):
                    files[f"{folder}/own/{base}" if is_unlisted else name] = self._solved(name)
        return files


def solution_in(archive: Path) -> dict[str, bytes]:
    """Returns the students' files in the archive of a release."""
    with tarfile.open(archive) as tar:
        files = {one.name: tar.extractfile(one) for one in tar if one.name.startswith(SOLVED)}
        return {name.removeprefix(SOLVED): file.read() for name, file in files.items() if file}


def grade(student: Workspace, words: Sequence[str]) -> Tally:
    """Runs ./tinykv grade in a hand-out. Each task must pass."""
    report = student.root / REPORT
    report.unlink(missing_ok=True)
    report.parent.mkdir(exist_ok=True)
    command = ["./tinykv", "grade", *words]
    status, output = capture([*command, "--json", REPORT], cwd=student.root)
    tasks = json.loads(report.read_text(encoding="utf-8"))["tasks"] if report.exists() else []
    bad = [task["task"] for task in tasks if task["verdict"] != verdicts.PASSED]
    if status == 0 and tasks and not bad:
        return Tally(passed=len(tasks))
    again = f"cd {shlex.quote(shown(student.root))} && {shlex.join(command)}"
    name = f"the walk: {', '.join(bad) or shlex.join(command)}"
    return Tally(len(tasks) - len(bad), [FailedCase(name, f"again: {again}\n{excerpt(output)}")])
