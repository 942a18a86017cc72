"""Builds the wheel of our own client for Python, and installs it in build/clients."""

import shutil
from collections.abc import Sequence
from functools import cache
from pathlib import Path

from tinykv.workspace import Workspace

from tinykv import install

NAME = "tinykv-client"

NEWEST_LIBRARIES = ("grpcio==1.86.1", "protobuf==7.37.1")
PYTEST = "pytest==9.2.0"
# The tests run the web service of the manual.
WEB_LIBRARIES = ("fastapi==0.172.0", "starlette==1.11.2", "httpx2==2.19.1")


def source(workspace: Workspace) -> Path:
    """Returns the folder of the package."""
    return workspace.root / "clients" / "python"


def interpreter_of(workspace: Workspace, name: str) -> Path:
    """Returns the interpreter of a virtual environment, after creating it if necessary."""
    return install.virtual_environment(install.output(workspace) / name, NAME)


@cache
def wheel(workspace: Workspace, name: str) -> Path:
    """Builds the wheel from the files as they are now, in the virtual environment `name`.

    Errors: Unavailable; Failure.
    """
    folder = install.output(workspace) / f"{name}-wheel"
    shutil.rmtree(folder, ignore_errors=True)
    pip: install.Command = [interpreter_of(workspace, name), "-m", "pip", "wheel", "--no-deps"]
    install.run([*pip, "--wheel-dir", folder, "."], workspace.root, downloads=True)
    return next(folder.glob("*.whl"))


def installed(
    workspace: Workspace,
    name: str = NAME,
    libraries: Sequence[str] = NEWEST_LIBRARIES,
) -> Path:
    """Installs the wheel and `libraries` in a virtual environment, and returns its interpreter.

    REQUIRES: no other process uses the environment `name`.
    """
    interpreter = interpreter_of(workspace, name)
    pip: install.Command = [interpreter, "-m", "pip", "install", "--only-binary", ":all:"]
    install.run([*pip, *libraries], workspace.root, downloads=True)
    # The version stays the same while the files change.
    install.run([*pip, "--force-reinstall", "--no-deps", wheel(workspace, name)], workspace.root)
    return interpreter


def driver(workspace: Workspace) -> install.Command:
    """Installs the client, and returns the command of its driver."""
    return [installed(workspace), install.sources(workspace, "python") / "driver.py", NAME]
