"""Tests ./tinykv dev with a fake build and a fake program."""

from __future__ import annotations

import subprocess
import sys

from tinykv.workspace import here

from ..helpers import ScratchTest

# The command replaces its process, so it needs one of its own.
SCRIPT = """
import pathlib, sys
sys.path.append("tools")
from tinykv import build, cli, workspace
build.build = lambda _workspace, preset, targets: print("building", preset, *targets)
cli.dispatch(workspace.Workspace(pathlib.Path(sys.argv[1])), ["dev", *sys.argv[2:]])
"""


class DevTest(ScratchTest):
    def test_the_program_gets_the_process_the_flags_and_standard_output(self) -> None:
        self.file("build/release/bin/tinykv-dev", '#!/bin/sh\necho $$ "$@"\nexit 7\n').chmod(0o755)
        command = [sys.executable, "-c", SCRIPT, self.root, "--raw", "--stores", "3"]
        pipes = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE}
        with subprocess.Popen(command, cwd=here().root, text=True, **pipes) as process:
            out, err = process.communicate()
        self.assertEqual(out, f"{process.pid} --raw --stores 3\n")
        self.assertEqual(err, "building release tinykv-dev\n")
        self.assertEqual(process.returncode, 7)
