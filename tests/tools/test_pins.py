"""Checks that the packages that ./tinykv installs with pip have wheels for their Python."""

import sys

from tinykv import install
from tests.checks import python_tests
from tests.lint import new_files
from tests.clients import own_client
from tests.tools.helpers import ScratchTest
from tinykv.process import version_of
from tinykv.workspace import here

PINS = [
    *("--requirement", here().root / "teaching/book/requirements.txt"),
    *new_files.PYTHON_TOOLS,
    *own_client.NEWEST_LIBRARIES,
    *python_tests.PACKAGES,
    *own_client.WEB_LIBRARIES,
    *install.PYTHON_PACKAGES["tikv-python"],
]
PINS_BY_PYTHON = {
    "3.15.0": PINS,  # This is the oldest Python that tools/main.py accepts.
    "3.11.0": install.PYTHON_PACKAGES["tikv-client"],  # It has no wheel for a later Python.
}


class PinsTest(ScratchTest):
    def test_each_pinned_package_has_a_wheel_for_its_python(self):
        pip = ["venv/bin/pip", "download", "--no-deps", "--only-binary", ":all:"]
        pip += ["--platform", "manylinux2014_x86_64", "--platform", "manylinux_2_28_x86_64"]
        pip += ["--platform", "manylinux1_x86_64"]
        try:
            install.python_toolchain("pip")
            install.run([sys.executable, "-m", "venv", "venv"], self.root)
            for version, pins in PINS_BY_PYTHON.items():
                install.run([*pip, "--python-version", version, *pins], self.root, downloads=True)
        except install.Unavailable as reason:
            self.skipTest(str(reason))

    def test_an_environment_of_another_python_is_replaced_and_a_current_one_is_kept(self):
        self.program("python", "#!/bin/sh\necho Python 3.11.2\n")
        try:
            python = install.virtual_environment(self.root, "pip")
        except install.Unavailable as reason:
            self.skipTest(str(reason))
        self.assertEqual(version_of(python, "--version"), sys.version_info[:3])
        installed = self.file("installed")
        self.assertEqual(install.virtual_environment(self.root, "pip"), python)
        self.assertTrue(installed.exists())
