"""Runs students' trees in real sandboxes: ./tinykv sandbox, and the flag --solution."""

import os
import socket
import subprocess
import sys
from pathlib import Path

from teaching import sandboxed
from teaching.grade_class.tests.stand_in import require_sandbox
from tests.tools.helpers import ScratchTest
from tinykv import solution
from tinykv.workspace import here

# This runs today's commands in a checkout that has no more than this test writes.
COMMAND = """
import sys
from pathlib import Path
sys.path.append("tools")
from tinykv import cli, workspace
from tinykv.cost import command as cost
from tests.clients import command as clients
clients.CLIENTS = {"client-go": clients.Client("", lambda _: ["true"], [])}
cost.points.load = cost.ladders.load = lambda *_: []
checkout = workspace.Workspace(Path(sys.argv[1]))
sys.exit(cli.exit_status_of(lambda: cli.dispatch(checkout, sys.argv[2:])))
"""

# The student's ./tinykv prints its words, and whether it sees the instructor's file.
STUDENTS = '#!/bin/sh\necho "$* ($(cat {} 2>/dev/null || echo hidden))"\n'


class SandboxedTest(ScratchTest):
    @classmethod
    def setUpClass(cls) -> None:
        require_sandbox()

    def setUp(self) -> None:
        super().setUp()
        self.root.chmod(0o755)
        self.marks = self.file("marks.csv", "ann,100")
        self.team = self.file("team/a.cc", "first").parent

    def tinykv(self, *words: str | Path, typed: str = "") -> subprocess.CompletedProcess[str]:
        return subprocess.run(
            [sys.executable, "-c", COMMAND, self.root, *words],
            cwd=here().root,
            input=typed,
            capture_output=True,
            text=True,
            check=False,
            umask=0o077,
        )

    def shell(self, script: str) -> str:
        done = self.tinykv("sandbox", self.team, typed=script)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def patch(self) -> Path:
        """Returns a solution that brings its own ./tinykv."""
        lines = [f"+{line}\n" for line in STUDENTS.format(self.marks).splitlines()]
        head = "diff --git a/tinykv b/tinykv\nnew file mode 100755\n--- /dev/null\n+++ b/tinykv\n"
        return self.file("ann.patch", f"{head}@@ -0,0 +1,2 @@\n{''.join(lines)}")

    def test_the_code_reaches_neither_files_nor_ports_nor_its_own_tree(self) -> None:
        with socket.create_server(("127.0.0.1", 0)) as listener:
            call = f"import socket; socket.create_connection({listener.getsockname()})"
            said = self.shell(
                f"cat {self.marks} || echo no file\n"
                f'python3 -c "{call}" || echo no port\n'
                f"echo changed | tee a.cc {self.team}/a.cc {self.root}/new >/dev/null; cat a.cc"
            )
        self.assertEqual(said, "no file\nno port\nchanged\n")
        self.assertEqual((self.team / "a.cc").read_text(), "first")
        self.assertFalse((self.root / "new").exists())
        self.assertEqual((self.root / "build/sandboxes").stat().st_mode & 0o777, 0o700)

    def test_the_next_command_gets_the_present_sources_and_the_old_build(self) -> None:
        os.utime(self.team / "a.cc", ns=(0, 1_500_000_001))
        self.assertEqual(self.shell("mkdir build; stat -c %.9Y a.cc"), "1.500000001\n")
        self.shell(f"echo built >build/a.o; ln -s {self.marks} b.cc")
        (self.team / "a.cc").unlink()
        self.file("team/b.cc", "second")
        self.assertEqual(self.shell("ls; cat build/a.o b.cc"), "b.cc\nbuild\nbuilt\nsecond")
        self.assertEqual(self.marks.read_text(), "ann,100")
        self.assertEqual(self.tinykv("sandbox", self.team, "sh", "-c", "exit 7").returncode, 7)

    def test_each_command_with_a_solution_runs_in_the_sandbox(self) -> None:
        for words, inner in (
            (["build", "--target", "a"], "build release --target=a"),
            (["cost", "--unchecked"], "cost --unchecked"),
            (["clients"], 'clients client-go --drivers {"client-go": ["/usr/bin/true"]}'),
        ):
            done = self.tinykv(*words, "--solution", self.patch())
            self.assertEqual(done.stdout.splitlines()[-1:], [f"{inner} (hidden)"], done.stderr)
        self.assertEqual((self.root / "build/solutions").stat().st_mode & 0o777, 0o700)

    def test_the_figures_of_cost_reach_the_instructors_file(self) -> None:
        figures = self.root / "figures"
        self.tinykv("cost", f"--solution={self.patch()}", "--json", figures)
        self.assertEqual(figures.read_text(), f"cost --json {figures} --json=- (hidden)\n")

    def test_a_cluster_lives_as_long_as_its_shell(self) -> None:
        done = self.tinykv("up", "--solution", self.patch(), "--stage", "3", typed="pwd; exit 5")
        tree = solution.tree_of(self.workspace, str(self.patch()))
        copy = sandboxed.copy_of(self.workspace, tree.root)
        self.assertRegex(done.stdout, rf"\Aup --stage 3 \(hidden\)\n.*\n{copy}\ndown \(hidden\)\n")
        self.assertEqual(done.returncode, 5)
        refused = self.tinykv("up", "--solution", self.patch(), "--data", "x")
        self.assertIn("if the code is your own, add --no-sandbox", refused.stderr)
