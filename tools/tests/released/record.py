"""Records the data and the output of a release, for test_released.py. It needs curl.

Run it in the folder tools:
    python3 -m tests.released.record FOLDER_OF_PROGRAMS tests/released/COMMIT.tar.xz
"""

from __future__ import annotations

import json
import shutil
import subprocess
import sys
import tarfile
import tempfile
from pathlib import Path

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


def field(number: int, value: int | bytes) -> bytes:
    """Encodes one field of a protobuf message."""
    rest = value if isinstance(value, int) else len(value)
    encoded = bytearray([number << 3 | (0 if isinstance(value, int) else 2)])
    while rest > 127:
        encoded.append(rest & 127 | 128)
        rest >>= 7
    return bytes([*encoded, rest]) + (b"" if isinstance(value, int) else value)


def call(servers: Servers, name: str, message: bytes) -> None:
    """Makes a call of gRPC, whose response must be empty."""
    words = ["curl", "-sS", "--noproxy", "*", "--http2-prior-knowledge", "--data-binary", "@-"]
    words += ["-H", "content-type: application/grpc", "-H", "te: trailers"]
    words.append(f"http://{servers.store}/tinykvpb.TinyKv/{name}")
    frame = b"\0" + len(message).to_bytes(4, "big") + message
    answer = subprocess.run(words, input=frame, capture_output=True, check=True).stdout
    assert answer == bytes(5), answer


def leave_locks(servers: Servers) -> None:
    """Leaves a transaction that has committed only its primary key, and one that has not."""
    for name in (b"committed", b"abandoned"):
        start = int(servers.ctl("tso")[1].split()[1])
        keys = [name + b"/1", name + b"/2"]
        mutations = b"".join(field(2, field(2, key) + field(3, b"yes")) for key in keys)
        call(servers, "KvPrewrite", mutations + field(3, keys[0]) + field(4, start) + field(5, 1))
        if name == b"committed":
            commit = int(servers.ctl("tso")[1].split()[1])
            call(servers, "KvCommit", field(2, start) + field(3, keys[0]) + field(4, commit))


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
