"""Provides Debian's Prometheus for tests.

The package is unpacked into build/ and not installed, because an installation would start a service.
"""

from __future__ import annotations

import shutil
import subprocess
import tempfile
from pathlib import Path

from tinykv import setup
from tinykv.console import Failure
from tinykv.process import capture
from tinykv.workspace import here

FOLDER = here().root / "build" / "prometheus"


def program(name: str) -> Path:
    """Returns the path of prometheus or promtool. Downloads the program if it is missing."""
    if installed := shutil.which(name):
        return Path(installed)
    path = FOLDER / name
    # Debian 12 has both programs in the package prometheus. Later systems have two packages.
    for package in ("prometheus", "promtool"):
        if not path.exists():
            unpack(package)
    return path


def unpack(package: str) -> None:
    """Moves the programs of a package into FOLDER."""
    FOLDER.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=FOLDER) as name:
        scratch = Path(name)
        download = [*setup.APT, "download", package]
        status, output = capture(download, cwd=scratch)
        if status != 0 and (prefix := setup.root_prefix()) is not None:
            capture([*prefix, *setup.APT, "update"])  # The package lists may be missing or old.
            status, output = capture(download, cwd=scratch)
        if status != 0:
            raise Failure(f"apt-get cannot download {package}; run apt-get update\n{output}")
        subprocess.run(["dpkg-deb", "--extract", *scratch.glob("*.deb"), scratch], check=True)
        for path in scratch.glob("usr/bin/*"):
            path.replace(FOLDER / path.name)
