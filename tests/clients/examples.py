"""Runs the examples of the documents as they are printed there. Only the address is replaced.

An example has a program and a block of shell commands. The last command runs the program, and has
a comment that says what it prints. The other commands install the client.
"""

from __future__ import annotations

import os
import re
from dataclasses import dataclass

from tinykv.cluster.scheduled import LISTEN_DEFAULT
from tinykv.console import Failure
from tinykv.workspace import Workspace

from tinykv import install
from .arena import Arena

# The document of each program. If the program is not next to it, the document contains it.
DOCUMENTS = {
    "hello.go": "docs/use/tikv-clients.md",
    "benchmark.py": "docs/examples/README.md",
}

RUN_SECONDS_MAX = 600  # Includes the time to compile the client.


@dataclass(frozen=True)
class Example:
    """The parts of an example."""

    code: str
    installation: str
    command: str
    output: str


def read(workspace: Workspace, program: str) -> Example:
    """Returns the example with this program."""
    document = workspace.root / DOCUMENTS[program]
    match = re.search(
        r"(?:```\w+\n(?P<code>[^`]+)```\s+)?```sh\n(?P<installation>[^`]+)\n"
        rf"(?P<command>[^`\n]+ {re.escape(program)}) +# prints (?P<output>[^`\n]+)\n```",
        document.read_text(encoding="utf-8"),
    )
    if match is None:
        raise Failure(f"no block in {DOCUMENTS[program]} ends with '{program}  # prints TEXT'")
    code = match["code"] or document.with_name(program).read_text(encoding="utf-8")
    if LISTEN_DEFAULT not in code:
        raise Failure(f"the example {program} must call {LISTEN_DEFAULT}, like ./tinykv up")
    return Example(code, match["installation"], match["command"], match["output"])


def test(workspace: Workspace, arena: Arena, program: str) -> str:
    """Installs and runs an example in an empty folder."""
    example = read(workspace, program)
    settings = {}
    if program.endswith(".go"):
        path = f"{install.go_toolchain(workspace).parent}:{os.environ['PATH']}"
        settings = {**install.GO_SETTINGS, "PATH": path}
    folder = arena.folder / "example"
    folder.mkdir()
    code = example.code.replace(LISTEN_DEFAULT, arena.address)
    (folder / program).write_text(code, encoding="utf-8")
    install.run(["sh", "-ec", example.installation], folder, downloads=True, env=settings)
    command = ["timeout", str(RUN_SECONDS_MAX), "sh", "-ec", example.command]
    lines = install.run(command, folder, env=settings)
    if example.output not in lines:
        raise Failure(f"the example did not print '{example.output}'", "\n".join(lines[-20:]))
    return f"prints '{example.output}'"
