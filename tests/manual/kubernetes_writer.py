"""Writes five keys per second through one client, which keeps its connections. Runs in a root.

The arguments are "python", "c++" or "disk", and the number of prefixes. The variables of tinykv-ctl
name the cluster. Each write prints a line with its end, its key, and "ok" or the error.
"""

import json
import os
import subprocess
import sys
import time
from collections.abc import Callable

import tinykv_client

WRITES_MAX = 50_000
Put = Callable[[str], str]


def with_python() -> Put:
    """Returns a function that writes through the client for Python."""
    files = [os.environ[f"TINYKV_TLS_{name}"] for name in ("CA", "CERTIFICATE", "KEY")]
    db = tinykv_client.Database(os.environ["TINYKV_ADDRESS"], tls=tinykv_client.Tls(*files))

    def put(key: str) -> str:
        try:
            db.put(key, key)
        except tinykv_client.Error as error:
            return repr(error)
        return "ok"

    return put


def with_ctl() -> Put:
    """Returns a function that writes through a session of tinykv-ctl."""
    words, pipe = ["tinykv-ctl", "--json", "--deadline", "20s"], subprocess.PIPE
    session = subprocess.Popen(words, stdin=pipe, stdout=pipe, stderr=subprocess.STDOUT, text=True)

    def put(key: str) -> str:
        assert session.stdout is not None
        print("put", key, key, file=session.stdin, flush=True)
        answer = json.loads(session.stdout.readline())
        return repr(answer) if "error" in answer else "ok"

    return put


def with_disk() -> Put:
    """Returns a function that only syncs a file. Its pauses are those of the machine itself."""
    file = os.open("/srv/synced", os.O_WRONLY | os.O_CREAT | os.O_APPEND | os.O_DSYNC)

    def put(key: str) -> str:
        os.write(file, key.encode())
        return "ok"

    return put


def main(client: str, prefixes: int) -> None:
    """Writes under each prefix in turn."""
    put = {"python": with_python, "c++": with_ctl, "disk": with_disk}[client]()
    for number in range(WRITES_MAX):
        key = f"{number % prefixes}/{client}/{number}"
        outcome = put(key)
        print(f"{time.time():.3f}", key, outcome, flush=True)
        time.sleep(0.2)


if __name__ == "__main__":
    main(sys.argv[1], int(sys.argv[2]))
