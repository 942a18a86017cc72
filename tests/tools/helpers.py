"""Provides helpers for several tests: an empty checkout, fake programs, git."""

from __future__ import annotations

import contextlib
import io
import subprocess
import sys
import tempfile
import unittest
from collections.abc import Callable
from pathlib import Path

from tinykv import cli
from tinykv.workspace import Workspace

# A program that behaves like a server.
FAKE_SERVER = Path(__file__).with_name("fake_server.py")


class ScratchTest(unittest.TestCase):
    """A test with an empty checkout in its own folder."""

    def setUp(self) -> None:
        folder = self.enterContext(tempfile.TemporaryDirectory(prefix="tinykv-test-"))
        self.root = Path(folder).resolve()
        self.workspace = Workspace(self.root)

    def program(self, name: str, text: str) -> Path:
        """Writes an executable script into bin/."""
        path = self.root / "bin" / name
        path.parent.mkdir(exist_ok=True)
        path.write_text(text, encoding="utf-8")
        path.chmod(0o755)
        return path

    def file(self, name: str, text: str = "") -> Path:
        """Writes a file below the checkout."""
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text, encoding="utf-8")
        return path


def python_program(path: Path) -> str:
    """Returns the text of an executable that runs a Python file."""
    return f"#!{sys.executable}\n{path.read_text(encoding='utf-8')}"


def with_output[T](function: Callable[..., T], *arguments: object) -> tuple[T, str]:
    """Calls a function, and returns its result and what it has written to stdout."""
    with contextlib.redirect_stdout(io.StringIO()) as text:
        return function(*arguments), text.getvalue()


def printed(function: Callable[..., object], *arguments: object) -> str:
    """Calls a function, and returns what it has written to stdout."""
    return with_output(function, *arguments)[1]


def run_tinykv(workspace: Workspace, *words: object) -> str:
    """Runs a command of ./tinykv that must succeed, and returns what it has written to stdout."""
    status, text = with_output(cli.dispatch, workspace, list(map(str, words)))
    assert status == 0, text
    return text


def git(root: Path, *words: str) -> str:
    """Runs git in a repository of a test and returns its output."""
    identity = ("-c", "user.name=tester", "-c", "user.email=tester")
    command = ["git", *identity, *words]
    return subprocess.run(command, cwd=root, capture_output=True, text=True, check=True).stdout
