"""Keeps the data of a student's solution apart from that of other code.

A wrong solution can damage data, and may save records that only it understands.
"""

import os
from pathlib import Path

from .. import solution as solutions
from ..console import Failure
from ..files import matching, present
from ..workspace import shown

# This file in the data folder of a cluster names its solution. Other clusters have none.
FILE = "solution"


def has_data(data: Path) -> bool:
    """Returns whether a server of a cluster has its folder in `data`."""
    return any(matching(data, "*-[1-9]"))


def check(data: Path, solution: str) -> None:
    """Raises a Failure if the folder has data of a cluster with other code."""
    file = data / FILE
    owner = os.fsdecode(file.read_bytes()).removesuffix("\n") if present(file) else ""
    if owner == solution or not has_data(data):
        return
    remedy = f", or add {solutions.flags_of(owner)}" if owner and not solution else ""
    raise Failure(
        f"the data in {shown(data)} belongs to {solutions.described(owner)}, and not to "
        f"{solutions.described(solution)}; choose another folder with --data{remedy}"
    )


def remember(data: Path, solution: str) -> None:
    """Saves whose data the folder has. REQUIRES: check() has passed."""
    if solution:
        data.mkdir(mode=0o700, parents=True, exist_ok=True)
        (data / FILE).write_bytes(os.fsencode(solution) + b"\n")
    elif present(data / FILE):
        (data / FILE).unlink()
