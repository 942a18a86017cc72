"""Reads the commands that a page of the manual prints."""

import re
import subprocess
import textwrap
from dataclasses import dataclass

from tinykv.console import Failure
from tinykv.workspace import here

FENCE = re.compile(r"^ *(```+|~~~+) *(\w*)[^\n]*\n(.*?)^ *\1", re.MULTILINE | re.DOTALL)
PROMPT = re.compile(r"^(?:\$ |(?=txn> ))(.*)\n", re.MULTILINE)
# A block in one of these languages has commands only if it shows a prompt.
DATA = ("cpp", "csv", "ini", "json", "mermaid", "text", "toml", "yaml")


@dataclass(frozen=True)
class Command:
    """Has the text that a reader types, and the output that the page shows for it, if any."""

    text: str
    shown: str | None = None


@dataclass(frozen=True)
class Block:
    """Names the only block of commands that contains `mark`, or without a mark, all of the page."""

    page: str
    mark: str = ""

    def found(self) -> list[tuple[str, str]]:
        """Returns the language and the text of each block that this names. Errors: Failure."""
        blocks = [one for one in blocks_in(text_of(self.page)) if self.mark in one[1]]
        if self.mark and len(blocks) != 1:
            raise Failure(f"{self.page} must have one block with '{self.mark}', not {len(blocks)}")
        return blocks

    def commands(self) -> list[Command]:
        """Returns the commands, in the order of the page."""
        return [command for block in self.found() for command in commands_in(*block)]


def text_of(page: str) -> str:
    """Returns the text of a file of the repository."""
    return (here().root / page).read_text(encoding="utf-8")


def inline(page: str, command: str) -> str:
    """Returns a command that the page prints inside a sentence. Errors: Failure if it does not."""
    if f"`{command}`" not in " ".join(text_of(page).split()):
        raise Failure(f"{page} no longer prints `{command}`")
    return command


def blocks_in(markdown: str) -> list[tuple[str, str]]:
    """Returns the language and the text of each block that has commands."""
    blocks = [(language, textwrap.dedent(text)) for _, language, text in FENCE.findall(markdown)]
    return [one for one in blocks if one[0] not in DATA or PROMPT.search(one[1])]


def commands_in(language: str, text: str) -> list[Command]:
    """Splits a block into its commands. A line for a session keeps its prompt `txn>`."""
    if language == "python":
        return [Command(f"python3 - <<'END'\n{text}END")]
    if parts := PROMPT.split(text.replace("\\\n", ""))[1:]:
        return [Command(*pair) for pair in zip(parts[::2], parts[1::2], strict=True)]
    commands, begun = [], ""
    for line in text.splitlines():
        if begun or line.strip()[:1] not in ("", "#"):
            begun += f"{line}\n"
            parsed = subprocess.run(["bash", "-nc", begun], capture_output=True, check=False)
            if not parsed.stderr and not line.endswith("\\"):
                commands.append(Command(begun.strip()))
                begun = ""
    if begun:
        raise Failure(f"the shell cannot parse this command: {begun.splitlines()[0]}")
    return commands


def matches(shown: str, output: str) -> bool:
    """Returns whether the output is what the page shows. A line `…` stands for any lines."""
    pattern = "".join("(?:.*\n)*" if one == "…\n" else re.escape(one) for one in stable(shown))
    return re.fullmatch(pattern, "".join(stable(output))) is not None


def stable(output: str) -> list[str]:
    """Returns the lines without what differs between runs: times, ids, sizes, and who leads."""
    varying = r"\b([0-9a-f]{16}|\d+[-:.][-:.\d]+|\d{4,}|pid \d+|store-\d|leader|follower|[Lo~])\b"
    output = re.sub(rf"[\d.]+( m?s| B|/s)\b|\bs\d{{4}}\b|{varying}", "_", output)
    return [" ".join(line.split()) + "\n" for line in output.splitlines() if line.strip()]
