"""Tests when ./tinykv clients skips a client, and that it finds the examples."""

import contextlib
import io
import unittest
from unittest import mock

from tinykv import install
from tests.clients import arena, command, examples
from tests.tools.helpers import ScratchTest
from tinykv import cli
from tinykv.console import UsageError
from tinykv.workspace import here


class Verdicts(ScratchTest):
    """Runs the command with a client whose installation fails."""

    def run_with(self, output: str, downloads: bool, *flags: str) -> tuple[int, list[str]]:
        """Returns the exit status and the output of the command."""
        for name in arena.PROGRAMS:
            self.program(name, "")
        tool = self.program("tool", f"#!/bin/sh\necho '{output}'\nexit 1\n")
        client = command.Client(
            "a client",
            lambda workspace: install.run([tool], workspace.root, downloads=downloads),
            [command.library("raw"), command.library("txn")],
        )
        printed = io.StringIO()
        with mock.patch.dict(command.CLIENTS, fake=client), contextlib.redirect_stdout(printed):
            words = ["clients", "fake", "--programs", str(tool.parent), *flags]
            return cli.dispatch(self.workspace, words), printed.getvalue().splitlines()

    def test_an_unreachable_registry_skips_the_tests(self) -> None:
        status, lines = self.run_with("dial tcp: no such host", downloads=True)
        self.assertEqual(status, 0)
        self.assertIn("skipped fake: a registry cannot be reached: dial tcp: no such host", lines)
        self.assertEqual(lines[-1], "0 passed, 0 failed, 3 skipped")

    def test_with_strict_a_skipped_test_fails_the_command(self) -> None:
        self.assertEqual(self.run_with("no such host", True, "--strict")[0], 1)

    def test_a_missing_package_is_a_failure(self) -> None:
        status, lines = self.run_with("404 Not Found", downloads=True)
        self.assertEqual((status, lines[-1]), (1, "0 passed, 3 failed, 0 skipped"))

    def test_an_error_of_the_compiler_is_always_a_failure(self) -> None:
        status, lines = self.run_with("main.go:1: unused text: no such host", downloads=False)
        self.assertEqual((status, lines[-1]), (1, "0 passed, 3 failed, 0 skipped"))
        self.assertIn("main.go:1: unused text: no such host", lines)

    def test_invalid_flags_are_explained(self) -> None:
        for words, message in (
            (["clients", "jav"], "did you mean 'java'"),
            (["clients", "java", "--all"], "either names or --all"),
            (["clients", "--programs", str(self.root)], "lacks stage3-server"),
            (["bench", "ycsb", "--records", "10"], "greater than --threads"),
        ):
            self.assertRaisesRegex(UsageError, message, cli.dispatch, self.workspace, words)


class Examples(unittest.TestCase):
    """Reads the documents of this tree."""

    def test_the_examples_install_the_tested_versions(self) -> None:
        [package] = install.PYTHON_PACKAGES["tikv-client"]
        self.assertIn(package, examples.read(here(), "benchmark.py").installation)
        version = examples.read(here(), "hello.go").installation.rpartition("@")[2]
        module = (install.sources(here(), "go") / "go.mod").read_text(encoding="utf-8")
        self.assertIn(f"client-go/v2 {version}\n", module)
