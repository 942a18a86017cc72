"""Runs the commands of CMake and pytest that CONTRIBUTING.md shows. Nothing is compiled."""

import json
import os
import re
import shutil
import subprocess
import unittest
from pathlib import Path

from tinykv import install
from tests.clients import own_client
from tools.packaging.package import debs
from tests.tools.helpers import ScratchTest
from tinykv.files import listed
from tinykv.workspace import here

ROOT = here().root
SETTINGS = ("CMAKE_BUILD_TYPE", "CXXFLAGS", "DESTDIR")


def run(*words: object, cwd: Path = ROOT, **variables: str) -> str:
    """Returns the output of a command that must succeed."""
    env = {name: text for name, text in os.environ.items() if name not in SETTINGS} | variables
    done = subprocess.run(list(map(str, words)), cwd=cwd, env=env, capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def flags_in(folder: Path) -> dict[str, list[str]]:
    """Returns the flags of each file, in a form that depends on neither folder nor generator."""
    text = (folder / "compile_commands.json").read_text().replace(str(folder), "BUILD")
    return {one["file"]: one["command"].partition(" -o ")[0].split() for one in json.loads(text)}


@unittest.skipUnless(all(map(shutil.which, ("cmake", "make", "ninja"))), "needs ./tinykv setup")
class CMakeTest(ScratchTest):
    def test_the_default_is_the_preset_release_with_its_tests(self) -> None:
        plain, preset = self.root / "plain", self.root / "preset"
        run("cmake", "-B", plain, "-G", "Unix Makefiles")
        run("cmake", "-B", preset, "--preset", "release")
        self.assertEqual(flags_in(plain), flags_in(preset))
        self.assertIn("-O2", flags_in(plain)["BUILD/lsm/engine_batch_all.cc"])
        quick = run("ctest", "--test-dir", plain, "--show-only", "-L", "quick")
        self.assertIn(": lsm_test\n", quick)
        self.assertNotIn(": install_test\n", quick)
        for program in (["cmake", "--build"], ["ctest"]):
            self.assertIn('"release"', run(*program, "--list-presets"))

    def test_the_users_level_of_optimization_is_the_only_one(self) -> None:
        choices = {"-O3": "-DCMAKE_BUILD_TYPE=Release", "-Os": "-DCMAKE_CXX_FLAGS=-Os"}
        for level, choice in choices.items():
            folder = self.root / level
            run("cmake", "-B", folder, "-DBUILD_TESTING=OFF", choice)
            for file, flags in flags_in(folder).items():
                self.assertEqual([flag for flag in flags if flag.startswith("-O")], [level], file)

    def test_a_package_needs_no_test_library_and_chooses_its_folders(self) -> None:
        folder, staged = self.root / "build", self.root / "staged"
        without = [f"-DCMAKE_DISABLE_FIND_PACKAGE_{name}=ON" for name in ("GTest", "rapidcheck")]
        folders = ["-DCMAKE_INSTALL_BINDIR=sbin", "-DCMAKE_INSTALL_LIBDIR=lib/arch"]
        run("cmake", "-B", folder, "-DBUILD_TESTING=OFF", *without, *folders)
        self.assertNotRegex("\n".join(flags_in(folder)), "_test|/graders/")
        run("cmake", "--build", folder, "--target", "tinykv_public_headers")

        def installed(pattern: str) -> set[str]:
            run("cmake", "--install", folder, "--prefix", "/opt/kv", DESTDIR=str(staged))
            return {file.name for file in (staged / "opt/kv").glob(pattern)}

        self.file("build/libtinykv.a")
        self.assertEqual(installed("sbin/*"), set())  # Users of the library build only this.
        targets = {**debs.PROGRAMS, "tinykv-dev": "tinykv-dev"}
        for name, target in targets.items():
            self.file(f"build/bin/{target}", name)
        self.assertEqual(installed("sbin/*"), set(targets))
        self.assertEqual((staged / "opt/kv/sbin/tinykv-server").read_text(), "tinykv-server")

        told = self.configure_user(
            "find_package(TinyKV REQUIRED)\n"
            "get_target_property(file TinyKV::tinykv IMPORTED_LOCATION)\n"
            'message(STATUS "[${file}]")',
            f"-DTinyKV_DIR={staged}/opt/kv/lib/arch/cmake/TinyKV",
        )
        self.assertIn(f"[{staged}/opt/kv/lib/arch/libtinykv.a]", told)

    def test_another_project_keeps_its_settings(self) -> None:
        told = self.configure_user(
            f'add_subdirectory("{ROOT}" tinykv)\n'
            'message(STATUS "[${CMAKE_BUILD_TYPE}${BUILD_TESTING}]")'
        )
        self.assertIn("-- []\n", told)

    def configure_user(self, commands: str, *flags: str) -> str:
        """Configures a project that uses TinyKV, and returns the output."""
        begin = "cmake_minimum_required(VERSION 3.22)\nproject(user CXX)\n"
        self.file("user/CMakeLists.txt", f"{begin}{commands}\n")
        return run("cmake", "-B", "build", *flags, cwd=self.root / "user")


class PytestTest(ScratchTest):
    def setUp(self) -> None:
        super().setUp()
        python = self.root / "venv/bin/python"
        try:
            run(install.python_toolchain("pytest"), "-m", "venv", self.root / "venv")
            pip = [python, "-m", "pip", "install", own_client.PYTEST]
            install.run(pip, self.root, downloads=True)
        except install.Unavailable as reason:
            self.skipTest(str(reason))
        self.pytest = [python.with_name("pytest"), "-q", "-p", "no:cacheprovider"]

    def test_it_finds_all_tests_and_runs_them_from_any_folder(self) -> None:
        files = [name for name in listed(here()) if re.search(r"/test_\w+\.py$", name)]
        found = run(*self.pytest, "--collect-only")
        self.assertCountEqual(set(re.findall(r"(?m)^(\S+\.py)::", found)), files)
        self.assertIn("pip install -e .", found)
        self.assertIn(" passed", run(*self.pytest, "test_holes.py", cwd=ROOT / "tests/tools"))
