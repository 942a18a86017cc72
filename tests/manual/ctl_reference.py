"""Writes docs/reference/commands.md from the help of tinykv-ctl.

Usage: PYTHONPATH=tools python3 -m tests.manual.ctl_reference [PROGRAM]
"""

import re
import sys
from collections.abc import Iterator
from pathlib import Path

from tinykv.process import output_of
from tinykv.workspace import here

PAGE = here().root / "docs/reference/commands.md"
PROGRAM = here().program("release", "tinykv-ctl")
UPDATE = "PYTHONPATH=tools python3 -m tests.manual.ctl_reference"

INTRODUCTION = f"""\
# Reference of tinykv-ctl

<!-- This page is generated. To update it, build tinykv-ctl, and run: {UPDATE} -->

This page has the text of `tinykv-ctl COMMAND --help` for every command. If you are new to TinyKV,
begin with [the tutorial](../tutorial.md). [The guide](../use/ctl.md) explains deadlines, the
commands inside a transaction, and the files that `load` reads.

| command | what it does |
| --- | --- |
"""

SUBCOMMANDS = re.compile(r"^Subcommands:\n(?: .*\n)+\n*", re.MULTILINE)
# CLI11 lists these options in the order of their addresses in memory, which can differ in each run.
RELATED_OPTIONS = re.compile(r"(?<=Excludes: )--\S+(?: --\S+)+|(?<=Needs: )--\S+(?: --\S+)+")


def help_of(program: Path, *command: str) -> str:
    """Returns the help of a command, without the program's folder and the line about --help."""
    text = output_of([program, *command, "--help"]).replace(str(program), "tinykv-ctl")
    text = re.sub(r"(?m)^  -h,--help .*\n| +$", "", text + "\n")
    text = RELATED_OPTIONS.sub(lambda found: " ".join(sorted(found[0].split())), text)
    return text.replace("Options:\n\n", "")


def subcommands(text: str) -> list[tuple[str, str]]:
    """Returns the name and the summary of each command that a help lists."""
    listed = re.findall(r"(?m)^  (\S+)\s+(.+)", "".join(SUBCOMMANDS.findall(text)))
    return [(name, summary) for name, summary in listed if name != "help"]


def section(heading: str, text: str) -> str:
    """Returns a help as Markdown."""
    return f"\n{heading}\n\n```text\n{text.strip()}\n```\n"


def sections(program: Path, *command: str) -> Iterator[str]:
    """Yields the section of a command, and then those of its subcommands."""
    text = help_of(program, *command)
    yield section(f"#{'#' * len(command)} {' '.join(command)}", text)
    for name, _ in subcommands(text):
        yield from sections(program, *command, name)


def reference(program: Path) -> str:
    """Returns the text of the page."""
    general = help_of(program)
    commands = subcommands(general)
    parts = [INTRODUCTION]
    parts += (f"| [`{name}`](#{name}) | {summary} |\n" for name, summary in commands)
    parts.append(section("## Options of all commands", SUBCOMMANDS.sub("", general)))
    for name, _ in commands:
        parts += sections(program, name)
    return "".join(parts)


if __name__ == "__main__":
    chosen = Path(sys.argv[1]).absolute() if len(sys.argv) > 1 else PROGRAM
    PAGE.write_text(reference(chosen), encoding="utf-8")
