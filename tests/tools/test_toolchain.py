"""Tests the search for the compiler and CMake, and what a sandbox gets of them."""

import hashlib
import os
import re
import subprocess
import tarfile
from pathlib import Path
from unittest import mock

from tinykv import toolchain
from tinykv.classroom import exposed
from tinykv.console import MachineFault
from tinykv.workspace import here

from .helpers import ScratchTest


class ToolchainTest(ScratchTest):
    def setUp(self) -> None:
        super().setUp()
        self.enterContext(mock.patch.dict(os.environ, {"PATH": f"{self.root}/bin"}, clear=True))
        self.tool("bin/c++", "#define __GNUC__ 16")
        self.tool("bin/cmake", "cmake version 4.4.0")

    def tool(self, name: str, output: str) -> str:
        """Writes a program that prints `output`, and returns its path."""
        file = self.file(name, f"#!/bin/sh\necho '{output}'\n")
        file.chmod(0o755)
        return str(file)

    def test_old_tools_are_named_together_with_the_way_out(self) -> None:
        toolchain.check()
        self.tool("bin/c++", "#define __GNUC__ 15")
        self.tool("bin/cmake", "cmake version 3.31.6")
        expected = r"(?s)bin/c\+\+ is g\+\+ 15, and .*bin/cmake is CMake 3.31.6.*toolchain.sh"
        self.assertRaisesRegex(MachineFault, expected, toolchain.check)

    def test_missing_tools_are_named(self) -> None:
        os.environ["PATH"] = f"{self.root}/empty"
        self.assertRaisesRegex(MachineFault, r"no g\+\+, and there is no cmake", toolchain.check)

    def test_the_compiler_in_cxx_counts_and_clang_is_left_to_cmake(self) -> None:
        self.tool("bin/c++", "#define __GNUC__ 12")
        os.environ["CXX"] = self.tool("my gcc/g++-16", "#define __GNUC__ 16")
        toolchain.check()
        os.environ["CXX"] = self.tool("clang++", "#define __GNUC__ 4\n#define __clang__ 1") + " -g"
        toolchain.check()

    def test_conda_supplies_cmake_if_that_of_the_system_is_too_old(self) -> None:
        self.file("conda/conda-meta/history")
        theirs = self.tool("conda/bin/cmake", "cmake version 4.10.1")
        os.environ["PATH"] = f"{self.root}/conda/bin:{self.root}/bin"
        self.assertEqual(toolchain.cmake(), f"{self.root}/bin/cmake")
        self.tool("bin/cmake", "cmake version 3.25.1")
        self.assertEqual(toolchain.cmake(), theirs)
        self.tool("conda/bin/g++", "#define __GNUC__ 16")
        self.tool("bin/c++", "#define __GNUC__ 12")
        self.assertRaisesRegex(MachineFault, r"not use the g\+\+ of .*conda", toolchain.check)

    def test_all_files_require_the_same_versions(self) -> None:
        cmake = toolchain.dotted(toolchain.CMAKE)
        script = toolchain.INSTALLER.read_text()
        self.assertIn(f"\nGCC={toolchain.GCC}\nCMAKE={cmake}\n", script)
        (python,) = re.findall(r"(?m)^PYTHON=(.+)", script)
        self.assertIn(f"({python.replace('.', ', ')})", (here().tools / "main.py").read_text())
        for line in (f"python>={python}", f"gxx={toolchain.GCC}", f"cmake>={cmake}"):
            self.assertIn(f"- {line}\n", (here().root / "environment.yml").read_text())

    def install(self, word: str | Path) -> subprocess.CompletedProcess[str]:
        """Runs the installer with a micromamba that always fails."""
        self.program("micromamba", "#!/bin/sh\nexit 1\n")
        self.tool("bin/python3", "Python 3.15.0")
        variables = {"PATH": f"{self.root}/bin:/usr/bin:/bin"}
        words = ["sh", str(toolchain.INSTALLER), str(word)]
        return subprocess.run(words, env=variables, capture_output=True, text=True, check=False)

    def test_the_installer_installs_only_what_is_missing(self) -> None:
        self.tool("bin/c++", "16.2.0")
        self.assertEqual(self.install("--check").returncode, 0)
        self.assertIn(f'PATH="{self.root}/new/bin:$PATH"', self.install(self.root / "new").stdout)
        self.tool("bin/cmake", "cmake version 4.3.9")
        self.assertEqual(self.install("--check").returncode, 1)
        self.assertIn("could not install cmake=4.4", self.install(self.root / "new").stderr)
        self.assertEqual(list(self.root.glob("new/downloads*")), [])

    def test_micromamba_is_installed_only_if_it_has_the_pinned_hash(self) -> None:
        package = self.root / "package.tar.bz2"
        with tarfile.open(package, "w:bz2") as archive:
            archive.add(self.file("program", "the program"), "bin/micromamba")
        self.program("curl", f'#!/bin/sh\ncp {package} "$5"\n')
        script, saved = toolchain.INSTALLER.read_text(), self.root / "saved"

        def download(text: str) -> subprocess.CompletedProcess[str]:
            words = ["sh", str(self.file("toolchain.sh", text)), "--micromamba", str(saved)]
            path = {"PATH": f"{self.root}/bin:/usr/bin:/bin"}
            return subprocess.run(words, env=path, capture_output=True, text=True, check=False)

        digest = hashlib.sha256(package.read_bytes()).hexdigest()
        refused = download(script)
        self.assertIn(f"has the SHA-256 {digest} instead of", refused.stderr)
        self.assertEqual((refused.returncode, saved.exists()), (1, False))
        self.assertEqual(download(re.sub("[0-9a-f]{64}", digest, script)).returncode, 0)
        self.assertEqual(saved.read_text(), "the program")

    def test_the_script_finds_the_default_folder_unless_conda_has_a_toolchain(self) -> None:
        self.file("tinykv-toolchain/bin/python3", '#!/bin/sh\necho "$PATH"\n').chmod(0o755)
        self.program("python3", "#!/bin/sh\necho other\n")
        path = f"{self.root}/bin:/usr/bin:/bin"
        env = {"HOME": str(self.root), "PATH": path, "CONDA_PREFIX": str(self.root)}
        script = here().root / "tinykv"
        found = subprocess.check_output([script], env=env, text=True)
        self.assertEqual(found, f"{self.root}/tinykv-toolchain/bin:{path}\n")
        self.file("include/rapidcheck.h")
        self.assertEqual(subprocess.check_output([script], env=env), b"other\n")

    def test_another_system_is_told_what_to_do_at_once(self) -> None:
        self.tool("bin/uname", "Darwin")
        env = {"PATH": f"{self.root}/bin:/usr/bin:/bin"}
        done = subprocess.run([here().root / "tinykv"], env=env, capture_output=True, check=False)
        self.assertRegex(done.stderr, b"(?s)only on Linux.*dev container")
        self.assertEqual(done.returncode, 1)

    def test_a_missing_python_is_installed_only_after_a_yes_on_a_terminal(self) -> None:
        for name in "sh dirname readlink realpath ls mkdir touch mktemp rm ln head sort".split():
            (self.root / "bin" / name).symlink_to(f"/usr/bin/{name}")
        self.program("grep", '#!/bin/sh\n[ "$1" = -Eo ] && exec /bin/grep "$@"\n')  # A new system.
        self.tool("bin/c++", "16.2.0")
        new = Path(self.tool("new/bin/python3", "the command runs")).parents[1]
        self.program("micromamba", f'#!/bin/sh\nln -s {new} "$7"\n')
        env, script = {"HOME": str(self.root), "PATH": f"{self.root}/bin"}, here().root / "tinykv"
        done = subprocess.run([script], env=env, input=b"y\n", capture_output=True, check=False)
        self.assertRegex(done.stderr, rb'run:\n  sh ".*toolchain.sh"\n$')
        for answer, output in ((b"n\n", b""), (b"\n", b"the command runs\n")):
            keyboard, terminal = os.openpty()
            with open(keyboard, "wb", buffering=0) as keys, open(terminal, "rb") as tty:
                keys.write(answer)
                done = subprocess.run(
                    [script], env=env, stdin=tty, stderr=tty, stdout=subprocess.PIPE, check=False
                )
            self.assertEqual(done.stdout, output)

    def test_the_installer_refuses_an_unfit_folder(self) -> None:
        self.assertIn("has other files", self.install(self.root).stderr)
        self.assertIn("without spaces", self.install(self.root / "a b").stderr)


class ViewTest(ScratchTest):
    def test_a_file_comes_with_its_links_but_without_its_neighbours(self) -> None:
        file = self.file("store/1.0/bin/tool")
        (self.root / "store/latest").symlink_to("1.0")
        (self.root / "home").mkdir()
        (self.root / "home/tool").symlink_to(self.root / "home/../store/latest/bin/tool")
        view = exposed.View()
        view.add(self.root / "home/tool")
        view.add(self.root / "missing")
        self.assertEqual(view.paths, {file})
        self.assertEqual(set(view.links), {self.root / "home/tool", self.root / "store/latest"})

    def test_of_a_compiler_in_a_home_folder_only_the_code_is_shown(self) -> None:
        proper = self.file("home/libexec/gcc/x86_64-linux/16/cc1plus")
        for name in ("bin/g++", "lib/libstdc++.so", ".ssh/key", "share/notes", "marks.csv"):
            self.file(f"home/{name}")
        self.program("c++", f"#!/bin/sh\necho 'Target: x86_64-linux\n {proper} -E'\n")
        view = exposed.View()
        with mock.patch.dict(os.environ, PATH=f"{self.root}/bin:/usr/bin", CXX=""):
            exposed.add_compiler(view)
        shown = [path for path in view.paths if path.is_relative_to(self.root / "home")]
        tops = {path.relative_to(self.root / "home").parts[0] for path in shown}
        self.assertEqual(tops, {"bin", "lib", "libexec"})
