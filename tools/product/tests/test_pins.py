"""Checks that the packages that ./tinykv installs with pip accept the Pythons that it runs with.

A developer's Python is often newer than the system's, and hides a package that is too new for that.
"""

import sys

from product import install, new_files
from product.clients import own_client
from tests.helpers import ScratchTest
from tinykv.workspace import here

PINS = [
    *("--requirement", here().tools / "product/book/requirements.txt"),
    *new_files.PYTHON_TOOLS,
    *own_client.NEWEST_LIBRARIES,
    own_client.PYTEST,
    *own_client.WEB_LIBRARIES,
    *install.PYTHON_PACKAGES["tikv-python"],
]
PINS_BY_PYTHON = {
    # This is the oldest Python that tools/main.py accepts. Only 3.11 has a wheel of tikv-client.
    "3.11.0": [*PINS, *install.PYTHON_PACKAGES["tikv-client"]],
    "3.14.0": PINS,
}


class PinsTest(ScratchTest):
    def test_each_pinned_package_has_a_wheel_for_the_oldest_and_a_new_python(self):
        pip = ["venv/bin/pip", "download", "--no-deps", "--only-binary", ":all:"]
        pip += ["--platform", "manylinux2014_x86_64", "--platform", "manylinux_2_28_x86_64"]
        try:
            install.python_toolchain("pip")
            install.run([sys.executable, "-m", "venv", "venv"], self.root)
            for version, pins in PINS_BY_PYTHON.items():
                install.run([*pip, "--python-version", version, *pins], self.root, downloads=True)
        except install.Unavailable as reason:
            self.skipTest(str(reason))
