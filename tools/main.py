"""Starts ./tinykv. Checks the version of Python before importing the modules that need it."""

import contextlib
import os
import subprocess
import sys

TOO_OLD = """\
tinykv: needs Python 3.11 or later, and python3 here is {}.
A system of this age, such as Ubuntu 22.04, also has too old a compiler and libraries. To get new
ones in your home folder, install micromamba (https://mamba.readthedocs.io), and run:
  micromamba create -y -f environment.yml
  micromamba activate tinykv
Then repeat your command. See "Without root or apt" in docs/book/setup.md."""

if sys.version_info < (3, 11):
    # An old Python, such as that of a conda environment, may hide the system's.
    for folder in os.get_exec_path():
        python = os.path.join(folder, "python3")
        is_new = [python, "-c", "import sys; sys.exit(sys.version_info < (3, 11))"]
        with contextlib.suppress(OSError):  # The program is missing, or cannot run.
            if subprocess.call(is_new, stderr=subprocess.DEVNULL) == 0:
                os.execv(python, [python] + sys.argv)
    sys.exit(TOO_OLD.format(sys.version.split()[0]))

from tinykv import prefixes  # noqa: E402 (the version must be checked first)
from tinykv.cli import main  # noqa: E402

prefixes.clean_environment()
sys.exit(main(sys.argv[1:]))
