"""Starts ./tinykv. Checks the version of Python before importing the modules that need it."""

import contextlib
import os
import shlex
import subprocess
import sys

NEEDED = (3, 15)
TOO_OLD = """\
tinykv: needs Python 3.15 or later, and python3 here is {}. See docs/book/setup.md.
To install it in your home folder, with g++ 16 and CMake 4.4 if those are missing, run:
  sh {}
If you have installed it in another folder, run the command `export PATH=...` that this has printed."""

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
    sys.exit(TOO_OLD.format(sys.version.split()[0], shlex.quote(installer)))

# The commands that hand-outs lack are in packages below the root, such as teaching.
sys.path.insert(1, os.path.dirname(sys.path[0]))

from tinykv import prefixes  # noqa: E402 (the version must be checked first)
from tinykv.cli import main  # noqa: E402

prefixes.clean_environment()
sys.exit(main(sys.argv[1:]))
