"""Remembers the servers of a new cluster until all of them have started once.

Otherwise, if the first `up` is killed, the next one would take the folders that happen to exist for
the whole cluster.
"""

import contextlib
from collections.abc import Iterator, Sequence
from pathlib import Path

from ..files import present, write_atomically
from . import owner
from .arguments import pairs
from .server import Plan

# This file in the data folder has the number of the cluster, and then the names of its servers.
FILE = "first-start"


def unfinished(data: Path) -> tuple[str, list[str]]:
    """Returns the cluster's number and servers if its first start was killed, or else nothing."""
    is_unfinished = present(data / FILE) and owner.has_data(data)
    words = (data / FILE).read_text(encoding="utf-8").split() if is_unfinished else []
    return "".join(words[:1]), words[1:]


@contextlib.contextmanager
def recorded(data: Path, wanted: Sequence[Plan]) -> Iterator[None]:
    """Keeps the file while the block starts the servers of a new cluster."""
    is_new = not owner.has_data(data)
    if is_new:
        words = [pairs(wanted[0].flags)["--cluster.id"], *(plan.name for plan in wanted)]
        data.mkdir(mode=0o700, parents=True, exist_ok=True)
        write_atomically(data / FILE, "\n".join([*words, ""]))
    try:
        yield
    except BaseException:
        if is_new:  # A start that fails deletes its new data.
            (data / FILE).unlink(missing_ok=True)
        raise
    (data / FILE).unlink(missing_ok=True)
