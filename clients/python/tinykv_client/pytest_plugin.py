"""Fixtures that give each test an empty cluster in memory. pytest finds them by itself."""

import json
import os
import select
import shutil
import subprocess
from collections.abc import Iterator

import pytest

from . import Database

_PROGRAM = "tinykv-dev"
_VARIABLE = "TINYKV_DEV"
_START_SECONDS_MAX = 60


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", f"tinykv(*flags): starts {_PROGRAM} with these flags")


@pytest.fixture
def tinykv_address(request: pytest.FixtureRequest) -> Iterator[str]:
    """The address of a new tinykv-dev, which is in the PATH, or is named by $TINYKV_DEV.

    The mark `@pytest.mark.tinykv("--stores", "3")` adds flags.
    """
    wanted = os.environ.get(_VARIABLE) or _PROGRAM
    if (program := shutil.which(wanted)) is None:
        remedy = f"put {_PROGRAM} into the PATH, or set {_VARIABLE} to its path"
        pytest.fail(f"cannot find the program {wanted}; {remedy}", pytrace=False)
    mark = request.node.get_closest_marker("tinykv")
    command = [program, *map(str, mark.args if mark else ())]
    with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE) as process:
        try:
            assert process.stdout is not None
            if not select.select([process.stdout], [], [], _START_SECONDS_MAX)[0]:
                pytest.fail(f"{program} is not ready after {_START_SECONDS_MAX} s", pytrace=False)
            if not (line := process.stdout.readline()):
                pytest.fail(f"{program} has ended with status {process.wait()}", pytrace=False)
            yield json.loads(line)["address"]
        finally:
            process.kill()


@pytest.fixture
def tinykv_db(tinykv_address: str) -> Iterator[Database]:
    """A Database for the cluster of tinykv_address."""
    with Database(tinykv_address) as database:
        yield database
