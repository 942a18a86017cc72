"""Tests which installations in PATH a build uses, with the variables that conda really sets."""

import os
import subprocess
import sys
from unittest import mock

from tinykv import prefixes
from tinykv.workspace import here

from .helpers import ScratchTest

COMPILER = "x86_64-conda-linux-gnu-c++"


class PrefixesTest(ScratchTest):
    def setUp(self):
        super().setUp()
        self.conda = self.root / "anaconda3"
        self.file("anaconda3/conda-meta/history")
        self.file(f"anaconda3/bin/{COMPILER}").chmod(0o755)
        self.path = f"{self.conda}/bin:{self.conda}/condabin:/usr/bin"
        self.enterContext(mock.patch.dict(os.environ, {"PATH": self.path}, clear=True))

    def activate(self, prefix):
        os.environ.update(
            CXX=COMPILER,
            CXXFLAGS=f"-O2 -isystem {prefix}/include -mine",
            CONDA_BACKUP_CXXFLAGS="-mine",
            LDFLAGS=f"-Wl,-rpath,{prefix}/lib -L{prefix}/lib",
            CMAKE_PREFIX_PATH=f"{prefix}:{prefix}/x86_64-conda-linux-gnu/sysroot/usr:/mine",
        )

    def assert_is_kept(self):
        before = dict(os.environ)
        prefixes.clean_environment()
        self.assertEqual(dict(os.environ), before)

    def test_the_activation_is_undone_and_the_users_own_values_remain(self):
        self.activate(self.conda)
        prefixes.clean_environment()
        del os.environ["CONDA_BACKUP_CXXFLAGS"]
        left = {"PATH": self.path, "CXXFLAGS": "-mine", "CMAKE_PREFIX_PATH": "/mine"}
        self.assertEqual(dict(os.environ), left)
        self.assertEqual(prefixes.search_path().split(":")[0], "/usr/bin")

    def test_homebrew_comes_last_and_a_folder_of_the_user_stays_first(self):
        self.file("brew/Cellar/grpc")
        os.environ["PATH"] = f"{self.root}/brew/bin:{self.root}/grpc/bin:/usr/bin"
        wanted = f"{self.root}/grpc/bin:/usr/bin:{self.root}/brew/bin"
        self.assertEqual(prefixes.search_path(), wanted)

    def test_our_environment_is_used_even_if_it_is_inside_another_one(self):
        for name in ("conda-meta/history", "include/rapidcheck.h", "bin/protoc"):
            self.file(f"anaconda3/envs/any/{name}")
        self.file(f"anaconda3/envs/any/bin/{COMPILER}").chmod(0o755)
        ours = self.conda / "envs/any"
        os.environ["PATH"] = f"{ours}/bin:{self.path}"
        self.activate(ours)
        self.assert_is_kept()
        self.assertEqual(prefixes.search_path().split(":")[:2], [f"{ours}/bin", "/usr/bin"])

    def test_the_user_may_ask_for_an_environment_or_for_its_compiler(self):
        os.environ["CXX"] = f"{self.conda}/bin/g++"
        self.assert_is_kept()
        self.activate(self.conda)
        os.environ["CMAKE_PREFIX_PATH"] += f":{self.conda}"
        self.assert_is_kept()
        self.assertEqual(prefixes.search_path(), self.path)

    def test_an_old_python_gives_way_to_a_new_one_or_names_the_way_out(self):
        main = here().tools / "main.py"
        as_old = f"import sys; sys.version_info = (3, 14); exec(open({str(main)!r}).read())"

        def run():
            return subprocess.run([sys.executable, "-c", as_old], capture_output=True, text=True)

        self.program("python3", "#!/bin/sh\nexit 1\n")
        os.environ["PATH"] = f"{self.root}/bin"
        self.assertIn("toolchain.sh", run().stderr)
        self.file("new/python3.15", "#!/bin/sh\n[ $# = 2 ] || echo new\n").chmod(0o755)
        os.environ["PATH"] += f":{self.root}/new"
        self.assertEqual(run().stdout, "new\n")
