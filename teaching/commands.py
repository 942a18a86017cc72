"""Lists the commands of this folder. Its play and checkoff extend those of the course."""

from tinykv.command_list import Command, Group

lazy from . import sandboxed
lazy from .book import command as book
lazy from .exam import command as exam
lazy from .grade_class import checkoff
lazy from .grade_class import command as grade_class
lazy from .handout import command as handout
lazy from .handout import show_solution, start
lazy from .mutants import command as mutants
lazy from .play_site import playground

COMMANDS = {
    "start": Command(
        Group.STUDENTS,
        "create a folder with the exercises, ready to work in",
        lambda: start.command,
    ),
    "solution": Command(
        Group.STUDENTS, "print our solution of one hole", lambda: show_solution.command
    ),
    "play": Command(
        Group.STUDENTS,
        "steer your Raft code in a browser, message by message",
        lambda: playground.command,
    ),
    "checkoff": Command(
        Group.STUDENTS, "plant a bug in a solution, to find on paper", lambda: checkoff.command
    ),
    "handout": Command(
        Group.INSTRUCTORS,
        "generate the tree that students get, or check it",
        lambda: handout.command,
    ),
    "grade-class": Command(
        Group.INSTRUCTORS, "grade all submissions of a class", lambda: grade_class.command
    ),
    "sandbox": Command(
        Group.INSTRUCTORS,
        "run a command on a student's tree, in a sandbox",
        lambda: sandboxed.command,
    ),
    "exam": Command(
        Group.INSTRUCTORS, "write a midterm or a final exam, with its key", lambda: exam.command
    ),
    "book": Command(
        Group.INSTRUCTORS, "build the book as a site that needs no network", lambda: book.command
    ),
    "mutants": Command(
        Group.INSTRUCTORS, "test the graders with planted bugs", lambda: mutants.command
    ),
}
