"""Records what a run creates outside its folder, so that a later run can remove it.

A run cleans up after itself. Only if it is killed, for example because the machine runs out of
memory, something remains.
"""

from __future__ import annotations

import contextlib
import json
import os
import shutil
import signal
from pathlib import Path

from ..cluster.state import birth
from . import disk, namespaces

FILE = "run.json"


class Record:
    """The record of this run. A process is a pid and its birth(), because pids are reused."""

    def __init__(self, folder: Path) -> None:
        self._file = folder / FILE
        self._content: dict = {"owner": [os.getpid(), birth(os.getpid())], "servers": [], "tag": ""}
        self._write()

    def _write(self) -> None:
        self._file.write_text(json.dumps(self._content), encoding="utf-8")

    def started(self, pid: int) -> None:
        """Adds a server process."""
        self._content["servers"].append([pid, birth(pid)])
        self._write()

    def tagged(self, tag: str) -> None:
        """Adds the prefix of the namespaces and links that will be created."""
        self._content["tag"] = tag
        self._write()

    def keep(self) -> None:
        """Removes the record, so that later runs keep the folder of this run."""
        self._file.unlink(missing_ok=True)


def remove_all(folder: Path) -> None:
    """Removes what killed runs have left, with their folders."""
    for file in folder.glob(f"run-*/{FILE}"):
        with contextlib.suppress(ValueError, TypeError, KeyError):
            content = json.loads(file.read_text(encoding="utf-8"))
            if is_alive(content["owner"]):
                continue
            for server in content["servers"]:
                if is_alive(server):
                    with contextlib.suppress(ProcessLookupError):  # It may end at this moment.
                        os.kill(server[0], signal.SIGKILL)
            if content["tag"]:
                namespaces.remove_leftovers(content["tag"])
            for own_disk in file.parent.glob("own-disk*"):
                disk.unmount(own_disk)
            shutil.rmtree(file.parent, ignore_errors=True)


def is_alive(process: list) -> bool:
    """Returns whether this process still runs."""
    pid, born = process
    return born != "" and birth(pid) == born
