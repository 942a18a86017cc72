"""./tinykv bench lsm: gets the storage engines that lsm-bench compares with ours."""

from __future__ import annotations

import contextlib
import platform
import subprocess
from collections.abc import Callable, Sequence
from pathlib import Path

from ... import setup
from ...packages import LEVELDB
from . import rocksdb
from .cluster import peers_of, temporary_folder


def measure(state: Path, program: Path, words: Sequence[str], call: Callable[[list], int]) -> int:
    """Installs the peers and passes a command line of lsm-bench to `call`. Returns its result.

    The data is in a temporary folder below `state`, which is always removed.
    """
    peers = {"rocksdb": rocksdb_peer, "leveldb": leveldb_peer}
    flags = []
    for name in dict.fromkeys(peers_of(words)):
        flags += ["--peer", peers[name](state)]
    with contextlib.ExitStack() as stack:
        folder = temporary_folder(state, stack)
        return call([program, *words, *flags, "--folder", str(folder)])


# The flag --peer has the name of an engine, the file of its shared library, and its build.


def rocksdb_peer(state: Path) -> str:
    """Returns the flag for RocksDB, after downloading it if necessary."""
    library = rocksdb.library(state / "peers")
    return f"rocksdb,{library},{rocksdb.VERSION}, built by its maintainers for Maven Central"


def leveldb_peer(_state: Path) -> str:
    """Returns the flag for LevelDB, after installing it if necessary."""
    setup.ensure(LEVELDB)
    [package] = LEVELDB
    query = ["dpkg-query", "--show", "--showformat", "${Version}", package]
    version = subprocess.run(query, capture_output=True, text=True, check=True).stdout
    system = platform.freedesktop_os_release()["NAME"]
    return f"leveldb,libleveldb.so.1d,{version}, built by {system}"
