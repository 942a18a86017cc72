"""Records the data and the output of a release, for test_released.py. It needs curl.

Run it in the folder tools:
    python3 -m tests.released.record FOLDER_OF_PROGRAMS tests/released/COMMIT.tar.xz
"""

from __future__ import annotations

import json
import shutil
import sys
import tarfile
import tempfile
from pathlib import Path

from ..dead_client import DeadClient
from .servers import Servers

COMMANDS = [
    ["get", "key/007"],
    ["get", "key/008"],
    ["--json", "get", "key/009"],
    ["scan", "key/005", "--limit", "6"],
    ["--json", "scan", "key/", "--end", "key/003"],
    ["get"],
    ["dump"],
]


def leave_locks(servers: Servers) -> None:
    """Leaves a transaction that has committed only its primary key, and one that has not."""
    for name in (b"committed", b"abandoned"):
        start = int(servers.ctl("tso")[1].split()[1])
        client = DeadClient(servers.store, start, [name + b"/1", name + b"/2"])
        client.prewrite(b"yes", ttl_ms=1)
        if name == b"committed":
            client.commit_primary(int(servers.ctl("tso")[1].split()[1]))


def write(servers: Servers, stage: int) -> None:
    """Fills a new store."""
    rows = "".join(f"key/{i:03}\tvalue \\x00\\xff {i}\n" for i in range(200))
    (servers.folder / "rows").write_text(rows)
    steps = [["load", "rows"], ["delete", "key/008"], ["put", "key/009", "new"]]
    more = {2: [["backup", "old"]], 3: [["put", "lease", "ann", "--ttl", "30000d"]]}
    steps += more.get(stage, [])
    for words in steps:
        assert servers.ctl(*words)[0] == 0, words
    if stage == 4:
        leave_locks(servers)
    if stage >= 3:
        assert servers.ctl("region", "split", "1", "key/100")[0] == 0


def main(programs: Path, archive: Path) -> None:
    """Writes a folder for each stage, with the data after kill -9 and the answers after that."""
    with tempfile.TemporaryDirectory() as root, tarfile.open(archive, "w:xz") as tar:
        for stage in (1, 2, 3, 4):
            folder, copy = Path(root, f"stage{stage}"), Path(root, f"copy{stage}")
            folder.mkdir()
            with Servers(programs, folder) as servers:
                servers.start_stage(stage, "--cluster.new", "true")
                write(servers, stage)
            for name in ("log", "rows"):
                (folder / name).unlink()
            shutil.copytree(folder, copy)
            with Servers(programs, copy) as servers:
                servers.start_stage(stage)
                answers = [[words, *servers.ctl(*words)] for words in COMMANDS]
            (folder / "answers.json").write_text(json.dumps(answers))
            tar.add(folder, folder.name)


if __name__ == "__main__":
    main(Path(sys.argv[1]).resolve(), Path(sys.argv[2]))
