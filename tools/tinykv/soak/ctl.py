"""Runs tinykv-ctl, the client for administrators."""

from __future__ import annotations

import json
import subprocess
from dataclasses import dataclass
from pathlib import Path

PROGRAM = "tinykv-ctl"

# Servers that are paused or cut off do not answer. The others do so at once.
DEADLINE = "1s"


@dataclass(frozen=True)
class Ctl:
    """Runs commands. `addresses` has all stores, separated by commas."""

    program: Path
    addresses: str

    def __call__(self, *words: str) -> list[dict]:
        """Runs a command, such as "store", "list". Returns the objects that it prints.

        If the command fails, the last object has the key "error".
        """
        _, text = self.run("--deadline", DEADLINE, "--json", *words)
        return [json.loads(line) for line in text.splitlines()]

    def run(self, *words: str) -> tuple[int, str]:
        """Runs a command with its default deadline. Returns its exit status and its text."""
        command = [self.program, "--address", self.addresses, *words]
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        return done.returncode, done.stdout + done.stderr
