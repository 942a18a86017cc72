"""Collects the files of the page, and the scripts that it offers."""

import json
from collections.abc import Mapping
from pathlib import Path

from ..grade.playable import SCRIPT_TASKS
from ..workspace import Workspace
from .tour import tour_of

PAGE = Path(__file__).parent / "page"

# This task skips the open holes of replication. The mark says so (graders/raft/play/session.h).
MARKS = {"2a-leader": " (No replication.)"}


def scripts_of(workspace: Workspace) -> dict[str, dict[str, str]]:
    """Returns the texts of the scripts by task and by name."""
    return {
        task: {
            file.stem: file.read_text("utf-8").replace("\n", MARKS.get(task, "") + "\n", 1)
            for file in sorted((workspace.root / folder).glob("*.txt"))
        }
        for task, folder in SCRIPT_TASKS.items()
    }


def page_files(workspace: Workspace, settings: Mapping[str, object]) -> dict[str, bytes]:
    """Returns the files of the page by name. page/play.js describes the settings."""
    shelf: dict[str, object]
    shelf = {"scripts": scripts_of(workspace), "tour": tour_of(workspace), "puzzles": []}
    shelf |= settings
    files = {file.name: file.read_bytes() for file in sorted(PAGE.iterdir())}
    return {**files, "shelf.js": f"const shelf = {json.dumps(shelf)};\n".encode()}
