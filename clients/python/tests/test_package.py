"""Builds the wheel, installs it, and runs the other tests of this folder on it."""

import os
import re
import subprocess
import tomllib
import unittest
import zipfile
from pathlib import Path

from tinykv import install
from tests.clients import own_client
from tinykv.workspace import here

SOURCE = own_client.source(here())
PROJECT = tomllib.loads((here().root / "pyproject.toml").read_text())["project"]
DEV = here().program("release", "tinykv-dev")
TEST_TOOLS = (own_client.PYTEST, "gevent==26.9.0")


def later_minor_versions(python, oldest):
    """Returns a requirement for each minor version of grpcio on PyPI after that of `oldest`."""

    def minors(text):
        return {(int(major), int(minor)) for major, minor in re.findall(r"(\d+)\.(\d+)\.", text)}

    listed = subprocess.check_output([python, "-m", "pip", "index", "versions", "grpcio"])
    later = [one for one in sorted(minors(listed.decode())) if one > min(minors(oldest))]
    assert later, listed
    return [f"grpcio=={major}.{minor}.*" for major, minor in later]


class PackageTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        try:
            libraries = [*own_client.NEWEST_LIBRARIES, *own_client.WEB_LIBRARIES, *TEST_TOOLS]
            cls.python = own_client.installed(here(), libraries=libraries)
        except install.Unavailable as reason:
            raise unittest.SkipTest(str(reason)) from None

    def run_pytest(self, python, *words):
        if not DEV.exists():
            self.skipTest("needs ./tinykv build")
        command = [python, "-m", "pytest", "-q", "-rs", "-p", "no:cacheprovider", *words]
        # This ends a test that hangs, and shows where. A slow machine would exceed a common limit.
        command += ["-o", "faulthandler_timeout=600", "-o", "faulthandler_exit_on_timeout=true"]
        done = subprocess.run(
            command,
            cwd=Path(__file__).parent,
            env=os.environ | {"TINYKV_DEV": str(DEV)},
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        )
        self.assertEqual(done.returncode, 0, done.stdout[-20_000:])
        if skipped := re.findall(r"^SKIPPED .*", done.stdout, re.MULTILINE):
            self.skipTest(f"the rest has passed: {skipped}")

    def test_the_messages_are_those_of_proto(self):
        generated = subprocess.check_output([self.python, SOURCE / "generate_messages.py"])
        is_same = generated == (SOURCE / "tinykv_client" / "_messages.py").read_bytes()
        remedy = f"cd {SOURCE} && {self.python} generate_messages.py > tinykv_client/_messages.py"
        self.assertTrue(is_same, f"proto/ has changed; run: {remedy}")

    def test_the_wheel_has_one_package_with_types_and_the_manual(self):
        header = (here().root / "common/base/version.h").read_text()
        version = re.search(r'kVersion\[\] = "(.+)"', header)
        wheel = own_client.wheel(here(), own_client.NAME)
        self.assertEqual(wheel.name, f"tinykv_client-{version[1]}-py3-none-any.whl")
        with zipfile.ZipFile(wheel) as files:
            folders = {name.partition("/")[0] for name in files.namelist()}
            self.assertEqual(folders, {"tinykv_client", f"tinykv_client-{version[1]}.dist-info"})
            self.assertIn("tinykv_client/py.typed", files.namelist())
            manual = files.read("tinykv_client/README.md")
        self.assertEqual(manual, (SOURCE / "README.md").read_bytes())

    def test_with_the_newest_libraries(self):
        self.run_pytest(self.python)

    @unittest.skipUnless(os.environ.get("TINYKV_EACH_GRPCIO"), "needs TINYKV_EACH_GRPCIO=1")
    def test_with_older_libraries(self):
        """Tries the oldest ones, and each later minor version of grpcio."""
        oldest, protobuf = (line.replace(">=", "==") for line in PROJECT["dependencies"])
        name = f"{own_client.NAME}-oldest"
        files = ("data_test.py", "asyncio_test.py", "process_test.py", "interrupt_test.py")
        for grpcio in [oldest, *later_minor_versions(self.python, oldest)]:
            with self.subTest(grpcio):
                python = own_client.installed(here(), name, [grpcio, protobuf, *TEST_TOOLS])
                self.run_pytest(python, *files, "-k", "not manual and not job_queue")
