"""Lists the commands of the course. Hand-outs have only these."""

from .command_list import Command, Group

lazy from . import build, history, restore, setup, test, update
lazy from .checkoff import command as checkoff
lazy from .classroom import autograde, kit, submit
lazy from .cluster import down, status, up
lazy from .cost import command as cost
lazy from .grade import command as grade
lazy from .grade import debug
lazy from .play import command as play
lazy from .project import command as project
lazy from .soak import command as soak

COMMANDS = {
    "grade": Command(
        Group.STUDENTS,
        "grade the tasks of the course, and explain each failure",
        lambda: grade.command,
    ),
    "debug": Command(
        Group.STUDENTS, "start gdb on the last failure of a grading", lambda: debug.command
    ),
    "play": Command(
        Group.STUDENTS,
        "steer your Raft code in a browser, message by message",
        lambda: play.command,
    ),
    "cost": Command(
        Group.STUDENTS,
        "measure what a correct solution costs, and show its rung",
        lambda: cost.command,
    ),
    "checkoff": Command(
        Group.STUDENTS, "plant a bug in a solution, to find on paper", lambda: checkoff.command
    ),
    "project": Command(
        Group.STUDENTS,
        "run the tests and the planted bugs of a final project",
        lambda: project.command,
    ),
    "up": Command(
        Group.USERS,
        "build and start a server or a cluster; print its addresses",
        lambda: up.command,
    ),
    "status": Command(
        Group.USERS, "show which servers run and whether they are healthy", lambda: status.command
    ),
    "down": Command(Group.USERS, "stop the servers; their data is kept", lambda: down.command),
    "setup": Command(
        Group.CONTRIBUTORS,
        "install missing packages (the other commands do this too)",
        lambda: setup.command,
    ),
    "build": Command(
        Group.CONTRIBUTORS,
        "compile a preset: release (default), debug, asan or tsan",
        lambda: build.command,
    ),
    "test": Command(
        Group.CONTRIBUTORS,
        "build, run the tests and graders; ends with 'N passed, N failed'",
        lambda: test.command,
    ),
}

# A hand-out that is released by stage gets the code of these with the last stage.
OF_LAST_STAGE = {
    "soak": Command(
        Group.CONTRIBUTORS,
        "inject faults into a loaded cluster, and check every answer",
        lambda: soak.command,
    ),
    "check-history": Command(
        Group.CONTRIBUTORS,
        "check what clients have seen with adya and Porcupine",
        lambda: history.command,
    ),
}

# These need the files of a hand-out, so a checkout lacks them.
OF_HANDOUT = {
    "restore": Command(
        Group.STUDENTS, "open one hole again, and keep a copy of your code", lambda: restore.command
    ),
    "update": Command(
        Group.STUDENTS,
        "merge a newer hand-out into your tree, and keep your work",
        lambda: update.command,
    ),
    "submit": Command(
        Group.STUDENTS, "pack your files into a zip file to hand in", lambda: submit.command
    ),
    "kit": Command(
        Group.INSTRUCTORS, "compile the given code once, for autograde", lambda: kit.command
    ),
    "autograde": Command(
        Group.INSTRUCTORS, "grade a student's tree with these graders", lambda: autograde.command
    ),
}
