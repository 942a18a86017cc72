"""Follows the README and the tutorial, and compares the output with the printed one."""

import os
import re
import select
import shlex
import subprocess
import time

from tinykv.console import Failure

from . import host
from .check import Check, Scenario
from .pages import Block, Command, inline, matches
from .roots import CHECKOUT, WAIT_SECONDS_MAX, Terminal, newcomer

README = "README.md"
COURSE = Block(README, "./tinykv start")
BEGIN = Block(README, "./tinykv test")
COINS = Block(README, "$ tinykv-ctl put")
PYTHON = Block(README, "import Database")
TUTORIAL = Block("docs/tutorial.md")
PROMPT = "txn> "
# A reader is slower than we are. So these commands are repeated until the cluster has caught up.
LOOKS = ("tinykv-ctl doctor", "tinykv-ctl region list", "./tinykv status")


class Session:
    """A session of tinykv-ctl txn. The program `script` gives it a terminal."""

    def __init__(self, terminal: Terminal, command: Command) -> None:
        self._terminal = terminal
        script = terminal.script(f"TERM=dumb script -qec {shlex.quote(command.text)} /dev/null")
        words = terminal.root.words(script, terminal.user)
        self._child = terminal.root.check.cleanup.enter_context(
            host.process(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        )
        terminal.compare(command, self._read())

    def type(self, command: Command) -> None:
        """Types a line, and compares what follows its echo."""
        self._terminal.root.check.note(command.text)
        line = command.text.removeprefix(PROMPT)
        print(line, file=self._child.stdin, flush=True)
        output = self._read().partition("\n")[2]
        # The line editor prints its prompt before it switches off the echo of the terminal. A line
        # that arrives in between is shown twice.
        self._terminal.compare(command, re.sub(rf"\A{re.escape(line)}\r*\n", "", output))

    def _read(self) -> str:
        """Returns the output up to the next prompt, or to the end of the session."""
        assert self._child.stdout is not None
        output = ""
        while select.select([self._child.stdout], [], [], WAIT_SECONDS_MAX)[0]:
            more = os.read(self._child.stdout.fileno(), 1 << 16)
            output += more.decode(errors="replace")
            if not more or output.endswith(PROMPT):
                return output.removesuffix(PROMPT)
        raise Failure("the session of tinykv-ctl does not answer", output)


def converse(terminal: Terminal, block: Block) -> None:
    """Types the commands of blocks that show their output."""
    session, fill = None, {}
    for command in block.commands():
        if command.text.startswith("tinykv-ctl txn"):
            session = Session(terminal, command)
        elif session and command.text.startswith(PROMPT):
            session.type(command)
        elif command.text in LOOKS:
            if leader := re.search(r"store-\d .* leader .* pid (\d+)", look(terminal, command)):
                fill["PID"] = leader[1]
        else:
            terminal.type(command, fill, [1 if command.shown == "not found\n" else 0])


def look(terminal: Terminal, command: Command) -> str:
    """Repeats a command until it prints what the page shows, and returns this."""
    deadline = time.monotonic() + WAIT_SECONDS_MAX
    while True:
        output = terminal.run(command.text, [0, 1])
        if matches(command.shown or "", output) or time.monotonic() > deadline:
            terminal.compare(command, output)
            return output
        time.sleep(5)


def readme(check: Check) -> None:
    """Follows the README. Its tests come last, because they take longest."""
    terminal = newcomer(check)
    *start, grade = COURSE.commands()
    for command in start:
        terminal.type(command)
    output = terminal.type(grade, statuses=[1])
    check.expect("Next task: " in output, "the grading names the next step", output)
    terminal.run(f"cd '{CHECKOUT}'")
    up, test = BEGIN.commands()
    terminal.type(up)
    terminal.run(inline(README, 'export PATH="$PWD/build/release/bin:$PATH"'))
    converse(terminal, COINS)
    terminal.run("python3 -m venv ~/venv && . ~/venv/bin/activate")
    terminal.run(inline(README, "pip install ."))
    check.expect("Suzhou" in terminal.follow(PYTHON), "the Python program reads its value")
    terminal.run("deactivate")
    terminal.type(test)
    terminal.run(inline(README, "./tinykv down"))


def tutorial(check: Check) -> None:
    """Follows the tutorial."""
    converse(newcomer(check), TUTORIAL)


SCENARIOS = [
    Scenario("tutorial", "the tutorial (compiles)", tutorial, [TUTORIAL], (12, 13)),
    Scenario("readme", "the README (compiles)", readme, [COURSE, BEGIN, COINS, PYTHON], (12, 13)),
]
