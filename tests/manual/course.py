"""Follows the pages for students and instructors."""

import re

from .check import Check, Scenario, Skipped
from .pages import FENCE, Block, inline, text_of
from .roots import CHECKOUT, TOOLCHAIN, USER, Terminal, newcomer

STUDENTS = "docs/book/setup.md"
SET_UP = Block(STUDENTS, "git init")
UPDATE = Block(STUDENTS, "git pull")
ONE_HOLE = Block(STUDENTS, "./tinykv solution")
GRADE = Block(STUDENTS, "./tinykv grade 1")
COMPILE = "./tinykv build release --target grade-1"
DEBUG = Block(STUDENTS, "gdb -x")

INSTRUCTORS = "docs/teach/course.md"
HAND_OUT = Block(INSTRUCTORS, "--course ../course.toml")
MARKS = Block(INSTRUCTORS, "grade-class")
RELEASE = Block(INSTRUCTORS, "--through 2a")

ADAPTING = "docs/teach/adapting.md"
HELP_ONE = Block(ADAPTING, "../handout-2")
SOLUTION = Block(ADAPTING, "up --solution")


def student(check: Check) -> Terminal:
    """Returns a terminal in a new hand-out."""
    terminal = newcomer(check)
    terminal.run(inline(STUDENTS, "./tinykv start ../my-tinykv"))
    terminal.run("cd ../my-tinykv")
    return terminal


def set_up(check: Check) -> None:
    """Sets up a hand-out without a history, as from a zip file. Updates one that has it."""
    terminal = student(check)
    terminal.run("cp -r . ../unzipped && cd ../unzipped && rm -rf .git")
    terminal.run("git config --global user.name Ann && git config --global user.email ann@invalid")
    status, output = terminal.root.attempt(terminal.script(inline(STUDENTS, COMPILE)), USER)
    has_advice = status == 1 and output.splitlines()[-1].startswith("  sudo sh -c ")
    check.expect(has_advice, "without a terminal, a build ends with a command", output)
    typed = terminal.typed_passwords
    terminal.follow(SET_UP)
    check.expect(terminal.typed_passwords == typed + 1, "sudo asks once for the password")
    terminal.run(output.splitlines()[-1])
    terminal.run("g++ --version && cmake --version")
    terminal.run(f"cd '{CHECKOUT}'")
    terminal.follow(ONE_HOLE)
    terminal.follow(UPDATE)


def grade(check: Check) -> None:
    """Grades a new hand-out, and loads a grader into the debugger."""
    terminal = student(check)
    output = terminal.follow(GRADE, statuses=[1])
    for line in re.findall(r"(?m)^(?:Next task|Begin with the hole|0 of 100).*", text_of(STUDENTS)):
        check.expect(line in output, f"the grading prints '{line}'", output)
    terminal.run("echo >>stage1-standalone/standalone_storage.cc")
    output = terminal.follow(GRADE, statuses=[1])
    check.expect("1-raw-get: not started" in output, "the small grader runs", output)
    terminal.run("test -x build/release/bin/grade-1-first -a ! -e build/release/bin/stage1-server")
    terminal.run("sudo apt-get install -y --no-install-recommends gdb")
    output = terminal.follow(DEBUG, {"gdb -x": "</dev/null gdb -x"}, statuses=[0, 1])
    check.expect("Reading symbols from" in output, "gdb loads the grader", output)


def write_example(terminal: Terminal, file: str) -> None:
    """Writes a file that the page for instructors shows. Its suffix names the block's language."""
    blocks = FENCE.findall(text_of(INSTRUCTORS))
    (content,) = (text for _, kind, text in blocks if file.endswith(f".{kind}"))
    terminal.run(f"cat >{inline(INSTRUCTORS, file)} <<'END'\n{content}END")


def instruct(check: Check) -> None:
    """Hands out a course and releases a part. A repository in a folder stands for GitHub."""
    terminal = newcomer(check)
    write_example(terminal, "../course.toml")
    terminal.follow(HAND_OUT)
    terminal.run("git init --bare -b main ~/hub && git -C ../handout remote add origin ~/hub")
    terminal.run("git -C ../handout push -u origin main && git clone ~/hub ../student")
    terminal.follow(RELEASE)
    terminal.run(inline(ADAPTING, "./tinykv handout --update ../handout"))
    terminal.follow(HELP_ONE)
    terminal.run("cd ../student && ! grep -q stage2 graders/handout-files.txt")
    terminal.run(inline(INSTRUCTORS, "./tinykv update URL").replace("URL", "~/hub"))
    terminal.run("grep -q stage2 graders/handout-files.txt")


def with_sandbox(check: Check) -> Terminal:
    """Returns a newcomer who may create a sandbox. Errors: Skipped."""
    terminal = newcomer(check)
    if terminal.root.attempt("unshare --map-root-user --net true", USER)[0] != 0:
        raise Skipped("this machine refuses the user namespaces of the sandbox")
    return terminal


def give_marks(check: Check) -> None:
    """Grades a class whose only student has committed our solution before the deadline."""
    terminal = with_sandbox(check)
    terminal.run("export GIT_AUTHOR_DATE=2026-01-01T12:00Z GIT_COMMITTER_DATE=2026-01-01T12:00Z")
    write_example(terminal, "../course.toml")
    terminal.follow(HAND_OUT)
    terminal.run("ann=../tinykv-ann.git && git clone ../handout $ann")
    terminal.run("xargs cp --parents -t $ann <$ann/graders/handout-files.txt")
    terminal.run("git -C $ann -c user.name=Ann -c user.email=ann@invalid commit -am Solution")
    write_example(terminal, "../roster.csv")
    terminal.run("sed -i 's|git@github.com:ORGANIZATION|.|' ../roster.csv")
    terminal.follow(MARKS)
    terminal.run("grep 'Ann: 100 of 100 points' ../marks-1/feedback/Ann.txt")
    terminal.run("grep '<h1>Distributed Systems' ../marks-1/index.html")


def run_solution(check: Check) -> None:
    """Runs the product on a hand-out that has our solutions in its holes."""
    terminal = with_sandbox(check)
    terminal.run("ann=../submissions/ann && ./tinykv start $ann")
    terminal.run("xargs cp --parents -t $ann <$ann/graders/handout-files.txt")
    terminal.follow(SOLUTION, {"./tinykv up": "echo tinykv-ctl put a b | ./tinykv up"})


def prove(check: Check) -> None:
    """Runs the check that instructors need before each release."""
    newcomer(check).run(inline(ADAPTING, "./tinykv handout --check"))


SCENARIOS = [
    Scenario(
        "setup",
        "a student's set-up and update",
        set_up,
        [TOOLCHAIN, SET_UP, ONE_HOLE, UPDATE],
        (12, 13),
    ),
    Scenario("grade", "the first grading, and gdb (compiles)", grade, [GRADE, DEBUG], (12, 13)),
    Scenario("instructor", "hand out a course", instruct, [HAND_OUT, RELEASE, HELP_ONE], (12, 13)),
    Scenario("marks", "the first marks (compiles)", give_marks, [MARKS], debians=[13]),
    Scenario("solution", "the product on a student's code (compiles)", run_solution, [SOLUTION]),
    Scenario("proofs", "./tinykv handout --check (compiles)", prove, debians=[13]),
]
