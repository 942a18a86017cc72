"""Knows what differs if up, status and down run from the archive of ./tinykv package.

The archive has this code and an interpreter for it. There, the programs are built already and have
other names, and its users know no stages.
"""

import os
import shlex
import shutil
import sys
from pathlib import Path

from ..workspace import shown

INTERPRETER = "libexec/tinykv-python"

# The folder of the archive, or None in a checkout.
ROOT = Path(sys.executable).resolve().parents[1] if sys.executable.endswith(INTERPRETER) else None

# Maps the target of each server to its installed name. ShownName() in server_main.cc has them, too.
NAMES = {
    "stage4-server": "tinykv-server",
    "stage3-server": "tinykv-raw-server",
    "tinyscheduler-server": "tinykv-scheduler",
}


def name_of(target: str) -> str:
    """Returns the name of the file of a program."""
    return NAMES.get(target, target) if ROOT else target


def program(target: str) -> Path | None:
    """Returns the path of a program of the archive, or None in a checkout."""
    return ROOT / "bin" / name_of(target) if ROOT else None


def typed(path: Path) -> str:
    """Returns the word with which the user starts a program. A shell may need quotes around it."""
    found = shutil.which(path.name) if ROOT else None
    if found and os.path.samefile(found, path):
        return path.name
    return shown(path) if "/" in shown(path) else f"./{path.name}"


def script() -> str:
    """Returns the text that comes before up, status or down in a command."""
    return shlex.quote(typed(ROOT / "bin" / "tinykv")) if ROOT else "./tinykv"


def title(stage: int) -> str:
    """Returns what messages call the servers of a stage."""
    return "the cluster" if ROOT else f"stage {stage}"


def document(name: str) -> str:
    """Returns the path of a page of the manual."""
    return shown(ROOT / "docs" / name) if ROOT else f"docs/{name}"
