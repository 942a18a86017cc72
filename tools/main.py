"""Starts ./tinykv. Checks the version of Python before importing the modules that need it."""

import contextlib
import os
import subprocess
import sys

NEEDED = (3, 15)

if sys.version_info < NEEDED:
    # An old Python, such as the system's or that of a conda environment, may hide a new one.
    for folder in os.get_exec_path():
        for name in ("python3", "python3.15"):
            python = os.path.join(folder, name)
            is_new = [python, "-c", f"import sys; sys.exit(sys.version_info < {NEEDED})"]
            with contextlib.suppress(OSError):  # The program is missing, or cannot run.
                if subprocess.call(is_new, stderr=subprocess.DEVNULL) == 0:
                    os.execv(python, [python] + sys.argv)
    installer = os.path.join(os.path.dirname(sys.argv[0]), "toolchain.sh")
    if subprocess.call(["/bin/sh", installer, "--offer"]) != 0:
        sys.exit(1)
    folder = os.path.expanduser("~/tinykv-toolchain/bin")
    os.environ["PATH"] = os.pathsep.join([folder] + os.get_exec_path())
    os.execv(folder + "/python3", [folder + "/python3"] + sys.argv)

# The commands that hand-outs lack are in packages below the root, such as teaching.
sys.path.insert(1, os.path.dirname(sys.path[0]))

from tinykv import prefixes  # noqa: E402 (the version must be checked first)
from tinykv.cli import main  # noqa: E402

prefixes.clean_environment()
sys.exit(main(sys.argv[1:]))
