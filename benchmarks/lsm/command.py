"""./tinykv bench lsm: gets the storage engines that lsm-bench compares with ours."""

from __future__ import annotations

import contextlib
import platform
import signal
import subprocess
from collections.abc import Sequence
from pathlib import Path

from tinykv import build, setup
from tinykv.console import Failure, UsageError
from tinykv.flags import Parser
from tinykv.packages import LEVELDB
from tinykv.workspace import Workspace

from tests.harness import temporary_folder
from . import rocksdb

PROGRAM = "lsm-bench"
# CLI11 parses its flags. After a usage error, it exits with this status or more.
USAGE_ERRORS = 100


def bench(workspace: Workspace, words: Sequence[str]) -> int:
    """Runs ./tinykv bench lsm. All words go to the program."""
    build.build(workspace, "release", [PROGRAM])
    program = workspace.program("release", PROGRAM)
    # Check the flags before installing anything. This also handles -h.
    status = run([program, *words, "--check"])
    if status != 0 or {"-h", "--help"} & set(words):
        return status
    return measure(workspace.state, program, words)


def run(command: Sequence[str | Path]) -> int:
    """Runs the program. Returns the exit status for ./tinykv."""
    status = subprocess.run(command, check=False).returncode
    if status < 0:
        raise Failure(f"{PROGRAM} was killed by {signal.Signals(-status).name}")
    return UsageError.exit_code if status >= USAGE_ERRORS else status


def measure(state: Path, program: Path, words: Sequence[str]) -> int:
    """Installs the peers and runs lsm-bench. Returns the exit status for ./tinykv.

    The data is in a temporary folder below `state`, which is always removed.
    """
    peers = {"rocksdb": rocksdb_peer, "leveldb": leveldb_peer}
    parser = Parser()
    parser.add_argument("--against", type=lambda text: text.split(","), action="extend", default=[])
    flags = []
    for name in dict.fromkeys(parser.parse_known_args(words)[0].against):
        flags += ["--peer", peers[name](state)]
    with contextlib.ExitStack() as stack:
        folder = temporary_folder(state, stack)
        return run([program, *words, *flags, "--folder", str(folder)])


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
